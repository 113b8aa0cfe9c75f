//! Tests which value takes effect, and where it is changed, given attribute sets with scores and
//! rules, templates, groups and clones. The expected output comes from Pacemaker 2.1.5 and 3.0.0.

use crate::home::TestDir;

const DOCUMENT: &str = r#"<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" validate-with="pacemaker-3.9">
  <configuration>
    <crm_config>
      <cluster_property_set id="first"><nvpair id="first-a" name="a" value="1"/></cluster_property_set>
      <cluster_property_set id="second"><nvpair id="second-a" name="a" value="2"/></cluster_property_set>
    </crm_config>
    <nodes><node id="1" uname="ser1"/><node id="2" uname="ser2"/></nodes>
    <resources>
      <template id="T" class="ocf" provider="test" type="Shown">
        <instance_attributes id="T-i"><nvpair id="T-i-x" name="x" value="template"/><nvpair id="T-i-y" name="y" value="too"/></instance_attributes>
        <operations><op id="T-m" name="monitor" interval="10s"/><op id="T-s" name="start" interval="0" timeout="7s"/></operations>
      </template>
      <primitive id="user" template="T">
        <instance_attributes id="user-i"><nvpair id="user-i-x" name="x" value="own"/></instance_attributes>
        <operations><op id="user-s" name="start" interval="0" timeout="8s"/></operations>
      </primitive>
      <primitive id="sets" class="ocf" provider="test" type="Shown">
        <instance_attributes id="s1" score="5"><nvpair id="s1-x" name="x" value="five"/></instance_attributes>
        <instance_attributes id="s2" score="9"><rule id="s2-r" score="0"><date_expression id="s2-d" operation="gt" start="2199-01-01"/></rule><nvpair id="s2-x" name="x" value="later"/></instance_attributes>
        <instance_attributes id="s3"><nvpair id="s3-x" name="x" value="last"/></instance_attributes>
        <instance_attributes id-ref="T-i"/>
      </primitive>
      <clone id="C">
        <primitive id="inner" class="ocf" provider="test" type="Shown">
          <meta_attributes id="inner-m"><nvpair id="inner-m-r" name="target-role" value="Started"/></meta_attributes>
        </primitive>
      </clone>
      <group id="G">
        <primitive id="g1" class="ocf" provider="test" type="Shown">
          <meta_attributes id="g1-m"><nvpair id="g1-m-r" name="target-role" value="Started"/></meta_attributes>
        </primitive>
        <primitive id="g2" class="ocf" provider="test" type="Shown"/>
      </group>
      <clone id="U">
        <meta_attributes id="U-m"><nvpair id="U-m-u" name="globally-unique" value="true"/></meta_attributes>
        <primitive id="each" class="ocf" provider="test" type="Shown"/>
      </clone>
      <clone id="K"><group id="k"><primitive id="k1" class="ocf" provider="test" type="Shown"/></group></clone>
    </resources>
    <constraints>
      <rsc_colocation id="after" rsc="sets" with-rsc="user" score="INFINITY"/>
    </constraints>
  </configuration>
  <status/>
</cib>
"#;

const AGENT: &str = "#!/bin/sh\necho \"x=$OCF_RESKEY_x y=$OCF_RESKEY_y\"\nexit 1\n";

fn home() -> TestDir {
    use std::os::unix::fs::PermissionsExt as _;
    let home = TestDir::new();
    home.set_cib(DOCUMENT);
    home.write("ocf/resource.d/test/Shown", AGENT);
    let agent = home.path("ocf/resource.d/test/Shown");
    std::fs::set_permissions(agent, std::fs::Permissions::from_mode(0o755))
        .expect("the agent can be run");
    home
}

#[test]
fn values_are_read_as_the_scheduler_reads_them() {
    let home = home();
    for (line, expected) in [
        ("crm_resource -r user -g x", "own\n"),
        ("crm_resource -r user -g y", "too\n"),
        ("crm_resource -r sets -g x", "five\n"),
        ("crm_resource -r sets -g y", "too\n"),
    ] {
        assert_eq!(home.tool(line, &[]), expected, "{line}");
    }
    for (resource, told) in [("user", "x=own y=too\n"), ("sets", "x=five y=too\n")] {
        let output = home.tool(&format!("crm_resource -r {resource} --force-start"), &[]);
        assert!(output.contains(told), "{output}");
    }
    assert!(home.pcs("resource debug-start user").contains("x=own y=too\n"));
    let whole = home.tool("crm_resource -r user -q", &[]);
    let order = ["T-i-x", "user-i-x", "user-s", "T-m"].map(|id| whole.find(id));
    assert!(order.is_sorted() && order[0].is_some(), "{whole}");
    assert!(!whole.contains("T-s"), "{whole}");
}

#[test]
fn a_meta_attribute_is_changed_where_it_is() {
    let home = home();
    for (line, expected) in [
        (
            "crm_resource -r C -m -p target-role -v Stopped",
            "A value for 'target-role' already exists in child 'inner', performing update on that instead of 'C'\n\
             Set 'inner' option: id=inner-m-r name=target-role value=Stopped\n",
        ),
        (
            "crm_resource -r inner -m -d target-role",
            "Deleted 'inner' option: id=inner-m-r name=target-role\n",
        ),
        (
            "crm_resource -r inner -m -p target-role -v Started",
            "Performing update of 'target-role' on 'C', the parent of 'inner'\n\
             Set 'C' option: id=C-meta_attributes-target-role set=C-meta_attributes name=target-role value=Started\n",
        ),
        (
            "crm_resource -r G -m -p target-role -v Stopped",
            "Set 'g1' option: id=g1-m-r name=target-role value=Stopped\n\
             Set 'G' option: id=G-meta_attributes-target-role set=G-meta_attributes name=target-role value=Stopped\n",
        ),
        (
            "crm_resource -r G -m -d target-role",
            "Deleted 'g1' option: id=g1-m-r name=target-role\n\
             Deleted 'G' option: id=G-meta_attributes-target-role name=target-role\n",
        ),
        (
            "crm_resource -r user -m -p priority -v 3 --recursive",
            "Set 'user' option: id=user-meta_attributes-priority set=user-meta_attributes name=priority value=3\n\
             Set 'sets' option: id=sets-meta_attributes-priority set=sets-meta_attributes name=priority value=3\n",
        ),
    ] {
        assert_eq!(home.tool(line, &[]), expected, "{line}");
    }
}

