//! The on-disk format of sbd.
//!
//! Sector 0 is the header. Slot N stores its node name in sector 1 + 2N and its mailbox in sector 2 +
//! 2N.

use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// The number of slots on a disk. Each node uses one slot.
pub const SLOTS: u8 = 255;

/// The maximum length of a node name in bytes. Longer names are truncated.
pub const NAME_MAX: usize = 63;

/// The default watchdog timeout in seconds. The watchdog of s390x, diag288, accepts no less than 15.
pub const WATCHDOG_TIMEOUT: u32 = if cfg!(target_arch = "s390x") { 15 } else { 5 };

/// The time that a host may spend flushing its data before it fences itself.
const FLUSH_SECONDS: u32 = 1;

const MAGIC: [u8; 8] = *b"SBD_SBD_";
const VERSION: u8 = 2;
const MINOR_VERSION: u8 = 1;

/// The timeouts in a disk header, in seconds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Timeouts {
    /// The time after which a node that cannot read its mailbox fences itself.
    pub watchdog: u32,
    /// The time to wait after claiming a slot, to detect another node that claims the same slot.
    pub allocate: u32,
    /// The interval between two reads of the mailbox.
    pub interval: u32,
    /// The time after which a node is assumed to have acted on a message in its mailbox.
    pub msgwait: u32,
}

impl Default for Timeouts {
    fn default() -> Self {
        Self { watchdog: WATCHDOG_TIMEOUT, allocate: 2, interval: 1, msgwait: 2 * WATCHDOG_TIMEOUT }
    }
}

impl Timeouts {
    /// Returns the timeouts for a new disk. `msgwait` defaults to twice the watchdog timeout, and
    /// to at least twice [`WATCHDOG_TIMEOUT`].
    pub fn of_options(options: TimeoutOptions) -> Self {
        let usual = Self::default();
        let watchdog = options.watchdog.unwrap_or(usual.watchdog);
        let needed = watchdog.saturating_mul(2).max(usual.msgwait);
        Self {
            watchdog,
            allocate: options.allocate.unwrap_or(usual.allocate),
            interval: options.interval.unwrap_or(usual.interval),
            msgwait: options.msgwait.unwrap_or(needed),
        }
    }

    /// Returns an error message if these timeouts are inconsistent.
    pub fn fault(self) -> Option<String> {
        let Self { watchdog, interval, msgwait, .. } = self;
        if msgwait / 2 < watchdog {
            return Some(format!(
                "msgwait ({msgwait} s) must be at least twice the watchdog timeout ({watchdog} s); \
                 otherwise a node that cannot read the disk may still run when it counts as fenced"
            ));
        }
        (interval >= watchdog.div_ceil(2)).then(|| {
            format!(
                "loop ({interval} s) must be less than half of the watchdog timeout ({watchdog} \
                 s); otherwise one late read of the disk resets the node"
            )
        })
    }

    /// Returns the timeouts that a node actually uses, or `None` if it cannot fence itself within
    /// `msgwait`.
    ///
    /// The other nodes wait only for `msgwait`. If the timeouts are [inconsistent](Self::fault),
    /// the watchdog timeout is therefore shortened.
    pub fn safe(self) -> Option<Self> {
        let watchdog = self.watchdog.min(self.msgwait / 2);
        let is_over = watchdog + FLUSH_SECONDS;
        (watchdog > 0 && is_over < self.msgwait).then_some(Self { watchdog, ..self })
    }

    /// Returns the interval between two reads of the mailbox, shortened if necessary so that
    /// several reads fit into the watchdog timeout.
    pub fn pause(self) -> Duration {
        let wanted = Duration::from_secs(self.interval.max(1).into());
        if self.interval < self.watchdog.div_ceil(2) {
            return wanted;
        }
        wanted.min(Duration::from_secs(self.watchdog.into()) / 4)
    }
}

/// The timeouts that the user specified for a new disk, in seconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TimeoutOptions {
    pub watchdog: Option<u32>,
    pub allocate: Option<u32>,
    pub interval: Option<u32>,
    pub msgwait: Option<u32>,
}

/// The header in sector 0 of an sbd disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Header {
    pub minor_version: u8,
    pub slots: u8,
    pub sector_size: u32,
    pub timeouts: Timeouts,
    pub uuid: [u8; 16],
}

impl Header {
    /// Creates the header for a new disk.
    pub fn new(sector_size: u32, timeouts: Timeouts, uuid: [u8; 16]) -> Self {
        Self { minor_version: MINOR_VERSION, slots: SLOTS, sector_size, timeouts, uuid }
    }

    /// Encodes the header, without the zero padding of the sector.
    pub fn encode(&self) -> Vec<u8> {
        let Timeouts { watchdog, allocate, interval, msgwait } = self.timeouts;
        let mut bytes = MAGIC.to_vec();
        bytes.extend([VERSION, self.slots, 0, 0]);
        for number in [self.sector_size, watchdog, allocate, interval, msgwait] {
            bytes.extend(number.to_be_bytes());
        }
        bytes.push(self.minor_version);
        bytes.extend(self.uuid);
        bytes
    }

