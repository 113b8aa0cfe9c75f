//! `crm_mon`: shows the cluster status once or continuously, as text, XML or HTML.

use std::io::{IsTerminal as _, Write as _};
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::Duration;

use admin::status::StatusRequest;
use admin::{Host, Session, Source};
use cib::Element;
use model::ExitCode;
use pengine::status::{NodeStatus, ResourceKind};
use status::facts;
use status::monitor_html;
use status::monitor_text::{self, DisplayOptions, Part};
use status::scope::Scope;
use status::seen::ClusterSnapshot;
use status::{status_text, status_xml};

use client::cib_source::{CibSource, SourceError};
use client::live::{Endpoint, LiveError};
use client::replace::replace;
use client::terminal::Keys;

use super::answer::ToolOutput;
use super::external_agent::ExternalAgent;
use super::frame;
use super::monitor_keys;
use super::monitor_options::{
    FENCINGS, OutputFormat, SPECS, TOOL, USAGE, check_fence_history, fail, form, wanted,
};
use super::options::{Options, Takes};

/// Runs `crm_mon`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    let options = match frame::options(TOOL, arguments, &SPECS, USAGE) {
        Ok(options) => options,
        Err(answer) => return answer.print(),
    };
    match begin(&options, arguments) {
        Ok(code) => code,
        Err(answer) => answer.print(),
    }
}

/// The default refresh interval.
const DEFAULT_INTERVAL_MS: u64 = 5_000;

fn begin(options: &Options, arguments: &[String]) -> Result<ExitCode, ToolOutput> {
    let form = form(options)?;
    check_fence_history(options)?;
    let agent = options.value("external-agent").map(|program| ExternalAgent {
        program: program.to_owned(),
        recipient: options.value("external-recipient").unwrap_or_default().to_owned(),
        fencings: options.has("watch-fencing"),
    });
    let wanted = wanted(options)
        .map_err(|answer| frame::failed(TOOL, arguments, form == OutputFormat::Xml, answer))?;
    let target = target(options);
    let interval = options.value("interval").map_or(Some(DEFAULT_INTERVAL_MS), frame::milliseconds);
    let Some(interval) = interval.filter(|ms| *ms > 0) else {
        return Err(fail(ExitCode::Usage, "--interval needs a time like 5 or 10s"));
    };
    if options.has("daemonize") {
        if target.is_some() || agent.is_some() {
            return daemonize(options, arguments);
        }
        if !reads_file(options) {
            let text = "--daemonize requires --output-to or --external-agent";
            return Err(fail(ExitCode::Usage, text));
        }
    }
    if options.has("simple-status") {
        return Ok(simple(options).print());
    }
    // Start following events for `--external-agent`, except in one-shot mode, where the program
    // exits before any event could arrive.
    if let Some(agent) = agent.filter(|_| !options.has("one-shot")) {
        if target.is_none() && !std::io::stdout().is_terminal() {
            agent.follow();
        }
        std::thread::spawn(move || agent.follow());
    }
    if is_once(options, form) {
        let answer = show(options, arguments, form, &wanted)?;
        return match target {
            None => Ok(answer.print()),
            Some(file) => store(file, &answer.out)
                .map(|()| ExitCode::Ok)
                .map_err(|output| ToolOutput { code: Some(ExitCode::Error), ..output }),
        };
    }
    refresh_loop(options, arguments, form, &wanted, target, Duration::from_millis(interval))
}

/// Returns the output file, or `None` for stdout.
fn target(options: &Options) -> Option<&Path> {
    let file = options.value("as-html").or(options.value("output-to"));
    file.filter(|file| *file != "-").map(Path::new)
}

/// Returns `true` if the status comes from a CIB file.
fn reads_file(options: &Options) -> bool {
    options.has("xml-file") || matches!(CibSource::offline(), Ok(Some(_)))
}

