//! Handlers for the `/remote/NAME` requests.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use model::Paths;
use pcs::cluster::known_hosts::KnownHosts;
use pcs::cluster::protocol::{
    FileRequest, FilesResponse, HostState, HostStatus, KnownHostsChange, NodesToRemove, Request,
    Right, SUPERUSER,
};
use tokio::sync::Mutex;

use crate::certificate::ServerCertificate;
use crate::form::Form;
use crate::other_clients::{self, Client};
use crate::services::Services;
use crate::store::{self, PUBLIC, SECRET};
use crate::users::access_lists::Restriction;
use crate::users::accounts;
use crate::users::login::{Login, Logins};
use crate::users::password;
use crate::users::permissions::{self, Caller};
use crate::users::throttle::Source;
use crate::users::tokens::{Tokens, TokensError};
use crate::{booth, certificate, disks, executor, files, host_facts, node_daemon, sbd_state};

/// The body size limit in bytes for requests that need no permission. The higher limits below are
/// for authorized requests, which can carry key files or a CIB of several megabytes.
const OPEN_BODY_MAX: usize = 8 << 10;
const READ_BODY_MAX: usize = 1 << 20;
const BODY_MAX: usize = 64 << 20;

/// The timeout for short `pcs` commands such as `pcs status`. A running node daemon responds
/// immediately.
const STATUS_TIMEOUT: Duration = Duration::from_secs(30);

/// The timeout for building a report, which can include large logs.
const REPORT_TIMEOUT: Duration = Duration::from_secs(240);

/// The time that `destroy` waits for a clean stop before it kills the daemons.
const DESTROY_TIMEOUT: Duration = Duration::from_secs(120);

/// The sender of a request and the credentials in its headers.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Origin {
    /// The other end of the connection.
    pub(crate) source: Source,
    /// The token from the cookie. A local process has one after `pcs client local-auth`.
    pub(crate) token: Option<String>,
    /// The user in the cookie `CIB_user`. Only root and hacluster may act for another user.
    pub(crate) acts_for: Option<String>,
}

/// An authorized request whose body has not been read yet.
#[derive(Debug)]
pub(crate) struct Admitted {
    request: Request,
    source: Source,
    /// The authenticated user. Empty for a login request.
    user: String,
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

fn ok(body: impl Into<String>) -> Reply {
    Reply { status: 200, body: body.into() }
}

fn refused(body: impl Into<String>) -> Reply {
    Reply { status: 400, body: body.into() }
}

/// Converts `Ok` to a 200 response and `Err` to a 400 response.
fn reply(result: Result<String, String>) -> Reply {
    match result {
        Ok(text) => ok(text),
        Err(reason) => refused(reason),
    }
}

fn json<T: serde::Serialize>(value: &T) -> Reply {
    match serde_json::to_string(value) {
        Ok(text) => ok(text),
        Err(error) => Reply { status: 500, body: error.to_string() },
    }
}

/// The state shared by all request handlers.
#[derive(Debug)]
pub(crate) struct Remote {
    paths: Paths,
    services: Services,
    tokens: Mutex<Tokens>,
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
    ) -> Result<Self, TokensError> {
        let tokens = Mutex::new(Tokens::open(&paths.pcsd_users())?);
        let (files, logins) = (Mutex::new(()), Arc::new(Logins::new()));
        Ok(Self { paths, services, tokens, certificate, files, logins })
    }

