//! The format of times in JSON.

use jiff::Timestamp;
use schemars::JsonSchema;
use serde::{Deserialize, Deserializer, Serialize, Serializer};

/// A point in time. In JSON, it is written in RFC 3339 format, in UTC with milliseconds:
/// `2026-12-26T02:31:10.250Z`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, JsonSchema)]
#[schemars(with = "String", extend("format" = "date-time"))]
pub struct Time {
    unix_ms: i64,
}

impl Time {
    pub fn from_unix_ms(unix_ms: i64) -> Self {
        Self { unix_ms }
    }

    pub fn from_unix_secs(seconds: i64) -> Self {
        Self::from_unix_ms(seconds.saturating_mul(1_000))
    }

    pub fn unix_ms(self) -> i64 {
        self.unix_ms
    }

    pub fn unix_secs(self) -> i64 {
        self.unix_ms.div_euclid(1_000)
    }
}

impl Serialize for Time {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let time = Timestamp::from_millisecond(self.unix_ms).unwrap_or_default();
        serializer.collect_str(&format_args!("{time:.3}"))
    }
}

impl<'de> Deserialize<'de> for Time {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let time: Timestamp = text.parse().map_err(serde::de::Error::custom)?;
        Ok(Self::from_unix_ms(time.as_millisecond()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn json_always_has_three_decimals_and_utc() {
        let text = serde_json::to_string(&Time::from_unix_secs(1_798_252_270)).unwrap();
        assert_eq!(text, "\"2026-12-26T02:31:10.000Z\"");
        let time: Time = serde_json::from_str("\"2026-12-26T03:31:10.25+01:00\"").unwrap();
        assert_eq!(time.unix_ms(), 1_798_252_270_250);
    }
}
