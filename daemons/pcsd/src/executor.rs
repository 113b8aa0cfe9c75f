//! A client for the local executor's socket.

use std::time::Duration;

use model::Paths;
use status::durations::RecurringOperation;
use wire::client::connect;
use wire::hands::hands_client::HandsClient;
use wire::hands::{RepetitionsRequest, repetitions_reply};

use crate::error::RequestError;

/// The timeout of a request to the executor. The executor responds from memory, so a longer delay
/// means that it hangs.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(5);

/// Returns the timing of a resource's recurring operations on this host.
pub(crate) async fn repetitions(
    paths: &Paths,
    resource: &str,
) -> Result<Vec<RecurringOperation>, RequestError> {
    let ask = async {
        let channel = connect(&paths.lrmd_socket()).await.map_err(|_| {
            RequestError::Refused("the executor does not run on this host".to_owned())
        })?;
        let request = RepetitionsRequest { resource: resource.to_owned() };
        let answer = HandsClient::new(channel).repetitions(request).await?;
        Ok(answer.into_inner().repetitions.into_iter().map(read).collect())
    };
    let response = tokio::time::timeout(REQUEST_TIMEOUT, ask).await;
    response.unwrap_or_else(|_| Err(RequestError::Host("the executor does not respond".to_owned())))
}

fn read(one: repetitions_reply::Repetition) -> RecurringOperation {
    RecurringOperation {
        resource: one.resource,
        node: String::new(),
        action: one.action,
        interval_ms: one.interval_ms,
        timeout_ms: one.timeout_ms,
        last_ms: one.last_ms,
        next_ms: one.next_ms,
        usual_ms: one.usual_ms,
        longest_ms: one.longest_ms,
    }
}
