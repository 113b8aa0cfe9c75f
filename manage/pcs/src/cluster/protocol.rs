//! The pcsd protocol: the requests and responses of `POST /remote/NAME`.
//!
//! Paths and payloads are a subset of those of the original pcsd. Additions are marked "Systole
//! extension".

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use super::known_hosts::KnownHost;

/// The name of the HTTP cookie that carries the pcsd authentication token.
pub const TOKEN_COOKIE: &str = "token";

/// The cluster's administrative user, who has all permissions.
pub const SUPERUSER: &str = "hacluster";

/// The group whose members may access the cluster.
pub const USERS_GROUP: &str = "haclient";

macro_rules! requests {
    ($($(#[$doc:meta])* $name:ident = $path:literal needs $right:ident;)*) => {
        /// A type of request to pcsd.
        #[derive(Clone, Copy, Debug, PartialEq, Eq)]
        pub enum Request { $($(#[$doc])* $name,)* }

        impl Request {
            /// All request types.
            pub const ALL: &[Self] = &[$(Self::$name),*];

            /// Returns the last component of the request's URL path.
            pub fn name(self) -> &'static str {
                match self { $(Self::$name => $path,)* }
            }

            /// Returns the permission that the request requires.
            pub fn right(self) -> Right {
                match self { $(Self::$name => Right::$right,)* }
            }
        }
    };
}

/// A permission level. Each level includes the lower ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Right {
    /// No permission is needed beyond being authenticated.
    None,
    /// Permission to read the configuration and the status.
    Read,
    /// Permission to change the configuration, and to start and stop the cluster.
    Write,
    /// Permission to change permissions.
    Grant,
    /// All permissions, including access to the cluster's keys and files.
    Full,
}

requests! {
    /// Exchanges a user name and password for a token.
    Auth = "auth" needs None;
    /// Checks that the client's authentication token is valid.
    CheckAuth = "check_auth" needs None;
    /// Checks whether the host can join a cluster.
    CheckHost = "check_host" needs Read;
    /// Returns the state of the host's services.
    Status = "status" needs Read;
    /// Starts the cluster daemons, and responds once they are running.
    ClusterStart = "cluster_start" needs Write;
    /// Leaves the cluster and stops the cluster daemons. With the flag `comes_back`, the host makes a
    /// [`Comeback`](super::upkeep::Comeback), which is a Systole extension.
    ClusterStop = "cluster_stop" needs Write;
    /// Enables starting the cluster at boot.
    ClusterEnable = "cluster_enable" needs Write;
    /// Disables starting the cluster at boot.
    ClusterDisable = "cluster_disable" needs Write;
    /// Stops the cluster daemons and removes all cluster files.
    ClusterDestroy = "cluster_destroy" needs Full;
    /// Returns whether the node has joined the cluster.
    PacemakerNodeStatus = "pacemaker_node_status" needs Read;
    /// Returns the host's corosync.conf.
    GetCorosyncConf = "get_corosync_conf" needs Read;
    /// Replaces the host's corosync.conf.
    SetCorosyncConf = "set_corosync_conf" needs Full;
    /// Makes the running cluster reload corosync.conf. With the field `all`, every host reloads it.
    ReloadCorosyncConf = "reload_corosync_conf" needs Write;
    /// Writes cluster files, which are sent as base64.
    PutFile = "put_file" needs Full;
    /// Removes cluster files.
    RemoveFile = "remove_file" needs Full;
    /// Returns the state of the host's cluster keys, without the keys. Systole extension.
    KeyState = "key_state" needs Full;
    /// Takes one step of a change of the cluster key. Systole extension.
    ChangeKey = "change_key" needs Full;
    /// Adds and removes known hosts.
    KnownHostsChange = "known_hosts_change" needs Full;
    /// Returns the votes and the quorum state.
    GetQuorumInfo = "get_quorum_info" needs Read;
    /// Removes nodes from the CIB.
    RemoveNodesFromCib = "remove_nodes_from_cib" needs Write;
    /// Replaces the TLS certificate and key for new connections. The fields `ssl_cert` and
    /// `ssl_key` contain PEM.
    SetCerts = "set_certs" needs Full;
    /// Returns the named booth configuration and its key.
    GetBoothConfig = "booth_get_config" needs Full;
    /// Writes a booth configuration and its key.
    SetBoothConfig = "booth_set_config" needs Full;
    /// Returns the state of the sbd daemon, and of the devices in the fields `watchdog` and
    /// `device_list`.
    CheckSbd = "check_sbd" needs Read;
    /// Returns the configuration of the sbd daemon.
    GetSbdConfig = "get_sbd_config" needs Read;
    /// Replaces the configuration of the sbd daemon with the field `config`.
    SetSbdConfig = "set_sbd_config" needs Write;
    /// Enables starting the sbd daemon with the cluster.
    SbdEnable = "sbd_enable" needs Write;
    /// Disables starting the sbd daemon with the cluster.
    SbdDisable = "sbd_disable" needs Write;
    /// Sets `stonith-watchdog-timeout` to 0, which disables watchdog fencing.
    ZeroWatchdogTimeout = "set_stonith_watchdog_timeout_to_zero" needs Write;
    /// Unsets `stonith-watchdog-timeout`, so that it is derived from the watchdog timeouts.
    RemoveWatchdogTimeout = "remove_stonith_watchdog_timeout" needs Write;
    /// Returns the CA certificate of the quorum device on the host, as base64.
    GetDeviceCa = "qdevice_net_get_ca_certificate" needs Read;
    /// Makes the quorum device on the host sign the field `certificate_request` for the cluster in
    /// the field `cluster_name`. The request and the returned certificate are base64.
    SignDeviceRequest = "qdevice_net_sign_node_certificate" needs Full;
    /// Makes a node trust the quorum device's CA in the field `ca_certificate`, which is base64.
    InitDeviceStorage = "qdevice_net_client_init_certificate_storage" needs Full;
    /// Stores a node's key and certificate for the quorum device. The field `certificate` is
    /// PKCS#12 as base64.
    ImportDeviceCertificate = "qdevice_net_client_import_certificate" needs Full;
    /// Removes a node's key and certificates for the quorum device.
    DestroyDeviceStorage = "qdevice_net_client_destroy" needs Full;
    /// Connects to the quorum device of a [`DeviceCheck`](super::device_check::DeviceCheck), and
    /// returns the failure or null. Systole extension.
    CheckDevice = "check_quorum_device" needs Full;
    /// Does nothing, because the client of the quorum device is a part of the node daemon. The
    /// original pcs sends this request and the next three.
    EnableDeviceClient = "qdevice_client_enable" needs Write;
    DisableDeviceClient = "qdevice_client_disable" needs Write;
    StartDeviceClient = "qdevice_client_start" needs Write;
    StopDeviceClient = "qdevice_client_stop" needs Write;
    /// Carries out the [`ServiceAction`](super::service::ServiceAction) in the field `action` on the
    /// unit in the field `service`, on a host without systemd. Systole extension.
    ControlService = "control_service" needs Write;
    /// Returns the output of `pcs status` on the host.
    ClusterStatus = "cluster_status_plaintext" needs Read;
    /// Returns the host's data for `pcs cluster report`, as base64. Systole extension.
    Report = "report" needs Full;
    /// Returns the newest scheduler input file that was saved no later than the Unix time in the
    /// field `until`. Systole extension.
    SchedulerInput = "scheduler_input" needs Full;
    /// Returns run-time statistics, as a [`status::durations::RecurringOperation`], for each recurring
    /// operation of the resource named in the field `resource`. Systole extension.
    Repetitions = "repetitions" needs Read;
    /// Returns a map from each load balancer that runs on the host to its real servers, with their
    /// connections. The field `resources` lists the IDs, separated by blanks. Systole extension.
    DirectorServers = "director_servers" needs Read;
    /// Returns the host's time, its free disk space, and the agents from the field `agents` that
    /// are missing. Systole extension.
    HostFacts = "host_facts" needs Read;
    /// Unfences the host on the disks in a [`DisksToOpen`]. Systole extension.
    OpenDisks = "open_disks" needs Write;
    /// Returns the [`UpkeepFacts`](super::upkeep::UpkeepFacts) of the host. Systole extension.
    UpkeepFacts = "upkeep_facts" needs Read;
    /// Makes a [`Comeback`](super::upkeep::Comeback) for a fencing if the host's boot ID is in the list
    /// `boot_ids`, or else withdraws it. Responds like `upkeep_facts`. Systole extension.
    ExpectFencing = "expect_fencing" needs Write;
    /// Returns the [`HookState`](super::upkeep::HookState) of the run `key` of the hook `name`. With
    /// the flag `start`, starts that run unless it exists. Systole extension.
    RunHook = "run_hook" needs Write;
    /// Reboots the host after the response, if the field `boot_id` is still its boot ID. If that
    /// fails, a repeated request returns the error. Systole extension.
    Reboot = "reboot" needs Write;
    /// Registers an externally generated token. Allowed only for root on the local socket.
    AcceptToken = "accept_token" needs Full;
    /// Revokes tokens that this host has issued. Allowed only for root on the local socket. Systole
    /// extension.
    DropTokens = "drop_tokens" needs Full;
    /// Returns a [`TokenInfo`](super::tokens::TokenInfo) for each valid token. Allowed only for root
    /// on the local socket. Systole extension.
    ListTokens = "list_tokens" needs Full;
    /// Carries out a [`TokenChange`](super::tokens::TokenChange), and returns the number of affected
    /// tokens. Allowed only for root on the local socket. Systole extension.
    ChangeTokens = "change_tokens" needs Full;
    /// Sets the password of `hacluster`. Allowed only for root on the local socket. Systole
    /// extension.
    SetPassword = "set_password" needs Full;
}

impl Request {
    /// Finds a request by the last component of its URL path.
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|request| request.name() == name)
    }
}

/// The response to [`Request::CheckHost`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostState {
    /// The state of each service that a cluster node needs.
    pub services: BTreeMap<String, ServiceState>,
    /// `true` if the host already has a corosync.conf or a CIB.
    pub cluster_configuration_exists: bool,
}

