//! Generates fence devices, remote and guest nodes, and migratable resources.

use cib::Element;

use crate::dice::Dice;
use crate::draft::Draft;
use crate::made_resources::primitive;

/// Usually enables fencing, and adds a device and fencing options.
pub(crate) fn fencing(draft: &mut Draft, dice: &mut Dice) {
    let mut set = |name: &str, value: &str| {
        draft.properties.insert(name.to_owned(), value.to_owned());
    };
    if dice.percent(15) {
        return;
    }
    set("stonith-enabled", "true");
    // Set this explicitly, because the default depends on how Pacemaker was built.
    set("concurrent-fencing", dice.word(&["true", "false"]));
    if dice.percent(20) {
        set("startup-fencing", "false");
    }
    if dice.percent(20) {
        set("stonith-action", "off");
    }
    if dice.percent(20) {
        set("priority-fencing-delay", "30s");
    }
    if dice.percent(95) {
        let mut device = primitive(draft, dice, "fence", "fence_ssh");
        device.set("class", "stonith");
        device.unset("provider");
        draft.resources.push(device);
        bind_to_members(draft);
    }
}

/// Marks the most recently added primitive as running only on cluster members, not on remote or
/// guest nodes.
fn bind_to_members(draft: &mut Draft) {
    if let Some(leaf) = draft.leaves.last_mut() {
        leaf.members_only = true;
    }
}

/// Adds one or two remote nodes.
pub(crate) fn remotes(draft: &mut Draft, dice: &mut Dice) {
    for id in ["far", "wide"].into_iter().take(dice.between(1, 2)) {
        let connection = primitive(draft, dice, id, "remote");
        bind_to_members(draft);
        draft.resources.push(connection);
        draft.remotes.push(id.to_owned());
        if dice.percent(15) {
            draft.set_meta(id, "target-role", "Stopped");
        }
    }
}

/// Adds one or two guest nodes.
pub(crate) fn guests(draft: &mut Draft, dice: &mut Dice) {
    for (id, name) in [("vm", "guest"), ("vm2", "guest2")].into_iter().take(dice.between(1, 2)) {
        let container = primitive(draft, dice, id, "Dummy");
        bind_to_members(draft);
        draft.resources.push(container);
        draft.set_meta(id, "remote-node", name);
        // Register the guest's connection resource without adding it to the configuration. It is
        // implicit, but it still needs an operation history.
        let _connection: Element = primitive(draft, dice, name, "remote");
        bind_to_members(draft);
        draft.remotes.push(name.to_owned());
    }
}

/// Sets `allow-migrate` on some top-level primitives.
pub(crate) fn migrations(draft: &mut Draft, dice: &mut Dice) {
    let plain: Vec<String> = draft.names();
    for leaf in &mut draft.leaves {
        leaf.migratable = leaf.kind == "Dummy"
            && leaf.copies == 1
            && plain.contains(&leaf.id)
            && dice.percent(70);
    }
    let migratable = draft.leaves.iter().filter(|leaf| leaf.migratable);
    for id in migratable.map(|leaf| leaf.id.clone()).collect::<Vec<_>>() {
        draft.set_meta(&id, "allow-migrate", "true");
    }
}
