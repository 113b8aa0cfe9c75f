//! Tests of hooks and reboots. The hooks and the `reboot` are scripts in a temporary directory.

use std::fs::{self, File, Permissions};
use std::os::unix::fs::{PermissionsExt as _, lchown, symlink};
use std::os::unix::net::UnixListener;
use std::path::{Path, PathBuf};

use super::*;
use crate::external::ExternalServices;
use crate::sbd_daemon::SbdDaemon;
use crate::supervisor::Supervisor;

struct Host {
    _root: tempfile::TempDir,
    paths: Paths,
    upkeep: Upkeep,
}

/// Runs the runner as a thread, because the test program does not know its subcommand.
fn launch_thread(paths: &Paths, call_file: &Path, input: File) -> io::Result<()> {
    let (paths, call_file) = (paths.clone(), call_file.to_owned());
    std::thread::spawn(move || {
        let _held = input;
        runner::serve(&paths, &call_file)
    });
    Ok(())
}

fn set_mode(path: &Path, mode: u32) {
    fs::set_permissions(path, Permissions::from_mode(mode)).unwrap();
}

async fn until(mut condition: impl AsyncFnMut() -> bool) {
    let deadline = Instant::now() + Duration::from_secs(60);
    while !condition().await {
        assert!(Instant::now() < deadline, "the condition stays false");
        tokio::time::sleep(Duration::from_millis(10)).await;
    }
}

impl Host {
    fn new() -> Self {
        let root = tempfile::tempdir().unwrap();
        let paths = Paths::under(Some(root.path().into()));
        exec::files::make_directory(&paths.hooks_dir(), 0o755, exec::files::Owner::Writer).unwrap();
        let program = PathBuf::from("/bin/false");
        let services = Services::Supervised(
            Supervisor::launch(paths.clone(), program.clone()).unwrap(),
            SbdDaemon::new(paths.clone(), program.clone()),
            ExternalServices::new(paths.clone(), program),
        );
        let upkeep = Upkeep { launch: launch_thread, ..Upkeep::new(paths.clone(), services) };
        Self { _root: root, paths, upkeep }
    }

    /// Writes a script that runs in the host's root directory.
    fn script(&self, path: &Path, body: &str) {
        let text = format!("#!/bin/sh\ncd {}\n{body}\n", self.paths.root().display());
        exec::files::write_program(path, text).unwrap();
        set_mode(path, 0o755);
    }

    fn hook(&self, name: &str, body: &str) -> PathBuf {
        let path = self.paths.hooks_dir().join(name);
        self.script(&path, body);
        path
    }

    /// Installs a hook that runs until the file `go` exists, or the test has ended.
    fn slow_hook(&self) {
        self.hook("slow", "echo >>began; while [ -e began ] && [ ! -e go ]; do sleep 0.01; done");
    }

    fn fake_reboot(&mut self, body: &str) {
        let program = self.paths.at("fake-reboot");
        self.script(&program, body);
        self.upkeep.reboot_command = Some(RebootCommand { program, arguments: &[] });
    }

    fn lines(&self, file: &str) -> usize {
        fs::read_to_string(self.paths.at(file)).unwrap_or_default().lines().count()
    }

    async fn ask(&self, fields: &str) -> Result<HookState, RequestError> {
        self.upkeep.run_hook(&Form::parse(fields, b"")).await
    }

    async fn finish(&self, name: &str, key: &str) -> HookState {
        let fields = format!("name={name}&key={key}&start=1");
        until(async || self.ask(&fields).await.unwrap() != HookState::Running).await;
        self.ask(&fields).await.unwrap()
    }

    async fn refusal(&self, name: &str) -> String {
        self.ask(&format!("name={name}&key=1&start=1")).await.unwrap_err().to_string()
    }

    async fn reboot(&self) -> Result<String, RequestError> {
        let fields = format!("boot_id={}", self.upkeep.facts().await?.boot_id);
        self.upkeep.reboot(&Form::parse(&fields, b"")).await
    }
}

#[tokio::test]
async fn a_key_runs_its_hook_once() {
    let host = Host::new();
    let hook = host.hook("patch", "echo >>ran");
    assert_eq!(host.ask("name=patch&key=1-1").await, Ok(HookState::Unknown));
    assert_eq!(host.finish("patch", "1-1").await, HookState::Succeeded);
    assert_eq!(host.lines("ran"), 1);
    assert_eq!(host.finish("patch", "1-2").await, HookState::Succeeded);
    fs::remove_file(hook).unwrap();
    assert_eq!(host.finish("patch", "1-1").await, HookState::Succeeded);
    assert_eq!(host.lines("ran"), 2);
    assert!(host.ask("name=other&key=1-1").await.unwrap_err().to_string().contains("'patch'"));
    host.upkeep.forget_runs().await.unwrap();
    assert_eq!(host.ask("name=patch&key=1-1").await, Ok(HookState::Unknown));
}

