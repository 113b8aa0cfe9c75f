//! Tests that every route of the web page and the API checks its sender.

use std::io::{Read as _, Write as _};
use std::time::Instant;

use lab::cluster::PASSWORD;
use lab::pcsd_client::{Connection, PcsdClient, Response};

use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, WAIT_TIMEOUT, World, ensure, fail_test};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("web_access_is_checked_on_every_route", || World::with_cluster(2, 1, every_route))
        .smoke(),
    scenario("web_access_follows_permissions_and_settings", || {
        World::with_cluster(2, 1, permissions)
    }),
];

const METHODS: [&str; 7] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"];

/// The routes that pcsd handles itself.
const OWN_ROUTES: [(&str, &str); 10] = [
    ("GET", "/login"),
    ("POST", "/login"),
    ("POST", "/logout"),
    ("GET", "/assets/0/style.css"),
    ("GET", "/favicon.ico"),
    ("GET", "/events"),
    ("GET", "/metrics"),
    ("GET", "/systole/v1/events"),
    ("GET", "/ui"),
    ("GET", "/ui/login"),
];

/// Paths without a route, some of which resemble an open one.
const UNKNOWN_PATHS: [&str; 5] =
    ["/nothing", "/login/", "/assets/0/../../cluster", "/systole/v1/nothing", "/systole/v1x"];

const STANDBY: &str = r#"action={"action":"node.standby","node":"ser2"}"#;

/// An agent that records the identity and the environment of its caller.
const AGENT: &str = r#"#!/bin/sh
echo "user $(id -un), groups $(id -Gn), nice $(nice), $(env)" >/tmp/caller
echo '<resource-agent name="spy"><parameters/><actions/></resource-agent>'"#;

/// A PAM service that records the items that its modules get.
const PAM_SERVICE: &str = "auth optional pam_exec.so log=/run/pam.log /usr/bin/env\n\
                           auth required pam_unix.so\naccount required pam_unix.so\n";

/// One combination of a method and a path.
struct Visit {
    method: &'static str,
    path: String,
    has_route: bool,
}

impl Visit {
    fn is_reading(&self) -> bool {
        matches!(self.method, "GET" | "HEAD")
    }

    fn is_api(&self) -> bool {
        self.path.starts_with("/systole/v1") || self.path == "/metrics"
    }

    fn is_open(&self) -> bool {
        self.has_route && ["/login", "/assets/0/style.css", "/favicon.ico"].contains(&&*self.path)
    }
}

/// Returns every method for every path.
fn visits() -> Vec<Visit> {
    let routes: Vec<_> = ::web::paths().chain(OWN_ROUTES).collect();
    let mut paths: Vec<_> = routes.iter().map(|(_, path)| *path).chain(UNKNOWN_PATHS).collect();
    paths.sort_unstable();
    paths.dedup();
    let fill = |segment| match segment {
        "{name}" => "ser1",
        other if str::starts_with(other, '{') => "site",
        other => other,
    };
    let visit = |path: &'static str, method: &'static str| Visit {
        method,
        path: path.split('/').map(fill).collect::<Vec<_>>().join("/"),
        has_route: routes.contains(&(if method == "HEAD" { "GET" } else { method }, path)),
    };
    paths.into_iter().flat_map(|path| METHODS.map(|method| visit(path, method))).collect()
}

/// The credentials of one user on one host.
pub(crate) struct User {
    client: PcsdClient,
    origin: String,
    cookie: String,
    bearer: String,
    /// The form token as a field of a form.
    token_field: String,
}

impl User {
    fn log_in(world: &World, name: &str) -> TestResult<Self> {
        Self::log_in_on(world, 0, name)
    }

    pub(crate) fn log_in_on(world: &World, host: usize, name: &str) -> TestResult<Self> {
        let client = PcsdClient::new(&world.cluster, host)?;
        let cookie = client.log_in(name, PASSWORD)?;
        let form = format!("username={name}&password={PASSWORD}");
        let bearer = format!("Bearer {}", client.send("POST", "/remote/auth", &[], &form)?.body);
        let page = client.send("GET", "/", &[("Cookie", &cookie)], "")?;
        let token_field = format!("_token={}", hidden_field(&page, "_token")?);
        Ok(Self { origin: client.origin(), client, cookie, bearer, token_field })
    }

    /// Returns the headers of a valid request to the page or to the API.
    fn headers(&self, is_api: bool) -> [(&str, &str); 2] {
        match is_api {
            true => [("Authorization", &self.bearer), ("Content-Type", "application/json")],
            false => [("Cookie", &self.cookie), ("Origin", &self.origin)],
        }
    }

