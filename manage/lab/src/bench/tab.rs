//! A client that behaves like a browser tab with the overview open.

use std::io;
use std::net::{Shutdown, TcpStream};
use std::sync::mpsc;
use std::thread::JoinHandle;
use std::time::Instant;

use super::steps::{TIMEOUT, failed};
use crate::cluster::{Cluster, PASSWORD};
use crate::error::LabError;
use crate::pcsd_client::{Connection, PcsdClient};

/// The arrival time and the text of a reloaded page.
type Reload = io::Result<(Instant, String)>;

/// A logged-in client that holds `/events`, and reloads `/` after each message.
#[derive(Debug)]
pub(super) struct Tab {
    reloads: mpsc::Receiver<Reload>,
    event_socket: TcpStream,
    threads: Vec<JoinHandle<()>>,
}

pub(super) fn page_error(source: io::Error) -> LabError {
    LabError::Io { what: "use the web page".to_owned(), source }
}

/// Loads the overview.
pub(super) fn overview(
    connection: &mut Connection,
    headers: &[(&str, &str)],
) -> io::Result<String> {
    let response = connection.send("GET", "/", headers, "")?;
    match response.status {
        200 => Ok(response.body),
        status => Err(io::Error::other(format!("the overview has the status {status}"))),
    }
}

impl Tab {
    /// Logs in on the host with this index, and opens the event stream.
    pub(super) fn open(cluster: &Cluster, number: usize) -> Result<Self, LabError> {
        Self::start(&PcsdClient::new(cluster, number)?).map_err(page_error)
    }

    fn start(client: &PcsdClient) -> io::Result<Self> {
        let cookie = client.log_in("hacluster", PASSWORD)?;
        let (mut events, mut pages) = (client.connect()?, client.connect()?);
        let status = events.send("GET", "/events", &[("Cookie", &cookie)], "")?.status;
        if status != 200 {
            return Err(io::Error::other(format!("the event stream has the status {status}")));
        }
        let event_socket = events.socket()?;
        // As in the page's script, the messages during a reload cause only one more reload.
        let (outdate, outdated) = mpsc::sync_channel(1);
        let (report, reloads) = mpsc::channel();
        let listen = move || {
            while let Ok(Some(_)) = events.next_event() {
                let _pending = outdate.try_send(());
            }
        };
        let reload = move || {
            for () in outdated {
                let page = overview(&mut pages, &[("Cookie", &cookie), ("Systole-Refresh", "1")]);
                let _closed = report.send(page.map(|text| (Instant::now(), text)));
            }
        };
        let threads = vec![std::thread::spawn(listen), std::thread::spawn(reload)];
        Ok(Self { reloads, event_socket, threads })
    }

    /// Waits for a reload whose page satisfies `is_wanted`, and returns its time and its text.
    pub(super) fn wait_for(
        &self,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Result<(Instant, String), LabError> {
        let deadline = Instant::now() + TIMEOUT;
        loop {
            let reload =
                self.reloads.recv_timeout(deadline.saturating_duration_since(Instant::now()));
            let reload = reload.map_err(|_| failed("the page does not show the change"))?;
            let (time, page) = reload.map_err(page_error)?;
            if is_wanted(&page) {
                return Ok((time, page));
            }
        }
    }

    /// Discards the reloads so far and returns their number. Fails if one of them has failed.
    pub(super) fn take_reloads(&self) -> Result<u32, LabError> {
        self.reloads.try_iter().try_fold(0, |count, one| one.map(|_| count + 1)).map_err(page_error)
    }
}

impl Drop for Tab {
    fn drop(&mut self) {
        let _closed = self.event_socket.shutdown(Shutdown::Both);
        for thread in self.threads.drain(..) {
            // A panic of the thread cannot be reported from `drop`.
            let _ended = thread.join();
        }
    }
}

/// Opens `count` tabs, spread over all hosts except `excluded`, and waits until each shows its page.
pub(super) fn open_tabs(
    cluster: &Cluster,
    count: u8,
    excluded: usize,
) -> Result<Vec<Tab>, LabError> {
    let hosts = (0..cluster.lab.hosts().len()).filter(|host| *host != excluded).cycle();
    let open = |host| {
        let tab = Tab::open(cluster, host)?;
        tab.wait_for(|_| true)?;
        Ok(tab)
    };
    hosts.take(count.into()).map(open).collect()
}
