//! Secret parameter values that are stored outside the CIB.
//!
//! The CIB holds `lrm://` in place of the value. On each node, a root-only file holds the value,
//! and a second file holds its MD5 sum. `cibsecret` writes these files, and they are read when an
//! agent is started.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use md5::{Digest as _, Md5};

use crate::files::{self, FileOptions, Owner};

/// The placeholder in the CIB for a secret value.
pub const MARK: &str = "lrm://";

/// The suffix of the file that holds a value's MD5 sum.
pub const SIGNATURE: &str = ".sign";

/// The number of retries when a value does not match its checksum. The value may have been replaced
/// between reading the two files.
const READ_RETRIES: usize = 3;

/// An error while reading or storing a secret.
#[derive(Debug, thiserror::Error)]
pub enum SecretError {
    /// The secret does not exist on this node.
    #[error(
        "this node has no secret value for `{parameter}` of {resource} ({}); run 'cibsecret \
         sync' on a node that has it, or set it with 'cibsecret set {resource} {parameter} \
         VALUE'",
        path.display()
    )]
    Missing {
        resource: String,
        parameter: String,
        /// The expected path of the secret.
        path: PathBuf,
    },
    /// The value does not match its checksum.
    #[error(
        "`{}` does not match its MD5 in `{}{SIGNATURE}`; store it again with 'cibsecret set' or \
         'cibsecret sync'",
        path.display(),
        path.display()
    )]
    Mismatch { path: PathBuf },
    /// A resource or parameter name cannot be used as a file name.
    #[error("`{0}` is not a valid resource or parameter name")]
    Name(String),
    /// An I/O operation failed.
    #[error("`{}` can't be {verb}: {source}", path.display())]
    File {
        path: PathBuf,
        /// The failed operation: "read", "written" or "removed".
        verb: &'static str,
        source: io::Error,
    },
}

/// The secret values of a node.
#[derive(Clone, Debug)]
pub struct Secrets {
    directory: PathBuf,
}

impl Secrets {
    /// Creates a handle for the secrets in `directory`.
    pub fn below(directory: impl Into<PathBuf>) -> Self {
        Self { directory: directory.into() }
    }

    /// Returns the path of a secret's file.
    ///
    /// # Errors
    /// Returns an error if `resource` or `parameter` is not a safe file name.
    pub fn path(&self, resource: &str, parameter: &str) -> Result<PathBuf, SecretError> {
        for name in [resource, parameter] {
            if !is_valid_name(name) {
                return Err(SecretError::Name(name.to_owned()));
            }
        }
        Ok(self.directory.join(resource).join(parameter))
    }

    /// Reads a secret. A clone instance such as `A:0` without its own value falls back to the value
    /// of `A`.
    ///
    /// # Errors
    /// Returns an error if the secret is missing, unreadable, or does not match its checksum.
    pub fn read(&self, resource: &str, parameter: &str) -> Result<String, SecretError> {
        let mut own = self.read_own(resource, parameter);
        for _again in 0..READ_RETRIES {
            if !matches!(own, Err(SecretError::Mismatch { .. })) {
                break;
            }
            own = self.read_own(resource, parameter);
        }
        match (&own, resource.rsplit_once(':')) {
            (Err(SecretError::Missing { .. }), Some((base, _))) => self.read_own(base, parameter),
            _ => own,
        }
    }

    fn read_own(&self, resource: &str, parameter: &str) -> Result<String, SecretError> {
        let path = self.path(resource, parameter)?;
        let missing = |path: PathBuf| SecretError::Missing {
            resource: resource.to_owned(),
            parameter: parameter.to_owned(),
            path,
        };
        // Read the checksum file before the value. It lists the old and the new checksum while a
        // value is being replaced, and only the new one afterwards.
        let signature = text(&signature_of(&path))?.unwrap_or_default();
        let value = text(&path)?.ok_or_else(|| missing(path.clone()))?;
        let is_signed = |value: &str| signature.split_whitespace().any(|one| one == md5_hex(value));
        // Also try the value without trailing whitespace, because an editor or `echo` may have
        // appended a newline.
        let bare = value.trim_end();
        match (is_signed(&value), is_signed(bare)) {
            (true, _) => Ok(value),
            (false, true) => Ok(bare.to_owned()),
            (false, false) => Err(SecretError::Mismatch { path }),
        }
    }

    /// Stores a secret and its checksum.
    pub fn write(&self, resource: &str, parameter: &str, value: &str) -> Result<(), SecretError> {
        let path = self.path(resource, parameter)?;
        let failed = |source| SecretError::File { path: path.clone(), verb: "written", source };
        let directory = self.directory.join(resource);
        files::make_directory(&self.directory, 0o700, Owner::Writer).map_err(failed)?;
        files::make_directory(&directory, 0o700, Owner::Writer).map_err(failed)?;
        // List both the old and the new checksum while the value is replaced. An operation may read
        // the secret at any time and would fail on a mismatch.
        let (signature, new) = (signature_of(&path), md5_hex(value));
        let former = text(&signature)?.unwrap_or_default();
        put(&signature, format!("{new} {former}").trim_end()).map_err(failed)?;
        put(&path, value).map_err(failed)?;
        put(&signature, &new).map_err(failed)
    }

