//! Tests of the metrics, the alert rules and the dashboard with a real Prometheus.

use std::fs::{self, File};
use std::path::PathBuf;
use std::process::{Child, Command};

use serde_json::{Value, json};
use tempfile::TempDir;

use crate::https::ApiClient;
use crate::needs::{CURL, Need};
use crate::scenario::{Scenario, scenario};
use crate::world::{TestError, TestResult, World, ensure};

pub(crate) const TESTS: &[Scenario] =
    &[scenario("prometheus_scrapes_a_cluster_through_its_failures", || {
        World::with_fencing(3, failures)
    })
    .needs(&[
        CURL,
        Need::Program("prometheus", "prometheus"),
        Need::Program("promtool", "prometheus"),
    ])];

/// The address of Prometheus. The port is free, because each lab has its own loopback device.
const ADDRESS: &str = "127.0.0.1:9090";

/// The warning of `promtool` about a name that ha_cluster_exporter has fixed.
const KNOWN_WARNING: &str = "ha_cluster_pacemaker_fail_count non-histogram and non-summary metrics \
                             should not have \"_count\" suffix";

fn shipped(name: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("packaging/prometheus").join(name)
}

/// A Prometheus server, which ends when it is dropped.
struct Prometheus {
    process: Child,
    directory: TempDir,
}

impl Drop for Prometheus {
    fn drop(&mut self) {
        let _ended = self.process.kill().and_then(|()| self.process.wait());
    }
}

impl Prometheus {
    /// Starts to scrape each host with its own token, all under the job `shop`.
    fn start(world: &World, clients: &[ApiClient]) -> TestResult<Self> {
        let scrapes = clients.iter().enumerate().map(|(number, client)| {
            let labels = json!({ "job": "shop", "instance": world.name(number) });
            json!({
                "job_name": world.name(number),
                "scheme": "https",
                "tls_config": { "insecure_skip_verify": true },
                "authorization": { "credentials": client.token },
                "static_configs": [{ "targets": [client.address], "labels": labels }],
            })
        });
        let configuration = json!({
            "global": { "scrape_interval": "2s", "evaluation_interval": "1s" },
            "rule_files": [shipped("alerts.yml")],
            "scrape_configs": scrapes.collect::<Value>(),
        });
        let directory = tempfile::tempdir()?;
        fs::write(directory.path().join("prometheus.yml"), configuration.to_string())?;
        let process = Command::new("prometheus")
            .args(["--config.file=prometheus.yml", "--storage.tsdb.path=data"])
            .arg(format!("--web.listen-address={ADDRESS}"))
            .current_dir(directory.path())
            .stderr(File::create(directory.path().join("log"))?)
            .spawn()?;
        Ok(Self { process, directory })
    }

    fn query(&self, expression: &str) -> TestResult<Value> {
        let output = Command::new("curl")
            .args([
                "--silent",
                "--noproxy",
                "*",
                "--data-urlencode",
                &format!("query={expression}"),
            ])
            .arg(format!("http://{ADDRESS}/api/v1/query"))
            .output()?;
        Ok(serde_json::from_slice(&output.stdout).unwrap_or_default())
    }

    /// Waits until an expression has a result.
    fn wait_for(&self, world: &World, expression: &str) -> TestResult {
        let has_result = || Ok(!self.query(expression)?["data"]["result"][0].is_null());
        world.wait(expression, has_result).map_err(|TestError(text)| {
            let log = fs::read_to_string(self.directory.path().join("log")).unwrap_or_default();
            TestError(format!("{log}\n{text}"))
        })
    }

    /// Waits until an alert is pending or firing.
    fn wait_for_alert(&self, world: &World, name: &str, labels: &str) -> TestResult {
        self.wait_for(world, &format!("ALERTS{{alertname='{name}',{labels}}}"))
    }
}

fn check_with_promtool(client: &ApiClient) -> TestResult {
    let rules = Command::new("promtool")
        .args(["test", "rules"])
        .arg(shipped("alerts-test.yml"))
        .output()?;
    ensure(rules.status.success(), || format!("{rules:?}"))?;
    let file = tempfile::NamedTempFile::new()?;
    fs::write(&file, client.get("/metrics")?.text)?;
    let lint =
        Command::new("promtool").args(["check", "metrics"]).stdin(file.reopen()?).output()?;
    let warnings = String::from_utf8_lossy(&[lint.stdout, lint.stderr].concat()).into_owned();
    ensure(warnings.trim() == KNOWN_WARNING, || format!("promtool says: {warnings}"))
}

/// Checks that Prometheus accepts each query of the dashboard, and that most have a result.
fn check_dashboard(prometheus: &Prometheus) -> TestResult {
    let text = fs::read_to_string(shipped("dashboard.json"))?.replace("$job", "shop");
    let dashboard: Value = serde_json::from_str(&text).map_err(|error| error.to_string())?;
    for panel in dashboard["panels"].as_array().into_iter().flatten() {
        let response =
            prometheus.query(panel["targets"][0]["expr"].as_str().unwrap_or_default())?;
        let may_be_empty =
            ["Problems", "Fail counts", "Real servers", "Connections"].map(Value::from);
        let is_filled =
            !response["data"]["result"][0].is_null() || may_be_empty.contains(&panel["title"]);
        ensure(response["status"] == "success" && is_filled, || format!("{panel}: {response}"))?;
    }
    Ok(())
}

fn failures(world: &mut World) -> TestResult {
    world.run_ok(
        0,
        "pcs resource create web ocf:heartbeat:Dummy --disabled && \
         pcs constraint location web prefers ser3=100 && pcs resource enable web",
    )?;
    world.wait_started_on(0, "web", 2)?;
    let log_in = |host| ApiClient::log_in(world, host, "hacluster");
    let clients = (0..world.count()).map(log_in).collect::<TestResult<Vec<_>>>()?;
    let prometheus = Prometheus::start(world, &clients)?;
    check_with_promtool(&clients[0])?;
    let active = "ha_cluster_pacemaker_resources{resource='web',status='active',role='started'";
    prometheus.wait_for(world, &format!("sum({active},node='ser3'}}) == 3"))?;
    prometheus.wait_for(world, "sum(ha_cluster_pacemaker_nodes{status='dc'}) == 3")?;

    world.run_ok(0, "pcs stonith fence ser3 --off")?;
    prometheus.wait_for(world, &format!("sum({active},node=~'ser[12]'}}) == 2"))?;
    prometheus.wait_for_alert(world, "ClusterNodeFenced", "node='ser3'")?;
    prometheus.wait_for_alert(world, "ClusterNodeOffline", "node='ser3'")?;
    prometheus.wait_for_alert(world, "ClusterHostUnreachable", "instance='ser3'")?;
    check_dashboard(&prometheus)?;

    world.run_ok(1, "pcs cluster stop --force")?;
    prometheus.wait_for_alert(world, "ClusterNoQuorum", "instance='ser1'")?;
    prometheus.wait_for_alert(world, "ClusterCriticalProblem", "kind='no_quorum'")?;
    prometheus.wait_for_alert(world, "ClusterNotRunning", "instance='ser2'")?;
    prometheus.wait_for(world, "sum(up{instance=~'ser[12]'}) == 2")?;
    let stopped = "ha_cluster_pacemaker_resources{instance='ser1',resource='web',node=''}";
    prometheus.wait_for(world, &format!("count({stopped}) == 5"))?;
    clients[0].send("health", &[])?.expect(503).map(drop)
}
