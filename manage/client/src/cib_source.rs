//! Access to the CIB in a file (`CIB_file`), a shadow copy (`CIB_shadow`) or the live cluster.

use std::env;
use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

use cib::Element;
use cib::acl::Permissions;
use cib::edit::{self, EditError, Request};
use model::ticket::TicketEdit;
use model::{ExitCode, WallTime};

use crate::replace::rewrite;
use crate::users;

/// The file name that stands for standard input.
const STDIN: &str = "-";

/// An error from reading or changing the CIB.
#[derive(Debug, thiserror::Error)]
pub enum SourceError {
    /// The cluster is not running on this node.
    #[error(
        "the cluster is not running on this node; {}, or name a file with CIB_file",
        crate::hosts::how_to_start()
    )]
    NotConnected,
    /// A file cannot be read or written.
    #[error("`{}` can't be {verb}", path.display())]
    File {
        path: PathBuf,
        /// The failed operation, either "read" or "written".
        verb: &'static str,
        #[source]
        source: std::io::Error,
    },
    /// A file is not well-formed XML.
    #[error("`{}` is not a CIB", path.display())]
    NotXml {
        path: PathBuf,
        #[source]
        source: cib::ParseError,
    },
    /// A file's root element is not `<cib>`.
    #[error("`{}` is not a CIB: its root element is <{name}>, not <cib>", path.display())]
    NotWhole {
        path: PathBuf,
        /// The name of the root element.
        name: String,
    },
    /// The shadow copy named by `CIB_shadow` does not exist.
    #[error("there is no shadow copy `{name}`; `crm_shadow --create {name}` creates one")]
    NoShadow { name: String },
    /// The requested CIB change was rejected.
    #[error(transparent)]
    Refused(#[from] EditError),
    /// The cluster returned an error.
    #[error("{message}")]
    Cluster {
        /// The exit status for this error.
        code: ExitCode,
        message: String,
    },
}

impl SourceError {
    /// Returns the exit status that command-line tools use for this error.
    pub fn code(&self) -> ExitCode {
        match self {
            Self::NotConnected => ExitCode::Disconnect,
            Self::NoShadow { .. } => ExitCode::NoSuch,
            Self::File { source, .. } => match source.kind() {
                std::io::ErrorKind::NotFound => ExitCode::NoSuch,
                std::io::ErrorKind::PermissionDenied => ExitCode::InsufficientPriv,
                _ => ExitCode::IoErr,
            },
            Self::NotXml { .. } | Self::NotWhole { .. } => ExitCode::Config,
            Self::Refused(error) => error.code,
            Self::Cluster { code, .. } => *code,
        }
    }

    /// Returns the error with its causes in one line.
    pub fn chain(&self) -> String {
        model::with_causes(self)
    }
}

/// Access to the CIB of the live cluster.
pub trait Cluster {
    /// Returns the CIB, or only the named section.
    ///
    /// # Errors
    /// Returns an error if the cluster is unreachable or rejects the request.
    fn query(&mut self, section: Option<&str>) -> Result<Element, SourceError>;

    /// Returns the CIB without waiting for this node to write pending changes to disk. The result
    /// may lack the latest configuration changes.
    ///
    /// # Errors
    /// Returns an error if the cluster is unreachable or rejects the request.
    fn query_at_once(&mut self) -> Result<Element, SourceError> {
        self.query(None)
    }

    /// Changes the CIB and waits until the change is committed.
    ///
    /// # Errors
    /// Returns an error if the cluster is unreachable or rejects the request.
    fn change(&mut self, request: &Request) -> Result<(), SourceError>;

    /// Changes a ticket. Returns a warning if a revocation has reached only some nodes.
    ///
    /// # Errors
    /// Returns an error if the cluster is unreachable or rejects the request.
    fn change_ticket(&mut self, edit: &TicketEdit) -> Result<Option<String>, SourceError>;
}

/// Connects to the live cluster.
///
/// # Errors
/// Returns an error if the cluster is not running on this node.
pub fn connect() -> Result<Box<dyn Cluster>, SourceError> {
    connect_as(None)
}