    /// Removes a secret. Returns `true` if it existed.
    pub fn remove(&self, resource: &str, parameter: &str) -> Result<bool, SecretError> {
        let path = self.path(resource, parameter)?;
        let mut was = false;
        for path in [signature_of(&path), path] {
            match fs::remove_file(&path) {
                Ok(()) => was = true,
                Err(error) if error.kind() == io::ErrorKind::NotFound => {}
                Err(source) => return Err(SecretError::File { path, verb: "removed", source }),
            }
        }
        // This removes the resource's directory only if it has no other secrets.
        let _others = fs::remove_dir(self.directory.join(resource));
        Ok(was)
    }

    /// Makes all secrets readable by root only.
    ///
    /// # Errors
    /// Returns the first I/O error, after processing the remaining files.
    pub fn restrict_to_root(&self) -> io::Result<()> {
        let mut outcome = files::restrict(&self.directory, 0o700, FileOptions::SECRET);
        for resource in names(&self.directory) {
            let directory = self.directory.join(resource);
            if fs::symlink_metadata(&directory).is_ok_and(|found| found.is_dir()) {
                outcome = outcome.and(files::restrict(&directory, 0o700, FileOptions::SECRET));
            }
        }
        outcome
    }

    /// Returns the resource and parameter names of all secrets, sorted.
    pub fn all(&self) -> Vec<(String, String)> {
        let mut found = Vec::new();
        for resource in names(&self.directory) {
            let parameters = names(&self.directory.join(&resource));
            let own = parameters.into_iter().filter(|name| is_valid_name(name));
            found.extend(own.map(|parameter| (resource.clone(), parameter)));
        }
        found
    }

    /// Replaces each `lrm://` placeholder with its secret. Returns `true` if there were any
    /// placeholders.
    ///
    /// # Errors
    /// Returns the first read error. The other placeholders are still replaced.
    pub fn fill<'a>(
        &self,
        resource: &str,
        parameters: impl Iterator<Item = (&'a String, &'a mut String)>,
    ) -> Result<bool, SecretError> {
        let mut any = false;
        let mut first_error = None;
        for (name, value) in parameters.filter(|(_, value)| *value == MARK) {
            any = true;
            match self.read(resource, name) {
                Ok(secret) => *value = secret,
                Err(error) => first_error = first_error.or(Some(error)),
            }
        }
        first_error.map_or(Ok(any), Err)
    }
}

/// Returns `true` if a resource or parameter name is safe to use as a file name.
pub fn is_valid_name(name: &str) -> bool {
    !name.is_empty()
        && !name.starts_with('.')
        && !name.contains(['/', '\0'])
        && !name.ends_with(SIGNATURE)
}

fn signature_of(path: &Path) -> PathBuf {
    let mut name = path.as_os_str().to_owned();
    name.push(SIGNATURE);
    name.into()
}

/// Returns the MD5 sum of a value in hexadecimal.
fn md5_hex(value: &str) -> String {
    Md5::digest(value.as_bytes()).iter().map(|byte| format!("{byte:02x}")).collect()
}