    /// Decodes a sector. Returns `None` if it is not an sbd header of a supported version.
    pub fn decode(sector: &[u8]) -> Option<Self> {
        let is_ours = sector.starts_with(&MAGIC) && sector.get(8) == Some(&VERSION);
        if !is_ours {
            return None;
        }
        let number = |at: usize| {
            let bytes = sector.get(at..at + 4)?;
            Some(u32::from_be_bytes(bytes.try_into().ok()?))
        };
        Some(Self {
            slots: *sector.get(9)?,
            sector_size: number(12)?,
            timeouts: Timeouts {
                watchdog: number(16)?,
                allocate: number(20)?,
                interval: number(24)?,
                msgwait: number(28)?,
            },
            minor_version: *sector.get(32)?,
            uuid: sector.get(33..49)?.try_into().ok()?,
        })
    }

    /// Returns the disk's UUID in hyphenated form.
    pub fn uuid_text(&self) -> String {
        let hex: String = self.uuid.iter().map(|byte| format!("{byte:02x}")).collect();
        let parts = [0..8, 8..12, 12..16, 16..20, 20..32].map(|part| hex[part].to_owned());
        parts.join("-")
    }
}

/// A message that can be written to a node's mailbox.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Message {
    Clear,
    Test,
    Reset,
    Off,
    Exit,
    Crashdump,
}

impl Message {
    const ALL: [(Self, &'static str); 6] = [
        (Self::Clear, "clear"),
        (Self::Test, "test"),
        (Self::Reset, "reset"),
        (Self::Off, "off"),
        (Self::Exit, "exit"),
        (Self::Crashdump, "crashdump"),
    ];

    /// Returns `true` if this message fences the node that receives it.
    pub fn ends_node(self) -> bool {
        matches!(self, Self::Reset | Self::Off | Self::Crashdump)
    }

    fn code(self) -> u8 {
        match self {
            Self::Clear => 0,
            Self::Test => 1,
            Self::Reset => 2,
            Self::Off => 3,
            Self::Exit => 4,
            Self::Crashdump => 5,
        }
    }
}

impl fmt::Display for Message {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let word = Self::ALL.iter().find(|(message, _)| message == self).map_or("", |(_, w)| w);
        f.pad(word)
    }
}

/// The error returned for a word that is not the name of a [`Message`].
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("unknown message '{0}'; use test, reset, off, crashdump, exit or clear")]
pub struct UnknownMessage(String);

impl FromStr for Message {
    type Err = UnknownMessage;

    fn from_str(word: &str) -> Result<Self, Self::Err> {
        let found = Self::ALL.iter().find(|(_, known)| *known == word);
        found.map(|(message, _)| *message).ok_or_else(|| UnknownMessage(word.to_owned()))
    }
}

/// Returns the number of the sector that holds the node name of `slot`.
pub fn node_sector(slot: u8) -> u64 {
    1 + 2 * u64::from(slot)
}

/// Returns the number of the sector that holds the mailbox of `slot`.
pub fn mailbox_sector(slot: u8) -> u64 {
    2 + 2 * u64::from(slot)
}

/// Truncates a node name to the length that is stored on disk.
pub fn truncate_name(name: &str) -> &[u8] {
    let bytes = name.as_bytes();
    &bytes[..bytes.len().min(NAME_MAX)]
}

/// Encodes the node name sector of a slot, without the zero padding.
pub fn encode_node(name: &str) -> Vec<u8> {
    [&[1], truncate_name(name)].concat()
}

/// Decodes the node name of a slot. Returns `None` if the slot is free.
pub fn decode_node(sector: &[u8]) -> Option<String> {
    (sector.first() == Some(&1)).then(|| name_in(sector))
}

/// The contents of a mailbox.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Mail {
    /// The message, or its raw code if the code is unknown.
    pub message: Result<Message, u8>,
    pub sender: String,
}

impl Mail {
    /// Returns `true` if this is a test message or the acknowledgement of one.
    ///
    /// The acknowledgement is `Clear` without a sender. A node that clears its mailbox at startup
    /// writes its own name as the sender.
    pub fn is_test_or_ack(&self) -> bool {
        match self.message {
            Ok(Message::Test) => true,
            Ok(Message::Clear) => self.sender.is_empty(),
            _ => false,
        }
    }
}

/// Encodes a mailbox sector, without the zero padding.
pub fn encode_mail(message: Message, sender: &str) -> Vec<u8> {
    [&[message.code()], truncate_name(sender)].concat()
}

/// Decodes a mailbox sector.
pub fn decode_mail(sector: &[u8]) -> Mail {
    let code = sector.first().copied().unwrap_or(0);
    let known = Message::ALL.iter().find(|(message, _)| message.code() == code);
    Mail { message: known.map(|(message, _)| *message).ok_or(code), sender: name_in(sector) }
}

