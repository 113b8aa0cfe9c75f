//! Prints the result of an action, after waiting for the cluster if `--wait` asks for that.

use std::slice;
use std::time::Duration;

use action::{Action, ResourceCleanup, ResourceRefresh};
use admin::action::Done;
use admin::resource::Location;

use crate::context::{Cli, Context, fail};

pub(super) fn print(
    context: &mut Context,
    action: &Action,
    done: Done,
    wait: Option<Duration>,
) -> Cli {
    let forgotten = |verb: &str, resource: &Option<String>, node: &Option<String>| {
        let (resource, node) = (resource.as_deref(), node.as_deref());
        format!("{verb} {} on {}", resource.unwrap_or("all resources"), node.unwrap_or("all nodes"))
    };
    let text = match (action, done) {
        (_, Done::Moved(outcome)) => {
            if !outcome.stayed {
                context.warn(&format!(
                    "resource '{}' did not stay where it was moved to: without the constraint the cluster prefers \
                     another node (a higher resource-stickiness keeps it)",
                    outcome.location.resource
                ));
            }
            outcome.location.to_string()
        }
        (_, Done::Restarted(id)) => format!("{id} successfully restarted"),
        (_, Done::Relocated(moved)) if moved.is_empty() => {
            "Nothing to relocate: every resource is on its optimal node".to_owned()
        }
        (_, Done::Relocated(_)) => return Ok(()),
        (_, Done::Reloaded(message)) => message,
        (Action::NodeFence(fence), _) => format!("Node: {} fenced", fence.node),
        (Action::NodeConfirmOff(confirm), _) => format!("Node: {} confirmed fenced", confirm.node),
        (Action::ResourceCleanup(ResourceCleanup { resource, node, .. }), _) => {
            forgotten("Cleaned up", resource, node)
        }
        (Action::ResourceRefresh(ResourceRefresh { resource, node, .. }), _) => {
            forgotten("Refreshed", resource, node)
        }
        (Action::FenceHistoryCleanup(cleanup), _) => {
            let node = cleanup.node.as_deref().unwrap_or("*");
            context.print(&format!("cleaning up fencing-history for node {node}"));
            return Ok(());
        }
        // These have waited already.
        (Action::RemoteRemove(_) | Action::GuestRemove(_), _) => return Ok(()),
        _ if action.class() == action::Class::Hosts => return Ok(()),
        _ => return wait.map_or(Ok(()), |timeout| wait_and_locate(context, action, timeout)),
    };
    context.progress(&text);
    Ok(())
}

/// Waits until the cluster is idle, and prints where the resources of the action are active. Fails
/// if the action should have started or stopped one, and has not.
fn wait_and_locate(context: &mut Context, action: &Action, timeout: Duration) -> Cli {
    context.call(|session| session.wait(timeout))?;
    let one = slice::from_ref;
    let (ids, must_be_active): (&[String], _) = match action {
        _ if context.is_plan() => return Ok(()),
        Action::ResourceCreate(create) => (one(&create.resource), Some(!create.disabled)),
        Action::ResourceEnable(enable) => (&enable.resource, Some(true)),
        Action::ResourceDisable(disable) if !super::safe_disable::is_requested(context) => {
            (&disable.resource, Some(false))
        }
        Action::ResourceUpdate(action::ResourceUpdate { resource, .. })
        | Action::ResourceMeta(action::ResourceMeta { resource, .. })
        | Action::ResourceMove(action::ResourceMove { resource, .. })
        | Action::ResourceBan(action::ResourceBan { resource, .. })
        | Action::ResourceClear(action::ResourceClear { resource, .. })
        | Action::ResourceClone(action::ResourceClone { resource, .. })
        | Action::ResourceUnclone(action::ResourceUnclone { resource })
        | Action::GroupAdd(action::GroupAdd { group: resource, .. }) => (one(resource), None),
        _ => return Ok(()),
    };
    for id in ids {
        let location = match must_be_active {
            Some(_) => context.call(|session| session.locate(id))?,
            None => {
                let cib = context.cib()?;
                pcs::resource::find(&cib, id).map(|_| Location::of(&cib, id))
            }
        };
        match location {
            Some(location) if must_be_active == Some(location.active.is_empty()) => {
                return fail(location.to_string());
            }
            Some(location) => context.progress(&location.to_string()),
            // A tag has no location.
            None => {}
        }
    }
    Ok(())
}
