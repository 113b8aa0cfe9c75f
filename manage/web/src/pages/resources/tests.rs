//! Tests of the pages and forms of resources, on a CIB file.

use std::collections::BTreeSet;

use admin::{Host, Source};
use tempfile::TempDir;

use super::detail::parse_time;
use super::relations::{Graph, RESOURCES_MAX};
use crate::context::Context;
use crate::protocol::{Login, Request, User};
use crate::reply::{Mode, Page, Reply};

/// A cluster in which `shop` needs the disabled resource `database`.
const WAITS: &str = include_str!("../../../../../docs/explain/waits.xml");

const VAULT: &str = r#"<primitive id="vault" class="ocf" provider="absent" type="Vault"
    description="&lt;script&gt; hunter2-secret">
  <instance_attributes id="v">
    <nvpair id="v1" name="password" value="hunter2-secret"/>
    <nvpair id="v2" name="url" value="https://admin:other-secret@example.org"/>
    <nvpair id="v3" name="port" value="8200"/>
  </instance_attributes>
  <operations><op id="check" name="monitor" interval="10s" timeout="20s" on-fail="stop"/></operations>
</primitive></resources>"#;

/// A CIB file, and the user who requests its pages.
struct Cluster(TempDir, &'static str);

impl Cluster {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("cib.xml"), WAITS.replace("</resources>", VAULT))
            .unwrap();
        Self(directory, "hacluster")
    }

    fn request(&self, method: &str, target: &str, body: &str) -> Page {
        let request = Request {
            method: method.to_owned(),
            target: target.to_owned(),
            host: "localhost".to_owned(),
            content_type: None,
            if_match: None,
            user: User { name: self.1.to_owned(), may_write: true },
            login: Some(Login { form_token: "token".to_owned(), seal_key: [7; 32], draft: None }),
            task: None,
        };
        let source = Source::File(self.0.path().join("cib.xml"));
        let mut context = Context::new(request, body.into(), source, Host::new("test"));
        let Reply::Page(page) = crate::router::respond(&mut context) else { panic!("no page") };
        page
    }

    fn get(&self, target: &str) -> String {
        let page = self.request("GET", target, "");
        page.actions.into_string() + &page.content.into_string()
    }

    /// Opens a form, submits it, and returns the plan or the form with its errors.
    fn submit(&self, target: &str, fields: &[(&str, &str)]) -> String {
        let form = self.get(target);
        let (_, rest) = form.split_once(r#"name="_state" value=""#).unwrap();
        let mut body = form_urlencoded::Serializer::new(String::new());
        body.extend_pairs([("_token", "token"), ("_state", rest.split('"').next().unwrap())]);
        self.request("POST", target, &body.extend_pairs(fields).finish()).content.into_string()
    }
}

#[track_caller]
fn assert_contains(html: &str, parts: &[&str]) {
    for part in parts {
        assert!(html.contains(part), "{part} is missing from {html}");
    }
}

#[test]
fn a_stopped_resource_offers_the_remedy_for_its_first_cause() {
    let html = Cluster::new().get("/resources/shop");
    let enable = r#"resource.enable","resource":"database"#.replace('"', "&quot;");
    assert_contains(&html, &[&enable, "runs on the same node as", "runs with and comes after"]);
    assert!(!html.contains("Restart…") && !html.contains("Move…"), "{html}");
}

#[test]
fn a_simulation_is_marked_and_has_no_button_that_changes_anything() {
    let page = Cluster::new().request("GET", "/resources/shop?node-down=alpha", "");
    let html = page.actions.into_string() + &page.content.into_string();
    assert_eq!(page.mode, Mode::Static);
    assert_contains(&html, &["This is a simulation."]);
    assert!(!html.contains("form=\"action\"") && !html.contains("/forms/"), "{html}");
}

#[test]
fn a_user_to_whom_access_lists_can_apply_sees_no_past_state() {
    let cluster = Cluster(Cluster::new().0, "anna");
    assert_eq!(cluster.request("GET", "/resources/shop?at=2h", "").status, 403);
    assert!(!cluster.get("/resources/shop").contains("name=\"at\""));
}

#[test]
fn unknown_names_are_not_found() {
    let cluster = Cluster::new();
    for target in ["/resources/shob", "/forms/move?resource=shob", "/forms/create?agent=ocf:a:b"] {
        assert_eq!(cluster.request("GET", target, "").status, 404, "{target}");
    }
}