/// Returns `true` if the status is shown only once.
fn is_once(options: &Options, form: OutputFormat) -> bool {
    options.has("one-shot")
        // Show a CIB file only once, because it does not change by itself.
        || reads_file(options)
        || matches!(form, OutputFormat::Xml | OutputFormat::OldXml | OutputFormat::Text)
        || (matches!(form, OutputFormat::Html | OutputFormat::Silent) && target(options).is_none())
}

/// Restarts this program in the background and writes its PID to `--pid-file`.
fn daemonize(options: &Options, arguments: &[String]) -> Result<ExitCode, ToolOutput> {
    use std::os::unix::process::CommandExt as _;
    let without: Vec<String> = without_daemonize(arguments);
    let program =
        std::env::current_exe().map_err(|error| fail(ExitCode::OsErr, error.to_string()))?;
    let child = Command::new(program)
        .arg(TOOL)
        .args(without)
        .stdin(Stdio::null())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .map_err(|error| fail(ExitCode::OsErr, format!("cannot run in the background: {error}")))?;
    if let Some(file) = options.value("pid-file") {
        store(Path::new(file), &format!("{}\n", child.id()))?;
    }
    Ok(ExitCode::Ok)
}

/// Removes `--daemonize` and `-d` from the arguments, including from combined short options.
fn without_daemonize(arguments: &[String]) -> Vec<String> {
    let mut kept = Vec::new();
    let mut value_next = false;
    for word in arguments {
        if value_next || !word.starts_with('-') {
            value_next = false;
            kept.push(word.clone());
            continue;
        }
        if let Some(long) = word.strip_prefix("--") {
            value_next = !long.contains('=')
                && SPECS.iter().any(|spec| spec.1 == long && spec.2 == Takes::Value);
            if !(long.len() >= 2 && "daemonize".starts_with(long)) {
                kept.push(word.clone());
            }
            continue;
        }
        let letters = &word[1..];
        let takes =
            |letter: char| SPECS.iter().any(|spec| spec.0 == letter && spec.2 != Takes::Nothing);
        let flags = letters.find(takes).unwrap_or(letters.len());
        let left: String = letters[..flags].chars().filter(|c| *c != 'd').collect();
        let shown = format!("{left}{}", &letters[flags..]);
        value_next = letters[flags..].chars().count() == 1
            && SPECS.iter().any(|s| letters[flags..].starts_with(s.0) && s.2 == Takes::Value);
        if !shown.is_empty() {
            kept.push(format!("-{shown}"));
        }
    }
    kept
}

/// Replaces a file atomically, so that readers never see partial contents.
fn store(file: &Path, text: &str) -> Result<(), ToolOutput> {
    replace(file, text.as_bytes()).map_err(|error| {
        fail(ExitCode::CantCreat, format!("`{}` can't be written: {error}", file.display()))
    })
}

/// Shows the status repeatedly until the output is closed. If the cluster is unreachable, shows the
/// error and keeps trying.
#[allow(clippy::disallowed_methods, reason = "nothing else runs in this process")]
fn refresh_loop(
    options: &Options,
    arguments: &[String],
    form: OutputFormat,
    wanted: &DisplayOptions,
    target: Option<&Path>,
    interval: Duration,
) -> Result<ExitCode, ToolOutput> {
    let answer = |wanted: &DisplayOptions| {
        show(options, arguments, form, wanted).unwrap_or_else(|answer| answer)
    };
    if form == OutputFormat::Console
        && target.is_none()
        && client::terminal::size().is_some()
        && let Some(keys) = Keys::open()
    {
        return Ok(monitor_keys::run(&keys, wanted.clone(), interval, &answer));
    }
    loop {
        let answer = answer(wanted);
        match target {
            Some(file) => {
                let text = if answer.out.is_empty() { &answer.err } else { &answer.out };
                store(file, text)?;
            }
            None => {
                let mut out = std::io::stdout().lock();
                let screen = format!("\x1b[H\x1b[2J{}{}", answer.out, answer.err);
                if out.write_all(screen.as_bytes()).and_then(|()| out.flush()).is_err() {
                    return Ok(ExitCode::Ok);
                }
            }
        }
        std::thread::sleep(interval);
    }
}

