//! Saves the states of tickets for a migration, because `cib.xml` does not have them.

use cib::Element;
use model::WallTime;
use model::ticket::{EXPIRED, EXPIRES, TicketEdit, VALID_UNTIL};

use crate::booth_mode;

/// Returns the edits that recreate the tickets of a live CIB.
pub(super) fn to_save(document: &Element, is_systole: bool) -> Vec<TicketEdit> {
    let now = WallTime(jiff::Timestamp::now().as_millisecond());
    let edit = |state: &Element| {
        let mut set = cib::tickets::attributes(state);
        let is_limited = set.get(VALID_UNTIL).is_some();
        [EXPIRED, VALID_UNTIL].into_iter().for_each(|name| set.remove(name));
        let edit = TicketEdit { ticket: state.id()?.to_owned(), set, ..TicketEdit::default() };
        let manual = if is_systole { !is_limited } else { booth_mode::is_manual(&edit, None, now) };
        Some(TicketEdit { manual, ..edit })
    };
    cib::tickets::states(document).filter_map(edit).collect()
}

/// Returns the end of a saved grant in seconds since the epoch, or `None` if it has none.
fn end(edit: &TicketEdit) -> Option<i64> {
    edit.set.get(EXPIRES).filter(|_| !edit.manual)?.parse().ok()
}

pub(super) fn has_expired(edit: &TicketEdit, now_secs: i64) -> bool {
    end(edit).is_some_and(|end| end <= now_secs)
}

/// Describes a saved grant for the user. Returns `None` for a ticket that is not granted.
pub(super) fn describe(edit: &TicketEdit) -> Option<String> {
    let limit = end(edit).map(|end| {
        format!(
            "; it lasts until {}, unless booth renews it after the move",
            status::clock::local(end.saturating_mul(1_000))
        )
    });
    edit.grants().then(|| {
        format!(
            "Recorded that ticket {} is granted to this site{}",
            edit.ticket,
            limit.unwrap_or_default()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_grant_that_systole_would_end_expires_during_the_move_back() {
        let document = cib::parse(
            "<cib><status><tickets>\
             <ticket_state id='auto' granted='true' expires='50' valid-until='50'/>\
             <ticket_state id='manual' granted='true' expires='50'/></tickets></status></cib>",
        );
        let saved = to_save(&document.unwrap(), true);
        assert!(saved.iter().all(|edit| edit.validate().is_ok()));
        assert!(saved.iter().map(|edit| has_expired(edit, 50)).eq([true, false]));
        assert!(!has_expired(&saved[0], 49));
    }
}
