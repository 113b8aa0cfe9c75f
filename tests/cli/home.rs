//! A test fixture that runs `pcs` in a temporary directory with a CIB and an agent.

use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicU32, Ordering};

/// A CIB with two nodes and no resources.
const EMPTY: &str = r#"<cib admin_epoch="0" epoch="1" num_updates="0" have-quorum="1" validate-with="pacemaker-3.9">
  <configuration>
    <crm_config>
      <cluster_property_set id="cib-bootstrap-options">
        <nvpair id="cib-bootstrap-options-stonith-enabled" name="stonith-enabled" value="false"/>
      </cluster_property_set>
    </crm_config>
    <nodes>
      <node id="1" uname="ser1"/>
      <node id="2" uname="ser2"/>
    </nodes>
    <resources/>
    <constraints/>
  </configuration>
  <status/>
</cib>
"#;

/// A minimal resource agent that prints its metadata.
const AGENT: &str = r#"#!/bin/sh
case $1 in
promote) echo "what is $1?" >&2; exit 3 ;;
demote) echo "still busy" >&2; sleep 600 ;;
esac
cat <<'XML'
<resource-agent name="Address"><shortdesc>An address</shortdesc><parameters>
<parameter name="ip" required="1" unique="1"><content type="string"/></parameter>
<parameter name="nic"><content type="string"/></parameter></parameters><actions>
<action name="start" timeout="20s"/><action name="stop" timeout="20s"/>
<action name="monitor" timeout="20s" interval="10s"/><action name="meta-data" timeout="5s"/>
</actions></resource-agent>
XML
case $1 in validate-all)
    case $OCF_RESKEY_ip in *[!0-9.]*) echo "ocf-exit-reason:$OCF_RESKEY_ip is no address" >&2; exit 6 ;; esac ;;
esac
"#;

/// A counter that gives each concurrent test its own directory.
static NUMBER: AtomicU32 = AtomicU32::new(0);

/// A temporary test directory that is removed on drop.
pub(crate) struct TestDir {
    directory: PathBuf,
}

impl TestDir {
    /// Creates a directory with a CIB and the agent `ocf:test:Address`.
    pub(crate) fn new() -> Self {
        use std::os::unix::fs::PermissionsExt as _;
        let number = NUMBER.fetch_add(1, Ordering::Relaxed);
        let name = format!("systole-cli-{}-{number}", std::process::id());
        let home = Self { directory: std::env::temp_dir().join(name) };
        let agents = home.directory.join("ocf/resource.d/test");
        std::fs::create_dir_all(&agents).expect("a directory");
        std::fs::write(home.directory.join("cib.xml"), EMPTY).expect("a document");
        let agent = agents.join("Address");
        write_closed(&agent, AGENT);
        std::fs::set_permissions(&agent, std::fs::Permissions::from_mode(0o755)).expect("a mode");
        home
    }

    /// Runs `pcs -f cib.xml` with the given arguments. Returns its output, followed by `exit N` if
    /// it failed.
    pub(crate) fn pcs(&self, line: &str) -> String {
        self.run(&format!("pcs -f cib.xml {line}"), &[])
    }

    /// Runs `pcs` without `-f`.
    pub(crate) fn pcs_without_file(&self, line: &str) -> String {
        self.run(&format!("pcs {line}"), &[])
    }

    /// Runs a tool on `cib.xml` with the given environment variables, as an agent would.
    pub(crate) fn tool(&self, line: &str, variables: &[(&str, &str)]) -> String {
        let mut all = vec![("CIB_file", "cib.xml")];
        all.extend(variables);
        self.run(line, &all)
    }

    /// Runs `pcs` as if on a host whose root is this directory and on which no daemon runs.
    pub(crate) fn host(&self, line: &str) -> String {
        self.run(&format!("pcs {line}"), &[])
    }

