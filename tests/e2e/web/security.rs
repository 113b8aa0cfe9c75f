//! Tasks that involve secrets and access lists.

use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use serde_json::json;

use super::browser::{Browser, origin};
use super::shop;
use crate::world::{TestResult, World, ensure, pause};

const SECRET: &str = "hush-4711";

const COOKIE: &str = "__Host-systole";

/// A fence agent that records each successful monitor. It repeats its password in its output, as
/// the verbose mode of real agents does.
const FENCE_AGENT: &str = r#"#!/bin/sh
[ "$1 $2" = "-o metadata" ] && input=action=metadata || input=$(cat)
case $input in *action=metadata*)
    echo '<resource-agent name="fence_guarded" shortdesc="A switch with a password"><parameters>
    <parameter name="action"><content type="string"/></parameter>
    <parameter name="password"><content type="string"/></parameter></parameters><actions>
    <action name="off"/><action name="monitor"/><action name="metadata"/></actions></resource-agent>'
    exit 0;;
esac
echo "$input"
case $input in *password=@SECRET@*) ;; *) echo "Failed: login denied" >&2; exit 1;; esac
case $input in *action=monitor*) echo passed >> /run/guarded;; *) exit 1;; esac
"#;

/// A script that sends a request to the API of the local pcsd, and prints the response as it arrives.
const API_CLIENT: &str = r#"import socket, sys
s = socket.socket(socket.AF_UNIX)
s.connect("/run/pcsd.socket")
for path in sys.argv[1:]:
    close = "Connection: close\r\n" if path == sys.argv[-1] else ""
    s.sendall(("GET /systole/v1/%s HTTP/1.1\r\nHost: local\r\n%s\r\n" % (path, close)).encode())
while data := s.recv(65536):
    sys.stdout.buffer.write(data)
    sys.stdout.flush()"#;

const API_PATHS: &str =
    "status problems nodes resources constraints directors history checkpoints configuration";

/// Requests the given paths and the pages that they link to. Of the links that differ only in a
/// time or a version, it follows the last few. Returns the paths whose response contains a text.
const SEARCH_PAGES: &str = r"(async ([text, paths]) => {
    const [queue, found, series] = [new Set(paths), [], {}];
    for (const path of queue) {
      const html = await (await fetch(path)).text();
      if (html.includes(text)) found.push(path);
      for (const link of new DOMParser().parseFromString(html, 'text/html').querySelectorAll('a[href^=\x22/\x22]')) {
        const target = link.getAttribute('href');
        const kind = target.replace(/\d+/g, '');
        if (queue.has(target) || /^\/(agents|forms)/.test(target)) continue;
        if ((series[kind] = (series[kind] ?? 0) + 1) <= 2) queue.add(target);
      }
    }
    return [queue.size, found];
  })(arguments)";

/// Fails if a page that can be reached from `paths` contains `text`.
fn check_no_page_has(browser: &Browser, text: &str, paths: &[&str]) -> TestResult {
    let result = browser.evaluate(SEARCH_PAGES, &[json!(text), json!(paths)])?;
    ensure(result[0].as_u64() > Some(10), || format!("only {} pages were searched", result[0]))?;
    ensure(result[1] == json!([]), || format!("`{text}` is in {}", result[1]))
}

/// Returns the command with which a user requests paths of the API.
fn api_command(world: &World, user: &str, paths: &str) -> TestResult<String> {
    world.host(0).write_file("/run/api.py", API_CLIENT)?;
    Ok(format!("systole as-user {user} python3 /run/api.py {paths}"))
}

fn check_lacks(place: &str, text: &str, hidden: &str) -> TestResult {
    ensure(!text.contains(hidden), || format!("`{hidden}` is in {place}:\n{text:.3000}"))
}

