//! A queue of log lines with its own writer thread. Callers never block on a disk, pipe or
//! terminal, and never see write errors.

use std::io;
use std::sync::atomic::{AtomicU64, AtomicUsize, Ordering};
use std::sync::mpsc;
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

use tracing::Level;

/// The maximum size of the queued lines, in bytes. It is only reached if the sink has been stuck
/// for a long time. Further lines are counted and dropped.
const WAITING_BYTES_MAX: usize = 4 << 20;

/// A destination for log lines.
pub(super) trait Sink: Send + 'static {
    /// Writes whole lines.
    fn write(&mut self, level: Level, lines: &[u8]) -> io::Result<()>;
}

/// A handle for sending lines to a writer thread.
#[derive(Clone, Debug)]
pub(super) struct Queue {
    lines: mpsc::Sender<Message>,
    state: Arc<State>,
}

#[derive(Debug, Default)]
struct State {
    waiting_bytes: AtomicUsize,
    /// The number of lines dropped since the last successful write.
    lost: AtomicU64,
    last_error: Mutex<Option<String>>,
}

#[derive(Debug)]
enum Message {
    Line(Level, Arc<[u8]>),
    /// A request to acknowledge once all earlier lines have been written or dropped.
    Flush(mpsc::SyncSender<()>),
}

impl Queue {
    /// Starts the thread that writes to a sink.
    pub(super) fn to(name: &str, sink: impl Sink) -> io::Result<Self> {
        let (lines, received) = mpsc::channel();
        let state = Arc::new(State::default());
        let writer = Writer { sink, state: Arc::clone(&state) };
        std::thread::Builder::new().name(name.to_owned()).spawn(move || writer.run(&received))?;
        Ok(Self { lines, state })
    }

    /// Queues a line, or drops it if the queue is full.
    pub(super) fn push(&self, level: Level, line: Arc<[u8]>) {
        let length = line.len();
        let waiting = self.state.waiting_bytes.fetch_add(length, Ordering::Relaxed);
        let taken =
            waiting < WAITING_BYTES_MAX && self.lines.send(Message::Line(level, line)).is_ok();
        if !taken {
            self.state.waiting_bytes.fetch_sub(length, Ordering::Relaxed);
            self.state.lost.fetch_add(1, Ordering::Relaxed);
        }
    }

    /// Waits until all queued lines are written or `timeout` has elapsed.
    pub(super) fn flush(&self, timeout: Duration) {
        let (done, written) = mpsc::sync_channel(1);
        if self.lines.send(Message::Flush(done)).is_ok() {
            // Stop waiting after the timeout, even if lines are still unwritten.
            let _written = written.recv_timeout(timeout);
        }
    }

    /// Returns the error of the last write, if it failed.
    pub(super) fn last_error(&self) -> Option<String> {
        self.state.last_error.lock().unwrap_or_else(PoisonError::into_inner).clone()
    }
}

struct Writer<S> {
    sink: S,
    state: Arc<State>,
}

impl<S: Sink> Writer<S> {
    fn run(mut self, lines: &mpsc::Receiver<Message>) {
        for message in lines {
            match message {
                Message::Line(level, line) => {
                    self.write(level, &line);
                    self.state.waiting_bytes.fetch_sub(line.len(), Ordering::Relaxed);
                }
                Message::Flush(done) => {
                    // Ignore a send error, because the caller of `flush` may have timed out.
                    let _told = done.try_send(());
                }
            }
        }
    }

    fn write(&mut self, level: Level, line: &[u8]) {
        let lost = self.state.lost.load(Ordering::Relaxed);
        let written = if lost == 0 {
            self.sink.write(level, line)
        } else {
            let mut lines =
                format!("({lost} lines before this one could not be written)\n").into_bytes();
            lines.extend_from_slice(line);
            self.sink.write(level, &lines)
        };
        let last_error = match written {
            Ok(()) => {
                self.state.lost.fetch_sub(lost, Ordering::Relaxed);
                None
            }
            Err(error) => {
                self.state.lost.fetch_add(1, Ordering::Relaxed);
                Some(error.to_string())
            }
        };
        *self.state.last_error.lock().unwrap_or_else(PoisonError::into_inner) = last_error;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A sink that blocks on each write until the test supplies its result.
    struct Gate {
        begun: mpsc::Sender<()>,
        go: mpsc::Receiver<io::Result<()>>,
        written: mpsc::Sender<String>,
    }

    impl Sink for Gate {
        fn write(&mut self, _level: Level, lines: &[u8]) -> io::Result<()> {
            // Ignore a send error, because the test only waits for the first notification.
            let _unheard = self.begun.send(());
            self.go.recv().unwrap()?;
            self.written.send(String::from_utf8(lines.to_vec()).unwrap()).unwrap();
            Ok(())
        }
    }

    #[test]
    fn logging_never_blocks_and_dropped_lines_are_counted() {
        let ((go, going), (written, read)) = (mpsc::channel(), mpsc::channel());
        let (begun, beginning) = mpsc::channel();
        let queue = Queue::to("test", Gate { begun, go: going, written }).unwrap();
        let long: Arc<[u8]> = vec![b'x'; WAITING_BYTES_MAX].into();
        queue.push(Level::INFO, Arc::clone(&long));
        beginning.recv().unwrap();
        // The sink is blocked and the queue is full, so this line is dropped without blocking the
        // caller.
        queue.push(Level::INFO, long);
        queue.flush(Duration::from_millis(1));
        go.send(Ok(())).unwrap();
        assert!(read.recv().unwrap().ends_with("xx"));
        queue.flush(Duration::from_secs(60));
        queue.push(Level::INFO, b"full\n".as_slice().into());
        go.send(Err(io::ErrorKind::StorageFull.into())).unwrap();
        queue.flush(Duration::from_secs(60));
        assert!(queue.last_error().unwrap().contains("space"), "{:?}", queue.last_error());
        queue.push(Level::INFO, b"again\n".as_slice().into());
        go.send(Ok(())).unwrap();
        assert_eq!(read.recv().unwrap(), "(2 lines before this one could not be written)\nagain\n");
        queue.flush(Duration::from_secs(60));
        assert_eq!(queue.last_error(), None);
    }
}
