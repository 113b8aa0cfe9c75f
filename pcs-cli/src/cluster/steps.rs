//! Shared steps of commands that change several hosts: reachability checks and file distribution.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use corosync_conf::Document;
use pcs::cluster::known_hosts::KnownHosts;
use pcs::cluster::options::Pairs;
use pcs::cluster::protocol::{FileKind, FileRequest, FilesResponse, KnownHostsChange, Request};
use pcs::text::quoted;

use crate::cluster::{host_error, request_on_all};
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use client::peers::{Fields, PcsdError, PcsdResponse, RemoteHost, send_to_all};

/// The key length, which is the same as corosync's and Pacemaker's tools use.
const KEY_BYTES: usize = 256;

/// Returns the reachable hosts. An unreachable host is an error unless `--skip-offline` is given.
pub(crate) fn reachable(context: &Context, peers: Vec<RemoteHost>) -> Cli<Vec<RemoteHost>> {
    filter_reachable(context, peers, |_| true)
}

/// Returns `peers` without the hosts whose check fails with an error that `counts` accepts. Such a
/// host is an error unless `--skip-offline` is given.
pub(crate) fn filter_reachable(
    context: &Context,
    peers: Vec<RemoteHost>,
    counts: impl Fn(&PcsdError) -> bool,
) -> Cli<Vec<RemoteHost>> {
    let skip = context.has("--skip-offline");
    let mut absent: BTreeMap<String, String> = BTreeMap::new();
    let nothing = |_: &RemoteHost| Fields::new();
    let limit = hosts::request_timeout(context);
    hosts::run(send_to_all(&peers, Request::CheckAuth, nothing, limit, |name, answer| {
        if let Err(error) = answer
            && counts(&error)
        {
            absent.insert(name.to_owned(), error.text(name));
        }
    }))?;
    for text in absent.values() {
        let hint = if skip { "" } else { ", use --skip-offline to override" };
        print_error(&format!("{}: {text}{hint}", if skip { "Warning" } else { "Error" }));
    }
    if !absent.is_empty() && !skip {
        print_error("Error: Errors have occurred, therefore pcs is unable to continue");
        return Err(Failure::Reported);
    }
    Ok(peers.into_iter().filter(|peer| !absent.contains_key(&peer.name)).collect())
}

/// Sends a request to all hosts, with separate fields for each. Prints `good` for each success and
/// an error for each failure.
pub(crate) fn send_to_each(
    context: &Context,
    peers: &[RemoteHost],
    request: Request,
    fields: impl Fn(&RemoteHost) -> Fields,
    good: &str,
) -> Cli {
    let mut errors = BTreeMap::new();
    let arrived = |name: &str, answer: Result<PcsdResponse, PcsdError>| match answer {
        Ok(_) => progress(&format!("{name}: {good}")),
        Err(error) => drop(errors.insert(name.to_owned(), super::host_error(name, &error))),
    };
    hosts::run(send_to_all(peers, request, fields, hosts::request_timeout(context), arrived))?;
    if errors.is_empty() {
        return Ok(());
    }
    errors.values().for_each(|text| print_error(&format!("Error: {text}")));
    print_error("Error: Errors have occurred, therefore pcs is unable to continue");
    Err(Failure::Reported)
}

/// Parses `NAME=VALUE` arguments and sorts them by name.
pub(crate) fn pairs(words: &[String]) -> Cli<Pairs> {
    let mut pairs = crate::words::pairs(words)?;
    pairs.sort();
    Ok(pairs)
}

/// Fills `bytes` with secure random data.
pub(crate) fn random(bytes: &mut [u8]) -> Cli {
    use ring::rand::SecureRandom as _;
    ring::rand::SystemRandom::new().fill(bytes).or_else(|_| fail("the kernel gave no random bytes"))
}

/// Generates a random cluster UUID.
pub(crate) fn new_uuid() -> Cli<String> {
    let mut bytes = [0; 16];
    random(&mut bytes)?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}

/// Runs setup steps on several hosts. Each step runs on all hosts concurrently.
pub(crate) struct Steps<'a> {
    pub(crate) peers: &'a [RemoteHost],
    /// The timeout of each request.
    pub(crate) limit: Duration,
}

