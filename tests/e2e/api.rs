//! Tests of the JSON API over HTTPS.

use std::fs::File;
use std::process::Command;

use serde_json::{Value, json};

use crate::https::{ApiClient, Response};
use crate::needs::{CURL, Need};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_api_plans_applies_and_reports_changes", || World::with_fencing(2, changes))
        .needs(&[CURL]),
    scenario("a_task_fails_unless_the_intended_state_is_reached", || {
        World::with_cluster(1, 1, unreached_states)
    })
    .needs(&[CURL]),
    scenario("the_api_keeps_to_its_openapi_document", || World::with_fencing(2, schemathesis))
        .needs(&[CURL, SCHEMATHESIS]),
];

const SCHEMATHESIS: Need = Need::Check(|| {
    lab::enter::find_program("schemathesis")
        .is_none()
        .then(|| "`schemathesis` is not on the path: pip install schemathesis".to_owned())
});

const SECRET: &str = "hush-hush";

/// Sends a change. An empty `version` sends no `If-Match`.
fn post(client: &ApiClient, query: &str, version: &str, action: &Value) -> TestResult<Response> {
    let body = json!({ "actions": [action] }).to_string();
    client
        .send(&format!("changes{query}"), &["--json", &body, "-H", &format!("If-Match:{version}")])
}

fn same(found: &Value, wanted: impl Into<Value>) -> TestResult {
    let wanted = wanted.into();
    ensure(*found == wanted, || format!("expected {wanted}, found {found}"))
}

/// Checks that a response is an error document with this status and kind.
fn error(response: Response, status: u16, kind: &str) -> TestResult<Value> {
    let response = response.expect(status)?;
    same(&response.header("content-type").into(), "application/problem+json")?;
    same(&response.json["kind"], kind)?;
    Ok(response.json)
}

fn changes(world: &mut World) -> TestResult {
    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let events = tempfile::NamedTempFile::new()?;
    let mut command = client.command("events");
    let mut stream = command.arg("--no-buffer").stdout(File::create(events.path())?).spawn()?;
    let streamed = || std::fs::read_to_string(events.path());
    let result = (|| {
        world.wait("the event stream", || Ok(!streamed()?.is_empty()))?;
        plan_and_apply(world, &client)?;
        world.wait("the event of the start", || {
            let text = streamed()?;
            let mut all = text.lines().filter_map(|line| line.strip_prefix("data: "));
            Ok(all.any(|line| {
                let event: Value = serde_json::from_str(line).unwrap_or_default();
                event["resource"] == "db" && event["action"] == "start"
            }))
        })?;
        configuration(world, &client)?;
        ensure(!streamed()?.contains(SECRET), || "an event has the secret".to_owned())
    })();
    stream.kill()?;
    stream.wait()?;
    result?;
    reads(world, &client)?;
    documented_examples(world, &client)?;
    errors(world, &client)
}

/// An agent that starts and stops, and fails each promotion.
const UNPROMOTABLE: &str = r#"#!/bin/sh
case "$1" in
meta-data) echo '<resource-agent name="unpromotable" version="1.0"><version>1.1</version>
    <parameters/><actions><action name="promote" timeout="20s"/><action name="demote" timeout="20s"/>
    </actions></resource-agent>';;
start) touch /run/unpromotable; crm_attribute --promotion -v 5;;
stop) rm -f /run/unpromotable; crm_attribute --promotion -D;;
monitor) [ -e /run/unpromotable ] || exit 7;;
promote) sleep 0.2; exit 1;;
esac
"#;

fn unreached_states(world: &mut World) -> TestResult {
    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let begin = |action: &str, resource: &str| {
        let action = json!({ "action": action, "resource": resource });
        Ok(post(&client, "?wait=true", "", &action)?.expect(202)?.header("location").to_owned())
    };
    let expect = |path: TestResult<String>, kind: Value, words: &str| {
        let path = path?;
        world.wait("the task", || Ok(client.get(&path)?.json["state"] != "running"))?;
        let task = client.get(&path)?;
        ensure(task.json["error"]["kind"] == kind && task.text.contains(words), || {
            task.text.clone()
        })
    };
    world.run_ok(0, "pcs resource create web ocf:test:journal stop_time=5 --wait")?;
    let reversed = begin("resource.disable", "web");
    world.until_output(0, "pcs resource config web", &["target-role=Stopped"])?;
    world.run_ok(0, "pcs resource enable web")?;
    expect(reversed, "operation_failed".into(), "target-role of web")?;

    world.run_ok(0, "pcs property set maintenance-mode=true")?;
    expect(begin("resource.disable", "web"), "blocked".into(), "maintenance")?;
    expect(begin("resource.unmanage", "web"), Value::Null, "done")?;
    world.run_ok(0, "pcs resource manage web")?;
    world
        .run_ok(0, "pcs resource update web stop_time=0 && pcs property unset maintenance-mode")?;

    world.install(0, "/usr/lib/ocf/resource.d/test/unpromotable", UNPROMOTABLE)?;
    world.run_ok(0, "pcs resource create db ocf:test:unpromotable promotable --disabled")?;
    expect(begin("resource.enable", "db-clone"), "operation_failed".into(), "db keeps failing")?;
    expect(begin("resource.enable", "web"), Value::Null, "done")
}