    /// Authenticates the sender of a request and checks the sender's permissions.
    pub(crate) async fn admit(&self, origin: Origin, name: &str) -> Result<Admitted, Reply> {
        let Some(request) = Request::named(name) else {
            return Err(Reply { status: 404, body: format!("pcsd knows no request '{name}'") });
        };
        let source = origin.source;
        if request == Request::Auth {
            return Ok(Admitted {
                request,
                source,
                user: String::new(),
                acl_user: String::new(),
                restriction: None,
            });
        }
        let Some(caller) = self.caller(&origin).await else {
            tracing::debug!(from = %source, name, "no valid token");
            return Err(Reply { status: 401, body: r#"{"notauthorized":"true"}"#.to_owned() });
        };
        let failed = |body: String| Reply { status: 500, body };
        let denied = |by: &str| {
            tracing::warn!(user = caller.user, from = %source, name, "not permitted by {by}");
            Reply {
                status: 403,
                body: format!("Permission denied: user '{}' is not permitted by {by}", caller.user),
            }
        };
        let may = permissions::is_permitted(&self.paths.pcsd_settings(), &caller, request.right());
        if !may.map_err(|error| failed(model::with_causes(&error)))? {
            return Err(denied("pcs_settings.conf"));
        }
        let acts_for =
            origin.acts_for.filter(|user| !user.is_empty() && cib::acl::is_exempt(&caller.user));
        let acl_user = acts_for.unwrap_or_else(|| caller.user.clone());
        let restriction = Restriction::of(&self.paths, &acl_user, request).await.map_err(failed)?;
        if restriction.as_ref().is_some_and(|restriction| !restriction.allows(request)) {
            return Err(denied("the access lists"));
        }
        tracing::debug!(user = caller.user, from = %source, name, "asked");
        Ok(Admitted { request, source, user: caller.user, acl_user, restriction })
    }

    /// Handles an authorized request.
    pub(crate) async fn handle(
        self: &Arc<Self>,
        admitted: Admitted,
        client: Client,
        form: Form,
    ) -> Reply {
        if admitted.request == Request::Auth {
            // A login is not spawned as a task, so that a queued login is cancelled when its
            // connection closes.
            return self.issue_token(admitted.source, &form).await;
        }
        // Run the request in a task, so that a client disconnect cannot leave it half done.
        let this = Arc::clone(self);
        let work = tokio::spawn(async move { this.dispatch(&admitted, client, &form).await });
        work.await.unwrap_or_else(|_| Reply {
            status: 500,
            body: "pcsd failed while it did this, see /var/log/pcsd/pcsd.log".to_owned(),
        })
    }

    async fn dispatch(&self, admitted: &Admitted, client: Client, form: &Form) -> Reply {
        let source = admitted.source;
        match admitted.request {
            Request::Auth => self.issue_token(source, form).await,
            Request::CheckAuth => ok(r#"{"success":true}"#),
            Request::CheckHost => match self.host_state().await {
                Ok(state) => json(&state),
                Err(reason) => refused(reason),
            },
            Request::HostFacts => {
                let (paths, agents) = (self.paths.clone(), form.get("agents").to_owned());
                let looked =
                    tokio::task::spawn_blocking(move || host_facts::collect(&paths, &agents));
                looked.await.map_or_else(|error| refused(error.to_string()), |facts| json(&facts))
            }
            Request::Repetitions => {
                match executor::repetitions(&self.paths, form.get("resource")).await {
                    Ok(mut repetitions) => {
                        if let Some(restriction) = &admitted.restriction {
                            restriction.retain_visible(&mut repetitions, |one| &one.resource);
                        }
                        json(&repetitions)
                    }
                    Err(reason) => refused(reason),
                }
            }
            Request::Status => match self.host_state().await {
                Ok(state) => json(&HostStatus::from(state)),
                Err(reason) => refused(reason),
            },
            Request::ClusterStart => reply(self.start().await),
            Request::ClusterStop => reply(self.stop(form).await),
            Request::ClusterEnable => reply(self.enable(true).await),
            Request::ClusterDisable => reply(self.enable(false).await),
            Request::ClusterDestroy => reply(self.destroy(form).await),
            Request::PacemakerNodeStatus => {
                let mut state = node_daemon::join_state(&self.paths, &admitted.acl_user).await;
                if let Some(ending) = self.services.pending_exit().await {
                    state.waiting_for = Some(ending);
                }
                json(&state)
            }
            Request::GetCorosyncConf => reply(self.get_corosync_conf()),
            Request::SetCorosyncConf => reply(self.set_corosync_conf(form).await),
            Request::ReloadCorosyncConf => {
                // Third-party clients contact only one host and expect it to pass the reload on, as
                // corosync does.
                let all = form.flag("all") || client == Client::Other;
                let reloaded = node_daemon::reload(&self.paths, all).await;
                match client {
                    Client::Ours => reply(reloaded),
                    Client::Other => json(&other_clients::reload_outcome(reloaded)),
                }
            }
            Request::PutFile => self.put_files(form).await,
            Request::RemoveFile => self.remove_files(form).await,
            Request::KnownHostsChange => reply(self.change_known_hosts(form).await),
            Request::GetQuorumInfo if client == Client::Other => {
                ok(other_clients::quorum(&self.paths).await)
            }
            Request::GetQuorumInfo => match node_daemon::quorum_state(&self.paths).await {
                Ok(state) => json(&state),
                Err(reason) => refused(reason),
            },
            Request::RemoveNodesFromCib => {
                let removed = self.remove_nodes(&admitted.acl_user, form).await;
                match client {
                    Client::Ours => reply(removed),
                    Client::Other => json(&other_clients::removal_outcome(removed)),
                }
            }
            Request::SetCerts => reply(self.set_certificate(form).await),
            Request::GetBoothConfig => match booth::read(&self.paths, form.get("name")) {
                Ok(files) => json(&files),
                Err(reason) => refused(reason),
            },
            Request::SetBoothConfig => reply(self.set_booth(form).await),
            Request::CheckSbd => match self.services.sbd(&self.paths).await {
                Ok(service) => sbd_state::state(&self.paths, service, form)
                    .map_or_else(refused, |state| json(&state)),
                Err(reason) => refused(reason),
            },
            Request::GetSbdConfig => reply(sbd_state::settings(&self.paths)),
            Request::SetSbdConfig => reply(self.set_sbd(form).await),
            Request::SbdEnable => reply(self.enable_sbd(true).await),
            Request::SbdDisable => reply(self.enable_sbd(false).await),
            // Nothing needs to change, because a node without sbd is never assumed to have fenced
            // itself.
            Request::ZeroWatchdogTimeout => ok(""),
            Request::RemoveWatchdogTimeout => reply(self.remove_watchdog_timeout(admitted).await),
            Request::ClusterStatus => reply(status(admitted, form).await),
            Request::Report => reply(report(admitted, form).await),
            Request::SchedulerInput => self.scheduler_input(form).await,
            Request::OpenDisks => reply(match form.json() {
                Ok(wanted) => disks::open(&self.paths, wanted).await,
                Err(reason) => Err(reason),
            }),
            Request::AcceptToken => reply(self.accept_token(source, form).await),
            Request::DropTokens => reply(self.drop_tokens(source, form).await),
            Request::SetPassword => reply(self.set_password(source, form).await),
        }
    }

    async fn scheduler_input(&self, form: &Form) -> Reply {
        let Ok(until) = form.get("until").parse() else {
            return refused("until when? the field 'until' has no seconds".to_owned());
        };
        let directory = self.paths.pengine_dir();
        let found = move || client::saved_inputs::newest(&directory, until);
        match tokio::task::spawn_blocking(found).await {
            Ok(Ok(input)) => json(&input),
            Ok(Err(error)) => refused(error.to_string()),
            Err(error) => refused(error.to_string()),
        }
    }

    /// Authenticates the sender by token or by local uid. Returns `None` if authentication fails.
    async fn caller(&self, origin: &Origin) -> Option<Caller> {
        let named = match &origin.token {
            Some(token) => self.tokens.lock().await.user_of(token).unwrap_or_else(|error| {
                tracing::error!(error = model::with_causes(&error), "tokens");
                None
            }),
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
        match self.logins.check(&self.paths, source, user, form.get("password")).await {
            Login::Accepted => {}
            Login::Refused => return ok(""),
            Login::Throttled(wait) => {
                let body = format!(
                    "too many failed log-ins from {source}; try again in {} s",
                    wait.as_secs() + 1
                );
                return Reply { status: 429, body };
            }
        }
        let seconds = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
        match self.tokens.lock().await.issue(user, seconds.to_string()) {
            Ok(token) => {
                tracing::info!(user, from = %source, "authorized, gave a token");
                ok(token)
            }
            Err(error) => Reply { status: 500, body: model::with_causes(&error) },
        }
    }

    async fn host_state(&self) -> Result<HostState, String> {
        let services = self.services.states(&self.paths).await?;
        Ok(HostState {
            services: services.into_iter().map(|(name, state)| (name.to_owned(), state)).collect(),
            cluster_configuration_exists: files::has_cluster(&self.paths),
        })
    }

    async fn start(&self) -> Result<String, String> {
        let path = self.paths.corosync_conf();
        let conf = store::read(&path).map_err(|error| model::with_causes(&error))?;
        let conf = conf.ok_or_else(|| {
            format!(
                "'{}' does not exist, this host is no member of a cluster; set one up with \
                 'pcs cluster setup'",
                path.display()
            )
        })?;
        corosync_conf::load(&conf, &path.display().to_string())
            .map_err(|error| error.to_string())?;
        self.services.start().await?;
        Ok("Cluster started".to_owned())
    }

    async fn stop(&self, form: &Form) -> Result<String, String> {
        // The `force` field is ignored. It only overrides the quorum loss check, which `pcs` makes
        // before sending the request.
        self.services.stop(&self.paths, form.flag("all"), form.flag("kill")).await?;
        Ok("Cluster stopped".to_owned())
    }

    async fn enable(&self, enabled: bool) -> Result<String, String> {
        self.services.enable(&self.paths, enabled).await?;
        Ok(if enabled { "Cluster enabled" } else { "Cluster disabled" }.to_owned())
    }

    async fn destroy(&self, form: &Form) -> Result<String, String> {
        let _held = self.files.lock().await;
        // Try a clean stop first, so that no resources keep running without a cluster.
        let orderly = self.services.stop(&self.paths, form.flag("all"), false);
        if !matches!(tokio::time::timeout(DESTROY_TIMEOUT, orderly).await, Ok(Ok(()))) {
            tracing::warn!("the cluster did not stop in order, ending it for destroy");
            self.services.stop(&self.paths, false, true).await?;
        }
        // A cluster that is about to be restored keeps its autostart settings.
        if !form.flag("restores") {
            self.services.enable(&self.paths, false).await?;
            if let Err(error) = self.services.enable_sbd(false).await {
                tracing::warn!("sbd is not disabled: {error}");
            }
        }
        files::destroy(&self.paths).map_err(|error| model::with_causes(&error))?;
        Ok("Cluster destroyed".to_owned())
    }

    fn get_corosync_conf(&self) -> Result<String, String> {
        let path = self.paths.corosync_conf();
        let file = path.display().to_string();
        let bytes = store::read(&path).map_err(|error| model::with_causes(&error))?;
        let bytes = bytes.ok_or_else(|| format!("'{file}' does not exist"))?;
        corosync_conf::decode(&bytes, &file).map_err(|error| error.to_string())
    }

    async fn set_corosync_conf(&self, form: &Form) -> Result<String, String> {
        let text = form.get("corosync_conf");
        if text.trim().is_empty() {
            return Err("the new corosync.conf is empty".to_owned());
        }
        files::check_corosync_conf(text.as_bytes())?;
        let _held = self.files.lock().await;
        store::write(&self.paths.corosync_conf(), text.as_bytes(), PUBLIC)
            .map_err(|error| model::with_causes(&error))?;
        Ok("Succeeded".to_owned())
    }

    async fn put_files(&self, form: &Form) -> Reply {
        self.each_file(form, files::put).await
    }

    async fn remove_files(&self, form: &Form) -> Reply {
        self.each_file(form, files::remove).await
    }

    async fn each_file(
        &self,
        form: &Form,
        dispatch: impl Fn(&Paths, &FileRequest) -> pcs::cluster::protocol::FileOutcome,
    ) -> Reply {
        let requests: BTreeMap<String, FileRequest> = match form.json() {
            Ok(requests) => requests,
            Err(reason) => return refused(reason),
        };
        let _held = self.files.lock().await;
        let files = requests
            .iter()
            .map(|(name, request)| {
                let outcome = dispatch(&self.paths, request);
                tracing::info!(file = request.kind.label(), code = ?outcome.code, "file");
                (name.clone(), outcome)
            })
            .collect();
        json(&FilesResponse { files })
    }

    async fn change_known_hosts(&self, form: &Form) -> Result<String, String> {
        let change: KnownHostsChange = form.json()?;
        let _held = self.files.lock().await;
        let path = self.paths.pcsd_known_hosts();
        let text = store::read_text(&path).map_err(|error| model::with_causes(&error))?;
        let mut hosts = KnownHosts::parse(&text.unwrap_or_default())
            .map_err(|error| format!("{}: {}", path.display(), model::with_causes(&error)))?;
        hosts.change(change.known_hosts_add, &change.known_hosts_remove);
        store::write(&path, hosts.to_text().as_bytes(), SECRET)
            .map_err(|error| model::with_causes(&error))?;
        Ok(String::new())
    }

    async fn remove_nodes(&self, user: &str, form: &Form) -> Result<String, String> {
        let (NodesToRemove::List(names) | NodesToRemove::Object { node_list: names }) =
            form.json()?;
        node_daemon::remove_nodes(&self.paths, user, &names).await?;
        Ok(String::new())
    }

    async fn set_certificate(&self, form: &Form) -> Result<String, String> {
        let (certificate, key) = (form.get("ssl_cert"), form.get("ssl_key"));
        let shown = certificate::check(certificate.as_bytes(), key.as_bytes())?;
        let _held = self.files.lock().await;
        certificate::save(&self.paths, certificate, key)
            .map_err(|error| model::with_causes(&error))?;
        self.certificate.replace(shown);
        tracing::info!("a new certificate is shown from now on");
        Ok("Success".to_owned())
    }

    async fn set_booth(&self, form: &Form) -> Result<String, String> {
        let _held = self.files.lock().await;
        booth::write(&self.paths, &form.json()?).map(|()| "Succeeded".to_owned())
    }

    async fn set_sbd(&self, form: &Form) -> Result<String, String> {
        let _held = self.files.lock().await;
        sbd_state::set(&self.paths, form.get("config"))?;
        Ok("SBD configuration saved.".to_owned())
    }

    async fn enable_sbd(&self, enabled: bool) -> Result<String, String> {
        self.services.enable_sbd(enabled).await?;
        Ok(if enabled { "SBD enabled" } else { "SBD disabled" }.to_owned())
    }

    /// Removes the `stonith-watchdog-timeout` property. Does nothing if this node is not online.
    async fn remove_watchdog_timeout(&self, admitted: &Admitted) -> Result<String, String> {
        if node_daemon::join_state(&self.paths, &admitted.acl_user).await.online {
            let words = ["property", "set", "stonith-watchdog-timeout=", "--force"];
            run_pcs(admitted, &words, STATUS_TIMEOUT).await?;
        }
        Ok(String::new())
    }

    async fn accept_token(&self, source: Source, form: &Form) -> Result<String, String> {
        require_root(source, "add a token")?;
        let seconds = SystemTime::UNIX_EPOCH.elapsed().map_or(0, |since| since.as_secs());
        let mut tokens = self.tokens.lock().await;
        tokens
            .accept(SUPERUSER, form.get("token"), seconds.to_string())
            .map(|()| String::new())
            .map_err(|error| model::with_causes(&error))
    }

    async fn drop_tokens(&self, source: Source, form: &Form) -> Result<String, String> {
        require_root(source, "take tokens back")?;
        let tokens: Vec<String> = form.json()?;
        let dropped = self.tokens.lock().await.revoke(&tokens);
        dropped.map(|number| number.to_string()).map_err(|error| model::with_causes(&error))
    }

    async fn set_password(&self, source: Source, form: &Form) -> Result<String, String> {
        require_root(source, "set the cluster's password")?;
        let (path, password) = (self.paths.pcsd_password(), form.get("password").to_owned());
        // Key derivation is deliberately slow, so it must not block other requests.
        let set = tokio::task::spawn_blocking(move || password::set(&path, &password)).await;
        set.map_err(|error| error.to_string())?.map_err(|error| model::with_causes(&error))?;
        tracing::info!("the password of '{SUPERUSER}' was set");
        Ok(String::new())
    }
}

/// Returns an error unless the sender is root on this host.
fn require_root(source: Source, what: &str) -> Result<(), String> {
    if source == Source::User(0) {
        Ok(())
    } else {
        Err(format!("only root on this host may {what}"))
    }
}

/// Returns what `pcs status` prints on this host.
async fn status(admitted: &Admitted, form: &Form) -> Result<String, String> {
    let mut words = vec!["status"];
    for (field, option) in [("full", "--full"), ("hide_inactive", "--hide-inactive")] {
        if form.flag(field) {
            words.push(option);
        }
    }
    let printed = run_pcs(admitted, &words, STATUS_TIMEOUT).await?;
    Ok(String::from_utf8_lossy(&printed).into_owned())
}

/// Runs `pcs cluster report --local` and returns the archive in base64.
async fn report(admitted: &Admitted, form: &Form) -> Result<String, String> {
    let (from, to) = (form.get("from"), form.get("to"));
    let words = ["cluster", "report", "--local", "--from", from, "--to", to, "-"];
    let printed = run_pcs(admitted, &words, REPORT_TIMEOUT).await?;
    Ok(base64::Engine::encode(&base64::engine::general_purpose::STANDARD, printed))
}

/// Runs a `pcs` command on behalf of the sender of a request and returns its output.
///
/// The command runs with the sender's uid and groups, because it may run agents with the sender's
/// parameters. It runs as root for hacluster and for requests that need the `full` permission. The
/// sender's ACLs always apply.
async fn run_pcs(
    admitted: &Admitted,
    words: &[&str],
    time_limit: Duration,
) -> Result<Vec<u8>, String> {
    // This path also works after an upgrade, and for a user who may not enter the program's directory.
    const PROGRAM: &str = "/proc/self/exe";
    let mut command = tokio::process::Command::new(PROGRAM);
    command.arg0("systole").env("CIB_user", &admitted.acl_user);
    if !cib::acl::is_exempt(&admitted.user) && admitted.request.right() != Right::Full {
        command.args(["as-user", &admitted.user, PROGRAM]);
    }
    command.args(["pcs", "--hints=never"]).args(words).kill_on_drop(true);
    let what = || format!("'pcs {}'", words.join(" "));
    let output = match tokio::time::timeout(time_limit, command.output()).await {
        Ok(Ok(output)) => output,
        Ok(Err(error)) => return Err(format!("cannot run {}: {error}", what())),
        Err(_) => return Err(format!("{} did not answer in time", what())),
    };
    if output.status.success() {
        return Ok(output.stdout);
    }
    let stderr = String::from_utf8_lossy(&output.stderr);
    let stderr = stderr.trim();
    Err(stderr.strip_prefix("Error: ").unwrap_or(stderr).to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_token_is_given_without_a_right_and_keys_need_all() {
        for request in Request::ALL {
            let free = matches!(request, Request::Auth | Request::CheckAuth);
            assert_eq!(request.right() == Right::None, free, "{request:?}");
        }
        assert_eq!(Request::PutFile.right(), Right::Full);
    }
}
