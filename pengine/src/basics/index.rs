//! Typed indices for nodes, resources, actions and constraints, valid within one scheduler run.

use std::num::NonZeroU32;

/// Declares an index type. The value is stored as position plus one, so that an `Option` of the
/// index needs no extra space.
macro_rules! index {
    ($(#[$doc:meta])* $name:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
        pub(crate) struct $name(NonZeroU32);

        impl $name {
            /// Creates the index for a zero-based position.
            pub(crate) fn at(position: usize) -> Self {
                let count = u32::try_from(position + 1).ok().and_then(NonZeroU32::new);
                Self(count.unwrap_or(NonZeroU32::MAX))
            }

            /// Returns the zero-based position.
            pub(crate) fn position(self) -> usize {
                self.0.get() as usize - 1
            }
        }
    };
}

index! {
    /// The index of a node.
    NodeIx
}
index! {
    /// The index of a resource of any kind.
    ResourceIx
}
index! {
    /// The index of an action.
    ActionIx
}
index! {
    /// The index of a colocation.
    ColocationIx
}
index! {
    /// The index of the node scores from one location constraint or one of its rules.
    LocationIx
}