/// Connects to the live cluster on behalf of `user`, who overrides `CIB_user`.
fn connect_as(user: Option<&str>) -> Result<Box<dyn Cluster>, SourceError> {
    let tool = env::args_os().next().unwrap_or_default();
    let tool = Path::new(&tool).file_name().unwrap_or_default().to_string_lossy().into_owned();
    let mut endpoint = crate::live::Endpoint::from_environment(&tool);
    if let Some(user) = user {
        endpoint = endpoint.with_user(user);
    }
    Ok(Box::new(endpoint.connect()?))
}

/// The location of the CIB.
pub enum CibSource {
    File(PathBuf),
    /// A shadow copy of the CIB, as created by `crm_shadow`.
    Shadow {
        /// The name in `CIB_shadow`.
        name: String,
        path: PathBuf,
    },
    /// The live cluster, accessed through the local node.
    Live(Box<dyn Cluster>),
}

impl std::fmt::Debug for CibSource {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::File(path) => f.debug_tuple("File").field(path).finish(),
            Self::Shadow { name, path } => {
                f.debug_struct("Shadow").field("name", name).field("path", path).finish()
            }
            Self::Live(_) => f.write_str("Live"),
        }
    }
}

impl CibSource {
    /// Opens `CIB_shadow` if it is set, otherwise `CIB_file`, otherwise the live cluster.
    ///
    /// # Errors
    /// Returns an error if the shadow copy does not exist or the cluster is not running.
    pub fn open() -> Result<Self, SourceError> {
        Self::open_as(None)
    }

    /// Like [`Self::open`], but connects to the live cluster on behalf of `user`.
    ///
    /// # Errors
    /// Returns an error if the shadow copy does not exist or the cluster is not running.
    pub fn open_as(user: Option<&str>) -> Result<Self, SourceError> {
        match Self::offline()? {
            Some(source) => Ok(source),
            None => connect_as(user).map(Self::Live),
        }
    }

    /// Opens `file`, the value of a tool's `--xml-file` option. Without a file, behaves like
    /// [`Self::open`].
    pub fn open_named(file: Option<&str>) -> Result<Self, SourceError> {
        file.map_or_else(Self::open, |file| Ok(Self::File(file.into())))
    }

    /// Opens `CIB_shadow` or `CIB_file`. Returns `None` if neither is set.
    ///
    /// # Errors
    /// Returns an error if the shadow copy does not exist.
    pub fn offline() -> Result<Option<Self>, SourceError> {
        let set = |name| env::var_os(name).filter(|value| !value.is_empty());
        if let Some(name) = set("CIB_shadow") {
            let name = name.to_string_lossy().into_owned();
            let path = shadow_path(&name);
            if !path.exists() {
                return Err(SourceError::NoShadow { name });
            }
            return Ok(Some(Self::Shadow { name, path }));
        }
        Ok(set("CIB_file").map(|path| Self::File(path.into())))
    }

    /// Returns `true` if the source is the live cluster.
    pub fn is_live(&self) -> bool {
        matches!(self, Self::Live(_))
    }

    /// Reads the part of the CIB that the user in `CIB_user` may read.
    pub fn query(&mut self) -> Result<Element, SourceError> {
        self.query_as(users::acting().as_deref())
    }

    /// Reads the CIB. If the source is a file or a shadow copy, its access lists apply to `user`.
    /// The live cluster applies its access lists to the user of the connection.
    ///
    /// # Errors
    /// Returns an error if the CIB cannot be read, or if the user may read nothing.
    pub fn query_as(&mut self, user: Option<&str>) -> Result<Element, SourceError> {
        match self {
            Self::File(path) | Self::Shadow { path, .. } => readable(read_with_status(path)?, user),
            Self::Live(cluster) => cluster.query(None),
        }
    }

    /// Changes the CIB and returns the new CIB.
    ///
    /// # Errors
    /// Returns an error if the change is rejected or cannot be stored, or if the new CIB cannot be
    /// read.
    pub fn change(&mut self, request: &Request) -> Result<Element, SourceError> {
        match self {
            Self::File(path) | Self::Shadow { path, .. } => {
                change_file(path, users::acting().as_deref(), request)
            }
            Self::Live(cluster) => {
                cluster.change(request)?;
                cluster.query(None)
            }
        }
    }

