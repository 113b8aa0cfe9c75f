//! Tests of the checks of shared storage.

use pcs::cluster::protocol::StorageFacts;
use pcs::shared_storage::{FileSystemType, Locking, Superblock};
use status::live::LiveNode;

use super::check;
use crate::doctor::facts::Facts;
use crate::doctor::tests::facts;

const GOOD: &str = r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="o">
    <nvpair id="o1" name="no-quorum-policy" value="freeze"/></cluster_property_set></crm_config>
    <nodes><node id="1" uname="ser1"/><node id="2" uname="ser2"/></nodes><resources>
    <clone id="locking-clone"><group id="locking">
    <primitive id="dlm" class="ocf" provider="pacemaker" type="controld"/>
    <primitive id="lockd" class="ocf" provider="heartbeat" type="lvmlockd"/></group>
    <meta_attributes id="a"><nvpair id="a1" name="interleave" value="true"/></meta_attributes></clone>
    <clone id="data-clone"><group id="data">
    <primitive id="lv" class="ocf" provider="heartbeat" type="LVM-activate"><instance_attributes id="v">
    <nvpair id="v1" name="vg_access_mode" value="lvmlockd"/></instance_attributes></primitive>
    <primitive id="fs" class="ocf" provider="heartbeat" type="Filesystem"><instance_attributes id="f">
    <nvpair id="f1" name="fstype" value="gfs2"/></instance_attributes></primitive></group>
    <meta_attributes id="b"><nvpair id="b1" name="interleave" value="true"/></meta_attributes></clone>
    </resources><constraints><rsc_order id="r" first="locking-clone" then="data-clone"/>
    <rsc_colocation id="c" rsc="data-clone" with-rsc="locking-clone" score="INFINITY"/>
    </constraints></configuration><status/></cib>"#;

/// Returns the remedy of each finding.
fn remedies(facts: &Facts) -> Vec<String> {
    let found = check(facts).into_iter().chain(crate::hazards::find(&facts.cib));
    let remedies = found.filter_map(|problem| problem.remedy);
    remedies
        .map(|one| if one.command.is_empty() { one.advice } else { one.command_line() })
        .collect()
}

#[test]
fn each_fault_of_the_configuration_has_its_remedy() {
    let set = r#"<rsc_order id="r"><resource_set id="s"><resource_ref id="locking-clone"/>
        <resource_ref id="data-clone"/></resource_set></rsc_order>"#;
    let order = r#"<rsc_order id="r" first="locking-clone" then="data-clone"/>"#;
    let add_order = "pcs constraint order start locking-clone then data-clone";
    let unfenced = r#""freeze"/><nvpair id="o2" name="stonith-enabled" value="false""#;
    for (old, new, expected) in [
        (order, set, ""),
        (order, "", add_order),
        (r#"id="r""#, r#"id="r" kind="Optional""#, add_order),
        ("INFINITY", "100", "pcs constraint colocation add data-clone with locking-clone"),
        ("freeze", "stop", "pcs property set no-quorum-policy=freeze"),
        (r#""freeze""#, unfenced, "pcs property set stonith-enabled=true"),
        (
            r#""b1" name="interleave""#,
            r#""b1" name="x""#,
            "pcs resource meta data-clone interleave",
        ),
        (
            r#""a1" name="interleave""#,
            r#""a1" name="globally-unique""#,
            "pcs resource meta locking",
        ),
        (r#"type="controld""#, r#"type="Dummy""#, "pcs resource create dlm ocf:pacemaker:controld"),
        ("gfs2", "ext4", "pcs resource unclone data-clone"),
    ] {
        assert!(GOOD.contains(old), "{old}");
        let found = remedies(&facts(&GOOD.replace(old, new)));
        assert_eq!(found.len(), usize::from(!expected.is_empty()), "{new}: {found:?}");
        assert!(found.concat().starts_with(expected), "{new}: {found:?}");
    }
    let swapped = GOOD.replace(r#"type="lvmlockd""#, r#"type="controld""#);
    let swapped = swapped.replacen(r#"type="controld""#, r#"type="lvmlockd""#, 1);
    assert_eq!(remedies(&facts(&swapped)), ["pcs resource group add locking lockd --before dlm"]);
}

#[test]
fn the_superblock_must_name_this_cluster() {
    let with = |locking| {
        let mut facts = facts(GOOD);
        "ours".clone_into(&mut facts.info.cluster_name);
        let superblock = Superblock { kind: FileSystemType::Gfs2, locking };
        facts.superblocks.insert("fs".to_owned(), ("/dev/vg/web".to_owned(), superblock));
        remedies(&facts)
    };
    let dlm = |cluster: &str| Locking::Dlm { cluster: cluster.into(), lockspace: "www".into() };
    assert_eq!(with(dlm("ours")), [""; 0]);
    assert_eq!(with(dlm("other")), ["tunegfs2 -o locktable=ours:www /dev/vg/web"]);
    let convert = "tunegfs2 -o lockproto=lock_dlm,locktable=ours:web /dev/vg/web";
    assert_eq!(with(Locking::Local), [convert]);
}

#[test]
fn only_the_software_and_links_of_a_cluster_with_shared_storage_count() {
    let with = |text: &str| {
        let mut facts = facts(text);
        facts.info.nodes = vec![LiveNode { addresses: vec!["a".into(); 2], ..LiveNode::default() }];
        facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap().facts.storage = Some(StorageFacts {
            kernel: "6.1".to_owned(),
            missing_modules: ["dlm", "gfs2", "ocfs2"].map(str::to_owned).into(),
            missing_programs: ["lvmlockd", "mount.ocfs2"].map(str::to_owned).into(),
            missing_libraries: vec!["libcmap.so.4".to_owned()],
        });
        check(&facts).into_iter().map(|problem| problem.message).collect::<Vec<_>>()
    };
    let found = with(GOOD);
    assert!(found[0].contains("only the first link"), "{found:?}");
    assert_eq!(
        found[1..],
        [
            "the kernel of ser2 (6.1) lacks the modules dlm, gfs2",
            "ser2 does not have the program lvmlockd"
        ]
    );
    assert_eq!(with(&GOOD.replace(r#"class="ocf""#, r#"class="lsb""#)), [""; 0]);
}

#[test]
fn only_a_cloned_array_needs_the_libraries_of_mdadm() {
    let with = |text: &str| {
        let mut facts = facts(text);
        facts.hosts.get_mut("ser2").unwrap().as_mut().unwrap().facts.storage = Some(StorageFacts {
            missing_libraries: vec!["libcmap.so.4".to_owned()],
            ..StorageFacts::default()
        });
        remedies(&facts)
    };
    let cloned = GOOD.replace("LVM-activate", "Raid1");
    assert_eq!(with(&cloned), ["Install its package on ser2; on Debian that is libcmap4"]);
    let local = r#"<resources><primitive id="md" class="ocf" provider="heartbeat" type="Raid1"/>"#;
    assert_eq!(with(&GOOD.replace("<resources>", local)), [""; 0]);
}