fn name_in(sector: &[u8]) -> String {
    let name = sector.iter().skip(1).take(NAME_MAX).take_while(|byte| **byte != 0);
    String::from_utf8_lossy(&name.copied().collect::<Vec<u8>>()).into_owned()
}

#[cfg(test)]
mod tests {
    use super::{
        Header, Mail, Message, TimeoutOptions, Timeouts, decode_mail, decode_node, encode_mail,
        encode_node, mailbox_sector, node_sector,
    };

    /// The first bytes that sbd 1.5.2 wrote to a disk with sectors of 512 bytes.
    const WRITTEN: &str = "5342445f5342445f02ff00000000020000000005000000020000000\
                           10000000a01d678c0aa69c54baeadbc80c67e802e7d";

    fn bytes(hex: &str) -> Vec<u8> {
        let digits: Vec<u8> =
            hex.chars().filter_map(|c| c.to_digit(16)).filter_map(|d| d.try_into().ok()).collect();
        digits.chunks(2).map(|pair| pair[0] * 16 + pair[1]).collect()
    }

    #[test]
    fn a_header_has_the_bytes_that_sbd_writes() {
        let mut sector = bytes(WRITTEN);
        assert_eq!(sector.len(), 49);
        sector.resize(512, 0);
        let header = Header::decode(&sector).expect("a header");
        assert_eq!(header.uuid_text(), "d678c0aa-69c5-4bae-adbc-80c67e802e7d");
        assert_eq!((header.sector_size, header.slots), (512, 255));
        assert_eq!(header.timeouts, Timeouts::default());
        assert_eq!(Header::new(512, Timeouts::default(), header.uuid).encode(), bytes(WRITTEN));
    }

    #[test]
    fn another_version_and_short_sectors_are_no_header() {
        let mut other = bytes(WRITTEN);
        for length in 0..other.len() {
            assert_eq!(Header::decode(&other[..length]), None, "{length}");
        }
        other[8] = 3;
        assert_eq!(Header::decode(&other), None);
    }

    #[test]
    fn the_times_of_a_new_disk_fit_together() {
        let times = |watchdog, interval, msgwait| {
            Timeouts::of_options(TimeoutOptions { watchdog, interval, msgwait, allocate: None })
        };
        assert_eq!(times(None, None, None), Timeouts::default());
        assert_eq!(times(Some(20), None, None).msgwait, 40);
        assert_eq!(times(Some(3), None, None).msgwait, 10);
        for (times, word) in [
            (times(Some(20), None, Some(39)), "msgwait (39 s)"),
            (times(None, None, Some(5)), "msgwait (5 s)"),
            (times(Some(10), Some(5), None), "loop (5 s)"),
            (times(Some(2), None, None), "loop (1 s)"),
            (times(Some(u32::MAX), None, None), "msgwait"),
        ] {
            let fault = times.fault();
            assert!(fault.as_ref().is_some_and(|text| text.starts_with(word)), "{fault:?}");
        }
        assert_eq!(times(Some(20), Some(9), Some(40)).fault(), None);
        assert_eq!(times(Some(3), None, None).fault(), None);
    }

    #[test]
    fn a_node_ends_in_time_whatever_times_its_disk_has() {
        let safe = |watchdog, interval, msgwait| {
            let timeouts = Timeouts { watchdog, interval, msgwait, allocate: 2 };
            timeouts.safe().map(|safe| (safe.watchdog, safe.pause().as_millis()))
        };
        assert_eq!(safe(5, 1, 10), Some((5, 1_000)));
        // Debian's `sbd -1 20 create` writes these timeouts.
        assert_eq!(safe(20, 1, 10), Some((5, 1_000)));
        assert_eq!(safe(20, 15, 10), Some((5, 1_250)));
        assert_eq!(safe(5, 1, 5), Some((2, 500)));
        assert_eq!(safe(1, 1, 10), Some((1, 250)));
        assert_eq!(safe(5, 1, 2), None);
    }

    #[test]
    fn slots_have_two_sectors_each() {
        assert_eq!((node_sector(0), mailbox_sector(0)), (1, 2));
        assert_eq!((node_sector(254), mailbox_sector(254)), (509, 510));
    }

    #[test]
    fn names_are_cut_to_63_bytes() {
        let long = "x".repeat(80);
        assert_eq!(encode_node(&long).len(), 64);
        assert_eq!(decode_node(&encode_node(&long)), Some("x".repeat(63)));
        assert_eq!(decode_node(&[0; 512]), None);
    }

    #[test]
    fn an_unknown_message_code_is_preserved() {
        assert_eq!(encode_mail(Message::Reset, "node1"), b"\x02node1");
        let mail = |message, sender: &str| Mail { message, sender: sender.to_owned() };
        assert_eq!(decode_mail(b"\x05node1\0rest"), mail(Ok(Message::Crashdump), "node1"));
        assert_eq!(decode_mail(b"\x09"), mail(Err(9), ""));
        assert_eq!(decode_mail(&[]), mail(Ok(Message::Clear), ""));
    }
}