/// Adds a fence device and tests it. Its password must be in no response, log or process list.
pub(super) fn add_a_fence_device_with_a_password(
    world: &mut World,
    browser: &mut Browser,
) -> TestResult {
    // All hosts share the lab's overlay on this directory.
    let agent = "/usr/sbin/fence_guarded";
    world.host(0).write_file(agent, &FENCE_AGENT.replace("@SECRET@", SECRET))?;
    world.run_ok(0, &format!("chmod 755 {agent}"))?;
    let is_done = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let watcher = scope.spawn(|| watch_command_lines(&is_done));
        let result = add_and_test_device(world, browser);
        is_done.store(true, Ordering::Relaxed);
        result.and(watcher.join().map_err(|_| "the watcher has panicked".to_owned())?)
    })?;
    world.expect_output(0, "cibadmin -Q --scope resources", &[SECRET])?;

    check_no_page_has(browser, SECRET, &["/", "/forms/settings?resource=guard"])?;
    let paths = format!("resources/guard resources/guard/explanation {API_PATHS}");
    let api = world.expect_output(0, &api_command(world, "root", &paths)?, &["fence_guarded"])?;
    check_lacks("the API", &api.stdout, SECRET)?;
    for host in 0..world.count() {
        let output = lab::enter::directory().join(world.name(host)).join("pcsd.out");
        check_lacks("pcsd's output", &fs::read_to_string(output)?, SECRET)?;
        let logs = world.expect_output(
            host,
            "grep -rh '' /var/log/pacemaker /var/log/pcsd",
            &["guard"],
        )?;
        check_lacks("the logs", &logs.stdout, SECRET)?;
    }
    // The page of a deleted device would report an error at its next update.
    browser.click("Overview")?;
    world.run_ok(0, "pcs stonith delete guard").map(drop)
}

fn add_and_test_device(world: &World, browser: &mut Browser) -> TestResult {
    let check_screen = |browser: &Browser| {
        let html = browser.evaluate("location.href + document.documentElement.outerHTML", &[])?;
        check_lacks("the page", html.as_str().unwrap_or_default(), SECRET)
    };
    browser.click("Fencing")?;
    browser.click("Add a fence device")?;
    browser.click("fence_guarded")?;
    browser.fill("Name", "not a name")?;
    browser.fill("password", SECRET)?;
    browser.fill("pcmk_host_list", "ser2")?;
    browser.click("Show the plan")?;
    // The form comes back with an error. It must keep the password without containing it.
    browser.see(&["Nothing was changed"])?;
    check_screen(browser)?;
    browser.fill("Name", "guard")?;
    browser.click("Show the plan")?;
    browser.see(&["pcs stonith create guard"])?;
    check_screen(browser)?;
    browser.apply()?;
    check_screen(browser)?;
    browser.click("Close")?;
    world.wait_started(0, "guard")?;
    world.until_idle(0)?;

    world.run_ok(0, "rm -f /run/guarded")?;
    browser.click("Test")?;
    browser.apply()?;
    check_screen(browser)?;
    world.expect_output(0, "cat /run/guarded", &["passed"])?;
    browser.click("Close")
}

/// Samples the command lines of all hosts until `is_done` is set, and fails if one has the secret.
fn watch_command_lines(is_done: &AtomicBool) -> TestResult {
    while !is_done.load(Ordering::Relaxed) {
        for process in fs::read_dir("/proc")?.flatten() {
            let line = fs::read(process.path().join("cmdline")).unwrap_or_default();
            check_lacks("a command line", &String::from_utf8_lossy(&line), SECRET)?;
        }
        pause(Duration::from_millis(20));
    }
    Ok(())
}

