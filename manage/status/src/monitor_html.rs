//! The state of a cluster as a page of HTML, as `crm_mon --output-as=html` writes it.

use std::fmt::Write as _;

use crate::node_text::kind_name;
use crate::scope::node_name;
use crate::seen::ClusterSnapshot;
use cib::Element;
use pengine::status::{NodeStatus, Status};

use crate::facts;
use crate::monitor_text::{self, DisplayOptions, Part};

/// The default style sheet.
const STYLE: &str = "\
.bold { font-weight: bold }
.online { color: green }
.offline { color: red }
.maint { color: blue }
.standby { color: blue }
.health_red { color: red }
.health_yellow { color: GoldenRod }
.rsc-failed { color: red }
.rsc-failure-ignored { color: DarkGreen }
.rsc-managed { color: blue }
.rsc-multiple { color: orange }
.rsc-ok { color: green }
.warning { color: red; font-weight: bold }";

/// The options for the HTML page.
#[derive(Clone, Copy, Debug, Default)]
pub struct PageOptions<'a> {
    pub title: Option<&'a str>,
    /// The URL of an additional style sheet.
    pub stylesheet: Option<&'a str>,
    /// `true` to prepend a CGI `Content-Type` header.
    pub header: bool,
    /// The automatic reload interval in seconds.
    pub refresh: Option<u64>,
}

/// An HTML text node or element.
enum HtmlNode {
    Text(String),
    Tag { name: &'static str, class: &'static str, parts: Vec<HtmlNode> },
}

use HtmlNode::{Tag, Text};

fn tag(name: &'static str, parts: Vec<HtmlNode>) -> HtmlNode {
    Tag { name, class: "", parts }
}

fn text_element(name: &'static str, text: impl Into<String>) -> HtmlNode {
    tag(name, vec![Text(text.into())])
}

fn span(class: &'static str, text: impl Into<String>) -> HtmlNode {
    Tag { name: "span", class, parts: vec![Text(text.into())] }
}

impl HtmlNode {
    /// Returns `true` for a block element, which is written on separate lines.
    fn is_block(&self) -> bool {
        matches!(self, Tag { name, .. } if *name != "span")
    }

    fn write(&self, out: &mut String) {
        match self {
            Text(text) => out.push_str(&escaped(text)),
            Tag { name, class, parts } => {
                let class =
                    if class.is_empty() { String::new() } else { format!(" class=\"{class}\"") };
                let _infallible = write!(out, "<{name}{class}>");
                let broken = self.is_block() && parts.len() > 1;
                let breaks = |part: Option<&Self>| {
                    if broken && !matches!(part, Some(Text(_)) | None) { "\n" } else { "" }
                };
                out.push_str(breaks(parts.first()));
                for (at, part) in parts.iter().enumerate() {
                    part.write(out);
                    if part.is_block() && matches!(parts.get(at + 1), Some(Tag { .. })) {
                        out.push('\n');
                    }
                }
                out.push_str(breaks(parts.last()));
                let _infallible = write!(out, "</{name}>");
            }
        }
    }
}

fn escaped(text: &str) -> String {
    text.replace('&', "&amp;").replace('<', "&lt;").replace('>', "&gt;")
}

/// Renders the cluster state as an HTML page.
pub fn page(
    cib: &Element,
    seen: &ClusterSnapshot,
    wanted: &DisplayOptions,
    frame: PageOptions<'_>,
) -> String {
    let mut out = String::new();
    if frame.header {
        out.push_str("Content-Type: text/html\n\n");
    }
    let title = escaped(frame.title.unwrap_or("Cluster Status"));
    let _infallible = write!(
        out,
        "<!DOCTYPE html>\n<html lang=\"en\">\n<head>\n<title>{title}</title>\n<meta charset=\"utf-8\">\n"
    );
    if let Some(seconds) = frame.refresh {
        let _infallible = writeln!(out, "<meta http-equiv=\"refresh\" content=\"{seconds}\">");
    }
    let _infallible = writeln!(out, "<style>{STYLE}</style>");
    // The custom style sheet comes last, so that it overrides the default one.
    if let Some(place) = frame.stylesheet {
        let place = escaped(place).replace('"', "&quot;");
        let _infallible = writeln!(out, "<link rel=\"stylesheet\" href=\"{place}\">");
    }
    out.push_str("</head>\n<body>\n");
    for piece in sections(cib, seen, wanted) {
        piece.write(&mut out);
        out.push('\n');
    }
    out.push_str("</body>\n</html>\n");
    out
}

