//! A fake systemd that implements the `org.freedesktop.systemd1(5)` D-Bus interface without running
//! any process.

use std::collections::{BTreeMap, HashMap};
use std::io::{BufRead as _, BufReader};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::sync::{Arc, Mutex};

use zbus::object_server::ObjectServer;
use zbus::{Connection, OwnedObjectPath, Variant, connection, fdo, interface};

const MANAGER: &str = "/org/freedesktop/systemd1";

/// The behavior of a unit when it is started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Start {
    /// The unit becomes active immediately.
    Runs,
    /// The start job stays pending until the test completes it.
    StaysPending,
    /// The start fails.
    Fails,
    /// The unit finishes its work and becomes inactive again.
    Ends,
    /// A dependency of the unit fails to start.
    DependencyFails,
}

#[derive(Debug)]
struct Unit {
    load_state: &'static str,
    start: Start,
    active: &'static str,
    job: u32,
}

#[derive(Debug, Default)]
struct World {
    units: BTreeMap<String, Unit>,
    /// Units whose files systemd has not read yet.
    unread: BTreeMap<String, Unit>,
    jobs: u32,
    calls: Vec<String>,
    listeners: Vec<Connection>,
}

type Shared = Arc<Mutex<World>>;

/// A fake systemd whose root is a test directory.
pub(crate) struct Systemd {
    root: PathBuf,
    runtime: tokio::runtime::Runtime,
    world: Shared,
    bus: Option<Child>,
}

impl Systemd {
    /// Starts a fake systemd on a private D-Bus bus.
    pub(crate) fn new(root: &Path) -> Self {
        std::fs::create_dir_all(root.join("run/systemd/system")).unwrap();
        std::fs::create_dir_all(root.join("run/dbus")).unwrap();
        let runtime = tokio::runtime::Builder::new_multi_thread()
            .worker_threads(1)
            .enable_all()
            .build()
            .unwrap();
        let mut systemd =
            Self { root: root.to_owned(), runtime, world: Shared::default(), bus: None };
        systemd.start_bus();
        systemd
    }

    pub(crate) fn unit(&self, name: &str, start: Start) {
        self.install(name, "loaded", start);
    }

    /// Installs a masked unit, which cannot be started.
    pub(crate) fn masked_unit(&self, name: &str) {
        self.install(name, "masked", Start::Fails);
    }

    /// Adds a unit file that systemd finds on its next reload.
    pub(crate) fn unit_file(&self, name: &str) {
        let unit = Unit { load_state: "loaded", start: Start::Runs, active: "inactive", job: 0 };
        self.world.lock().unwrap().unread.insert(name.to_owned(), unit);
    }

    fn install(&self, name: &str, load_state: &'static str, start: Start) {
        let unit = Unit { load_state, start, active: "inactive", job: 0 };
        self.world.lock().unwrap().units.insert(name.to_owned(), unit);
    }

    /// Starts a D-Bus daemon and registers systemd's name on it.
    pub(crate) fn start_bus(&mut self) {
        let socket = self.root.join("run/dbus/system_bus_socket");
        let address = format!("unix:path={}", socket.display());
        let config = self.root.join("bus.conf");
        let text = format!(
            "<busconfig><listen>{address}</listen><policy context=\"default\">\
             <allow send_destination=\"*\"/><allow receive_sender=\"*\"/><allow own=\"*\"/>\
             </policy></busconfig>"
        );
        std::fs::write(&config, text).unwrap();
        let mut bus = Command::new("dbus-daemon")
            .args(["--nofork", "--nopidfile", "--print-address"])
            .arg(format!("--config-file={}", config.display()))
            .stdin(Stdio::null())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        // The daemon prints its address once it is listening.
        let mut line = String::new();
        BufReader::new(bus.stdout.take().unwrap()).read_line(&mut line).unwrap();
        assert!(line.starts_with("unix:"), "{line}");
        self.bus = Some(bus);
        let manager = Manager { world: Arc::clone(&self.world) };
        let connection = self.runtime.block_on(async {
            connection::Builder::address(address.as_str())
                .serve_at(MANAGER, manager)
                .name("org.freedesktop.systemd1")
                .build()
                .await
                .unwrap()
        });
        self.world.lock().unwrap().listeners.push(connection);
    }

    /// Kills the D-Bus daemon to simulate a crash.
    pub(crate) fn kill_bus(&mut self) {
        if let Some(mut bus) = self.bus.take() {
            bus.kill().unwrap();
            bus.wait().unwrap();
        }
        self.world.lock().unwrap().listeners.clear();
    }

    /// Completes a unit's pending start job, making the unit active.
    pub(crate) fn finish(&self, name: &str) {
        self.runtime.block_on(end_job(&self.world, name, "active", "done"));
    }

    /// Puts a unit into the failed state, as if it had crashed.
    pub(crate) fn crash(&self, name: &str) {
        self.runtime.block_on(end_job(&self.world, name, "failed", "done"));
    }

    /// Returns the state-changing method calls received so far.
    pub(crate) fn calls(&self) -> Vec<String> {
        self.world.lock().unwrap().calls.clone()
    }

    /// Returns the contents of the cluster's drop-in file for a unit, if it exists.
    pub(crate) fn drop_in(&self, unit: &str) -> Option<String> {
        let file = format!("run/systemd/system/{unit}.d/50-pacemaker.conf");
        std::fs::read_to_string(self.root.join(file)).ok()
    }
}

impl Drop for Systemd {
    fn drop(&mut self) {
        self.kill_bus();
    }
}

