//! The configuration of one resource without its secrets.

use cib::Element;
use model::secret::Scrubber;

/// A copy of a resource that may be shown, with its template and its references resolved.
#[derive(Debug)]
pub(super) struct Masked {
    pub(super) element: Element,
    /// The resource's secrets, for masking them in the messages of its agent.
    pub(super) scrubber: Scrubber,
}

impl Masked {
    /// Masks a resource. `histories` is a CIB whose status section names the secret parameters of
    /// agents that are not installed on this node.
    pub(super) fn new(cib: &Element, resource: &Element, histories: &Element) -> Self {
        let resource = pcs::resource::expanded(cib, resource);
        let (masking, mut scrubber) =
            (client::agent_files::masking(histories), Scrubber::default());
        masking.register_secrets(&resource, &mut scrubber);
        Self { element: masking.document(&resource, &scrubber), scrubber }
    }
}
