//! These tests need NSS's tools. The CA stands in for the one of corosync-qnetd.

use super::*;

/// Returns `true` if the tools are missing and the test may be skipped.
fn is_skipped() -> bool {
    let missing = check_tools().err();
    assert!(missing.is_none() || std::env::var_os("SYSTOLE_NO_SKIPS").is_none(), "{missing:?}");
    if missing.is_some() {
        let test = std::thread::current().name().unwrap_or_default().to_owned();
        let reason = "NSS's tools are missing; on Debian: apt-get install libnss3-tools";
        io::stderr().write_all(format!("skipped: {test}: {reason}\n").as_bytes()).unwrap();
    }
    missing.is_some()
}

/// Creates a CA in `db` and returns its certificate as PEM.
fn authority(db: &Path) -> Vec<u8> {
    fs::create_dir(db).unwrap();
    Tool::certutil(db).args(["-N", "--empty-password"]).run().unwrap();
    let noise = private_file(db, b"noise").unwrap();
    let args = ["-S", "-x", "-n", "CA", "-s", "CN=QNet CA", "-t", "CT,,", "-v", "1200", "-z"];
    // The default serial number comes from the clock, so a signed certificate could get the same.
    Tool::certutil(db).args(["-m", "1"]).args(args).path(noise.path()).run().unwrap();
    Tool::certutil(db).args(["-L", "-a", "-n", "CA"]).run().unwrap().stdout
}

fn sign(db: &Path, request: &[u8]) -> Vec<u8> {
    let file = private_file(db, request).unwrap();
    let certutil = Tool::certutil(db).args(["-C", "-c", "CA", "-v", "12", "-i"]);
    certutil.path(file.path()).run().unwrap().stdout
}

#[test]
fn a_certificate_is_requested_on_one_node_and_reaches_the_others() {
    if is_skipped() {
        return;
    }
    let root = tempfile::tempdir().unwrap();
    let [server, first, second] = ["server", "a/nssdb", "b/nssdb"].map(|db| root.path().join(db));
    let ca = authority(&server);
    initialize(&first, &[b"Certificate:\r\n  text\r\n", &ca[..]].concat()).unwrap();
    assert_eq!(load(&first).unwrap().cluster_name(), None);
    let name = "shop, \"east\"";
    join(&first, &sign(&server, &request(&first, name).unwrap())).unwrap();

    let (ca, pkcs12) = export(&first).unwrap();
    initialize(&second, &ca).unwrap();
    assert!(matches!(import(&second, b"garbage"), Err(CertificateError::Tool { .. })));
    import(&second, &pkcs12).unwrap();
    assert!(matches!(initialize(&second, b"garbage"), Err(CertificateError::Invalid { .. })));
    let before = fingerprint(&second);
    let copy = root.path().join("copy");
    load_with_copy(&second, &copy).unwrap();
    let saved = fs::metadata(&copy).unwrap();
    assert_eq!(saved.permissions().mode() & 0o777, 0o600);
    let credentials = load_with_copy(&second, &copy).unwrap();
    let is_reused = fs::metadata(&copy).unwrap().modified().unwrap() == saved.modified().unwrap();
    assert!(is_reused);
    assert_eq!(fingerprint(&second), before);
    assert_eq!(credentials.cluster_name().as_deref(), Some(name));
    let days =
        (credentials.expires().unwrap().secs() - jiff::Timestamp::now().as_second()) / 86_400;
    assert!((360..370).contains(&days), "{days}");
    for entry in fs::read_dir(&second).unwrap().map(Result::unwrap) {
        assert_eq!(entry.metadata().unwrap().permissions().mode() & 0o077, 0, "{entry:?}");
        assert!(!entry.file_name().to_string_lossy().starts_with('.'), "{entry:?}");
    }

    initialize(&second, &ca).unwrap();
    assert!(matches!(export(&second), Err(CertificateError::NoIdentity { .. })));
    assert_eq!(load_with_copy(&second, &copy).unwrap().cluster_name(), None);
    fs::write(&copy, "garbage").unwrap();
    assert_eq!(load_with_copy(&second, &copy).unwrap().authorities.len(), 1);
    destroy(&second).unwrap();
    assert!(load_with_copy(&second, &copy).is_err() && !copy.exists());
    assert!(matches!(load(&second), Err(CertificateError::NotInitialized { .. })));
    assert_eq!(fs::read_dir(root.path().join("b")).unwrap().count(), 0);
}

#[test]
fn a_damaged_certificate_is_refused_with_the_cause() {
    let error = |bytes: &[u8]| certificate(bytes, "it").unwrap_err().to_string();
    let mut huge = vec![0x30, 12, 0x30, 10, 0x02, 0x88];
    huge.extend(u64::MAX.to_be_bytes());
    assert_eq!(error(&huge), format!("it is not valid, because {}", Defect::Length));
    assert_eq!(Summary::of(&huge), None);
    assert!(error(&[0x30, 0]).ends_with(&Defect::Structure.to_string()));
    assert!(error(b"-----BEGIN CERTIFICATE-----\nMIIB\n").ends_with(&Defect::Pem.to_string()));
}

#[test]
fn the_copy_of_the_key_is_removed_with_the_database() {
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::under(Some(root.path().into()));
    destroy_with_copy(&paths).unwrap();
    fs::create_dir_all(paths.qdevice_nssdb()).unwrap();
    fs::create_dir_all(paths.run_dir()).unwrap();
    fs::write(copy_file(&paths), "key").unwrap();
    destroy_with_copy(&paths).unwrap();
    assert!(!paths.qdevice_nssdb().exists() && !copy_file(&paths).exists());
}
