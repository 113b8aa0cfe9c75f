//! Finds out whether booth manages a ticket in manual mode.
//!
//! boothd reads its file only at its start, so the file alone proves nothing. The running daemon
//! shows its mode too: only for an automatic ticket does it write an `expires` in the future.

use admin::booth::{DAEMON_ATTRIBUTE, TicketModes};
use model::ticket::{EXPIRES, TicketAttributes, TicketEdit, VALID_UNTIL};
use model::{Paths, WallTime};

/// The time by which `expires` of a manual ticket can lie ahead, because boothd rounds it up.
const ROUNDING_SECS: i64 = 2;

/// Returns `true` if both the edit and booth's files show that the `expires` in the edit belongs to
/// a manual ticket. `before` is the state of the ticket in a running cluster.
pub(crate) fn is_manual(
    edit: &TicketEdit,
    before: Option<&TicketAttributes>,
    now: WallTime,
) -> bool {
    !may_be_automatic(edit, before, now) && is_manual_on(&client::hosts::paths(), edit)
}

/// Returns `true` if a boothd in automatic mode may have written the edit.
fn may_be_automatic(edit: &TicketEdit, before: Option<&TicketAttributes>, now: WallTime) -> bool {
    let end = edit.set.get(EXPIRES).and_then(|secs| secs.parse::<i64>().ok());
    // A delayed renewal has a past `expires` too. So only a revocation ends the automatic mode.
    let is_limited =
        |state: &TicketAttributes| state.is_expired() || state.get(VALID_UNTIL).is_some();
    end.is_none_or(|end| end > now.secs().saturating_add(ROUNDING_SECS))
        || (!edit.revokes() && before.is_some_and(is_limited))
}

fn is_manual_on(paths: &Paths, edit: &TicketEdit) -> bool {
    TicketModes::read(paths).is_manual(edit.set.get(DAEMON_ATTRIBUTE), &edit.ticket)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    fn is_automatic(expires: &str, before: &[(&str, &str)]) -> bool {
        let edit = TicketEdit::setting("T", &[("granted", "true"), (EXPIRES, expires)]);
        let before: TicketAttributes = before.iter().copied().collect();
        may_be_automatic(&edit, Some(&before), WallTime::from_secs(1_000))
    }

    /// boothd 1.2 writes the time of its start or of the last revocation for a manual ticket.
    #[test]
    fn a_grant_that_ends_in_the_future_is_automatic_whatever_the_file_says() {
        assert!(is_automatic("1010", &[]));
        assert!(is_automatic("1010", &[("granted", "true")]));
        assert!(!is_automatic("1001", &[("granted", "false")]));
        assert!(!is_automatic("5", &[("granted", "true")]));
    }

    #[test]
    fn a_delayed_renewal_does_not_lift_the_end_of_a_grant() {
        assert!(is_automatic("990", &[("granted", "true"), (VALID_UNTIL, "1005")]));
        assert!(is_automatic("990", &[("granted", "false"), ("expired", "true")]));
    }

    #[test]
    fn a_ticket_is_manual_only_if_the_configuration_of_booth_says_so() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        fs::create_dir_all(paths.booth_dir()).unwrap();
        let write = |name, text| fs::write(paths.booth_dir().join(name), text).unwrap();
        write("booth.conf", "ticket = \"M\"\n  mode = manual\nticket = \"A\"  # the shop\n");
        write("geo.conf", "ticket = \"A\"\n  mode = manual\n");
        let is_manual = |ticket, more: &[(&str, &str)]| {
            let pairs = [&[("granted", "true"), ("owner", "7"), (EXPIRES, "1")], more].concat();
            is_manual_on(&paths, &TicketEdit::setting(ticket, &pairs))
        };
        assert!(is_manual("M", &[("term", "3")]));
        assert!(is_manual("A", &[("booth-cfg-name", "geo")]));
        assert!(!is_manual("A", &[("booth-cfg-name", "booth"), ("term", "0")]));
        assert!(!is_manual("A", &[]), "in doubt, a grant expires");
        assert!(!is_manual("X", &[("term", "0")]), "an automatic ticket also begins with term 0");
        assert!(!is_manual("X", &[("term", "1")]));
    }
}