#[test]
fn of_several_attributes_one_must_be_named() {
    let home = home();
    let list =
        "Multiple attributes match name=a\n  Value: 1 \t(id=first-a)\n  Value: 2 \t(id=second-a)\n";
    assert_eq!(
        home.tool("crm_attribute -n a -v 3", &[]),
        format!(
            "{list}crm_attribute: Please choose from one of the matches below and supply the 'id' with --attr-id\n\
             exit 109\n"
        )
    );
    assert_eq!(home.tool("crm_attribute -n a -D", &[]), list);
    assert_eq!(home.document(), DOCUMENT);
    assert_eq!(
        home.tool("crm_attribute -n a -D -s second", &[]),
        "Deleted crm_config option: id=second-a set=second name=a\n"
    );
}

#[test]
fn unique_clone_instances_are_found_by_their_number() {
    let home = home();
    for line in ["crm_resource -r each -W", "crm_resource -r each -B -N ser1"] {
        let output = home.tool(line, &[]);
        assert!(
            output.starts_with("crm_resource: Resource 'each' not found\n"),
            "{line}: {output}"
        );
        assert!(output.ends_with("exit 105\n"), "{line}: {output}");
    }
    assert_eq!(home.tool("crm_resource -r each:0 -W", &[]), "resource each:0 is NOT running\n");
}

#[test]
fn a_cloned_group_is_where_its_instances_are() {
    let home = home();
    let status = r#"<status><node_state id="2" uname="ser2" in_ccm="true" crmd="online" join="member" expected="member"><lrm id="2"><lrm_resources>
        <lrm_resource id="k1" class="ocf" provider="test" type="Shown"><lrm_rsc_op id="k1_last_0" operation_key="k1_start_0" operation="start" transition-key="1:1:0:x" transition-magic="0:0;1:1:0:x" call-id="2" rc-code="0" op-status="0" interval="0"/></lrm_resource>
        </lrm_resources></lrm></node_state></status>"#;
    home.set_cib(&DOCUMENT.replace("<status/>", status));
    assert_eq!(home.tool("crm_resource -W -r k", &[]), "resource k is running on: ser2\n");
    assert!(home.tool("crm_resource --why -r k", &[]).starts_with("Resource k is running\n"));
}

#[test]
fn a_second_ban_takes_the_place_of_the_first_at_once() {
    let home = home();
    home.tool("crm_resource -r user -B -N ser1 -u PT1H", &[]);
    assert!(home.document().contains("epoch=\"2\""));
    home.tool("crm_resource -r user -B -N ser1", &[]);
    let document = home.document();
    assert!(
        document.contains("epoch=\"3\"") && !document.contains("date_expression id=\"cli"),
        "{document}"
    );
}

#[test]
fn crm_mon_shows_only_the_requested_sections_and_resources() {
    let home = home();
    let tag = "<tags><tag id=\"both\"><obj_ref id=\"user\"/><obj_ref id=\"g2\"/></tag></tags></configuration>";
    let ban =
        "<rsc_location id=\"never\" rsc=\"G\" node=\"ser1\" score=\"-INFINITY\"/></constraints>";
    home.set_cib(&DOCUMENT.replace("</configuration>", tag).replace("</constraints>", ban));
    let shown = home.tool("crm_mon -1r --resource both --exclude=all --include=resources", &[]);
    assert!(shown.contains("* user\t") && shown.contains("* g2\t"), "{shown}");
    assert!(!shown.contains("* g1\t") && !shown.contains("* sets\t"), "{shown}");
    let names = |options: &str| {
        let xml = home.tool(&format!("crm_mon --output-as=xml {options}"), &[]);
        let summary =
            xml.split("<summary>").nth(1).and_then(|rest| rest.split("</summary>").next());
        let elements = summary.unwrap_or_default().lines().map(str::trim);
        let name =
            |line: &str| line.trim_start_matches('<').split([' ', '/']).next().map(str::to_owned);
        elements.filter_map(name).filter(|name| !name.is_empty()).collect::<Vec<_>>().join(" ")
    };
    assert_eq!(names("--exclude=summary"), "cluster_options");
    assert_eq!(names("--include=none,times"), "last_update last_change");
    assert_eq!(names("--exclude=options,times,dc"), "stack nodes_configured resources_configured");
    let bans = |options: &str| {
        home.tool(&format!("crm_mon --output-as=xml {options}"), &[]).contains("<ban ")
    };
    assert!(bans("") && bans("-L") && !bans("-L cli-"));
}

#[test]
fn the_promoted_option_is_ignored_for_a_resource_that_is_not_promotable() {
    let home = home();
    assert_eq!(
        home.tool("crm_resource -r user -M -N ser1 --promoted", &[]),
        "Ignoring --promoted option: user is not promotable\n"
    );
    assert!(home.document().contains("id=\"cli-prefer-user\" rsc=\"user\" role=\"Started\""));
}
