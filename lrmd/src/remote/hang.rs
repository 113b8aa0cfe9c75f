//! Notices an executor or a gateway that hangs, which the heartbeats of the link thread would hide.

use std::io;
use std::time::Duration;

use tokio::runtime::{Builder, Handle};
use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

use crate::shell::Input;

/// The number of seconds after which an executor that does not respond ends the program, so that
/// its supervisor starts another one.
const HANG_SECONDS: u32 = 30;

/// Starts a thread that ends the process if the executor or the runtime of the gateway hangs.
pub(super) fn watch(executor: mpsc::Sender<Input>, gateway: Handle) -> io::Result<()> {
    let run = move || match Builder::new_current_thread().enable_time().build() {
        Ok(runtime) => runtime.block_on(end_if_hung(&executor, &gateway)),
        Err(error) => tracing::warn!("a hang of the executor will not be noticed: {error}"),
    };
    std::thread::Builder::new().name("hang-watch".to_owned()).spawn(run).map(drop)
}

async fn end_if_hung(executor: &mpsc::Sender<Input>, gateway: &Handle) {
    let second = Duration::from_secs(1);
    until_hung(executor, gateway, second).await;
    tracing::error!(
        "the executor has not responded for {HANG_SECONDS} s, so the remote node's daemon exits"
    );
    sleep(second).await;
    std::process::abort();
}

/// Returns once a query through `gateway` has had no response for [`HANG_SECONDS`] times `second`.
async fn until_hung(executor: &mpsc::Sender<Input>, gateway: &Handle, second: Duration) {
    loop {
        let (executor, (answer, response)) = (executor.clone(), oneshot::channel());
        let mut response = gateway.spawn(async move {
            drop(executor.send(Input::ActivityQuery { answer }).await);
            response.await
        });
        // Count single seconds, so that a pause of the whole process counts only once.
        let mut seconds = 0;
        while timeout(second, &mut response).await.is_err() {
            seconds += 1;
            if seconds == HANG_SECONDS {
                return;
            }
        }
        sleep(second * 5).await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const SECOND: Duration = Duration::from_millis(1);

    #[tokio::test]
    async fn an_executor_hangs_whether_or_not_its_queue_is_full() {
        for capacity in [1, 2] {
            let (executor, _unread) = mpsc::channel(capacity);
            executor.try_send(Input::DaemonDisconnected { daemon: 1 }).unwrap();
            let gateway = Handle::current();
            let hung = until_hung(&executor, &gateway, SECOND);
            timeout(Duration::from_secs(60), hung).await.unwrap();
        }
    }

    #[test]
    fn a_gateway_that_gets_no_time_hangs() {
        let [watcher, gateway] =
            [(); 2].map(|()| Builder::new_current_thread().enable_time().build().unwrap());
        // A query to this executor ends at once.
        let executor = mpsc::channel(1).0;
        let hung = until_hung(&executor, gateway.handle(), SECOND);
        watcher.block_on(async { timeout(Duration::from_secs(60), hung).await }).unwrap();
    }

    #[tokio::test]
    async fn an_executor_that_responds_does_not_hang() {
        let (executor, mut inputs) = mpsc::channel(1);
        let respond = async {
            for _ in 0..=HANG_SECONDS {
                let Some(Input::ActivityQuery { answer }) = inputs.recv().await else { panic!() };
                sleep(SECOND * 2).await;
                answer.send(false).unwrap();
            }
        };
        let gateway = Handle::current();
        tokio::select! {
            () = respond => {}
            () = until_hung(&executor, &gateway, SECOND) => panic!("slow responses have added up"),
        }
    }
}
