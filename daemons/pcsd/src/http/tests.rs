//! Tests of the HTTPS and Unix socket endpoints, with host files in a temporary directory.

use std::time::{Duration, Instant};

use http_body_util::{BodyExt as _, Full};
use hyper::body::Bytes;
use hyper::client::conn::http1;
use model::Paths;
use pcs::cluster::protocol::{FileCode, FilesResponse, HostState};

use super::*;
use crate::services::Services;
use crate::supervisor::Supervisor;

struct Host {
    _root: tempfile::TempDir,
    paths: Paths,
    handlers: Arc<Handlers>,
}

/// Returns a source address for an in-memory test connection.
fn address(number: u8) -> Source {
    Source::Address([192, 0, 2, number].into())
}

impl Host {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        let supervisor = Supervisor::launch(paths.clone(), "/bin/false".into()).unwrap();
        let sbd = crate::sbd_daemon::SbdDaemon::new(paths.clone(), "/bin/false".into());
        let external = crate::external::ExternalServices::new(paths.clone(), "/bin/false".into());
        let services = Services::Supervised(supervisor, sbd, external);
        let certificate = crate::certificate::load(&paths, "n1").unwrap();
        let remote = Arc::new(Remote::new(paths.clone(), services, certificate, None).unwrap());
        let web = Web::new(Arc::clone(&remote), "n1".to_owned(), Default::default());
        Self { _root: root, paths, handlers: Arc::new(Handlers { remote, web }) }
    }

    /// Sends a request as the local user `uid`, or as a network client with `token` if `uid` is
    /// `None`.
    async fn ask(&self, uid: Option<u32>, token: &str, name: &str, body: &str) -> (u16, String) {
        let request = Request::post(format!("/remote/{name}"))
            .header(COOKIE, format!("CIB_user=root; token={token}"));
        self.send(uid, request, body).await
    }

    /// Sends a request as local root, imitating a third-party client.
    async fn ask_as_other(&self, name: &str, body: &str) -> (u16, String) {
        let request = Request::post(format!("/remote/{name}")).header(hyper::header::ACCEPT, "*/*");
        self.send(Some(0), request, body).await
    }

    async fn send(
        &self,
        uid: Option<u32>,
        request: hyper::http::request::Builder,
        body: &str,
    ) -> (u16, String) {
        let ours = self.connect(uid.map_or(address(1), Source::User)).await;
        let (mut sender, driver) = http1::handshake(TokioIo::new(ours)).await.unwrap();
        tokio::spawn(driver);
        let request = request.body(Full::new(Bytes::from(body.to_owned()))).unwrap();
        let answer = sender.send_request(request).await.unwrap();
        let status = answer.status().as_u16();
        let body = answer.into_body().collect().await.unwrap().to_bytes();
        (status, String::from_utf8(body.to_vec()).unwrap())
    }

    async fn connect(&self, source: Source) -> tokio::io::DuplexStream {
        let (ours, theirs) = tokio::io::duplex(1 << 16);
        let place = Arc::new(Semaphore::new(1)).acquire_owned().await.unwrap();
        let handlers = Arc::clone(&self.handlers);
        tokio::spawn(connection(theirs, source, Scope::All, handlers, (place, Arc::default())));
        ours
    }

    /// Announces a body of `length` bytes, sends `body`, and returns the status of the response.
    async fn status(&self, source: Source, name: &str, length: usize, body: &str) -> u16 {
        use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
        let mut stream = self.connect(source).await;
        let request =
            format!("POST /remote/{name} HTTP/1.1\r\nContent-Length: {length}\r\n\r\n{body}");
        stream.write_all(request.as_bytes()).await.unwrap();
        let mut line = [0; "HTTP/1.1 200".len()];
        stream.read_exact(&mut line).await.unwrap();
        String::from_utf8_lossy(&line).rsplit(' ').next().unwrap().parse().unwrap()
    }

    async fn token(&self) -> String {
        let (status, _) = self.ask(Some(0), "", "set_password", "password=sesame").await;
        assert_eq!(status, 200);
        let body = "username=hacluster&password=sesame";
        let (status, token) = self.ask(None, "", "auth", body).await;
        assert_eq!((status, token.len()), (200, 64));
        token
    }
}