#[test]
fn no_page_or_form_shows_a_secret_or_markup_from_the_configuration() {
    let cluster = Cluster::new();
    assert_contains(&cluster.get("/resources/vault"), &["8200", "&lt;script&gt;"]);
    for target in
        ["/resources/vault", "/forms/settings?resource=vault", "/forms/meta?resource=vault"]
    {
        let html = cluster.get(target);
        for text in ["hunter2-secret", "other-secret", "<script>"] {
            assert!(!html.contains(text), "{target} shows {text}");
        }
    }
}

#[test]
fn an_edit_sends_only_the_edited_values() {
    let (cluster, target) = (Cluster::new(), "/forms/settings?resource=vault");
    assert_contains(
        &cluster.submit(target, &[("p.port", "8200")]),
        &["No value in the form was edited"],
    );
    let plan =
        cluster.submit(target, &[("p.port", "8300"), ("p.password", ""), ("_force", "true")]);
    assert_contains(&plan, &["port=8300"]);
    assert!(!plan.contains("password=") && !plan.contains("url="), "{plan}");
}

#[test]
fn an_edited_operation_keeps_its_other_options() {
    let (cluster, target) = (Cluster::new(), "/forms/operations?resource=vault");
    let submit = |interval| {
        cluster.submit(
            target,
            &[("op[check].interval", interval), ("op[check].timeout", "20s"), ("_force", "true")],
        )
    };
    assert_contains(&submit("30s"), &["interval=30s", "timeout=20s", "on-fail=stop"]);
    assert_contains(&submit("soon"), &["aria-invalid", "value=\"soon\""]);
}

#[test]
fn an_error_marks_the_new_operation_and_not_the_existing_one() {
    let fields = [
        ("op[check].interval", "10s"),
        ("op[check].timeout", "20s"),
        ("new.name", "monitor"),
        ("new.interval", "10s"),
    ];
    let html = Cluster::new().submit("/forms/operations?resource=vault", &fields);
    let invalid = html.split('<').find(|tag| tag.contains("aria-invalid"));
    assert!(invalid.is_some_and(|tag| tag.contains("new.interval")), "{html}");
}

#[test]
fn further_meta_attributes_stay_visible_after_an_error_unless_they_are_secret() {
    let cluster = Cluster::new();
    let submit =
        |text| cluster.submit("/forms/meta?resource=vault", &[("other-meta_attributes", text)]);
    assert_contains(&submit("rack=east\noops"), &["rack=east", "Line 2 must be NAME=VALUE"]);
    assert!(!submit("rack=east\npassword=open-sesame\noops").contains("sesame"));
}

#[test]
fn an_edit_tells_of_sets_that_it_would_lose_or_miss() {
    let cluster = Cluster::new();
    let sets = r#"<primitive id="sets" class="ocf" provider="absent" type="Sets">
      <meta_attributes id="night"><rule id="r" score="INFINITY">
        <expression id="e" attribute="rack" operation="defined"/></rule></meta_attributes>
      <meta_attributes id="day"><nvpair id="d" name="priority" value="1"/></meta_attributes>
      <operations><op id="o" name="monitor" interval="10s"><meta_attributes id="m">
        <nvpair id="t" name="timeout" value="90s"/></meta_attributes></op></operations>
    </primitive></resources>"#;
    std::fs::write(cluster.0.path().join("cib.xml"), WAITS.replace("</resources>", sets)).unwrap();
    let meta = |value| cluster.submit("/forms/meta?resource=sets", &[("m.priority", value)]);
    assert_contains(&meta("2"), &["only where the rule of the set night holds"]);
    assert_contains(&meta(""), &["priority stays set, because the set day"]);
    let form = cluster.submit("/forms/operations?resource=sets", &[("op[o].interval", "20s")]);
    assert_contains(&form, &["aria-invalid", "an edit here would remove"]);
}

#[test]
fn a_constraint_form_marks_a_mistyped_resource() {
    let cluster = Cluster::new();
    let submit = |first| cluster.submit("/forms/order", &[("then", "vault"), ("first", first)]);
    assert_contains(&submit("databse"), &["aria-invalid", "Did you mean database?"]);
    assert_contains(&submit("database"), &["pcs constraint order"]);
}

#[test]
fn agents_are_found_by_their_purpose() {
    assert_contains(
        &Cluster::new().get("/agents?q=Virtual+address"),
        &["agent=ocf%3Aheartbeat%3AIPaddr2"],
    );
}

