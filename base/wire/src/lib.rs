//! The code generated from the `.proto` files, which defines the wire format.
//!
//! Each crate converts between its domain types and these messages in its own `wire.rs`.

pub mod client;

macro_rules! generated {
    ($(#[$doc:meta])* $name:ident, $path:literal) => {
        $(#[$doc])*
        #[allow(
            missing_debug_implementations,
            unreachable_pub,
            elided_lifetimes_in_paths,
            let_underscore_drop,
            clippy::all,
            clippy::pedantic,
            clippy::restriction,
            reason = "generated code"
        )]
        #[rustfmt::skip]
        #[path = $path]
        pub mod $name;
    };
}

generated! {
    /// The protocol between a node daemon and its executor (`proto/hands.proto`).
    hands, "generated/systole.hands.rs"
}
generated! {
    /// The protocol between node daemons (`proto/peer.proto`).
    peer, "generated/systole.peer.rs"
}
generated! {
    /// The protocol between tools and the node daemon (`proto/tools.proto`).
    tools, "generated/systole.tools.rs"
}