/// Reads a file, or returns `None` if it does not exist.
fn text(path: &Path) -> Result<Option<String>, SecretError> {
    match fs::read_to_string(path) {
        Ok(text) => Ok(Some(text)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
        Err(source) => Err(SecretError::File { path: path.to_owned(), verb: "read", source }),
    }
}

fn put(path: &Path, text: &str) -> io::Result<()> {
    files::replace(path, text.as_bytes(), FileOptions::SECRET)
}

fn names(directory: &Path) -> Vec<String> {
    let entries = fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names: Vec<String> =
        entries.filter_map(|entry| entry.file_name().into_string().ok()).collect();
    names.sort();
    names
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;
    use std::os::unix::fs::PermissionsExt as _;

    use super::{MARK, SecretError, Secrets};

    #[test]
    fn a_secret_is_readable_by_root_only_and_is_removed_completely() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path().join("secrets"));
        secrets.write("fence", "passwd", "a b").unwrap();
        assert_eq!(secrets.read("fence", "passwd").unwrap(), "a b");
        assert_eq!(secrets.all(), [("fence".to_owned(), "passwd".to_owned())]);
        let path = secrets.path("fence", "passwd").unwrap();
        assert_eq!(std::fs::metadata(&path).unwrap().permissions().mode() & 0o777, 0o600);
        let signature = std::fs::read_to_string(path.with_file_name("passwd.sign")).unwrap();
        assert_eq!(signature, "0cc9cd4dd26c5137b675a0d819cb9ab0");
        assert!(secrets.remove("fence", "passwd").unwrap());
        assert!(!secrets.remove("fence", "passwd").unwrap() && !path.parent().unwrap().exists());
    }

    #[test]
    fn a_secret_keeps_trailing_spaces_but_not_a_newline_added_by_an_editor() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("db", "passwd", "open sesame ").unwrap();
        assert_eq!(secrets.read("db", "passwd").unwrap(), "open sesame ");
        let path = secrets.path("db", "passwd").unwrap();
        secrets.write("db", "passwd", "x").unwrap();
        std::fs::write(&path, "x\n").unwrap();
        std::fs::write(path.with_file_name("passwd.sign"), format!("{}\n", super::md5_hex("x")))
            .unwrap();
        assert_eq!(secrets.read("db", "passwd").unwrap(), "x");
    }

    #[test]
    fn a_value_can_be_read_while_it_is_replaced() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("db", "passwd", "0").unwrap();
        let writer = secrets.clone();
        let writing = std::thread::spawn(move || {
            for round in 1..=50 {
                writer.write("db", "passwd", &round.to_string()).unwrap();
            }
        });
        while !writing.is_finished() {
            secrets.read("db", "passwd").unwrap();
        }
        writing.join().unwrap();
        let signature = directory.path().join("db/passwd.sign");
        assert_eq!(std::fs::read_to_string(signature).unwrap(), super::md5_hex("50"));
    }

    #[test]
    fn permissions_of_existing_secrets_are_restricted_to_root() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path().join("secrets"));
        secrets.restrict_to_root().unwrap();
        secrets.write("db", "passwd", "x").unwrap();
        let value = secrets.path("db", "passwd").unwrap();
        for path in [value.parent().unwrap(), &value] {
            std::fs::set_permissions(path, std::fs::Permissions::from_mode(0o755)).unwrap();
        }
        secrets.restrict_to_root().unwrap();
        let mode =
            |path: &std::path::Path| std::fs::metadata(path).unwrap().permissions().mode() & 0o777;
        assert_eq!((mode(value.parent().unwrap()), mode(&value)), (0o700, 0o600));
    }

    #[test]
    fn a_crash_during_a_write_leaves_a_readable_secret() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("db", "passwd", "old").unwrap();
        let signature = directory.path().join("db/passwd.sign");
        let both = format!("{} {}", super::md5_hex("new"), super::md5_hex("old"));
        std::fs::write(&signature, &both).unwrap();
        assert_eq!(secrets.read("db", "passwd").unwrap(), "old");
        std::fs::write(directory.path().join("db/passwd"), "new").unwrap();
        assert_eq!(secrets.read("db", "passwd").unwrap(), "new");
        secrets.write("db", "passwd", "newer").unwrap();
        assert_eq!(secrets.read("db", "passwd").unwrap(), "newer");
        assert_eq!(std::fs::read_to_string(&signature).unwrap(), super::md5_hex("newer"));
    }

    #[test]
    fn placeholders_are_replaced_and_missing_or_modified_secrets_are_reported() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("db", "passwd", "x").unwrap();
        let filled = |mark: &str| {
            let pairs = [("ip", "10.0.0.1"), (mark, MARK)];
            let mut all: BTreeMap<String, String> =
                pairs.map(|(name, value)| (name.to_owned(), value.to_owned())).into();
            secrets.fill("db:1", all.iter_mut()).map(|any| (any, all))
        };
        let (any, all) = filled("passwd").unwrap();
        assert!(any && all["passwd"] == "x" && all["ip"] == "10.0.0.1");
        let error = filled("user").unwrap_err().to_string();
        assert!(error.starts_with("this node has no secret value for `user` of db ("), "{error}");
        std::fs::write(directory.path().join("db/passwd"), "y").unwrap();
        assert!(matches!(filled("passwd"), Err(SecretError::Mismatch { .. })));
    }

    #[test]
    fn a_missing_secret_does_not_prevent_filling_in_the_others() {
        let directory = tempfile::tempdir().unwrap();
        let secrets = Secrets::below(directory.path());
        secrets.write("db", "passwd", "x").unwrap();
        let mut all: BTreeMap<String, String> =
            ["alias", "passwd", "user"].map(|name| (name.to_owned(), MARK.to_owned())).into();
        let error = secrets.fill("db", all.iter_mut()).unwrap_err();
        assert!(matches!(error, SecretError::Missing { parameter, .. } if parameter == "alias"));
        assert_eq!(all["passwd"], "x");
    }

    #[test]
    fn no_name_leads_out_of_the_directory() {
        let secrets = Secrets::below("/nowhere");
        for (resource, parameter) in
            [("..", "a"), ("a", "../b"), ("a/b", "c"), ("", "a"), ("a", "b.sign")]
        {
            assert!(secrets.path(resource, parameter).is_err(), "{resource} {parameter}");
        }
    }
}
