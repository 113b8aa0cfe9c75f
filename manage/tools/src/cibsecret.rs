//! `cibsecret`: stores resource parameter values in files on each node instead of in the CIB.
//!
//! The values are distributed through pcsd, like other cluster files. Unreachable nodes are
//! reported.

use std::collections::BTreeMap;
use std::time::Duration;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use cib::Element;
use cib::edit::{Request as Edit, Target};
use exec::secrets::{MARK, SecretError, Secrets};
use model::ExitCode;
use pcs::cluster::protocol::{FileKind, FileRequest, FilesResponse, Request};

use client::cib_source::CibSource;
use client::hosts;
use client::peers::{Fields, RemoteHost, block_on, send_to_all};

use super::answer::{ToolOutput, VERSION};
use super::options::{Options, Spec, Takes};
use super::resource_parameters::pair_id;

const TOOL: &str = "cibsecret";

const SPECS: [Spec; 4] = [
    ('h', "help", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('C', "no-cib", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
];

/// The timeout for a request to another node's pcsd.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(60);

/// Runs `cibsecret`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

fn usage() -> ToolOutput {
    ToolOutput { err: USAGE.to_owned(), code: Some(ExitCode::Usage), ..ToolOutput::default() }
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options =
        Options::parse(arguments, &SPECS).map_err(|error| fail(ExitCode::Usage, error))?;
    if options.has("help") {
        return Ok(ToolOutput::text(USAGE));
    }
    if options.has("version") {
        return Ok(ToolOutput::text(VERSION));
    }
    let without_cib = options.has("no-cib");
    let words: Vec<&str> = options.words.iter().map(String::as_str).collect();
    let secrets = Secrets::below(hosts::paths().secrets_dir());
    match words.as_slice() {
        ["sync"] => sync(&secrets),
        ["stash" | "unstash", _, _] if without_cib => {
            Err(fail(ExitCode::Usage, format!("-C can't be used with {}", words[0])))
        }
        [command, resource, parameter, value @ ..] => {
            let mut call = SecretCommand { secrets, resource, parameter, document: None };
            if !without_cib {
                call.document = Some(ResourceConfig::open(resource)?);
            }
            match (*command, value) {
                ("set", [value]) => call.set(value),
                ("get", []) => Ok(ToolOutput::text(format!("{}\n", call.value()?))),
                ("check", []) => call.check(),
                ("stash", []) => call.stash(),
                ("unstash", []) => call.unstash(),
                ("delete", []) => call.delete(),
                _ => Err(usage()),
            }
        }
        _ => Err(usage()),
    }
}

/// A resource's XML element and the CIB source from which it was read.
struct ResourceConfig {
    source: CibSource,
    element: Element,
}

impl ResourceConfig {
    fn open(resource: &str) -> Result<Self, ToolOutput> {
        let cluster = |error: client::cib_source::SourceError| {
            fail(error.code(), format!("Could not connect to the CIB: {}", error.chain()))
        };
        let mut source = CibSource::open().map_err(cluster)?;
        let document = source.query().map_err(cluster)?;
        let element = pcs::resource::find(&document, resource).cloned();
        let missing = || {
            let near = pcs::resource::near(&document, resource);
            let hint = near.map(|near| format!("; did you mean '{near}'?")).unwrap_or_default();
            fail(ExitCode::NoSuch, format!("Resource '{resource}' not found{hint}"))
        };
        Ok(Self { source, element: element.ok_or_else(missing)? })
    }

    /// Returns the value of a parameter in the CIB.
    fn value(&self, parameter: &str) -> Option<&str> {
        Some(self.pair(parameter)?.1.get("value").unwrap_or_default())
    }

    fn pair(&self, parameter: &str) -> Option<(&Element, &Element)> {
        let sets = self.element.children_named("instance_attributes");
        let mut pairs =
            sets.flat_map(|set| set.children_named("nvpair").map(move |pair| (set, pair)));
        pairs.find(|(_, pair)| pair.get("name") == Some(parameter))
    }

    fn set(&mut self, parameter: &str, value: &str) -> Result<(), ToolOutput> {
        let id = self.element.id().unwrap_or_default();
        let (set, pair) = match self.pair(parameter) {
            Some((set, pair)) => (set.id().map(str::to_owned), pair.id().map(str::to_owned)),
            None => {
                let first = self.element.child("instance_attributes").and_then(Element::id);
                (first.map(str::to_owned), None)
            }
        };
        let set = set.unwrap_or_else(|| format!("{id}-instance_attributes"));
        let pair = pair.unwrap_or_else(|| pair_id(&set, parameter));
        let pair =
            Element::new("nvpair").with("id", pair).with("name", parameter).with("value", value);
        let set = Element::new("instance_attributes").with("id", set).with_child(pair);
        let xml = Element::new(self.element.name()).with("id", id).with_child(set);
        let target = Target::Section("resources".to_owned());
        self.change(&Edit::Modify { target, xml, allow_create: false })
    }

    fn delete(&mut self, parameter: &str) -> Result<(), ToolOutput> {
        let Some((_, pair)) = self.pair(parameter) else { return Ok(()) };
        let xml = Element::new("nvpair").with("id", pair.id().unwrap_or_default());
        let target = Target::Section("resources".to_owned());
        self.change(&Edit::Delete { target, xml: Some(xml) })
    }

    fn change(&mut self, edit: &Edit) -> Result<(), ToolOutput> {
        let failed = |error: client::cib_source::SourceError| fail(error.code(), error.chain());
        self.source.send(edit).map_err(failed)
    }
}

/// The context of a `cibsecret` command that operates on one resource parameter.
struct SecretCommand<'a> {
    secrets: Secrets,
    resource: &'a str,
    parameter: &'a str,
    /// The resource in the CIB, or `None` with `--no-cib`.
    document: Option<ResourceConfig>,
}

impl SecretCommand<'_> {
    fn value(&self) -> Result<String, ToolOutput> {
        self.secrets.read(self.resource, self.parameter).map_err(|error| secret_failure(&error))
    }

    /// Stores a secret on all nodes. Returns warnings about the nodes that failed.
    fn store_secret(&self, value: &str) -> Result<String, ToolOutput> {
        let kept = self.secrets.write(self.resource, self.parameter, value);
        kept.map_err(|error| secret_failure(&error))?;
        let name = format!("{}/{}", self.resource, self.parameter);
        Ok(send_to_peers(Request::PutFile, &[(name, value.to_owned())]))
    }

    /// Deletes a secret on all nodes. Returns warnings about the nodes that failed.
    fn remove_secret(&self) -> Result<String, ToolOutput> {
        let was = self.secrets.remove(self.resource, self.parameter);
        let _whether_it_was_here = was.map_err(|error| secret_failure(&error))?;
        let name = format!("{}/{}", self.resource, self.parameter);
        Ok(send_to_peers(Request::RemoveFile, &[(name, String::new())]))
    }

    fn set(&mut self, value: &str) -> Result<ToolOutput, ToolOutput> {
        // Store the secret before writing the `lrm://` placeholder to the CIB, so that the
        // placeholder never refers to a missing value.
        let warnings = self.store_secret(value)?;
        if let Some(document) = &mut self.document
            && document.value(self.parameter) != Some(MARK)
        {
            document.set(self.parameter, MARK)?;
        }
        Ok(ToolOutput { err: warnings, ..ToolOutput::default() })
    }

    fn check(&self) -> Result<ToolOutput, ToolOutput> {
        if let Some(document) = &self.document {
            self.check_is_secret(document)?;
        }
        self.value().map(|_| ToolOutput::default())
    }

    fn stash(&mut self) -> Result<ToolOutput, ToolOutput> {
        let (resource, parameter) = (self.resource, self.parameter);
        let Some(value) = self.document.as_ref().and_then(|document| document.value(parameter))
        else {
            return Err(fail(
                ExitCode::NoSuch,
                format!(
                    "{resource} has no parameter `{parameter}` in the CIB; use 'set' to create it"
                ),
            ));
        };
        if value == MARK {
            return Err(fail(
                ExitCode::Exists,
                format!(
                    "the value of `{parameter}` of {resource} is already stored outside the CIB"
                ),
            ));
        }
        let value = value.to_owned();
        self.set(&value)
    }

    fn unstash(&mut self) -> Result<ToolOutput, ToolOutput> {
        let value = self.value()?;
        if let Some(document) = &mut self.document {
            match document.value(self.parameter) {
                Some(MARK) => document.set(self.parameter, &value)?,
                // Fail, because the CIB no longer has the `lrm://` placeholder: the parameter was
                // changed or removed in the meantime.
                _ => self.check_still_secret()?,
            }
        }
        let warnings = self.remove_secret()?;
        Ok(ToolOutput { err: warnings, ..ToolOutput::default() })
    }

    fn delete(&mut self) -> Result<ToolOutput, ToolOutput> {
        // Remove the parameter from the CIB before deleting the secret, so that its `lrm://`
        // placeholder never refers to a missing value.
        if let Some(document) = &mut self.document {
            document.delete(self.parameter)?;
        }
        let warnings = self.remove_secret()?;
        Ok(ToolOutput { err: warnings, ..ToolOutput::default() })
    }

    fn check_still_secret(&self) -> Result<(), ToolOutput> {
        self.document.as_ref().map_or(Ok(()), |document| self.check_is_secret(document))
    }

    /// Returns an error unless the parameter's value in the CIB is `lrm://`, the placeholder for a
    /// secret.
    fn check_is_secret(&self, document: &ResourceConfig) -> Result<(), ToolOutput> {
        let (resource, parameter) = (self.resource, self.parameter);
        match document.value(parameter) {
            Some(MARK) => Ok(()),
            Some(_) => Err(fail(
                ExitCode::Error,
                format!(
                    "the value of `{parameter}` of {resource} is in the CIB; use 'stash' to \
                     move it out"
                ),
            )),
            None => Err(fail(
                ExitCode::NoSuch,
                format!("{resource} has no parameter `{parameter}` in the CIB"),
            )),
        }
    }
}