fn sections(cib: &Element, seen: &ClusterSnapshot, wanted: &DisplayOptions) -> Vec<HtmlNode> {
    let mut pieces = Vec::new();
    let mut add = |title: &str, items: Vec<HtmlNode>| {
        // History sections are shown even if they are empty.
        if !items.is_empty() || monitor_text::HISTORIES.contains(&title) {
            pieces.push(text_element("h2", title.trim_end_matches(':')));
            pieces.push(tag("ul", items));
        }
    };
    for (title, lines) in monitor_text::sections(cib, seen, wanted) {
        match title {
            "Cluster Summary:" => {
                let options = if wanted.parts.contains(&Part::Options) {
                    monitor_text::OPTION_LINES
                } else {
                    0
                };
                let (lines, options) = lines.split_at(lines.len().saturating_sub(options));
                add(title, lines.iter().filter_map(|line| summary(line)).collect());
                let mut options = tree(options, &|_| None);
                if !options.is_empty() {
                    let management = if seen.summary.maintenance { "DISABLED" } else { "enabled" };
                    options.push(text_element("li", format!("Resource management: {management}")));
                }
                add("Config Options", options);
            }
            "Node List:" => add(title, nodes(&seen.status, &lines, wanted)),
            "Node Attributes:" => add(title, attributes(cib, &seen.status, wanted)),
            _ => add(title, tree(&lines, &heading)),
        }
    }
    pieces
}

/// Converts a line of the summary to HTML. Returns `None` for the maintenance banner, which is
/// shown with the options instead.
fn summary(line: &str) -> Option<HtmlNode> {
    let line = line.strip_prefix("* ")?;
    let labels = ["Stack: ", "Current DC: ", "Last updated: ", "Last change: "];
    if let Some(label) = labels.into_iter().find(|label| line.starts_with(label)) {
        let mut parts = vec![span("bold", label)];
        let rest = line[label.len()..].trim();
        match rest.rsplit_once(" partition ") {
            Some((dc, quorum)) => {
                let quorum = match quorum.strip_suffix(" quorum") {
                    Some("WITHOUT") => span("warning", " WITHOUT"),
                    word => span("", format!(" {}", word.unwrap_or(quorum))),
                };
                parts.extend([span("", dc), span("", " partition"), quorum, span("", " quorum")]);
            }
            None if rest == "NONE" => parts.push(span("warning", rest)),
            None => parts.push(span("", rest)),
        }
        return Some(tag("li", parts));
    }
    // Show the words `DISABLED` and `BLOCKED` in bold.
    let mut parts = Vec::new();
    let mut rest = line;
    for word in ["DISABLED", "BLOCKED"] {
        if let Some((before, after)) = rest.split_once(word) {
            parts.extend([span("", before), span("bold", word)]);
            rest = after;
        }
    }
    parts.push(span("", rest));
    Some(tag("li", parts))
}

/// Returns the heading text if the line introduces a resource or a history.
fn heading(text: &str) -> Option<String> {
    match text.strip_prefix("Node: ") {
        Some(node) => Some(node.to_owned()),
        None => text.strip_suffix(':').map(str::to_owned),
    }
}

/// Converts indented lines to nested lists. A line becomes the heading of the more deeply indented
/// lines after it.
fn tree<S: AsRef<str>>(lines: &[S], heading: &impl Fn(&str) -> Option<String>) -> Vec<HtmlNode> {
    let depth = |line: &str| line.len() - line.trim_start().len();
    let mut items = Vec::new();
    let mut at = 0;
    while let Some(line) = lines.get(at).map(AsRef::as_ref) {
        at += 1;
        let rest = &lines[at..];
        let within = rest.iter().take_while(|next| depth(next.as_ref()) > depth(line)).count();
        let below = &rest[..within];
        at += within;
        let text = line.trim_start();
        let text = text.strip_prefix("* ").unwrap_or(text);
        if text.is_empty() {
            continue;
        }
        items.push(if below.is_empty() {
            item(text)
        } else {
            let title = heading(text).unwrap_or_else(|| text.to_owned());
            tag("li", vec![text_element("h3", title), tag("ul", tree(below, heading))])
        });
    }
    items
}

fn item(text: &str) -> HtmlNode {
    match state_class(text) {
        Some(class) => tag("li", vec![span(class, text)]),
        None => text_element("li", text),
    }
}

/// Returns the CSS class for a primitive's line, which has the form `NAME (AGENT): STATE …`.
/// Returns `None` for other lines.
fn state_class(line: &str) -> Option<&'static str> {
    let (_, state) = line.split_once("):\t ")?;
    let state = state.strip_prefix("ORPHANED ").unwrap_or(state);
    let flags = state.find('(').map_or("", |at| &state[at..]);
    Some(if state.starts_with("FAILED") || flags.contains("blocked") {
        if flags.contains("failure ignored") { "rsc-failure-ignored" } else { "rsc-failed" }
    } else if flags.contains("unmanaged") || flags.contains("maintenance") {
        "rsc-managed"
    } else if state.starts_with("Stopped") {
        "rsc-failed"
    } else if state.contains("[ ") {
        "rsc-multiple"
    } else {
        "rsc-ok"
    })
}