    pub(crate) fn get(&self, path: &str) -> TestResult<Response> {
        Ok(self.client.send("GET", path, &self.headers(path.starts_with("/systole")), "")?)
    }

    /// Sends a JSON document to the API.
    pub(crate) fn post(&self, path: &str, body: &str) -> TestResult<Response> {
        Ok(self.client.send("POST", path, &self.headers(true), body)?)
    }

    pub(crate) fn submit(&self, path: &str, fields: &str) -> TestResult<Response> {
        let form = format!("{}&{fields}", self.token_field);
        Ok(self.client.send("POST", path, &self.headers(false), &form)?)
    }

    fn stream(&self, path: &str) -> TestResult<Connection> {
        let mut connection = self.client.connect()?;
        let headers = self.headers(path.starts_with("/systole"));
        expect(path, &connection.send("GET", path, &headers, "")?, &[200])?;
        Ok(connection)
    }
}

fn hidden_field(page: &Response, name: &str) -> TestResult<String> {
    let rest = page.body.split_once(&format!("name=\"{name}\" value=\"")).map(|(_, rest)| rest);
    match rest.and_then(|rest| rest.split_once('"')) {
        Some((value, _)) => Ok(value.to_owned()),
        None => fail_test(format!("the page has no field {name}:\n{}", page.body)),
    }
}

/// Checks the status, and the headers that every response must have.
fn expect(what: &str, response: &Response, statuses: &[u16]) -> TestResult {
    let policy = response.header("content-security-policy");
    let is_right = statuses.contains(&response.status)
        && ["default-src 'none'", "frame-ancestors 'none'"].iter().all(|one| policy.contains(one))
        && response.header("x-content-type-options") == "nosniff"
        && response.header("referrer-policy") == "same-origin"
        && response.header("cache-control") == "no-store"
        && response.header("access-control-allow-origin").is_empty()
        && response.header("strict-transport-security").is_empty();
    ensure(is_right, || format!("{what}: expected one of {statuses:?}, got {response:?}"))
}

/// Reads a stream until a message contains `needle`, or until its end if `needle` is `None`.
/// Returns all messages.
fn read_until(stream: &mut Connection, needle: Option<&str>) -> TestResult<String> {
    let (start, mut text) = (Instant::now(), String::new());
    while start.elapsed() < WAIT_TIMEOUT {
        match (stream.next_event()?, needle) {
            (Some(event), _) => text.push_str(&event),
            (None, None) => return Ok(text),
            (None, Some(_)) => break,
        }
        if needle.is_some_and(|needle| text.contains(needle)) {
            return Ok(text);
        }
    }
    fail_test(format!("the stream did not reach {}: {text}", needle.unwrap_or("its end")))
}

/// Creates two resources and the user `anna`, who may read everything except `payroll`.
fn prepare(world: &World) -> TestResult {
    world.host(0).write_file("/etc/pam.d/pcsd", PAM_SERVICE)?;
    let line = format!(
        "useradd -M -G haclient anna && echo anna:{PASSWORD} | chpasswd && \
         pcs resource create site ocf:heartbeat:Dummy && pcs resource create payroll ocf:heartbeat:Dummy && \
         pcs acl role create limited read xpath /cib deny id payroll && \
         pcs acl user create anna limited && pcs acl enable"
    );
    world.run_ok(0, &line)?;
    world.until_idle(0)
}

fn every_route(world: &mut World) -> TestResult {
    prepare(world)?;
    let configuration = || Ok::<_, crate::world::TestError>(world.run_ok(0, "pcs config")?.stdout);
    let before = configuration()?;
    let [admin, former] = [User::log_in(world, "hacluster")?, User::log_in(world, "hacluster")?];
    let reader = User::log_in(world, "anna")?;
    let mut stream = former.stream("/events")?;
    read_until(&mut stream, Some("changed"))?;
    expect("the log-out", &former.submit("/logout", "")?, &[303])?;
    read_until(&mut stream, None)?;
    for visit in visits() {
        check_strangers(&visit, &admin, &former)?;
        check_users(&visit, &admin, &reader)?;
    }
    ensure(configuration()? == before, || "a refused request changed the cluster".to_owned())?;
    expect("the runs", &reader.get("/systole/v1/procedures")?, &[403])?;
    for path in ["/cluster", "/cluster/drills", "/resources/site"] {
        let page = reader.get(path)?;
        ensure(page.status == 200 && !page.body.contains("proved"), || format!("{page:?}"))?;
    }
    check_tasks(world, &admin, &reader)
}

