//! The resources that use the kernel's lock manager, and the file systems that they mount.

mod superblock;

use cib::Element;
use status::effective;
use status::problem::{Problem, ProblemKind, Remedy, Severity, Subject, Text};
use status::text;

pub use superblock::{FileSystemType, HEAD_BYTES, Locking, Mismatch, Superblock};

use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::Message;
use crate::metadata::AgentSource;
use crate::nvset::{self, Pairs};

/// The part that a resource has in shared storage.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Role {
    /// The resource runs `dlm_controld`.
    Controld,
    Lvmlockd,
    /// The resource activates volumes of this shared volume group.
    VolumeGroup(String),
    FileSystem(Mount),
    /// The resource assembles an MD array, which may be a clustered one.
    Raid,
}

impl Role {
    /// Returns the role of a primitive, or `None` if it does not use the lock manager.
    pub fn of(cib: &Element, primitive: &Element) -> Option<Self> {
        let primitive = effective::expanded(cib, primitive);
        let parameters =
            || Pairs::from_iter(effective::all(cib, &primitive, "instance_attributes"));
        match primitive.get("type").filter(|_| primitive.get("class") == Some("ocf"))? {
            "controld" => Some(Self::Controld),
            "lvmlockd" => Some(Self::Lvmlockd),
            "LVM-activate" => {
                let parameters = parameters();
                let group = nvset::get(&parameters, "vgname").unwrap_or_default().to_owned();
                (nvset::get(&parameters, "vg_access_mode")? == "lvmlockd")
                    .then_some(Self::VolumeGroup(group))
            }
            "Filesystem" => Mount::of(&parameters()).map(Self::FileSystem),
            "Raid1" | "mdraid" => Some(Self::Raid),
            _ => None,
        }
    }

    /// Returns the ID and the role of each primitive that has one.
    pub fn all(cib: &Element) -> Vec<(&str, Self)> {
        let primitives = cib::resources::primitives(cib);
        primitives.filter_map(|one| Some((one.id()?, Self::of(cib, one)?))).collect()
    }
}

/// The settings with which a `Filesystem` resource mounts GFS2 or OCFS2.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mount {
    pub kind: FileSystemType,
    /// A path, or a UUID or label in the syntax of `mount`.
    pub device: String,
    pub options: String,
}

impl Mount {
    fn of(parameters: &Pairs) -> Option<Self> {
        let get = |name| nvset::get(parameters, name).unwrap_or_default().to_owned();
        let kind = FileSystemType::parse(&get("fstype"))?;
        Some(Self { kind, device: get("device"), options: get("options") })
    }

    /// Returns the path of the device and its superblock, if this host can read them.
    pub fn read(&self, host: &dyn AgentSource) -> Option<(String, Superblock)> {
        let (path, head) = host.device_head(&self.device)?;
        Some((path, Superblock::parse(self.kind, &head, &self.options)?))
    }
}

impl Mismatch {
    /// Returns the problem of the resource `id`, which mounts the device `path`.
    pub fn problem(&self, id: &str, path: &str) -> Problem {
        let severity = match self {
            Self::OtherCluster { .. } | Self::Local { .. } => Severity::Critical,
            Self::OtherStack { .. } => Severity::Warning,
        };
        let message = text!(
            "the file system of {id} on {path} {fault}",
            id = Text::resource(id),
            path = Text::quote(path),
            fault = Text::quote(self)
        );
        let subject = Subject::Resource(id.to_owned());
        Problem::new(ProblemKind::FileSystemMismatch, severity, subject, message)
            .with_remedy(self.remedy(path))
    }

    fn remedy(&self, path: &str) -> Remedy {
        Remedy::run("If no host has it mounted, in any cluster, adapt it", self.command(path))
    }
}

/// Checks the file system that a `Filesystem` resource of a running cluster is to mount.
pub(crate) fn check_file_system(
    env: &mut Environment<'_>,
    agent: &AgentName,
    parameters: &Pairs,
    is_cloned: bool,
    force: bool,
) {
    let is_checked = env.live && agent.standard == "ocf" && agent.kind == "Filesystem";
    let find = || {
        let (device, superblock) = Mount::of(parameters)?.read(env.agents)?;
        Some((device, superblock.mismatch(crate::property::value(&env.cib, "cluster-name")?)?))
    };
    let Some((device, mismatch)) = is_checked.then(find).flatten() else { return };
    let is_error = match mismatch {
        Mismatch::OtherCluster { .. } => true,
        Mismatch::Local { .. } => is_cloned,
        Mismatch::OtherStack { .. } => false,
    };
    let command = mismatch.remedy(&device).command_line();
    let message = Message::FileSystemMismatch { device, mismatch, command };
    if is_error { env.forceable(message, force) } else { env.warn(message) }
}

/// Returns `true` if the resource `id` is a clone or is inside one.
pub fn is_cloned(cib: &Element, id: &str) -> bool {
    let own = crate::resource::find(cib, id);
    let mut chain = std::iter::successors(own, |one| cib::resources::parent(cib, one.id()?));
    chain.any(crate::resource::is_clone)
}
