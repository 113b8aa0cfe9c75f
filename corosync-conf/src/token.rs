//! Limits of `totem.token`, the silence after which a node is lost.

use std::fmt;

/// The shortest token that works, in milliseconds. An ordinary host can delay a thread or a packet for
/// a large part of a shorter one.
pub const TOKEN_MS_MIN: u64 = 150;

/// The shortest token that also works on a busy host, in milliseconds.
pub const TOKEN_MS_SAFE: u64 = 1_000;

/// A token below [`TOKEN_MS_SAFE`], with its length in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShortToken {
    /// Healthy nodes would lose each other. Commands refuse it, and the node daemon replaces it.
    Unusable(u64),
    /// It works only while hosts and network are quiet.
    Risky(u64),
}

impl ShortToken {
    /// Classifies a token. Returns `None` for a safe one, and for 0, which stands for the default.
    pub fn of(ms: u64) -> Option<Self> {
        match ms {
            0 | TOKEN_MS_SAFE.. => None,
            1..TOKEN_MS_MIN => Some(Self::Unusable(ms)),
            TOKEN_MS_MIN.. => Some(Self::Risky(ms)),
        }
    }

    /// Returns the command that sets a safe token.
    pub fn remedy() -> String {
        format!("pcs cluster config update totem token={TOKEN_MS_SAFE}")
    }
}

impl fmt::Display for ShortToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unusable(ms) => write!(
                f,
                "a token of {ms} ms cannot work: healthy nodes would lose and fence each other; it \
                 must be at least {TOKEN_MS_MIN} ms"
            ),
            Self::Risky(ms) => write!(
                f,
                "a token of {ms} ms is risky: a node is lost and fenced if its host, its network or \
                 a restart of its node daemon keeps it silent for that long; {TOKEN_MS_SAFE} ms is safe"
            ),
        }
    }
}
