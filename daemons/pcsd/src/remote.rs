//! Handlers for the `/remote/NAME` requests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

use admin::status::Layout;
use client::peers::FORBIDDEN_BODY;
use model::Paths;
use pcs::cluster::known_hosts::KnownHosts;
use pcs::cluster::protocol::{
    FileRequest, FilesResponse, HostFacts, HostState, HostStatus, KnownHostsChange, NodesToRemove,
    Request, Right, SUPERUSER,
};
use pcs::cluster::tokens::TokenChange;
use tokio::sync::Mutex;

use crate::body::OPEN_BODY_MAX;
use crate::certificate::ServerCertificate;
use crate::error::RequestError;
use crate::form::Form;
use crate::library::Library;
use crate::other_clients::{self, Client};
use crate::services::Services;
use crate::store::{self, PUBLIC, SECRET};
use crate::upkeep::Upkeep;
use crate::users::access_lists::Restriction;
use crate::users::accounts;
use crate::users::login::{Login, Logins};
use crate::users::password::{self, PasswordError};
use crate::users::permissions::{self, Caller};
use crate::users::standing;
use crate::users::throttle::Source;
use crate::users::tokens::{Tokens, TokensError};
use crate::{
    booth, certificate, disks, executor, files, host_facts, node_daemon, quorum_device, report,
    sbd_state,
};

/// The body size limits in bytes for authorized requests, which can carry key files or a CIB of
/// several megabytes.
const READ_BODY_MAX: usize = 1 << 20;
const BODY_MAX: usize = 64 << 20;

/// The time that `destroy` waits for a clean stop before it kills the daemons.
const DESTROY_TIMEOUT: Duration = Duration::from_secs(120);

/// The time that `status` waits for the node daemon. The caller must get the other fields in time.
const IN_SERVICE_TIMEOUT: Duration = Duration::from_secs(1);

/// The sender of a request and the credentials in its headers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The remote address or local user that sent the request.
    pub(crate) source: Source,
    /// The authentication token from the request's cookie. A local process has one after
    /// `pcs client local-auth`.
    pub(crate) token: Option<String>,
    /// The user in the cookie `CIB_user`. Only root and hacluster may act for another user.
    pub(crate) acts_for: Option<String>,
}

/// An authorized request whose body has not been read yet.
#[derive(Debug)]
pub(crate) struct Admitted {
    request: Request,
    source: Source,
    /// The user whose ACLs apply to the request.
    acl_user: String,
    restriction: Option<Restriction>,
}

impl Admitted {
    /// Returns the size limit of the request's body.
    pub(crate) fn body_max(&self) -> usize {
        match self.request.right() {
            Right::None => OPEN_BODY_MAX,
            Right::Read => READ_BODY_MAX,
            Right::Write | Right::Grant | Right::Full => BODY_MAX,
        }
    }
}

/// An HTTP response.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Reply {
    /// The HTTP status code, which is 200 on success.
    pub(crate) status: u16,
    /// Human-readable text or JSON.
    pub(crate) body: String,
}

/// The result of a handler: the body of a response with status 200, or an error.
type Handled = Result<String, RequestError>;

fn json<T: serde::Serialize>(value: &T) -> Handled {
    serde_json::to_string(value).map_err(RequestError::host)
}

/// The state shared by all request handlers.
#[derive(Debug)]
pub(crate) struct Remote {
    paths: Paths,
    services: Services,
    library: Library,
    pub(crate) upkeep: Upkeep,
    tokens: Mutex<Tokens>,
    /// The lifetime of new tokens of all users except hacluster.
    token_lifetime: Option<Duration>,
    /// The time at which each user's tokens were last revoked.
    revocations: Mutex<BTreeMap<String, Instant>>,
    certificate: Arc<ServerCertificate>,
    /// A lock that serializes changes to the cluster files.
    files: Mutex<()>,
    logins: Arc<Logins>,
}

impl Remote {
    /// Creates the handler state and validates the file of issued tokens.
    pub(crate) fn new(
        paths: Paths,
        services: Services,
        certificate: Arc<ServerCertificate>,
        token_lifetime: Option<Duration>,
    ) -> Result<Self, TokensError> {
        let tokens = Mutex::new(Tokens::open(&paths.pcsd_users())?);
        let (files, logins) = (Mutex::new(()), Arc::new(Logins::new()));
        let library = Library::new(paths.clone());
        let upkeep = Upkeep::new(paths.clone(), services.clone());
        let revocations = Mutex::new(BTreeMap::new());
        Ok(Self {
            paths,
            services,
            library,
            upkeep,
            tokens,
            token_lifetime,
            revocations,
            certificate,
            files,
            logins,
        })
    }

