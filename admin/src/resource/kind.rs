//! The kinds of resources.

/// The two kinds of resources, which have separate commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Resource,
    FenceDevice,
}

impl Kind {
    pub(super) fn noun(self) -> &'static str {
        match self {
            Self::Resource => "resource",
            Self::FenceDevice => "stonith resource",
        }
    }

    pub(super) fn command(self) -> &'static str {
        match self {
            Self::Resource => "resource",
            Self::FenceDevice => "stonith",
        }
    }
}
