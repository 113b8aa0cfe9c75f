//! A builder for the step that creates a resource.

use action::{NewClone, Operation, ResourceCreate};

use super::{Step, options};

/// The monitor interval for resources that the imported configuration did not monitor.
const MONITOR_INTERVAL: &str = "10s";

/// A resource to create.
#[derive(Clone, Debug)]
pub(crate) struct NewResource {
    pub(crate) action: ResourceCreate,
    force: bool,
}

impl NewResource {
    pub(crate) fn new(id: impl Into<String>, agent: impl Into<String>) -> Self {
        let (resource, agent) = (id.into(), agent.into());
        let action =
            ResourceCreate { resource, agent, skip_validation: true, ..Default::default() };
        Self { action, force: false }
    }

    pub(crate) fn parameter(self, name: &str, value: impl Into<String>) -> Self {
        self.parameters([(name, value)])
    }

    pub(crate) fn parameters<N: Into<String>, V: Into<String>>(
        mut self,
        parameters: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        self.action.parameters.append(&mut options(parameters));
        self
    }

    pub(crate) fn operation<N: Into<String>, V: Into<String>>(
        mut self,
        name: &str,
        pairs: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        self.action.operations.push(Operation { name: name.to_owned(), options: options(pairs) });
        self
    }

    /// Adds a monitor with the default interval.
    pub(crate) fn monitored(self) -> Self {
        self.monitored_with([])
    }

    /// Adds a monitor with the default interval and further options.
    pub(crate) fn monitored_with<const N: usize>(self, options: [(&str, &str); N]) -> Self {
        self.operation("monitor", std::iter::once(("interval", MONITOR_INTERVAL)).chain(options))
    }

    /// Makes the step override the errors that `--force` overrides, if `force` is set.
    pub(crate) fn forced_if(self, force: bool) -> Self {
        Self { force, ..self }
    }

    /// Puts the resource at the end of a group.
    pub(crate) fn in_group(mut self, group: &str) -> Self {
        self.action.group = Some(group.to_owned());
        self
    }

    pub(crate) fn in_clone(mut self) -> Self {
        self.action.clone = Some(NewClone::default());
        self
    }

    /// Puts the resource into a promotable clone with these meta attributes.
    pub(crate) fn in_promotable_clone(mut self, meta: &[(&str, &str)]) -> Self {
        let meta = options(meta.iter().copied().chain([("promotable", "true")]));
        self.action.clone = Some(NewClone { id: None, meta });
        self
    }
}

impl From<NewResource> for Step {
    fn from(NewResource { action, force }: NewResource) -> Self {
        Self::Action { action: action.into(), force, number: None }
    }
}
