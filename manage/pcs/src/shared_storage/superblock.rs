//! The parts of the superblocks of GFS2 and OCFS2 that tie a file system to a cluster.

use serde::Serialize;

/// The number of bytes at the start of a device that contain any superblock.
pub const HEAD_BYTES: usize = GFS2_OFFSET + 4_096;

const GFS2_OFFSET: usize = 64 << 10;

/// The magic number of GFS2, followed by the block type of a superblock.
const GFS2_MAGIC: [u8; 8] = [0x01, 0x16, 0x19, 0x70, 0, 0, 0, 1];

/// The possible offsets of the superblock of OCFS2, which is the third block.
const OCFS2_OFFSETS: [usize; 4] = [1_024, 2_048, 4_096, 8_192];

/// The incompatible feature of an OCFS2 that is made for a single host.
const OCFS2_LOCAL_MOUNT: u8 = 0x08;

/// The cluster stack of OCFS2 that uses the kernel's lock manager.
const OCFS2_STACK: &str = "pcmk";

/// A type of file system that several nodes can mount at once.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum FileSystemType {
    Gfs2,
    Ocfs2,
}

impl FileSystemType {
    /// Parses the value of `fstype`.
    pub fn parse(name: &str) -> Option<Self> {
        match name {
            "gfs2" => Some(Self::Gfs2),
            "ocfs2" => Some(Self::Ocfs2),
            _ => None,
        }
    }
}

/// The way in which a file system coordinates the hosts that mount it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Locking {
    /// The file system assumes that only one host mounts it.
    Local,
    /// The file system uses a lockspace of the kernel's lock manager in the named cluster.
    Dlm { cluster: String, lockspace: String },
    /// An OCFS2 uses another cluster stack, such as `o2cb`.
    OtherStack(String),
}

/// The superblock of a GFS2 or OCFS2 file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Superblock {
    pub kind: FileSystemType,
    pub locking: Locking,
}

impl Superblock {
    /// Parses the first [`HEAD_BYTES`] of a device. `options` are the mount options, with which
    /// GFS2 can override its superblock. Returns `None` if the device has no file system of `kind`.
    pub fn parse(kind: FileSystemType, head: &[u8], options: &str) -> Option<Self> {
        let locking = match kind {
            FileSystemType::Gfs2 => gfs2(head.get(GFS2_OFFSET..)?, options),
            FileSystemType::Ocfs2 => OCFS2_OFFSETS.iter().find_map(|at| ocfs2(head.get(*at..)?)),
        };
        Some(Self { kind, locking: locking? })
    }

    /// Returns the reason why the nodes of `cluster` cannot share the file system through its
    /// lock manager.
    pub fn mismatch(&self, cluster: &str) -> Option<Mismatch> {
        let (kind, cluster) = (self.kind, cluster.to_owned());
        match &self.locking {
            Locking::Dlm { cluster: made_for, .. } if *made_for == cluster => None,
            Locking::Dlm { cluster: made_for, lockspace } => {
                let (made_for, lockspace) = (made_for.clone(), lockspace.clone());
                Some(Mismatch::OtherCluster { kind, made_for, cluster, lockspace })
            }
            Locking::Local => Some(Mismatch::Local { kind, cluster }),
            Locking::OtherStack(stack) => Some(Mismatch::OtherStack { stack: stack.clone() }),
        }
    }
}

/// The reason why a file system does not fit a cluster.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "type", rename_all = "snake_case")]
pub enum Mismatch {
    #[error(
        "was made for the cluster '{made_for}', but this cluster is '{cluster}', so the kernel \
         refuses to mount it"
    )]
    OtherCluster { kind: FileSystemType, made_for: String, cluster: String, lockspace: String },
    #[error(
        "was made for a single host ({}), so mounting it on several nodes destroys it",
        if *kind == FileSystemType::Gfs2 { "lock_nolock" } else { "mount type local" }
    )]
    Local { kind: FileSystemType, cluster: String },
    #[error(
        "was made for the cluster stack '{stack}', which has its own members and fencing instead \
         of this cluster's"
    )]
    OtherStack { stack: String },
}

impl Mismatch {
    /// Returns the command that adapts the unmounted file system on `device` to the cluster.
    pub fn command(&self, device: &str) -> Vec<String> {
        let tune_gfs2 = |option: String| vec!["tunegfs2".to_owned(), "-o".to_owned(), option];
        let tune_ocfs2 = |option: &str| vec!["tunefs.ocfs2".to_owned(), option.to_owned()];
        let mut words = match self {
            Self::OtherCluster { kind: FileSystemType::Gfs2, cluster, lockspace, .. } => {
                tune_gfs2(format!("locktable={cluster}:{lockspace}"))
            }
            Self::Local { kind: FileSystemType::Gfs2, cluster } => {
                // The name only has to be unique in the cluster.
                let name = device.rsplit('/').next().unwrap_or_default().chars();
                let name: String = name.filter(char::is_ascii_alphanumeric).take(30).collect();
                tune_gfs2(format!("lockproto=lock_dlm,locktable={cluster}:{name}"))
            }
            Self::Local { kind: FileSystemType::Ocfs2, .. } => tune_ocfs2("--fs-features=nolocal"),
            Self::OtherCluster { .. } | Self::OtherStack { .. } => {
                tune_ocfs2("--update-cluster-stack")
            }
        };
        words.push(device.to_owned());
        words
    }
}