impl HostState {
    /// Returns `true` if the host has the original Pacemaker and corosync. Systole reports one
    /// version for both.
    pub fn has_pacemaker(&self) -> bool {
        let version = |name: &str| self.services.get(name)?.version.as_deref();
        version("pacemaker").zip(version("corosync")).is_some_and(|(one, other)| one != other)
    }
}

/// The response to [`Request::Status`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostStatus {
    /// The fields shared with the response to [`Request::CheckHost`].
    #[serde(flatten)]
    pub host: HostState,
    pub node: RunningDaemons,
    /// The state of the replicated log, if the request has the flag `log`. Older versions omit it.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub log: Option<StoredLog>,
    /// The resources that the stopped cluster has left running, if the request has the flag `log`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_running: Vec<String>,
    /// `true` if the node's partition has quorum and a DC or serves without quorum, and the request has
    /// the flag `in_service`. Older versions omit it.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub in_service: bool,
    /// The cluster that the host belongs to, if the request has the flag `log` or `in_service`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub cluster: Option<ClusterIdentity>,
    /// The names of the absent nodes that may still run resources, by node ID, if the request has the
    /// flag `not_off`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub not_off: BTreeMap<String, String>,
}

/// The settings of corosync.conf that tell one cluster from another.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClusterIdentity {
    pub name: Option<String>,
    pub uuid: Option<String>,
    #[serde(default)]
    pub nodes: Vec<String>,
}

