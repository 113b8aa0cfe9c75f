//! The node's certificate and key for the quorum device.
//!
//! They are kept in the NSS database of corosync-qdevice, so a cluster can move over from Pacemaker
//! and back without new certificates. NSS's own tools read and write the database. All functions
//! block, and `db` is the directory of the database.

mod asn1;
mod error;
mod export;
mod pkcs12;
mod tools;
mod x509;

use std::fs::{self, Permissions};
use std::io::{self, Write as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use exec::files::{self, FileOptions, Owner};
use model::{Paths, WallTime};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::{self, PemObject as _};
use rustls::sign::CertifiedKey;

use self::error::NODE_NICKNAME;
pub use self::error::{CertificateError, Defect};
use self::export::Export;
pub use self::tools::check_tools;
use self::tools::{PASSWORD_FILE, Tool};
pub(crate) use self::x509::Summary;

/// The nicknames that corosync-qdevice uses.
const CA_NICKNAME: &str = "QNet CA";

/// The file in which corosync-qdevice-net-certutil keeps the certificate with its key.
pub const PKCS12_FILE: &str = "qdevice-net-node.p12";

/// The files that hold the certificates and the keys, in the current and the old format.
const CERTIFICATE_FILES: [&str; 2] = ["cert9.db", "cert8.db"];
const KEY_FILES: [&str; 2] = ["key4.db", "key3.db"];

fn at(path: &Path) -> impl Fn(io::Error) -> CertificateError {
    move |error| CertificateError::Io { path: path.to_owned(), error }
}

/// The contents of a database.
#[derive(Clone, Debug)]
pub struct Credentials {
    pub(crate) authorities: Vec<CertificateDer<'static>>,
    pub(crate) identity: Option<Arc<CertifiedKey>>,
}

impl Credentials {
    /// Returns the cluster that the node's certificate is made for, or `None` without a
    /// certificate.
    pub fn cluster_name(&self) -> Option<String> {
        Summary::of(self.identity.as_ref()?.cert.first()?)?.common_name
    }

    /// Returns the time at which the first of the certificates expires.
    pub fn expires(&self) -> Option<WallTime> {
        let own = self.identity.iter().flat_map(|identity| &identity.cert);
        self.authorities.iter().chain(own).filter_map(|der| Some(Summary::of(der)?.not_after)).min()
    }
}

/// Returns `true` if `db` contains a database.
pub fn is_initialized(db: &Path) -> bool {
    CERTIFICATE_FILES.iter().any(|name| db.join(name).exists())
}

fn require_database(db: &Path) -> Result<(), CertificateError> {
    if is_initialized(db) {
        Ok(())
    } else {
        Err(CertificateError::NotInitialized { db: db.into() })
    }
}

/// Returns a hash that changes whenever the contents of the database do.
pub(crate) fn fingerprint(db: &Path) -> Vec<u8> {
    let mut hash = ring::digest::Context::new(&ring::digest::SHA256);
    for name in CERTIFICATE_FILES.iter().chain(&KEY_FILES).chain(&[PASSWORD_FILE]) {
        hash.update(&fs::read(db.join(name)).unwrap_or_default());
    }
    hash.finish().as_ref().to_vec()
}

/// Returns the first certificate in `bytes`, which are DER, or text that contains PEM.
fn certificate(bytes: &[u8], what: &'static str) -> Result<Vec<u8>, CertificateError> {
    let text = bytes.strip_prefix("\u{feff}".as_bytes()).unwrap_or(bytes);
    let invalid = |defect: Defect| CertificateError::Invalid { what, defect };
    let der = match CertificateDer::from_pem_slice(text) {
        Ok(der) => der.to_vec(),
        Err(pem::Error::NoItemsFound) => bytes.to_vec(),
        Err(_) => return Err(invalid(Defect::Pem)),
    };
    Summary::parse(&der).map_err(invalid)?;
    Ok(der)
}

/// Replaces the database by a new one that trusts `ca`. After an error, the old one is unchanged.
pub fn initialize(db: &Path, ca: &[u8]) -> Result<(), CertificateError> {
    let ca = certificate(ca, "the CA certificate")?;
    let parent = db.parent().unwrap_or(Path::new("/"));
    files::make_directory(parent, 0o755, Owner::Writer).map_err(at(parent))?;
    let mut builder = tempfile::Builder::new();
    let builder = builder.prefix(".nssdb").permissions(Permissions::from_mode(0o700));
    let staging = builder.tempdir_in(parent).map_err(at(parent))?;
    let new = staging.path();
    files::replace(&new.join(PASSWORD_FILE), b"", FileOptions::SECRET).map_err(at(new))?;
    Tool::certutil(new).args(["-N"]).run()?;
    let file = private_file(new, &ca)?;
    Tool::certutil(new)
        .args(["-A", "-n", CA_NICKNAME, "-t", "CT,c,c", "-i"])
        .path(file.path())
        .run()?;
    drop(file);
    // After an exchange, dropping `staging` removes the old database.
    let (cwd, exchange) = (rustix::fs::CWD, rustix::fs::RenameFlags::EXCHANGE);
    if rustix::fs::renameat_with(cwd, new, cwd, db, exchange).is_err() {
        destroy(db)?;
        fs::rename(new, db).map_err(at(db))?;
    }
    files::sync_directory(parent).map_err(at(parent))
}

/// Returns a file in `db` that only its owner can read, and that is removed when it is dropped.
fn private_file(db: &Path, bytes: &[u8]) -> Result<tempfile::NamedTempFile, CertificateError> {
    let mut file = tempfile::NamedTempFile::new_in(db).map_err(at(db))?;
    file.write_all(bytes).and_then(|()| file.as_file().sync_all()).map_err(at(db))?;
    Ok(file)
}

/// Generates a key in the database, and returns the request for its certificate as DER.
pub fn request(db: &Path, cluster: &str) -> Result<Vec<u8>, CertificateError> {
    require_database(db)?;
    // certutil insists on a file with additional entropy.
    let noise = private_file(db, &exec::random_id().map_err(at(db))?.to_be_bytes())?;
    let subject = format!("CN=\"{}\"", cluster.replace('\\', "\\\\").replace('"', "\\\""));
    let certutil = Tool::certutil(db).args(["-R", "-g", "2048", "-s", &subject, "-z"]);
    Ok(certutil.path(noise.path()).run()?.stdout)
}

/// Stores the certificate that the device has signed for [`request`]. Returns the certificate with
/// its key as PKCS#12, for [`import`] on the other nodes.
pub fn join(db: &Path, signed: &[u8]) -> Result<Vec<u8>, CertificateError> {
    require_database(db)?;
    let file = private_file(db, &certificate(signed, "the signed certificate")?)?;
    let add = Tool::certutil(db).args(["-A", "-n", NODE_NICKNAME, "-t", "u,u,u", "-i"]);
    add.path(file.path()).run()?;
    let pkcs12 = export_identity(db, &["-W", ""])?;
    files::replace(&db.join(PKCS12_FILE), &pkcs12, FileOptions::SECRET).map_err(at(db))?;
    Ok(pkcs12)
}

/// Stores a certificate with its key, given as PKCS#12 with an empty password.
pub fn import(db: &Path, pkcs12: &[u8]) -> Result<(), CertificateError> {
    require_database(db)?;
    let file = private_file(db, pkcs12)?;
    Tool::pk12util(db).args(["-W", "", "-i"]).path(file.path()).run()?;
    file.persist(db.join(PKCS12_FILE)).map_err(|failed| at(db)(failed.error))?;
    files::sync_directory(db).map_err(at(db))
}

/// Returns the CA certificate for [`initialize`] and the PKCS#12 for [`import`].
pub fn export(db: &Path) -> Result<(Vec<u8>, Vec<u8>), CertificateError> {
    let ca = authorities(db, &nicknames(db)?)?;
    Ok((ca, export_identity(db, &["-W", ""])?))
}

/// Removes the database, if there is one.
pub fn destroy(db: &Path) -> Result<(), CertificateError> {
    match fs::remove_dir_all(db) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(at(db)(error)),
        _ => Ok(()),
    }
}