    /// Changes a ticket in one step. Returns a warning if a revocation has reached only some nodes.
    /// `now` is the time of a grant in a file.
    ///
    /// # Errors
    /// Returns an error if the change is invalid or rejected, or cannot be stored.
    pub fn change_ticket(
        &mut self,
        edit: &TicketEdit,
        now: WallTime,
    ) -> Result<Option<String>, SourceError> {
        if let Self::Live(cluster) = self {
            return cluster.change_ticket(edit);
        }
        let invalid = |message: String| EditError { code: ExitCode::Usage, message };
        edit.validate().map_err(|error| invalid(error.to_string()))?;
        let mut document = self.query()?;
        cib::tickets::apply(&mut document, edit, now);
        let xml = document.child_or_insert("status").clone();
        let target = edit::Target::Section("status".to_owned());
        self.send(&Request::Replace { target, xml }).map(|()| None)
    }

    /// Like [`Self::change`], but does not fetch the new CIB.
    pub fn send(&mut self, request: &Request) -> Result<(), SourceError> {
        self.send_as(users::acting().as_deref(), request)
    }

    /// Like [`Self::send`], with the same meaning of `user` as in [`Self::query_as`].
    ///
    /// # Errors
    /// Returns an error if the change is rejected or cannot be stored.
    pub fn send_as(&mut self, user: Option<&str>, request: &Request) -> Result<(), SourceError> {
        match self {
            Self::Live(cluster) => cluster.change(request),
            Self::File(path) | Self::Shadow { path, .. } => {
                change_file(path, user, request).map(|_| ())
            }
        }
    }
}

/// Returns the part of a CIB that its access lists let `user` read.
fn readable(document: Element, user: Option<&str>) -> Result<Element, SourceError> {
    let permissions = users::permissions(user, &document);
    let Permissions::Listed { user, .. } = &permissions else { return Ok(document) };
    permissions.readable(&document).ok_or_else(|| {
        SourceError::Refused(EditError {
            code: ExitCode::InsufficientPriv,
            message: format!("the access lists do not let user `{user}` read the configuration"),
        })
    })
}

/// Changes the CIB in a file if its access lists allow `user` to, and returns the new CIB.
fn change_file(path: &Path, user: Option<&str>, request: &Request) -> Result<Element, SourceError> {
    let old = read_with_status(path)?;
    let new = with_status(users::permissions(user, &old).apply(&old, request)?);
    if new == old {
        return Ok(new);
    }
    if path == Path::new(STDIN) {
        return Err(SourceError::Refused(EditError {
            code: ExitCode::Usage,
            message: "a CIB from standard input cannot be changed; name a file".to_owned(),
        }));
    }
    write(path, &new)?;
    Ok(new)
}

/// Returns the directory of shadow copies. `CIB_shadow_dir` overrides the default, which is the
/// cluster's CIB directory for root and hacluster, and `~/.cib` for other users.
pub fn shadow_directory() -> PathBuf {
    if let Some(directory) = env::var_os("CIB_shadow_dir").filter(|value| !value.is_empty()) {
        return directory.into();
    }
    let user = nix::unistd::User::from_uid(nix::unistd::geteuid()).ok().flatten();
    match user {
        Some(user) if user.uid.is_root() || user.name == "hacluster" => {
            PathBuf::from("/var/lib/pacemaker/cib")
        }
        Some(user) => user.dir.join(".cib"),
        None => env::temp_dir(),
    }
}

/// Returns the file of a shadow copy.
pub fn shadow_path(name: &str) -> PathBuf {
    shadow_directory().join(format!("shadow.{name}"))
}

/// The maximum input size, which limits memory use. It is eight times the size that a cluster
/// accepts.
const MEGABYTES_MAX: u64 = 128;
const BYTES_MAX: u64 = MEGABYTES_MAX << 20;

/// Reads and parses XML from a file or pipe, which may be compressed with bzip2 or xz.
pub fn read(path: &Path) -> Result<Element, SourceError> {
    let text = read_text(path)?;
    cib::parse(&text).map_err(|source| SourceError::NotXml { path: path.to_owned(), source })
}

/// Like [`read`], but requires a complete CIB.
///
/// A fragment would look like a cluster without nodes or resources, and changes to it would have no
/// effect.
pub fn read_cib(path: &Path) -> Result<Element, SourceError> {
    require_cib(path, read(path)?)
}

