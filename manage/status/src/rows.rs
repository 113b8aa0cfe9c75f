//! The rows of the status lists, from which both the text and the HTML of `crm_mon` are written.

use pengine::status::ResourceStatus;

/// Returns the transitional state for a pending operation, or `None` if the operation does not
/// change the resource's state.
pub(crate) fn pending_state(task: &str) -> Option<&'static str> {
    match task {
        "start" => Some("Starting"),
        "stop" => Some("Stopping"),
        "migrate_to" | "migrate_from" => Some("Migrating"),
        "promote" => Some("Promoting"),
        "demote" => Some("Demoting"),
        _ => None,
    }
}

/// One item of a list, with the items below it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Row {
    pub(crate) kind: RowKind,
    pub(crate) text: String,
    pub(crate) children: Vec<Row>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RowKind {
    Plain,
    Primitive(Tone),
    /// A title, which the text form ends with a colon.
    Heading,
    /// The name of a node as a title.
    Node,
    /// A row that has no line itself, and only indents its children.
    Indent,
}

/// The class of a primitive's state, which selects its colour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Tone {
    Ok,
    FailedOrStopped,
    FailureIgnored,
    Unmanaged,
    OnSeveralNodes,
}

impl Tone {
    /// Classifies a primitive. `placed` is `true` if its row lists the nodes on which it runs.
    pub(crate) fn of(resource: &ResourceStatus, placed: bool) -> Self {
        let is_changing = resource.pending.as_deref().and_then(pending_state).is_some();
        if resource.failed || resource.blocked {
            if resource.failure_ignored { Self::FailureIgnored } else { Self::FailedOrStopped }
        } else if resource.maintenance || !resource.managed {
            Self::Unmanaged
        } else if resource.role == "Stopped" && !is_changing {
            Self::FailedOrStopped
        } else if placed && resource.nodes.len() > 1 {
            Self::OnSeveralNodes
        } else {
            Self::Ok
        }
    }
}

impl Row {
    pub(crate) fn new(kind: RowKind, text: impl Into<String>, children: Vec<Self>) -> Self {
        Self { kind, text: text.into(), children }
    }

    pub(crate) fn plain(text: impl Into<String>) -> Self {
        Self::new(RowKind::Plain, text, Vec::new())
    }

    /// Returns the row's own line, without bullet and indentation.
    pub(crate) fn line(&self) -> String {
        match self.kind {
            RowKind::Plain | RowKind::Primitive(_) | RowKind::Indent => self.text.clone(),
            RowKind::Heading => format!("{}:", self.text),
            RowKind::Node => format!("Node: {}:", self.text),
        }
    }
}

/// Writes rows as lines with bullets, and indents each level by two spaces.
pub(crate) fn lines(rows: &[Row]) -> Vec<String> {
    fn write(rows: &[Row], indent: usize, lines: &mut Vec<String>) {
        for row in rows {
            if row.kind != RowKind::Indent {
                lines.push(format!("{:indent$}* {}", "", row.line()));
            }
            write(&row.children, indent + 2, lines);
        }
    }
    let mut lines = Vec::new();
    write(rows, 0, &mut lines);
    lines
}

/// A part of a line of the cluster summary. Only HTML shows the differences.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Span {
    Plain(String),
    /// The value after a label. Its leading spaces only align the text form.
    Value(String),
    Bold(&'static str),
    Warning(&'static str),
}

impl Span {
    pub(crate) fn text(&self) -> &str {
        match self {
            Self::Plain(text) | Self::Value(text) => text,
            Self::Bold(text) | Self::Warning(text) => text,
        }
    }
}
