//! Finds out whether booth manages a ticket in manual mode.

use admin::booth::{DAEMON_ATTRIBUTE, TicketModes};
use model::Paths;
use model::ticket::{EXPIRES, TicketEdit};

/// Returns `true` if booth's files prove that the `expires` in this edit belongs to a manual ticket.
pub(crate) fn is_manual(edit: &TicketEdit) -> bool {
    is_manual_on(&client::hosts::paths(), edit)
}

fn is_manual_on(paths: &Paths, edit: &TicketEdit) -> bool {
    edit.set.get(EXPIRES).is_some()
        && TicketModes::read(paths).is_manual(edit.set.get(DAEMON_ATTRIBUTE), &edit.ticket)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;

    #[test]
    fn only_the_configuration_of_booth_makes_a_ticket_manual() {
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
