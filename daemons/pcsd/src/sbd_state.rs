//! Reports the state of this host's sbd daemon, and reads and writes its settings.

use std::path::Path;

use model::Paths;
use pcs::cluster::sbd_settings::{DiskState, SbdFacts, SbdService, SbdState, WatchdogState};

use crate::error::RequestError;
use crate::form::Form;
use crate::store::{self, PUBLIC};

/// Checks whether sbd can use the watchdog device and the disks named in the request.
pub(crate) fn state(paths: &Paths, sbd: SbdService, form: &Form) -> Result<SbdState, RequestError> {
    let watchdog = Some(form.get("watchdog")).filter(|path| !path.is_empty()).map(|path| {
        let (exist, is_supported) =
            (Path::new(path).exists(), sbd::watchdog::is_watchdog(path.as_ref()));
        let nowayout = sbd::watchdog::is_nowayout(paths, path.as_ref());
        WatchdogState { path: path.to_owned(), exist, is_supported, nowayout }
    });
    let disks = Some(form.get("device_list")).filter(|text| !text.is_empty()).unwrap_or("[]");
    let disks: Vec<String> = serde_json::from_str(disks).map_err(|error| {
        RequestError::Invalid(format!("the field 'device_list' cannot be read: {error}"))
    })?;
    let disk = |path: String| DiskState {
        exist: Path::new(&path).exists(),
        block_device: sbd::disk::is_disk(path.as_ref()),
        path,
    };
    Ok(SbdState { sbd, watchdog, device_list: disks.into_iter().map(disk).collect() })
}

/// Returns the settings of this host's running sbd that matter for diagnostics: whether it uses
/// disks, a watchdog that cannot be disarmed, and ignored options. Returns `None` if sbd is not
/// running or its settings cannot be read.
pub(crate) fn facts(paths: &Paths) -> Option<SbdFacts> {
    sbd::process_id(paths)?;
    let settings = sbd::settings::Settings::of_host(paths, &sbd::Options::default()).ok()?;
    let nowayout = settings.watchdog.filter(|path| sbd::watchdog::is_nowayout(paths, path));
    Some(SbdFacts {
        has_disks: !settings.disks.is_empty(),
        nowayout_watchdog: nowayout.map(|path| path.display().to_string()),
        ignored: settings.ignored,
    })
}

/// Returns the content of the sbd settings file.
pub(crate) fn settings(paths: &Paths) -> Result<String, RequestError> {
    for path in paths.settings("sbd") {
        if let Some(text) = store::read_text(&path)? {
            return Ok(text);
        }
    }
    Err(RequestError::Refused("this host has no sbd configuration".to_owned()))
}

/// Validates and writes the sbd settings file. The settings take effect when sbd next starts.
pub(crate) fn set(paths: &Paths, text: &str) -> Result<(), RequestError> {
    sbd::settings::Settings::read(text, "", &sbd::Options::default())
        .map_err(RequestError::invalid)?;
    let all = paths.settings("sbd");
    let path = all.iter().find(|path| path.exists()).unwrap_or(&all[0]);
    Ok(store::write(path, text.as_bytes(), PUBLIC)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn settings_that_the_daemon_would_refuse_are_not_written() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        assert!(settings(&paths).is_err());
        set(&paths, "SBD_WATCHDOG_TIMEOUT=soon\n").unwrap_err();
        assert!(settings(&paths).is_err());
        set(&paths, "SBD_WATCHDOG_TIMEOUT=7\n").unwrap();
        assert_eq!(settings(&paths).unwrap(), "SBD_WATCHDOG_TIMEOUT=7\n");
    }

    #[test]
    fn a_missing_watchdog_and_a_non_block_device_are_reported_separately() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let path = file.path().display().to_string();
        let text = format!("watchdog=/nowhere&device_list=[\"{path}\",\"/nowhere\"]");
        let state =
            state(&Paths::default(), SbdService::default(), &Form::parse("", text.as_bytes()))
                .unwrap();
        let watchdog = state.watchdog.unwrap();
        assert_eq!((watchdog.exist, watchdog.is_supported), (false, false));
        let disks = state.device_list.iter().map(|disk| (disk.exist, disk.block_device));
        assert_eq!(disks.collect::<Vec<_>>(), [(true, false), (false, false)]);
    }
}
