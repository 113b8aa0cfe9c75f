//! The configuration that is written into a new cluster.

use model::NodeId;

use crate::devices::Device;
use crate::protection::Protection;
use crate::setting::{ADDRESS, DB, FS, Fencing, MACHINE, SLOW_RESOURCE, Setting};
use crate::state::bundle::{BUNDLE, CONTROL_PORT, REPLICAS};
use crate::state::remotes::{self, FAR, GUEST, INNER, REMOTE, VM};
use crate::state::ticket::{TICKET, TICKET_RESOURCE};

/// The value of `dc-deadtime`.
pub(crate) const DC_DEADTIME_MS: u64 = 2_000;

/// The value of `shutdown-escalation` if fencing works. Otherwise it is longer.
pub(crate) const ESCALATION_MS: u64 = 30_000;

/// The time limit for starting a connection to a remote node.
const CONNECT_MS: u64 = 12_000;

/// Returns the `configuration` element for a simulated cluster.
pub(crate) fn to_xml(setting: &Setting, removed: Option<Protection>) -> String {
    let devices = Device::all_of(setting.fencing).iter();
    let devices: String = devices.map(|one| device(*one, setting, removed)).collect();
    let [a, b, first, second] = ["a", "b", "first", "second"].map(|id| primitive(id, setting));
    let (remotes, locations) = remote_nodes(setting);
    let (services, relations) = services(setting);
    let (bundle, bans, defaults) = bundle(setting);
    let levels = if setting.fencing == Fencing::Levels { levels() } else { String::new() };
    let ticket = format!(
        "<rsc_ticket id='needs-ticket' rsc='{TICKET_RESOURCE}' ticket='{TICKET}' loss-policy='stop'/>"
    );
    let ticket = if setting.has_ticket { ticket.as_str() } else { "" };
    format!(
        "<configuration><crm_config><cluster_property_set id='cib-bootstrap-options'>{}\
         </cluster_property_set></crm_config><nodes/><resources>{devices}{a}{b}\
         <group id='pair'>{first}{second}</group>{remotes}{services}{bundle}</resources><constraints>\
         <rsc_location id='a-likes-n1' rsc='a' node='n1' score='100'/>\
         <rsc_order id='a-then-b' first='a' then='b'/>\
         <rsc_colocation id='pair-not-with-b' rsc='pair' with-rsc='b' score='-50'/>{ticket}\
         {locations}{relations}{bans}</constraints>{defaults}{levels}</configuration>",
        properties(setting)
    )
}

/// Returns an `nvpair` element whose id is prefixed with `set`.
pub(crate) fn nvpair(set: &str, name: &str, value: &str) -> String {
    format!("<nvpair id='{set}-{name}' name='{name}' value='{value}'/>")
}

/// Returns the resources and the constraints that belong to the remote nodes and the guest node.
fn remote_nodes(setting: &Setting) -> (String, String) {
    let (mut resources, mut constraints) = (Vec::new(), Vec::new());
    let likes = |resource: &str, node: NodeId| location(resource, "likes", node, "100");
    for (node, far) in setting.remote_nodes().into_iter().zip(FAR) {
        let connection = remotes::name_of(node);
        let op = |name: &str, interval_ms: u64| {
            format!(
                "<op id='{connection}-{name}' name='{name}' interval='{interval_ms}ms' \
                 timeout='{CONNECT_MS}ms'/>"
            )
        };
        let once = ["start", "stop", "migrate_to", "migrate_from"].map(|name| op(name, 0)).concat();
        let meta = setting.remote_token_ms.map(|ms| remote_token(connection, ms));
        let meta = meta.unwrap_or_default();
        resources.push(format!(
            "<primitive id='{connection}' class='ocf' provider='pacemaker' type='remote'>{meta}\
             <operations>{once}{}</operations></primitive>",
            op("monitor", 30_000)
        ));
        resources.push(primitive(far, setting));
        constraints.push(likes(far, node));
    }
    if setting.has_remote {
        constraints.push(likes(SLOW_RESOURCE, REMOTE));
        // This resource runs there only while n1 is away, which a new DC cannot guess.
        constraints.push(location("a", "likes", REMOTE, "50"));
    }
    if setting.has_guest {
        resources.extend([primitive(VM, setting), primitive(INNER, setting)]);
        constraints.extend([likes(INNER, GUEST), likes("pair", GUEST)]);
        // The guest stays on a cluster node, whose power and cable it shares.
        constraints.extend(setting.remote_nodes().into_iter().map(|node| ban(VM, node)));
    }
    let home = setting.ticket_home;
    constraints.extend(home.map(|node| location(TICKET_RESOURCE, "prefers", node, "500")));
    (resources.concat(), constraints.concat())
}