fn secret_failure(error: &SecretError) -> ToolOutput {
    let code = match error {
        SecretError::Missing { .. } => ExitCode::NoSuch,
        SecretError::Mismatch { .. } => ExitCode::Digest,
        SecretError::Name(_) => ExitCode::Usage,
        SecretError::File { .. } => ExitCode::CantCreat,
    };
    fail(code, error)
}

/// Copies all local secrets to the other nodes.
fn sync(secrets: &Secrets) -> Result<ToolOutput, ToolOutput> {
    let mut values = Vec::new();
    for (resource, parameter) in secrets.all() {
        let value = secrets.read(&resource, &parameter).map_err(|error| secret_failure(&error))?;
        values.push((format!("{resource}/{parameter}"), value));
    }
    if values.is_empty() {
        return Ok(ToolOutput {
            err: format!("{TOOL}: this node has no secrets\n"),
            ..ToolOutput::default()
        });
    }
    let err = send_to_peers(Request::PutFile, &values);
    let code = (!err.is_empty()).then_some(ExitCode::Error);
    Ok(ToolOutput { err, code, ..ToolOutput::default() })
}

/// Sends a request to store or delete secrets to the other nodes. Returns warnings about the nodes
/// that failed.
fn send_to_peers(request: Request, values: &[(String, String)]) -> String {
    let (peers, mut missing) = match peer_hosts() {
        Ok(found) => found,
        Err(why) => return format!("{TOOL}: WARNING: {why}; the other nodes were not updated\n"),
    };
    let file = |(name, value): &(String, String)| {
        let data = STANDARD.encode(value);
        let of = FileRequest::of(FileKind::Secret);
        (name.clone(), FileRequest { name: name.clone(), data, rewrite_existing: true, ..of })
    };
    let files: BTreeMap<String, FileRequest> = values.iter().map(file).collect();
    let data = match serde_json::to_string(&files) {
        Ok(data) => data,
        Err(error) => return format!("{TOOL}: WARNING: {error}\n"),
    };
    let fields = |_: &RemoteHost| -> Fields { vec![("data_json", data.clone())] };
    let asked = block_on(send_to_all(&peers, request, fields, REQUEST_TIMEOUT, |name, answer| {
        let files = answer.map_err(|trouble| trouble.text(name)).and_then(|answer| {
            serde_json::from_str::<FilesResponse>(&answer.body).map_err(|error| error.to_string())
        });
        match files {
            Ok(answer) => {
                let bad = answer.files.into_values().filter(|file| !file.code.is_success());
                missing.extend(bad.map(|file| format!("{name}: {}", file.message)));
            }
            Err(why) => missing.push(format!("{name}: {why}")),
        }
    }));
    if let Err(failure) = asked {
        missing.push(failure.to_string());
    }
    missing.sort();
    let mut warnings: String =
        missing.iter().map(|why| format!("{TOOL}: WARNING: {why}\n")).collect();
    if !warnings.is_empty() {
        warnings.push_str(&format!(
            "{TOOL}: run '{TOOL} sync' here before the cluster is started on these nodes\n"
        ));
    }
    warnings
}

