//! General executor tests. The fixtures are in `fixtures`.

use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

use model::{ExecStatus, ExecutorCommand, ExecutorPolicy};

use crate::fixtures::{Node, op, with};

/// A test case with its precondition.
pub(crate) struct TestCase {
    pub(crate) name: &'static str,
    pub(crate) lacks: fn() -> Option<&'static str>,
    pub(crate) tell: fn(),
}

macro_rules! stories {
    ($($lacks:ident: $name:ident,)*) => {
        vec![$($crate::stories::TestCase { name: stringify!($name), lacks: $lacks, tell: $name },)*]
    };
}
pub(crate) use stories;

pub(crate) fn all() -> Vec<TestCase> {
    stories![
        nothing: an_agent_gets_its_environment_and_gives_its_reason,
        nothing: a_stashed_secret_reaches_the_agent,
        nothing: a_hanging_start_is_killed_at_its_deadline,
        nothing: an_init_script_is_run_with_status_for_monitor,
        nothing: a_missing_agent_or_interpreter_is_reported_as_not_installed,
        nothing: the_newest_daemon_wins,
        nothing: results_wait_for_a_daemon,
        nothing: an_address_in_its_place_is_monitored_without_its_agent,
        nothing: a_second_lrmd_is_refused,
        nothing: a_node_daemon_that_hangs_counts_as_gone,
        nothing: a_hundred_resources_start_at_once,
        resource_agents: debians_dummy_runs,
        resource_agents_as_root: debians_ipaddr2_runs,
        resource_agents_as_root: debians_anything_runs,
        resource_agents: our_agents_take_the_parameters_of_the_installed_ones,
        nothing: our_dummy_runs_where_none_is_installed,
        root: our_ipaddr2_runs_where_none_is_installed,
        root: the_built_in_ipaddr2_sends_gratuitous_arp,
        root: our_ipaddr2_does_ipv6,
    ]
}

pub(crate) fn nothing() -> Option<&'static str> {
    None
}

pub(crate) fn root() -> Option<&'static str> {
    (!nix::unistd::geteuid().is_root()).then_some("needs root")
}

fn resource_agents() -> Option<&'static str> {
    let there = Path::new("/usr/lib/ocf/resource.d/heartbeat/IPaddr2").exists();
    (!there).then_some("`IPaddr2` is not installed; on Debian: apt-get install resource-agents")
}

fn resource_agents_as_root() -> Option<&'static str> {
    resource_agents().or_else(root)
}

/// An agent script that logs its calls to a journal and keeps a state file.
pub(crate) const JOURNAL_AGENT: &str = r#"
[ $1 = meta-data ] || echo "$1 $OCF_RESKEY_value" >> $DIR/journal
case $1 in
start) sleep ${OCF_RESKEY_slow:-0}; touch $DIR/state; echo "started $OCF_RESKEY_value" >> $DIR/journal;;
stop) rm -f $DIR/state;;
monitor) [ -e $DIR/state ] || exit 7;;
meta-data) echo '<resource-agent name="x"><parameters><parameter name="value" reloadable="1"/></parameters><actions><action name="reload-agent"/></actions></resource-agent>';;
esac"#;

fn an_agent_gets_its_environment_and_gives_its_reason() {
    let node = Node::new();
    node.agent(
        "Env",
        "[ $1 = start ] || exit 3; env > $DIR/env; echo no disk >&2; \
         echo ocf-exit-reason:not today >&2; exit 1",
    );
    let start =
        with(op("ocf:test:Env", "a", "start"), &[("ip", "10.0.0.1"), ("OCF_CHECK_LEVEL", "5")]);
    let record = node.daemon().run(start);
    assert_eq!((record.rc, record.status), (1, ExecStatus::Done));
    assert_eq!(record.exit_reason, "not today");
    assert_eq!(record.output, ["no disk"]);
    let environment = std::fs::read_to_string(node.path("env")).unwrap();
    for line in [
        "OCF_RESOURCE_INSTANCE=a",
        "OCF_RESOURCE_TYPE=Env",
        "OCF_RESOURCE_PROVIDER=test",
        "OCF_RESKEY_ip=10.0.0.1",
        "OCF_RESKEY_CRM_meta_timeout=20000",
        "OCF_RESKEY_crm_feature_set=3.20.5",
        "OCF_CHECK_LEVEL=5",
        "LC_ALL=C",
    ] {
        assert!(environment.lines().any(|known| known == line), "{line} not in\n{environment}");
    }
}

