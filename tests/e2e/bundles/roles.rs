//! A client that watches the replicas of redis for two primaries at the same time.

use std::io::{Read as _, Write as _};
use std::net::{Ipv4Addr, TcpStream};
use std::sync::mpsc::{self, RecvTimeoutError};
use std::thread::JoinHandle;
use std::time::Duration;

use crate::world::{TestResult, fail_test};

const INTERVAL: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_millis(300);
const PORT: u16 = 6379;

/// A thread that asks all hosts for their role until it is told to finish.
pub(super) struct RoleWatch {
    stop: mpsc::Sender<()>,
    thread: JoinHandle<TestResult<Vec<Ipv4Addr>>>,
}

impl RoleWatch {
    pub(super) fn start(hosts: Vec<Ipv4Addr>) -> Self {
        let (stop, stopped) = mpsc::channel();
        let thread = std::thread::spawn(move || {
            let mut primaries = Vec::new();
            while stopped.recv_timeout(INTERVAL) == Err(RecvTimeoutError::Timeout) {
                let found: Vec<_> = hosts.iter().copied().filter(|one| is_primary(*one)).collect();
                // The first is asked again, because a failover may lie between two responses.
                if found.len() > 1 && is_primary(found[0]) {
                    return fail_test(format!("{found:?} were promoted at the same time"));
                }
                primaries.extend(found);
                primaries.dedup();
            }
            Ok(primaries)
        });
        Self { stop, thread }
    }

    /// Returns the primaries in the order in which they were seen. Fails if two overlapped.
    pub(super) fn finish(self) -> TestResult<Vec<Ipv4Addr>> {
        drop(self.stop);
        self.thread.join().unwrap_or_else(|_| fail_test("the watch of the roles panicked"))
    }
}

fn is_primary(host: Ipv4Addr) -> bool {
    const PRIMARY: &[u8; 14] = b"*3\r\n$6\r\nmaster";
    let ask = || {
        let mut stream = TcpStream::connect_timeout(&(host, PORT).into(), TIMEOUT)?;
        stream.set_read_timeout(Some(TIMEOUT))?;
        stream.write_all(b"ROLE\r\n")?;
        let mut response = [0; PRIMARY.len()];
        stream.read_exact(&mut response).map(|()| response)
    };
    ask().is_ok_and(|response| response == *PRIMARY)
}
