//! The kinds of resources.

use cib::Element;

use crate::resource;

/// The two kinds of resources, which have separate commands.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Resource,
    FenceDevice,
}

impl Kind {
    /// Returns `false` if one of `ids` is a resource of the other kind, or a tag that refers to one.
    pub fn fits(self, cib: &Element, ids: &[String]) -> bool {
        let tags = cib.at(&["configuration", "tags"]);
        let fits = |id: &str| {
            resource::find(cib, id)
                .is_none_or(|one| resource::is_stonith(one) == (self == Self::FenceDevice))
        };
        ids.iter().all(|id| {
            match tags.and_then(|tags| tags.children().find(|tag| tag.id() == Some(id))) {
                Some(tag) => tag.children().filter_map(Element::id).all(fits),
                None => fits(id),
            }
        })
    }

    pub fn noun(self) -> &'static str {
        match self {
            Self::Resource => "resource",
            Self::FenceDevice => "stonith resource",
        }
    }

    pub fn command(self) -> &'static str {
        match self {
            Self::Resource => "resource",
            Self::FenceDevice => "stonith",
        }
    }
}