/// Renders the node list. The resources of each node are taken from `lines`, the text output of the
/// same section.
fn nodes(status: &Status, lines: &[String], wanted: &DisplayOptions) -> Vec<HtmlNode> {
    let shown = |node: &&NodeStatus| wanted.scope().has_node(&node.name);
    if !wanted.by_node {
        let item = |node: &NodeStatus| {
            let mut parts = vec![span("bold", format!("{}:", node_name(node, wanted.detail)))];
            parts.extend(state(node, wanted.detail));
            tag("li", parts)
        };
        return status.nodes.iter().filter(shown).map(item).collect();
    }
    let mut items = Vec::new();
    for node in status.nodes.iter().filter(shown) {
        let name = node_name(node, wanted.detail);
        let head = format!("* {} {name}: ", kind_name(node.kind));
        let Some(at) = lines.iter().position(|line| line.starts_with(&head)) else { continue };
        let below = lines[at + 1..].iter().take_while(|line| line.starts_with(' '));
        let below: Vec<&String> = below.collect();
        let mut parts = vec![text_element("span", "Status:")];
        parts.extend(state(node, wanted.detail));
        // Show the node's resources only if there are lines besides the `Resources:` heading.
        if below.len() > 1 {
            parts.extend(tree(&below, &heading));
        }
        let list = tag("ul", vec![tag("li", parts)]);
        items.push(tag("li", vec![text_element("h3", format!("{name}:")), list]));
    }
    items
}

/// Renders the state of a node.
fn state(node: &NodeStatus, detail: bool) -> Vec<HtmlNode> {
    let mut parts = vec![if node.unclean {
        let how = if node.online { "online" } else { "offline" };
        span("warning", format!(" UNCLEAN ({how})"))
    } else if node.pending {
        span("standby", " pending")
    } else if node.online {
        span("online", " online")
    } else {
        span("offline", " OFFLINE")
    }];
    if node.standby || node.standby_on_fail {
        let words = match (node.standby_on_fail && node.online, node.running.is_empty()) {
            (true, _) => " (in standby due to on-fail)",
            (false, true) => " (in standby)",
            (false, false) => " (in standby, with active resources)",
        };
        parts.push(span("standby", words));
    }
    if node.maintenance {
        parts.push(span("maint", " (in maintenance mode)"));
    }
    match node.health.as_str() {
        "red" => parts.push(span("health_red", " (health is RED)")),
        "yellow" => parts.push(span("health_yellow", " (health is YELLOW)")),
        _ => {}
    }
    if let Some(known) = crate::node_text::feature_set(node).filter(|_| detail) {
        parts.push(span("", format!(", feature set {known}")));
    }
    parts
}

fn attributes(cib: &Element, status: &Status, wanted: &DisplayOptions) -> Vec<HtmlNode> {
    let shown = |node: &&NodeStatus| node.online && wanted.scope().has_node(&node.name);
    let mut items = Vec::new();
    for node in status.nodes.iter().filter(shown) {
        let one = |attribute: &facts::Attribute<'_>| {
            let text = format!("{}: {}", attribute.name, attribute.value);
            let Some(expected) = attribute.expected else { return text_element("li", text) };
            let value = attribute.value.parse::<i64>().unwrap_or(0);
            let mut parts = vec![text_element("span", text)];
            if value <= 0 {
                parts.push(span("bold", " (connectivity is lost)"));
            } else if value < expected {
                let words = format!(" (connectivity is degraded -- expected {expected})");
                parts.push(span("bold", words));
            }
            tag("li", parts)
        };
        let list: Vec<HtmlNode> = facts::attributes(cib, node).iter().map(one).collect();
        if !list.is_empty() {
            let head = text_element("h3", format!("{}:", node_name(node, wanted.detail)));
            items.push(tag("li", vec![head, tag("ul", list)]));
        }
    }
    items
}

#[cfg(test)]
mod tests {
    use super::{heading, state_class, tree};

    #[test]
    fn lists_are_nested_as_lines_are_indented() {
        let lines = ["* a\t(x:y):\t Started n", "* Group: g:", "  * b", "  * c"];
        let mut out = String::new();
        for piece in tree(&lines, &heading) {
            piece.write(&mut out);
            out.push('\n');
        }
        assert_eq!(
            out,
            "<li><span class=\"rsc-ok\">a\t(x:y):\t Started n</span></li>\n\
             <li>\n<h3>Group: g</h3>\n<ul>\n<li>b</li>\n<li>c</li>\n</ul>\n</li>\n"
        );
    }

    #[test]
    fn a_line_is_coloured_by_its_resource_state() {
        for (state, class) in [
            ("Started n", Some("rsc-ok")),
            ("Stopped (disabled)", Some("rsc-failed")),
            ("FAILED n (blocked)", Some("rsc-failed")),
            ("FAILED n (failure ignored)", Some("rsc-failure-ignored")),
            ("Started n (unmanaged)", Some("rsc-managed")),
            ("Started [ n m ]", Some("rsc-multiple")),
            ("ORPHANED Stopped", Some("rsc-failed")),
        ] {
            assert_eq!(
                state_class(&format!("r\t(ocf:heartbeat:Dummy):\t {state}")),
                class,
                "{state}"
            );
        }
        assert_eq!(state_class("Started: [ n m ]"), None);
        assert_eq!(state_class("2\t(ocf:heartbeat:Dummy):\tActive n"), None);
    }
}
