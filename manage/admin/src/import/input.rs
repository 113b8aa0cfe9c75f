//! Reads the files to import, including the files and scripts that they refer to.

use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::net::ToSocketAddrs as _;
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use import::{BYTES_MAX, FILES_MAX, Facts, Source};

use super::error::ImportError;

/// Heartbeat's configuration directory.
const HEARTBEAT: &str = "/etc/ha.d";

/// The files to import, and the addresses of their nodes.
///
/// Each method that adds files fails if their total size or number exceeds the limit.
#[derive(Clone, Debug, Default)]
pub struct ImportInput {
    sources: Vec<Source>,
    bytes: usize,
    facts: Facts,
    /// `true` if commands also hide the parameters that only an agent's metadata marks as secret.
    pub(crate) hides_private: bool,
}

impl ImportInput {
    /// Reads a file of this host, or the well-known configuration files in a directory.
    ///
    /// `node` is the node that the file comes from, if each node has its own file.
    pub fn add_path(&mut self, path: &str, node: Option<&str>) -> Result<(), ImportError> {
        files_of(path).iter().try_for_each(|name| self.add_file(name, node))
    }

    /// Adds a file to import, with its content from `reader`. `name` is used in messages and to
    /// detect the file's format.
    pub fn add_text(
        &mut self,
        name: &str,
        node: Option<&str>,
        reader: impl Read,
    ) -> Result<(), ImportError> {
        let name = name.to_owned();
        match read_limited(reader) {
            Ok(bytes) => self.push(Source { name, node: node.map(str::to_owned), bytes }),
            Err(source) => Err(ImportError::Read { name, source }),
        }
    }

    /// Records that an IP address belongs to `node`, and resolves the node's name. `address` must
    /// be spelled as in the imported files.
    pub fn add_address(&mut self, node: &str, address: &str) {
        self.facts.names.insert(address.to_owned(), node.to_owned());
        self.facts.resolved.entry(node.to_owned()).or_insert_with(|| resolve(node));
    }

    /// Reads the included files and the scripts that the imported files refer to, if this host has
    /// them.
    ///
    /// The input decides which paths are read, and the import's messages quote their content. Call
    /// this only for input from a user who may read this host's files.
    pub fn add_referenced_files(&mut self) -> Result<(), ImportError> {
        find_heartbeat_scripts(&self.sources, &mut self.facts);
        self.add_included()?;
        self.add_scripts()
    }

    pub(super) fn sources(&self) -> &[Source] {
        &self.sources
    }

    pub(super) fn facts(&self) -> &Facts {
        &self.facts
    }

    fn add_file(&mut self, name: &str, node: Option<&str>) -> Result<(), ImportError> {
        let file = File::open(name)
            .map_err(|source| ImportError::Read { name: name.to_owned(), source })?;
        self.add_text(name, node, file)
    }

    fn push(&mut self, source: Source) -> Result<(), ImportError> {
        if self.bytes + source.bytes.len() > BYTES_MAX {
            return Err(ImportError::TooLarge { name: source.name });
        }
        if self.sources.len() == FILES_MAX {
            return Err(ImportError::TooManyFiles { name: source.name });
        }
        self.bytes += source.bytes.len();
        self.sources.push(source);
        Ok(())
    }

    /// Recursively reads the files named in include directives, skipping those that do not exist on
    /// this host.
    fn add_included(&mut self) -> Result<(), ImportError> {
        let mut names: BTreeSet<String> =
            self.sources.iter().map(|source| source.name.clone()).collect();
        let mut patterns = BTreeSet::new();
        let mut at = 0;
        while let Some(source) = self.sources.get(at) {
            let node = source.node.clone();
            let new = import::included_by(source)
                .into_iter()
                .filter(|path| patterns.insert(path.clone()));
            for name in new
                .flat_map(|pattern| expand_glob(&pattern))
                .filter(|name| names.insert(name.clone()))
            {
                self.add_file(&name, node.as_deref())?;
            }
            at += 1;
        }
        Ok(())
    }

