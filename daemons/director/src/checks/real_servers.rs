//! Checks against nginx and dnsmasq, which run on free ports of the loopback interface.

use std::io::Write as _;
use std::path::Path;
use std::process::Stdio;
use std::time::{Duration, Instant};

use tokio::process::{Child, Command};

use super::tests::{closed_port, run_check};

/// Returns `true` if a program is installed. Otherwise reports the test as skipped.
fn is_installed(program: &str, package: &str) -> bool {
    let is_there = Path::new(program).exists();
    if !is_there {
        assert!(std::env::var_os("SYSTOLE_NO_SKIPS").is_none(), "{package} is not installed");
        let test = std::thread::current().name().unwrap_or_default().to_owned();
        let line = format!(
            "skipped: {test}: `{program}` is not installed; on Debian: apt-get install {package}\n"
        );
        std::io::stderr().write_all(line.as_bytes()).unwrap();
    }
    is_there
}

/// Starts a server and waits until it listens. The server is killed when the returned child is
/// dropped.
async fn start(program: &str, arguments: &[&str], port: u16) -> Child {
    let mut command = Command::new(program);
    command.stderr(Stdio::piped());
    let mut child =
        command.args(arguments).stdin(Stdio::null()).kill_on_drop(true).spawn().unwrap();
    let began = Instant::now();
    while run_check("tcp", port, &[]).await.is_err() {
        if child.try_wait().unwrap().is_some() {
            panic!("{program} has ended: {:?}", child.wait_with_output().await);
        }
        assert!(began.elapsed() < Duration::from_secs(60), "{program} does not listen");
        tokio::time::sleep(Duration::from_millis(20)).await;
    }
    child
}

/// Runs a health check with a timeout that is long enough for a busy machine.
async fn check(text: &str, port: u16) -> Result<(), String> {
    run_check(text, port, &[("timeout", "30s")]).await
}

const CERTIFICATES: &str = "openssl ecparam -name prime256v1 -genkey -out key && \
    openssl req -new -x509 -key key -subj /CN=other -addext subjectAltName=DNS:other -out v3";

/// A shell command that creates an X.509 version 1 certificate. This is the default of
/// `openssl x509 -req` in OpenSSL 3.0, while later versions need an option.
const VERSION_1: &str = "openssl req -new -x509v1 -config /dev/null -key key -subj /CN=other -out v1 || \
    openssl req -new -key key -subj /CN=other | openssl x509 -req -signkey key -out v1; \
    openssl x509 -in v1 -noout -text | grep -q 'Version: 1 '";

#[tokio::test]
async fn nginx_is_checked_over_tls_with_redirects_and_several_pages() {
    if !is_installed("/usr/sbin/nginx", "nginx-light")
        || !is_installed("/usr/bin/openssl", "openssl")
    {
        return;
    }
    let directory = tempfile::tempdir().unwrap();
    let root = directory.path().to_str().unwrap();
    for line in [CERTIFICATES, VERSION_1] {
        let made = Command::new("sh").args(["-c", line]).current_dir(root).output().await.unwrap();
        assert!(made.status.success(), "{made:?}");
    }
    let mut ports = std::collections::BTreeSet::new();
    while ports.len() < 4 {
        ports.insert(closed_port().await);
    }
    let [plain, modern, old_12, old_13] = Vec::from_iter(ports)[..] else { panic!("four ports") };
    let secure = [(modern, "v3", "TLSv1.3"), (old_12, "v1", "TLSv1.2"), (old_13, "v1", "TLSv1.3")];
    let servers = secure.map(|(port, certificate, version)| {
        format!(
            "server {{ listen 127.0.0.1:{port} ssl; ssl_certificate {certificate}; ssl_certificate_key key; \
             ssl_protocols {version}; return 200 '$ssl_protocol name=$ssl_server_name.'; }}"
        )
    });
    let temporary = ["client_body", "proxy", "fastcgi", "uwsgi", "scgi"];
    let configuration = format!(
        "daemon off; master_process off; pid pid; events {{}} http {{ access_log off; {} {} \
         server {{ listen 127.0.0.1:{plain}; \
           location = / {{ return 302 /next; }} \
           location /next {{ return 301 https://shop.example:{modern}/; }} \
           location /loop {{ return 302 /loop; }} \
           location /ready {{ return 200 ready; }} \
           location /private {{ return 401; }} }} }}",
        temporary.map(|kind| format!("{kind}_temp_path {root};")).concat(),
        servers.concat()
    );
    std::fs::write(directory.path().join("nginx.conf"), configuration).unwrap();
    let arguments = ["-p", root, "-c", "nginx.conf", "-e", "errors"];
    let _nginx = start("/usr/sbin/nginx", &arguments, plain).await;

    for (port, _, version) in secure {
        let text = format!(
            "https:/ virtualhost=shop.example:8443 expect='{version} name=shop.example[.]'"
        );
        assert_eq!(check(&text, port).await, Ok(()), "{version}");
        assert_eq!(check("https:/ expect=name=[.]", port).await, Ok(()), "{version}");
    }
    let pages = "http:/ready digest=b2fdab230a2c39f3595a947861863cb7 http:/private";
    for (text, result) in [
        ("http:/", Ok(())),
        ("http:/ status=200-299", Err("the HTTP status is 302 instead of 200-299")),
        ("http:/ status=200-299 follow=yes expect=name=shop", Ok(())),
        ("http:/loop follow=yes", Err("it redirects more than 7 times")),
        (&format!("{pages} status=200-299,401"), Ok(())),
        (pages, Err("/private: the HTTP status is 401")),
    ] {
        assert_eq!(check(text, plain).await, result.map_err(str::to_owned), "{text}");
    }
}

#[tokio::test]
async fn dnsmasq_is_checked_by_name_and_address_over_udp_and_tcp() {
    if !is_installed("/usr/sbin/dnsmasq", "dnsmasq-base") {
        return;
    }
    let port = closed_port().await;
    let arguments = format!(
        "--no-daemon --conf-file=/dev/null --no-resolv --no-hosts --bind-interfaces --listen-address=127.0.0.1 \
         --port={port} --log-facility=/dev/null --host-record=www.shop.example,192.0.2.7,2001:db8::7 \
         --local=/shop.example/ --local=/2.0.192.in-addr.arpa/ --txt-record=text.example,hello"
    );
    let arguments: Vec<&str> = arguments.split_whitespace().collect();
    let _dnsmasq = start("/usr/sbin/dnsmasq", &arguments, port).await;
    for protocol in ["udp", "tcp"] {
        for (query, result) in [
            ("www.shop.example", Ok(())),
            ("192.0.2.7", Ok(())),
            ("2001:db8::7", Ok(())),
            ("text.example type=TXT", Ok(())),
            ("text.example type=MX", Err("the DNS response has the error code 5")),
            ("mail.shop.example", Err("the DNS name mail.shop.example was not found")),
            ("192.0.2.8", Err("the DNS name 8.2.0.192.in-addr.arpa was not found")),
        ] {
            let text = format!("dns:{query} protocol={protocol}");
            assert_eq!(check(&text, port).await, result.map_err(str::to_owned), "{text}");
        }
    }
}
