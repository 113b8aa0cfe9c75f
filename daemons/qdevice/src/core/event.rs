//! The inputs and outputs of the client.

use model::quorum_device::{
    DeviceAnswer, DeviceFailure, DeviceQuestion, DeviceVote, FailedHeuristic,
};

use super::message::{ClientMessage, ServerMessage};
use super::settings::Settings;

/// An input of the client.
#[derive(Clone, Debug, PartialEq, Eq)]
#[allow(clippy::large_enum_variant, reason = "passed by value once, never kept")]
pub enum Event {
    /// The settings were loaded. `None` means that there is no device, or that the node stops.
    Configure(Option<Settings>),
    /// Membership asks for the vote on a view.
    Question(DeviceQuestion),
    /// This node has stopped its heartbeats (`true`), or resumes them. While they are stopped, the
    /// client has no connection: the server would wait for this node's view, or even vote for it.
    Suspend(bool),
    /// [`Effect::Connect`] succeeded.
    Connected,
    /// [`Effect::StartTls`] succeeded.
    Secured,
    Received(ServerMessage),
    /// The connection or the attempt to make it has ended.
    Failed(DeviceFailure),
    /// [`Effect::RunHeuristics`] has finished. The heuristics pass if `failed` is empty.
    Heuristics {
        run: u64,
        failed: Vec<FailedHeuristic>,
    },
    /// The time of [`super::Client::deadline`] has come.
    Tick,
}

/// An output of the client. Effects must be applied in order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Effect {
    /// Opens a TCP connection to the device.
    Connect,
    /// Performs the TLS handshake after the messages sent so far.
    StartTls {
        client_certificate_required: bool,
    },
    Send(ClientMessage),
    /// Closes the connection or ends the attempt. No event of that connection may follow.
    Close,
    /// Runs all commands of the heuristics. A run that is still in progress is obsolete.
    RunHeuristics {
        run: u64,
        timeout_ms: u64,
    },
    /// Gives membership the device's vote.
    Answer(DeviceAnswer),
    Notify(Notice),
}

/// A change for the log and the event history. Retries with the same result give no notice.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Notice {
    Connected,
    /// A working connection has ended.
    Lost(DeviceFailure),
    /// An attempt to connect has failed.
    Failed(DeviceFailure),
    /// The device has granted or denied its vote.
    Vote(DeviceVote),
    /// The result of the heuristics has changed. They pass if the list is empty.
    Heuristics(Vec<FailedHeuristic>),
}
