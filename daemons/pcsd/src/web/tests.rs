//! Tests of the routes that pcsd handles without a worker.

use std::time::{Duration, Instant};

use axum::body::Body;
use http_body_util::BodyExt as _;
use model::Paths;

use super::sessions::SessionKey;
use super::state::{STREAMS_MAX, lock};
use super::*;
use crate::services::Services;
use crate::supervisor::Supervisor;
use crate::users::login::Login;

const CLIENT: Source = Source::Address(std::net::IpAddr::V4(std::net::Ipv4Addr::new(192, 0, 2, 1)));
const ORIGIN: (&str, &str) = ("origin", "https://n1:2224");

struct Server {
    _root: tempfile::TempDir,
    web: Web,
}

impl Server {
    fn new(settings: WebSettings) -> Self {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let supervisor = Supervisor::launch(paths.clone(), "/bin/false".into()).unwrap();
        let sbd = crate::sbd_daemon::SbdDaemon::new(paths.clone(), "/bin/false".into());
        let external = crate::external::ExternalServices::new(paths.clone(), "/bin/false".into());
        let certificate = crate::certificate::load(&paths, "n1").unwrap();
        let remote =
            Remote::new(paths, Services::Supervised(supervisor, sbd, external), certificate, None)
                .unwrap();
        Self { _root: root, web: Web::new(Arc::new(remote), "n1".to_owned(), settings) }
    }

    /// Starts a log-in without a password check, and returns its `Cookie` header.
    fn cookie(&self) -> String {
        // pcsd's own password makes hacluster exist on a machine without that account.
        let password = self.web.shared.remote.paths().pcsd_password();
        if !password.exists() {
            crate::store::write(&password, b"{}", crate::store::SECRET).unwrap();
        }
        let value = lock(&self.web.shared.sessions).start("hacluster", Instant::now()).unwrap();
        format!("other=ä; {}={value}", sessions::COOKIE)
    }

    async fn send(&self, line: &str, headers: &[(&str, &str)], body: &str) -> Response {
        self.web.respond(request(line, headers, body), CLIENT).await
    }
}

fn request(line: &str, headers: &[(&str, &str)], body: &str) -> Request {
    let (method, target) = line.split_once(' ').unwrap();
    let request = Request::builder().method(method).uri(target).header("host", "n1:2224");
    let request = headers
        .iter()
        .fold(request, |request, (name, value)| request.header(*name, value.as_bytes()));
    request.body(Body::from(body.to_owned())).unwrap()
}

fn header_of<'a>(response: &'a Response, name: &str) -> &'a str {
    response.headers().get(name).map_or("", |value| value.to_str().unwrap())
}

async fn text(response: Response) -> String {
    String::from_utf8(response.into_body().collect().await.unwrap().to_bytes().into()).unwrap()
}

#[tokio::test]
async fn a_login_replaces_the_cookie_and_leads_only_to_this_host() {
    let server = Server::new(WebSettings::default());
    crate::users::password::set(&server.web.shared.remote.paths().pcsd_password(), "sesame")
        .unwrap();
    let former = server.cookie();
    let form = "username=hacluster&password=sesame&next=//other.example";
    let response = server.send("POST /login", &[ORIGIN, ("cookie", &former)], form).await;
    assert_eq!((response.status().as_u16(), header_of(&response, "location")), (303, "/"));
    let (cookie, attributes) = header_of(&response, "set-cookie").split_once("; ").unwrap();
    assert_eq!(cookie.strip_prefix("__Host-systole=").unwrap().len(), 64);
    assert_eq!(attributes, "Path=/; Secure; HttpOnly; SameSite=Strict");
    for (cookie, location) in [(cookie, "/"), (&former, "/login?next=%2Fui%3Fa%3Db")] {
        let response = server.send("GET /ui?a=b", &[("cookie", cookie)], "").await;
        assert_eq!(header_of(&response, "location"), location);
    }
}

#[tokio::test]
async fn failed_logins_show_the_form_and_count_together_with_remote_auth() {
    let server = Server::new(WebSettings::default());
    let response = server.send("POST /login", &[ORIGIN], "username=%3Cb%3E").await;
    assert_eq!((response.status().as_u16(), header_of(&response, "set-cookie")), (200, ""));
    assert!(text(response).await.contains("value=\"&lt;b&gt;\""));
    for _ in 0..4 {
        assert_eq!(server.web.shared.remote.check_password(CLIENT, "", "").await, Login::Refused);
    }
    assert_eq!(server.send("POST /login", &[ORIGIN], "").await.status(), 429);
}