/// Reads the CIB and the cluster status. With `warns`, also returns the warnings of a live cluster.
fn read_status(
    options: &Options,
    wanted: &DisplayOptions,
    warns: bool,
) -> Result<(Element, ClusterSnapshot, Vec<String>), ReadError> {
    // Upgrade a CIB from a file to the current schema, because it may use an old one.
    let current = |cib: Element| cib::upgrade::to_current(&cib).unwrap_or(cib);
    let saved = match options.value("xml-file") {
        Some(file) => Some(CibSource::File(file.into())),
        None => CibSource::offline()?,
    };
    if let Some(mut saved) = saved {
        let cib = current(saved.query()?);
        let seen = facts::seen(&cib);
        return Ok((cib, seen, Vec::new()));
    }
    let host = Host {
        paths: client::hosts::paths(),
        endpoint: Endpoint::from_environment(TOOL),
        ..Host::new(TOOL)
    };
    let mut session = Session::new(Source::Cluster, host);
    let operations = wanted.parts.contains(&Part::Operations);
    let request = StatusRequest { operations, ..StatusRequest::default() };
    let (state, warnings) = match warns {
        true => session.status(&request).map(|status| (status.state, status.warnings))?,
        false => (session.state(&request)?, Vec::new()),
    };
    Ok((state.cib, state.snapshot, warnings))
}

/// A failure to read the status.
struct ReadError {
    code: ExitCode,
    message: String,
}

impl From<SourceError> for ReadError {
    fn from(error: SourceError) -> Self {
        Self { code: error.code(), message: error.chain() }
    }
}

impl From<admin::Error> for ReadError {
    fn from(error: admin::Error) -> Self {
        match error {
            admin::Error::Read(error) => error.into(),
            admin::Error::Daemon(error) => SourceError::from(error).into(),
            admin::Error::NotRunning { start_failure: None, .. } => {
                SourceError::from(LiveError::NotRunning).into()
            }
            _ => Self { code: error.exit_code(), message: error.to_string() },
        }
    }
}

fn show(
    options: &Options,
    arguments: &[String],
    form: OutputFormat,
    wanted: &DisplayOptions,
) -> Result<ToolOutput, ToolOutput> {
    let warns = matches!(form, OutputFormat::Console | OutputFormat::Text);
    let is_xml = matches!(form, OutputFormat::Xml | OutputFormat::OldXml);
    let (cib, seen, warnings) = read_status(options, wanted, warns).map_err(|error| {
        let answer = fail(error.code, format!("Connection to cluster failed: {}", error.message));
        frame::failed(TOOL, arguments, is_xml, answer)
    })?;
    let mut wanted = wanted.clone();
    // `--show-detail` adds descriptions only to XML, because scripts read the ends of text lines.
    if options.has("show-description") || (is_xml && wanted.detail) {
        wanted.descriptions = Some(facts::descriptions(&cib));
    }
    wanted.resources = wanted.resources.iter().flat_map(|name| expand_tag(&cib, name)).collect();
    wanted.resources = wanted.resources.iter().map(|name| first_instance(&seen, name)).collect();
    wanted.nodes = wanted.nodes.iter().flat_map(|name| expand_node(&cib, &seen, name)).collect();
    let wanted = &wanted;
    Ok(match form {
        OutputFormat::Console | OutputFormat::Text => {
            ToolOutput::text(if warnings.is_empty() || is_once(options, form) {
                monitor_text::screen_with_warnings(&cib, &seen, wanted, &warnings)
            } else {
                // On a live screen, put the warnings first, because the bottom may be cut off.
                let lines: String = warnings.iter().map(|text| format!("  * {text}\n")).collect();
                format!("Warnings:\n{lines}\n{}", monitor_text::screen(&cib, &seen, wanted))
            })
        }
        OutputFormat::Silent => ToolOutput::default(),
        OutputFormat::Xml => frame::xml(TOOL, arguments, xml(&cib, &seen, wanted)),
        OutputFormat::OldXml => {
            let mut root = Element::new("crm_mon").with("version", "3.0.1");
            for part in xml(&cib, &seen, wanted) {
                root.push(part);
            }
            ToolOutput::text(root.to_xml())
        }
        OutputFormat::Html => {
            ToolOutput::text(monitor_html::page(&cib, &seen, wanted, html_frame(options)))
        }
    })
}

