//! Keeps the permissions of saved scheduler inputs and logs consistent with the `enable-acl`
//! property.

use std::sync::Arc;

use cib::{Element, Version};
use exec::pacemaker::Settings;
use model::Paths;
use tokio::sync::watch;

/// Sets the permissions of scheduler inputs and logs according to `enable-acl` in the stored
/// `cib.xml`. Returns a task that follows later changes of the property.
pub(super) fn start(
    paths: &Paths,
    mut documents: watch::Receiver<Arc<Element>>,
) -> impl Future<Output = ()> + use<> {
    let (paths, settings) = (paths.clone(), Settings::from_env(paths));
    let stored = std::fs::read_to_string(paths.cib_dir().join("cib.xml"))
        .ok()
        .and_then(|text| cib::parse(&text).ok());
    let mut is_closed = stored.as_ref().is_some_and(cib::acl::enabled);
    exec::group_access::apply(&paths, &settings, is_closed);
    let age = |document: &Element| {
        let version = Version::of(document);
        (version.admin_epoch, version.epoch)
    };
    let stored_age = stored.as_ref().map(age);
    documents.mark_changed();
    async move {
        while documents.changed().await.is_ok() {
            let document = Arc::clone(&documents.borrow_and_update());
            // While the log is replayed, an old configuration without ACLs must not loosen the
            // permissions.
            let must_close =
                cib::acl::enabled(&document) || (is_closed && Some(age(&document)) < stored_age);
            if must_close != is_closed {
                is_closed = must_close;
                let (paths, settings) = (paths.clone(), settings.clone());
                let apply = move || exec::group_access::apply(&paths, &settings, must_close);
                if tokio::task::spawn_blocking(apply).await.is_err() {
                    return;
                }
            }
        }
    }
}