/// Works as a user who may read only the group `shop`, and logs out.
pub(super) fn work_as_a_restricted_user(world: &mut World, browser: &mut Browser) -> TestResult {
    let markup = "<script>window.hasRun = true</script>";
    shop::add_user(world, "anna")?;
    for line in [
        "pcs resource create payroll ocf:test:journal slow_on=classified --wait",
        "pcs constraint order payroll then shop kind=Optional",
        &format!(
            "cibadmin --modify --xml-text '<primitive id=\"web\" description=\"{}\"/>'",
            markup.replace('<', "&lt;").replace('>', "&gt;")
        ),
        "pcs acl role create shopkeeper read id shop",
        "pcs acl user create anna shopkeeper",
        "pcs acl enable",
    ] {
        world.run_ok(0, line)?;
    }
    browser.see(&["payroll"])?;
    // A log-out ends the event stream, and the pages that anna may not read are refused.
    browser.audit.expect_failure("", "status of 401");
    browser.audit.expect_failure("", "status of 403");
    browser.audit.expect_failure("/resources/payroll", "status of 404");
    browser.click("Log out")?;
    browser.log_in("anna", shop::USER_PASSWORD)?;
    // As for `pcs status`, the role also needs the nodes and the group's part of the status.
    browser.see(&["do not let user `anna` see the status"])?;
    world.run_ok(
        0,
        "pcs acl permission add shopkeeper read xpath /cib/configuration/nodes read xpath /cib/status \
         deny xpath \"//lrm_resource[not(@id='address' or @id='web')]\"",
    )?;
    browser.open("/")?;
    browser.see_on_node(world.name(world.wait_started(0, "web")?), "web")?;

    browser.click("web")?;
    browser.see(&[markup])?;
    ensure(browser.evaluate("window.hasRun", &[])?.is_null(), || {
        "a description ran as a script".to_owned()
    })?;
    let buttons = "visible('button:disabled').filter(one => one.title.includes('may only read'))";
    browser.wait("disabled buttons that say why", &format!("{buttons}.length"), &[])?;
    // A page that was opened before the user lost a right still has enabled buttons.
    let click =
        format!("({buttons}.forEach(one => one.disabled = false), control('Disable').click())");
    browser.evaluate(&click, &[])?;
    browser.see(&["You may not do this"])?;
    browser.click("Close")?;
    check_lacks(
        "the configuration",
        &world.run_ok(0, "pcs resource config shop")?.stdout,
        "Stopped",
    )?;

    check_no_page_has(browser, "payroll", &["/"])?;
    check_no_page_has(browser, "classified", &["/resources/payroll"])?;
    let api = world.expect_output(0, &api_command(world, "anna", API_PATHS)?, &["172.25.0.90"])?;
    check_lacks("the API", &api.stdout, "payroll")?;
    check_streams(world, browser)?;
    check_the_old_cookie(world, browser)?;
    world.run_ok(0, "pcs acl disable && pcs resource delete payroll").map(drop)
}

/// Changes a hidden and a visible resource while anna reads the streams of the page and the API.
fn check_streams(world: &World, browser: &Browser) -> TestResult {
    let listen = "!!(window.heard = [], new EventSource('/events').onmessage = ({ data }) => heard.push(data))";
    browser.evaluate(listen, &[])?;
    world.run_ok(0, &format!("{} >/run/events 2>&1 &", api_command(world, "anna", "events")?))?;
    // The stream is open once a change appears in it.
    world.until_output(
        0,
        "pcs resource meta web round=$(date +%N); cat /run/events",
        &["round="],
    )?;
    world.run_ok(0, "pcs resource disable payroll --wait && pcs resource meta web last=1")?;
    world.until_output(0, "cat /run/events", &["last=1"])?;
    check_lacks("the API's stream", &world.run_ok(0, "cat /run/events")?.stdout, "payroll")?;
    let heard = browser.wait("a message of the page's stream", "heard.join()", &[])?;
    check_lacks("the page's stream", &heard.to_string(), "payroll")
}

/// Checks that a copy of the cookie works until the log-out, and not afterwards.
fn check_the_old_cookie(world: &World, browser: &mut Browser) -> TestResult {
    let cookie = browser.driver.run(browser.driver.client.get_named_cookie(COOKIE))?;
    let copy = json!({ "name": COOKIE, "value": cookie.value(), "url": origin(world, 0), "path": "/", "secure": true });
    let return_with_copy = |browser: &mut Browser| {
        browser.driver.devtools("Network.clearBrowserCookies", &json!({}))?;
        browser.driver.devtools("Network.setCookie", &copy)?;
        browser.open("/")
    };
    browser.open("/login")?;
    return_with_copy(browser)?;
    browser.click("Log out")?;
    browser.see(&["Log in to ser1"])?;
    return_with_copy(browser)?;
    browser.see(&["Log in to ser1"])
}
