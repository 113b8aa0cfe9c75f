//! Serves the metrics, with at most one worker a second for each user.

use std::collections::btree_map::Entry;
use std::sync::Arc;
use std::time::Duration;

use axum::Extension;
use axum::extract::State;
use web::protocol::{Request, User};

use super::response::Refusal;
use super::state::{Scrape, Shared, Visitor, lock};
use super::worker::{Output, Priority};

pub(super) const PATH: &str = "/metrics";
pub(super) const API_PATH: &str = "/systole/v1/metrics";

/// The time after the start of a scrape for which its result is reused.
const REUSE_TIME: Duration = Duration::from_secs(1);

pub(super) async fn serve(
    State(shared): State<Arc<Shared>>,
    Extension(visitor): Extension<Visitor>,
) -> Result<Output, Refusal> {
    scrape(&shared, &visitor.caller.user).await
}

/// Returns the metrics that `user` may see. Results are never shared between users.
pub(super) async fn scrape(shared: &Arc<Shared>, user: &str) -> Result<Output, Refusal> {
    let scrape = match lock(&shared.scrapes).entry(user.to_owned()) {
        Entry::Occupied(recent) => Arc::clone(recent.get()),
        Entry::Vacant(slot) => {
            let scrape = Arc::clone(slot.insert(Scrape::default()));
            tokio::spawn(run_and_forget(Arc::clone(shared), user.to_owned(), Arc::clone(&scrape)));
            scrape
        }
    };
    result(shared, user, &scrape).await
}

/// Completes a scrape even if its client hangs up, and frees the result when it is too old.
async fn run_and_forget(shared: Arc<Shared>, user: String, scrape: Scrape) {
    let _done = tokio::join!(result(&shared, &user, &scrape), tokio::time::sleep(REUSE_TIME));
    lock(&shared.scrapes).remove(&user);
}

async fn result(shared: &Shared, user: &str, scrape: &Scrape) -> Result<Output, Refusal> {
    let request = Request {
        method: "GET".to_owned(),
        target: API_PATH.to_owned(),
        host: shared.host.clone(),
        content_type: None,
        if_match: None,
        user: User { name: user.to_owned(), may_write: false },
        login: None,
        task: None,
    };
    scrape.get_or_init(|| shared.readers.run(&request, Priority::Background)).await.clone()
}
