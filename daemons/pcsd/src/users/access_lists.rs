//! Applies the cluster's ACLs to the requests that pcsd carries out as root.

use cib::Element;
use cib::acl::{self, Grant, Permissions};
use model::{Paths, base_id};
use pcs::cluster::protocol::Request;
use tokio::sync::Semaphore;

use super::accounts;
use super::permissions::Caller;
use crate::error::RequestError;
use crate::{node_daemon, store};

/// Reads the CIB from this host's disk. Returns `None` if there is none.
pub(crate) fn stored_configuration(paths: &Paths) -> Result<Option<Element>, RequestError> {
    let path = paths.cib_dir().join("cib.xml");
    let text = store::read_text(&path)?;
    let parsed = text.map(|text| cib::parse(&text)).transpose();
    parsed.map_err(|error| {
        RequestError::Host(format!("cannot read the access lists in '{}': {error}", path.display()))
    })
}

/// Runs [`stored_configuration`] on another thread. Calls run one at a time, because parsing a large
/// CIB takes much time and memory.
async fn load_configuration(paths: &Paths) -> Result<Option<Element>, RequestError> {
    static PARSER: Semaphore = Semaphore::const_new(1);
    let (slot, paths) = (PARSER.acquire().await, paths.clone());
    // The thread holds the slot, because it goes on if the client hangs up.
    let parse = move || {
        let _slot = slot;
        stored_configuration(&paths)
    };
    tokio::task::spawn_blocking(parse).await.map_err(|_| RequestError::panicked())?
}

/// Returns `false` if ACLs are enabled and let the user write nothing at all.
pub(crate) async fn grant_any_write(paths: &Paths, caller: &Caller) -> Result<bool, RequestError> {
    if acl::is_exempt(&caller.user) {
        return Ok(true);
    }
    let document = match live_access_lists(paths).await {
        Some(document) => Some(document),
        None => load_configuration(paths).await?,
    };
    Ok(document.is_none_or(|document| {
        match Permissions::of(&document, &caller.user, &caller.groups) {
            Permissions::All => true,
            Permissions::Listed { rules, .. } => {
                rules.iter().any(|(grant, _)| *grant == Grant::Write)
            }
        }
    }))
}

/// Returns a CIB with only the sections that define ACLs, which is small even in a large cluster.
/// Returns `None` if the node daemon is not running or has not loaded the configuration yet.
async fn live_access_lists(paths: &Paths) -> Option<Element> {
    let socket = paths.node_socket();
    let properties = node_daemon::section(&socket, "crm_config").await.ok()?;
    properties.children().next()?;
    let mut configuration = Element::new("configuration");
    configuration.push(properties);
    let mut document = Element::new("cib");
    document.push(configuration);
    if acl::enabled(&document) {
        document
            .child_mut("configuration")?
            .push(node_daemon::section(&socket, "acls").await.ok()?);
    }
    Some(document)
}

/// The CIB access required for a request that the node daemon does not check itself.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum RequiredAccess {
    /// Any CIB access is enough, because the response lists only what the user may read.
    ReadSome,
    /// Full read access, because the response reveals the whole configuration.
    ReadAll,
    /// Full write access, because the request changes fencing, reboots the host, or can name
    /// programs that run as root.
    WriteAll,
}

fn required_access(request: Request) -> Option<RequiredAccess> {
    match request {
        Request::Repetitions | Request::DirectorServers | Request::HostFacts => {
            Some(RequiredAccess::ReadSome)
        }
        Request::Report | Request::SchedulerInput => Some(RequiredAccess::ReadAll),
        Request::OpenDisks | Request::SetSbdConfig | Request::SbdEnable | Request::SbdDisable => {
            Some(RequiredAccess::WriteAll)
        }
        Request::RunHook | Request::Reboot | Request::ExpectFencing => {
            Some(RequiredAccess::WriteAll)
        }
        _ => None,
    }
}

/// The restrictions that enabled ACLs place on one user.
#[derive(Debug)]
pub(crate) struct Restriction {
    permissions: Permissions,
    document: Element,
}

impl Restriction {
    /// Returns the ACL restrictions that apply when `user` sends `request`, or `None` if there are
    /// none. ACLs also apply while the cluster is stopped.
    pub(crate) async fn of(
        paths: &Paths,
        user: &str,
        request: Request,
    ) -> Result<Option<Self>, RequestError> {
        if acl::is_exempt(user) || required_access(request).is_none() {
            return Ok(None);
        }
        let document = match node_daemon::section(&paths.node_socket(), "").await {
            // Use the node daemon's CIB only if its epoch is above 0, because a daemon that is
            // starting has not loaded it yet. Otherwise read the CIB from disk.
            Ok(document) if cib::Version::of(&document).epoch > 0 => Some(document),
            _ => load_configuration(paths).await?,
        };
        let Some(document) = document.filter(acl::enabled) else { return Ok(None) };
        let permissions = Permissions::of(&document, user, &accounts::groups_of(user).await);
        Ok(Some(Self { permissions, document }))
    }

    /// Returns `true` if the user has the access that the request requires. Requests with a
    /// filtered response are always allowed.
    pub(crate) fn allows(&self, request: Request) -> bool {
        match required_access(request) {
            Some(RequiredAccess::ReadAll) => {
                self.permissions.readable(&self.document).as_ref() == Some(&self.document)
            }
            Some(RequiredAccess::WriteAll) => {
                self.permissions.may_write_configuration(&self.document)
            }
            Some(RequiredAccess::ReadSome) | None => true,
        }
    }

    /// Keeps only the items for which the user may read the resource and its operation history.
    pub(crate) fn retain_visible<T>(&self, items: &mut Vec<T>, resource: impl Fn(&T) -> &str) {
        let readable = self.permissions.readable(&self.document);
        let base = |id: &str| base_id(id).to_owned();
        let has = |kind: &str, id: &str| {
            let mut elements = readable.iter().flat_map(Element::descendants);
            elements
                .any(|element| element.name() == kind && element.id().map(base) == Some(base(id)))
        };
        items
            .retain(|item| has("primitive", resource(item)) && has("lrm_resource", resource(item)));
    }
}
