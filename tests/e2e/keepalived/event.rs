//! The events, such as a failed check or a lost link, that are applied to every test case in the
//! comparison with keepalived.

/// An event that is applied both to the two hosts that run keepalived and to the two that run
/// Systole. It affects node 1 unless the variant specifies a node.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Event {
    Import,
    /// The check scripts of the given node begin to fail, and the files that keepalived tracks
    /// there change from 0 to 1 or -1.
    Fail(usize),
    Recover(usize),
    /// A link loses its carrier. Link 0 carries the cluster traffic and, in most test cases, the
    /// VRRP advertisements.
    LinkDown(usize),
    LinkUp(usize),
    Stop,
    Start,
    PowerOff,
    PowerOn,
}

impl Event {
    pub(super) const SEQUENCE: [Self; 13] = [
        Self::Import,
        Self::Fail(0),
        Self::Fail(1),
        Self::Recover(0),
        Self::Recover(1),
        Self::LinkDown(1),
        Self::LinkUp(1),
        Self::Stop,
        Self::Start,
        Self::PowerOff,
        Self::PowerOn,
        Self::LinkDown(0),
        Self::LinkUp(0),
    ];

    /// Returns the event's name, as used in `rows.txt` and in failure messages.
    pub(super) fn name(self) -> String {
        match self {
            Self::Import => "import".to_owned(),
            Self::Fail(node) => format!("fail-{}", node + 1),
            Self::Recover(node) => format!("recover-{}", node + 1),
            Self::LinkDown(link) => format!("eth{link}-down"),
            Self::LinkUp(link) => format!("eth{link}-up"),
            Self::Stop => "stop".to_owned(),
            Self::Start => "start".to_owned(),
            Self::PowerOff => "power-off".to_owned(),
            Self::PowerOn => "power-on".to_owned(),
        }
    }

    /// Returns `true` if the event starts keepalived on `node` (0 or 1).
    pub(super) fn starts(self, node: usize) -> bool {
        self == Self::Import || (node == 0 && matches!(self, Self::Start | Self::PowerOn))
    }
}
