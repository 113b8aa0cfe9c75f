//! The typed requests that an import produces.

mod command_line;
mod constraint;
mod resource;
mod view;

use cib::Element;
use pcs::acl::Permission;
use pcs::alert::AlertSettings;
use pcs::cluster::setup::NewNode;
use pcs::nvset::Pairs;
use pcs::resource::bundle;
use pcs::resource::create::{self, Target};
use pcs::stonith::level;

pub use command_line::CommandLine;
pub(crate) use command_line::{has_secret, quote};
pub use constraint::{Constraint, SetKind};
pub(crate) use resource::NewResource;

/// The resource agent that copies IPVS connections between load balancing nodes.
pub const CONNECTIONS_AGENT: &str = "ocf:systole:connections";

/// One configuration change that an import produces. [`Step::command_line`] returns the equivalent
/// command.
#[derive(Clone, Debug)]
pub enum Step {
    Hosts(HostStep),
    SetOptions {
        section: OptionSection,
        options: Pairs,
    },
    CreateResource(create::Request),
    CreateFenceDevice(create::Request),
    CreateBundle {
        id: String,
        request: bundle::Request,
    },
    CreateDirector {
        id: String,
        address: String,
        servers: Vec<String>,
        options: Pairs,
    },
    /// Appends resources to a group, which is created if it does not exist.
    AddToGroup {
        group: String,
        members: Vec<String>,
    },
    CreateClone {
        id: String,
        resource: String,
        is_promotable: bool,
        meta: Pairs,
    },
    SetMeta {
        resource: String,
        meta: Pairs,
    },
    /// Appends an `instance_attributes` element to a primitive.
    AddParameterSet {
        resource: String,
        set: Element,
    },
    SetUtilization {
        resource: String,
        values: Pairs,
    },
    SetDescription {
        id: String,
        text: String,
    },
    CreateConstraint(Constraint),
    AddFencingLevel {
        index: usize,
        target: level::Target,
        devices: Vec<String>,
    },
    ConfigureNode {
        node: String,
        setting: NodeSetting,
    },
    CreateTag {
        id: String,
        members: Vec<String>,
    },
    CreateAclRole {
        id: String,
        permissions: Vec<Permission>,
    },
    /// Assigns ACL roles to a new user or group.
    CreateAclSubject {
        id: String,
        is_group: bool,
        roles: Vec<String>,
    },
    CreateAlert(AlertSettings),
    /// Adds a recipient to an alert. `number` counts that alert's recipients from 1.
    AddRecipient {
        alert: String,
        number: usize,
        settings: AlertSettings,
    },
    /// Appends an element to a section of the configuration. `text` is the element's source text.
    AddXml {
        section: &'static str,
        element: Element,
        text: String,
    },
}

/// A step that creates the cluster on its hosts, such as authenticating, setting up or starting.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum HostStep {
    /// Authenticates to hosts. A host without an address is reached by its name.
    Authenticate {
        hosts: Vec<(String, Option<String>)>,
    },
    SetUp {
        name: String,
        nodes: Vec<NewNode>,
        token_ms: Option<u64>,
    },
    /// Starts the cluster on all nodes, and waits until they are online.
    Start,
    /// Makes the cluster start at boot on all nodes.
    Enable,
}

/// A set of cluster-wide options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OptionSection {
    Properties,
    ResourceDefaults,
    OperationDefaults,
}

impl OptionSection {
    /// Returns the name of the CIB element that holds the options.
    pub fn element_name(self) -> &'static str {
        match self {
            Self::Properties => "crm_config",
            Self::ResourceDefaults => "rsc_defaults",
            Self::OperationDefaults => "op_defaults",
        }
    }
}

/// A change of one node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum NodeSetting {
    Standby,
    Attributes(Pairs),
    Utilization(Pairs),
}

/// The part of the cluster setup that an import step changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Scope {
    /// The step forms the cluster.
    Hosts,
    /// The step changes a cluster-wide setting, which also affects unrelated resources.
    Cluster,
    /// The step configures the imported service.
    Service,
}

impl From<Constraint> for Step {
    fn from(constraint: Constraint) -> Self {
        Self::CreateConstraint(constraint)
    }
}

impl From<HostStep> for Step {
    fn from(step: HostStep) -> Self {
        Self::Hosts(step)
    }
}

impl From<NewResource> for Step {
    fn from(resource: NewResource) -> Self {
        Self::CreateResource(resource.into_request())
    }
}

impl Step {
    /// Creates a step that sets one cluster property.
    pub(crate) fn property(name: &str, value: impl Into<String>) -> Self {
        let options = vec![(name.to_owned(), value.into())];
        Self::SetOptions { section: OptionSection::Properties, options }
    }