#[tokio::test]
async fn a_correct_password_gives_a_token_and_a_wrong_one_a_delayed_empty_response() {
    let host = Host::new();
    let token = host.token().await;
    assert_eq!(host.ask(None, &token, "check_auth", "").await.0, 200);
    let begin = Instant::now();
    let body = "username=hacluster&password=sesam";
    assert_eq!(host.ask(None, "", "auth", body).await, (200, String::new()));
    assert!(begin.elapsed() >= Duration::from_secs(1), "guessing must be slow");
}

#[tokio::test]
async fn requests_without_a_valid_token_are_unauthorized() {
    let host = Host::new();
    for request in pcs::cluster::protocol::Request::ALL {
        if *request != pcs::cluster::protocol::Request::Auth {
            let (status, _) = host.ask(None, "guess", request.name(), "").await;
            assert_eq!(status, 401, "{request:?}");
        }
    }
    assert_eq!(host.ask(None, "", "explode", "").await.0, 404);
}

#[tokio::test]
async fn the_password_is_set_by_root_of_this_host_only() {
    let host = Host::new();
    let token = host.token().await;
    let (status, text) = host.ask(None, &token, "set_password", "password=other").await;
    assert_eq!(status, 400, "{text}");
    // A user outside the permitted groups does not even have read access.
    let nobody = nix::unistd::User::from_name("nobody").unwrap();
    if let Some(nobody) = nobody {
        assert_eq!(host.ask(Some(nobody.uid.as_raw()), "", "status", "").await.0, 403);
    }
}