    /// Reads the scripts that the files refer to, if they exist on this host, so that the importer
    /// can report those that depend on keepalived.
    fn add_scripts(&mut self) -> Result<(), ImportError> {
        let base_name = |path: &str| Path::new(path).file_name().map(ToOwned::to_owned);
        let mut names: BTreeSet<_> =
            self.sources.iter().map(|source| base_name(&source.name)).collect();
        let scripts: BTreeSet<_> = self.sources.iter().flat_map(import::scripts_of).collect();
        for script in scripts {
            let name = script.path.clone();
            let is_new = !names.contains(&base_name(&name)) && Path::new(&name).is_file();
            let Some(bytes) =
                is_new.then(|| File::open(&name).and_then(read_limited).ok()).flatten()
            else {
                continue;
            };
            if script.is_script(&bytes) {
                names.insert(base_name(&name));
                self.push(Source { name, node: None, bytes })?;
            }
        }
        Ok(())
    }
}

/// Resolves a host name to its non-loopback addresses.
fn resolve(name: &str) -> Vec<String> {
    let addresses = (name, 0).to_socket_addrs().into_iter().flatten().map(|socket| socket.ip());
    addresses.filter(|ip| !ip.is_loopback()).map(|ip| ip.to_string()).collect()
}

/// Lists the scripts in Heartbeat's `resource.d` and in any `resource.d` next to the imported
/// files.
fn find_heartbeat_scripts(sources: &[Source], facts: &mut Facts) {
    let beside = sources
        .iter()
        .filter_map(|source| Some(std::path::absolute(&source.name).ok()?.parent()?.to_owned()));
    let beside: BTreeSet<PathBuf> = beside.collect();
    for folder in std::iter::once(PathBuf::from(HEARTBEAT)).chain(beside) {
        for entry in std::fs::read_dir(folder.join("resource.d")).into_iter().flatten().flatten() {
            let file = entry.path().metadata();
            if file.is_ok_and(|file| file.is_file() && file.permissions().mode() & 0o111 != 0) {
                let name = entry.file_name().to_string_lossy().into_owned();
                let is_found_by_name = folder == Path::new(HEARTBEAT);
                let script = if is_found_by_name {
                    name.clone()
                } else {
                    entry.path().display().to_string()
                };
                facts.heartbeat_scripts.entry(name).or_insert(script);
            }
        }
    }
}

/// Returns the importable files in `name` if it is a directory, otherwise `name` itself.
fn files_of(name: &str) -> Vec<String> {
    let path = Path::new(name);
    if !path.is_dir() {
        return vec![name.to_owned()];
    }
    let inside = import::FILE_NAMES.iter().map(|file| path.join(file));
    inside.filter(|path| path.is_file()).map(|path| path.display().to_string()).collect()
}

/// Returns the files that match a path whose last component may contain `*`.
fn expand_glob(pattern: &str) -> Vec<String> {
    let path = Path::new(pattern);
    let (Some(folder), Some(wanted)) = (path.parent(), path.file_name()) else { return Vec::new() };
    let wanted = wanted.to_string_lossy();
    let mut paths = vec![path.to_owned()];
    if wanted.contains('*') {
        let folder = if folder.as_os_str().is_empty() { Path::new(".") } else { folder };
        let names = std::fs::read_dir(folder).into_iter().flatten().flatten();
        let names = names.filter_map(|entry| entry.file_name().into_string().ok());
        let names = names.filter(|name| import::matches_pattern(&wanted, name));
        paths = names.map(|name| path.with_file_name(name)).collect();
        paths.sort();
    }
    paths.iter().filter(|path| path.is_file()).map(|path| path.display().to_string()).collect()
}

/// Reads at most `BYTES_MAX + 1` bytes of a file, so that the caller can detect an oversized one.
fn read_limited(reader: impl Read) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    reader.take(BYTES_MAX as u64 + 1).read_to_end(&mut bytes)?;
    Ok(bytes)
}