impl ClusterIdentity {
    /// Reads the identity from `conf`.
    pub fn of(conf: &corosync_conf::Conf) -> Self {
        let nodes = conf.nodes.values().map(|node| node.name.to_string()).collect();
        Self { name: conf.totem.cluster_name.clone(), uuid: conf.totem.cluster_uuid.clone(), nodes }
    }

    /// Returns `true` if both may name the same cluster. The name, the UUID and the nodes can each
    /// change while a node is absent.
    pub fn matches(&self, other: &Self) -> bool {
        let shared = self.nodes.iter().filter(|node| other.nodes.contains(node)).count();
        if shared > 1 && self.name == other.name {
            return true;
        }
        match (&self.uuid, &other.uuid) {
            (Some(own), Some(other)) => own == other,
            _ => self.name == other.name,
        }
    }
}

/// The state of a host's copy of the replicated log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "state", rename_all = "snake_case")]
pub enum StoredLog {
    /// No daemon of the cluster runs. `last_promotion` is the generation of the log's last
    /// promotion, or 0 if there was none.
    Idle { last_promotion: u64 },
    /// The node daemon or the executor runs. `last_promotion` is also 0 if it is unknown.
    InUse {
        #[serde(default)]
        last_promotion: u64,
        /// `true` if `last_promotion` is known. Older versions omit it.
        #[serde(default)]
        is_read: bool,
    },
    /// The log cannot be read.
    #[serde(other)]
    Unknown,
}

