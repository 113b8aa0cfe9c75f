//! Notices an executor that hangs, which the gateway's heartbeats would hide.

use std::time::Duration;

use tokio::sync::{mpsc, oneshot};
use tokio::time::{sleep, timeout};

use crate::shell::Input;

/// The number of seconds after which an executor that does not respond ends the program, so that
/// its supervisor starts another one.
const HANG_SECONDS: u32 = 30;

/// Ends the process if the executor hangs.
pub(super) async fn end_if_hung(executor: mpsc::Sender<Input>) {
    let second = Duration::from_secs(1);
    until_hung(&executor, second).await;
    tracing::error!("the executor has not responded for {HANG_SECONDS} s, so this program ends");
    sleep(second).await;
    std::process::abort();
}

/// Returns once the executor has not responded for [`HANG_SECONDS`] times `second`.
async fn until_hung(executor: &mpsc::Sender<Input>, second: Duration) {
    loop {
        let (answer, response) = oneshot::channel();
        let mut response = std::pin::pin!(async {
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
            timeout(Duration::from_secs(60), until_hung(&executor, SECOND)).await.unwrap();
        }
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
        tokio::select! {
            () = respond => {}
            () = until_hung(&executor, SECOND) => panic!("slow responses have added up"),
        }
    }
}
