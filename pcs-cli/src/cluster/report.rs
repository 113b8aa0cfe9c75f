//! The `pcs cluster report` command, which collects diagnostic data from all nodes into one
//! archive. Secrets are masked.

use std::io::Write as _;
use std::path::{Path, PathBuf};
use std::time::SystemTime;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use cib::Element;
use cib::secrets::Masking;
use exec::secrets::Secrets;
use jiff::{Timestamp, ToSpan as _};
use model::secret::{MASK, Scrubber};
use pcs::cluster::protocol::Request;

use crate::config::{self, checkpoint};
use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use crate::time_option::parse_time;
use client::cib_source;
use client::peers::{Fields, RemoteHost, send_to_all};
use client::replace::replace_with_mode;
use client::tarball::{self, ArchiveEntry};

/// The default timeout for fetching another node's report. It is long because collecting large logs
/// is slow.
const REQUEST_TIMEOUT: std::time::Duration = std::time::Duration::from_secs(300);

/// The maximum number of scheduler inputs to include, newest first. Each contains the whole cluster
/// state.
const INPUTS_MAX: usize = 100;

/// The `journalctl` option that limits the report to the newest entries.
const JOURNAL_LINES: &str = "--lines=50000";

/// The time range that a report covers.
#[derive(Clone, Copy, Debug)]
struct Span {
    from: Timestamp,
    to: Timestamp,
}

impl Span {
    fn has(&self, time: SystemTime) -> bool {
        Timestamp::try_from(time).is_ok_and(|time| self.from <= time && time <= self.to)
    }
}

/// Runs `pcs cluster report [--from T [--to T]] DEST`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--force",
        "--from",
        "--local",
        "--overwrite",
        "--to",
        "--request-timeout",
    ])?;
    let [destination] = words else {
        context.explain(&Failure::Usage { area: "cluster", command: "report" });
        return fail("give one name for the report, such as 'pcs cluster report /tmp/report'");
    };
    if context.has("--to") && !context.has("--from") {
        return fail("Option '--to' requires '--from'");
    }
    let to =
        context.arguments.value("--to").map(parse_time).transpose()?.unwrap_or(Timestamp::now());
    let day_before = to.checked_sub(24.hours()).unwrap_or(to);
    let from = context.arguments.value("--from").map(parse_time).transpose()?.unwrap_or(day_before);
    if from > to {
        return fail("The time of '--from' must not be later than the time of '--to'");
    }
    let span = Span { from, to };
    if context.has("--local") && destination == "-" {
        let packed = pack(&gather(context, span))?;
        let mut stdout = std::io::stdout().lock();
        let written = stdout.write_all(&packed).and_then(|()| stdout.flush());
        return written.or_else(|error| fail(format!("unable to write the report: {error}")));
    }
    let name = destination.strip_suffix(".tar.bz2").unwrap_or(destination);
    let file = format!("{name}.tar.bz2");
    if Path::new(&file).exists() && !context.force() && !context.has("--overwrite") {
        return fail(format!("'{file}' already exists, use --force to overwrite"));
    }
    if !hosts::paths().corosync_conf().exists() {
        return fail("cluster is not configured on this node");
    }
    let packed = if context.has("--local") {
        pack(&gather(context, span))?
    } else {
        gather_from_all_nodes(context, span)?
    };
    let written = replace_with_mode(Path::new(&file), &packed, 0o600);
    written.or_else(|error| fail(format!("unable to write '{file}': {error}")))?;
    progress(&format!("The report is in '{file}'"));
    Ok(())
}

fn pack(files: &[ArchiveEntry]) -> Cli<Vec<u8>> {
    let seconds = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
    tarball::pack(files, seconds)
        .or_else(|error| fail(format!("unable to pack the report: {error}")))
}