/// Returns the text in a field that is padded with zeros.
fn text(block: &[u8], offset: usize, length: usize) -> Option<String> {
    let bytes = block.get(offset..offset + length)?.split(|byte| *byte == 0).next()?;
    Some(String::from_utf8_lossy(bytes).replace(char::is_control, "?"))
}

fn gfs2(block: &[u8], options: &str) -> Option<Locking> {
    if !block.starts_with(&GFS2_MAGIC) {
        return None;
    }
    let setting = |prefix: &str, offset| {
        let option = options.rsplit(',').find_map(|option| option.strip_prefix(prefix));
        option.map(str::to_owned).or_else(|| text(block, offset, 64))
    };
    if setting("lockproto=", 96)? != "lock_dlm" {
        return Some(Locking::Local);
    }
    let table = setting("locktable=", 160)?;
    let (cluster, lockspace) = table.split_once(':').unwrap_or(("", &table));
    Some(Locking::Dlm { cluster: cluster.to_owned(), lockspace: lockspace.to_owned() })
}

fn ocfs2(block: &[u8]) -> Option<Locking> {
    if !block.starts_with(b"OCFSV2\0") {
        return None;
    }
    let stack = text(block, 352, 4)?;
    Some(match stack.as_str() {
        _ if block.get(224)? & OCFS2_LOCAL_MOUNT != 0 => Locking::Local,
        OCFS2_STACK => {
            let uuid = block.get(336..352)?.iter().map(|byte| format!("{byte:02X}"));
            Locking::Dlm { cluster: text(block, 360, 16)?, lockspace: uuid.collect() }
        }
        "" => Locking::OtherStack("o2cb".to_owned()),
        _ => Locking::OtherStack(stack),
    })
}

#[cfg(test)]
mod tests {
    use super::FileSystemType::{Gfs2, Ocfs2};
    use super::*;

    /// Builds the start of a device. The offsets are those in images of mkfs.gfs2 and mkfs.ocfs2.
    fn head(fields: &[(usize, &[u8])]) -> Vec<u8> {
        let mut head = vec![0; HEAD_BYTES];
        for (offset, bytes) in fields {
            head[*offset..][..bytes.len()].copy_from_slice(bytes);
        }
        head
    }

    fn dlm(cluster: &str, lockspace: &str) -> Option<Locking> {
        Some(Locking::Dlm { cluster: cluster.to_owned(), lockspace: lockspace.to_owned() })
    }

    #[test]
    fn mount_options_override_the_superblock_of_gfs2() {
        let head = head(&[(65_536, &GFS2_MAGIC), (65_632, b"lock_dlm"), (65_696, b"other:web")]);
        let locking = |options| Some(Superblock::parse(Gfs2, &head, options)?.locking);
        assert_eq!(locking("noatime"), dlm("other", "web"));
        assert_eq!(locking("locktable=ours:www,noatime"), dlm("ours", "www"));
        assert_eq!(locking("lockproto=lock_nolock"), Some(Locking::Local));
        assert_eq!(Superblock::parse(Ocfs2, &head, ""), None);
        assert_eq!(Superblock::parse(Gfs2, &head[..65_700], ""), None);

        let superblock = Superblock::parse(Gfs2, &head, "").unwrap();
        assert_eq!(superblock.mismatch("other"), None);
        let command = superblock.mismatch("ours").unwrap().command("/dev/sdb");
        assert_eq!(command, ["tunegfs2", "-o", "locktable=ours:web", "/dev/sdb"]);
    }

    #[test]
    fn ocfs2_names_its_stack_and_its_cluster() {
        let locking = |fields| Some(Superblock::parse(Ocfs2, &head(fields), "")?.locking);
        let shared: &[(usize, &[u8])] = &[
            (1_024, b"OCFSV2"),
            (1_248, &[0xd0]),
            (1_360, &[0xa3; 16]),
            (1_376, b"pcmk\0\0\0\0sixteen-chars-xx\x01"),
        ];
        assert_eq!(locking(shared), dlm("sixteen-chars-xx", &"A3".repeat(16)));
        assert_eq!(locking(&[(8_192, b"OCFSV2"), (8_416, &[0x58])]), Some(Locking::Local));
        let classic = locking(&[(8_192, b"OCFSV2"), (8_416, &[0x50])]);
        assert_eq!(classic, Some(Locking::OtherStack("o2cb".to_owned())));
    }
}
