//! Parses Heartbeat's haresources. Each line names a node and the resources that start on it, from
//! left to right.

use crate::file::File;
use crate::plan::Plan;
use crate::remark::{RemarkKind, SourceLocation};
use crate::service::is_ip;

/// One logical line of haresources: a preferred node and its resources.
#[derive(Clone, Debug)]
pub(crate) struct Group {
    pub(crate) place: SourceLocation,
    pub(crate) node: String,
    pub(crate) resources: Vec<Resource>,
}

/// A resource, written as `SCRIPT::ARGUMENT::ARGUMENT`.
#[derive(Clone, Debug)]
pub(crate) struct Resource {
    pub(crate) place: SourceLocation,
    pub(crate) script: String,
    pub(crate) arguments: Vec<String>,
}

impl Resource {
    fn read(word: &str, place: &SourceLocation) -> Self {
        let mut parts = word.split("::").map(str::to_owned);
        let script = parts.next().unwrap_or_default();
        let mut arguments: Vec<String> = parts.collect();
        // The `::` in an IPv6 address is not a separator.
        if is_address(word) && !is_address(&script) {
            return Self {
                place: place.clone(),
                script: "IPaddr".to_owned(),
                arguments: vec![word.to_owned()],
            };
        }
        let joined = arguments.join("::");
        if script.to_lowercase().starts_with("ip")
            && is_address(&joined)
            && joined.contains("::")
            && !is_address(&arguments[0])
        {
            arguments = vec![joined];
        }
        // A bare address is shorthand for `IPaddr::ADDRESS`.
        if is_address(&script) {
            arguments.insert(0, script);
            return Self { place: place.clone(), script: "IPaddr".to_owned(), arguments };
        }
        Self { place: place.clone(), script, arguments }
    }

    /// Returns an argument, or `None` if it is missing or empty.
    pub(crate) fn argument(&self, number: usize) -> Option<&str> {
        self.arguments.get(number).map(String::as_str).filter(|argument| !argument.is_empty())
    }
}

/// Returns `true` if a word is an IP address, optionally followed by `/` and more fields.
fn is_address(word: &str) -> bool {
    word.split('/').next().is_some_and(is_ip)
}

/// Returns `true` if a word starts with an address or a valid script or unit name.
fn is_resource_name(word: &str) -> bool {
    let name = word.split("::").next().unwrap_or_default();
    let is_allowed = |c: char| c.is_ascii_alphanumeric() || "-._@:/+".contains(c);
    let has_start = name.starts_with(|c: char| c.is_ascii_alphanumeric() || "_/".contains(c));
    is_address(word) || (has_start && !name.starts_with("//") && name.chars().all(is_allowed))
}

/// Reports that the trailing `words` of a line are treated as a comment. This happens if the first
/// of them cannot be the name of a node or script.
fn report_remark(words: &[&str], place: &SourceLocation, plan: &mut Plan) {
    let Some(first) = words.first() else { return };
    let may_have_resource = first.starts_with(|c: char| c.is_ascii_alphanumeric())
        || words.iter().any(|word| word.contains("::") || is_resource_name(word));
    // Script arguments are masked because any of them may be a password.
    let shown = words.iter().map(|word| match word.split_once("::") {
        Some((script, _)) if !is_address(word) => format!("{script}::***"),
        _ => (*word).to_owned(),
    });
    let rest = shown.collect::<Vec<_>>().join(" ");
    let rest = model::secret::mask("", &rest, false);
    let text = format!(
        "'{rest}' is read as a comment, because its first word cannot be a node or a script"
    );
    plan.remark(
        if may_have_resource { RemarkKind::NotUnderstood } else { RemarkKind::Corrected },
        place,
        text,
    );
}

/// Parses a haresources file. `nodes` lists the nodes from ha.cf, and is empty if that file is
/// missing.
pub(crate) fn read(file: &File, nodes: &[String], plan: &mut Plan) -> Vec<Group> {
    let mut groups: Vec<Group> = Vec::new();
    let mut continues = false;
    for line in &file.lines {
        let place = file.place(line.number);
        let (text, comment) = match line.text.split_once('#') {
            Some((text, comment)) => (text, Some(comment)),
            None => (line.text.as_str(), None),
        };
        if continues && comment.is_some() {
            let text = "the comment after a continued line is ignored; Heartbeat read it as \
                resources";
            plan.corrected(&place, text);
        }
        let is_open = text.trim_end().ends_with('\\');
        let words: Vec<&str> = text.trim_end().trim_end_matches('\\').split_whitespace().collect();
        let (words, remark) =
            words.split_at(words.iter().take_while(|word| is_resource_name(word)).count());
        report_remark(remark, &place, plan);
        let Some((first, rest)) = words.split_first() else {
            continues = is_open;
            continue;
        };
        let is_resource = first.contains("::") || is_address(first);
        if !continues && is_resource && !groups.is_empty() {
            let text = "the line begins with a resource instead of a node, and is read as a \
                continuation of the previous line";
            plan.corrected(&place, text);
            continues = true;
        }
        let resources = |words: &[&str]| -> Vec<Resource> {
            words.iter().map(|word| Resource::read(word, &place)).collect()
        };
        match groups.last_mut().filter(|_| continues) {
            Some(group) => group.resources.extend(resources(words)),
            None if is_resource => {
                plan.not_understood(
                    &place,
                    format!("the line must begin with a node name, not '{first}'"),
                );
            }
            None => {
                let node = node(first, nodes, &place, plan);
                groups.push(Group { place: place.clone(), node, resources: resources(rest) });
            }
        }
        continues = is_open;
    }
    groups.retain(|group| {
        if group.resources.is_empty() {
            plan.not_understood(&group.place, format!("'{}' has no resource", group.node));
        }
        !group.resources.is_empty()
    });
    groups
}

/// Returns a node's name as spelled in ha.cf, or an empty string if ha.cf has no such node.
fn node(written: &str, nodes: &[String], place: &SourceLocation, plan: &mut Plan) -> String {
    if nodes.is_empty() {
        return written.to_owned();
    }
    if let Some(node) = nodes.iter().find(|node| node.eq_ignore_ascii_case(written)) {
        return node.clone();
    }
    // Correct only a missing domain or swapped letters. A name with one wrong letter is not
    // corrected, because the names of different nodes often differ in just one letter.
    let mut same = nodes.iter().filter(|node| letters(node) == letters(written));
    match same.next().filter(|_| same.next().is_none()) {
        Some(near) => {
            plan.corrected(place, format!("node '{written}' is read as '{near}'"));
            near.clone()
        }
        None => {
            let text = format!(
                "node '{written}' is not in ha.cf, which lists {}; its resources get no preferred \
                 node",
                nodes.join(", ")
            );
            plan.not_understood(place, text);
            String::new()
        }
    }
}

/// Splits a host name into its sorted letters and its other characters. The domain is ignored.
fn letters(name: &str) -> (Vec<char>, String) {
    let name = name.split('.').next().unwrap_or_default().to_lowercase();
    let (mut letters, rest): (Vec<char>, String) = (
        name.chars().filter(|c| c.is_alphabetic()).collect(),
        name.chars().filter(|c| !c.is_alphabetic()).collect(),
    );
    letters.sort_unstable();
    (letters, rest)
}
