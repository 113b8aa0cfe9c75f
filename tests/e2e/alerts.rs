//! Tests that alert agents receive cluster events, including Pacemaker's sample agents set up as
//! its manual describes.

use crate::needs::{Need, PYTHON};
use crate::problems::Kind;
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_sample_alert_writes_down_operations_lost_nodes_and_fencings", || {
        World::with_fencing(3, sample)
    })
    .needs(&[SAMPLE_AGENTS]),
    scenario("an_alert_of_our_own_needs_no_script", || World::with_fencing(3, own)),
    scenario(
        "every_kind_of_alert_tells_of_a_failure_a_fencing_and_a_failover_without_its_reporter",
        || World::with_fencing(3, every_kind),
    )
    .needs(&[SAMPLE_AGENTS, PYTHON]),
    scenario("alerts_reach_nginx_and_a_mail_server_over_tls_and_report_a_recovery", || {
        World::with_cluster(2, 1, over_tls)
    })
    .needs(&[
        Need::File("/usr/sbin/nginx", "nginx-light"),
        Need::Program("openssl", "openssl"),
        Need::File("/usr/lib/python3/dist-packages/aiosmtpd", "python3-aiosmtpd"),
    ]),
];

const SAMPLE: &str = "/usr/share/pacemaker/alerts/alert_file.sh.sample";
const AGENT: &str = "/var/lib/pacemaker/alert_file.sh";
const LOG: &str = "/var/log/pcmk_alert_file.log";

const SAMPLE_AGENTS: Need = Need::File(SAMPLE, "pacemaker-cli-utils");

fn sample(world: &mut World) -> TestResult {
    for number in 0..world.count() {
        world.run_ok(number, &format!("install --mode=0755 {SAMPLE} {AGENT}"))?;
        world.run_ok(
            number,
            &format!("touch {LOG} && chown hacluster:haclient {LOG} && chmod 600 {LOG}"),
        )?;
    }
    world.run_ok(0, &format!("pcs alert create id=alert_file path={AGENT}"))?;
    world.run_ok(0, &format!("pcs alert recipient add alert_file id=my-file value={LOG}"))?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    let home = world.wait_started(0, "one")?;
    let name = world.name(home).to_owned();
    let read = format!("cat {LOG}");
    // An operation's alert is sent on the node where the operation ran.
    world.until_output(home, &read, &["start", "one"])?;
    world.crash(home)?;
    for observer in (0..3).filter(|number| *number != home) {
        world.until_output(observer, &read, &[&name, "lost", "reboot"])?;
    }
    let observer = (home + 1) % 3;
    world.run_ok(observer, "pcs alert delete alert_file").map(drop)
}

fn own(world: &mut World) -> TestResult {
    world.run_ok(0, "pcs alert create id=note path=systole:file")?;
    world.run_ok(0, "pcs alert recipient add note value=/tmp/events")?;
    world.run_ok(0, "pcs alert create id=gone path=/nowhere/alert")?;
    world.run_ok(0, "pcs resource create one ocf:test:journal")?;
    let home = world.wait_started(0, "one")?;
    world.until_problem(0, Kind::AlertFailed, &["gone", "/nowhere/alert"])?;
    world.run_ok(0, "pcs alert delete gone")?;
    let name = world.name(home).to_owned();
    world.until_output(home, "cat /tmp/events", &[&format!("start of one on {name} ok")])?;
    world.crash(home)?;
    let observer = (home + 1) % 3;
    world.wait_started(observer, "one")?;
    let lost = format!("{name} is lost");
    // Check that each surviving node has written the alert to its own file exactly once.
    for number in (0..3).filter(|number| *number != home) {
        world.until_output(number, "cat /tmp/events || true", &[&lost])?;
        let lines = world.run_ok(number, "cat /tmp/events")?.stdout.matches(&lost).count();
        ensure(lines == 1, || format!("told {lines} times"))?;
    }
    Ok(())
}

/// A script that runs a mail server on port 2525 and a web server on port 8080. Each appends the
/// data it receives to a file.
const SERVERS: &str = r#"
import http.server, socketserver, threading
def keep(name, text):
    with open('/tmp/' + name, 'ab') as file: file.write(text + b'\n')
class Mail(socketserver.StreamRequestHandler):
    def handle(self):
        self.wfile.write(b'220 lab\r\n')
        for line in self.rfile:
            if line.upper().startswith(b'DATA'):
                self.wfile.write(b'354 go on\r\n')
                keep('mail', b''.join(iter(self.rfile.readline, b'.\r\n')).replace(b'=\r\n', b''))
            self.wfile.write(b'221 bye\r\n' if line.upper().startswith(b'QUIT') else b'250 ok\r\n')
class Web(http.server.BaseHTTPRequestHandler):
    def do_POST(self):
        keep('webhook', self.rfile.read(int(self.headers['Content-Length'])))
        self.send_response(204)
        self.end_headers()
mail = socketserver.ThreadingTCPServer(('', 2525), Mail)
threading.Thread(target=mail.serve_forever).start()
socketserver.ThreadingTCPServer(('', 8080), Web).serve_forever()
"#;