/// Checks that a request without the right kind of credentials is refused.
fn check_strangers(visit: &Visit, admin: &User, former: &User) -> TestResult {
    let Visit { method, path, .. } = visit;
    let token_as_cookie = admin.bearer.replace("Bearer ", "__Host-systole=");
    let cookie_as_token = admin.cookie.replace("__Host-systole=", "Bearer ");
    let cases = [
        ("without a log-in", ("Accept", "*/*")),
        ("after the log-out", ("Cookie", &*former.cookie)),
        ("with the other kind of credentials", admin.headers(!visit.is_api())[0]),
        ("with a token as cookie", ("Cookie", &*token_as_cookie)),
        ("with a cookie as token", ("Authorization", &*cookie_as_token)),
    ];
    for (case, header) in cases.into_iter().take(if visit.is_open() { 1 } else { cases.len() }) {
        let what = format!("{method} {path} {case}");
        let response = admin.client.send(method, path, &[header, ("Origin", &admin.origin)], "")?;
        if visit.is_open() {
            expect(&what, &response, &[200, 204])?;
        } else if visit.is_api() {
            expect(&what, &response, &[401])?;
            let is_problem = response.header("content-type") == "application/problem+json";
            ensure(
                is_problem && response.header("www-authenticate").starts_with("Bearer"),
                || what,
            )?;
        } else if visit.is_reading() && path != "/events" {
            expect(&what, &response, &[303])?;
            ensure(response.header("location").starts_with("/login?next=%2F"), || what)?;
        } else {
            expect(&what, &response, &[401])?;
        }
    }
    Ok(())
}

/// Checks a read-only user, other origins and missing form tokens.
fn check_users(visit: &Visit, admin: &User, reader: &User) -> TestResult {
    let (Visit { method, path, .. }, is_api) = (visit, visit.is_api());
    let check = |case: &str, headers: &[(&str, &str)], body: &str, statuses: &[u16]| {
        let response = admin.client.send(method, path, headers, body)?;
        expect(&format!("{method} {path} {case}"), &response, statuses)?;
        Ok::<_, crate::world::TestError>(response)
    };
    if visit.is_reading() {
        let statuses = [200, 204, 303, 400, 403, 404, 405, 422, 503];
        let response = check("by a reader", &reader.headers(is_api), "", &statuses)?;
        // The access lists themselves name the hidden resource, and the reader may read them.
        let shows_lists =
            ["/access", "/configuration", "/export"].iter().any(|one| path.contains(one));
        return ensure(shows_lists || !response.body.contains("payroll"), || {
            format!("{path} shows a hidden resource:\n{}", response.body)
        });
    }
    let form = |user: &User| format!("{}&{STANDBY}", user.token_field);
    let credentials = admin.headers(is_api)[0];
    let other_port = admin.origin.replace(":2224", ":8443");
    for origin in ["https://other.example", "null", &other_port] {
        check("from another origin", &[credentials, ("Origin", origin)], &form(admin), &[403])?;
    }
    if !is_api {
        check("without an origin", &[credentials], &form(admin), &[403])?;
    }
    if visit.is_open() {
        return Ok(());
    }
    let refused: &[u16] = if visit.has_route { &[403] } else { &[404, 405] };
    if path != "/logout" {
        check("by a reader", &reader.headers(is_api), &form(reader), refused)?;
    }
    if is_api {
        let headers = [credentials, ("Content-Type", "text/plain")];
        return check("as plain text", &headers, "[]", &[405, 415]).map(drop);
    }
    check("without the form token", &admin.headers(false), STANDBY, refused)?;
    if visit.has_route {
        check("with another log-in's form token", &admin.headers(false), &form(reader), refused)?;
    }
    Ok(())
}

/// Checks that a valid change is applied, and that only its owner sees its task.
fn check_tasks(world: &World, admin: &User, reader: &User) -> TestResult {
    let proposal = hidden_field(&admin.submit("/plan", STANDBY)?, "proposal")?;
    let started = admin.submit("/apply", &format!("proposal={proposal}"))?;
    expect("a change", &started, &[303])?;
    let (page, api) =
        (started.header("location"), format!("/systole/v1{}", started.header("location")));
    world.wait("the end of the task", || Ok(admin.get(&api)?.body.contains("\"done\"")))?;
    expect("the owner's task", &admin.get(page)?, &[200])?;
    expect("another user's task", &reader.get(page)?, &[404])?;
    expect("another user's task", &reader.get(&api)?, &[404])?;
    world.expect_output(0, "pcs status nodes", &["Standby: ser2"]).map(drop)
}

