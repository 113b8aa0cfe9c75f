//! The times of a ticket, and the rules that booth applies to them.

use std::time::Duration;

use super::{Config, values};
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

impl Config {
    /// Returns the times of a ticket.
    ///
    /// # Errors
    /// Returns an error if booth would refuse to start with these times.
    pub fn timing(&self, ticket: &str) -> Result<Timing, BoothMessage> {
        self.timing_at(ticket, self.position_of(ticket))
    }

    /// Returns the times at the end of the section at `position`, or booth's defaults without one.
    pub(super) fn timing_at(
        &self,
        ticket: &str,
        position: Option<usize>,
    ) -> Result<Timing, BoothMessage> {
        let option = |name: &str| self.option_at(position?, name);
        let time = |name: &str| option(name).map(|value| values::time(name, value)).transpose();
        let retries = option("retries").map_or(Ok(DEFAULT_RETRIES), values::retries)?;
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
