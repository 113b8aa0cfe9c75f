//! The steps that an import produces: actions, and XML that no action can express.

pub(crate) mod constraint;
mod resource;

use action::syntax::CommandLine;
pub(crate) use action::syntax::quote_word as quote;
use action::{Action, Class, ClusterProperties, Options, RecipientAdd, ResourceSet};
use cib::Element;
use pcs::nvset::Pairs;

pub(crate) use resource::NewResource;

/// The resource agent that copies IPVS connections between load balancing nodes.
pub const CONNECTIONS_AGENT: &str = "ocf:systole:connections";

/// One change that an import produces. [`Step::command_line`] returns the equivalent command.
#[derive(Clone, Debug)]
pub enum Step {
    Action {
        action: Action,
        /// `true` if the action is valid only with `--force`.
        force: bool,
        /// The number among the steps about the same element. It keeps the names of their shell
        /// variables apart.
        number: Option<usize>,
    },
    /// Appends an `instance_attributes` element to a primitive.
    AddParameterSet { resource: String, set: Element },
    /// Appends an element to a section of the configuration. `text` is the element's source text.
    AddXml { section: &'static str, element: Element, text: String },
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

impl<A: Into<Action>> From<A> for Step {
    fn from(action: A) -> Self {
        Self::Action { action: action.into(), force: false, number: None }
    }
}

impl Step {
    /// Creates a step that sets one cluster property.
    pub(crate) fn property(name: &str, value: impl Into<String>) -> Self {
        ClusterProperties { properties: [(name, value)].into() }.into()
    }

    /// Creates the step for an alert's recipient. `number` counts its recipients from 1.
    pub(crate) fn recipient(number: usize, recipient: RecipientAdd) -> Self {
        Self::Action { action: recipient.into(), force: false, number: Some(number) }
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

    pub fn action(&self) -> Option<&Action> {
        if let Self::Action { action, .. } = self { Some(action) } else { None }
    }

    /// Returns the name of the CIB's section and the options, if the step sets cluster-wide options.
    pub fn cluster_options(&mut self) -> Option<(&'static str, &mut Options)> {
        let Self::Action { action, .. } = self else { return None };
        match action {
            Action::ClusterProperties(set) => Some(("crm_config", &mut set.properties)),
            Action::ResourceDefaults(set) => Some(("rsc_defaults", &mut set.meta)),
            Action::OperationDefaults(set) => Some(("op_defaults", &mut set.meta)),
            _ => None,
        }
    }

    pub fn scope(&self) -> Scope {
        match self.action() {
            Some(action) if action.class() == Class::Hosts => Scope::Hosts,
            Some(
                Action::ClusterProperties(_)
                | Action::ResourceDefaults(_)
                | Action::OperationDefaults(_),
            ) => Scope::Cluster,
            _ => Scope::Service,
        }
    }

    /// Returns the command that has the same effect as the step.
    pub fn command_line(&self) -> CommandLine {
        match self {
            Self::Action { action, force, number } => {
                let subject = self.subject().unwrap_or_default();
                let subject =
                    number.map_or(subject.to_owned(), |number| format!("{subject}_{number}"));
                action
                    .command_line(&Element::default(), false)
                    .about(&subject)
                    .flag("--force", *force)
            }
            Self::AddParameterSet { resource, set } => {
                let change = Element::new("primitive").with("id", resource).with_child(set.clone());
                let command = CommandLine::new("cibadmin", "--modify --scope resources");
                command.about(resource).xml("--xml-text", &change, &change.to_xml_compact())
            }
            Self::AddXml { section, element, text } => {
                let command = CommandLine::new("cibadmin", &format!("--create --scope {section}"));
                command.about("xml").xml("--xml-text", element, text)
            }
        }
    }

    /// Returns the name with which the shell variables of the step's secrets begin.
    fn subject(&self) -> Option<&str> {
        match self.action()? {
            Action::ClusterProperties(_) => Some("crm_config"),
            Action::ResourceDefaults(_) => Some("rsc_defaults"),
            Action::OperationDefaults(_) => Some("op_defaults"),
            Action::AlertCreate(create) => create.alert.as_deref(),
            _ => self.created_id().or(self.node()).or_else(|| self.references().first().copied()),
        }
    }

    /// Returns the node whose settings the step changes.
    pub fn node(&self) -> Option<&str> {
        match self.action()? {
            Action::NodeStandby(standby) => standby.node.first().map(String::as_str),
            Action::NodeAttributes(set) => Some(&set.node),
            Action::NodeUtilization(set) => Some(&set.node),
            _ => None,
        }
    }

    /// Returns the agent of the resource that the step creates.
    pub fn agent(&self) -> Option<&str> {
        if let Action::ResourceCreate(create) = self.action()? { Some(&create.agent) } else { None }
    }

    /// Returns the group that the step adds a resource to.
    pub(crate) fn group(&self) -> Option<&str> {
        match self.action()? {
            Action::GroupAdd(add) => Some(&add.group),
            Action::ResourceCreate(create) => create.group.as_deref(),
            _ => None,
        }
    }

    /// Returns the id of the resource or tag that the step creates.
    pub fn created_id(&self) -> Option<&str> {
        match self.action()? {
            Action::ResourceCreate(create) => Some(&create.resource),
            Action::BundleCreate(create) => Some(&create.bundle),
            Action::DirectorCreate(create) => Some(&create.director),
            Action::ResourceClone(clone) => clone.id.as_deref(),
            Action::TagCreate(create) => Some(&create.tag),
            _ => None,
        }
    }

    /// Returns the ids of the elements that the step changes or refers to.
    pub fn references(&self) -> Vec<&str> {
        fn members(sets: &[ResourceSet]) -> Vec<&String> {
            sets.iter().flat_map(|set| &set.resources).collect()
        }
        let action = match self {
            Self::Action { action, .. } => action,
            Self::AddParameterSet { resource, .. } => return vec![resource],
            Self::AddXml { .. } => return Vec::new(),
        };
        let ids: Vec<&String> = match action {
            Action::ResourceCreate(create) => create.group.iter().chain(&create.bundle).collect(),
            Action::GroupAdd(add) => std::iter::once(&add.group).chain(&add.resources).collect(),
            Action::ResourceClone(clone) => vec![&clone.resource],
            Action::ResourceMeta(set) => vec![&set.resource],
            Action::ResourceUtilization(set) => vec![&set.resource],
            Action::ResourceDescribe(set) => vec![&set.resource],
            Action::RecipientAdd(add) => vec![&add.alert],
            Action::Location(one) if !one.is_pattern => vec![&one.resource],
            Action::LocationRule(one) if !one.is_pattern => vec![&one.resource],
            Action::LocationScores(one) => vec![&one.resource],
            Action::TicketDependency(one) => vec![&one.resource],
            Action::Colocation(one) => vec![&one.resource, &one.with],
            Action::Order(one) => vec![&one.first, &one.then],
            Action::ColocationSet(one) => members(&one.sets),
            Action::OrderSet(one) => members(&one.sets),
            Action::TicketSet(one) => members(&one.sets),
            Action::FenceLevelAdd(add) => add.devices.iter().collect(),
            Action::TagCreate(create) => create.resources.iter().collect(),
            Action::AclCreate(create) => create.roles.iter().collect(),
            Action::AclRoleCreate(create) => {
                let by_id = create.permissions.iter().filter(|one| one.scope_type() == "id");
                by_id.map(|permission| &permission.scope).collect()
            }
            _ => Vec::new(),
        };
        ids.into_iter().map(String::as_str).collect()
    }

    /// Returns the step's option lists. A name may occur only once in each.
    pub(crate) fn option_lists(&mut self) -> Vec<&mut Options> {
        if self.scope() == Scope::Cluster {
            return Vec::from_iter(self.cluster_options().map(|(_, options)| options));
        }
        let Self::Action { action, .. } = self else { return Vec::new() };
        match action {
            Action::ResourceCreate(create) => {
                let operations = create.operations.iter_mut().map(|one| &mut one.options);
                [&mut create.parameters, &mut create.meta].into_iter().chain(operations).collect()
            }
            Action::BundleCreate(create) => {
                let lists = [&mut create.container, &mut create.network, &mut create.meta];
                lists.into_iter().chain(&mut create.ports).chain(&mut create.storage).collect()
            }
            Action::AlertCreate(create) => vec![&mut create.options, &mut create.meta],
            Action::RecipientAdd(add) => vec![&mut add.options, &mut add.meta],
            Action::DirectorCreate(create) => vec![&mut create.options],
            Action::ResourceClone(clone) => vec![&mut clone.meta],
            Action::ResourceMeta(set) => vec![&mut set.meta],
            Action::ResourceUtilization(set) => vec![&mut set.utilization],
            Action::Location(one) => vec![&mut one.options],
            Action::LocationRule(one) => vec![&mut one.options],
            Action::Colocation(one) => vec![&mut one.options],
            Action::Order(one) => vec![&mut one.options],
            Action::TicketDependency(one) => vec![&mut one.options],
            Action::ColocationSet(one) => vec![&mut one.options],
            Action::OrderSet(one) => vec![&mut one.options],
            Action::TicketSet(one) => vec![&mut one.options],
            _ => Vec::new(),
        }
    }
}

/// Converts names and values to an option list.
pub(crate) fn pairs<N: Into<String>, V: Into<String>>(
    options: impl IntoIterator<Item = (N, V)>,
) -> Pairs {
    options.into_iter().map(|(name, value)| (name.into(), value.into())).collect()
}

/// Like [`pairs`], for a field of an action.
pub(crate) fn options<N: Into<String>, V: Into<String>>(
    pairs: impl IntoIterator<Item = (N, V)>,
) -> Options {
    pairs.into_iter().collect()
}

/// Returns `true` if a command line or URL contains a password.
pub(crate) fn has_secret(line: &str) -> bool {
    model::secret::mask("", line, false) != line
}