fn a_stashed_secret_reaches_the_agent() {
    let node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let with_mark = |resource: &str, action: &str| {
        with(op("ocf:test:Keeper", resource, action), &[("value", "lrm://")])
    };
    let mut daemon = node.daemon();
    // Without the secret, a start fails and names the missing parameter, but a stop still runs.
    let record = daemon.run(with_mark("b", "start"));
    assert_eq!((record.status, record.rc), (ExecStatus::NoSecrets, 1));
    assert!(
        record.exit_reason.starts_with("this node has no secret value for `value` of b ("),
        "{}",
        record.exit_reason
    );
    assert_eq!(daemon.run(with_mark("b", "stop")).rc, 0);
    let secrets = exec::secrets::Secrets::below(node.path("run/secrets"));
    secrets.write("a", "value", "hidden").unwrap();
    assert_eq!(daemon.run(with_mark("a", "start")).rc, 0);
    assert_eq!(daemon.run(with_mark("a", "monitor")).rc, 0);
    assert_eq!(node.journal(), ["stop lrm://", "start hidden", "started hidden", "monitor hidden"]);
}

fn a_hanging_start_is_killed_at_its_deadline() {
    let node = Node::new();
    node.agent("Hang", "[ $1 = start ] || exit 3; sleep 600 & echo $! > $DIR/sleeper; wait");
    let mut start = op("ocf:test:Hang", "a", "start");
    start.timeout_ms = 2_000;
    let record = node.daemon().run(start);
    assert_eq!((record.status, record.rc), (ExecStatus::Timeout, 1));
    let sleeper = std::fs::read_to_string(node.path("sleeper")).unwrap();
    wait_for(|| !is_running(sleeper.trim())); // its children die with it
}

pub(crate) fn is_running(pid: &str) -> bool {
    std::fs::read_to_string(format!("/proc/{pid}/stat")).is_ok_and(|stat| !stat.contains(") Z "))
}

fn an_init_script_is_run_with_status_for_monitor() {
    let node = Node::new();
    node.init_script(
        "web",
        "case $1 in start) touch $DIR/up;; stop) rm -f $DIR/up;; status) [ -e $DIR/up ] || exit 3;; *) exit 2;; esac",
    );
    let mut daemon = node.daemon();
    for agent in ["lsb:web", "service:web"] {
        assert_eq!(daemon.run(op(agent, "a", "monitor")).rc, 7, "{agent}");
        assert_eq!(daemon.run(op(agent, "a", "start")).rc, 0);
        let mut again = op(agent, "a", "monitor");
        again.transition_key.push('2');
        assert_eq!(daemon.run(again).rc, 0);
        assert_eq!(daemon.run(op(agent, "a", "stop")).rc, 0);
        let authority = daemon.authority();
        daemon.send(ExecutorCommand::Forget { authority, resource: "a".into(), operation: None });
    }
}

fn a_missing_agent_or_interpreter_is_reported_as_not_installed() {
    let node = Node::new();
    node.agent("Broken", "");
    let broken = node.path("ocf/resource.d/test/Broken");
    std::fs::write(&broken, "#!/no/such/interpreter\n").unwrap();
    let mut daemon = node.daemon();
    for (agent, resource, words) in [
        ("ocf:test:Nope", "a", "is not installed on this node"),
        ("ocf:test:Broken", "b", "the interpreter in its first line is not installed"),
        ("systemd:httpd", "c", "needs systemd, which does not run on this node"),
    ] {
        let record = daemon.run(op(agent, resource, "start"));
        assert_eq!((record.rc, record.status), (5, ExecStatus::NotInstalled), "{agent}");
        assert!(record.exit_reason.contains(words), "{}", record.exit_reason);
    }
}

fn the_newest_daemon_wins() {
    let node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut old = node.daemon();
    let mut new = node.daemon();
    assert!(old.wait_for_disconnect());
    assert_eq!(new.run(op("ocf:test:Keeper", "a", "start")).rc, 0);
}

fn results_wait_for_a_daemon() {
    let node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.execute(with(op("ocf:test:Keeper", "a", "start"), &[("slow", "0.3")]));
    wait_for(|| node.journal().iter().any(|line| line == "start "));
    drop(daemon);
    let mut next = node.daemon();
    let record = next.result("a_start_0");
    assert_eq!(record.rc, 0);
    assert_eq!(
        record.restart,
        Some((String::new(), cib::digest::operation([], 0, cib::digest::Parameters::All)))
    );
}