    /// Creates a step that overrides a parameter of a primitive on one node. `id` is the id of the
    /// new set.
    pub(crate) fn node_parameter(
        resource: &str,
        id: &str,
        node: &str,
        (name, value): (&str, &str),
    ) -> Self {
        let expression = Element::new("expression")
            .with("id", format!("{id}-rule-expr"))
            .with("attribute", "#uname")
            .with("operation", "eq")
            .with("value", node);
        let rule = Element::new("rule").with("id", format!("{id}-rule")).with("score", "INFINITY");
        let pair = Element::new("nvpair")
            .with("id", format!("{id}-{name}"))
            .with("name", name)
            .with("value", value);
        // The score gives the set precedence over the resource's plain parameters.
        let set = Element::new("instance_attributes").with("id", id).with("score", "1");
        let set = set.with_child(rule.with_child(expression)).with_child(pair);
        Self::AddParameterSet { resource: resource.to_owned(), set }
    }

    pub fn scope(&self) -> Scope {
        match self {
            Self::Hosts(_) => Scope::Hosts,
            Self::SetOptions { .. } => Scope::Cluster,
            _ => Scope::Service,
        }
    }

    /// Returns the agent of the resource that the step creates.
    pub fn agent(&self) -> Option<&str> {
        match self {
            Self::CreateResource(request) => Some(&request.agent),
            _ => None,
        }
    }

    /// Returns the group that the step adds a resource to.
    pub(crate) fn group(&self) -> Option<&str> {
        match self {
            Self::AddToGroup { group, .. }
            | Self::CreateResource(create::Request {
                target: Target::Group { group, .. }, ..
            }) => Some(group),
            _ => None,
        }
    }

    /// Returns the id of the resource or tag that the step creates.
    pub fn created_id(&self) -> Option<&str> {
        match self {
            Self::CreateResource(request) | Self::CreateFenceDevice(request) => Some(&request.id),
            Self::CreateBundle { id, .. }
            | Self::CreateDirector { id, .. }
            | Self::CreateClone { id, .. }
            | Self::CreateTag { id, .. } => Some(id),
            _ => None,
        }
    }

    /// Returns the ids of the elements that the step changes or refers to.
    pub fn references(&self) -> Vec<&str> {
        let ids: Vec<&String> = match self {
            Self::CreateResource(request) => match &request.target {
                Target::Group { group: id, .. } | Target::Bundle { bundle: id } => vec![id],
                Target::Alone | Target::Clone { .. } => Vec::new(),
            },
            Self::AddToGroup { group, members } => std::iter::once(group).chain(members).collect(),
            Self::CreateClone { resource: id, .. }
            | Self::SetMeta { resource: id, .. }
            | Self::AddParameterSet { resource: id, .. }
            | Self::SetUtilization { resource: id, .. }
            | Self::SetDescription { id, .. }
            | Self::AddRecipient { alert: id, .. } => vec![id],
            Self::CreateConstraint(constraint) => constraint.resources(),
            Self::AddFencingLevel { devices: ids, .. }
            | Self::CreateTag { members: ids, .. }
            | Self::CreateAclSubject { roles: ids, .. } => ids.iter().collect(),
            Self::CreateAclRole { permissions, .. } => {
                let by_id = permissions.iter().filter(|permission| permission.scope == "id");
                by_id.map(|permission| &permission.target).collect()
            }
            Self::Hosts(_)
            | Self::SetOptions { .. }
            | Self::CreateFenceDevice(_)
            | Self::CreateBundle { .. }
            | Self::CreateDirector { .. }
            | Self::ConfigureNode { .. }
            | Self::CreateAlert(_)
            | Self::AddXml { .. } => Vec::new(),
        };
        ids.into_iter().map(String::as_str).collect()
    }

    /// Returns the step's option lists. A name may occur only once in each.
    pub(crate) fn option_lists(&mut self) -> Vec<&mut Pairs> {
        match self {
            Self::CreateResource(request) | Self::CreateFenceDevice(request) => {
                let lists = [&mut request.parameters, &mut request.meta];
                lists.into_iter().chain(&mut request.operations).collect()
            }
            Self::CreateBundle { request, .. } => {
                let lists = [&mut request.container, &mut request.network, &mut request.meta];
                lists.into_iter().chain(&mut request.ports).chain(&mut request.storage).collect()
            }
            Self::SetOptions { options, .. }
            | Self::CreateDirector { options, .. }
            | Self::CreateClone { meta: options, .. }
            | Self::SetMeta { meta: options, .. }
            | Self::SetUtilization { values: options, .. } => vec![options],
            Self::CreateConstraint(constraint) => constraint.option_lists(),
            Self::CreateAlert(settings) | Self::AddRecipient { settings, .. } => {
                vec![&mut settings.parameters, &mut settings.meta]
            }
            Self::Hosts(_)
            | Self::AddToGroup { .. }
            | Self::AddParameterSet { .. }
            | Self::SetDescription { .. }
            | Self::AddFencingLevel { .. }
            | Self::ConfigureNode { .. }
            | Self::CreateTag { .. }
            | Self::CreateAclRole { .. }
            | Self::CreateAclSubject { .. }
            | Self::AddXml { .. } => Vec::new(),
        }
    }
}

/// Converts names and values to an option list.
pub(crate) fn pairs<N: Into<String>, V: Into<String>>(
    options: impl IntoIterator<Item = (N, V)>,
) -> Pairs {
    options.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
}
