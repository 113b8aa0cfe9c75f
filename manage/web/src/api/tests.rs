//! Tests of the API on a CIB file.

use admin::{Host, Source};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::context::Context;
use crate::protocol::{API_PREFIX, Request, User};
use crate::reply::Reply;

const CIB: &str = r#"<cib validate-with="pacemaker-3.9" admin_epoch="0" epoch="7" num_updates="0">
<configuration><crm_config/><nodes><node id="1" uname="n1"><instance_attributes id="a">
<nvpair id="a1" name="api_secret" value="hush-node"/></instance_attributes></node></nodes>
<resources><primitive id="db" class="ocf" provider="heartbeat" type="Dummy">
<instance_attributes id="p"><nvpair id="p1" name="password" value="hush-db"/></instance_attributes>
</primitive></resources><constraints><rsc_location id="l" rsc="db"><rule id="r" score="5">
<expression id="e" attribute="api_secret" operation="eq" value="hush-rule"/></rule></rsc_location>
</constraints></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online"
 join="member" expected="member"/></status></cib>"#;

const STANDBY: &str = r#"{"actions": [{"action": "node.standby", "node": "n1"}]}"#;

struct Api(TempDir);

#[derive(Debug)]
struct Response {
    status: u16,
    etag: Option<String>,
    body: Value,
}

impl Api {
    fn new() -> Self {
        let directory = tempfile::tempdir().unwrap();
        std::fs::write(directory.path().join("cib.xml"), CIB).unwrap();
        Self(directory)
    }

    fn cib(&self) -> String {
        std::fs::read_to_string(self.0.path().join("cib.xml")).unwrap()
    }

    fn send(&self, method: &str, path: &str, if_match: Option<&str>, body: &str) -> Response {
        let request = Request {
            method: method.to_owned(),
            target: format!("{API_PREFIX}/{path}"),
            host: "n1".to_owned(),
            content_type: Some("application/json".to_owned()),
            if_match: if_match.map(str::to_owned),
            user: User { name: "hacluster".to_owned(), may_write: true },
            login: None,
            task: None,
        };
        let source = Source::File(self.0.path().join("cib.xml"));
        let mut context = Context::new(request, body.into(), source, Host::new("test"));
        let Reply::Raw { status, headers, body } = crate::router::respond(&mut context) else {
            unreachable!("{path} is not a task")
        };
        let text = String::from_utf8(body).unwrap();
        assert!(!text.contains("hush"), "{path} shows a secret: {text}");
        let etag = headers.into_iter().find(|(name, _)| name == "etag").map(|(_, value)| value);
        Response { status, etag, body: serde_json::from_str(&text).unwrap_or(text.into()) }
    }

    fn get(&self, path: &str) -> Response {
        self.send("GET", path, None, "")
    }
}

#[test]
fn reads_succeed_and_show_no_secret() {
    let api = Api::new();
    for path in "status problems nodes resources resources/db resources/db/configuration \
                 resources/db/explanation constraints directors configuration metrics openapi.json"
        .split_whitespace()
    {
        let response = api.get(path);
        assert_eq!(response.status, 200, "{path}: {response:?}");
    }
    assert_eq!(api.get("status").etag.as_deref(), Some("\"0.7\""));
}

#[test]
fn a_path_returns_what_it_names_and_not_its_parent() {
    let api = Api::new();
    let primitive = |id| format!("<primitive id='{id}' class='ocf' provider='p' type='Dummy'/>");
    let [a, b, c, d] = ["a", "b", "c", "d"].map(primitive);
    let more = format!(
        "<group id='g'>{a}{b}</group><clone id='cl'>{c}</clone><bundle id='box'>\
         <podman image='i'/><network control-port='3124'/>{d}</bundle></resources>"
    );
    let cib =
        CIB.replace("</resources>", &more).replace("</nodes>", "<node id='2' uname='n2'/></nodes>");
    std::fs::write(api.0.path().join("cib.xml"), cib).unwrap();
    let list = |path: &str, list: &str, key: &str| -> Vec<Value> {
        api.get(path).body[list].as_array().unwrap().iter().map(|one| one[key].clone()).collect()
    };
    for (id, expected) in [
        ("b", &["b"][..]),
        ("g", &["g"]),
        ("cl", &["cl"]),
        ("c", &["c:0", "c:1"]),
        ("box", &["box"]),
        ("d", &["d:0"]),
    ] {
        assert_eq!(list(&format!("resources/{id}"), "resources", "id"), expected);
    }
    assert_eq!(list("nodes/n1", "pacemaker", "name"), ["n1"]);
    assert_eq!(list("nodes", "pacemaker", "name"), ["box-0", "n1", "n2"]);
}

