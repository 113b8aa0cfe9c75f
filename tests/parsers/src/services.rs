//! Fuzz targets for pcsd requests and responses, and for the responses to health checks and address
//! probes.

use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::pin::pin;
use std::task::{Context, Poll, Waker};

use director::core::Status;
use director::{HttpRequest, replies};
use pcs::cluster::protocol::{
    BoothFiles, DisksToOpen, FileRequest, FilesResponse, HostFacts, HostState, JoinState,
    KnownHostsChange, NodesToRemove, QuorumState, SavedInput, TOKEN_COOKIE,
};
use pcsd::form::{Form, cookie};
use tokio::io::{AsyncRead, AsyncReadExt as _, AsyncWrite, join, sink};

use crate::{Parser, Target, is_json_of, texts};

/// The fuzz target for the pcsd protocol and the load balancer's health checks.
pub const SERVICES: Target = Target {
    name: "services",
    parsers: &[
        Parser {
            name: "pcsd-form",
            run: read_form,
            seeds: || texts(&["a=1&force=on?name=%C3%A4+b&data_json=%5B%22x%22%5D"]),
        },
        Parser { name: "pcsd-cookie", run: read_cookie, seeds: || texts(&["a=b; token=x1; c"]) },
        Parser { name: "pcsd-json", run: read_json, seeds: || texts(PCSD_JSON) },
        Parser {
            name: "http",
            run: check_http,
            seeds: || texts(&["HTTP/1.1 200 OK\r\nContent-Length: 5\r\n\r\nready"]),
        },
        Parser {
            name: "smtp",
            run: |reply| poll_once(replies::smtp(server(reply), None)).is_ok(),
            seeds: || texts(&["220-mail\r\n220 ready\r\n250-mail\r\n250 SIZE\r\n"]),
        },
        Parser {
            name: "dns",
            run: |datagram| replies::dns(datagram, "example.org") == Some(Ok(())),
            seeds: || vec![[&replies::DNS_ID[..], &[0x81, 0x80, 0, 1, 0, 1, 0, 0, 0, 0]].concat()],
        },
        Parser {
            name: "echo",
            run: read_echo,
            seeds: || {
                vec![[&[0x45; 20][..], &[0, 0, 0, 0, 1, 2]].concat(), vec![129, 0, 0, 0, 1, 2]]
            },
        },
        Parser {
            name: "arp",
            run: |frame| agents::arp_claimant(frame, ADDRESS).is_some(),
            seeds: || vec![[&[2; 12][..], &[8, 6], &[2; 14], &ADDRESS.octets(), &[0; 10]].concat()],
        },
    ],
};

/// An address reserved for documentation. Nothing is sent to it, because all streams are in memory.
const ADDRESS: Ipv4Addr = Ipv4Addr::new(192, 0, 2, 1);

const PCSD_JSON: &[&str] = &[
    r#"{"conf":{"type":"corosync_conf","name":"n","data":"totem {}","rewrite_existing":true}}"#,
    r#"{"known_hosts_add":{"n1":{"token":"t","dest_list":[{"addr":"n1","port":2224}]}},"known_hosts_remove":{"n2":{}}}"#,
    r#"{"node_list":["n1"]}"#,
    r#"{"name":"booth","config":"site=1","key":"a2V5"}"#,
    r#"{"device":"d","agent":"fence_sbd","parameters":{"devices":"/dev/sdb"},"node":"n1"}"#,
    r#"{"services":{"corosync":{"installed":true,"enabled":true,"running":false}},"cluster_configuration_exists":true}"#,
    r#"{"time_ms":5,"free_percent":{"/var":9},"missing_agents":["a"]}"#,
    r#"{"quorate":true,"quorum":2,"local":"n1","members":{"n1":1}}"#,
    r#"{"files":{"conf":{"code":"written","message":""}}}"#,
];

/// Parses the input as a query string and a body, separated by `?`. Also checks that the input
/// survives a round trip as a field value.
fn read_form(input: &[u8]) -> bool {
    let text = String::from_utf8_lossy(input);
    let encoded =
        form_urlencoded::Serializer::new(String::new()).append_pair("field", &text).finish();
    assert_eq!(Form::parse("", encoded.as_bytes()).get("field"), text);

    let (query, body) = input.split_at(input.iter().position(|byte| *byte == b'?').unwrap_or(0));
    let form = Form::parse(&String::from_utf8_lossy(query), body);
    form.json::<Vec<String>>().is_ok() && form.flag("force")
}

fn read_cookie(input: &[u8]) -> bool {
    let header = String::from_utf8_lossy(input);
    let token = cookie(&header, TOKEN_COOKIE);
    token.inspect(|token| assert!(!token.contains(';'), "{token} spans two cookies")).is_some()
}

fn read_json(input: &[u8]) -> bool {
    let readers = [
        is_json_of::<BTreeMap<String, FileRequest>>,
        is_json_of::<KnownHostsChange>,
        is_json_of::<NodesToRemove>,
        is_json_of::<BoothFiles>,
        is_json_of::<DisksToOpen>,
        is_json_of::<HostState>,
        is_json_of::<HostFacts>,
        is_json_of::<JoinState>,
        is_json_of::<QuorumState>,
        is_json_of::<SavedInput>,
        is_json_of::<FilesResponse>,
    ];
    readers.iter().filter(|read| read(input)).count() > 0
}

fn check_http(response: &[u8]) -> bool {
    let check = |status: &Status, digest| {
        let request =
            HttpRequest { path: "/", host: None, status, expect: None, digest, follows: true };
        poll_once(request.send(server(response), (ADDRESS, 80).into())) == Ok(None)
    };
    assert!(!check(&Status::Within(vec![(200, 200)]), Some("no digest")));
    check(&Status::Good, None)
}

fn read_echo(packet: &[u8]) -> bool {
    let hosts: [IpAddr; 2] = [ADDRESS.into(), Ipv6Addr::LOCALHOST.into()];
    hosts.into_iter().any(|host| replies::is_echo(packet, host, [1, 2]))
}

/// Returns an in-memory connection that yields `reply` in two pieces and discards all writes.
fn server(reply: &[u8]) -> impl AsyncRead + AsyncWrite + Unpin {
    let (first, second) = reply.split_at(reply.len() / 2);
    join(first.chain(second), sink())
}

/// Polls a future once and returns its output. The future must not wait for I/O.
fn poll_once<T>(future: impl Future<Output = T>) -> T {
    match pin!(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => output,
        Poll::Pending => panic!("the check waits although the server has closed the connection"),
    }
}
