//! Resource roles.

/// A resource's role. The variants are ordered from least to most active.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub(crate) enum Role {
    /// Unknown or unspecified.
    #[default]
    Unknown,
    /// Not running.
    Stopped,
    /// Running.
    Started,
    /// Running as an unpromoted instance of a promotable clone.
    Unpromoted,
    /// Running as a promoted instance.
    Promoted,
}

impl Role {
    /// Parses a role name, including the legacy names.
    pub(crate) fn parse(text: &str) -> Option<Self> {
        let is = |name: &str| text.eq_ignore_ascii_case(name);
        if is("Stopped") {
            Some(Self::Stopped)
        } else if is("Started") {
            Some(Self::Started)
        } else if is("Unpromoted") || is("Slave") {
            Some(Self::Unpromoted)
        } else if is("Promoted") || is("Master") {
            Some(Self::Promoted)
        } else if is("Unknown") || is("default") {
            Some(Self::Unknown)
        } else {
            None
        }
    }

    /// Returns the role's name, never the legacy one.
    pub(crate) fn text(self) -> &'static str {
        match self {
            Self::Unknown => "Unknown",
            Self::Stopped => "Stopped",
            Self::Started => "Started",
            Self::Unpromoted => "Unpromoted",
            Self::Promoted => "Promoted",
        }
    }
}