/// Collects the reports of all nodes into one archive. Unreachable nodes are listed in
/// `missing.txt`.
fn gather_from_all_nodes(context: &mut Context, span: Span) -> Cli<Vec<u8>> {
    let known = hosts::known_hosts()?;
    let (mut peers, mut missing) = (Vec::new(), Vec::new());
    for name in hosts::node_names(&hosts::local_conf(context)?) {
        match known.known_hosts.get(&name) {
            Some(host) => peers.push(RemoteHost { name, host: host.clone() }),
            None => missing.push(format!("{name}: this host has no token for it")),
        }
    }
    let limit = match context.arguments.value("--request-timeout") {
        Some(_) => hosts::request_timeout(context),
        None => REQUEST_TIMEOUT,
    };
    let mut files = Vec::new();
    let fields = |_: &RemoteHost| -> Fields {
        vec![("from", span.from.to_string()), ("to", span.to.to_string())]
    };
    hosts::run(send_to_all(&peers, Request::Report, fields, limit, |name, answer| {
        let unpacked = answer.map_err(|trouble| trouble.line(name)).and_then(|answer| {
            let packed =
                STANDARD.decode(answer.body).map_err(|error| format!("{name}: {error}"))?;
            tarball::unpack(&packed).map_err(|error| format!("{name}: {error}"))
        });
        match unpacked {
            Ok(unpacked) => {
                progress(&format!("{name}: Collected"));
                let each = unpacked.into_iter();
                files.extend(each.map(|(file, content)| {
                    ArchiveEntry::public(&format!("{name}/{file}"), content)
                }));
            }
            Err(why) => missing.push(why),
        }
    }))?;
    missing.sort();
    for why in &missing {
        print_error(&format!("Warning: {why}"));
    }
    if files.is_empty() {
        // Fall back to this host's data if no node responded, for example because the hosts are not
        // authenticated.
        files = gather(context, span);
    }
    if !missing.is_empty() {
        files.push(ArchiveEntry::public("missing.txt", missing.join("\n")));
    }
    files.sort_by(|a, b| a.name.cmp(&b.name));
    pack(&files)
}

/// Collects the report files of this host.
fn gather(context: &mut Context, span: Span) -> Vec<ArchiveEntry> {
    let paths = hosts::paths();
    let running = context.session.running_document();
    let masking = client::agent_files::masking(&running);
    let (stored, inputs) = (paths.cib_dir().join("cib.xml"), inputs(span));
    let documents = inputs.iter().map(|(_, path)| path.clone()).chain(checkpoint::files(context));
    let scrubber = known_secrets(&masking, &running, documents.chain([stored.clone()]));
    let masked =
        |path: &Path| cib_source::read(path).map(|document| masking.document(&document, &scrubber));
    let mut files = vec![ArchiveEntry::public("host.txt", about_host())];
    let mut add = |name: &str, text: String| files.push(ArchiveEntry::public(name, text));
    match std::fs::read_to_string(paths.corosync_conf()) {
        Ok(text) => add("corosync.conf", without_key(&text)),
        Err(error) => {
            add("corosync.conf.missing", format!("{}: {error}\n", paths.corosync_conf().display()))
        }
    }
    let stored = masked(&stored);
    match &stored {
        Ok(document) => add("cib.xml", document.to_xml()),
        Err(error) => add("cib.xml.missing", format!("{}\n", scrubber.scrub(&error.chain()))),
    }
    let configuration = match stored {
        Ok(stored) if running.child("configuration").is_none() => stored,
        _ => masking.document(&running, &scrubber),
    };
    add("config.txt", config::document(&configuration).join("\n") + "\n");
    for (name, path) in [("pacemaker.log", paths.pacemaker_log()), ("pcsd.log", paths.pcsd_log())] {
        // Include the newest rotated file too, because the log may have just been rotated.
        let newest: Vec<PathBuf> = exec::log::with_rotated(&path).take(2).collect();
        let both = newest.iter().rev().flat_map(std::fs::read).collect::<Vec<_>>();
        if !both.is_empty() {
            add(name, scrubber.scrub(&within(&String::from_utf8_lossy(&both.concat()), span)));
        }
    }
    if let Some(journal) = journal(span) {
        add("journal.txt", scrubber.scrub(&journal));
    }
    let commands: [(&str, &[&str]); 3] = [
        ("status.txt", &["status", "--full"]),
        ("quorum.txt", &["quorum", "status"]),
        ("failures.txt", &["resource", "failcount", "--full"]),
    ];
    for (name, words) in commands {
        add(name, scrubber.scrub(&pcs_output(words)));
    }
    for (name, path) in inputs {
        if let Ok(document) = masked(&path) {
            add(&name, document.to_xml());
        }
    }
    files
}

/// Returns the systemd journal for the time range. The journal contains the errors of services and
/// of the kernel.
fn journal(span: Span) -> Option<String> {
    let (since, until) = (
        format!("--since=@{}", span.from.as_second()),
        format!("--until=@{}", span.to.as_second() + 1),
    );
    // Pass `--reverse`. Without it, `--lines` together with `--since` does not keep the newest
    // entries in every version of systemd.
    let options =
        ["--quiet", "--no-pager", "--reverse", "--output=short-iso-precise", JOURNAL_LINES];
    let output = std::process::Command::new("journalctl")
        .args(options)
        .args([since, until])
        .output()
        .ok()?;
    let text = String::from_utf8_lossy(&output.stdout);
    // Restore the chronological order of the entries. An indented line continues the previous
    // message and must stay with it.
    let mut entries: Vec<String> = Vec::new();
    for line in text.split_inclusive('\n') {
        match entries.last_mut().filter(|_| line.starts_with(' ')) {
            Some(entry) => entry.push_str(line),
            None => entries.push(line.to_owned()),
        }
    }
    entries.reverse();
    (!entries.is_empty()).then(|| entries.concat())
}