/// Returns the cluster nodes whose pcsd can be contacted, and an error message for each node for
/// which this host has no pcsd authentication token. Both are empty if there is no `corosync.conf`.
fn peer_hosts() -> Result<(Vec<RemoteHost>, Vec<String>), String> {
    let path = hosts::paths().corosync_conf();
    let bytes = match std::fs::read(&path) {
        Ok(bytes) => bytes,
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => return Ok(Default::default()),
        Err(error) => return Err(format!("`{}` can't be read: {error}", path.display())),
    };
    let conf = corosync_conf::load(&bytes, &path.display().to_string())
        .map_err(|error| error.to_string())?;
    let own = rustix::system::uname().nodename().to_string_lossy().into_owned();
    let known = hosts::known_hosts().map_err(|error| error.to_string())?;
    let (mut peers, mut missing) = (Vec::new(), Vec::new());
    for name in hosts::node_names(&conf) {
        match known.known_hosts.get(&name) {
            Some(host) => peers.push(RemoteHost { name, host: host.clone() }),
            None if name == own => {}
            None => missing
                .push(format!("{name}: this host has no token for it, try 'pcs host auth {name}'")),
        }
    }
    Ok((peers, missing))
}

const USAGE: &str = "\
cibsecret - values of parameters that are kept out of the CIB
Usage: cibsecret [options] command [parameters]

Commands:
  set RESOURCE PARAMETER VALUE   Keep a value in a file of each node, where only root can read it;
                                 the CIB says `lrm://` instead
  get RESOURCE PARAMETER         Show a value that is kept here
  check RESOURCE PARAMETER       Check that a value that is kept here is the one that was stored
  stash RESOURCE PARAMETER       Take a value out of the CIB
  unstash RESOURCE PARAMETER     Put a value back into the CIB
  delete RESOURCE PARAMETER      Forget a value, and take the parameter out of the CIB
  sync                           Bring all values of this node to the other nodes

Options:
  -C                             Leave the CIB alone (not with stash and unstash)
  -h, --help                     This text
  -$, --version                  Version information

Values go to the other nodes through their pcsd. One that can't be reached is named; it needs a
'cibsecret sync' before the cluster is started there. A changed value restarts nothing by itself.

Examples:

  cibsecret set fence-a passwd S3cret
  cibsecret stash fence-b passwd
  cibsecret sync
";