#[tokio::test]
async fn uploading_files_configures_a_node_and_destroy_removes_them() {
    let host = Host::new();
    let token = host.token().await;
    let state = |body: String| serde_json::from_str::<HostState>(&body).unwrap();
    let (_, body) = host.ask(None, &token, "check_host", "").await;
    assert!(!state(body).cluster_configuration_exists);
    let (status, text) = host.ask(None, &token, "cluster_start", "").await;
    assert_eq!(status, 400);
    assert!(text.contains("is not a member of a cluster"), "{text}");
    assert!(text.contains("'pcs cluster node remove NAME' on another node"), "{text}");

    let conf = "totem {\n    version: 2\n}\nnodelist {\n    node {\n        ring0_addr: 10.0.0.1\n        \
                name: a\n        nodeid: 1\n    }\n}\n";
    let data = base64::Engine::encode(&base64::engine::general_purpose::STANDARD, conf);
    let files =
        format!(r#"{{"c":{{"type":"corosync_conf","data":"{data}","rewrite_existing":true}}}}"#);
    let body: String =
        form_urlencoded::Serializer::new(String::new()).append_pair("data_json", &files).finish();
    let (_, answer) = host.ask(None, &token, "put_file", &body).await;
    let answer: FilesResponse = serde_json::from_str(&answer).unwrap();
    assert_eq!(answer.files["c"].code, FileCode::Written);
    // Third-party clients send the file without base64 encoding.
    let plain = serde_json::json!({"c": {"type": "corosync_conf", "data": conf}}).to_string();
    let body: String =
        form_urlencoded::Serializer::new(String::new()).append_pair("data_json", &plain).finish();
    let (_, answer) = host.ask(None, &token, "put_file", &body).await;
    let answer: FilesResponse = serde_json::from_str(&answer).unwrap();
    assert_eq!(answer.files["c"].code, FileCode::SameContent);
    let (_, body) = host.ask(None, &token, "check_host", "").await;
    assert!(state(body).cluster_configuration_exists);
    assert_eq!(host.ask(None, &token, "get_corosync_conf", "").await, (200, conf.to_owned()));
    // The test daemons are `/bin/false`, so the start fails and leaves the host unchanged.
    let (status, text) = host.ask(None, &token, "cluster_start", "").await;
    assert_eq!(status, 500);
    assert!(text.contains("ended with exit status 1"), "{text}");

    assert_eq!(host.ask(None, &token, "cluster_enable", "").await.0, 200);
    assert!(host.paths.pcsd_autostart().exists());
    // Autostart stays enabled if the cluster is destroyed in order to be restored.
    assert_eq!(host.ask(None, &token, "cluster_destroy", "restores=1").await.0, 200);
    assert!(!host.paths.corosync_conf().exists() && host.paths.pcsd_autostart().exists());
    assert_eq!(host.ask(None, &token, "cluster_destroy", "").await.0, 200);
    assert!(!host.paths.pcsd_autostart().exists());
}

#[tokio::test]
async fn known_hosts_are_kept_and_forgotten() {
    let host = Host::new();
    let change = |json: &str| -> String {
        form_urlencoded::Serializer::new(String::new()).append_pair("data_json", json).finish()
    };
    let add = r#"{"known_hosts_add":{"n1":{"dest_list":[{"addr":"n1","port":2224}],"token":"t"}}}"#;
    assert_eq!(host.ask(Some(0), "", "known_hosts_change", &change(add)).await.0, 200);
    let text = store::read_text(&host.paths.pcsd_known_hosts()).unwrap().unwrap();
    assert!(text.contains("\"n1\""), "{text}");
    // The hosts to remove can be given as a list, or as the object that third-party clients send.
    for remove in [r#"{"known_hosts_remove":["n1"]}"#, r#"{"known_hosts_remove":{"n1":{}}}"#] {
        assert_eq!(host.ask(Some(0), "", "known_hosts_change", &change(add)).await.0, 200);
        assert_eq!(host.ask(Some(0), "", "known_hosts_change", &change(remove)).await.0, 200);
        let text = store::read_text(&host.paths.pcsd_known_hosts()).unwrap().unwrap();
        assert!(!text.contains("\"n1\""), "{text}");
    }
    assert_eq!(host.ask(Some(0), "", "known_hosts_change", "data_json=x").await.0, 400);
}

#[tokio::test]
async fn a_bad_request_is_distinguished_from_a_server_error() {
    let host = Host::new();
    assert_eq!(host.ask(Some(0), "", "set_corosync_conf", "corosync_conf=totem").await.0, 400);
    let (status, text) = host.ask(Some(0), "", "cluster_status_plaintext", "").await;
    assert_eq!(status, 400);
    assert!(text.starts_with("cluster is not currently running on this node"), "{text}");
    // A directory in place of the file makes every read fail.
    std::fs::create_dir_all(host.paths.corosync_conf()).unwrap();
    let (status, text) = host.ask(Some(0), "", "get_corosync_conf", "").await;
    assert_eq!(status, 500);
    assert!(text.contains("corosync.conf"), "{text}");
    assert_eq!(host.ask_as_other("get_corosync_conf", "").await, (400, text));
}

#[tokio::test]
async fn third_party_clients_get_compatible_responses() {
    let host = Host::new();
    let (_, status) = host.ask_as_other("status", "version=2").await;
    assert!(status.contains(r#""node":{"corosync":false,"pacemaker":false}"#), "{status}");
    let asked = host.ask_as_other("reload_corosync_conf", "").await;
    assert_eq!(asked, (200, r#"{"code":"not_running","message":""}"#.to_owned()));
    assert_eq!(host.ask(Some(0), "", "reload_corosync_conf", "").await, (200, String::new()));
    let asked = host.ask_as_other("get_quorum_info", "").await;
    assert_eq!(asked, (200, "Cannot initialize CMAP service\n".to_owned()));
    assert_eq!(host.ask(Some(0), "", "get_quorum_info", "").await.0, 400);
    let removed = r#"{"code":"failed","message":"the cluster does not run on this host"}"#;
    let nodes = r#"data_json={"node_list":["n1"]}"#;
    assert_eq!(host.ask_as_other("remove_nodes_from_cib", nodes).await, (200, removed.to_owned()));
}

#[tokio::test]
async fn a_large_body_is_refused_before_it_is_sent() {
    let host = Host::new();
    assert_eq!(host.status(address(1), "put_file", 60 << 20, "").await, 401);
    assert_eq!(host.status(address(1), "auth", 60 << 20, "").await, 413);
}

#[tokio::test]
async fn parallel_guesses_are_limited_and_another_address_still_logs_in() {
    let host = Arc::new(Host::new());
    host.token().await;
    let mut guesses = tokio::task::JoinSet::new();
    for _ in 0..8 {
        let host = Arc::clone(&host);
        guesses.spawn(async move { host.status(address(2), "auth", 0, "").await });
    }
    assert_eq!(guesses.join_all().await.iter().filter(|status| **status == 429).count(), 3);
    host.token().await;
}

#[test]
fn one_source_cannot_take_all_connections() {
    let mut sources = Sources::default();
    let mut open: Vec<_> = (0..CONNECTIONS_MAX).filter_map(|_| sources.admit(address(1))).collect();
    assert_eq!(open.len(), CONNECTIONS_PER_SOURCE_MAX);
    assert!(sources.admit(address(2)).is_some());
    open.pop();
    assert!(sources.admit(address(1)).is_some());
}

#[tokio::test]
async fn access_lists_hold_while_the_cluster_is_stopped() {
    let host = Host::new();
    let configuration = r#"<cib><configuration><crm_config><cluster_property_set id="s">
        <nvpair id="n" name="enable-acl" value="true"/></cluster_property_set></crm_config><acls>
        <acl_target id="reader"><role id="r"/></acl_target><acl_target id="writer"><role id="w"/></acl_target>
        <acl_role id="r"><acl_permission id="p" kind="read" xpath="/cib"/></acl_role>
        <acl_role id="w"><acl_permission id="q" kind="write" xpath="/cib"/></acl_role></acls></configuration></cib>"#;
    store::write(&host.paths.cib_dir().join("cib.xml"), configuration.as_bytes(), store::SECRET)
        .unwrap();
    for (name, expected) in [("scheduler_input", [403, 200, 200]), ("open_disks", [403, 403, 400])]
    {
        for (user, expected) in ["stranger", "reader", "writer"].into_iter().zip(expected) {
            let request =
                Request::post(format!("/remote/{name}")).header(COOKIE, format!("CIB_user={user}"));
            assert_eq!(
                host.send(Some(0), request, "until=1").await.0,
                expected,
                "{name} by {user}"
            );
        }
    }
}

#[tokio::test]
async fn a_token_needs_its_account_and_only_root_manages_tokens() {
    let host = Host::new();
    let text = r#"[{"username": "no such user", "token": "left over"}]"#;
    store::write(&host.paths.pcsd_users(), text.as_bytes(), store::SECRET).unwrap();
    assert_eq!(host.ask(None, "left over", "check_auth", "").await.0, 401);
    let token = host.token().await;
    let revoke = r#"data_json={"revoke_user":"hacluster"}"#;
    assert_eq!(host.ask(None, &token, "list_tokens", "").await.0, 400);
    assert_eq!(host.ask(None, &token, "change_tokens", revoke).await.0, 400);
    let (_, list) = host.ask(Some(0), "", "list_tokens", "").await;
    assert!(list.contains("hacluster") && !list.contains(&token), "{list}");
    assert!(list.contains("no such user") && !list.contains("left over"), "{list}");
    assert_eq!(host.ask(Some(0), "", "change_tokens", revoke).await, (200, "1".to_owned()));
    assert_eq!(host.ask(None, &token, "check_auth", "").await.0, 401);
}