#[test]
fn unknown_names_and_bad_queries_name_their_field() {
    let api = Api::new();
    for (path, status, field) in [
        ("nodes/none", 404, None),
        ("resources/none", 404, None),
        ("resources/none/configuration", 404, None),
        ("resources/none/explanation", 404, None),
        ("agents/ocf:none", 404, None),
        ("directors?id=none", 404, None),
        ("tasks/none", 404, None),
        ("resources?node=none", 404, Some("node")),
        ("resources/db/explanation?node-down=none", 404, Some("node-down")),
        ("resources/db/explanation?at=soon", 400, Some("at")),
        ("resources?fencing=perhaps", 400, Some("fencing")),
        ("history?limit=0", 400, Some("limit")),
        ("history?from=2026-12-22&to=2026-12-21", 400, Some("from")),
        ("status?full=true", 400, Some("full")),
    ] {
        let response = api.get(path);
        let found = (response.status, response.body["fields"][0]["field"].as_str());
        assert_eq!(found, (status, field), "{path}: {response:?}");
    }
}

#[test]
fn a_malformed_change_changes_nothing_and_does_not_repeat_its_values() {
    let api = Api::new();
    let wrong_type =
        r#"{"actions":[{"action":"resource.update","resource":"db","parameters":"hush"}]}"#;
    for (path, if_match, body, field) in [
        ("changes?plna=true", None, STANDBY, "plna"),
        ("changes?plan", None, STANDBY, "plan"),
        ("changes?plan=false&plan=true", None, STANDBY, "plan"),
        ("changes", Some("seven"), STANDBY, "If-Match"),
        ("changes", None, "\"hush\"", "body"),
        ("changes", None, r#"{"actions": []}"#, "actions"),
        ("changes", None, wrong_type, "actions[0]"),
    ] {
        let response = api.send("POST", path, if_match, body);
        assert_eq!((response.status, &response.body["fields"][0]["field"]), (400, &json!(field)));
    }
    assert_eq!(api.cib(), CIB);
}

#[test]
fn a_change_needs_the_version_of_its_plan() {
    let api = Api::new();
    let plan = api.send("POST", "changes?plan=true", None, STANDBY);
    assert_eq!(plan.body["commands"], json!(["pcs node standby n1"]));
    assert_eq!(api.send("POST", "changes", Some("\"0.6\""), STANDBY).status, 412);
    assert_eq!(api.cib(), CIB);
    let applied = api.send("POST", "changes", plan.etag.as_deref(), STANDBY);
    assert_eq!(applied.status, 200, "{applied:?}");
    assert!(api.cib().contains("standby"));
    assert_eq!(applied.etag.as_deref(), Some("\"0.8\""));
}

#[test]
fn a_change_needs_the_actions_of_its_plan() {
    let api = Api::new();
    let disable = r#"{"actions": [{"action": "resource.disable", "resource": "db"}]}"#;
    let enable = disable.replace("disable", "enable");
    api.send("POST", "changes", None, r#"{"actions": [{"action": "cluster.properties", "properties": {"stonith-enabled": "false", "no-quorum-policy": "ignore"}}], "force": true}"#);
    api.send("POST", "changes", None, disable);
    let plan = api.send("POST", "changes?plan=true", None, &enable);
    assert_eq!(plan.body["steps"][0]["actions"][0]["verb"], "Start", "{plan:?}");
    let path = format!("changes?fingerprint={}", plan.body["fingerprint"].as_str().unwrap());
    let (online, file) = (api.cib(), api.0.path().join("cib.xml"));
    let offline = online.replace(r#"crmd="online""#, r#"crmd="offline""#);
    std::fs::write(&file, &offline).unwrap();
    let refused = api.send("POST", &path, plan.etag.as_deref(), &enable);
    assert_eq!((refused.status, &refused.body["kind"]), (412, &json!("plan_changed")));
    assert_eq!(api.cib(), offline);
    std::fs::write(&file, online).unwrap();
    assert_eq!(api.send("POST", &path, plan.etag.as_deref(), &enable).status, 200);
}

#[test]
fn an_export_can_be_put_back_without_losing_its_secrets() {
    let api = Api::new();
    let export = api.get("configuration");
    let edited = export.body.to_string().replace(r#""score":"5""#, r#""score":"6""#);
    let response = api.send("PUT", "configuration", export.etag.as_deref(), &edited);
    assert_eq!(response.status, 200, "{response:?}");
    assert!(["score=\"6\"", "hush-db", "hush-node"].iter().all(|text| api.cib().contains(text)));
}
