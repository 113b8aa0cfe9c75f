//! Checks pcsd's certificate, key and settings. The move starts the cluster through pcsd, after
//! Pacemaker has been removed.

use client::pcsd_files::{self, Consequence};
use model::Paths;

use super::finding::Finding;

/// Returns a blocker if Systole's pcsd would not start, and a warning for each file or setting that
/// it would replace or ignore.
pub(super) fn findings(paths: &Paths) -> Vec<Finding> {
    let finding = |found: pcsd_files::Finding| match found.consequence() {
        Consequence::NoStart => Finding::blocker(
            format!("Systole's pcsd would not start: {found}"),
            "correct the file, because 'pcs cluster start --all' needs pcsd",
        ),
        Consequence::NewCertificate => Finding::warning(
            format!("with Systole, {found}"),
            "if clients verify this certificate, install another one before the move",
        ),
        Consequence::SettingIgnored => Finding::warning(
            format!("with Systole, {found}"),
            "make sure that you do not depend on this setting, and remove it after the move",
        ),
    };
    pcsd_files::check(paths).into_iter().map(finding).collect()
}

#[cfg(test)]
mod tests {
    use super::super::finding::Severity::{Blocker, Warning};
    use super::*;

    #[test]
    fn only_a_file_that_prevents_the_start_of_pcsd_blocks_the_move() {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let after_writing = |file: std::path::PathBuf, text: &str| {
            std::fs::create_dir_all(file.parent().unwrap()).unwrap();
            std::fs::write(file, text).unwrap();
            findings(&paths).into_iter().map(|finding| finding.severity).collect::<Vec<_>>()
        };
        assert!(findings(&paths).is_empty());
        assert_eq!(
            after_writing(paths.at("/etc/default/pcsd"), "PCSD_SSL_CIPHERS=HIGH"),
            [Warning]
        );
        assert_eq!(after_writing(paths.pcsd_certificate(), "rubbish"), [Warning, Warning]);
        assert_eq!(after_writing(paths.pcsd_key(), "rubbish"), [Warning, Blocker]);
    }
}
