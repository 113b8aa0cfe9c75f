//! Reads the files to import, including the files and scripts that they refer to.

use std::collections::BTreeSet;
use std::io::Read as _;
use std::net::{IpAddr, ToSocketAddrs as _};
use std::os::unix::fs::PermissionsExt as _;
use std::path::{Path, PathBuf};

use import::{BYTES_MAX, FILES_MAX, Facts, Source};

use crate::context::{Cli, fail, reason};

/// Heartbeat's configuration directory.
const HEARTBEAT: &str = "/etc/ha.d";

/// The files that have been read.
#[derive(Debug, Default)]
struct Sources {
    all: Vec<Source>,
    bytes: usize,
}

impl Sources {
    /// Reads a file. Fails if the limit on total size or number of files is exceeded.
    fn add(&mut self, name: String, node: Option<String>) -> Cli {
        let bytes = bytes_of(&name)
            .or_else(|error| fail(format!("Unable to read '{name}': {}", reason(&error))))?;
        let name = if name == "-" { "standard input".to_owned() } else { name };
        self.push(Source { name, node, bytes })
    }

    fn push(&mut self, source: Source) -> Cli {
        self.bytes += source.bytes.len();
        let limit = if self.bytes > BYTES_MAX {
            format!("{} MiB", BYTES_MAX >> 20)
        } else if self.all.len() == FILES_MAX {
            format!("{FILES_MAX} files")
        } else {
            self.all.push(source);
            return Ok(());
        };
        fail(format!(
            "{}: the input exceeds the limit of {limit}; nothing was imported",
            source.name
        ))
    }

    /// Recursively reads the files named in include directives, skipping those that do not exist on
    /// this host.
    fn add_included(&mut self) -> Cli {
        let mut names: BTreeSet<String> =
            self.all.iter().map(|source| source.name.clone()).collect();
        let mut patterns = BTreeSet::new();
        let mut at = 0;
        while let Some(source) = self.all.get(at) {
            let node = source.node.clone();
            let new = import::included_by(source)
                .into_iter()
                .filter(|path| patterns.insert(path.clone()));
            for name in new
                .flat_map(|pattern| expand_glob(&pattern))
                .filter(|name| names.insert(name.clone()))
            {
                self.add(name, node.clone())?;
            }
            at += 1;
        }
        Ok(())
    }

    /// Reads the scripts that the files refer to, if they exist on this host, so that the importer
    /// can analyse them.
    fn add_scripts(&mut self) -> Cli {
        let base_name = |path: &str| Path::new(path).file_name().map(ToOwned::to_owned);
        let mut names: BTreeSet<_> =
            self.all.iter().map(|source| base_name(&source.name)).collect();
        let paths: BTreeSet<String> = self.all.iter().flat_map(import::scripts_of).collect();
        for name in paths {
            let is_new = !names.contains(&base_name(&name)) && Path::new(&name).is_file();
            let Some(bytes) = is_new.then(|| bytes_of(&name).ok()).flatten() else { continue };
            let script = Source { name, node: None, bytes };
            if import::is_script(&script) {
                names.insert(base_name(&script.name));
                self.push(script)?;
            }
        }
        Ok(())
    }
}

/// Reads the files and node names given as `FILE`, `NODE=FILE`, `NODE=ADDRESS` or `-` (standard
/// input).
pub(super) fn read(words: &[String]) -> Cli<(Vec<Source>, Facts)> {
    let mut sources = Sources::default();
    let mut facts = Facts::default();
    for word in words {
        let (node, name) = match word.split_once('=') {
            Some((node, name)) if !Path::new(word).exists() => (Some(node), name),
            _ => (None, word.as_str()),
        };
        if let (Some(node), true) = (node, name.parse::<IpAddr>().is_ok()) {
            facts.names.insert(name.to_owned(), node.to_owned());
            facts.resolved.entry(node.to_owned()).or_insert_with(|| resolve(node));
            continue;
        }
        for name in files_of(name) {
            sources.add(name, node.map(str::to_owned))?;
        }
    }
    if sources.all.is_empty() {
        return fail(format!("No file is named that is one of {}", import::FILE_NAMES.join(", ")));
    }
    find_heartbeat_scripts(&sources.all, &mut facts);
    sources.add_included()?;
    sources.add_scripts()?;
    Ok((sources.all, facts))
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
fn bytes_of(name: &str) -> std::io::Result<Vec<u8>> {
    let limit = BYTES_MAX as u64 + 1;
    let mut bytes = Vec::new();
    if name == "-" {
        std::io::stdin().lock().take(limit).read_to_end(&mut bytes)?;
    } else {
        std::fs::File::open(name)?.take(limit).read_to_end(&mut bytes)?;
    }
    Ok(bytes)
}