/// A script that installs the sample alert agents and stubs for the programs that they call.
const SAMPLES: &str = r#"
mkdir /run/alerts && cd /run/alerts
for kind in file smtp snmp; do install /usr/share/pacemaker/alerts/alert_$kind.sh.sample $kind; done
printf '#!/bin/sh\ncat >> /tmp/smtp\n' > sendmail
printf '#!/bin/sh\necho "$*" >> /tmp/snmp\n' > snmptrap
chmod 755 . sendmail snmptrap
install -m 666 /dev/null /tmp/file"#;

/// The id, `pcs alert create` arguments and recipient of each alert.
const ALERTS: [(&str, &str, &str); 5] = [
    ("file", "path=/run/alerts/file", "/tmp/file"),
    ("smtp", "path=/run/alerts/smtp options PATH=/run/alerts:/usr/bin:/bin", "admin@lab.test"),
    ("snmp", "path=/run/alerts/snmp options trap_binary=/run/alerts/snmptrap", "ser3"),
    ("mail", "path=systole:mail options smtp_server=ser3:2525", "admin@lab.test"),
    ("webhook", "path=systole:webhook", "http://172.25.0.3:8080/"),
];

fn every_kind(world: &mut World) -> TestResult {
    world.host(2).write_file("/run/servers.py", SERVERS)?;
    world.run_ok(2, "setsid python3 /run/servers.py >/dev/null 2>&1 </dev/null &")?;
    world.until_output(2, "ss -Hltn", &[":2525", ":8080"])?;
    for number in 0..world.count() {
        world.run_ok(number, SAMPLES)?;
    }
    for (id, what, recipient) in ALERTS {
        world.run_ok(0, &format!("pcs alert create id={id} {what}"))?;
        world.run_ok(0, &format!("pcs alert recipient add {id} value={recipient}"))?;
    }
    world
        .run_ok(0, "pcs resource create one ocf:test:journal op monitor interval=1s --disabled")?;
    world.run_ok(0, "pcs constraint location one prefers ser1=100 ser3=50")?;
    world.run_ok(0, "pcs resource enable one")?;
    world.wait_started_on(0, "one", 0)?;
    // Define a check that every alert agent has delivered the given patterns. Pacemaker's sample
    // agents write files on the `reporter` node, whereas Systole's agents send to the mail and web
    // servers on ser3.
    let await_alerts = |world: &World, reporter: usize, patterns: &[&str]| {
        ALERTS.iter().try_for_each(|(id, what, _)| {
            let host = if what.contains("systole:") { 2 } else { reporter };
            patterns.iter().try_for_each(|pattern| {
                let line = format!("grep -E '{pattern}' /tmp/{id} || ! cat /tmp/{id}");
                world.until(host, &line, "an alert", |output| output.code == 0)
            })
        })
    };
    world.run_ok(0, "rm /run/test-one")?;
    await_alerts(world, 0, &["not running"])?;
    world.until_idle(0)?;
    world.run_ok(2, "truncate -s 0 /tmp/file /tmp/smtp /tmp/snmp /tmp/mail /tmp/webhook; chmod 666 /tmp/smtp /tmp/snmp")?;
    // Crash ser1, the first node, because it normally sends the cluster-wide alerts.
    world.crash(0)?;
    world.wait_started_on(2, "one", 2)?;
    await_alerts(world, 2, &["ser1.*lost", "reboot.*ser1|ser1.*reboot", "start.*one|one.*start"])
}

/// A script that creates a CA and a certificate for ser1, and starts nginx and the mail servers.
const TLS_SETUP: &str = r#"set -e
cd /run/tls
new="openssl req -x509 -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -days 2"
$new -subj /CN=test-ca -keyout ca.key -out ca.pem
$new -subj /CN=ser1 -keyout key.pem -out cert.pem -CA ca.pem -CAkey ca.key \
    -addext subjectAltName=DNS:ser1 -addext basicConstraints=CA:FALSE
chmod 755 . && chmod 644 ca.pem
/usr/sbin/nginx -e /run/tls/nginx.log -c /run/tls/nginx.conf >/dev/null 2>&1 </dev/null
setsid /usr/bin/python3 mail.py >mail.log 2>&1 </dev/null &"#;