fn location(resource: &str, verb: &str, node: NodeId, score: &str) -> String {
    format!(
        "<rsc_location id='{resource}-{verb}-n{node}' rsc='{resource}' node='n{node}' \
         score='{score}'/>"
    )
}

fn ban(resource: &str, node: NodeId) -> String {
    location(resource, "avoids", node, "-INFINITY")
}

/// Returns the bundle, its constraints, and the defaults for the operations of its parts.
fn bundle(setting: &Setting) -> (String, String, String) {
    let Some(bundle) = setting.bundle else { return Default::default() };
    let network = if bundle.has_addresses {
        format!("ip-range-start='{}'", REPLICAS[0].ip)
    } else {
        format!("control-port='{CONTROL_PORT}'")
    };
    let resource = format!(
        "<bundle id='{BUNDLE}'><podman image='sim' replicas='{}' promoted-max='{}'/>\
         <network {network}/>{}{}</bundle>",
        REPLICAS.len(),
        u8::from(bundle.is_promotable),
        options(BUNDLE, &[("resource-stickiness", "200")]),
        primitive(DB, setting)
    );
    // The containers stay on cluster nodes, like the guest.
    let others = setting.remote_nodes().into_iter().chain(setting.has_guest.then_some(GUEST));
    let bans: String = others.map(|node| ban(BUNDLE, node)).collect();
    let defaults = format!(
        "<op_defaults><meta_attributes id='parts'><rule id='parts-rule' score='INFINITY'>\
         <rsc_expression id='parts-agents' class='ocf' provider='heartbeat'/></rule>{}\
         </meta_attributes></op_defaults>",
        nvpair("parts", "timeout", "3s")
    );
    (resource, bans, defaults)
}

/// Returns the resources and the constraints of [`crate::setting::Services`].
fn services(setting: &Setting) -> (String, String) {
    let Some(services) = setting.services else { return Default::default() };
    let [fs, machine, db, address] = [FS, MACHINE, DB, ADDRESS].map(|id| primitive(id, setting));
    let interleave = options(FS, &[("interleave", "true")]);
    let roles = options(DB, &[("promotable", "true"), ("notify", &services.notifies.to_string())]);
    let resources = format!(
        "<clone id='fs-clone'>{interleave}{fs}</clone>{machine}<clone id='db-clone'>{roles}{db}</clone>{address}"
    );
    let constraints = format!(
        "<rsc_order id='fs-first' first='fs-clone' then='{MACHINE}'/>\
         <rsc_colocation id='with-fs' rsc='{MACHINE}' with-rsc='fs-clone' score='INFINITY'/>\
         <rsc_order id='db-first' first='db-clone' first-action='promote' then='{ADDRESS}' \
         then-action='start'/><rsc_colocation id='with-db' rsc='{ADDRESS}' with-rsc='db-clone' \
         with-rsc-role='Promoted' score='INFINITY'/>"
    );
    (resources, constraints)
}

fn options(id: &str, pairs: &[(&str, &str)]) -> String {
    let set = format!("{id}-options");
    let pairs: String = pairs.iter().map(|(name, value)| nvpair(&set, name, value)).collect();
    format!("<meta_attributes id='{set}'>{pairs}</meta_attributes>")
}

/// Returns the meta attributes that give a connection its `remote-token`.
pub(crate) fn remote_token(connection: &str, ms: u64) -> String {
    options(connection, &[("remote-token", &format!("{ms}ms"))])
}

/// Returns the meta attributes that make a resource the container of the guest node.
fn guest_attributes() -> String {
    let (node, timeout) = (format!("n{GUEST}"), format!("{CONNECT_MS}ms"));
    options(
        VM,
        &[
            ("remote-node", &node),
            ("remote-connect-timeout", &timeout),
            ("resource-stickiness", "200"),
        ],
    )
}

