//! A client for the parts of systemd's D-Bus interface that agents need. See
//! `org.freedesktop.systemd1(5)`.

use std::future::Future;
use std::time::Duration;

use model::OcfCode;
use tokio_stream::{Stream, StreamExt as _};
use zbus::connection::Builder;
use zbus::message::{Message, Type};
use zbus::{Connection, MatchRule, MessageStream, OwnedObjectPath, OwnedVariant};

use super::Host;
use crate::call::Failure;

const SYSTEMD: &str = "org.freedesktop.systemd1";
const MANAGER_PATH: &str = "/org/freedesktop/systemd1";
const MANAGER: &str = "org.freedesktop.systemd1.Manager";
const UNIT: &str = "org.freedesktop.systemd1.Unit";
const PROPERTIES: &str = "org.freedesktop.DBus.Properties";

/// The timeout for a D-Bus query. systemd can be busy for seconds while it reloads its units.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(10);

/// The longest wait for a signal before the unit is polled. Signals can be lost when systemd
/// re-executes itself.
const POLL_INTERVAL: Duration = Duration::from_secs(10);

/// An error from a request to systemd.
#[derive(Debug)]
pub(super) enum SystemdError {
    /// systemd did not respond. The caller should reconnect and retry.
    Unreachable(String),
    /// The request failed, and a retry will not help.
    Refused(Failure),
}

impl From<Failure> for SystemdError {
    fn from(failure: Failure) -> Self {
        Self::Refused(failure)
    }
}

impl From<zbus::Error> for SystemdError {
    fn from(error: zbus::Error) -> Self {
        use zbus::fdo::Error as Standard;
        let (code, reason) = match error {
            zbus::Error::MethodError(name, text, _) => {
                let code = match name.as_str().rsplit('.').next() {
                    Some("NoSuchUnit" | "LoadFailed" | "UnitMasked" | "BadUnitSetting") => {
                        OcfCode::NotInstalled
                    }
                    _ => OcfCode::UnknownError,
                };
                (code, text.unwrap_or_else(|| name.to_string()))
            }
            zbus::Error::FDO(error) => match *error {
                Standard::AccessDenied(text) => (OcfCode::InsufficientPriv, text),
                // The unit name is invalid.
                Standard::InvalidArgs(text) => (OcfCode::NotInstalled, text),
                Standard::Failed(text)
                | Standard::FileNotFound(text)
                | Standard::NotSupported(text)
                | Standard::UnknownMethod(text)
                | Standard::UnknownObject(text)
                | Standard::UnknownInterface(text)
                | Standard::UnknownProperty(text) => (OcfCode::UnknownError, text),
                other => return Self::Unreachable(other.to_string()),
            },
            other => return Self::Unreachable(other.to_string()),
        };
        Self::Refused(Failure { code, reason })
    }
}

/// Waits for a response from systemd, for at most `REQUEST_TIMEOUT`.
async fn with_timeout<T>(
    answer: impl Future<Output = Result<T, zbus::Error>>,
) -> Result<T, SystemdError> {
    match tokio::time::timeout(REQUEST_TIMEOUT, answer).await {
        Ok(answer) => Ok(answer?),
        Err(_) => Err(SystemdError::Unreachable(format!(
            "no answer within {} s",
            REQUEST_TIMEOUT.as_secs()
        ))),
    }
}

/// A unit that systemd has tried to load.
#[derive(Clone, Debug)]
pub(super) struct Unit {
    path: OwnedObjectPath,
    /// The unit's canonical name, even if it was loaded through an alias.
    id: String,
    /// The load state: `loaded`, `not-found`, `masked`, `bad-setting` or `error`.
    pub(super) load_state: String,
}

/// A snapshot of a unit's state.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct State {
    /// The `ActiveState` property, such as `active`, `inactive`, `failed` or `activating`.
    pub(super) active: String,
    has_job: bool,
}

impl State {
    /// Returns `true` if the unit is running.
    pub(super) fn is_active(&self) -> bool {
        matches!(self.active.as_str(), "active" | "reloading" | "refreshing")
    }

    fn is_transitioning(&self) -> bool {
        matches!(self.active.as_str(), "activating" | "deactivating")
    }

    /// Returns `true` if the unit is not running and has no pending job.
    pub(super) fn is_stopped(&self) -> bool {
        self.is_settled() && matches!(self.active.as_str(), "inactive" | "failed")
    }

    /// Returns `true` if the unit has no pending job and is neither starting nor stopping.
    pub(super) fn is_settled(&self) -> bool {
        !self.has_job && !self.is_transitioning()
    }

    /// Returns `true` if the state shows reliably whether the unit is running. A restarting unit is
    /// briefly inactive, which is not conclusive.
    pub(super) fn is_conclusive(&self) -> bool {
        self.is_active() || self.is_settled()
    }
}

/// A connection to systemd.
#[derive(Clone, Debug)]
pub(super) struct Manager {
    connection: Connection,
}

impl Manager {
    /// Connects to systemd and subscribes to its signals.
    pub(super) async fn connect(host: &Host) -> Result<Self, SystemdError> {
        let connection = with_timeout(Builder::address(host.bus().as_str()).build()).await?;
        let manager = Self { connection };
        with_timeout(manager.call("Subscribe", &())).await?;
        Ok(manager)
    }