pub(crate) fn sleep_ms(ms: u16) {
    let mut none: [nix::poll::PollFd<'_>; 0] = [];
    nix::poll::poll(&mut none, ms).unwrap();
}

pub(crate) fn wait_for(mut happens: impl FnMut() -> bool) {
    let until = Instant::now() + Duration::from_secs(60);
    while !happens() {
        assert!(Instant::now() < until, "it does not happen");
        sleep_ms(10);
    }
}

fn a_node_daemon_that_hangs_counts_as_gone() {
    let node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    daemon.send(ExecutorCommand::Policy(ExecutorPolicy {
        stop_without_daemon_ms: Some(200),
        ..ExecutorPolicy::default()
    }));
    daemon.run(op("ocf:test:Keeper", "a", "start"));
    let state = node.path("state");
    assert!(state.exists());
    daemon.hang(Duration::from_secs(8));
    wait_for(|| !state.exists());
}

fn our_agents_take_the_parameters_of_the_installed_ones() {
    fn parameters(metadata: &str) -> Vec<(String, String)> {
        let root = cib::parse(metadata.trim_start()).unwrap();
        let mut all: Vec<(String, String)> = root
            .descendants()
            .filter(|element| element.name() == "parameter")
            .map(|parameter| {
                let content = parameter.descendants().find(|child| child.name() == "content");
                let default = content.and_then(|content| content.get("default"));
                let name = parameter.get("name").unwrap_or_default();
                (name.to_owned(), default.unwrap_or_default().to_owned())
            })
            .collect();
        all.sort();
        all
    }
    for (provider, kind) in agents::list() {
        let file = format!("/usr/lib/ocf/resource.d/{provider}/{kind}");
        let output = Command::new(&file)
            .arg("meta-data")
            .env("OCF_ROOT", "/usr/lib/ocf")
            .env("OCF_RESOURCE_INSTANCE", "RESOURCE_ID")
            .output();
        // Skip an agent that cannot be run. The `ocf:pacemaker` agents come from a separate
        // package, which may not be installed.
        let Ok(output) = output else { continue };
        let mut theirs = parameters(&String::from_utf8_lossy(&output.stdout));
        // Check only that the built-in agent has every parameter of the installed one. It may have
        // more, from a newer version of the package.
        let ours = parameters(agents::metadata(provider, kind).unwrap());
        theirs.retain(|parameter| !ours.contains(parameter));
        assert_eq!(theirs, [], "{kind}");
    }
}

fn an_address_in_its_place_is_monitored_without_its_agent() {
    let node = Node::new();
    node.agent_of("heartbeat", "IPaddr2", "echo $1 $OCF_RESKEY_ip >> $DIR/journal; exit 0");
    let mut daemon = node.daemon();
    let mut monitor = |resource: &str, interval_ms: u64, parameters: &[(&str, &str)]| {
        let mut monitor = with(op("ocf:heartbeat:IPaddr2", resource, "monitor"), parameters);
        monitor.interval_ms = interval_ms;
        assert_eq!(daemon.run(monitor).rc, 0);
        node.journal().iter().filter(|line| line.starts_with("monitor")).count()
    };
    let here = [("ip", "127.0.0.1"), ("nic", "lo")];
    assert_eq!(monitor("a", 60_000, &here), 0);
    // The agent must run for a probe, for a missing address, and for parameters that need more
    // checks.
    assert_eq!(monitor("b", 0, &here), 1);
    assert_eq!(monitor("c", 60_000, &[("ip", "192.0.2.77")]), 2);
    assert_eq!(monitor("d", 60_000, &[here[0], here[1], ("lvs_support", "true")]), 3);
}

fn a_second_lrmd_is_refused() {
    let node = Node::new();
    let mut daemon = node.daemon();
    let status = Command::new(std::env::current_exe().unwrap())
        .args(["lrmd".into(), node.path("run"), node.path("ocf"), node.path("init.d")])
        .status()
        .unwrap();
    assert!(!status.success());
    assert_eq!(daemon.join().1, [], "the first one goes on");
}

fn a_hundred_resources_start_at_once() {
    let node = Node::new();
    node.agent("Keeper", JOURNAL_AGENT);
    let mut daemon = node.daemon();
    for n in 0..100 {
        daemon.execute(op("ocf:test:Keeper", &format!("r{n}"), "start"));
    }
    for n in 0..100 {
        assert_eq!(daemon.result(&format!("r{n}_start_0")).rc, 0);
    }
}

fn debians_dummy_runs() {
    let node = Node::with_installed_agents();
    let state = node.path("state").display().to_string();
    let parameters = [("state", state.as_str())];
    let mut daemon = node.daemon();
    let dummy = |action| with(op("ocf:heartbeat:Dummy", "a", action), &parameters);
    assert_eq!(daemon.run(dummy("monitor")).rc, 7);
    let start = daemon.run(dummy("start"));
    assert_eq!((start.rc, start.exit_reason.as_str()), (0, ""));
    assert_eq!(start.restart.map(|r| r.0).as_deref(), Some(" state "), "it reloads in the old way");
    assert_eq!(daemon.run(dummy("reload-agent")).rc, 0, "it calls that action `reload`");
    let mut recurring = dummy("monitor");
    recurring.interval_ms = 200;
    recurring.transition_key = "3:1:0:x".to_owned();
    assert_eq!(daemon.run(recurring).rc, 0);
    std::fs::remove_file(node.path("state")).unwrap();
    assert_eq!(daemon.result("a_monitor_200").rc, 7, "the failure is noticed");
    assert_eq!(daemon.run(dummy("stop")).rc, 0);
}

/// Reruns a test in a private network namespace that has an interface `lan0`. Does nothing if
/// already inside.
pub(crate) fn in_own_network(story: &str) {
    let script = "ip link set lo up && ip link add lan0 type veth peer name lan1 && ip link set lan1 up && \
                  ip link set lan0 up && ip address add 10.9.9.1/24 dev lan0 && \
                  ip address add fd00:9::1/64 dev lan0 nodad && exec \"$@\"";
    let name = format!("{story} (inside)");
    if std::env::var_os("SYSTOLE_INSIDE").is_some() {
        return;
    }
    let status = Command::new("unshare")
        .args(["--net", "--mount", "sh", "-c", script, "sh"])
        .arg(std::env::current_exe().unwrap())
        .args(["--exact", story])
        .env("SYSTOLE_INSIDE", "1")
        .status()
        .unwrap();
    assert!(status.success(), "{name}");
}

fn debians_ipaddr2_runs() {
    if std::env::var_os("SYSTOLE_INSIDE").is_none() {
        return in_own_network("debians_ipaddr2_runs");
    }
    an_address_comes_and_goes(&Node::with_installed_agents(), "10.9.9.100", "10.9.9.100/24");
}

fn our_ipaddr2_runs_where_none_is_installed() {
    if std::env::var_os("SYSTOLE_INSIDE").is_none() {
        return in_own_network("our_ipaddr2_runs_where_none_is_installed");
    }
    let node = Node::new();
    an_address_comes_and_goes(&node, "10.9.9.100", "10.9.9.100/24");
    let mut daemon = node.daemon();
    let parameters = [("ip", "192.0.2.7")];
    let lost = daemon.run(with(op("ocf:heartbeat:IPaddr2", "lost", "start"), &parameters));
    assert_eq!(lost.rc, 1);
    assert!(lost.exit_reason.contains("set nic and cidr_netmask"), "{}", lost.exit_reason);
    let parameters = [("ip", "10.9.9.101"), ("cidr_netmask", "255.255.255.0"), ("iflabel", "web")];
    assert_eq!(daemon.run(with(op("ocf:heartbeat:IPaddr2", "web", "start"), &parameters)).rc, 0);
    assert!(
        addresses().contains("10.9.9.101/24 brd 10.9.9.255 scope global secondary lan0:web"),
        "{}",
        addresses()
    );
}

fn our_ipaddr2_does_ipv6() {
    if std::env::var_os("SYSTOLE_INSIDE").is_none() {
        return in_own_network("our_ipaddr2_does_ipv6");
    }
    an_address_comes_and_goes(&Node::new(), "fd00:9::100", "fd00:9::100/64");
}

pub(crate) fn addresses() -> String {
    let output = Command::new("ip").args(["-o", "address"]).output().unwrap();
    String::from_utf8_lossy(&output.stdout).into_owned()
}

fn an_address_comes_and_goes(node: &Node, ip: &str, shown: &str) {
    let mut daemon = node.daemon();
    let address = |action| with(op("ocf:heartbeat:IPaddr2", "vip", action), &[("ip", ip)]);
    let there = || addresses().lines().any(|line| line.contains(shown) && line.contains("lan0"));
    assert_eq!(daemon.run(address("monitor")).rc, 7);
    let start = daemon.run(address("start"));
    assert_eq!(start.rc, 0, "{}", start.exit_reason);
    assert!(there(), "{}", addresses());
    let mut again = address("monitor");
    again.transition_key = "9:1:0:x".to_owned();
    assert_eq!(daemon.run(again).rc, 0);
    assert_eq!(daemon.run(address("stop")).rc, 0);
    assert!(!there());
}

fn the_built_in_ipaddr2_sends_gratuitous_arp() {
    use std::os::fd::AsRawFd as _;

    use nix::sys::socket::{
        AddressFamily, SockFlag, SockProtocol, SockType, bind, recv, setsockopt, socket, sockopt,
    };
    use nix::sys::time::{TimeVal, TimeValLike as _};

    if std::env::var_os("SYSTOLE_INSIDE").is_none() {
        return in_own_network("the_built_in_ipaddr2_sends_gratuitous_arp");
    }
    let ears =
        socket(AddressFamily::Packet, SockType::Raw, SockFlag::SOCK_CLOEXEC, SockProtocol::EthAll)
            .unwrap();
    let neighbour = nix::ifaddrs::getifaddrs()
        .unwrap()
        .filter(|entry| entry.interface_name == "lan1")
        .find_map(|entry| entry.address?.as_link_addr().copied())
        .unwrap();
    bind(ears.as_raw_fd(), &neighbour).unwrap();
    setsockopt(&ears, sockopt::ReceiveTimeout, &TimeVal::milliseconds(3_000)).unwrap();

    let node = Node::new();
    let parameters = [("ip", "10.9.9.100"), ("arp_count", "3"), ("arp_interval", "50")];
    let start = with(op("ocf:heartbeat:IPaddr2", "vip", "start"), &parameters);
    assert_eq!(node.daemon().run(start).rc, 0);
    let mut announced = 0;
    let mut frame = [0; 256];
    while announced < 6 {
        let length = recv(ears.as_raw_fd(), &mut frame, nix::sys::socket::MsgFlags::empty())
            .unwrap_or_else(|error| panic!("{announced} announcements, then {error}"));
        let arp = frame[..length].get(12..14) == Some(&[8, 6]);
        if arp && frame[28..32] == [10, 9, 9, 100] && frame[38..42] == [10, 9, 9, 100] {
            announced += 1;
        }
    }
}

fn our_dummy_runs_where_none_is_installed() {
    let node = Node::new();
    let state = node.path("state").display().to_string();
    let mut daemon = node.daemon();
    for agent in ["ocf:heartbeat:Dummy", "ocf:pacemaker:Dummy"] {
        let dummy = |action| with(op(agent, agent, action), &[("state", &state)]);
        assert_eq!(daemon.run(dummy("monitor")).rc, 7);
        let start = daemon.run(dummy("start"));
        assert_eq!((start.rc, start.exit_reason.as_str()), (0, ""));
        assert!(start.restart.is_some(), "its metadata is known");
        assert_eq!(daemon.run(dummy("stop")).rc, 0);
    }
}

fn debians_anything_runs() {
    let node = Node::with_installed_agents();
    let mut daemon = node.daemon();
    let pidfile = node.path("any.pid").display().to_string();
    let parameters =
        [("binfile", "/bin/sleep"), ("cmdline_options", "600"), ("pidfile", pidfile.as_str())];
    let web = |action| with(op("ocf:heartbeat:anything", "web", action), &parameters);
    assert_eq!(daemon.run(web("monitor")).rc, 7);
    let start = daemon.run(web("start"));
    assert_eq!(start.rc, 0, "{}", start.exit_reason);
    let pid = std::fs::read_to_string(&pidfile).unwrap();
    assert!(is_running(pid.trim()), "the service outlives the action that started it");
    let mut again = web("monitor");
    again.transition_key = "9:1:0:x".to_owned();
    assert_eq!(daemon.run(again).rc, 0);
    assert_eq!(daemon.run(web("stop")).rc, 0);
    wait_for(|| !is_running(pid.trim()));
}