/// Runs the shell examples of docs/api.md, with the current version in place of theirs.
fn documented_examples(world: &World, client: &ApiClient) -> TestResult {
    let blocks = include_str!("../../docs/api.md").split("```sh\n").skip(1);
    let examples: String = blocks.filter_map(|block| block.split("```").next()).collect();
    world.run_ok(0, "pcs node unstandby --all")?;
    let examples = examples.replace("\"0.17\"", client.get("status")?.header("etag"));
    let password = lab::cluster::PASSWORD;
    let script = format!("export no_proxy='*'; cd /run; echo {password} >password.txt\n{examples}");
    world.expect_output(
        0,
        &script,
        &["\"healthy\":true", "pcs node standby ser2", "\"messages\""],
    )?;
    let local =
        "curl -s --noproxy '*' --unix-socket /run/pcsd.socket http://localhost/systole/v1/status";
    world.expect_output(0, local, &["\"standby\":true"]).map(drop)
}

fn plan_and_apply(world: &World, client: &ApiClient) -> TestResult {
    let create = &json!({
        "action": "resource.create",
        "resource": "db",
        "agent": "ocf:pacemaker:Dummy",
        "parameters": { "passwd": SECRET },
    });
    let plan = post(client, "?plan=true", "", create)?.expect(200)?;
    ensure(plan.text.contains("Start") && !plan.text.contains(SECRET), || plan.text.clone())?;
    error(client.send("resources/db", &[])?, 404, "not_found")?;

    world.run_ok(1, "pcs node attribute ser2 site=north")?;
    world.catch_up(0, 1)?;
    error(post(client, "", plan.header("etag"), create)?, 412, "version_mismatch")?;
    let status = client.get("status")?;
    let applied = post(client, "", status.header("etag"), create)?.expect(200)?;
    same(&applied.header("etag").into(), client.get("configuration")?.header("etag"))?;

    let home = world.wait_started(0, "db")?;
    let standby = json!({ "action": "node.standby", "node": world.name(home) });
    let accepted = post(client, "?wait=true", "", &standby)?.expect(202)?;
    let task = || client.get(accepted.header("location")).map(|response| response.json);
    world.wait("the task", || Ok(task()?["state"] != "running"))?;
    same(&task()?["state"], "done")?;
    let version = client.get("configuration")?.header("etag").trim_matches('"').to_owned();
    same(&task()?["version"], version.as_str())?;
    let listed = serde_json::json!({"tasks": [{"id": task()?["id"], "state": "done"}]});
    crate::json::ensure_fits(&client.get("tasks")?.json, &listed)?;
    same(&client.get("resources/db")?.json["resources"][0]["nodes"], [world.name(1 - home)])
}

/// Edits the exported configuration, and puts it back.
fn configuration(world: &World, client: &ApiClient) -> TestResult {
    let export = client.get("configuration")?;
    let edited = export.text.replace("north", "south");
    let version = format!("If-Match: {}", export.header("etag"));
    let put = |path| client.send(path, &["-X", "PUT", "-H", &version, "--json", &edited]);
    let plan = put("configuration?plan=true")?.expect(200)?;
    ensure(plan.text.contains("south") && !plan.text.contains(SECRET), || plan.text.clone())?;
    put("configuration")?.expect(200)?;
    error(put("configuration")?, 412, "version_mismatch")?;
    world.expect_output(0, "cibadmin -Q --scope configuration", &["south", SECRET]).map(drop)
}

