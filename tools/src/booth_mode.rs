//! Finds out whether booth manages a ticket in manual mode.
//!
//! boothd grants a manual ticket with the same arguments as an automatic one, but with an `expires`
//! that has no meaning, and never renews it.

use std::fs;
use std::path::Path;

use model::ticket::{EXPIRES, TicketEdit};
use pcs::booth::Config;

/// Returns `true` if the `expires` in this edit belongs to a manual ticket.
pub(crate) fn is_manual(edit: &TicketEdit) -> bool {
    is_manual_in(&client::hosts::paths().booth_dir(), edit)
}

fn is_manual_in(directory: &Path, edit: &TicketEdit) -> bool {
    if edit.set.get(EXPIRES).is_none() {
        return false;
    }
    // booth 1.0 does not name its configuration, so all files count then.
    let name = edit.set.get("booth-cfg-name");
    let files = fs::read_dir(directory).into_iter().flatten().flatten().map(|file| file.path());
    let configs: Vec<Config> = files
        .filter(|path| path.extension().is_some_and(|extension| extension == "conf"))
        .filter(|path| name.is_none_or(|name| path.file_stem().is_some_and(|stem| stem == name)))
        .filter_map(|path| Config::parse(&fs::read_to_string(path).ok()?).ok())
        .filter(|config| config.has_ticket(&edit.ticket))
        .collect();
    if configs.is_empty() {
        // The configuration is elsewhere. Only a manual ticket is granted without an election.
        return edit.set.get("term") == Some("0") && edit.set.get("owner").is_some();
    }
    configs.iter().all(|config| config.is_manual(&edit.ticket))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_configuration_of_booth_decides_and_the_term_stands_in_for_it() {
        let directory = tempfile::tempdir().unwrap();
        let write = |name, text| fs::write(directory.path().join(name), text).unwrap();
        write("booth.conf", "ticket = \"M\"\n  mode = manual\nticket = \"A\"\n");
        write("geo.conf", "ticket = \"A\"\n  mode = manual\n");
        let is_manual = |ticket, more: &[(&str, &str)]| {
            let pairs = [&[("granted", "true"), ("owner", "7"), (EXPIRES, "1")], more].concat();
            is_manual_in(directory.path(), &TicketEdit::setting(ticket, &pairs))
        };
        assert!(is_manual("M", &[("term", "3")]));
        assert!(is_manual("A", &[("booth-cfg-name", "geo")]));
        assert!(!is_manual("A", &[("booth-cfg-name", "booth"), ("term", "0")]));
        assert!(!is_manual("A", &[]), "in doubt, a grant expires");
        assert!(is_manual("X", &[("term", "0")]) && !is_manual("X", &[("term", "1")]));
    }
}
