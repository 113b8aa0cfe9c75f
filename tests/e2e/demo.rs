//! Tests `systole demo --keep` as a user outside its lab sees it.

use std::io::{BufRead as _, BufReader};
use std::process::{Command, Stdio};

use crate::needs::{NFTABLES, PYTHON};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestResult, WAIT_TIMEOUT, ensure, fail_test, wait_until};

pub(crate) const TESTS: &[Scenario] = &[
    scenario("the_kept_demo_serves_its_page_on_loopback", || visit(&["--nodes", "2"]))
        .needs(&[PYTHON]),
    scenario("the_kept_balancer_demo_serves_its_page_on_loopback", || visit(&["--balancer"]))
        .needs(&[NFTABLES, PYTHON]),
];

/// A client that prints the certificate's fingerprint and the log-in page, logs in, and prints the
/// page at a path. Its arguments are the address, the password and the path.
const BROWSER: &str = r#"
import hashlib, http.client, ssl, sys, urllib.parse
address, password, path = sys.argv[1:]
def request(method, path, body=None, headers={}):
    link = http.client.HTTPSConnection(address, timeout=60, context=ssl._create_unverified_context())
    link.connect()
    print(hashlib.sha256(link.sock.getpeercert(True)).hexdigest())
    link.request(method, path, body, headers)
    response = link.getresponse()
    print(response.read().decode())
    return response
request('GET', '/login')
form = urllib.parse.urlencode({'username': 'hacluster', 'password': password, 'next': '/'})
headers = {'Origin': 'https://' + address, 'Content-Type': 'application/x-www-form-urlencoded'}
cookie = request('POST', '/login', form, headers).getheader('Set-Cookie', '').split(';')[0]
request('GET', path, headers={'Cookie': cookie})
"#;

fn browse(address: &str, password: &str, path: &str) -> TestResult<String> {
    let output = Command::new("python3").args(["-c", BROWSER, address, password, path]).output()?;
    Ok(String::from_utf8_lossy(&[output.stdout, output.stderr].concat()).into_owned())
}

fn visit(options: &[&str]) -> TestResult {
    lab::hosts::ip("link set lo up")?;
    let directory = lab::enter::directory().join("demo");
    std::fs::create_dir(&directory)?;
    let mut demo = Command::new(crate::program::path())
        .args(["demo", "--keep"])
        .args(options)
        .env_remove(lab::enter::INSIDE)
        .env("TMPDIR", &directory)
        .stdout(Stdio::piped())
        .spawn()?;
    let Some(output) = demo.stdout.take() else { return fail_test("the demo has no output") };
    let mut lines = BufReader::new(output).lines().map_while(Result::ok);
    let text: Vec<String> = lines.by_ref().take_while(|line| !line.contains("Ctrl-C")).collect();
    let text = text.join("\n");
    let words: Vec<&str> = text.split_whitespace().collect();
    let addresses: Vec<&str> =
        words.iter().filter_map(|word| word.strip_prefix("https://")?.strip_suffix('/')).collect();
    let password = words.windows(2).rfind(|pair| pair[0] == "password").map(|pair| pair[1]);
    let cut = words.iter().find(|word| word.ends_with("/cut-power"));
    let ([first, second], Some(password), Some(cut)) = (&addresses[..], password, cut) else {
        return fail_test(format!("the demo does not say how to reach it:\n{text}"));
    };
    ensure(first.starts_with("127.0.0.1:") && second.starts_with("127.0.0.2:"), || text.clone())?;

    for (address, node) in [(first, "ser1"), (second, "ser2")] {
        let page = browse(address, password, "/")?;
        let fingerprint = page.lines().next().unwrap_or_default();
        ensure(words.contains(&fingerprint), || format!("{page}\nis not in:\n{text}"))?;
        for needle in [&format!("Log in to {node}"), "Log out", "backup-disk", "promoted"] {
            ensure(page.contains(needle), || format!("'{needle}' is not in:\n{page}"))?;
        }
    }
    let page = browse(first, lab::cluster::PASSWORD, "/")?;
    ensure(!page.contains("Log out"), || "the lab's fixed password is accepted".to_owned())?;

    ensure(Command::new(cut).arg("ser2").status()?.success(), || "cut-power failed".to_owned())?;
    ensure(lines.any(|line| line == "ser2 has lost its power."), || "ser2 is up".to_owned())?;
    ensure(lines.any(|line| line == "ser2 has booted again."), || "ser2 is down".to_owned())?;
    wait_until("the page of ser2", WAIT_TIMEOUT, &mut || {
        Ok(browse(second, password, "/")?.contains("2 of 2 nodes online"))
    })?;

    Command::new("sh").args(["-c", &format!("kill -TERM {}", demo.id())]).status()?;
    demo.wait()?;
    let left = std::fs::read_dir(&directory)?.count();
    ensure(left == 0, || format!("the demo left files in {}", directory.display()))
}
