//! An HTTP client that polls a web service and records responses and failures.

use std::collections::BTreeMap;
use std::io::{self, Read as _, Write as _};
use std::net::{SocketAddr, TcpStream};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, PoisonError};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use crate::console::pause;

/// The connect and read timeout, chosen as the longest time that a user would wait.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(1);

/// The pause between requests.
const REQUEST_INTERVAL: Duration = Duration::from_millis(20);

/// The completion time of a request and its response body, or `None` if the request failed.
type Request = (Instant, Option<String>);

/// A client that requests `/` from an address repeatedly until it is dropped.
#[derive(Debug)]
pub struct WebClient {
    requests: Arc<Mutex<Vec<Request>>>,
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

/// Statistics about a client's requests.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct RequestStats {
    /// The number of responses for each response body.
    pub answers: BTreeMap<String, usize>,
    /// The number of failed requests.
    pub failed: usize,
    /// The longest time between two successful responses.
    pub longest_gap: Duration,
}

/// Requests `/` once and returns the response body.
///
/// # Errors
/// Returns an error unless a complete response with status 200 arrives.
pub fn fetch_page(address: SocketAddr) -> io::Result<String> {
    let mut stream = TcpStream::connect_timeout(&address, REQUEST_TIMEOUT)?;
    stream.set_read_timeout(Some(REQUEST_TIMEOUT))?;
    stream.write_all(b"GET / HTTP/1.0\r\n\r\n")?;
    let mut text = String::new();
    stream.read_to_string(&mut text)?;
    let body = complete_body(&text).ok_or_else(|| io::Error::other("no good answer"))?;
    Ok(body.trim().to_owned())
}

/// Returns the body of a successful response. A server that is killed may send only a part of it.
fn complete_body(response: &str) -> Option<&str> {
    let (head, body) = response.split_once("\r\n\r\n")?;
    let mut headers = head.lines().filter_map(|line| line.split_once(':'));
    let length = headers.find(|(name, _)| name.eq_ignore_ascii_case("content-length"));
    let is_complete = length.is_none_or(|(_, length)| length.trim().parse() == Ok(body.len()));
    (head.split_whitespace().nth(1) == Some("200") && is_complete).then_some(body)
}

impl WebClient {
    /// Starts sending requests in a background thread.
    pub fn start(address: SocketAddr) -> Self {
        let (requests, stop) = (Arc::new(Mutex::new(Vec::new())), Arc::new(AtomicBool::new(false)));
        let thread = {
            let (requests, stop) = (Arc::clone(&requests), Arc::clone(&stop));
            std::thread::spawn(move || {
                while !stop.load(Ordering::Relaxed) {
                    let answer = fetch_page(address).ok();
                    let mut all = requests.lock().unwrap_or_else(PoisonError::into_inner);
                    all.push((Instant::now(), answer));
                    drop(all);
                    pause(REQUEST_INTERVAL);
                }
            })
        };
        Self { requests, stop, thread: Some(thread) }
    }

    /// Returns statistics about the requests that completed at or after `since`.
    pub fn stats(&self, since: Instant) -> RequestStats {
        let all = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        sum_up(all.iter().filter(|(at, _)| *at >= since))
    }

    /// Returns the time of the last failed request at or after `since`.
    pub fn last_failure(&self, since: Instant) -> Option<Instant> {
        let all = self.requests.lock().unwrap_or_else(PoisonError::into_inner);
        let mut failed = all.iter().rev().filter(|(at, answer)| *at >= since && answer.is_none());
        failed.next().map(|(at, _)| *at)
    }
}

fn sum_up<'a>(requests: impl Iterator<Item = &'a Request>) -> RequestStats {
    let mut stats = RequestStats::default();
    let mut last: Option<Instant> = None;
    for (at, answer) in requests {
        let Some(text) = answer else {
            stats.failed += 1;
            continue;
        };
        *stats.answers.entry(text.clone()).or_default() += 1;
        stats.longest_gap =
            last.map_or(stats.longest_gap, |last| stats.longest_gap.max(*at - last));
        last = Some(*at);
    }
    stats
}

impl Drop for WebClient {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        if let Some(thread) = self.thread.take() {
            // A panic of the thread cannot be reported from `drop`.
            let _ended = thread.join();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_truncated_response_is_no_answer() {
        let head = "HTTP/1.0 200 OK\r\nContent-Length: 5\r\n\r\n";
        assert_eq!(complete_body(&format!("{head}ser3\n")), Some("ser3\n"));
        assert_eq!(complete_body("HTTP/1.0 200 OK\r\n\r\nser3"), Some("ser3"));
        for response in [head, &format!("{head}se"), &head[..20], "HTTP/1.0 503 No\r\n\r\nser3"] {
            assert_eq!(complete_body(response), None, "{response:?}");
        }
    }

    #[test]
    fn failures_are_counted_and_make_gaps() {
        let began = Instant::now();
        let at = |ms, answer: Option<&str>| {
            (began + Duration::from_millis(ms), answer.map(str::to_owned))
        };
        let all = [at(0, Some("a")), at(20, Some("b")), at(40, None), at(320, Some("a"))];
        let stats = sum_up(all.iter());
        assert_eq!((stats.failed, stats.longest_gap), (1, Duration::from_millis(300)));
        assert_eq!(stats.answers, [("a".to_owned(), 2), ("b".to_owned(), 1)].into());
    }
}