/// Collects the current and former secrets known on this host, so that they can be masked wherever
/// a log repeats them.
fn known_secrets(
    masking: &Masking<'_>,
    running: &Element,
    documents: impl Iterator<Item = PathBuf>,
) -> Scrubber {
    let mut scrubber = Scrubber::default();
    masking.register_secrets(running, &mut scrubber);
    for document in documents.filter_map(|path| cib_source::read(&path).ok()) {
        masking.register_secrets(&document, &mut scrubber);
    }
    let stored = Secrets::below(hosts::paths().secrets_dir());
    for (resource, parameter) in stored.all() {
        scrubber.learn(&parameter, &stored.read(&resource, &parameter).unwrap_or_default(), true);
    }
    scrubber
}

/// Masks the cluster key and any other secrets in the text of corosync.conf.
fn without_key(conf: &str) -> String {
    let mask = |line: &str| match line.split_once(':') {
        Some((name, _)) if name.trim_start_matches(['#', ' ', '\t']).trim_end() == "key" => {
            format!("{name}: {MASK}\n")
        }
        _ => model::secret::mask_text(line),
    };
    conf.split_inclusive('\n').map(mask).collect()
}

fn about_host() -> String {
    let version = format!("systole {}", model::version::get());
    let system = rustix::system::uname();
    let words = [system.sysname(), system.nodename(), system.release(), system.machine()];
    let words: Vec<_> = words.iter().map(|word| word.to_string_lossy()).collect();
    let mut text = format!("{version}\n{}\n", words.join(" "));
    for file in ["/etc/os-release", "/proc/loadavg", "/proc/meminfo", "/proc/uptime"] {
        if let Ok(content) = std::fs::read_to_string(file) {
            text.push_str(&format!("\n# {file}\n{content}"));
        }
    }
    text
}

/// Runs a pcs command and returns its standard output and standard error.
fn pcs_output(words: &[&str]) -> String {
    let printed = std::env::current_exe().and_then(|program| {
        std::process::Command::new(program).args(["pcs", "--hints=never"]).args(words).output()
    });
    match printed {
        Ok(output) => {
            let mut text = String::from_utf8_lossy(&output.stdout).into_owned();
            text.push_str(&String::from_utf8_lossy(&output.stderr));
            text
        }
        Err(error) => format!("'pcs {}' can't be run: {error}\n", words.join(" ")),
    }
}

/// Returns the newest scheduler inputs in the time range, each with its file name in the report.
fn inputs(span: Span) -> Vec<(String, PathBuf)> {
    let entries = std::fs::read_dir(hosts::paths().pengine_dir()).into_iter().flatten().flatten();
    let mut found: Vec<(SystemTime, PathBuf)> = entries
        .filter_map(|entry| Some((entry.metadata().ok()?.modified().ok()?, entry.path())))
        .filter(|(time, path)| span.has(*time) && path.extension().is_some_and(|e| e == "bz2"))
        .collect();
    found.sort_by(|a, b| b.cmp(a));
    found.truncate(INPUTS_MAX);
    found
        .into_iter()
        .filter_map(|(_, path)| {
            let name = path.file_stem()?.to_string_lossy().into_owned();
            Some((format!("pengine/{name}.xml"), path))
        })
        .collect()
}

/// Returns the log lines in the time range. A line without a timestamp belongs to the previous
/// line.
fn within(log: &str, span: Span) -> String {
    let mut inside = false;
    let mut text = String::new();
    for line in log.lines() {
        if let Some(time) = line.split(' ').next().and_then(|word| word.parse::<Timestamp>().ok()) {
            inside = span.from <= time && time <= span.to;
        }
        if inside {
            text.push_str(line);
            text.push('\n');
        }
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_key_in_corosync_conf_is_masked() {
        let conf = "totem {\n    key: s3cret\n    token: 3000\n    keyfile: /k\n";
        assert_eq!(without_key(conf), conf.replace("s3cret", MASK));
    }

    #[test]
    fn only_log_lines_within_the_time_span_are_kept() {
        let at = |text: &str| text.parse::<Timestamp>().unwrap();
        let span = Span { from: at("2026-01-02T00:00:00Z"), to: at("2026-01-03T00:00:00Z") };
        let log = "2026-01-01T10:00:00Z INFO a\n2026-01-02T10:00:00.5Z INFO b\n  more\n2026-01-04T10:00:00Z c\n";
        assert_eq!(within(log, span), "2026-01-02T10:00:00.5Z INFO b\n  more\n");
    }
}
