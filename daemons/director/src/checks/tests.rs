//! Tests of each kind of health check against a healthy and an unhealthy server.

use std::net::{IpAddr, Ipv4Addr};

use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{TcpListener, UdpSocket};

use super::*;

const HERE: IpAddr = IpAddr::V4(Ipv4Addr::LOCALHOST);

/// Runs one health check against a local port, with additional load balancer parameters from
/// `options`.
pub(super) async fn run_check(check: &str, port: u16, options: &[(&str, &str)]) -> CheckResult {
    answer(check, port, options).await.map(drop)
}

async fn answer(check: &str, port: u16, options: &[(&str, &str)]) -> CheckOutcome {
    let server = format!("127.0.0.1:{port}");
    let all =
        [("virtual", "10.0.0.1:80"), ("server", &server), ("check", check), ("timeout", "2s")];
    let pairs = all.iter().chain(options);
    let pairs = pairs.map(|(name, value)| ((*name).into(), (*value).into())).collect();
    let settings = Settings::parse(&pairs).unwrap();
    let probe = settings.probe(&settings.virtuals[0], &settings.servers[0]);
    Checker::new(&settings).check(&probe).await
}

/// Starts a server that sends `text` to each client, and returns its port. If `waits` is `true`, it
/// first waits for a request.
async fn server(waits: bool, text: &'static str) -> u16 {
    let listener = TcpListener::bind((HERE, 0)).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((mut stream, _)) = listener.accept().await {
            // Skip a client that disconnects without a request, as the TCP health check does.
            if waits && stream.read_buf(&mut Vec::new()).await.is_err() {
                continue;
            }
            stream.write_all(text.as_bytes()).await.unwrap();
            // Keep the connection open until the client has read the response.
            stream.read_to_end(&mut Vec::new()).await.unwrap_or_default();
        }
    });
    port
}

/// Returns a local port with no listener.
pub(super) async fn closed_port() -> u16 {
    TcpListener::bind((HERE, 0)).await.unwrap().local_addr().unwrap().port()
}

#[tokio::test]
async fn a_closed_port_is_refused() {
    let port = closed_port().await;
    for check in ["tcp", "http:/", "https:/", "smtp", "dns:example.org", "udp"] {
        assert_eq!(
            run_check(check, port, &[]).await,
            Err("it refuses connections".into()),
            "{check}"
        );
    }
    assert_eq!(run_check("none", port, &[]).await, Ok(()));
}

#[tokio::test]
async fn a_web_server_must_answer_with_the_status_and_text_that_are_wanted() {
    let good = server(true, "HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nready").await;
    assert_eq!(run_check("http:/", good, &[("expect", "^re.dy$")]).await, Ok(()));
    assert_eq!(run_check("tcp", good, &[]).await, Ok(()));
    let sum = "b2fdab230a2c39f3595a947861863cb7";
    assert_eq!(run_check("http:/", good, &[("digest", sum)]).await, Ok(()));
    let why = run_check("http:/", good, &[("digest", &sum.replace('b', "c"))]).await.unwrap_err();
    assert_eq!(why, format!("the response has the unexpected digest {sum}"));
    let why = run_check("http:/", good, &[("expect", "HTTP")]).await.unwrap_err();
    assert!(why.contains("does not contain"), "{why}");
    let why = run_check("http:/", good, &[("status", "204")]).await.unwrap_err();
    assert_eq!(why, "the HTTP status is 200 instead of 204");
    let bad = server(true, "HTTP/1.1 503 Busy\r\nContent-Length: 0\r\n\r\n").await;
    assert_eq!(run_check("http:/", bad, &[]).await, Err("the HTTP status is 503".into()));
    assert_eq!(run_check("http:/", bad, &[("status", "503")]).await, Ok(()));
    assert_eq!(run_check("http:/", bad, &[("status", "any")]).await, Ok(()));
    let other = server(true, "SSH-2.0\r\n").await;
    assert_eq!(run_check("http:/", other, &[]).await, Err("the response is not HTTP".into()));
    assert!(run_check("https:/", other, &[]).await.unwrap_err().contains("TLS failed"));
}