/// Reads every route, and compares some with the output of `pcs`.
fn reads(world: &World, client: &ApiClient) -> TestResult {
    let document = client.get("openapi.json")?.json;
    same(&document["openapi"], "3.1.0")?;
    let paths = document["paths"].as_object().into_iter().flatten();
    for (path, _) in paths.filter(|(_, methods)| methods.get("get").is_some()) {
        if !matches!(path.as_str(), "/events" | "/tasks/{id}") {
            let path = path[1..].replace("nodes/{name}", "nodes/ser1");
            let path = path.replace("{id}", "db").replace("{name}", "fence_lab");
            let response = client.get(&path)?;
            ensure(!response.text.contains(SECRET), || format!("{response:?}"))?;
        }
    }
    world.until_idle(0)?;
    for (path, command) in [
        ("nodes", "status nodes both"),
        ("resources", "status resources"),
        ("constraints", "constraint config"),
        ("fencings", "stonith history"),
        ("checkpoints", "config checkpoint --full"),
        ("agents/ocf:pacemaker:Dummy", "resource describe ocf:pacemaker:Dummy"),
    ] {
        let printed = world.run_ok(0, &format!("pcs {command} --output-format=json"))?.stdout;
        same(&client.get(path)?.json, serde_json::from_str::<Value>(&printed).unwrap_or_default())?;
    }
    Ok(())
}

fn errors(world: &World, client: &ApiClient) -> TestResult {
    let stranger = ApiClient { address: client.address.clone(), token: "wrong".to_owned() };
    error(stranger.send("status", &[])?, 401, "unauthenticated")?;
    let query = error(client.send("history?from=soon", &[])?, 400, "malformed")?;
    same(&query["fields"][0]["field"], "from")?;
    error(client.send("changes", &["--data", "a=b"])?, 415, "unsupported_media_type")?;
    error(client.send("changes", &[])?, 405, "method_not_allowed")?;
    let update =
        json!({ "action": "resource.update", "resource": "db", "parameters": { "hue": "red" } });
    let rejected = error(post(client, "", "", &update)?, 422, "rejected")?;
    same(&rejected["fields"][0]["field"], "hue")?;
    same(&rejected["is_forceable"], true)?;

    world.run_ok(0, "pcs cluster stop --all")?;
    error(client.send("status", &[])?, 503, "not_running")?;
    same(&client.send("health", &[])?.expect(503)?.json["running"], false)
}

/// Checks the responses to generated requests. The hooks keep them from changing anything and from
/// naming a host.
fn schemathesis(world: &mut World) -> TestResult {
    // Fill the lists of the responses: a clone, a constraint, a failure and a fencing.
    world.run_ok(
        0,
        "pcs resource create db ocf:pacemaker:Stateful promotable && \
         pcs resource create web ocf:pacemaker:Dummy && \
         pcs constraint location web rule score=5 '#uname eq ser1' && \
         pcs constraint order db-clone then web",
    )?;
    world.wait_started_on(0, "web", 0)?;
    world.run_ok(0, "crm_resource --fail -r web -N ser1 && pcs stonith fence ser2")?;
    world.until_idle(0)?;
    let client = ApiClient::log_in(world, 0, "hacluster")?;
    let before = client.get("configuration")?.text;

    let directory = tempfile::tempdir()?;
    std::fs::write(directory.path().join("openapi.json"), client.get("openapi.json")?.text)?;
    std::fs::write(directory.path().join("hooks.py"), include_str!("api_hooks.py"))?;
    let checks = "not_a_server_error,status_code_conformance,content_type_conformance,\
                  response_schema_conformance";
    let output = Command::new("schemathesis")
        .args(["run", "openapi.json", "--url", client.url("").trim_end_matches('/')])
        .args(["--header", &format!("Authorization: Bearer {}", client.token)])
        .args(["--tls-verify", "false", "--checks", checks, "--exclude-path", "/events"])
        .args(["--phases", "fuzzing", "--seed", "1", "--max-examples", "12", "--no-shrink"])
        .args(["--suppress-health-check", "all", "--request-timeout", "90", "--no-color"])
        .args(["--max-redirects", "0"])
        .envs([("SCHEMATHESIS_HOOKS", "hooks"), ("PYTHONPATH", "."), ("no_proxy", "*")])
        .current_dir(directory.path())
        .output()?;
    let text = [output.stdout, output.stderr].concat();
    ensure(output.status.success(), || String::from_utf8_lossy(&text).into_owned())?;
    same(&client.get("configuration")?.text.into(), before)
}
