//! The state of a cluster as a page of HTML, as `crm_mon --output-as=html` writes it.

use std::fmt::Write as _;

use crate::rows::{Row, RowKind, Span, Tone};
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
    let mut add = |title, items| pieces.extend([text_element("h2", title), tag("ul", items)]);
    let summary: Vec<HtmlNode> = monitor_text::summary_rows(seen, wanted).map(summary).collect();
    if !summary.is_empty() {
        add(monitor_text::SUMMARY_TITLE, summary);
    }
    if wanted.parts.contains(&Part::Options) {
        let mut options = monitor_text::option_rows(cib, seen);
        let management = if seen.summary.maintenance { "DISABLED" } else { "enabled" };
        options.push(Row::plain(format!("Resource management: {management}")));
        add("Config Options", items(&options));
    }
    for section in monitor_text::sections(cib, seen, wanted) {
        let list = match section.part {
            Part::Nodes => nodes(&seen.status, wanted),
            Part::Attributes => attributes(cib, &seen.status, wanted),
            _ => items(&section.rows),
        };
        add(section.title, list);
    }
    pieces
}

fn summary(spans: Vec<Span>) -> HtmlNode {
    let convert = |part| match part {
        Span::Plain(text) => span("", text),
        Span::Value(text) => span("", text.trim()),
        Span::Bold(text) => span("bold", text),
        Span::Warning(text) => span("warning", text),
    };
    tag("li", spans.into_iter().map(convert).collect())
}

/// Returns a list item that has a title and a list of its own.
fn titled(title: impl Into<String>, list: Vec<HtmlNode>) -> HtmlNode {
    tag("li", vec![text_element("h3", title), tag("ul", list)])
}

fn items(rows: &[Row]) -> Vec<HtmlNode> {
    let convert = |row: &Row| match row.kind {
        RowKind::Indent => items(&row.children),
        RowKind::Primitive(tone) => vec![tag("li", vec![span(class(tone), &row.text)])],
        _ if row.children.is_empty() => vec![text_element("li", row.line())],
        RowKind::Node => vec![titled(format!("{}:", row.text), items(&row.children))],
        RowKind::Plain | RowKind::Heading => vec![titled(&row.text, items(&row.children))],
    };
    rows.iter().flat_map(convert).collect()
}

fn class(tone: Tone) -> &'static str {
    match tone {
        Tone::Ok => "rsc-ok",
        Tone::FailedOrStopped => "rsc-failed",
        Tone::FailureIgnored => "rsc-failure-ignored",
        Tone::Unmanaged => "rsc-managed",
        Tone::OnSeveralNodes => "rsc-multiple",
    }
}

fn nodes(status: &Status, wanted: &DisplayOptions) -> Vec<HtmlNode> {
    let title = |node| format!("{}:", node_name(node, wanted.detail));
    if !wanted.by_node {
        let item = |node| {
            let mut parts = vec![span("bold", title(node))];
            parts.extend(state(node, wanted.detail));
            tag("li", parts)
        };
        let shown = status.nodes.iter().filter(|node| wanted.scope().has_node(&node.name));
        return shown.map(item).collect();
    }
    let item = |(node, resources): (_, Row)| {
        let mut parts = vec![text_element("span", "Status:")];
        parts.extend(state(node, wanted.detail));
        if !resources.children.is_empty() {
            parts.extend(items(&[resources]));
        }
        titled(title(node), vec![tag("li", parts)])
    };
    monitor_text::resources_by_node(status, wanted.scope()).map(item).collect()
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
    let item = |attribute: &facts::Attribute<'_>| {
        let text = format!("{}: {}", attribute.name, attribute.value);
        let Some(expected) = attribute.expected else { return text_element("li", text) };
        let value = attribute.value.parse::<i64>().unwrap_or(0);
        let mut parts = vec![text_element("span", text)];
        if value <= 0 {
            parts.push(span("bold", " (connectivity is lost)"));
        } else if value < expected {
            parts.push(span("bold", format!(" (connectivity is degraded -- expected {expected})")));
        }
        tag("li", parts)
    };
    let nodes = monitor_text::attributes_by_node(cib, status, wanted);
    nodes.map(|(name, all)| titled(format!("{name}:"), all.iter().map(item).collect())).collect()
}

#[cfg(test)]
mod tests {
    use pengine::status::ResourceStatus;

    use super::*;

    #[test]
    fn lists_are_nested_as_their_rows_are() {
        let rows = [
            Row::new(RowKind::Primitive(Tone::Ok), "a", Vec::new()),
            Row::new(RowKind::Heading, "Group: g", vec![Row::plain("b"), Row::plain("c")]),
        ];
        let mut out = String::new();
        for piece in items(&rows) {
            piece.write(&mut out);
            out.push('\n');
        }
        assert_eq!(
            out,
            "<li><span class=\"rsc-ok\">a</span></li>\n\
             <li>\n<h3>Group: g</h3>\n<ul>\n<li>b</li>\n<li>c</li>\n</ul>\n</li>\n"
        );
    }

    #[test]
    fn a_resource_is_coloured_by_its_state() {
        let document = r#"<cib><configuration><resources>
            <primitive id="r" class="ocf" provider="heartbeat" type="Dummy"/>
            </resources></configuration><status/></cib>"#;
        let stopped = facts::seen(&cib::parse(document).unwrap()).status.resources.remove(0);
        let started = ResourceStatus { role: "Started".into(), ..stopped.clone() };
        let failed = ResourceStatus { failed: true, ..started.clone() };
        for (resource, expected) in [
            (stopped, "rsc-failed"),
            (ResourceStatus { blocked: true, ..failed.clone() }, "rsc-failed"),
            (ResourceStatus { failure_ignored: true, ..failed }, "rsc-failure-ignored"),
            (ResourceStatus { managed: false, ..started.clone() }, "rsc-managed"),
            (
                ResourceStatus { nodes: vec!["n".into(), "m".into()], ..started.clone() },
                "rsc-multiple",
            ),
            (started, "rsc-ok"),
        ] {
            assert_eq!(class(Tone::of(&resource, true)), expected, "{resource:?}");
        }
    }
}