fn require_cib(path: &Path, document: Element) -> Result<Element, SourceError> {
    if document.name() == "cib" {
        return Ok(document);
    }
    Err(SourceError::NotWhole { path: path.to_owned(), name: document.name().to_owned() })
}

/// Reads a CIB and adds an empty status section if there is none. A node's on-disk CIB, for
/// example, has no status section.
fn read_with_status(path: &Path) -> Result<Element, SourceError> {
    if path != Path::new(STDIN) {
        return read_cib(path).map(with_status);
    }
    let fail = |source| SourceError::File { path: path.to_owned(), verb: "read", source };
    let document = cib::parse(cached_stdin().map_err(fail)?)
        .map_err(|source| SourceError::NotXml { path: path.to_owned(), source })?;
    require_cib(path, document).map(with_status)
}

/// Returns the text of standard input, which a tool may need for more than one query.
fn cached_stdin() -> std::io::Result<&'static str> {
    static TEXT: OnceLock<String> = OnceLock::new();
    if let Some(text) = TEXT.get() {
        return Ok(text.as_str());
    }
    let text = read_stdin()?;
    Ok(TEXT.get_or_init(|| text).as_str())
}

fn with_status(document: Element) -> Element {
    match document.child("status") {
        None => document.with_child(Element::new("status")),
        Some(_) => document,
    }
}

/// Reads a file, decompresses it if necessary, and decodes it as XML text.
pub fn read_text(path: &Path) -> Result<String, SourceError> {
    let fail = |source| SourceError::File { path: path.to_owned(), verb: "read", source };
    let file = fs::File::open(path).map_err(fail)?;
    // Use the file's length only as a hint, because a pipe has none and a file may grow.
    let length = file.metadata().map_or(0, |about| about.len());
    if length > BYTES_MAX {
        return Err(fail(too_large()));
    }
    let length = usize::try_from(length).map_or(0, |length| length + 1);
    // Allocate and free a dummy block, so that the real buffer comes from the heap. glibc uses
    // `mmap` for a large block, but after freeing one it takes the next of that size from the heap.
    // Parsing and scheduling can later reuse those pages, which saves about a tenth of the
    // scheduling time.
    drop(std::hint::black_box(Vec::<u8>::with_capacity(length)));
    let mut bytes = Vec::with_capacity(length);
    read_all(file, &mut bytes).map_err(fail)?;
    text_of(bytes).map_err(fail)
}

/// Like [`read_text`], but reads from stdin.
pub fn read_stdin() -> std::io::Result<String> {
    let mut bytes = Vec::new();
    read_all(std::io::stdin().lock(), &mut bytes)?;
    text_of(bytes)
}

/// Decompresses bzip2 or xz data if necessary, and decodes the text.
fn text_of(mut bytes: Vec<u8>) -> std::io::Result<String> {
    if bytes.starts_with(b"BZh") {
        bytes = decompress(bzip2::read::MultiBzDecoder::new(bytes.as_slice()))?;
    } else if bytes.starts_with(b"\xfd7zXZ\0") {
        bytes = decompress(lzma_rust2::XzReader::new(bytes.as_slice(), true))?;
    } else if bytes.starts_with(b"\x1f\x8b") {
        let text = "it is compressed with gzip; decompress it with `gunzip`";
        return Err(std::io::Error::new(std::io::ErrorKind::InvalidData, text));
    }
    cib::decode(bytes).map_err(|error| std::io::Error::new(std::io::ErrorKind::InvalidData, error))
}

fn decompress(packed: impl std::io::Read) -> std::io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    read_all(packed, &mut bytes)?;
    Ok(bytes)
}

/// Reads `source` to the end. Returns an error for oversized input instead of truncating it.
fn read_all(source: impl std::io::Read, bytes: &mut Vec<u8>) -> std::io::Result<()> {
    source.take(BYTES_MAX + 1).read_to_end(bytes)?;
    if bytes.len() as u64 > BYTES_MAX { Err(too_large()) } else { Ok(()) }
}

fn too_large() -> std::io::Error {
    std::io::Error::other(format!("it is larger than {MEGABYTES_MAX} MB"))
}

