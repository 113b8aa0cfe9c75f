//! Starts the cluster again on a host that a drill or a rolling restart has taken down.
//!
//! The host does this by itself, because the other nodes can fail meanwhile, or lack the record of
//! the step. The promise is in a file, so it outlasts a reboot and a restart of pcsd.

use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use model::Paths;
use pcs::cluster::upkeep::{Cause, Comeback, HostState, Verdict};
use tokio::sync::{Notify, RwLock};

use super::Upkeep;
use crate::error::RequestError;
use crate::store::{self, PUBLIC, StoreError};

/// The pause between two looks at the host, and after a failed start.
const POLL_PAUSE: Duration = Duration::from_millis(500);
const RETRY_PAUSE: Duration = Duration::from_secs(5);

/// The age of a file after which a host that was off no longer acts on it. The node may have been
/// removed meanwhile, or the cluster stopped.
const FILE_AGE_MAX: Duration = Duration::from_hours(1);

/// The owner of the file.
#[derive(Debug)]
pub(super) struct Promise {
    paths: Paths,
    /// The content of the file, and the time at which it was last renewed or read.
    current: Mutex<Option<(Comeback, Instant)>>,
    changed: Notify,
    /// Each stop of the cluster holds this for reading while it lasts.
    stops: RwLock<()>,
    /// `true` if a user has requested a stop since the last promise.
    is_called_off: AtomicBool,
}

impl Promise {
    pub(super) fn load(paths: &Paths) -> Self {
        let file = paths.pcsd_comeback();
        let age = file.metadata().and_then(|about| about.modified()).map(|time| time.elapsed());
        if matches!(age, Ok(Ok(age)) if age > FILE_AGE_MAX) {
            remove(paths);
        }
        let bytes = store::read(&file).ok().flatten();
        let comeback = bytes.and_then(|bytes| serde_json::from_slice(&bytes).ok());
        let current = Mutex::new(comeback.map(|comeback| (comeback, Instant::now())));
        Self {
            paths: paths.clone(),
            current,
            changed: Notify::new(),
            stops: RwLock::new(()),
            is_called_off: AtomicBool::new(false),
        }
    }

    fn lock(&self) -> std::sync::MutexGuard<'_, Option<(Comeback, Instant)>> {
        self.current.lock().unwrap_or_else(std::sync::PoisonError::into_inner)
    }

    fn get(&self) -> Option<(Comeback, Instant)> {
        self.lock().clone()
    }

    pub(super) fn is_called_off(&self) -> bool {
        self.is_called_off.load(Ordering::Relaxed)
    }

    fn make(&self, comeback: Comeback) -> Result<(), StoreError> {
        let mut current = self.lock();
        if current.as_ref().is_none_or(|(stored, _)| *stored != comeback) {
            let json = serde_json::to_vec(&comeback).unwrap_or_default();
            store::write(&self.paths.pcsd_comeback(), &json, PUBLIC)?;
        }
        *current = Some((comeback, Instant::now()));
        self.is_called_off.store(false, Ordering::Relaxed);
        self.changed.notify_one();
        Ok(())
    }

    fn withdraw_if(&self, applies: impl FnOnce(&Comeback, Instant) -> bool) {
        let mut current = self.lock();
        if current.take_if(|(comeback, since)| applies(comeback, *since)).is_some() {
            remove(&self.paths);
        }
    }
}

/// Removes the file, even across a power loss. A broken disk must not prevent a stop.
fn remove(paths: &Paths) {
    let file = paths.pcsd_comeback();
    let sync = || file.parent().map_or(Ok(()), exec::files::sync_directory);
    if let Err(error) = std::fs::remove_file(&file).and_then(|()| sync()) {
        tracing::warn!(
            "cannot remove '{}', so the next boot may start the cluster: {error}",
            file.display()
        );
    }
}

impl Upkeep {
    /// Prepares a stop of the cluster, during which the caller holds the result. Unless the node
    /// `comes_back`, it stays stopped.
    pub(crate) async fn begin_stop(&self, comes_back: bool) -> Result<impl Send, RequestError> {
        let held = self.promise.stops.read().await;
        if comes_back {
            self.promise.make(Comeback { cause: Cause::Stop, boot_id: self.boot_id()? })?;
        } else {
            self.promise.withdraw_if(|_, _| true);
            self.promise.is_called_off.store(true, Ordering::Relaxed);
        }
        Ok(held)
    }

