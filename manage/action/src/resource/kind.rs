//! Chooses between `pcs resource` and `pcs stonith`, which accept different kinds of resources.

use crate::prelude::*;

pub(super) fn is_fence_device(cib: &Element, id: &str) -> bool {
    pcs::resource::find(cib, id).is_some_and(pcs::resource::is_stonith)
}

/// Fails if `id` is a fence device.
pub(super) fn refuse_fence_device(cib: &Element, id: &str) -> Outcome {
    match is_fence_device(cib, id) {
        true => Err(Failed::because(Message::NotForFenceDevice { id: id.to_owned() })),
        false => Ok(()),
    }
}

/// Begins a command of `pcs resource` or `pcs stonith`, whichever accepts the resources.
pub(super) fn of_kind(cib: &Element, verb: &str, ids: &[String]) -> CommandLine {
    let is_device = !pcs::resource::Kind::Resource.fits(cib, ids);
    let area = if is_device { "stonith" } else { "resource" };
    pcs(&format!("{area} {verb}")).some_names("resource", ids)
}

/// Like [`of_kind`], for one resource.
pub(super) fn on(cib: &Element, verb: &str, id: &String) -> CommandLine {
    of_kind(cib, verb, std::slice::from_ref(id))
}

/// Returns the action for each resource alone if `ids` has both resources and fence devices,
/// because no command accepts both.
pub(super) fn split_by_kind(
    cib: &Element,
    ids: &[String],
    action: impl Fn(Names) -> Action,
) -> Option<Vec<Action>> {
    use pcs::resource::Kind::{FenceDevice, Resource};
    let is_mixed = ids.len() > 1 && !Resource.fits(cib, ids) && !FenceDevice.fits(cib, ids);
    is_mixed.then(|| ids.iter().map(|id| action(id.as_str().into())).collect())
}