impl StoredLog {
    /// Returns the generation of the log's last promotion, or `None` if it is unknown.
    pub fn last_promotion(self) -> Option<u64> {
        match self {
            Self::Idle { last_promotion } => Some(last_promotion),
            Self::InUse { last_promotion, is_read } => is_read.then_some(last_promotion),
            Self::Unknown => None,
        }
    }
}

/// The cluster daemons that are running on a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RunningDaemons {
    /// `true` if the membership layer is running.
    pub corosync: bool,
    /// `true` if the controller is running.
    pub pacemaker: bool,
}

impl From<HostState> for HostStatus {
    fn from(host: HostState) -> Self {
        let runs = |name: &str| host.services.get(name).is_some_and(|service| service.running);
        let node = RunningDaemons { corosync: runs("corosync"), pacemaker: runs("pacemaker") };
        Self {
            host,
            node,
            log: None,
            left_running: Vec::new(),
            in_service: false,
            cluster: None,
            not_off: BTreeMap::new(),
        }
    }
}

/// The response to [`Request::HostFacts`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostFacts {
    /// The host's time, in milliseconds since the Unix epoch.
    pub time_ms: i64,
    /// The free space, in percent, of each file system that the cluster writes to.
    pub free_percent: BTreeMap<String, u8>,
    /// The requested agents that are not installed.
    pub missing_agents: Vec<String>,
    /// The state of the sbd daemon, if it is running.
    #[serde(default)]
    pub sbd: Option<super::sbd_settings::SbdFacts>,
    /// A short digest of the cluster key, or an empty string if the key file cannot be read. `None`
    /// if corosync.conf needs no key file, or if the host runs an older version that does not send
    /// this field.
    #[serde(default)]
    pub key_digest: Option<String>,
    /// `true` if the host accepts several cluster keys, because a change is unfinished.
    #[serde(default)]
    pub is_changing_key: bool,
    /// The recurring operations that have come close to their timeouts.
    #[serde(default)]
    pub slow_operations: Vec<status::durations::RecurringOperation>,
    /// The name of the host. Older versions send neither this field nor the following ones.
    #[serde(default)]
    pub host_name: Option<String>,
    #[serde(default)]
    pub addresses: Vec<HostAddress>,
    /// `true` if the program `nft` is installed.
    #[serde(default)]
    pub has_nftables: Option<bool>,
    /// The certificate for the quorum device, if corosync.conf has one.
    #[serde(default)]
    pub device_certificate: Option<DeviceCertificate>,
    /// The files of booth, by the name of the instance.
    #[serde(default)]
    pub booth: Option<BTreeMap<String, BoothFacts>>,
    /// The software for shared storage that the host lacks, if the request has asked for it.
    #[serde(default)]
    pub storage: Option<StorageFacts>,
    /// A short digest of the key of remote nodes, or an empty string if that cannot be read.
    #[serde(default)]
    pub remote_key_digest: Option<String>,
    /// The remote nodes of the request whose port the host cannot reach, each with the reason.
    #[serde(default)]
    pub unreachable: BTreeMap<String, String>,
    /// The enabled or active units that run the same daemon as one of the requested agents, by
    /// their names without `.service`.
    #[serde(default)]
    pub units: BTreeMap<String, UnitFacts>,
    /// The SELinux domain of each running daemon. It is empty if SELinux is disabled.
    #[serde(default)]
    pub selinux_domains: BTreeMap<String, String>,
}

