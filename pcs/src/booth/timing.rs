//! The times of a ticket, and the rules that booth applies to them.

use std::time::Duration;

use super::Config;
use crate::message::BoothMessage;

const DEFAULT_EXPIRE: Duration = Duration::from_secs(600);
const DEFAULT_TIMEOUT: Duration = Duration::from_secs(5);
const DEFAULT_RETRIES: u32 = 10;

/// The times of a ticket, with booth's defaults for those that are not set.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timing {
    /// The time for which a grant or a renewal is valid.
    pub expire: Duration,
    /// The time between the expiry and the grant to another site.
    pub acquire_after: Duration,
    /// The time between two renewals.
    pub renewal: Duration,
    /// The time after which booth repeats a message.
    pub timeout: Duration,
    pub retries: u32,
}

/// Parses whole seconds such as `60`, or milliseconds such as `500ms`.
fn parse_time(text: &str) -> Option<Duration> {
    match text.strip_suffix("ms") {
        Some(ms) => Some(Duration::from_millis(ms.parse::<u32>().ok()?.into())),
        None => Some(Duration::from_secs(text.parse::<u32>().ok()?.into())),
    }
}

impl Config {
    /// Returns the times of a ticket.
    ///
    /// # Errors
    /// Returns an error if booth would refuse to start with these times.
    pub fn timing(&self, ticket: &str) -> Result<Timing, BoothMessage> {
        let invalid = |name: &str, value: &str, expected| BoothMessage::TicketValueInvalid {
            name: name.to_owned(),
            value: value.to_owned(),
            expected,
        };
        let time = |name| {
            let Some(value) = self.ticket_option(ticket, name) else { return Ok(None) };
            let time = parse_time(value).filter(|time| name == "acquire-after" || !time.is_zero());
            time.map(Some).ok_or_else(|| invalid(name, value, "seconds without a unit, such as 60"))
        };
        let retries = match self.ticket_option(ticket, "retries") {
            None => DEFAULT_RETRIES,
            Some(value) => (value.parse().ok().filter(|count| (3..=100).contains(count)))
                .ok_or_else(|| invalid("retries", value, "a number from 3 to 100"))?,
        };
        let expire = time("expire")?.unwrap_or(DEFAULT_EXPIRE);
        let timing = Timing {
            expire,
            acquire_after: time("acquire-after")?.unwrap_or_default(),
            renewal: time("renewal-freq")?.unwrap_or(expire / 2),
            timeout: time("timeout")?.unwrap_or(DEFAULT_TIMEOUT),
            retries,
        };
        let retrying = timing.timeout * (retries + 1);
        if retrying >= timing.renewal {
            return Err(BoothMessage::RetriesExceedRenewal {
                name: ticket.to_owned(),
                retrying_ms: retrying.as_millis(),
                renewal_ms: timing.renewal.as_millis(),
            });
        }
        Ok(timing)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn timing(options: &str) -> Result<Timing, String> {
        let text = format!("ticket = __defaults__\nacquire-after = 7\nticket = T\n{options}");
        Config::parse(&text).unwrap().timing("T").map_err(|error| error.to_string())
    }

    #[test]
    fn a_time_comes_from_the_ticket_then_from_the_defaults() {
        let times = timing("expire = 200000ms").unwrap();
        let seconds = [times.expire, times.renewal, times.acquire_after].map(|t| t.as_secs());
        assert_eq!(seconds, [200, 100, 7]);
        assert!(timing("acquire-after = 0").unwrap().acquire_after.is_zero());
    }

    #[test]
    fn times_with_which_booth_does_not_start_are_refused() {
        for bad in ["expire = 2m", "expire = 200s", "expire = 0", "retries = 2", "timeout = -1"] {
            assert!(timing(bad).unwrap_err().contains("is not a valid"), "{bad}");
        }
        assert!(timing("expire = 110").unwrap_err().contains("55 s"));
        assert!(timing("expire = 111").is_ok());
        assert!(timing("expire = 10\ntimeout = 1\nretries = 3").is_ok());
    }
}
