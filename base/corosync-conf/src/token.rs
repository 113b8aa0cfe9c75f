//! The limits of `totem.token`, the timeout after which a silent node is considered lost.

use std::fmt;

/// The shortest usable token timeout in milliseconds. Normal scheduling and network delays can take
/// up much of a shorter timeout.
pub const TOKEN_MS_MIN: u64 = 150;

/// The shortest token timeout that is also safe on a busy host, in milliseconds.
pub const TOKEN_MS_SAFE: u64 = 1_000;

/// A token timeout below [`TOKEN_MS_SAFE`], in milliseconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ShortToken {
    /// The timeout is so short that healthy nodes would declare each other lost. Commands reject
    /// such a value, and the node daemon replaces it.
    Unusable(u64),
    /// The timeout works only while the hosts and the network are lightly loaded.
    Risky(u64),
}

impl ShortToken {
    /// Classifies a token timeout. Returns `None` for a safe value, and for 0, which selects the
    /// default.
    pub fn of(ms: u64) -> Option<Self> {
        match ms {
            0 | TOKEN_MS_SAFE.. => None,
            1..TOKEN_MS_MIN => Some(Self::Unusable(ms)),
            TOKEN_MS_MIN.. => Some(Self::Risky(ms)),
        }
    }

    /// Returns the `pcs` command that sets a safe token timeout.
    pub fn remedy() -> String {
        format!("pcs cluster config update totem token={TOKEN_MS_SAFE}")
    }
}

impl fmt::Display for ShortToken {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Unusable(ms) => write!(
                f,
                "a totem token of {ms} ms cannot work: healthy nodes would lose and fence each \
                 other. It must be at least {TOKEN_MS_MIN} ms"
            ),
            Self::Risky(ms) => write!(
                f,
                "a totem token of {ms} ms is risky: a node is lost and fenced if its host, its \
                 network or a restart of its node daemon keeps it silent for that long. \
                 {TOKEN_MS_SAFE} ms is safe"
            ),
        }
    }
}