/// Reads the trusted CA certificates, and the node's certificate and key if it has them.
pub fn load(db: &Path) -> Result<Credentials, CertificateError> {
    Export::of(db)?.credentials()
}

/// Returns the file in which the node daemon keeps its copy of the certificates and the key.
pub fn copy_file(paths: &Paths) -> PathBuf {
    paths.run_dir().join("qdevice-credentials")
}

/// Removes the node's database and the node daemon's copy of the key, if they exist.
pub fn destroy_with_copy(paths: &Paths) -> Result<(), CertificateError> {
    destroy(&paths.qdevice_nssdb())?;
    let copy = copy_file(paths);
    match fs::remove_file(&copy) {
        Err(error) if error.kind() != io::ErrorKind::NotFound => Err(at(&copy)(error)),
        _ => Ok(()),
    }
}

/// Like [`load`], but reads the file `copy` if it was made from the same contents, and writes it
/// otherwise. An export takes seconds, which a watchdog may not allow a daemon that restarts.
pub(crate) fn load_with_copy(db: &Path, copy: &Path) -> Result<Credentials, CertificateError> {
    let fingerprint = fingerprint(db);
    let saved = fs::read(copy).ok().and_then(|bytes| Export::decode(&bytes, &fingerprint));
    if let Some(credentials) = saved.and_then(|export| export.credentials().ok()) {
        return Ok(credentials);
    }
    let _was_absent = fs::remove_file(copy);
    let export = Export::of(db)?;
    // Without the copy, the next daemon exports the key again.
    let _saved = files::replace(copy, &export.encode(&fingerprint), FileOptions::RUNTIME);
    export.credentials()
}