    /// Runs a shell command in which `pcs` stands for `pcs -f cib.xml`.
    pub(crate) fn shell(&self, line: &str) -> String {
        let program = crate::program::path();
        let done = Command::new("/bin/sh")
            .args(["-c", &format!("pcs() {{ {program} pcs -f cib.xml \"$@\"; }}; {line}")])
            .current_dir(&self.directory)
            .env("OCF_ROOT", self.directory.join("ocf"))
            .output()
            .expect("a shell");
        let mut text = String::from_utf8(done.stdout).expect("text");
        text.push_str(&String::from_utf8(done.stderr).expect("text"));
        text
    }

    /// Starts `pcs -f cib.xml` with the given arguments and a piped standard output.
    pub(crate) fn spawn(&self, line: &str) -> std::process::Child {
        Command::new(crate::program::path())
            .args(["pcs", "-f", "cib.xml"])
            .args(line.split_whitespace())
            .current_dir(&self.directory)
            .env("TZ", "UTC")
            .stdout(std::process::Stdio::piped())
            .spawn()
            .expect("systole runs")
    }

    /// Returns the path of a file below this directory.
    pub(crate) fn path(&self, name: &str) -> PathBuf {
        self.directory.join(name)
    }

    /// Writes a file below this directory.
    pub(crate) fn write(&self, name: &str, text: &str) {
        let path = self.directory.join(name);
        std::fs::create_dir_all(path.parent().expect("a directory")).expect("directories");
        write_closed(&path, text);
    }

    /// Reads a file below this directory.
    pub(crate) fn read(&self, name: &str) -> String {
        std::fs::read_to_string(self.directory.join(name)).expect("a file")
    }

    /// Returns `true` if the file exists in this directory.
    pub(crate) fn exists(&self, name: &str) -> bool {
        self.directory.join(name).exists()
    }

    /// Replaces the CIB.
    pub(crate) fn set_cib(&self, document: &str) {
        std::fs::write(self.directory.join("cib.xml"), document).expect("a document");
    }

    fn run(&self, line: &str, variables: &[(&str, &str)]) -> String {
        let words = line.split_whitespace().map(|word| word.replace('~', " "));
        let done = Command::new(crate::program::path())
            .args(words)
            .current_dir(&self.directory)
            .env_clear()
            .env("LC_ALL", "C")
            .env("TZ", "UTC")
            .env("PATH", "/usr/sbin:/usr/bin:/sbin:/bin")
            .env("OCF_ROOT", self.directory.join("ocf"))
            .env("SYSTOLE_ROOT", &self.directory)
            .envs(variables.iter().copied())
            .output()
            .expect("systole runs");
        let mut text = String::from_utf8(done.stdout).expect("text");
        text.push_str(&String::from_utf8(done.stderr).expect("text"));
        match done.status.code() {
            Some(0) => {}
            code => text.push_str(&format!("exit {}\n", code.unwrap_or(-1))),
        }
        text
    }

    /// Asserts that each command succeeds without output.
    pub(crate) fn assert_silent(&self, lines: &[&str]) {
        for line in lines {
            assert_eq!(self.pcs(line), "", "pcs {line}");
        }
    }

    /// Returns the CIB.
    pub(crate) fn document(&self) -> String {
        std::fs::read_to_string(self.directory.join("cib.xml")).expect("a document")
    }
}

impl Drop for TestDir {
    fn drop(&mut self) {
        // Ignore errors, because leftover files in the temporary directory are harmless.
        let _left = std::fs::remove_dir_all(&self.directory);
    }
}

/// Writes a file and waits until no process has it open for writing.
///
/// A child that another test has just forked holds a copy of the descriptor until its `exec`.
/// Executing the file during that time would fail with `ETXTBSY`.
fn write_closed(path: &std::path::Path, text: &str) {
    let mut file = std::fs::File::create(path).expect("a file");
    file.lock().expect("a lock");
    std::io::Write::write_all(&mut file, text.as_bytes()).expect("room for the file");
    drop(file);
    std::fs::File::open(path)
        .and_then(|file| file.lock_shared())
        .expect("the lock of the last copy");
}