#[tokio::test]
async fn a_login_needs_our_origin_and_a_small_body() {
    let server = Server::new(WebSettings::default());
    assert_eq!(server.send("POST /login", &[], "").await.status(), 403);
    assert_eq!(server.send("POST /login", &[("origin", "https://n1")], "").await.status(), 403);
    assert_eq!(server.send("POST /login", &[ORIGIN], &"a".repeat(8193)).await.status(), 413);
}

#[tokio::test]
async fn live_updates_do_not_extend_a_login() {
    let lifetime = Duration::from_secs(3600);
    let server = Server::new(WebSettings { session_lifetime: lifetime, has_page: true });
    let refresh = (web::protocol::REFRESH_HEADER, "1");
    for (line, header, is_extended) in
        [("GET /ui", ORIGIN, true), ("GET /ui", refresh, false), ("GET /events", ORIGIN, false)]
    {
        let cookie = server.cookie();
        let end = Instant::now() + lifetime;
        tokio::time::sleep(Duration::from_millis(1)).await;
        let request = request(line, &[("cookie", &cookie), header], "");
        let key = SessionKey::from_headers(request.headers()).unwrap();
        server.web.respond(request, CLIENT).await;
        assert_eq!(
            lock(&server.web.shared.sessions).get(&key, end).is_some(),
            is_extended,
            "{line}"
        );
    }
}

#[tokio::test]
async fn streams_are_limited_and_release_the_watch() {
    let server = Server::new(WebSettings::default());
    let (cookie, shared) = (server.cookie(), &server.web.shared);
    let mut streams = Vec::new();
    for _ in 0..STREAMS_MAX {
        let mut body = server.send("GET /events", &[("cookie", &cookie)], "").await.into_body();
        let message = body.frame().await.unwrap().unwrap().into_data().unwrap();
        assert_eq!(message, "data: changed\n\n");
        streams.push(body);
    }
    assert_eq!(server.send("GET /events", &[("cookie", &cookie)], "").await.status(), 429);
    assert_eq!(lock(&shared.watch).strong_count(), STREAMS_MAX);
    drop(streams);
    let released = async {
        while lock(&shared.watch).strong_count() > 0 {
            tokio::time::sleep(Duration::from_millis(1)).await;
        }
    };
    tokio::time::timeout(Duration::from_secs(60), released).await.unwrap();
    assert_eq!(shared.streams.available_permits(), STREAMS_MAX);
}

#[tokio::test]
async fn only_the_current_version_of_an_asset_is_cached() {
    let server = Server::new(WebSettings::default());
    let path = web::assets::Asset::named("script.js").unwrap().path();
    let response = server.send(&format!("GET {path}"), &[], "").await;
    assert!(header_of(&response, "cache-control").contains("immutable"));
    let response = server.send("GET /assets/0/script.js", &[], "").await;
    assert_eq!(
        (response.status().as_u16(), header_of(&response, "cache-control")),
        (200, "no-store")
    );
    assert_eq!(server.send("GET /assets/0/pcsd.key", &[], "").await.status(), 404);
}

#[tokio::test]
async fn the_local_user_counts_only_for_the_api_and_only_without_a_token() {
    let server = Server::new(WebSettings::default());
    let wrong_token = ("authorization", "Bearer guess");
    for (line, header, status) in [
        ("GET /systole/v1/events", ORIGIN, 503),
        ("GET /systole/v1/events", wrong_token, 401),
        ("POST /systole/v1/events", ORIGIN, 405),
        ("GET /events", ORIGIN, 401),
    ] {
        let response = server.web.respond(request(line, &[header], ""), Source::User(0)).await;
        assert_eq!(response.status(), status, "{line}");
        assert!(!text(response).await.is_empty());
    }
}

#[test]
fn plain_http_is_redirected_only_if_it_reads() {
    let response = redirect_to_https(&request("GET /history?node=a", &[], ""));
    assert_eq!(header_of(&response, "location"), "https://n1:2224/history?node=a");
    assert_eq!(redirect_to_https(&request("POST /login", &[], "")).status(), 400);
}