/// Returns the nickname of each certificate with its trust flags for TLS.
fn nicknames(db: &Path) -> Result<Vec<(String, String)>, CertificateError> {
    require_database(db)?;
    let listing = Tool::certutil(db).args(["-L"]).run()?.stdout;
    let entry = |line: &str| {
        let (nickname, trust) = line.trim_end().rsplit_once(' ')?;
        let (tls, _) = trust.split_once(',')?;
        Some((nickname.trim().to_owned(), tls.to_owned())).filter(|(name, _)| !name.is_empty())
    };
    Ok(String::from_utf8_lossy(&listing).lines().filter_map(entry).collect())
}

fn has_identity(nicknames: &[(String, String)]) -> bool {
    nicknames.iter().any(|(name, trust)| name == NODE_NICKNAME && trust.contains('u'))
}

/// Returns the certificates that are trusted to sign server certificates, as PEM.
fn authorities(db: &Path, nicknames: &[(String, String)]) -> Result<Vec<u8>, CertificateError> {
    let mut pem = Vec::new();
    for (name, _) in nicknames.iter().filter(|(_, trust)| trust.contains('C')) {
        pem.extend(Tool::certutil(db).args(["-L", "-a", "-n", name]).run()?.stdout);
    }
    if pem.is_empty() { Err(CertificateError::NoAuthority { db: db.into() }) } else { Ok(pem) }
}

/// Returns the node's certificate and key as PKCS#12. The key passes through a pipe, not a file.
fn export_identity(db: &Path, options: &[&str]) -> Result<Vec<u8>, CertificateError> {
    if !has_identity(&nicknames(db)?) {
        return Err(CertificateError::NoIdentity { db: db.into() });
    }
    // pk12util writes its report to stdout.
    let export = Tool::pk12util(db).args(["-n", NODE_NICKNAME, "-o", "/proc/self/fd/2"]);
    Ok(export.args(options.iter().copied()).run()?.stderr)
}

#[cfg(test)]
mod tests;