/// Returns the first instance if `name` is the resource in a unique clone, and otherwise `name`.
fn first_instance(seen: &ClusterSnapshot, name: &str) -> String {
    let tops = seen.status.resources.iter();
    let clones = tops.filter(|top| matches!(top.kind, ResourceKind::Clone { unique: true, .. }));
    let first =
        clones.filter_map(|top| top.children.first()).find(|one| one.configured_id() == name);
    first.map_or(name, |one| one.id.as_str()).to_owned()
}

/// Expands a `--node` argument to node names. A tag refers to nodes by their IDs.
fn expand_node(cib: &Element, seen: &ClusterSnapshot, name: &str) -> Vec<String> {
    let nodes = &seen.status.nodes;
    let members = expand_tag(cib, name);
    if nodes.iter().any(|node| node.name == name) || members == [name] {
        return vec![name.to_owned()];
    }
    let name_of = |id: String| match nodes.iter().find(|node| node.id == id) {
        Some(node) => node.name.clone(),
        None => id,
    };
    members.into_iter().map(name_of).collect()
}

/// Expands a filter argument: a tag gives its members, and any other name gives itself.
fn expand_tag(cib: &Element, name: &str) -> Vec<String> {
    let tags = cib.at(&["configuration", "tags"]);
    let tag = tags.and_then(|tags| tags.children().find(|tag| tag.id() == Some(name)));
    match tag {
        Some(tag) => tag.children().filter_map(Element::id).map(str::to_owned).collect(),
        None => vec![name.to_owned()],
    }
}

/// Builds the XML output, which includes all sections that are not explicitly excluded.
fn xml(cib: &Element, seen: &ClusterSnapshot, wanted: &DisplayOptions) -> Vec<Element> {
    let scope = Scope { active_only: false, ..wanted.scope() };
    let has = |parts: &[Part]| parts.iter().any(|part| wanted.parts.contains(part));
    let status = &seen.status;
    let nodes = || status.nodes.iter().filter(|node| scope.has_node(&node.name));
    let mut all = Vec::new();
    let mut summary = status_xml::summary(cib, seen);
    summary.retain_children(|element| match element.name() {
        "stack" => has(&[Part::Stack]),
        "current_dc" => has(&[Part::Dc]),
        "last_update" | "last_change" => has(&[Part::Times]),
        "nodes_configured" | "resources_configured" => has(&[Part::Counts]),
        _ => has(&[Part::Options]),
    });
    if summary.children().next().is_some() {
        all.push(summary);
    }
    if has(&[Part::Nodes]) {
        // Below a node, a resource has its description even without `--show-description`.
        let descriptions = wanted.by_node.then(|| facts::descriptions(cib));
        let resources = descriptions.as_ref().map(|all| Scope { descriptions: Some(all), ..scope });
        all.push(status_xml::nodes(status, nodes(), resources));
    }
    if has(&[Part::Resources]) {
        let resources = if wanted.by_node {
            status_xml::inactive_resources(status, scope)
        } else {
            status_xml::resources(status, scope)
        };
        // The element stays if it is empty only because of a filter.
        if status_text::listed(status).any(|one| !wanted.by_node || !one.fully_active) {
            all.push(resources);
        }
    }
    if has(&[Part::Attributes]) {
        all.extend(status_xml::attributes(cib, nodes()));
    }
    if has(&[Part::Operations, Part::FailCounts]) {
        let failed_only = !has(&[Part::Operations]);
        let shown = facts::HistoryFilter { scope, failed_only };
        all.extend(status_xml::history(cib, status, &shown));
    }
    if has(&[Part::Failures]) {
        all.extend(status_xml::failures(&monitor_text::failures(status, scope)));
    }
    if has(&FENCINGS) && !seen.fencings.is_empty() {
        all.push(status::fencings::xml(&seen.fencings));
    }
    if has(&[Part::Tickets]) {
        all.extend(status_xml::tickets(cib, status));
    }
    if has(&[Part::Bans]) {
        all.extend(status_xml::bans(status, scope, &wanted.ban_prefix));
    }
    all
}