impl Steps<'_> {
    fn names(&self) -> String {
        quoted(self.peers.iter().map(|peer| &peer.name))
    }

    /// Creates a new cluster on the hosts: destroys any old one, then sends new keys and
    /// corosync.conf.
    pub(super) fn distribute(&self, known: &KnownHosts, document: &Document) -> Cli {
        self.destroy()?;
        self.send_known_hosts(known)?;
        self.remove_settings()?;
        let (mut corosync, mut pacemaker) = ([0; KEY_BYTES], [0; KEY_BYTES]);
        random(&mut corosync)?;
        random(&mut pacemaker)?;
        self.put(&[
            (FileKind::CorosyncAuthkey, corosync.to_vec()),
            (FileKind::PacemakerAuthkey, pacemaker.to_vec()),
        ])?;
        self.put_all(&[(FileKind::CorosyncConf, document.to_string().into_bytes())], Some(""))
    }

    /// Stops the cluster on the hosts and deletes its files.
    pub(crate) fn destroy(&self) -> Cli {
        self.destroy_with(&Fields::new())
    }

    /// Destroys the cluster before a restore, but keeps it enabled at boot if it was.
    pub(crate) fn destroy_to_restore(&self) -> Cli {
        self.destroy_with(&vec![("restores", "1".to_owned())])
    }

    fn destroy_with(&self, fields: &Fields) -> Cli {
        progress(&format!("Destroying cluster on hosts: {}...", self.names()));
        let good = "Successfully destroyed cluster";
        let limit = self.limit.max(Duration::from_secs(180));
        let failure = "unable to destroy cluster on all hosts";
        request_on_all(self.peers, Request::ClusterDestroy, fields, limit, good, failure)
    }

    /// Sends the known hosts and their tokens to all hosts.
    pub(crate) fn send_known_hosts(&self, known: &KnownHosts) -> Cli {
        let change = KnownHostsChange {
            known_hosts_add: known.known_hosts.clone(),
            known_hosts_remove: Vec::new(),
        };
        let data = hosts::json(&change)?;
        self.request_quietly(Request::KnownHostsChange, vec![("data_json", data)])
    }

    /// Removes the pcsd settings of an earlier cluster.
    pub(crate) fn remove_settings(&self) -> Cli {
        self.remove_file(FileKind::PcsdSettings)
    }

    /// Removes a file from the hosts.
    pub(crate) fn remove_file(&self, kind: FileKind) -> Cli {
        progress(&format!("Requesting remove '{}' from {}", kind.label(), self.names()));
        let request = FileRequest::of(kind);
        let requests: BTreeMap<&str, FileRequest> = [(kind.label(), request)].into();
        let fields = vec![("data_json", hosts::json(&requests)?)];
        self.files(Request::RemoveFile, fields, &[kind], "successful removal")
    }

    /// Sends files to the hosts.
    pub(crate) fn put(&self, files: &[(FileKind, Vec<u8>)]) -> Cli {
        self.put_all(files, None)
    }

    /// Sends files to the hosts. If `initial_cib` is set, the hosts create a new cluster with that
    /// CIB, or with an empty CIB for an empty string.
    pub(crate) fn put_all(&self, files: &[(FileKind, Vec<u8>)], initial_cib: Option<&str>) -> Cli {
        let labels = quoted(files.iter().map(|(kind, _)| kind.label()));
        progress(&format!("Sending {labels} to {}", self.names()));
        let requests: BTreeMap<&str, FileRequest> = files
            .iter()
            .map(|(kind, content)| {
                let data = STANDARD.encode(content);
                let document = initial_cib.unwrap_or_default().to_owned();
                let request = FileRequest {
                    data,
                    rewrite_existing: true,
                    birth: initial_cib.is_some(),
                    document,
                    ..FileRequest::of(*kind)
                };
                (kind.label(), request)
            })
            .collect();
        let fields = vec![("data_json", hosts::json(&requests)?)];
        let kinds: Vec<FileKind> = files.iter().map(|(kind, _)| *kind).collect();
        self.files(Request::PutFile, fields, &kinds, "successful distribution")
    }

    fn files(&self, request: Request, fields: Fields, kinds: &[FileKind], good: &str) -> Cli {
        let mut errors: Vec<String> = Vec::new();
        let asked = send_to_all(
            self.peers,
            request,
            |_| fields.clone(),
            self.limit,
            |name, answer| {
                let files = match answer
                    .map(|answer| serde_json::from_str::<FilesResponse>(&answer.body))
                {
                    Ok(Ok(answer)) => answer.files,
                    Ok(Err(error)) => {
                        errors.push(format!(
                            "{name}: the answer of its pcsd cannot be read: {error}"
                        ));
                        return;
                    }
                    Err(trouble) => {
                        errors.push(host_error(name, &trouble));
                        return;
                    }
                };
                for label in kinds.iter().map(|kind| kind.label()) {
                    match files.get(label) {
                        Some(outcome) if outcome.code.is_success() => {
                            progress(&format!("{name}: {good} of the file '{label}'"));
                        }
                        Some(outcome) => errors.push(format!(
                            "{name}: unable to handle the file '{label}': {}",
                            outcome.message
                        )),
                        None => {
                            errors.push(format!("{name}: nothing is known of the file '{label}'"))
                        }
                    }
                }
            },
        );
        hosts::run(asked)?;
        report(errors)
    }

    /// Sends a request to all hosts and prints only errors.
    pub(crate) fn request_quietly(&self, request: Request, fields: Fields) -> Cli {
        let mut errors = Vec::new();
        let asked = send_to_all(
            self.peers,
            request,
            |_| fields.clone(),
            self.limit,
            |name, answer| {
                if let Err(error) = answer {
                    errors.push(host_error(name, &error));
                }
            },
        );
        hosts::run(asked)?;
        report(errors)
    }
}

fn report(mut errors: Vec<String>) -> Cli {
    if errors.is_empty() {
        return Ok(());
    }
    errors.sort();
    for error in errors {
        print_error(&format!("Error: {error}"));
    }
    Err(Failure::Reported)
}
