//! Alert agents hear what happens: the sample that Pacemaker's packages bring, as their manual sets it up.

use crate::world::{Told, World, want};

pub(crate) const STORIES: &[(&str, fn() -> Told)] = &[
    ("the_sample_alert_writes_down_operations_lost_nodes_and_fencings", || {
        World::tell_fenced(3, sample)
    }),
    ("an_alert_of_our_own_needs_no_script", || World::tell_fenced(3, own)),
    (
        "every_kind_of_alert_tells_of_a_failure_a_fencing_and_a_failover_without_its_reporter",
        || World::tell_fenced(3, every_kind),
    ),
];

const SAMPLE: &str = "/usr/share/pacemaker/alerts/alert_file.sh.sample";
const AGENT: &str = "/var/lib/pacemaker/alert_file.sh";
const LOG: &str = "/var/log/pcmk_alert_file.log";

/// What this machine lacks for one of these stories, with the way to get it.
pub(crate) fn missing(story: &str) -> Option<String> {
    let needs_samples =
        ["the_sample_alert", "every_kind_of_alert"].iter().any(|name| story.starts_with(name));
    (needs_samples && !std::path::Path::new(SAMPLE).exists())
        .then(|| format!("{SAMPLE} is not there; on Debian: apt-get install pacemaker-cli-utils"))
}

fn sample(world: &mut World) -> Told {
    for number in 0..world.count() {
        world.does(number, &format!("install --mode=0755 {SAMPLE} {AGENT}"))?;
        world.does(
            number,
            &format!("touch {LOG} && chown hacluster:haclient {LOG} && chmod 600 {LOG}"),
        )?;
    }
    world.does(0, &format!("pcs alert create id=alert_file path={AGENT}"))?;
    world.does(0, &format!("pcs alert recipient add alert_file id=my-file value={LOG}"))?;
    world.does(0, "pcs resource create one ocf:test:journal")?;
    let home = world.started(0, "one")?;
    let name = world.name(home).to_owned();
    let read = format!("cat {LOG}");
    // an operation is told where it ran
    world.until_says(home, &read, &["start", "one"])?;
    world.crash(home)?;
    for observer in (0..3).filter(|number| *number != home) {
        world.until_says(observer, &read, &[&name, "lost", "reboot"])?;
    }
    let observer = (home + 1) % 3;
    world.does(observer, "pcs alert delete alert_file").map(drop)
}

fn own(world: &mut World) -> Told {
    world.does(0, "pcs alert create id=note path=systole:file")?;
    world.does(0, "pcs alert recipient add note value=/tmp/events")?;
    world.does(0, "pcs alert create id=gone path=/nowhere/alert")?;
    world.does(0, "pcs resource create one ocf:test:journal")?;
    let home = world.started(0, "one")?;
    world.until_says(0, "pcs status", &["the alert gone", "(/nowhere/alert) failed"])?;
    world.does(0, "pcs alert delete gone")?;
    let name = world.name(home).to_owned();
    world.until_says(home, "cat /tmp/events", &[&format!("start of one on {name} ok")])?;
    world.crash(home)?;
    let observer = (home + 1) % 3;
    world.started(observer, "one")?;
    let lost = format!("{name} is lost");
    // each node has a file of its own
    for number in (0..3).filter(|number| *number != home) {
        world.until_says(number, "cat /tmp/events || true", &[&lost])?;
        let lines = world.does(number, "cat /tmp/events")?.stdout.matches(&lost).count();
        want(lines == 1, || format!("told {lines} times"))?;
    }
    Ok(())
}

/// A mail server on port 2525 and a web server on port 8080, which add what they get to a file each.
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

/// Installs the samples, and stand-ins for the programs that they call.
const SAMPLES: &str = r#"
mkdir /run/alerts && cd /run/alerts
for kind in file smtp snmp; do install /usr/share/pacemaker/alerts/alert_$kind.sh.sample $kind; done
printf '#!/bin/sh\ncat >> /tmp/smtp\n' > sendmail
printf '#!/bin/sh\necho "$*" >> /tmp/snmp\n' > snmptrap
chmod 755 . sendmail snmptrap
install -m 666 /dev/null /tmp/file"#;

/// Each alert with its recipient.
const ALERTS: [(&str, &str, &str); 5] = [
    ("file", "path=/run/alerts/file", "/tmp/file"),
    ("smtp", "path=/run/alerts/smtp options PATH=/run/alerts:/usr/bin:/bin", "admin@lab.test"),
    ("snmp", "path=/run/alerts/snmp options trap_binary=/run/alerts/snmptrap", "ser3"),
    ("mail", "path=systole:mail options smtp_server=ser3:2525", "admin@lab.test"),
    ("webhook", "path=systole:webhook", "http://172.25.0.3:8080/"),
];

fn every_kind(world: &mut World) -> Told {
    world.host(2).write_file("/run/servers.py", SERVERS)?;
    world.does(2, "setsid python3 /run/servers.py >/dev/null 2>&1 </dev/null &")?;
    world.until_says(2, "ss -Hltn", &[":2525", ":8080"])?;
    for number in 0..world.count() {
        world.does(number, SAMPLES)?;
    }
    for (id, what, recipient) in ALERTS {
        world.does(0, &format!("pcs alert create id={id} {what}"))?;
        world.does(0, &format!("pcs alert recipient add {id} value={recipient}"))?;
    }
    world.does(0, "pcs resource create one ocf:test:journal op monitor interval=1s --disabled")?;
    world.does(0, "pcs constraint location one prefers ser1=100 ser3=50")?;
    world.does(0, "pcs resource enable one")?;
    world.started_on(0, "one", 0)?;
    // the samples write on the node that reports, ours to the servers
    let told = |world: &World, reporter: usize, patterns: &[&str]| {
        ALERTS.iter().try_for_each(|(id, what, _)| {
            let host = if what.contains("systole:") { 2 } else { reporter };
            patterns.iter().try_for_each(|pattern| {
                let line = format!("grep -E '{pattern}' /tmp/{id} || ! cat /tmp/{id}");
                world.until(host, &line, "an alert", |said| said.code == 0)
            })
        })
    };
    world.does(0, "rm /run/test-one")?;
    told(world, 0, &["not running"])?;
    world.until_idle(0)?;
    world.does(2, "truncate -s 0 /tmp/file /tmp/smtp /tmp/snmp /tmp/mail /tmp/webhook; chmod 666 /tmp/smtp /tmp/snmp")?;
    // the first member sends what all know, and it is the one that is lost
    world.crash(0)?;
    world.started_on(2, "one", 2)?;
    told(world, 2, &["ser1.*lost", "reboot.*ser1|ser1.*reboot", "start.*one|one.*start"])
}