/// The state of a systemd unit on a host.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnitFacts {
    pub is_enabled: bool,
    pub is_active: bool,
}

/// The kernel modules, programs and libraries for shared storage that are not installed on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StorageFacts {
    /// The release of the running kernel.
    pub kernel: String,
    pub missing_modules: Vec<String>,
    pub missing_programs: Vec<String>,
    #[serde(default)]
    pub missing_libraries: Vec<String>,
}

/// The files of one instance of booth on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BoothFacts {
    pub config_digest: String,
    /// A short digest of the key, or `None` if there is no key.
    pub key_digest: Option<String>,
    /// `true` if others than the owner have access to the key, which booth refuses.
    pub is_key_exposed: bool,
}

/// The state of a node's certificate for the quorum device.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum DeviceCertificate {
    Unusable { reason: String },
    Present { cluster_name: String, expires: Option<model::WallTime> },
}

/// An address of a network interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct HostAddress {
    pub ip: std::net::IpAddr,
    pub netmask: std::net::IpAddr,
}

impl HostAddress {
    /// Returns `true` if `ip` is in the network of this address.
    pub fn covers(&self, ip: std::net::IpAddr) -> bool {
        use std::net::IpAddr::{V4, V6};
        match (self.ip, self.netmask, ip) {
            (V4(own), V4(mask), V4(ip)) => own & mask == ip & mask,
            (V6(own), V6(mask), V6(ip)) => own & mask == ip & mask,
            _ => false,
        }
    }
}

/// A saved scheduler input, returned by [`Request::SchedulerInput`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SavedInput {
    /// The time of the scheduler run, in seconds since the Unix epoch.
    pub time: i64,
    /// The name of the input file.
    pub file: String,
    /// The CIB as XML.
    pub text: String,
}

/// The state of a service on a host.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ServiceState {
    pub installed: bool,
    /// `true` if the service starts at boot.
    pub enabled: bool,
    pub running: bool,
    #[serde(default)]
    pub version: Option<String>,
    /// The service's own status message, such as the reason why it is not running. Systole
    /// extension.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The last failed start of Systole's node daemon, which replaces corosync. Set only for the
    /// service `corosync`. Systole extension.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub start_failure: Option<status::start_failure::StartFailure>,
}

/// The response to [`Request::PacemakerNodeStatus`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct JoinState {
    /// `true` if the node is a full member.
    pub online: bool,
    /// `true` if the node is still joining.
    pub pending: bool,
    /// `true` if the node daemon responds and is stopping. Systole extension that older versions
    /// omit.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub leaving: bool,
    /// A description of what the node is waiting for before it can join. Systole extension.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub waiting_for: Option<String>,
    /// The features of the running node daemon, or of the installed program if none runs. Systole
    /// extension.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub features: Vec<String>,
}

/// The response to [`Request::ReloadCorosyncConf`] and [`Request::RemoveNodesFromCib`] for the
/// original pcs. Systole clients get plain text.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Outcome {
    pub code: OutcomeCode,
    /// The error message, if the request failed.
    pub message: String,
}

/// The result code of an `Outcome`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum OutcomeCode {
    /// corosync.conf was reloaded.
    Reloaded,
    /// The cluster is not running on the host.
    NotRunning,
    /// The nodes were removed from the CIB.
    Success,
    /// The request failed, and nothing was changed.
    Failed,
}