    pub(super) fn is_connected(&self) -> bool {
        !self.connection.is_closed()
    }

    async fn call<B>(&self, method: &str, body: &B) -> Result<Message, zbus::Error>
    where
        B: serde::Serialize + zbus::DynamicType,
    {
        self.connection.call_method(Some(SYSTEMD), MANAGER_PATH, Some(MANAGER), method, body).await
    }

    /// Makes systemd reload its unit files.
    pub(super) async fn daemon_reload(&self) -> Result<(), SystemdError> {
        self.call("Reload", &()).await?;
        Ok(())
    }

    /// Makes systemd load a unit.
    pub(super) async fn load(&self, name: &str) -> Result<Unit, SystemdError> {
        let found = with_timeout(self.call("LoadUnit", &name)).await?;
        let path: OwnedObjectPath = found.body().deserialize()?;
        let mut unit = Unit { path, id: name.to_owned(), load_state: String::new() };
        unit.id = self.property(&unit, UNIT, "Id").await?;
        unit.load_state = self.property(&unit, UNIT, "LoadState").await?;
        Ok(unit)
    }

    pub(super) async fn property<T>(
        &self,
        unit: &Unit,
        interface: &str,
        name: &str,
    ) -> Result<T, SystemdError>
    where
        T: TryFrom<OwnedVariant, Error = zbus::Error>,
    {
        let question = (interface, name);
        let answer = self.connection.call_method(
            Some(SYSTEMD),
            unit.path.as_ref(),
            Some(PROPERTIES),
            "Get",
            &question,
        );
        let answer = with_timeout(answer).await?;
        let value: OwnedVariant = answer.body().deserialize()?;
        Ok(T::try_from(value)?)
    }

    /// Returns the current state of a unit.
    pub(super) async fn state(&self, unit: &Unit) -> Result<State, SystemdError> {
        // Read the job first. If the job has finished, the state that is read next includes its
        // effect.
        let (job, _path): (u32, OwnedObjectPath) = self.property(unit, UNIT, "Job").await?;
        let active = self.property(unit, UNIT, "ActiveState").await?;
        Ok(State { active, has_job: job != 0 })
    }

    /// Starts watching a unit for changes.
    pub(super) async fn watch<'a>(&'a self, unit: &'a Unit) -> Result<Watch<'a>, SystemdError> {
        // Match only this unit's signals, because unread signals stall the connection.
        let jobs = MatchRule::builder()
            .msg_type(Type::Signal)
            .path(MANAGER_PATH)
            .interface(MANAGER)
            .member("JobRemoved")
            .arg(2, unit.id.as_str())
            .build()?;
        let changes = MatchRule::builder()
            .msg_type(Type::Signal)
            .path(unit.path.as_ref())
            .interface(PROPERTIES)
            .member("PropertiesChanged")
            .arg(0, UNIT)
            .build()?;
        let jobs =
            with_timeout(MessageStream::for_match_rule(jobs, &self.connection, None)).await?;
        let changes =
            with_timeout(MessageStream::for_match_rule(changes, &self.connection, None)).await?;
        let signals = Box::pin(jobs.merge(changes));
        Ok(Watch { manager: self, unit, signals, job: None, result: None })
    }
}

type Signals = dyn Stream<Item = Result<Message, zbus::Error>> + Send;

/// A subscription to the state changes and job results of one unit.
pub(super) struct Watch<'a> {
    manager: &'a Manager,
    unit: &'a Unit,
    signals: std::pin::Pin<Box<Signals>>,
    job: Option<OwnedObjectPath>,
    /// The result of the job, such as `done`, `failed`, `dependency`, `timeout` or `canceled`.
    pub(super) result: Option<String>,
}

impl Watch<'_> {
    /// Submits a job. `method` is `StartUnit`, `StopUnit` or `ReloadUnit`.
    pub(super) async fn submit_job(&mut self, method: &str) -> Result<(), SystemdError> {
        let answer = self.manager.call(method, &(self.unit.id.as_str(), "replace")).await?;
        self.job = Some(answer.body().deserialize()?);
        Ok(())
    }

    /// Waits until the unit's state satisfies `is_wanted`. A D-Bus signal only triggers a new query
    /// of the state. Its content is not trusted, because any bus client can send signals.
    pub(super) async fn until(
        &mut self,
        is_wanted: fn(&State) -> bool,
    ) -> Result<State, SystemdError> {
        loop {
            let state = self.manager.state(self.unit).await?;
            if is_wanted(&state) {
                self.receive_signals(Duration::ZERO).await?;
                return Ok(state);
            }
            self.receive_signals(POLL_INTERVAL).await?;
        }
    }

    /// Waits up to `max_wait` for a signal, then processes all queued signals.
    async fn receive_signals(&mut self, mut max_wait: Duration) -> Result<(), SystemdError> {
        while let Ok(signal) = tokio::time::timeout(max_wait, self.signals.next()).await {
            let Some(signal) = signal else {
                return Err(SystemdError::Unreachable("the connection was closed".to_owned()));
            };
            let removed = signal?.body();
            if let Ok((_, job, _, result)) =
                removed.deserialize::<(u32, OwnedObjectPath, String, String)>()
                && self.job.as_ref() == Some(&job)
            {
                self.result = Some(result);
            }
            max_wait = Duration::ZERO;
        }
        Ok(())
    }
}