#[test]
fn a_time_can_be_given_in_seconds_or_as_in_rfc_3339() {
    assert_eq!(parse_time("1767225600").unwrap().unix_secs(), 1_767_225_600);
    assert_eq!(parse_time("2026-01-01T00:00:00Z"), parse_time("1767225600"));
    assert!(parse_time("2h ago").is_some());
    assert_eq!(parse_time("99999999999999999999"), None);
}

fn configuration(resources: &str, constraints: &str) -> cib::Element {
    let parts =
        format!("<resources>{resources}</resources><constraints>{constraints}</constraints>");
    cib::parse(&format!("<cib><configuration>{parts}</configuration></cib>")).unwrap()
}

#[test]
fn the_diagram_follows_the_start_order_through_groups_clones_and_cycles() {
    let resources = r#"<primitive id="last"/><primitive id="alone"/>
        <group id="g"><primitive id="a"/><primitive id="b"/></group>
        <clone id="c"><primitive id="first"/></clone>"#;
    let orders = r#"<rsc_order first="c" then="g"/><rsc_order first="g" then="last"/>"#;
    let (cib, focus) = (configuration(resources, orders), BTreeSet::from(["b"]));
    assert_eq!(Graph::around(&cib, &focus).columns, [["first"], ["a"], ["b"], ["last"]]);
    let cycle = configuration(resources, &format!(r#"{orders}<rsc_order first="last" then="c"/>"#));
    assert_eq!(Graph::around(&cycle, &focus).columns.concat().len(), 4);
}

#[test]
fn the_diagram_of_a_large_group_is_limited_to_the_nearest_members() {
    let members: String = (0..1000).map(|at| format!(r#"<primitive id="r{at}"/>"#)).collect();
    let cib = configuration(&format!(r#"<group id="g">{members}</group>"#), "");
    let graph = Graph::around(&cib, &BTreeSet::from(["r500"]));
    let shown = graph.columns.concat();
    assert!(graph.is_partial && shown.len() == RESOURCES_MAX);
    assert!(["r481", "r500", "r519"].iter().all(|id| shown.contains(id)));
}

/// Returns a cluster with further resources.
fn cluster_with(resources: &str) -> Cluster {
    let cluster = Cluster::new();
    let text = WAITS.replace("</resources>", &format!("{resources}{VAULT}"));
    std::fs::write(cluster.0.path().join("cib.xml"), text).unwrap();
    cluster
}

/// Asserts that the first field with an error has this name.
#[track_caller]
fn assert_marked(html: &str, name: &str) {
    let invalid = html.split('<').find(|tag| tag.contains("aria-invalid"));
    assert!(invalid.is_some_and(|tag| tag.contains(&format!("name=\"{name}\""))), "{html}");
}

const TRIO: &str = r#"<group id="trio">
  <primitive id="a" class="ocf" provider="pacemaker" type="Dummy"><operations>
    <op id="m" name="monitor" interval="10s"/><op id="s" name="start" interval="0s"/>
  </operations></primitive>
  <primitive id="b" class="ocf" provider="pacemaker" type="Dummy"/>
  <primitive id="c" class="ocf" provider="pacemaker" type="Dummy"/></group>"#;

const BALANCER: &str = r#"<primitive id="lb" class="ocf" provider="systole" type="director">
  <instance_attributes id="l"><nvpair id="l1" name="virtual" value="10.0.0.100:80"/>
    <nvpair id="l2" name="server" value="10.0.0.1 10.0.0.2,weight=2,max=9,check=http:/a,weight=2"/>
  </instance_attributes></primitive>"#;

#[test]
fn a_member_of_a_group_gets_any_position() {
    let cluster = cluster_with(TRIO);
    let order = |member, before| {
        cluster
            .submit("/forms/group-order?resource=trio", &[("member", member), ("before", before)])
    };
    assert_contains(&order("c", "a"), &["group add trio c --before", "~ group trio", ">Apply<"]);
    assert_contains(&order("a", ""), &["group add trio a --after"]);
    for (member, before) in [("a", "b"), ("a", "a"), ("c", ""), ("a", "vault")] {
        assert_marked(&order(member, before), "before");
    }
    let fields = [("group", "trio"), ("before", "b")];
    assert_contains(&cluster.submit("/forms/group?resource=vault", &fields), &["vault --before"]);
    assert!(!cluster.submit("/forms/group?resource=vault", &fields).contains("~ group trio"));
}

#[test]
fn an_error_marks_the_field_that_caused_it() {
    let (cluster, target) = (cluster_with(TRIO), "/forms/operations?resource=a");
    for (interval, new, marked) in [
        ("10s", "start", "new.interval"),
        ("20s", "start", "new.interval"),
        ("soon", "", "op[m].interval"),
    ] {
        let fields = [("op[m].interval", interval), ("new.name", new), ("new.interval", "")];
        assert_marked(&cluster.submit(target, &fields), marked);
    }
    let fields = [("other-utilization", "disks=2\ngpu=many")];
    assert_marked(&cluster.submit("/forms/meta?resource=a", &fields), "other-utilization");
}

#[test]
fn the_reaction_to_a_failure_is_edited() {
    let (cluster, target) = (cluster_with(TRIO), "/forms/operations?resource=a");
    assert_contains(&cluster.get(target), &["op[m].on-fail", "op[s].on-fail", "new.on-fail"]);
    assert_contains(&cluster.submit(target, &[("op[m].on-fail", "block")]), &["on-fail=block"]);
}

#[test]
fn a_plan_warns_of_a_meta_attribute_of_the_wrong_type() {
    let cluster = cluster_with(TRIO);
    for (name, wrong, right) in [
        ("migration-threshold", "three", "INFINITY"),
        ("failure-timeout", "soon", "500ms"),
        ("is-managed", "maybe", "no"),
        ("target-role", "Running", "stopped"),
        ("clone-max", "-1", "2"),
    ] {
        for (target, prefix) in [
            ("/forms/meta?resource=a", "m."),
            ("/forms/clone?resource=trio", "m."),
            ("/forms/resource-defaults", "value."),
        ] {
            for value in [wrong, right] {
                let plan = cluster.submit(target, &[(&format!("{prefix}{name}"), value)]);
                let warns = plan.contains(&format!("invalid {name} of"));
                assert_eq!(warns, value == wrong, "{target} {name}={value}: {plan}");
            }
        }
    }
}

#[test]
fn a_new_weight_changes_nothing_else() {
    let (cluster, target) = (cluster_with(BALANCER), "/forms/weight?director=lb&server=10.0.0.2");
    let submit = |weight| cluster.submit(target, &[("weight", weight), ("_force", "true")]);
    assert_contains(&submit("5"), &["10.0.0.1 10.0.0.2,max=9,weight=5,check=http:/a,weight=2"]);
    assert_contains(&submit("2"), &["No value in the form was edited"]);
    assert_marked(&submit("70000"), "weight");
}

#[test]
fn a_resource_is_found_by_its_address_but_not_by_other_parameters() {
    let cluster = cluster_with(BALANCER);
    for (filter, is_found) in
        [("10.0.0.100", true), ("10.0.0.2", true), ("10.0.0.3", false), ("http:/a", false)]
    {
        let html = cluster.get(&format!("/resources?q={filter}"));
        assert_eq!(html.contains("/resources/lb"), is_found, "{filter}: {html}");
    }
}

#[test]
fn a_service_needs_fencing_and_a_whole_file_system() {
    assert_contains(
        &Cluster::new().get("/forms/service?agent=ocf:pacemaker:Dummy"),
        &["not a fence agent"],
    );
    let cluster = cluster_with(r#"<primitive id="power-x" class="stonith" type="fence_example"/>"#);
    let fields = [("group", "mail"), ("address.ip", "10.0.0.9"), ("storage.device", "/dev/sdb")];
    assert_marked(&cluster.submit("/forms/service", &fields), "storage.directory");
    assert_marked(&cluster.submit("/forms/service", &[("group", "vault")]), "group");
}

#[test]
fn alerts_and_roles_send_only_their_edits() {
    let cluster = Cluster::new();
    std::fs::write(cluster.0.path().join("cib.xml"), include_str!("../cluster/tests.xml")).unwrap();
    let target = "/forms/edit-alert?alert=chat";
    let plan =
        cluster.submit(target, &[("value.webhook_authorization", ""), ("meta.timeout", "9s")]);
    assert_contains(&plan, &["pcs alert update chat meta timeout=9s"]);
    let target = "/forms/edit-recipient?recipient=chat-room";
    assert_contains(&cluster.submit(target, &[("own.value", "")]), &["No value in the form"]);
    let target = "/forms/permissions?role=writer";
    let plan = cluster.submit(target, &[("write", "web\r\ndb")]);
    assert_contains(&plan, &["permission add writer write id db"]);
    assert!(!plan.contains("permission delete"), "{plan}");
    let plan = cluster.submit(target, &[("read", "web"), ("write", "")]);
    assert_contains(&plan, &["permission add writer read id web", "permission delete write-web"]);
}
