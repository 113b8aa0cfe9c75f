//! Edits the disk list of a fence device that revokes access to shared storage.

use std::collections::BTreeSet;

/// The agents whose parameter `devices` lists the disks.
pub const AGENTS: [&str; 2] = ["fence_scsi", "fence_mpath"];

/// The parameter that holds the comma-separated list of disks.
pub const PARAMETER: &str = "devices";

/// A requested change to the list of shared disks that a fence device controls.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DiskChange {
    pub set: Vec<String>,
    pub add: Vec<String>,
    pub remove: Vec<String>,
}

/// The shared disks of a fence device after a change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct UpdatedDisks {
    /// The complete list of disks.
    pub all: Vec<String>,
    /// The disks that the change adds.
    pub new: Vec<String>,
}

impl DiskChange {
    /// Parses either `set DISK...`, or `add DISK...` and `delete DISK...` in any order. Returns
    /// `None` for anything else.
    pub fn read(words: &[String]) -> Option<Self> {
        let mut change = Self::default();
        let mut rest = words;
        while let [keyword, tail @ ..] = rest {
            let list = match keyword.as_str() {
                "set" => &mut change.set,
                "add" => &mut change.add,
                "delete" | "remove" => &mut change.remove,
                _ => return None,
            };
            let is_keyword =
                |word: &String| matches!(word.as_str(), "set" | "add" | "delete" | "remove");
            let end = tail.iter().position(is_keyword).unwrap_or(tail.len());
            let (disks, next) = tail.split_at(end);
            if disks.is_empty() || !list.is_empty() {
                return None;
            }
            list.extend(disks.iter().cloned());
            rest = next;
        }
        let edits = !change.add.is_empty() || !change.remove.is_empty();
        (edits == change.set.is_empty()).then_some(change)
    }

    /// Applies the change to the comma-separated list `before`. The resulting lists are sorted.
    pub fn apply(&self, before: &str) -> UpdatedDisks {
        let before: BTreeSet<&str> =
            before.split(',').map(str::trim).filter(|disk| !disk.is_empty()).collect();
        let kept = before.iter().copied().filter(|_| self.set.is_empty());
        let wanted = self.set.iter().chain(&self.add).map(String::as_str);
        let mut all: BTreeSet<&str> = kept.chain(wanted).collect();
        all.retain(|disk| !self.remove.iter().any(|removed| removed == disk));
        let own = |disks: Vec<&str>| disks.into_iter().map(str::to_owned).collect();
        let new = all.iter().copied().filter(|disk| !before.contains(disk)).collect();
        UpdatedDisks { all: own(all.into_iter().collect()), new: own(new) }
    }
}

#[cfg(test)]
mod tests {
    use super::DiskChange;

    fn change(words: &str) -> Option<DiskChange> {
        let words: Vec<String> = words.split_whitespace().map(str::to_owned).collect();
        DiskChange::read(&words)
    }

    #[test]
    fn disks_are_set_or_added_and_removed() {
        let after = |words: &str| {
            let changed = change(words).unwrap().apply("/dev/b, /dev/a");
            (changed.all.join(" "), changed.new.join(" "))
        };
        assert_eq!(after("set /dev/c /dev/a"), ("/dev/a /dev/c".into(), "/dev/c".into()));
        assert_eq!(after("add /dev/c"), ("/dev/a /dev/b /dev/c".into(), "/dev/c".into()));
        assert_eq!(after("remove /dev/a add /dev/c"), ("/dev/b /dev/c".into(), "/dev/c".into()));
        assert_eq!(after("delete /dev/a /dev/b"), (String::new(), String::new()));
        // Adding an existing disk changes nothing.
        assert_eq!(after("add /dev/a"), ("/dev/a /dev/b".into(), String::new()));
    }

    #[test]
    fn an_empty_or_contradictory_disk_change_is_refused() {
        for words in ["", "/dev/a", "set", "add", "set /dev/a add /dev/b", "add /dev/a add /dev/b"]
        {
            assert_eq!(change(words), None, "{words}");
        }
    }
}