/// The nginx configuration. It uses a proxy because nginx only logs the body of a request that it
/// forwards.
const NGINX: &str = r#"
user root;
pid /run/tls/nginx.pid;
events {}
http {
    client_body_temp_path /run/tls/temp;
    proxy_temp_path /run/tls/temp;
    fastcgi_temp_path /run/tls/temp;
    uwsgi_temp_path /run/tls/temp;
    scgi_temp_path /run/tls/temp;
    log_format event escape=none '$request_method $uri $http_authorization $request_body';
    access_log /run/tls/requests event;
    server {
        listen 8443 ssl;
        ssl_certificate /run/tls/cert.pem;
        ssl_certificate_key /run/tls/key.pem;
        location /moved { return 301 /followed; }
        location / { proxy_pass http://127.0.0.1:8080; }
    }
    server { listen 127.0.0.1:8080; access_log off; return 204; }
}
"#;

/// A script that runs three mail servers that require authentication: with STARTTLS, with implicit
/// TLS and without TLS.
const MAIL_SERVERS: &str = r#"
import ssl, threading
from aiosmtpd.controller import Controller
from aiosmtpd.smtp import AuthResult
def keep(text):
    with open('/run/tls/mails', 'a') as file: file.write(text + '\n')
def check(server, session, envelope, mechanism, data):
    keep('log-in of ' + data.login.decode())
    return AuthResult(success=data.password == b'sesame', handled=False)
class Handler:
    async def handle_DATA(self, server, session, envelope):
        keep(f'{session.host_name} to {envelope.rcpt_tos[0]}\n{envelope.content.decode()}')
        return '250 OK'
tls = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
tls.load_cert_chain('cert.pem', 'key.pem')
for port, options in [
    (587, dict(tls_context=tls, require_starttls=True)),
    (465, dict(ssl_context=tls, auth_require_tls=False)),
    (25, dict(auth_require_tls=False)),
]:
    Controller(Handler(), hostname='172.25.0.1', port=port, server_hostname='ser1', ready_timeout=60,
               authenticator=check, auth_required=True, **options).start()
keep('ready')
threading.Event().wait()
"#;

fn over_tls(world: &mut World) -> TestResult {
    world.run_ok(0, "mkdir /run/tls")?;
    world.host(0).write_file("/run/tls/nginx.conf", NGINX)?;
    world.host(0).write_file("/run/tls/mail.py", MAIL_SERVERS)?;
    world.run_ok(0, TLS_SETUP)?;
    world.until_output(0, "cat /run/tls/mails /run/tls/mail.log || true", &["ready"])?;
    let ca = "SSL_CERT_FILE=/run/tls/ca.pem";
    let (starttls, tls) = ("smtp_security=starttls", "smtp_security=tls");
    world.run_ok(
        0,
        "pcs alert create id=hook path=systole:webhook options webhook_authorization=key",
    )?;
    world.run_ok(
        0,
        "pcs alert create id=mail path=systole:mail options smtp_server=ser1 smtp_password=sesame",
    )?;
    for recipient in [
        format!("hook id=trusted value=https://ser1:8443/trusted options {ca}"),
        format!("hook id=moved value=https://ser1:8443/moved options {ca}"),
        format!("hook id=misnamed value=https://172.25.0.1:8443/misnamed options {ca}"),
        "hook id=untrusted value=https://ser1:8443/untrusted".to_owned(),
        format!("mail id=starttls value=root,a@lab.test options smtp_user=a {starttls} {ca}"),
        format!("mail id=tls value=b@lab.test options smtp_user=b {tls} {ca}"),
        format!(
            "mail id=denied value=c@lab.test options smtp_user=c smtp_password=wrong {tls} {ca}"
        ),
        format!("mail id=unknown value=d@lab.test options smtp_user=untrusted {starttls}"),
        "mail id=clear value=e@lab.test options smtp_user=clear".to_owned(),
    ] {
        world.run_ok(0, &format!("pcs alert recipient add {recipient}"))?;
    }
    world.run_ok(0, "pcs resource create one ocf:pacemaker:Dummy state=/run/one op monitor interval=1s on-fail=ignore --disabled")?;
    world.run_ok(0, "pcs constraint location one prefers ser1 && pcs resource enable one")?;
    let requests = "cat /run/tls/requests";
    world.until_output(0, requests, &["POST /trusted key {", "start of one on ser1 ok"])?;
    let mails = ["ser1 to root@ser1", "to a@lab.test", "to b@lab.test", "Message-ID: <"];
    world.until_output(0, "cat /run/tls/mails", &mails)?;
    for (recipient, reason) in [
        ("hook/moved", "301"),
        ("hook/misnamed", "certificate"),
        ("hook/untrusted", "certificate"),
        ("mail/denied", "535"),
        ("mail/unknown", "certificate"),
        ("mail/clear", "smtp_security=none"),
    ] {
        world.until_output(
            0,
            &format!("pcs status --full | grep 'alert {recipient} ' || true"),
            &[reason],
        )?;
    }
    world.expect_failure(
        0,
        "grep -E 'followed|misnamed|untrusted|of clear|to [cde]@' /run/tls/requests /run/tls/mails",
        &[],
    )?;
    // Make a monitor fail and then succeed again without a restart in between. Both results must
    // cause an alert.
    let last = "grep /trusted /run/tls/requests | tail -1";
    world.until_output(0, last, &["monitor of one on ser1 ok"])?;
    world.run_ok(0, "mv /run/one /run/one.away")?;
    world.until_output(0, last, &["monitor of one on ser1 failed"])?;
    world.run_ok(0, "mv /run/one.away /run/one")?;
    world.until_output(0, last, &["monitor of one on ser1 ok"])
}
