//! The requests and responses that list and limit the tokens of a host.

use std::str::FromStr;

use model::interval::{Interval, NotAnInterval};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use status::time::Time;

/// A valid token that a host has issued, without its secret.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
pub struct TokenInfo {
    /// The first digits of the token's hash.
    pub id: String,
    pub user: String,
    /// The time of issue, or `None` if the token file has none.
    pub creation_time: Option<Time>,
    /// The end of the token's lifetime, or `None` if it has no end.
    pub expiry_time: Option<Time>,
}

/// The lifetime of a token, in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Lifetime(pub u64);

impl FromStr for Lifetime {
    type Err = NotAnInterval;

    /// Parses a duration such as `3600`, `12h` or `P30D`. All of the text must be understood.
    fn from_str(text: &str) -> Result<Self, NotAnInterval> {
        if !Interval::is_exact(text) {
            return Err(NotAnInterval(text.to_owned()));
        }
        text.parse().map(|Interval(ms)| Self(ms.div_ceil(1000)))
    }
}

/// A set of tokens.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenSelection {
    /// All tokens of a user.
    User(String),
    /// The tokens with these values of [`TokenInfo::id`].
    Ids(Vec<String>),
}

/// A change to the tokens of a host.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum TokenChange {
    /// Revokes the tokens of a user, and ends the user's log-ins to the web page.
    RevokeUser(String),
    /// Makes tokens expire in so many seconds, or never.
    SetLifetime { tokens: TokenSelection, seconds: Option<u64> },
}