fn html_frame(options: &Options) -> monitor_html::PageOptions<'_> {
    let interval = options.value("interval").and_then(frame::milliseconds);
    monitor_html::PageOptions {
        title: options.value("html-title"),
        stylesheet: options.value("html-stylesheet"),
        header: options.has("html-cgi") || options.has("web-cgi"),
        // Make the HTML page reload itself only if it is rewritten periodically.
        refresh: (!is_once(options, OutputFormat::Html))
            .then(|| interval.unwrap_or(DEFAULT_INTERVAL_MS).div_ceil(1000)),
    }
}

/// Returns the one-line status for monitoring systems.
fn simple(options: &Options) -> ToolOutput {
    let (_, seen, _) = match read_status(options, &DisplayOptions::default(), false) {
        Ok(result) => result,
        Err(error) => {
            return ToolOutput {
                err: format!(
                    "{TOOL}: CLUSTER CRIT: Connection to cluster failed: {}\n",
                    error.message
                ),
                code: Some(ExitCode::InvalidParam),
                ..ToolOutput::default()
            };
        }
    };
    let (line, is_healthy) = simple_line(&seen);
    let code = if is_healthy { ExitCode::Ok } else { ExitCode::Error };
    ToolOutput { out: format!("{line}\n"), err: String::new(), code: Some(code) }
}