#[tokio::test]
async fn a_hook_gets_no_arguments_and_a_clean_environment() {
    let host = Host::new();
    host.hook("look", r#"echo $# "$(cat)" $(env | cut -d= -f1 | grep -Ev 'PWD|SHLVL|^_' | sort)"#);
    host.finish("look", "1").await;
    let log = host.paths.at("/var/log/pcsd/hook-look.log");
    assert_eq!(fs::read_to_string(&log).unwrap().lines().nth(1), Some("0  PATH SYSTOLE_NODE"));
    assert_eq!(fs::metadata(log).unwrap().permissions().mode() & 0o777, 0o600);
}

#[tokio::test]
async fn a_failure_has_the_end_of_the_output_of_its_own_run() {
    let host = Host::new();
    let log = host.paths.at("/var/log/pcsd/hook-patch.log");
    let failed = |reason: &str, output: &str| HookState::Failed {
        reason: reason.to_owned(),
        output: output.to_owned(),
        log: log.display().to_string(),
    };
    host.hook("patch", "seq 5000; echo https://anna:sesame@mirror/ >&2; exit 100");
    let numbers: Vec<String> = (4992..=5000).map(|number| number.to_string()).collect();
    let output = format!("{}\nhttps://anna:******@mirror/", numbers.join("\n"));
    assert_eq!(host.finish("patch", "1").await, failed("exit status 100", &output));
    host.hook("patch", "echo again; kill -9 $$");
    assert_eq!(host.finish("patch", "2").await, failed("signal 9", "again"));
    assert_eq!(host.finish("patch", "1").await, failed("exit status 100", &output));
    assert!(fs::read_to_string(&log).unwrap().contains("\n1\n2\n"));
}

#[tokio::test]
async fn a_running_hook_excludes_another_hook_and_a_reboot() {
    let mut host = Host::new();
    host.slow_hook();
    host.fake_reboot("echo >>rebooted");
    assert_eq!(host.ask("name=slow&key=a&start=1").await, Ok(HookState::Running));
    host.upkeep.forget_runs().await.unwrap();
    assert!(host.refusal("slow").await.contains("'slow' is still running"));
    assert!(host.reboot().await.unwrap_err().to_string().contains("'slow' is still running"));
    fs::write(host.paths.at("go"), "").unwrap();
    assert_eq!(host.finish("slow", "a").await, HookState::Succeeded);
    assert_eq!((host.lines("began"), host.lines("rebooted")), (1, 0));
}

#[tokio::test]
async fn a_hook_without_its_runner_runs_until_its_process_ends() {
    let mut host = Host::new();
    host.hook("patch", "");
    host.upkeep.launch = |_, _, _| Ok(());
    host.ask("name=patch&key=1&start=1").await.unwrap();
    let mut hook =
        tokio::process::Command::new("sleep").arg("60").kill_on_drop(true).spawn().unwrap();
    let pid = hook.id().unwrap();
    let process = format!("[{pid},{}]", exec::supervise::start_ticks(pid).unwrap());
    fs::write(host.paths.hook_runs_dir().join("1.pid"), process).unwrap();
    assert_eq!(host.ask("name=patch&key=1").await, Ok(HookState::Running));
    hook.kill().await.unwrap();
    let state = host.finish("patch", "1").await;
    assert!(matches!(&state, HookState::Failed { reason, .. } if reason.contains("lost")));
}

#[tokio::test]
async fn a_runner_that_cannot_start_leaves_the_key_unused() {
    let mut host = Host::new();
    host.hook("patch", "");
    host.upkeep.launch = |_, _, _| Err(io::ErrorKind::OutOfMemory.into());
    assert!(host.refusal("patch").await.contains("cannot start the hook 'patch'"));
    assert_eq!(host.ask("name=patch&key=1").await, Ok(HookState::Unknown));
}

#[tokio::test]
async fn names_and_keys_cannot_leave_their_directories() {
    let host = Host::new();
    host.script(&host.paths.at("/etc/systole/outside"), "");
    host.hook(".hidden", "");
    host.hook("patch", "");
    for name in ["", "../outside", "/bin/true", ".hidden", "a%0Ab", &"x".repeat(101)] {
        assert!(host.refusal(name).await.contains("invalid hook name"), "{name}");
    }
    for key in ["", "../1", "1.call", &"1".repeat(101)] {
        let result = host.ask(&format!("name=patch&start=1&key={key}")).await;
        assert!(matches!(result, Err(RequestError::Invalid(_))), "{key}");
    }
}

#[tokio::test]
async fn only_programs_that_nobody_else_can_change_are_hooks() {
    let host = Host::new();
    let hooks = host.paths.hooks_dir();
    for (directory, mode) in [("share", 0o755), ("open", 0o1777)] {
        fs::create_dir(host.paths.at(directory)).unwrap();
        set_mode(&host.paths.at(directory), mode);
        host.script(&host.paths.at(directory).join("apt"), "");
    }
    host.hook("good", "");
    set_mode(&host.hook("text", ""), 0o644);
    set_mode(&host.hook("shared", ""), 0o775);
    exec::files::make_directory(&hooks.join("folder"), 0o755, exec::files::Owner::Writer).unwrap();
    symlink(host.paths.at("share/apt"), hooks.join("absolute")).unwrap();
    symlink("../../../share/apt", hooks.join("relative")).unwrap();
    symlink("shared", hooks.join("to-shared")).unwrap();
    symlink("../../../open/apt", hooks.join("in-open")).unwrap();
    symlink("../share/apt", host.paths.at("open/link")).unwrap();
    symlink("../../../open/link", hooks.join("through-open")).unwrap();
    symlink("nothing", hooks.join("dangling")).unwrap();
    symlink("loop", hooks.join("loop")).unwrap();
    let mut expected = vec![
        ("text", "text' is not executable"),
        ("shared", "shared' is writable"),
        ("folder", "folder' is not a regular file"),
        ("to-shared", "/shared' is writable"),
        ("in-open", "/open' is writable"),
        ("through-open", "/open' is writable"),
        ("dangling", "nothing' does not exist"),
        ("loop", "loop of symbolic links"),
    ];
    if nix::unistd::geteuid().is_root() {
        lchown(host.hook("foreign", ""), Some(1), None).unwrap();
        expected.push(("foreign", "foreign' does not belong to root"));
    }
    let facts = host.upkeep.facts().await.unwrap();
    assert_eq!(facts.hooks, ["absolute", "good", "relative"]);
    for (name, cause) in expected {
        assert!(facts.refused_hooks[name].contains(cause), "{}", facts.refused_hooks[name]);
        assert_eq!(host.refusal(name).await, facts.refused_hooks[name]);
    }
    assert!(host.refusal("absent").await.contains("absent' does not exist"));
    set_mode(&host.paths.at("/etc/systole"), 0o757);
    assert!(host.refusal("good").await.contains("/etc/systole' is writable"));
}

#[tokio::test]
async fn a_host_reboots_once_and_only_from_the_named_boot_with_a_stopped_cluster() {
    let mut host = Host::new();
    host.fake_reboot("echo >>rebooted");
    host.hook("patch", "");
    assert!(host.upkeep.reboot(&Form::default()).await.is_err());
    host.upkeep.reboot(&Form::parse("boot_id=former", b"")).await.unwrap();
    let executor = UnixListener::bind(host.paths.lrmd_socket()).unwrap();
    assert!(host.upkeep.facts().await.unwrap().is_cluster_running);
    assert!(host.reboot().await.unwrap_err().to_string().contains("pcs cluster stop"));
    drop(executor);
    until(async || !host.upkeep.facts().await.unwrap().is_cluster_running).await;
    assert!(!host.upkeep.reboot.lock().await.is_pending());
    host.reboot().await.unwrap();
    host.reboot().await.unwrap();
    assert!(host.refusal("patch").await.contains("about to reboot"));
    assert_eq!(host.lines("rebooted"), 0, "the response must come first");
    until(async || host.lines("rebooted") > 0).await;
    tokio::time::sleep(REBOOT_DELAY).await;
    assert_eq!(host.lines("rebooted"), 1);
}

#[tokio::test]
async fn a_cluster_that_starts_after_the_response_cancels_the_reboot() {
    let mut host = Host::new();
    host.fake_reboot("echo >>rebooted");
    host.reboot().await.unwrap();
    let _daemon = UnixListener::bind(host.paths.node_socket()).unwrap();
    until(async || host.reboot().await.is_err()).await;
    assert_eq!(host.lines("rebooted"), 0);
}

#[tokio::test]
async fn the_next_request_reports_a_failed_reboot_and_the_one_after_it_retries() {
    let mut host = Host::new();
    host.fake_reboot("echo >>tried; echo inhibited >&2; exit 1");
    let is_reported =
        async || host.reboot().await.is_err_and(|error| error.to_string().contains("inhibited"));
    until(is_reported).await;
    assert_eq!(host.lines("tried"), 1);
    until(is_reported).await;
    assert_eq!(host.lines("tried"), 2);
}

#[tokio::test]
async fn a_pcsd_below_another_root_cannot_reboot() {
    let host = Host::new();
    let directory = host.paths.root();
    for name in ["reboot", "systemctl"] {
        host.script(&directory.join(name), "");
    }
    let find = |paths: &Paths, has_systemd| {
        let command = RebootCommand::find(paths, has_systemd, directory.as_os_str())?;
        Some((command.program, command.arguments.join(" ")))
    };
    assert_eq!(find(&Paths::default(), false), Some((directory.join("reboot"), String::new())));
    assert_eq!(find(&Paths::default(), true), Some((directory.join("systemctl"), "reboot".into())));
    assert_eq!((find(&host.paths, false), find(&host.paths, true)), (None, None));
    assert!(!host.upkeep.facts().await.unwrap().can_reboot);
    assert!(host.reboot().await.unwrap_err().to_string().contains("by hand"));
}
