//! Tests of pcsd's files in a temporary directory. Each fixture has a certificate and its key.

use std::path::Path;
use std::time::Duration;

use super::*;

const VERSION_1: &[u8] = include_bytes!("fixtures/version-1.pem");
const P_256: &[u8] = include_bytes!("fixtures/p-256.pem");
const P_521: &[u8] = include_bytes!("fixtures/p-521.pem");

fn host() -> (tempfile::TempDir, Paths) {
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::under(Some(root.path().into()));
    (root, paths)
}

fn write(path: &Path, bytes: &[u8]) {
    std::fs::create_dir_all(path.parent().unwrap()).unwrap();
    std::fs::write(path, bytes).unwrap();
}

fn settings_of(text: &[u8]) -> (PcsdSettings, Vec<Consequence>) {
    let (_root, paths) = host();
    write(&paths.settings("pcsd")[1], text);
    let (settings, findings) = read_settings(&paths);
    assert_eq!(check(&paths), findings);
    (settings, findings.iter().map(Finding::consequence).collect())
}

#[test]
fn a_certificate_of_any_version_needs_its_own_supported_key() {
    assert_eq!(certified_key(VERSION_1, VERSION_1).err(), None);
    assert_eq!(certified_key(P_256, P_256).err(), None);
    assert_eq!(certified_key(VERSION_1, P_256).err(), Some(Defect::KeyMismatch));
    assert_eq!(certified_key(P_521, P_521).err(), Some(Defect::UnsupportedKey));
    assert_eq!(certified_key(b"", P_256).err(), Some(Defect::NoCertificate));
    assert_eq!(certified_key(P_256, b"").err(), Some(Defect::NoKey));
}

#[test]
fn the_check_predicts_the_start_and_changes_nothing() {
    let (root, paths) = host();
    let consequences = || check(&paths).iter().map(Finding::consequence).collect::<Vec<_>>();
    assert!(consequences().is_empty());
    assert_eq!(std::fs::read_dir(root.path()).unwrap().count(), 0);
    write(&paths.pcsd_certificate(), VERSION_1);
    assert_eq!(consequences(), [Consequence::NewCertificate]);
    write(&paths.pcsd_key(), VERSION_1);
    assert!(consequences().is_empty());
    write(&paths.pcsd_key(), P_521);
    assert_eq!(consequences(), [Consequence::NewCertificate]);
    write(&paths.pcsd_key(), b"rubbish");
    assert_eq!(consequences(), [Consequence::NoStart]);
    assert_eq!(std::fs::read_dir(paths.pcsd_dir()).unwrap().count(), 2);
}

#[test]
fn the_last_assignment_counts_and_a_comment_may_have_any_encoding() {
    let text = b"# caf\xe9\nPCSD_PORT=x\nPCSD_PORT=\"3000\" # as before\nPCSD_BIND_ADDR=a\n\
                 PCSD_BIND_ADDR='n1, ::1'\nPCSD_TOKEN_LIFETIME=1m\nPCSD_SSL_CIPHERS=\n\
                 PCSD_SSL_CERT_SYNC_ENABLED=false";
    let (settings, consequences) = settings_of(text);
    assert!(consequences.is_empty());
    assert_eq!((settings.port, settings.token_lifetime), (3000, Some(Duration::from_secs(60))));
    assert_eq!(settings.bind, ["n1", "::1"]);
    assert_eq!(settings_of(b"PCSD_TOKEN_LIFETIME=never"), settings_of(b""));
}

#[test]
fn only_a_setting_that_the_original_lacks_prevents_the_start() {
    let defaults = settings_of(b"").0;
    for (line, consequence) in [
        ("PCSD_SSL_OPTIONS=OP_NO_TLSv1_2", Consequence::SettingIgnored),
        ("PCSD_SSL_CIPHERS=HIGH", Consequence::SettingIgnored),
        ("PCSD_SSL_CERT_SYNC_ENABLED=true", Consequence::SettingIgnored),
        ("HTTPS_PROXY=proxy:3128", Consequence::SettingIgnored),
        ("PCSD_SESSION_LIFETIME=0", Consequence::SettingIgnored),
        ("PCSD_PORT=0", Consequence::SettingIgnored),
        ("PCSD_METRICS_PORT=0", Consequence::NoStart),
        ("PCSD_TOKEN_LIFETIME=30d", Consequence::NoStart),
    ] {
        assert_eq!(settings_of(line.as_bytes()), (defaults.clone(), vec![consequence]), "{line}");
    }
}

#[test]
fn a_finding_names_its_line() {
    let (_root, paths) = host();
    write(&paths.settings("pcsd")[0], b"\nPCSD_SSL_CIPHERS=HIGH");
    let text = check(&paths)[0].to_string();
    assert!(text.contains("default/pcsd:2: pcsd ignores PCSD_SSL_CIPHERS, because"), "{text}");
}