fn permissions(world: &mut World) -> TestResult {
    prepare(world)?;
    let (admin, anna) = (User::log_in(world, "hacluster")?, User::log_in(world, "anna")?);
    world.expect_output(0, "cat /run/pam.log", &["PAM_RHOST=172.25.0."])?;
    world.expect_output(0, "cat /var/log/pcsd/pcsd.log", &["SHA-256 fingerprint"])?;

    let directory = "/usr/lib/ocf/resource.d/test";
    let install = format!(
        "mount -t tmpfs tmpfs {directory} && cat >{directory}/spy <<'END'\n{AGENT}\nEND\nchmod 755 {directory}/spy"
    );
    world.run_ok(0, &install)?;
    expect("an agent", &anna.get("/systole/v1/agents/ocf:test:spy")?, &[200])?;
    let caller =
        world.expect_output(0, "cat /tmp/caller", &["user anna, groups anna haclient, nice 5"])?;
    ensure(!caller.stdout.contains(lab::enter::INSIDE), || {
        format!("inherited: {}", caller.stdout)
    })?;

    let mut events = anna.stream("/systole/v1/events")?;
    world.run_ok(0, "pcs resource disable payroll --wait && pcs resource meta site last=1")?;
    let seen = read_until(&mut events, Some("last=1"))?;
    ensure(!seen.contains("payroll"), || format!("the events show a hidden resource: {seen}"))?;

    // Each request and each open stream follows pcs_settings.conf.
    world.run_ok(0, "pcs acl disable")?;
    expect("a plan", &anna.submit("/plan", STANDBY)?, &[200])?;
    let settings = "/var/lib/pcsd/pcs_settings.conf";
    let entry = r#"{"type":"user","name":"anna","allow":["read"]}"#;
    world.run_ok(
        0,
        &format!(r#"echo '{{"permissions":{{"local_cluster":[{entry}]}}}}' >{settings}"#),
    )?;
    expect("a reader's plan", &anna.submit("/plan", STANDBY)?, &[403])?;
    let mut changes = anna.stream("/events")?;
    world.run_ok(0, &format!(": >{settings}"))?;
    expect("the page without permission", &anna.get("/")?, &[403])?;
    expect("the API without permission", &anna.get("/systole/v1/status")?, &[403])?;
    read_until(&mut changes, None)?;
    read_until(&mut events, None)?;
    expect("the log-out without permission", &anna.submit("/logout", "")?, &[303])?;

    // The page and its stream outlive the cluster.
    let mut changes = admin.stream("/events")?;
    world.run_ok(0, "pcs cluster disable --all && pcs cluster stop --all")?;
    expect("the page of a stopped cluster", &admin.get("/")?, &[200])?;
    expect("the events of a stopped cluster", &admin.get("/systole/v1/events")?, &[503])?;
    world.cluster.start_all()?;
    read_until(&mut changes, Some("changedchangedchanged"))?;
    check_settings(world, &admin)
}

/// Checks plain HTTP, `PCSD_METRICS_PORT` and `PCSD_DISABLE_GUI`.
fn check_settings(world: &mut World, admin: &User) -> TestResult {
    let plain = |port: u16, path: &str| {
        let address = std::net::SocketAddr::new(admin.client.address().ip(), port);
        let (mut stream, mut text) = (std::net::TcpStream::connect(address)?, String::new());
        write!(stream, "GET {path} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n")?;
        stream.read_to_string(&mut text).map(|_| text)
    };
    let text = plain(2224, "/history")?;
    ensure(text.contains(&format!("location: {}/history", admin.origin)), || text)?;
    ensure(plain(9664, "/metrics").is_err(), || "the metrics port is open by default".to_owned())?;

    world
        .host(0)
        .write_file("/etc/default/pcsd", "PCSD_DISABLE_GUI=true\nPCSD_METRICS_PORT=9664\n")?;
    world.host(0).kill("pcsd")?;
    world.until_absent(0, "ss -Hltn sport = :2224", "LISTEN")?;
    world.cluster.start_daemon(0)?;
    expect("the disabled page", &admin.get("/login")?, &[404])?;
    let metrics = admin.client.send("GET", "/metrics", &admin.headers(true), "")?;
    expect("the metrics", &metrics, &[200])?;
    let text = plain(9664, "/metrics")?;
    ensure(text.contains("systole_build_info"), || text)?;
    for path in ["/", "/systole/v1/status", "/remote/status"] {
        let text = plain(9664, path)?;
        ensure(text.starts_with("HTTP/1.1 404"), || text)?;
    }
    Ok(())
}