fn properties(setting: &Setting) -> String {
    let fencing = setting.fencing;
    let escalation = format!("{}s", ESCALATION_MS / 1_000);
    [
        ("stonith-enabled", if fencing == Fencing::Disabled { "false" } else { "true" }),
        ("no-quorum-policy", setting.no_quorum_policy),
        ("dc-deadtime", &format!("{}s", DC_DEADTIME_MS / 1_000)),
        ("cluster-recheck-interval", "15s"),
        // Disable the limit on automatic fencings, because the simulated operator never approves a
        // fencing that it blocks.
        ("fencing-limit", "0"),
        ("stonith-timeout", if fencing == Fencing::WrongOutlet { "6s" } else { "12s" }),
        // Use a short `shutdown-escalation` only if fencing works, because a node that exits with
        // running resources must be fenced.
        ("shutdown-escalation", if fencing.works() { escalation.as_str() } else { "20min" }),
    ]
    .into_iter()
    .chain(setting.services.map(|services| services.limit))
    .map(|(name, value)| nvpair("cib-bootstrap-options", name, value))
    .collect()
}

fn device(device: Device, setting: &Setting, removed: Option<Protection>) -> String {
    let id = device.id();
    let (parameters, meta) = (format!("{id}-parameters"), format!("{id}-meta"));
    let delay = nvpair(&parameters, "pcmk_delay_max", &format!("{}ms", setting.fence_delay_ms));
    let is_wrong = device == Device::WrongOutlet;
    let priority = nvpair(&meta, "priority", if is_wrong { "1" } else { "0" });
    let unfences = device == Device::Storage || (is_wrong && removed == Some(Protection::Silence));
    let provides = if unfences { nvpair(&meta, "provides", "unfencing") } else { String::new() };
    format!(
        "<primitive id='{id}' class='stonith' type='fence_sim'>\
         <instance_attributes id='{parameters}'>{delay}</instance_attributes>\
         <meta_attributes id='{meta}'>{priority}{provides}</meta_attributes></primitive>"
    )
}

fn levels() -> String {
    let level = |index: u32, devices: &[Device]| {
        let devices: Vec<&str> = devices.iter().map(|device| device.id()).collect();
        format!(
            "<fencing-level id='level-{index}' target-pattern='^n' index='{index}' devices='{}'/>",
            devices.join(",")
        )
    };
    format!(
        "<fencing-topology>{}{}</fencing-topology>",
        level(1, &[Device::Unreliable]),
        level(2, &[Device::SupplyA, Device::SupplyB])
    )
}

fn primitive(id: &str, setting: &Setting) -> String {
    let op = |name: &str, interval_ms: u64, timeout_ms: u64| {
        format!(
            "<op id='{id}-{name}' name='{name}' interval='{interval_ms}ms' timeout='{timeout_ms}ms'/>"
        )
    };
    let stop_ms = if id == SLOW_RESOURCE { setting.slow_stop_ms + 2_300 } else { 3_000 };
    let once = |names: &[&str]| names.iter().map(|name| op(name, 0, 3_000)).collect::<String>();
    let promoted = format!(
        "<op id='promoted' name='monitor' role='Promoted' interval='{}ms' timeout='2s'/>",
        setting.monitor_ms - 100
    );
    let notify = setting.bundle.map(|one| options(id, &[("notify", &one.notifies.to_string())]));
    let (meta, more) = match id {
        VM => (guest_attributes(), String::new()),
        MACHINE => {
            (options(id, &[("allow-migrate", "true")]), once(&["migrate_to", "migrate_from"]))
        }
        DB if setting.bundle.is_some_and(|bundle| !bundle.is_promotable) => {
            (notify.unwrap_or_default(), once(&["notify"]))
        }
        DB => (notify.unwrap_or_default(), once(&["promote", "demote", "notify"]) + &promoted),
        _ => Default::default(),
    };
    format!(
        "<primitive id='{id}' class='ocf' provider='sim' type='Thing'>{meta}<operations>{}{}{}{more}\
         </operations></primitive>",
        op("start", 0, 3_000),
        op("stop", 0, stop_ms),
        op("monitor", setting.monitor_ms, 2_000)
    )
}