fn path_of(name: &str) -> OwnedObjectPath {
    let escape = |byte: u8| match byte {
        b'a'..=b'z' | b'A'..=b'Z' | b'0'..=b'9' => char::from(byte).to_string(),
        _ => format!("_{byte:02x}"),
    };
    let escaped: String = name.bytes().map(escape).collect();
    OwnedObjectPath::try_from(format!("{MANAGER}/unit/{escaped}")).unwrap()
}

fn job_path(job: u32) -> OwnedObjectPath {
    let path = if job == 0 { "/".to_owned() } else { format!("{MANAGER}/job/{job}") };
    OwnedObjectPath::try_from(path).unwrap()
}

/// Completes a unit's current job and emits the D-Bus signals.
async fn end_job(world: &Shared, name: &str, active: &'static str, result: &str) {
    let (job, listeners) = {
        let mut world = world.lock().unwrap();
        let unit = world.units.get_mut(name).unwrap();
        unit.active = active;
        (std::mem::take(&mut unit.job), world.listeners.clone())
    };
    for listener in listeners {
        let changed = HashMap::from([("ActiveState", Variant::from(active))]);
        let body = ("org.freedesktop.systemd1.Unit", changed, Vec::<String>::new());
        let properties = "org.freedesktop.DBus.Properties";
        let to = None::<&str>;
        // Ignore errors from closed connections.
        let _heard =
            listener.emit_signal(to, path_of(name), properties, "PropertiesChanged", &body).await;
        let body = (job, job_path(job), name, result);
        let manager = "org.freedesktop.systemd1.Manager";
        let _heard = listener.emit_signal(to, MANAGER, manager, "JobRemoved", &body).await;
    }
}

struct Manager {
    world: Shared,
}

impl Manager {
    /// Starts a job. If `end` is `Some`, the job completes immediately afterwards.
    fn begin(&self, call: &str, name: &str, passing: &'static str, end: End) -> OwnedObjectPath {
        let job = {
            let mut world = self.world.lock().unwrap();
            world.calls.push(format!("{call} {name}"));
            world.jobs += 1;
            let job = world.jobs;
            let unit = world.units.get_mut(name).unwrap();
            unit.active = passing;
            unit.job = job;
            job
        };
        if let Some((active, result)) = end {
            let (world, name) = (Arc::clone(&self.world), name.to_owned());
            tokio::spawn(async move { end_job(&world, &name, active, result).await });
        }
        job_path(job)
    }
}

/// The unit's final state and the job's result, or `None` if the job stays pending.
type End = Option<(&'static str, &'static str)>;

#[interface(name = "org.freedesktop.systemd1.Manager")]
impl Manager {
    fn subscribe(&self) {}

    fn reload(&self) {
        let mut world = self.world.lock().unwrap();
        let unread = std::mem::take(&mut world.unread);
        world.units.extend(unread);
        world.calls.push("Reload".to_owned());
    }

    async fn load_unit(
        &self,
        name: &str,
        #[zbus(object_server)] server: &ObjectServer,
    ) -> fdo::Result<OwnedObjectPath> {
        let (world, name) = (Arc::clone(&self.world), name.to_owned());
        let path = path_of(&name);
        server.at(&path, UnitObject { world, name }).await?;
        server.at(&path, ServiceObject).await?;
        Ok(path)
    }

    fn start_unit(&self, name: &str, _mode: &str) -> OwnedObjectPath {
        let (start, job) = {
            let world = self.world.lock().unwrap();
            (world.units[name].start, world.units[name].job)
        };
        if job != 0 {
            return job_path(job);
        }
        let end = match start {
            Start::Runs => Some(("active", "done")),
            Start::StaysPending => None,
            Start::Fails => Some(("failed", "failed")),
            Start::Ends => Some(("inactive", "done")),
            Start::DependencyFails => Some(("inactive", "dependency")),
        };
        self.begin("StartUnit", name, "activating", end)
    }

    fn stop_unit(&self, name: &str, _mode: &str) -> OwnedObjectPath {
        self.begin("StopUnit", name, "deactivating", Some(("inactive", "done")))
    }

    fn reload_unit(&self, name: &str, _mode: &str) -> OwnedObjectPath {
        self.begin("ReloadUnit", name, "reloading", Some(("active", "done")))
    }
}

struct UnitObject {
    world: Shared,
    name: String,
}

impl UnitObject {
    fn read<T>(&self, missing: T, read: impl Fn(&Unit) -> T) -> T {
        self.world.lock().unwrap().units.get(&self.name).map_or(missing, read)
    }
}

#[interface(name = "org.freedesktop.systemd1.Unit")]
impl UnitObject {
    #[zbus(property)]
    fn id(&self) -> String {
        self.name.clone()
    }

    #[zbus(property)]
    fn load_state(&self) -> String {
        self.read("not-found", |unit| unit.load_state).to_owned()
    }

    #[zbus(property)]
    fn active_state(&self) -> String {
        self.read("inactive", |unit| unit.active).to_owned()
    }

    #[zbus(property)]
    fn job(&self) -> (u32, OwnedObjectPath) {
        let job = self.read(0, |unit| unit.job);
        (job, job_path(job))
    }

    #[zbus(property)]
    fn can_reload(&self) -> bool {
        self.name.starts_with("web")
    }
}

struct ServiceObject;

#[interface(name = "org.freedesktop.systemd1.Service")]
impl ServiceObject {
    #[zbus(property)]
    fn result(&self) -> &'static str {
        "exit-code"
    }
}
