//! A builder for the request that creates a resource.

use pcs::resource::create::{Request, Target};
use pcs::resource::group::InsertPosition;

/// The monitor interval for resources that the imported configuration did not monitor.
const MONITOR_INTERVAL: &str = "10s";

/// A resource to create.
#[derive(Clone, Debug)]
pub(crate) struct NewResource(Request);

impl NewResource {
    pub(crate) fn new(id: impl Into<String>, agent: impl Into<String>) -> Self {
        Self(Request { id: id.into(), agent: agent.into(), ..Request::default() })
    }

    pub(crate) fn parameter(self, name: &str, value: impl Into<String>) -> Self {
        self.parameters([(name, value)])
    }

    pub(crate) fn parameters<N: Into<String>, V: Into<String>>(
        mut self,
        parameters: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        let parameters = parameters.into_iter().map(|(name, value)| (name.into(), value.into()));
        self.0.parameters.extend(parameters);
        self
    }

    pub(crate) fn operation<N: Into<String>, V: Into<String>>(
        mut self,
        name: &str,
        options: impl IntoIterator<Item = (N, V)>,
    ) -> Self {
        let mut operation = vec![("name".to_owned(), name.to_owned())];
        operation.extend(options.into_iter().map(|(name, value)| (name.into(), value.into())));
        self.0.operations.push(operation);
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

    /// Makes the request override the errors that `--force` overrides, if `force` is set.
    pub(crate) fn forced_if(self, force: bool) -> Self {
        Self(Request { force, ..self.0 })
    }

    /// Puts the resource at the end of a group.
    pub(crate) fn in_group(self, group: &str) -> Self {
        let target = Target::Group { group: group.to_owned(), place: InsertPosition::End };
        Self(Request { target, ..self.0 })
    }

    pub(crate) fn in_clone(self) -> Self {
        Self(Request { target: Target::Clone { id: None, meta: Vec::new() }, ..self.0 })
    }

    /// Puts the resource into a promotable clone with these meta attributes.
    pub(crate) fn in_promotable_clone(self, meta: &[(&str, &str)]) -> Self {
        let meta = meta.iter().chain(&[("promotable", "true")]);
        let meta = meta.map(|(name, value)| ((*name).to_owned(), (*value).to_owned())).collect();
        Self(Request { target: Target::Clone { id: None, meta }, ..self.0 })
    }

    pub(crate) fn into_request(self) -> Request {
        self.0
    }
}
