//! Tests clones and groups, and the tags and constraints that refer to them.

use crate::borderline::ERROR_TRAILER;
use crate::home::TestDir;

/// A CIB with a tagged and constrained group, a clone of a one-member group, and clones that cannot
/// be promoted.
const DOCUMENT: &str = r#"<cib admin_epoch="0" epoch="1" num_updates="0" validate-with="pacemaker-3.9">
<configuration><crm_config/><nodes/><resources>
<primitive id="web" class="ocf" provider="test" type="Address"/>
<group id="shop"><primitive id="till" class="ocf" provider="test" type="Address"/></group>
<clone id="yard-clone"><group id="yard"><primitive id="gate" class="ocf" provider="test" type="Address"/></group></clone>
<clone id="cron-clone"><primitive id="cron" class="systemd" type="cron"/></clone>
</resources><constraints>
<rsc_location id="of-tag" rsc="trade" node="n1" score="1"/>
<rsc_location id="of-group" rsc="shop" node="n1" score="1"/>
<rsc_order id="sets"><resource_set id="set"><resource_ref id="trade"/><resource_ref id="web"/></resource_set></rsc_order>
<rsc_location id="of-clone" rsc="yard-clone" node="n1" score="1"/>
</constraints><tags><tag id="trade"><obj_ref id="shop"/></tag></tags></configuration><status/></cib>"#;

fn home() -> TestDir {
    let home = TestDir::new();
    home.set_cib(DOCUMENT);
    home
}

#[test]
fn ungroup_removes_a_tag_of_only_that_group_and_its_constraints() {
    let home = home();
    assert_eq!(
        home.pcs("resource ungroup shop"),
        "Removing Constraint - of-tag\nRemoving trade from set set\nRemoving Constraint - of-group\n"
    );
    let left = home.document();
    assert!(!left.contains("trade") && !left.contains("shop"), "{left}");
    assert!(left.contains("till") && left.contains("<rsc_order id=\"sets\""), "{left}");
}

#[test]
fn the_only_member_of_a_cloned_group_takes_its_place() {
    let home = home();
    assert_eq!(home.pcs("resource ungroup yard"), "");
    assert_eq!(
        home.pcs("resource config yard-clone"),
        "Clone: yard-clone\n  Resource: gate (class=ocf provider=test type=Address)\n"
    );
    assert!(home.document().contains("of-clone"), "{}", home.document());
}

#[test]
fn a_member_that_leaves_its_clone_empty_takes_the_constraints_of_the_clone_along() {
    let home = home();
    assert_eq!(home.pcs("resource unclone gate"), "");
    let left = home.document();
    assert!(
        left.contains("gate") && !left.contains("yard") && !left.contains("of-clone"),
        "{left}"
    );
}

#[test]
fn clone_options_that_the_agent_does_not_support_need_force() {
    let home = home();
    // Declare the agent as OCF 1.1, because only such an agent must advertise every action that it
    // supports.
    let agent = "ocf/resource.d/test/Address";
    let text = home.read(agent).replace("<shortdesc>", "<version>1.1</version><shortdesc>");
    home.write(agent, &text);
    let before = home.document();
    assert_eq!(
        home.pcs("resource update yard-clone promotable=1"),
        "Error: Clone option 'promotable' is not compatible with 'ocf:test:Address' resource agent of resource 'gate' in group 'yard', use --force to override\nexit 1\n"
    );
    for command in [
        "resource update cron-clone promotable=1 --force",
        "resource meta cron-clone promotable=1 --force",
        "resource meta cron-clone globally-unique=1 --force",
    ] {
        let option = if command.contains("unique") { "globally-unique" } else { "promotable" };
        assert_eq!(
            home.pcs(command),
            format!(
                "Error: Clone option '{option}' is not compatible with 'systemd:cron' resource agent of resource 'cron'\nexit 1\n"
            ),
            "{command}"
        );
    }
    assert_eq!(home.document(), before);
    let output = home.pcs("resource update yard-clone promotable=1 --force");
    assert!(output.starts_with("Warning: Clone option 'promotable'"), "{output}");
    assert!(home.document().contains("yard-clone-meta_attributes-promotable"));
}

#[test]
fn a_generated_mapping_id_avoids_an_explicit_one() {
    let home = home();
    home.assert_silent(&[
        "resource bundle create b container podman image=i port-map port=80 port-map id=b-port-map-80 port=81",
    ]);
    let document = home.document();
    assert!(document.contains("\"b-port-map-80-1\""), "{document}");
}

#[test]
fn the_last_member_of_a_referenced_group_cannot_move_to_another_group() {
    let home = home();
    let refusal = |resource: &str, group: &str| {
        format!(
            "Error: Unable to move resource '{resource}' as it would leave group '{group}' empty. Please, use the \
             'pcs resource ungroup {group}' command first.\n"
        )
    };
    assert_eq!(
        home.pcs("resource group add new till gate"),
        format!("{}{}{ERROR_TRAILER}\nexit 1\n", refusal("till", "shop"), refusal("gate", "yard"))
    );
    home.pcs("constraint delete of-group of-clone");
    assert_eq!(home.pcs("resource group add new till"), "");
}

#[test]
fn permissions_go_with_the_clone_or_group_that_they_are_about() {
    let home = home();
    home.assert_silent(&[
        "acl role create of-clone-role read id cron-clone write id cron read id yard",
    ]);
    home.assert_silent(&["resource unclone cron", "resource ungroup yard"]);
    let left = home.document();
    assert!(!left.contains("\"cron-clone\"") && left.contains("reference=\"cron\""), "{left}");
    assert!(!left.contains("reference=\"yard\""), "{left}");
}

#[test]
fn members_leave_a_group_in_the_order_in_which_they_are_named() {
    let home = crate::borderline::addresses(&["A", "B", "C"]);
    home.assert_silent(&["resource group add G A B C", "resource ungroup G C A"]);
    let document = home.document();
    let place = |id: &str| document.find(&format!("<primitive id=\"{id}\""));
    assert!(place("B") < place("C") && place("C") < place("A"), "{document}");
}
