//! Formats the output of `cibadmin --show-access`: the CIB annotated with a user's access rights.

use std::io::IsTerminal as _;

use cib::acl::{Grant, Grants};
use cib::{Content, Element};

/// The format of the access annotations.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Style {
    /// Separate marker lines.
    Text,
    /// Green for writable, blue for readable and red for denied.
    Color,
    /// XML namespace prefixes on the element names.
    Namespace,
}

impl Style {
    /// Parses the value of `--show-access`. The default, `auto`, uses colors if stdout is a
    /// terminal.
    pub(crate) fn read(value: Option<&str>) -> Option<Self> {
        match value.unwrap_or("auto") {
            "text" => Some(Self::Text),
            "color" => Some(Self::Color),
            "namespace" => Some(Self::Namespace),
            "auto" if std::io::stdout().is_terminal() => Some(Self::Color),
            "auto" => Some(Self::Text),
            _ => None,
        }
    }
}

/// The annotation for one access level in each style.
struct Mark {
    namespace: &'static str,
    line: &'static str,
    color: &'static str,
}

const WRITABLE: Mark =
    Mark { namespace: "writable", line: "vvv---[ WRITABLE ]---vvv", color: "\x1b[32m" };
const READABLE: Mark =
    Mark { namespace: "readable", line: "vvv---[ READABLE ]---vvv", color: "\x1b[34m" };
const DENIED: Mark =
    Mark { namespace: "denied", line: "vvv---[ ~DENIED~ ]---vvv", color: "\x1b[31m" };
const MARKS: [Mark; 3] = [WRITABLE, READABLE, DENIED];
const NO_COLOR: &str = "\x1b[0m";

/// The start of the XML namespace prefix that marks an element's access level, as in
/// `pcmk-access-readable`.
const PREFIX: &str = "pcmk-access-";

/// Returns the CIB annotated with the access rights of `user`.
pub(crate) fn print(document: &Element, user: &str, grants: &Grants, style: Style) -> String {
    let mut marked = mark(document, &mut Vec::new(), None, grants);
    let mut out = format!("<!-- ACLs as evaluated for user {user} -->\n");
    if style == Style::Namespace {
        for Mark { namespace, .. } in MARKS {
            let address = format!("http://clusterlabs.org/ns/pacemaker/access/{namespace}");
            marked.set(&format!("xmlns:{PREFIX}{namespace}"), address);
        }
        return out + &marked.to_xml();
    }
    let mut open: Vec<&Mark> = Vec::new();
    for line in marked.to_xml().lines() {
        write_line(line, style, &mut open, &mut out);
    }
    out
}

/// Returns a copy of `element` that shows access levels. An element gets a namespace prefix if its
/// access level differs from its parent's.
fn mark(
    element: &Element,
    place: &mut Vec<usize>,
    above: Option<Grant>,
    grants: &Grants,
) -> Element {
    let grant = grants.get(place).copied().or(above).unwrap_or(Grant::Deny);
    let mut marked = element.without_content();
    if above != Some(grant) {
        let Mark { namespace, .. } = match grant {
            Grant::Write => WRITABLE,
            Grant::Read => READABLE,
            Grant::Deny => DENIED,
        };
        marked.rename(format!("{PREFIX}{namespace}:{}", element.name()));
    }
    for (at, content) in element.content().iter().enumerate() {
        marked.content_mut().push(match content {
            Content::Element(child) => {
                place.push(at);
                let child = mark(child, place, Some(grant), grants);
                place.pop();
                child.into()
            }
            Content::Text(_) | Content::Comment(_) => content.clone(),
        });
    }
    marked
}

/// Converts one line of XML whose namespace prefixes give access levels to the text or color style.
/// `open` holds the access levels of the enclosing elements.
fn write_line(line: &str, style: Style, open: &mut Vec<&Mark>, out: &mut String) {
    let tag = line.trim_start();
    let indent = &line[..line.len() - tag.len()];
    let (start, name) = match tag.strip_prefix("</") {
        Some(name) => ("</", name),
        None if tag.starts_with("<!") => return out.push_str(&format!("{line}\n")),
        None => ("<", tag.strip_prefix('<').unwrap_or(tag)),
    };
    let own = MARKS.iter().find_map(|mark| {
        let name = name.strip_prefix(PREFIX)?.strip_prefix(mark.namespace)?.strip_prefix(':')?;
        Some((mark, name))
    });
    let is_new = own.is_some() && start == "<";
    let (mark, name) = own.unwrap_or((open.last().copied().unwrap_or(&DENIED), name));
    let ends = start == "</" || name.ends_with("/>");
    if style == Style::Color {
        let after = if ends { NO_COLOR } else { "" };
        out.push_str(&format!("{indent}{}{start}{name}{after}\n", mark.color));
    } else {
        if is_new {
            // Separate the marker from the preceding output with a blank line.
            let space = if open.is_empty() { String::new() } else { format!("{indent}\n") };
            out.push_str(&format!("{space}{indent}{}\n", mark.line));
        }
        out.push_str(&format!("{indent}{start}{name}\n"));
    }
    if start == "</" {
        open.pop();
    } else if !ends {
        open.push(mark);
    }
}

#[cfg(test)]
mod tests {
    use cib::acl::grants;

    use super::{Style, print};

    #[test]
    fn each_change_of_access_is_marked() {
        let document = cib::parse(
            r#"<cib><configuration><resources><primitive id="a"><!-- why --></primitive></resources><acls><acl_role id="r"><acl_permission id="p1" kind="read" xpath="/cib"/><acl_permission id="p2" kind="write" reference="a"/><acl_permission id="p3" kind="deny" xpath="//acls"/></acl_role><acl_target id="ann"><role id="r"/></acl_target></acls></configuration></cib>"#,
        )
        .unwrap();
        let output =
            |style| print(&document, "ann", &grants(&document, "ann", &[]).unwrap(), style);
        let text = output(Style::Text);
        let expected = "<!-- ACLs as evaluated for user ann -->\nvvv---[ READABLE ]---vvv\n<cib>\n  <configuration>\n    <resources>\n      \n      vvv---[ WRITABLE ]---vvv\n      <primitive id=\"a\">\n        <!-- why -->\n      </primitive>\n    </resources>\n    \n    vvv---[ ~DENIED~ ]---vvv\n    <acls>\n";
        assert!(text.starts_with(expected), "{text}");
        let text = output(Style::Color);
        assert!(
            text.contains("      \x1b[32m</primitive>\x1b[0m\n    \x1b[34m</resources>"),
            "{text}"
        );
        assert!(text.contains("\x1b[31m<role id=\"r\"/>\x1b[0m\n"), "{text}");
        let text = output(Style::Namespace);
        assert!(text.contains("<pcmk-access-writable:primitive id=\"a\">"), "{text}");
        assert!(cib::parse(&text).is_ok());
        assert!(grants(&document, "root", &[]).is_none());
    }
}