    pub(crate) fn paths(&self) -> &Paths {
        &self.paths
    }

    /// Returns the user to whom a token was issued, if the token and the account are still valid.
    pub(crate) async fn user_of_token(&self, token: &str) -> Option<String> {
        let user = self.tokens.lock().await.user_of(token, now()).unwrap_or_else(|error| {
            tracing::error!("cannot read the tokens: {}", model::with_causes(&error));
            None
        })?;
        self.is_account_usable(&user).await.then_some(user)
    }

    /// Returns `true` if the tokens and log-ins of `user` may be used. Otherwise logs the reason.
    pub(crate) async fn is_account_usable(&self, user: &str) -> bool {
        let Err(objection) = standing::check(&self.paths, user).await else { return true };
        tracing::warn!(user, "a token or login was refused: {}", model::with_causes(&objection));
        false
    }

    /// Returns the time at which the tokens of `user` were last revoked. Earlier log-ins are void.
    pub(crate) async fn last_revocation(&self, user: &str) -> Option<Instant> {
        self.revocations.lock().await.get(user).copied()
    }

    /// Checks a password. All callers share one count of failed attempts.
    pub(crate) async fn check_password(&self, source: Source, user: &str, password: &str) -> Login {
        self.logins.check(&self.paths, source, user, password).await
    }

