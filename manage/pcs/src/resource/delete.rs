//! Deletes resources and fence devices.

use cib::Element;

use super::{find, is_stonith};
use crate::agent::AgentName;
use crate::environment::Environment;
use crate::message::Message;
use crate::removal::Removal;
use crate::report::Outcome;

/// Deletes resources and the elements that depend on them.
pub fn delete(env: &mut Environment<'_>, ids: &[String], stonith: bool, force: bool) -> Outcome {
    let removal = Removal::plan(&env.cib, ids);
    let resources = removal.resources(&env.cib);
    if !env.live && !stonith {
        env.warn(Message::NotStoppedBeforeDelete);
    }
    refuse_nodes(env, &resources);
    if !env.live && !stonith {
        env.warn(Message::NotCheckedStopped { resources: resources.clone() });
    }
    if stonith {
        check_fencing_left(env, &resources, force);
    }
    env.checked()?;
    removal.report(env);
    removal.apply(&mut env.cib);
    Ok(())
}

/// Rejects the deletion of remote and guest nodes, which also requires changes on their hosts and
/// on the cluster nodes.
fn refuse_nodes(env: &mut Environment<'_>, resources: &[String]) {
    let found = || resources.iter().filter_map(|id| Some((id.clone(), find(&env.cib, id)?)));
    let guests = found().filter(|(_, element)| {
        crate::nvset::value(element, "meta_attributes", "remote-node").is_some()
    });
    let guests = guests.map(|(id, _)| Message::GuestCannotBeDeleted { id });
    let remotes = found().filter(|(_, element)| AgentName::of(element).is_remote());
    let remotes = remotes.map(|(id, _)| Message::UseRemoveRemote { id });
    for message in guests.chain(remotes).collect::<Vec<_>>() {
        env.error(message);
    }
}

/// Reports an error if fencing is enabled and `gone` includes the last enabled fence device.
/// `force` turns it into a warning.
pub(crate) fn check_fencing_left(env: &mut Environment<'_>, gone: &[String], force: bool) {
    // `fence_watchdog` does not count, because it cannot fence without SBD.
    let enabled = |e: &&Element| {
        is_stonith(e)
            && e.get("type") != Some("fence_watchdog")
            && crate::nvset::value(e, "meta_attributes", "target-role") != Some("Stopped")
    };
    let is_gone = |e: &&Element| e.id().is_some_and(|id| gone.iter().any(|g| g == id));
    let had = super::primitives(&env.cib).any(|e| enabled(&e));
    let has = super::primitives(&env.cib).any(|e| enabled(&e) && !is_gone(&e));
    let on =
        crate::property::value(&env.cib, "stonith-enabled").is_none_or(crate::options::is_true);
    if had && !has && on {
        env.forceable(Message::NoStonithMeansLeft, force);
    }
}