fn simple_line(seen: &ClusterSnapshot) -> (String, bool) {
    let nodes = &seen.status.nodes;
    let offline: Vec<String> = nodes
        .iter()
        .filter(|node| !(node.online || node.standby || node.maintenance))
        .map(|node| format!("offline node: {}", node.name))
        .collect();
    if seen.summary.dc.is_none() || !offline.is_empty() {
        let mut parts = Vec::new();
        if seen.summary.dc.is_none() {
            parts.push("No DC".to_owned());
        }
        if !offline.is_empty() {
            parts.push(offline.join(" "));
        }
        return (format!("CLUSTER WARN: {}", parts.join(", ")), false);
    }
    let count = |test: fn(&NodeStatus) -> bool| nodes.iter().filter(|node| test(node)).count();
    let plural =
        |count: usize, word: &str| format!("{count} {word}{}", if count == 1 { "" } else { "s" });
    let online = count(|node| node.online && !node.standby && !node.maintenance);
    let standby = count(|node| node.standby);
    let maintenance = count(|node| node.maintenance && !node.standby);
    let mut parts = vec![format!("{} online", plural(online, "node"))];
    if standby > 0 {
        parts.push(plural(standby, "standby node"));
    }
    if maintenance > 0 {
        parts.push(plural(maintenance, "maintenance node"));
    }
    parts.push(format!("{} configured", plural(seen.summary.instances, "resource instance")));
    (format!("CLUSTER OK: {}", parts.join(", ")), true)
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use cib::Element;
    use pengine::excerpt::{ExcerptCache, for_state};
    use status::monitor_text::{DisplayOptions, Part, SUMMARY};
    use status::{facts, monitor_text};

    use super::super::options::Options;
    use super::super::testing::document;
    use super::{SPECS, frame, simple_line, wanted, without_daemonize, xml};
    use crate::monitor_options::ALL;

    fn words(words: &[&str]) -> Vec<String> {
        words.iter().map(|w| (*w).to_owned()).collect()
    }

    fn screen(given: &[&str]) -> String {
        let options = Options::parse(&words(given), &SPECS).unwrap();
        let cib = document();
        let wanted = wanted(&options).unwrap_or_else(|a| panic!("{a:?}"));
        monitor_text::screen(&cib, &facts::seen(&cib), &wanted)
    }

    #[test]
    fn text_output_matches_that_of_pacemaker() {
        assert_eq!(
            screen(&["-1", "--exclude=all", "--include=nodes,resources"]),
            "Node List:\n  * Online: [ ser1 ser2 ser3 ]\n\nActive Resources:\n  \
             * A\t(ocf:pacemaker:Dummy):\t Started ser1\n  \
             * Resource Group: G:\n    \
             * G1\t(ocf:heartbeat:Dummy):\t Started ser1\n    \
             * G2\t(ocf:heartbeat:Dummy):\t Started ser1\n  \
             * Clone Set: P [PP] (promotable):\n    \
             * Promoted: [ ser1 ]\n    * Unpromoted: [ ser2 ]\n"
        );
        assert_eq!(
            screen(&["-1", "-U", "all", "-I", "bans"]),
            "Negative Location Constraints:\n  * cli-ban-G-on-ser3\tprevents G from running on \
             ser3\n"
        );
        // A ban with a lifetime names its node in a rule.
        let mut limited = document();
        let rule = cib::parse(
            "<rsc_location id=\"cli-ban-A-on-ser2\" rsc=\"A\" role=\"Started\">\
             <rule id=\"cli-ban-A-on-ser2-rule\" score=\"-INFINITY\" boolean-op=\"and\">\
             <expression id=\"e\" attribute=\"#uname\" operation=\"eq\" value=\"ser2\" type=\"string\"/>\
             <date_expression id=\"d\" operation=\"lt\" end=\"2999-01-01\"/></rule></rsc_location>",
        );
        let constraints = limited.at_mut(&["configuration", "constraints"]).unwrap();
        constraints.push(rule.unwrap());
        let seen = facts::seen(&limited);
        let bans: Vec<_> = seen.status.bans.iter().map(|ban| (&*ban.id, &*ban.node)).collect();
        assert_eq!(bans, [("cli-ban-A-on-ser2-rule", "ser2"), ("cli-ban-G-on-ser3", "ser3")]);
        assert!(
            screen(&["-1D", "-o"])
                .contains("    * A: migration-threshold=1000000:\n      * (2) start\n")
        );
        assert!(screen(&["-1r"]).contains("\nFull List of Resources:\n"));
        assert_eq!(screen(&["-1", "--include=none"]), "");
    }

    #[test]
    fn warnings_come_between_the_nodes_and_the_resources() {
        let cib = document();
        let (wanted, warnings) =
            (DisplayOptions::for_pcs(false, false), ["a link is down".to_owned()]);
        let text = monitor_text::screen_with_warnings(&cib, &facts::seen(&cib), &wanted, &warnings);
        let expected = "ser3 ]\n\nWarnings:\n  * a link is down\n\nFull List of Resources:\n";
        assert!(text.contains(expected), "{text}");
    }

    #[test]
    fn a_running_cluster_lists_no_probe_that_found_the_software_missing() {
        let cib =
            cib::parse(include_str!("../../../tests/compare/tools/cibs/mon-failed.xml")).unwrap();
        let mut seen = facts::seen(&cib);
        seen.is_live = true;
        let text = monitor_text::screen(&cib, &seen, &DisplayOptions::for_pcs(false, false));
        let (_, failures) = text.split_once("Failed Resource Actions:").unwrap();
        assert!(failures.contains("site start on alder") && !failures.contains("probe"), "{text}");
    }

    #[test]
    fn xml_has_the_lines_that_agents_grep() {
        let options = Options::parse(&words(&["--output-as=xml"]), &SPECS).unwrap();
        let cib = document();
        let wanted = wanted(&options).unwrap_or_else(|a| panic!("{a:?}"));
        let text = frame::xml("crm_mon", &[], xml(&cib, &facts::seen(&cib), &wanted)).out;
        for line in [
            "    <node name=\"ser1\" id=\"1\" online=\"true\" standby=\"false\" ",
            "      <resource id=\"PP\" resource_agent=\"ocf:pacemaker:Stateful\" role=\"Promoted\" active=\"true\" ",
            "    <resource id=\"B\" resource_agent=\"ocf:heartbeat:Dummy\" role=\"Stopped\" target_role=\"Stopped\" active=\"false\" orphaned=\"false\" blocked=\"false\" maintenance=\"false\" managed=\"true\" failed=\"false\" failure_ignored=\"false\" nodes_running_on=\"0\"/>",
            "    <ban id=\"cli-ban-G-on-ser3\" resource=\"G\" node=\"ser3\" weight=\"-1000000\" promoted-only=\"false\" master_only=\"false\"/>",
            "  <status code=\"0\" message=\"OK\"/>",
        ] {
            assert!(text.lines().any(|known| known.starts_with(line)), "{line}\n{text}");
        }
    }

    #[test]
    fn all_but_operations_is_shown_from_an_excerpt_as_from_the_whole_document() {
        let cases = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../tests/golden");
        let mut shorter = 0;
        for case in std::fs::read_dir(cases).unwrap() {
            let path = case.unwrap().path().join("cib.xml");
            let Some(cib) = std::fs::read_to_string(&path).ok().and_then(|t| cib::parse(&t).ok())
            else {
                continue;
            };
            let Some(excerpt) = for_state(&cib, &mut ExcerptCache::default()) else { continue };
            let shown = |cib: &Element| {
                let seen = facts::seen(cib);
                let mut wanted =
                    DisplayOptions { inactive: true, detail: true, ..DisplayOptions::default() };
                let is_of_times = |part: &Part| SUMMARY.contains(part) || *part == Part::Operations;
                wanted.parts = ALL.into_iter().filter(|part| !is_of_times(part)).collect();
                let xml = frame::xml("crm_mon", &[], xml(cib, &seen, &wanted)).out;
                wanted.parts.insert(Part::Counts);
                (monitor_text::screen(cib, &seen, &wanted), xml)
            };
            assert_eq!(shown(&excerpt), shown(&cib), "{}", path.display());
            shorter += 1;
        }
        assert!(shorter > 10, "only {shorter} documents have an excerpt");
    }

    #[test]
    fn monitoring_systems_get_one_line() {
        let mut status = facts::seen(&document());
        assert_eq!(
            simple_line(&status),
            ("CLUSTER OK: 3 nodes online, 7 resource instances configured".to_owned(), true)
        );
        status.status.nodes[1].online = false;
        status.summary.dc = None;
        assert_eq!(
            simple_line(&status),
            ("CLUSTER WARN: No DC, offline node: ser2".to_owned(), false)
        );
    }

    #[test]
    fn the_daemonized_process_gets_all_options_except_daemonize() {
        for (given, left) in [
            (
                &["-d", "-p", "/run/x.pid", "-i", "10", "-h", "/x.html"][..],
                "-p /run/x.pid -i 10 -h /x.html",
            ),
            (&["-1d", "--daemonize", "-rdA"], "-1 -rA"),
            (&["-p", "-d", "-i10"], "-p -d -i10"),
        ] {
            assert_eq!(without_daemonize(&words(given)).join(" "), left);
        }
    }
}
