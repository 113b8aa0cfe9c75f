//! Finds systemd units by their files, which also works if systemd is not running.

use std::path::Path;

use agents::systemd::unit_name;

/// The unit search path, highest precedence first. See `systemd.unit(5)`.
const DIRECTORIES: [&str; 11] = [
    "etc/systemd/system.control",
    "run/systemd/system.control",
    "run/systemd/transient",
    "run/systemd/generator.early",
    "etc/systemd/system",
    "run/systemd/system",
    "run/systemd/generator",
    "usr/local/lib/systemd/system",
    "usr/lib/systemd/system",
    // Except on old distributions, this is the same directory as `usr/lib/systemd/system`.
    "lib/systemd/system",
    "run/systemd/generator.late",
];

/// Lists the services under `root`, without the `.service` suffix.
pub(crate) fn services(root: &Path) -> Vec<String> {
    let mut found: Vec<String> = DIRECTORIES
        .iter()
        .filter_map(|directory| std::fs::read_dir(root.join(directory)).ok())
        .flat_map(|entries| entries.flatten())
        .filter_map(|entry| entry.file_name().into_string().ok())
        .filter_map(|name| name.strip_suffix(".service").map(str::to_owned))
        .filter(|name| !name.starts_with('.'))
        .collect();
    found.sort();
    found.dedup();
    found
}

/// The reason why a systemd unit cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum UnitError {
    #[error("'{0}' is not a valid unit name")]
    InvalidName(String),
    #[error("there is no unit {0}")]
    Missing(String),
    #[error("{0} is masked; run `systemctl unmask {0}`")]
    Masked(String),
}

/// Checks that a unit has a file under `root` and is not masked.
pub(crate) fn check(root: &Path, name: &str) -> Result<(), UnitError> {
    let unit = unit_name(name);
    if name.contains('/') {
        return Err(UnitError::InvalidName(name.to_owned()));
    }
    let find = |file: &str| {
        let mut places = DIRECTORIES.iter().map(|directory| root.join(directory).join(file));
        places.find(|path| path.symlink_metadata().is_ok())
    };
    // `web@one.service` uses the template `web@.service` unless it has its own file.
    let template = unit.split_once('@').and_then(|(name, rest)| {
        let (_, kind) = rest.rsplit_once('.')?;
        Some(format!("{name}@.{kind}"))
    });
    let file = find(&unit).or_else(|| find(template.as_deref()?));
    match file {
        None => Err(UnitError::Missing(template.unwrap_or(unit))),
        Some(file) if is_mask(&file) => Err(UnitError::Masked(unit)),
        Some(_) => Ok(()),
    }
}

/// Returns `true` if the file masks a unit, by being empty or a link to `/dev/null`.
fn is_mask(file: &Path) -> bool {
    std::fs::canonicalize(file).is_ok_and(|target| target == Path::new("/dev/null"))
        || std::fs::metadata(file).is_ok_and(|metadata| metadata.len() == 0)
}

#[cfg(test)]
mod tests {
    use super::{check, services};

    #[test]
    fn a_unit_is_found_by_its_file_or_its_template() {
        let root = tempfile::tempdir().unwrap();
        for file in [
            "usr/lib/systemd/system/web.service",
            "usr/lib/systemd/system/db@.service",
            "usr/lib/systemd/system/backup.timer",
            "usr/lib/systemd/system/old.service",
            "run/systemd/generator.late/init.service",
        ] {
            let file = root.path().join(file);
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, "[Unit]\n").unwrap();
        }
        let mask = root.path().join("etc/systemd/system/old.service");
        std::fs::create_dir_all(mask.parent().unwrap()).unwrap();
        std::os::unix::fs::symlink("/dev/null", mask).unwrap();
        for (name, complaint) in [
            ("web", None),
            ("web.service", None),
            ("init", None),
            ("db@one", None),
            ("db@10.0.0.1.service", None),
            ("backup.timer", None),
            ("backup", Some("there is no unit backup.service")),
            ("nope@one", Some("there is no unit nope@.service")),
            ("old", Some("old.service is masked; run `systemctl unmask old.service`")),
            ("../x", Some("'../x' is not a valid unit name")),
        ] {
            let error = check(root.path(), name).err().map(|error| error.to_string());
            assert_eq!(error.as_deref(), complaint, "{name}");
        }
        assert_eq!(services(root.path()), ["db@", "init", "old", "web"]);
    }
}