    /// Authenticates the sender of a request and checks the sender's permissions.
    pub(crate) async fn admit(&self, origin: Origin, name: &str) -> Result<Admitted, Reply> {
        let Some(request) = Request::named(name) else {
            return Err(Reply { status: 404, body: format!("pcsd knows no request '{name}'") });
        };
        let source = origin.source;
        if request == Request::Auth {
            return Ok(Admitted { request, source, acl_user: String::new(), restriction: None });
        }
        let Some(caller) = self.caller(&origin).await else {
            tracing::debug!(from = %source, name, "no valid token");
            return Err(Reply { status: 401, body: r#"{"notauthorized":"true"}"#.to_owned() });
        };
        let failed = |body: String| Reply { status: 500, body };
        let denied = |by: &str| {
            tracing::warn!(user = caller.user, from = %source, "the request {name} is not permitted by {by}");
            Reply {
                status: 403,
                body: format!("{FORBIDDEN_BODY}: user '{}' is not permitted by {by}", caller.user),
            }
        };
        let may = permissions::is_permitted(&self.paths.pcsd_settings(), &caller, request.right());
        if !may.map_err(|error| failed(model::with_causes(&error)))? {
            return Err(denied("pcs_settings.conf"));
        }
        let acts_for =
            origin.acts_for.filter(|user| !user.is_empty() && cib::acl::is_exempt(&caller.user));
        let acl_user = acts_for.unwrap_or_else(|| caller.user.clone());
        let restriction = Restriction::of(&self.paths, &acl_user, request)
            .await
            .map_err(|error| failed(error.to_string()))?;
        if restriction.as_ref().is_some_and(|restriction| !restriction.allows(request)) {
            return Err(denied("the access lists"));
        }
        tracing::debug!(user = caller.user, from = %source, name, "asked");
        Ok(Admitted { request, source, acl_user, restriction })
    }

    /// Handles an authorized request.
    pub(crate) async fn handle(
        self: &Arc<Self>,
        admitted: Admitted,
        client: Client,
        form: Form,
    ) -> Reply {
        if admitted.request == Request::Auth {
            // Handle a login directly instead of in a spawned task, so that a queued login is
            // cancelled when its connection closes.
            return self.issue_token(admitted.source, &form).await;
        }
        // Run the request in a task, so that a client disconnect cannot leave it half done.
        let (this, name) = (Arc::clone(self), admitted.request.name());
        let work = tokio::spawn(async move { this.dispatch(&admitted, client, &form).await });
        match work.await.unwrap_or_else(|_| Err(RequestError::panicked())) {
            Ok(body) => Reply { status: 200, body },
            Err(error) => {
                if matches!(error, RequestError::Host(_)) {
                    tracing::warn!("the request '{name}' failed: {error}");
                }
                Reply { status: client.status_code(&error), body: error.to_string() }
            }
        }
    }

    async fn dispatch(&self, admitted: &Admitted, client: Client, form: &Form) -> Handled {
        let (source, user) = (admitted.source, admitted.acl_user.as_str());
        match admitted.request {
            Request::Auth => Ok(self.issue_token(source, form).await.body),
            Request::CheckAuth => Ok(r#"{"success":true}"#.to_owned()),
            Request::CheckHost => json(&self.host_state().await?),
            Request::HostFacts => self.host_facts(admitted, form).await,
            Request::Repetitions => {
                let mut all = executor::repetitions(&self.paths, form.get("resource")).await?;
                if let Some(restriction) = &admitted.restriction {
                    restriction.retain_visible(&mut all, |one| &one.resource);
                }
                json(&all)
            }
            Request::DirectorServers => {
                let ids = form.get("resources").split_whitespace().filter(|id| !id.contains(':'));
                let mut ids: Vec<String> = ids.map(str::to_owned).collect();
                if let Some(restriction) = &admitted.restriction {
                    restriction.retain_visible(&mut ids, String::as_str);
                }
                json(&blocking(move || admin::director::local_servers(&ids)).await?)
            }
            Request::Status => self.status(user, form).await,
            Request::ClusterStart => self.start().await,
            Request::ClusterStop => self.stop(form).await,
            Request::ClusterEnable => self.enable(true).await,
            Request::ClusterDisable => self.enable(false).await,
            Request::ClusterDestroy => self.destroy(form).await,
            Request::PacemakerNodeStatus => {
                let mut state = node_daemon::join_state(&self.paths, user).await;
                if let Some(ending) = self.services.pending_exit().await {
                    state.waiting_for = Some(ending);
                }
                json(&state)
            }
            Request::GetCorosyncConf => self.get_corosync_conf(),
            Request::SetCorosyncConf => self.set_corosync_conf(form).await,
            Request::ReloadCorosyncConf => {
                // Reload on all hosts for a third-party client. Such clients contact only one host
                // and expect it to pass the reload on, as corosync does.
                let all = form.flag("all") || client == Client::Other;
                let reloaded = node_daemon::reload(&self.paths, all).await;
                match client {
                    Client::Ours => reloaded,
                    Client::Other => json(&other_clients::reload_outcome(reloaded)),
                }
            }
            Request::PutFile => self.each_file(form, files::put).await,
            Request::RemoveFile => self.each_file(form, files::remove).await,
            Request::KeyState => self.on_disk(form, crate::cluster_key::state).await,
            Request::ChangeKey => self.on_disk(form, crate::cluster_key::change).await,
            Request::KnownHostsChange => self.change_known_hosts(form).await,
            Request::GetQuorumInfo if client == Client::Other => {
                Ok(other_clients::quorum(&self.paths).await)
            }
            Request::GetQuorumInfo => json(&node_daemon::quorum_state(&self.paths).await?),
            Request::RemoveNodesFromCib => {
                let removed = self.remove_nodes(user, form).await;
                match client {
                    Client::Ours => removed,
                    Client::Other => json(&other_clients::removal_outcome(removed)),
                }
            }
            Request::SetCerts => self.set_certificate(form).await,
            Request::GetBoothConfig => json(&booth::read(&self.paths, form.get("name"))?),
            Request::SetBoothConfig => self.set_booth(form).await,
            Request::CheckSbd => {
                let service = self.services.sbd(&self.paths).await.map_err(RequestError::Host)?;
                json(&sbd_state::state(&self.paths, service, form)?)
            }
            Request::GetSbdConfig => sbd_state::settings(&self.paths),
            Request::SetSbdConfig => self.set_sbd(form).await,
            Request::SbdEnable => self.enable_sbd(true).await,
            Request::SbdDisable => self.enable_sbd(false).await,
            // Accept the request to set `stonith-watchdog-timeout` to 0, but change nothing. That
            // is safe, because a node without sbd is never assumed to have fenced itself.
            Request::ZeroWatchdogTimeout => Ok(String::new()),
            Request::RemoveWatchdogTimeout => self.remove_watchdog_timeout(user).await,
            Request::GetDeviceCa => quorum_device::ca_certificate(&self.paths),
            Request::SignDeviceRequest => self.on_disk(form, quorum_device::sign).await,
            Request::InitDeviceStorage => self.on_disk(form, quorum_device::trust).await,
            Request::ImportDeviceCertificate => self.on_disk(form, quorum_device::import).await,
            Request::DestroyDeviceStorage => self.on_disk(form, quorum_device::destroy).await,
            Request::CheckDevice => {
                let (paths, check) = (self.paths.clone(), form.json()?);
                let result = blocking(move || admin::hosts::check_device(&paths, &check)).await?;
                json(&result.map_err(RequestError::host)?)
            }
            Request::EnableDeviceClient
            | Request::DisableDeviceClient
            | Request::StartDeviceClient
            | Request::StopDeviceClient => Ok(quorum_device::CLIENT_IS_BUILT_IN.to_owned()),
            Request::ControlService => {
                self.services.control(form.get("service"), form.get("action")).await?;
                Ok(String::new())
            }
            Request::ClusterStatus => {
                let layout =
                    Layout { full: form.flag("full"), hide_inactive: form.flag("hide_inactive") };
                self.library.status_text(user, layout, self.host_state().await?).await
            }
            Request::Report => report::build(user, form).await,
            Request::SchedulerInput => self.scheduler_input(form).await,
            Request::OpenDisks => disks::open(&self.paths, form.json()?).await,
            Request::UpkeepFacts => json(&self.upkeep.facts().await?),
            Request::ExpectFencing => {
                self.upkeep.expect_fencing(form.get("boot_ids")).await?;
                json(&self.upkeep.facts().await?)
            }
            Request::RunHook => json(&self.upkeep.run_hook(form).await?),
            Request::Reboot => self.upkeep.reboot(form).await,
            Request::AcceptToken => self.accept_token(source, form).await,
            Request::DropTokens => self.drop_tokens(source, form).await,
            Request::ListTokens => self.list_tokens(source).await,
            Request::ChangeTokens => self.change_tokens(source, form).await,
            Request::SetPassword => self.set_password(source, form).await,
        }
    }

    async fn host_facts(&self, admitted: &Admitted, form: &Form) -> Handled {
        let (paths, agents) = (self.paths.clone(), form.get("agents").to_owned());
        let facts = blocking(move || host_facts::collect(&paths, &agents)).await?;
        let mut operations = executor::repetitions(&self.paths, "").await.unwrap_or_default();
        operations.retain(|one| one.longest_ms.saturating_mul(2) > one.timeout_ms);
        if let Some(restriction) = &admitted.restriction {
            restriction.retain_visible(&mut operations, |one| &one.resource);
        }
        let storage = match form.get("storage") {
            "" => None,
            _ => Some(blocking(crate::storage_facts::collect).await?),
        };
        // A user whom access lists restrict may not make this host connect anywhere.
        let unreachable = match admitted.restriction {
            None => host_facts::unreachable(form.get("remote_nodes")).await,
            Some(_) => facts.unreachable,
        };
        let units = crate::unit_facts::collect(&self.services, form.get("agents")).await;
        let selinux_domains = crate::selinux_facts::collect(&self.paths).await;
        let facts = HostFacts { storage, unreachable, units, selinux_domains, ..facts };
        json(&HostFacts { slow_operations: operations, ..facts })
    }

    /// Runs a blocking handler that changes files.
    async fn on_disk(&self, form: &Form, handler: fn(&Paths, &Form) -> Handled) -> Handled {
        let _held = self.files.lock().await;
        let (paths, form) = (self.paths.clone(), form.clone());
        blocking(move || handler(&paths, &form)).await?
    }

    async fn scheduler_input(&self, form: &Form) -> Handled {
        let Ok(until) = form.get("until").parse() else {
            return Err(RequestError::invalid("the field 'until' is not a number of seconds"));
        };
        let directory = self.paths.pengine_dir();
        let search = match form.get("or_oldest") {
            "" => client::saved_inputs::newest,
            _ => client::saved_inputs::nearest,
        };
        let input = blocking(move || search(&directory, until)).await?;
        json(&input.map_err(|error| RequestError::Host(error.to_string()))?)
    }

    /// Authenticates the sender by token or by local uid. Returns `None` if authentication fails.
    async fn caller(&self, origin: &Origin) -> Option<Caller> {
        let named = match &origin.token {
            Some(token) => self.user_of_token(token).await,
            None => None,
        };
        let user = match (named, origin.source) {
            (Some(user), _) => user,
            (None, Source::Address(_)) => return None,
            (None, Source::User(uid)) => accounts::name_of(uid).await?,
        };
        let groups = accounts::groups_of(&user).await;
        Some(Caller { user, groups })
    }

    /// Issues a token if the user name and password are correct. Responds with an empty body if
    /// they are wrong.
    async fn issue_token(&self, source: Source, form: &Form) -> Reply {
        let user = form.get("username");
        match self.check_password(source, user, form.get("password")).await {
            Login::Accepted => {}
            Login::Refused => return Reply { status: 200, body: String::new() },
            Login::Throttled(wait) => {
                let body = format!(
                    "too many failed log-ins from {source}; try again in {} s",
                    wait.as_secs() + 1
                );
                return Reply { status: 429, body };
            }
        }
        // The hosts use the tokens of hacluster with each other, and nothing would renew them.
        let lifetime = self.token_lifetime.filter(|_| user != SUPERUSER).map(|one| one.as_secs());
        match self.tokens.lock().await.issue(user, now(), lifetime) {
            Ok(token) => {
                tracing::info!(user, from = %source, "login succeeded; issued a token");
                Reply { status: 200, body: token }
            }
            Err(error) => Reply { status: 500, body: model::with_causes(&error) },
        }
    }

    async fn status(&self, user: &str, form: &Form) -> Handled {
        let mut status = HostStatus::from(self.host_state().await?);
        if form.flag("log") {
            let paths = self.paths.clone();
            let is_in_use = status.node.corosync
                || blocking(move || crate::stored_log::is_in_use(&paths)).await?;
            let paths = self.paths.clone();
            let read = blocking(move || crate::stored_log::state(&paths));
            let unread =
                Ok(pcs::cluster::protocol::StoredLog::InUse { last_promotion: 0, is_read: false });
            status.log = Some(match is_in_use {
                true => tokio::time::timeout(crate::stored_log::READ_TIMEOUT, read)
                    .await
                    .unwrap_or(unread)?,
                false => read.await?,
            });
            let paths = self.paths.clone();
            status.left_running = blocking(move || crate::stored_log::left_running(&paths)).await?;
        }
        if form.flag("in_service") {
            let socket = self.paths.node_socket();
            let info = tokio::time::timeout(IN_SERVICE_TIMEOUT, node_daemon::info(&socket)).await;
            status.in_service = matches!(info, Ok(Ok(info)) if info.is_in_service());
        }
        if form.flag("log") || form.flag("in_service") {
            let paths = self.paths.clone();
            status.cluster = blocking(move || crate::stored_log::cluster(&paths)).await?;
        }
        if form.flag("not_off") {
            status.not_off = self.library.nodes_not_off(user).await?;
        }
        json(&status)
    }

    async fn host_state(&self) -> Result<HostState, RequestError> {
        let services = self.services.states(&self.paths).await.map_err(RequestError::Host)?;
        let remote = crate::services::remote_executor(&self.paths).await;
        let services = services.into_iter().chain(remote);
        Ok(HostState {
            services: services.map(|(name, state)| (name.to_owned(), state)).collect(),
            cluster_configuration_exists: files::has_cluster(&self.paths),
        })
    }

    async fn start(&self) -> Handled {
        let path = self.paths.corosync_conf();
        let conf = store::read(&path)?;
        let conf = conf.ok_or_else(|| {
            RequestError::Refused(format!(
                "'{}' does not exist, this host is not a member of a cluster; set one up with \
                 'pcs cluster setup'. If a cluster still lists this host, run 'pcs cluster node \
                 remove NAME' on another node; 'pcs cluster node add NAME --start' then puts the \
                 host back",
                path.display()
            ))
        })?;
        corosync_conf::load(&conf, &path.display().to_string())
            .map_err(|error| RequestError::Host(error.to_string()))?;
        self.upkeep.start_cluster().await?;
        Ok("Cluster started".to_owned())
    }

    async fn stop(&self, form: &Form) -> Handled {
        // The `force` field is ignored. It only overrides the quorum loss check, which `pcs` makes
        // before sending the request.
        let _stop = self.upkeep.begin_stop(form.flag("comes_back")).await?;
        self.services
            .stop(&self.paths, form.flag("all"), form.flag("kill"))
            .await
            .map_err(RequestError::Host)?;
        Ok("Cluster stopped".to_owned())
    }

    async fn enable(&self, enabled: bool) -> Handled {
        self.services.enable(&self.paths, enabled).await.map_err(RequestError::Host)?;
        Ok(if enabled { "Cluster enabled" } else { "Cluster disabled" }.to_owned())
    }

    async fn destroy(&self, form: &Form) -> Handled {
        let _held = self.files.lock().await;
        let _stop = self.upkeep.begin_stop(false).await?;
        // Try a clean stop first, so that no resources keep running without a cluster.
        let orderly = self.services.stop(&self.paths, form.flag("all"), false);
        if !matches!(tokio::time::timeout(DESTROY_TIMEOUT, orderly).await, Ok(Ok(()))) {
            tracing::warn!("the cluster did not stop in time; killing its daemons to destroy it");
            self.services.stop(&self.paths, false, true).await.map_err(RequestError::Host)?;
        }
        // Disable the start of the cluster and sbd at boot, unless the cluster is being destroyed
        // only to be restored from a backup.
        if !form.flag("restores") {
            self.services.enable(&self.paths, false).await.map_err(RequestError::Host)?;
            if let Err(error) = self.services.enable_sbd(false).await {
                tracing::warn!("cannot disable sbd: {error}");
            }
        }
        files::destroy(&self.paths)?;
        self.upkeep.forget_runs().await?;
        // A backup of the original pcs has no certificate for the quorum device.
        if !form.flag("restores") {
            store::remove(&self.paths.qdevice_nssdb())?;
        }
        Ok("Cluster destroyed".to_owned())
    }

    fn get_corosync_conf(&self) -> Handled {
        let path = self.paths.corosync_conf();
        let file = path.display().to_string();
        let bytes = store::read(&path)?;
        let bytes =
            bytes.ok_or_else(|| RequestError::Refused(format!("'{file}' does not exist")))?;
        corosync_conf::decode(&bytes, &file).map_err(|error| RequestError::Host(error.to_string()))
    }

    async fn set_corosync_conf(&self, form: &Form) -> Handled {
        let text = form.get("corosync_conf");
        if text.trim().is_empty() {
            return Err(RequestError::invalid("the new corosync.conf is empty"));
        }
        files::check_corosync_conf(text.as_bytes())?;
        let _held = self.files.lock().await;
        store::write(&self.paths.corosync_conf(), text.as_bytes(), PUBLIC)?;
        Ok("Succeeded".to_owned())
    }

    async fn each_file(
        &self,
        form: &Form,
        dispatch: impl Fn(&Paths, &FileRequest) -> pcs::cluster::protocol::FileOutcome,
    ) -> Handled {
        let requests: BTreeMap<String, FileRequest> = form.json()?;
        let _held = self.files.lock().await;
        let files = requests
            .iter()
            .map(|(name, request)| {
                let outcome = dispatch(&self.paths, request);
                tracing::info!(
                    "request to change the {}: {}",
                    request.kind.label(),
                    if outcome.code.is_success() { "done" } else { "refused or failed" }
                );
                (name.clone(), outcome)
            })
            .collect();
        json(&FilesResponse { files })
    }

    async fn change_known_hosts(&self, form: &Form) -> Handled {
        let change: KnownHostsChange = form.json()?;
        let _held = self.files.lock().await;
        let path = self.paths.pcsd_known_hosts();
        let text = store::read_text(&path)?;
        let mut hosts = KnownHosts::parse(&text.unwrap_or_default()).map_err(|error| {
            RequestError::Host(format!("{}: {}", path.display(), model::with_causes(&error)))
        })?;
        hosts.change(change.known_hosts_add, &change.known_hosts_remove);
        store::write(&path, hosts.to_text().as_bytes(), SECRET)?;
        Ok(String::new())
    }

    async fn remove_nodes(&self, user: &str, form: &Form) -> Handled {
        let (NodesToRemove::List(names) | NodesToRemove::Object { node_list: names }) =
            form.json()?;
        node_daemon::remove_nodes(&self.paths, user, &names).await?;
        Ok(String::new())
    }

    async fn set_certificate(&self, form: &Form) -> Handled {
        let (certificate, key) = (form.get("ssl_cert"), form.get("ssl_key"));
        let shown = certificate::check(certificate.as_bytes(), key.as_bytes())?;
        let _held = self.files.lock().await;
        certificate::save(&self.paths, certificate, key)?;
        self.certificate.replace(shown);
        tracing::info!(
            "pcsd now uses a new certificate with the SHA-256 fingerprint {}",
            self.certificate.fingerprint()
        );
        Ok("Success".to_owned())
    }

    async fn set_booth(&self, form: &Form) -> Handled {
        let _held = self.files.lock().await;
        booth::write(&self.paths, &form.json()?).map(|()| "Succeeded".to_owned())
    }

    async fn set_sbd(&self, form: &Form) -> Handled {
        let _held = self.files.lock().await;
        sbd_state::set(&self.paths, form.get("config"))?;
        Ok("SBD configuration saved.".to_owned())
    }

    async fn enable_sbd(&self, enabled: bool) -> Handled {
        self.services.enable_sbd(enabled).await.map_err(RequestError::Host)?;
        Ok(if enabled { "SBD enabled" } else { "SBD disabled" }.to_owned())
    }

    /// Removes the `stonith-watchdog-timeout` property. Does nothing if this node is not online.
    async fn remove_watchdog_timeout(&self, user: &str) -> Handled {
        if node_daemon::join_state(&self.paths, user).await.online {
            self.library.remove_watchdog_timeout(user).await?;
        }
        Ok(String::new())
    }

    async fn accept_token(&self, source: Source, form: &Form) -> Handled {
        require_root(source, "add a token")?;
        let mut tokens = self.tokens.lock().await;
        tokens
            .accept(SUPERUSER, form.get("token"), now(), None)
            .map(|()| String::new())
            .map_err(RequestError::host)
    }

    async fn drop_tokens(&self, source: Source, form: &Form) -> Handled {
        require_root(source, "revoke tokens")?;
        let tokens: Vec<String> = form.json()?;
        let dropped = self.tokens.lock().await.revoke(&tokens);
        dropped.map(|number| number.to_string()).map_err(RequestError::host)
    }

    async fn list_tokens(&self, source: Source) -> Handled {
        require_root(source, "list the tokens")?;
        let listed = self.tokens.lock().await.list(now());
        json(&listed.map_err(RequestError::host)?)
    }

    async fn change_tokens(&self, source: Source, form: &Form) -> Handled {
        require_root(source, "change tokens")?;
        let change: TokenChange = form.json()?;
        let changed = match change {
            TokenChange::RevokeUser(user) => {
                tracing::info!(user = user.as_str(), "revoking the user's tokens and log-ins");
                self.revocations.lock().await.insert(user.clone(), Instant::now());
                self.tokens.lock().await.revoke_user(&user, now())
            }
            TokenChange::SetLifetime { tokens, seconds } => {
                self.tokens.lock().await.set_lifetime(&tokens, now(), seconds)
            }
        };
        changed.map(|number| number.to_string()).map_err(|error| match error {
            TokensError::UnknownId(_) | TokensError::UnknownUser(_) => RequestError::invalid(error),
            TokensError::Store(_) | TokensError::Random(_) | TokensError::Malformed { .. } => {
                RequestError::host(error)
            }
        })
    }

    async fn set_password(&self, source: Source, form: &Form) -> Handled {
        require_root(source, "set the cluster's password")?;
        let (path, password) = (self.paths.pcsd_password(), form.get("password").to_owned());
        // Key derivation is deliberately slow, so it must not block other requests.
        blocking(move || password::set(&path, &password)).await?.map_err(|error| match error {
            PasswordError::TooShort => RequestError::invalid(error),
            other => RequestError::host(other),
        })?;
        tracing::info!("the password of '{SUPERUSER}' was set");
        Ok(String::new())
    }
}

/// Returns the current time in seconds since the epoch.
fn now() -> i64 {
    let seconds = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
    i64::try_from(seconds).unwrap_or(i64::MAX)
}

/// Runs a function on a thread that may block.
async fn blocking<T: Send + 'static>(
    run: impl FnOnce() -> T + Send + 'static,
) -> Result<T, RequestError> {
    tokio::task::spawn_blocking(run).await.map_err(|_| RequestError::panicked())
}

/// Returns an error unless the sender is root on this host.
fn require_root(source: Source, what: &str) -> Result<(), RequestError> {
    if source == Source::User(0) {
        Ok(())
    } else {
        Err(RequestError::Refused(format!("only root on this host may {what}")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_authentication_needs_no_right_and_put_file_needs_full_rights() {
        for request in Request::ALL {
            let free = matches!(request, Request::Auth | Request::CheckAuth);
            assert_eq!(request.right() == Right::None, free, "{request:?}");
        }
        assert_eq!(Request::PutFile.right(), Right::Full);
    }
}
