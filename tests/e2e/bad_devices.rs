//! Tests of a cluster whose quorum device misbehaves. The daemons must keep running, name the cause
//! in `pcs status` on all nodes, and withdraw the warning when the cause is gone.

use std::fs::File;
use std::io::{Read as _, Write as _};
use std::net::{TcpListener, TcpStream};
use std::sync::{Arc, Mutex, Weak};
use std::time::Duration;

use model::quorum_device::DeviceFailure;
use nix::sched::{CloneFlags, setns};

use serde_json::{Value, json};

use crate::needs::QNETD;
use crate::problems::{Kind, STATUS};
use crate::scenario::{Scenario, scenario};
use crate::status_problems::{apply_remedy, problem};
use crate::world::{TestResult, World, ensure, pause};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("a_bad_quorum_device_is_named_and_stops_no_daemon", || {
        World::with_cluster(2, 1, faults)
    })
    .needs(&[QNETD])];

const PORT: u16 = 5499;
const CONF: &str = "/etc/corosync/corosync.conf";

/// The bytes with which the bad server responds to each connection.
type Response = Mutex<&'static [u8]>;

/// Starts a server on the first host, which runs until the result is dropped.
fn bad_server(world: &World) -> TestResult<Arc<Response>> {
    let init = world.host(0).init_pid().ok_or("the host is off".to_owned())?;
    let network = File::open(format!("/proc/{init}/ns/net"))?;
    let listen = move || {
        setns(network, CloneFlags::CLONE_NEWNET)?;
        let listener = TcpListener::bind(("0.0.0.0", PORT))?;
        listener.set_nonblocking(true).map(|()| listener)
    };
    let listener = std::thread::spawn(listen).join().map_err(|_| "cannot listen".to_owned())??;
    let response = Arc::new(Response::new(b""));
    let shared = Arc::downgrade(&response);
    std::thread::spawn(move || serve(&listener, &shared));
    Ok(response)
}

fn serve(listener: &TcpListener, response: &Weak<Response>) {
    let mut open: Vec<TcpStream> = Vec::new();
    while let Some(bytes) = response.upgrade().and_then(|shared| shared.lock().ok().map(|b| *b)) {
        let Ok((mut stream, _)) = listener.accept() else {
            pause(Duration::from_millis(10));
            continue;
        };
        if stream.read(&mut [0; 256]).and_then(|_| stream.write_all(bytes)).is_ok() {
            open.push(stream);
        }
    }
}

/// Writes the device section on all hosts, without the checks of `pcs quorum device add`.
fn configure(world: &World, net: &str) -> TestResult {
    let section = format!("device {{\nmodel: net\nnet {{\n{net}\n}}\n}}").replace('\n', "\\n");
    let edit = format!("sed 's/^quorum {{/&\\n{section}/' {CONF}.plain > {CONF}");
    world.run_ok(0, &format!("{edit} && pcs cluster sync && pcs cluster reload corosync")).map(drop)
}

/// Waits until both nodes report a problem of this kind, and the second has this `failure`.
fn shown(world: &World, kind: Kind, failure: &Value) -> TestResult {
    let problem = json!({"kind": kind, "reporters": ["ser1", "ser2"]});
    let status = json!({"problems": [problem], "quorum_device": {"failure": failure}});
    world.until_json(1, STATUS, &status).map(drop)
}

fn faults(world: &mut World) -> TestResult {
    let qnetd = lab::Qnetd::boot(&mut world.cluster)?;
    let daemons =
        |world: &World| world.run_ok(1, "cat /run/systole/node.pid").map(|out| out.stdout);
    let before = daemons(world)?;
    world.run_ok(0, &format!("grep -v two_node {CONF} > {CONF}.plain"))?;

    configure(world, &format!("host: ser1\nport: {PORT}\nconnect_timeout: 1000"))?;
    shown(world, Kind::QuorumDeviceUnreachable, &json!("Refused"))?;
    let response = bad_server(world)?;
    let malformed = |error| json!({"Malformed": {"error": error}});
    for (bytes, kind, failure) in [
        (
            &b"HTTP/1.1 400 Bad Request\r\n\r\n"[..],
            Kind::QuorumDeviceError,
            malformed("unknown message type 18516"),
        ),
        (
            b"\0\x01\xff\xff\xff\xff",
            Kind::QuorumDeviceError,
            malformed("a length of 4294967295 bytes, above the limit of 32768"),
        ),
        (b"", Kind::QuorumDeviceUnreachable, json!("Silent")),
    ] {
        *response.lock().map_err(|error| error.to_string())? = bytes;
        shown(world, kind, &failure)?;
    }
    let refusals = world.log(1).matches(&DeviceFailure::Refused.to_string()).count();
    ensure(refusals == 1, || format!("the refusal is logged {refusals} times"))?;

    configure(world, "host: qnetd\nalgorithm: fifty")?;
    shown(world, Kind::QuorumDeviceSetting, &json!({"Misconfigured": {}}))?;
    world.until_problem(1, Kind::QuorumDeviceSetting, &["fifty"])?;
    configure(world, "host: qnetd")?;
    shown(world, Kind::QuorumDeviceCertificate, &json!({"NoCredentials": {}}))?;
    world.until_problem(1, Kind::QuorumDeviceCertificate, &["/etc/corosync/qdevice/net/nssdb"])?;

    let remove =
        format!("cp {CONF}.plain {CONF} && pcs cluster sync && pcs cluster reload corosync");
    world.run_ok(0, &remove)?;
    world.until_json(1, STATUS, &json!({"quorum_device": null}))?;
    world.until_no_problem(1, Kind::QuorumDeviceCertificate)?;
    qnetd.add_to(&world.cluster, "algorithm=ffsplit")?;
    qnetd.wait_for_votes(&world.cluster, 2)?;
    qnetd.must(
        &world.cluster,
        "pcs qdevice destroy net --force && pcs qdevice setup model net --start",
    )?;
    shown(world, Kind::QuorumDeviceCertificate, &json!({"ServerCertificate": {}}))?;
    world.until_problem(1, Kind::QuorumDeviceCertificate, &["not signed by the CA"])?;
    let found = problem(world, 0, Kind::QuorumDeviceCertificate, &[])?;
    apply_remedy(world, 0, &found)?;
    qnetd.wait_for_votes(&world.cluster, 2)?;

    let event = |node, change| json!({"node": node, "device": "qnetd", "change": change});
    world.until_events(0, "", &json!([event("ser2", "lost"), event("ser1", "granted")]))?;
    ensure(daemons(world)? == before, || "the node daemon has restarted".to_owned())
}