/// Overwrites a file with the CIB in place, so that its links, owner and mode are kept.
///
/// # Errors
/// Returns an error if the file cannot be written. The old content is then kept.
pub fn write(path: &Path, document: &Element) -> Result<(), SourceError> {
    let fail = |source| SourceError::File { path: path.to_owned(), verb: "written", source };
    rewrite(path, document.to_xml().as_bytes()).map_err(fail)
}

#[cfg(test)]
mod tests {
    #[test]
    fn oversized_input_is_refused_instead_of_truncated() {
        let mut bytes = Vec::new();
        let error = super::read_all(std::io::repeat(b' '), &mut bytes).unwrap_err();
        assert_eq!(error.to_string(), "it is larger than 128 MB");
        let packed = tempfile::NamedTempFile::new().unwrap();
        packed.as_file().set_len(super::BYTES_MAX + 1).unwrap();
        let error = super::read_text(packed.path()).unwrap_err();
        assert!(error.chain().ends_with("it is larger than 128 MB"), "{}", error.chain());
    }

    use cib::edit::{Request, Target};
    use model::ExitCode;

    use super::CibSource;

    #[test]
    fn a_file_is_changed_in_one_step_or_not_at_all() {
        let directory = std::env::temp_dir().join(format!("systole-source-{}", std::process::id()));
        std::fs::create_dir_all(&directory).unwrap();
        let path = directory.join("cib.xml");
        super::write(&path, &cib::edit::empty()).unwrap();
        let mut source = CibSource::File(path.clone());
        let create = Request::Create {
            target: Target::Section("resources".into()),
            xml: cib::parse(
                "<primitive id=\"A\" class=\"ocf\" provider=\"heartbeat\" type=\"Dummy\"/>",
            )
            .unwrap(),
        };
        let new = source.change(&create).unwrap();
        assert!(new.find_id("A").is_some());
        assert_eq!(source.query().unwrap(), new);
        let before = std::fs::read(&path).unwrap();
        assert_eq!(source.change(&create).unwrap_err().code(), ExitCode::Exists);
        assert_eq!(std::fs::read(&path).unwrap(), before);
        // Check that a missing status section is added, because a node's on-disk CIB has none.
        std::fs::write(&path, "<cib epoch=\"1\"><configuration/></cib>").unwrap();
        assert!(source.query().unwrap().child("status").is_some());
        assert_eq!(std::fs::read_dir(&directory).unwrap().count(), 1);
        std::fs::remove_dir_all(&directory).unwrap();
    }

    /// `<cib/>`, compressed with xz.
    const PACKED: [u8; 60] = [
        0xfd, 0x37, 0x7a, 0x58, 0x5a, 0x00, 0x00, 0x01, 0x69, 0x22, 0xde, 0x36, 0x02, 0x00, 0x21,
        0x01, 0x1c, 0x00, 0x00, 0x00, 0x10, 0xcf, 0x58, 0xcc, 0x01, 0x00, 0x06, 0x3c, 0x63, 0x69,
        0x62, 0x2f, 0x3e, 0x0a, 0x00, 0x00, 0xa6, 0xb4, 0xc3, 0xeb, 0x00, 0x01, 0x1b, 0x07, 0x12,
        0xeb, 0xd4, 0x17, 0x90, 0x42, 0x99, 0x0d, 0x01, 0x00, 0x00, 0x00, 0x00, 0x01, 0x59, 0x5a,
    ];

    #[test]
    fn xz_input_is_decompressed_and_damaged_input_is_refused() {
        assert_eq!(super::text_of(PACKED.to_vec()).unwrap(), "<cib/>\n");
        assert!(super::text_of(PACKED[..40].to_vec()).is_err());
        let error = super::text_of(b"\x1f\x8b".to_vec()).unwrap_err();
        assert!(error.to_string().contains("gunzip"));
    }

    #[test]
    fn the_error_for_a_missing_file_names_the_file() {
        let mut source = CibSource::File("/nonexistent/cib.xml".into());
        let error = source.query().unwrap_err();
        assert_eq!(error.code(), ExitCode::NoSuch);
        assert!(error.chain().starts_with("`/nonexistent/cib.xml` can't be read: "));
    }
}
