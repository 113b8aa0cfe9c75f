//! Reads and writes the `.tar.bz2` archives used for backups and reports.

use std::collections::BTreeMap;
use std::io::{self, Read as _, Write as _};

use bzip2::Compression;
use bzip2::read::MultiBzDecoder;
use bzip2::write::BzEncoder;

/// The limit on the uncompressed size, which prevents memory exhaustion. Real cluster archives are
/// much smaller.
const UNPACKED_MAX: u64 = 512 * 1024 * 1024;

/// The contents of an archive's files, keyed by path.
pub type Files = BTreeMap<String, Vec<u8>>;

/// A file to add to an archive.
#[derive(Clone, Debug)]
pub struct ArchiveEntry {
    /// The path within the archive.
    pub name: String,
    /// The permission bits.
    pub mode: u32,
    pub content: Vec<u8>,
}

impl ArchiveEntry {
    /// Creates a world-readable entry.
    pub fn public(name: &str, content: impl Into<Vec<u8>>) -> Self {
        Self { name: name.to_owned(), mode: 0o644, content: content.into() }
    }
}

/// Creates an archive of `files` in the given order. `seconds` is the modification time of every
/// entry.
pub fn pack(files: &[ArchiveEntry], seconds: u64) -> io::Result<Vec<u8>> {
    let mut archive = tar::Builder::new(BzEncoder::new(Vec::new(), Compression::best()));
    for file in files {
        let mut header = tar::Header::new_gnu();
        header.set_size(u64::try_from(file.content.len()).map_err(io::Error::other)?);
        header.set_mode(file.mode);
        header.set_mtime(seconds);
        archive.append_data(&mut header, &file.name, file.content.as_slice())?;
    }
    let mut packed = archive.into_inner()?;
    packed.flush()?;
    packed.finish()
}

/// Extracts the regular files of an archive into memory. Links and devices are skipped.
pub fn unpack(packed: &[u8]) -> io::Result<Files> {
    let mut files = Files::new();
    let mut archive = tar::Archive::new(MultiBzDecoder::new(packed).take(UNPACKED_MAX));
    for entry in archive.entries()? {
        let mut entry = entry?;
        if !entry.header().entry_type().is_file() {
            continue;
        }
        let name = String::from_utf8_lossy(&entry.path_bytes()).into_owned();
        let mut content = Vec::new();
        entry.read_to_end(&mut content)?;
        files.insert(name, content);
    }
    Ok(files)
}

#[cfg(test)]
mod tests {
    use super::{ArchiveEntry, pack, unpack};

    #[test]
    fn an_archive_survives_a_round_trip() {
        let long = format!("d/{}", "n".repeat(200));
        let files =
            [ArchiveEntry::public("a", "one"), ArchiveEntry::public(&long, vec![0; 10_000])];
        let out = unpack(&pack(&files, 7).unwrap()).unwrap();
        assert_eq!(out["a"], b"one");
        assert_eq!(out[&long].len(), 10_000);
    }

    #[test]
    fn an_invalid_or_truncated_archive_is_refused() {
        assert!(unpack(b"root:x:0:0").is_err());
        let mut cut = pack(&[ArchiveEntry::public("a", vec![7; 50_000])], 7).unwrap();
        cut.truncate(cut.len() / 2);
        assert!(unpack(&cut).is_err());
    }
}