    /// Expects a fencing if this boot is among `boot_ids`, and otherwise ends that expectation. A
    /// host whose cluster is stopping or stopped promises nothing.
    pub(crate) async fn expect_fencing(&self, boot_ids: &str) -> Result<(), RequestError> {
        let comeback = Comeback { cause: Cause::Fencing, boot_id: self.boot_id()? };
        if !boot_ids.split(',').any(|id| id == comeback.boot_id) {
            self.promise.withdraw_if(|current, _| *current == comeback);
        } else if let Ok(_held) = self.promise.stops.try_write()
            && self.is_cluster_running().await?
        {
            self.promise.make(comeback)?;
        }
        Ok(())
    }

    /// Starts the cluster on request. That keeps a promise, unless the stop is still under way.
    pub(crate) async fn start_cluster(&self) -> Result<(), RequestError> {
        let (promise, boot_id) = (self.promise.get(), self.boot_id()?);
        let is_due = promise.as_ref().is_some_and(|(one, _)| one.is_kept_by_start(&boot_id))
            && !self.is_cluster_running().await?;
        self.services.start().await.map_err(RequestError::Host)?;
        let kept = promise.filter(|_| is_due).map(|(_, since)| since);
        self.promise.withdraw_if(|_, since| Some(since) == kept);
        Ok(())
    }

    /// Keeps each promise. It sleeps while there is none, and never returns.
    pub(crate) async fn keep_promises(self) {
        let mut stopped_since = None;
        loop {
            let Some((comeback, since)) = self.promise.get() else {
                stopped_since = None;
                self.promise.changed.notified().await;
                continue;
            };
            let pause = match self.keep(&comeback, since, &mut stopped_since).await {
                Ok(()) => POLL_PAUSE,
                Err(error) => {
                    tracing::error!("cannot start the cluster again after maintenance: {error}");
                    RETRY_PAUSE
                }
            };
            tokio::time::sleep(pause).await;
        }
    }

    async fn keep(
        &self,
        comeback: &Comeback,
        since: Instant,
        stopped_since: &mut Option<Instant>,
    ) -> Result<(), RequestError> {
        let milliseconds =
            |time: Instant| u64::try_from(time.elapsed().as_millis()).unwrap_or(u64::MAX);
        let is_running = self.is_cluster_running().await?;
        stopped_since.take_if(|stop| *stop < since);
        if !is_running {
            stopped_since.get_or_insert_with(Instant::now);
        }
        let host = HostState {
            boot_id: &self.boot_id()?,
            is_running,
            is_rebooting: self.reboot.lock().await.is_pending(),
            stopped_ms: stopped_since.map(milliseconds),
            age_ms: milliseconds(since),
        };
        let is_same = |_: &Comeback, renewal| renewal == since;
        match comeback.verdict(&host) {
            Verdict::Wait => return Ok(()),
            // A request has stopped the cluster for good meanwhile.
            Verdict::Start if self.promise.get().is_none() => return Ok(()),
            Verdict::Start => {
                self.services.start().await.map_err(RequestError::Host)?;
                tracing::info!(
                    "started the cluster, which a drill or a rolling restart had stopped"
                );
            }
            Verdict::Forget => {}
        }
        self.promise.withdraw_if(is_same);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::time::SystemTime;

    use super::*;

    #[test]
    fn a_promise_outlasts_pcsd_but_not_a_long_absence() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let file = paths.pcsd_comeback();
        std::fs::create_dir_all(file.parent().unwrap()).unwrap();
        let comeback = Comeback { cause: Cause::Stop, boot_id: "first".to_owned() };
        Promise::load(&paths).make(comeback.clone()).unwrap();
        assert_eq!(Promise::load(&paths).get().unwrap().0, comeback);
        let long_ago = SystemTime::now() - 2 * FILE_AGE_MAX;
        std::fs::File::open(&file).unwrap().set_modified(long_ago).unwrap();
        assert_eq!((Promise::load(&paths).get(), file.exists()), (None, false));
    }
}