/// The response to [`Request::GetQuorumInfo`] for Systole clients. Other clients get the output of
/// `corosync-quorumtool`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct QuorumState {
    /// `true` if the responding node's partition has quorum.
    pub quorate: bool,
    /// The number of votes that the members need to keep quorum when others stop, besides those
    /// that a quorum device gives now.
    pub quorum: u32,
    /// The name of the responding node.
    #[serde(default)]
    pub local: Option<String>,
    /// The votes of each member, by node name.
    pub members: BTreeMap<String, u32>,
    /// `true` if the responding node would keep quorum after the other node of a two-node cluster
    /// with `auto_tie_breaker` shuts down cleanly. Older versions lack this feature and omit the
    /// field.
    #[serde(default)]
    pub takes_tie_breaker: bool,
    /// The responding node's connection to the quorum device.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub device: Option<model::quorum_device::DeviceStatus>,
}

/// A kind of cluster file that pcsd can write and remove.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub enum FileKind {
    #[serde(rename = "corosync_conf")]
    CorosyncConf,
    /// The key that protects cluster traffic.
    #[serde(rename = "corosync_authkey")]
    CorosyncAuthkey,
    /// The key for connections to remote nodes.
    #[serde(rename = "pcmk_remote_authkey")]
    PacemakerAuthkey,
    /// The permission settings of pcsd.
    #[serde(rename = "pcsd_settings")]
    PcsdSettings,
    /// The disaster-recovery configuration.
    #[serde(rename = "pcs_disaster_recovery_conf")]
    DisasterRecovery,
    /// A secret parameter value, stored outside the CIB. The request's `name` is
    /// `RESOURCE/PARAMETER`. Systole extension.
    #[serde(rename = "resource_secret")]
    Secret,
}

impl FileKind {
    /// Returns the name of the file for messages.
    pub fn label(self) -> &'static str {
        match self {
            Self::CorosyncConf => "corosync.conf",
            Self::CorosyncAuthkey => "corosync authkey",
            Self::PacemakerAuthkey => "pacemaker authkey",
            Self::PcsdSettings => "pcsd settings",
            Self::DisasterRecovery => "disaster-recovery config",
            Self::Secret => "secret value",
        }
    }
}

/// One file in a [`Request::PutFile`] or [`Request::RemoveFile`]. The request's field `data_json`
/// is a JSON object that maps arbitrary keys to values of this type.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileRequest {
    #[serde(rename = "type")]
    pub kind: FileKind,
    /// The file's name, if several files of this `kind` can exist, as for secrets. Systole
    /// extension.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub name: String,
    /// The contents as base64. Empty for a removal.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub data: String,
    /// `true` to overwrite an existing file with different contents.
    #[serde(default)]
    pub rewrite_existing: bool,
    /// `true` if the file is the corosync.conf of a newly created cluster. This allows the nodes to
    /// start a new Raft log for the CIB instead of joining an existing one. Systole extension.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub birth: bool,
    /// The initial CIB of a cluster that is restored from a backup. Without `birth`, it takes
    /// effect only if no other node has a configuration. Systole extension.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    pub document: String,
}

impl FileRequest {
    /// Creates an empty request for a file of this kind.
    pub fn of(kind: FileKind) -> Self {
        let (name, data, document) = (String::new(), String::new(), String::new());
        Self { kind, name, data, rewrite_existing: false, birth: false, document }
    }
}

/// The response to `PutFile` and `RemoveFile`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FilesResponse {
    /// The result for each file, under the key used in the request.
    pub files: BTreeMap<String, FileOutcome>,
}

/// The result of writing or removing one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileOutcome {
    pub code: FileCode,
    /// The error message, if the request failed.
    #[serde(default)]
    pub message: String,
}

/// The result code of a file request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum FileCode {
    /// The file was created.
    Written,
    /// An existing file was overwritten.
    Rewritten,
    /// The file already had the same contents.
    SameContent,
    /// A file with different contents exists and was not overwritten.
    Conflict,
    /// The file was deleted.
    Deleted,
    /// The file to delete did not exist.
    NotFound,
    /// The operation failed.
    Unexpected,
}