#[tokio::test]
async fn an_encrypted_site_is_asked_for_by_its_name() {
    let made = rcgen::generate_simple_self_signed(["other.example".to_owned()]).unwrap();
    let key = rustls::pki_types::PrivateKeyDer::Pkcs8(made.signing_key.serialize_der().into());
    let provider = exec::tls::provider();
    let setup =
        rustls::ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions();
    let setup =
        setup.unwrap().with_no_client_auth().with_single_cert(vec![made.cert.der().clone()], key);
    let acceptor = tokio_rustls::TlsAcceptor::from(std::sync::Arc::new(setup.unwrap()));
    let listener = TcpListener::bind((HERE, 0)).await.unwrap();
    let port = listener.local_addr().unwrap().port();
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            let mut stream = acceptor.accept(stream).await.unwrap();
            let name = stream.get_ref().1.server_name().unwrap_or("nameless").to_owned();
            stream.read_buf(&mut Vec::new()).await.unwrap();
            let answer = format!("HTTP/1.1 200 OK\r\nContent-Length: {}\r\n\r\n{name}", name.len());
            stream.write_all(answer.as_bytes()).await.unwrap();
            stream.shutdown().await.unwrap_or_default();
        }
    });
    let named = [("virtualhost", "shop.example"), ("expect", "^shop.example$")];
    assert_eq!(run_check("https:/", port, &named).await, Ok(()));
    assert_eq!(run_check("https:/", port, &[("expect", "^nameless$")]).await, Ok(()));
    assert!(
        run_check("https:/", port, &named[1..]).await.unwrap_err().contains("does not contain")
    );
}

#[tokio::test]
async fn a_silent_server_fails_the_check_with_a_timeout() {
    let silent = server(true, "").await;
    let answer = run_check("smtp", silent, &[("timeout", "50ms")]).await;
    assert_eq!(answer, Err("no response within 50 ms".into()));
}

#[tokio::test]
async fn a_mail_server_greets() {
    let good = server(false, "220-mail\r\n220 ready\r\n250-mail\r\n250 SIZE\r\n").await;
    assert_eq!(run_check("smtp", good, &[("expect", "ready")]).await, Ok(()));
    let busy = server(false, "421 busy\r\n").await;
    assert_eq!(
        run_check("smtp", busy, &[]).await,
        Err("the response is `421 busy` instead of 220".into())
    );
}

#[tokio::test]
async fn a_dns_check_fails_for_an_unknown_name() {
    let socket = UdpSocket::bind((HERE, 0)).await.unwrap();
    let port = socket.local_addr().unwrap().port();
    tokio::spawn(async move {
        let mut packet = [0; 512];
        while let Ok((length, client)) = socket.recv_from(&mut packet).await {
            let knows = packet[..length].windows(5).any(|bytes| bytes == b"\x04good");
            packet[2] |= 0x80;
            packet[3] = if knows { 0 } else { 3 };
            socket.send_to(&packet[..length], client).await.unwrap();
        }
    });
    assert_eq!(run_check("dns:good.example", port, &[]).await, Ok(()));
    assert_eq!(
        run_check("dns:bad.example", port, &[]).await,
        Err("the DNS name bad.example was not found".into())
    );
    assert_eq!(run_check("udp", port, &[]).await, Ok(()));
}

#[tokio::test]
async fn a_command_check_gets_the_server_address_and_uses_the_exit_status() {
    assert_eq!(run_check("command:test %h:%p = 127.0.0.1:99", 99, &[]).await, Ok(()));
    let why = run_check("command:echo broken; exit 3", 99, &[]).await.unwrap_err();
    assert!(why.contains("3 (output: broken)"), "{why}");
    let dynamic = [("dynamic", "yes")];
    assert_eq!(answer("command:exit 7", 99, &dynamic).await, Ok(Some(5)));
    assert_eq!(answer("command:exit 0", 99, &dynamic).await, Ok(None));
    assert!(answer("command:exit 1", 99, &dynamic).await.is_err());
    let slow = run_check("command:sleep 60", 99, &[("timeout", "50ms")]).await;
    assert_eq!(slow, Err("no response within 50 ms".into()));
}

#[tokio::test]
async fn a_program_gets_its_words_unchanged_and_runs_as_its_user() {
    let expect = [("expect", r"^\$HOME;\|a b\|99\|$")];
    assert_eq!(run_check("exec:printf %s| $HOME; 'a b' %p", 99, &expect).await, Ok(()));
    let why = run_check("exec:user=no-such-user true", 99, &[]).await;
    assert_eq!(why, Err("user no-such-user does not exist".into()));
    if nix::unistd::geteuid().is_root() {
        let check = "exec:user=no-such-user,nobody group=daemon id";
        assert_eq!(
            run_check(check, 99, &[("expect", r"\(nobody\) gid=\d+\(daemon\)")]).await,
            Ok(())
        );
    }
}

#[tokio::test]
async fn a_ping_check_succeeds_or_reports_missing_permission() {
    match run_check("ping", 1, &[]).await {
        Ok(()) => {}
        Err(why) => assert!(why.contains("not permitted"), "{why}"),
    }
}

#[tokio::test]
async fn concurrent_connects_report_one_result_per_server() {
    let (open, shut) = (server(false, "").await, closed_port().await);
    let addresses = [open, shut, open].map(|port| SocketAddr::new(HERE, port));
    let mut answers = Vec::new();
    let tell = |place, answer: CheckResult| answers.push((place, answer.is_ok()));
    connecting::connect_all(&addresses, Duration::from_secs(9), tell).await;
    answers.sort_unstable();
    assert_eq!(answers, [(0, true), (1, false), (2, true)]);
}