impl FileCode {
    /// Returns `true` if the file is now in the requested state.
    pub fn is_success(self) -> bool {
        match self {
            Self::Written
            | Self::Rewritten
            | Self::SameContent
            | Self::Deleted
            | Self::NotFound => true,
            Self::Conflict | Self::Unexpected => false,
        }
    }
}

/// The field `data_json` of [`Request::OpenDisks`]: a fence device whose parameters list only the
/// new disks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct DisksToOpen {
    /// The resource id of the fence device.
    pub device: String,
    /// The agent's name, one of [`crate::stonith::disks::AGENTS`].
    pub agent: String,
    /// The device's parameters.
    pub parameters: BTreeMap<String, String>,
    /// The node name of the host.
    pub node: String,
}

/// The field `data_json` of [`Request::SetBoothConfig`], and the response to
/// [`Request::GetBoothConfig`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BoothFiles {
    /// The name of the booth instance. The default is `booth`.
    pub name: String,
    /// The contents of `NAME.conf`. Empty if the file does not exist.
    pub config: String,
    /// The key as base64. Empty if there is no key.
    #[serde(default)]
    pub key: String,
}

/// The field `data_json` of [`Request::KnownHostsChange`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct KnownHostsChange {
    /// The hosts to add or replace, by name.
    #[serde(default)]
    pub known_hosts_add: BTreeMap<String, KnownHost>,
    /// The names of the hosts to remove.
    #[serde(default, deserialize_with = "names")]
    pub known_hosts_remove: Vec<String>,
}

/// The field `data_json` of [`Request::RemoveNodesFromCib`].
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(untagged)]
pub enum NodesToRemove {
    /// A plain list of node names.
    List(Vec<String>),
    /// The format of the original pcs: an object that contains the list.
    Object { node_list: Vec<String> },
}

/// Deserializes names from a list, or from the keys of an object as the original pcs sends them.
fn names<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Vec<String>, D::Error> {
    #[derive(Deserialize)]
    #[serde(untagged)]
    enum Names {
        List(Vec<String>),
        Keys(BTreeMap<String, serde::de::IgnoredAny>),
    }
    Ok(match Names::deserialize(deserializer)? {
        Names::List(names) => names,
        Names::Keys(hosts) => hosts.into_keys().collect(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_are_found_by_their_names() {
        for request in Request::ALL {
            assert_eq!(Request::named(request.name()), Some(*request));
        }
        assert_eq!(Request::named("cluster_explode"), None);
    }

    #[test]
    fn a_host_has_pacemaker_if_corosync_has_another_version() {
        let has_pacemaker = |pacemaker: Option<&str>, corosync: &str| {
            let service = |(name, version): (&str, Option<&str>)| {
                let version = version.map(str::to_owned);
                (name.to_owned(), ServiceState { version, ..ServiceState::default() })
            };
            let services = [("pacemaker", pacemaker), ("corosync", Some(corosync))].map(service);
            HostState { services: services.into(), cluster_configuration_exists: true }
                .has_pacemaker()
        };
        assert!(has_pacemaker(Some("2.1.5"), "3.1.7"));
        assert!(!has_pacemaker(Some("0.1.0"), "0.1.0"));
        assert!(!has_pacemaker(None, "3.1.7"));
    }

    #[test]
    fn rights_include_the_lesser_ones() {
        assert!(Right::Full > Right::Grant && Right::Grant > Right::Write);
        assert!(Right::Write > Right::Read && Right::Read > Right::None);
    }

    #[test]
    fn files_are_asked_for_in_the_published_form() {
        let text = r#"{"key":{"type":"corosync_authkey","data":"AAEC","rewrite_existing":true}}"#;
        let files: BTreeMap<String, FileRequest> = serde_json::from_str(text).unwrap();
        assert_eq!(files["key"].kind, FileKind::CorosyncAuthkey);
        assert!(files["key"].rewrite_existing);
    }
}
