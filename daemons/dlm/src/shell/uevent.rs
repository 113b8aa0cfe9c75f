//! The kernel's announcements of lockspaces (uevents).

use std::ffi::{OsStr, OsString};
use std::fs;
use std::io::{self, IoSliceMut};
use std::os::fd::{AsFd, AsRawFd as _, BorrowedFd, OwnedFd};
use std::os::unix::ffi::{OsStrExt as _, OsStringExt as _};

use nix::errno::Errno;
use nix::libc::{BPF_ABS, BPF_JEQ, BPF_JMP, BPF_K, BPF_LD, BPF_RET, BPF_W};
use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    AddressFamily, MsgFlags, NetlinkAddr, SockFlag, SockProtocol, SockType, bind, recv, recvmsg,
    setsockopt, socket, sockopt,
};
use socket2::{SockFilter, SockRef};

use model::Paths;

use super::error::cannot;
use crate::core::Departure;

/// The netlink group of the kernel's own uevents.
const KERNEL_GROUP: u32 = 1;
const RECEIVE_BUFFER_SIZE: usize = 4 << 20;
/// Twice the kernel's limit for the fields of one uevent.
const MESSAGE_SIZE: usize = 4096;

/// The change that a uevent announces.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Action {
    Online,
    Offline(Departure),
    Remove,
}

/// The first message in the socket.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Uevent {
    Lockspace(Action, OsString),
    /// The message is about something else, or is not from the kernel.
    Other,
}

/// The result of looking into the socket.
#[derive(Debug)]
pub(super) enum Peeked {
    Empty,
    /// The kernel has dropped messages.
    Overflow,
    /// The message stays in the socket until [`Uevents::consume`].
    Message(Uevent),
}

/// A socket for uevents. The keeper shares it with each worker.
#[derive(Debug)]
pub(super) struct Uevents(pub(super) OwnedFd);

impl Uevents {
    pub(super) fn open() -> io::Result<Self> {
        let opened = (|| {
            let (flags, protocol) = (SockFlag::SOCK_CLOEXEC, SockProtocol::NetlinkKObjectUEvent);
            let socket = socket(AddressFamily::Netlink, SockType::Datagram, flags, protocol)?;
            // Both only make an overflow less likely.
            let _unfiltered = SockRef::from(&socket).attach_filter(&filter());
            let _default_size = setsockopt(&socket, sockopt::RcvBufForce, &RECEIVE_BUFFER_SIZE);
            bind(socket.as_raw_fd(), &NetlinkAddr::new(0, KERNEL_GROUP))?;
            Ok::<_, Errno>(Self(socket))
        })();
        opened.map_err(cannot("listen for uevents"))
    }

    pub(super) fn peek(&self) -> io::Result<Peeked> {
        let mut bytes = [0; MESSAGE_SIZE];
        let mut buffers = [IoSliceMut::new(&mut bytes)];
        let flags = MsgFlags::MSG_PEEK | MsgFlags::MSG_DONTWAIT;
        let received = recvmsg::<NetlinkAddr>(self.0.as_raw_fd(), &mut buffers, None, flags);
        match received.map(|message| (message.bytes, message.address.map(|from| from.pid()))) {
            Ok((length, Some(0))) => Ok(Peeked::Message(parse(&bytes[..length]))),
            Ok(_) => Ok(Peeked::Message(Uevent::Other)),
            Err(Errno::EAGAIN) => Ok(Peeked::Empty),
            Err(Errno::ENOBUFS) => Ok(Peeked::Overflow),
            Err(errno) => Err(cannot("read a uevent")(errno)),
        }
    }

    pub(super) fn is_empty(&self) -> io::Result<bool> {
        let mut polled = [PollFd::new(self.as_fd(), PollFlags::POLLIN)];
        Ok(poll(&mut polled, PollTimeout::ZERO).map_err(cannot("look for uevents"))? == 0)
    }

    /// Removes the first message. Returns `true` if the kernel has dropped messages meanwhile.
    pub(super) fn consume(&self) -> io::Result<bool> {
        let mut has_overflowed = false;
        loop {
            match recv(self.0.as_raw_fd(), &mut [0], MsgFlags::MSG_DONTWAIT) {
                Ok(_) => return Ok(has_overflowed),
                Err(Errno::ENOBUFS) => has_overflowed = true,
                Err(errno) => return Err(cannot("read a uevent")(errno)),
            }
        }
    }
}

impl AsFd for Uevents {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }
}

/// Returns a program that accepts only messages with `dlm/` at the place that it has in
/// `online@/kernel/dlm/`, `remove@/kernel/dlm/` or `offline@/kernel/dlm/`.
fn filter() -> [SockFilter; 6] {
    let step = |code: u32, if_equal, value| {
        SockFilter::new(u16::try_from(code).unwrap_or_default(), if_equal, 0, value)
    };
    let load = |offset| step(BPF_LD | BPF_W | BPF_ABS, 0, offset);
    let skip_if_dlm = |count| step(BPF_JMP | BPF_JEQ | BPF_K, count, u32::from_be_bytes(*b"dlm/"));
    let keep = |length| step(BPF_RET | BPF_K, 0, length);
    [load(15), skip_if_dlm(3), load(16), skip_if_dlm(1), keep(0), keep(u32::MAX)]
}

fn parse(message: &[u8]) -> Uevent {
    let field = |key: &str| {
        message.split(|byte| *byte == 0).skip(1).find_map(|one| one.strip_prefix(key.as_bytes()))
    };
    let departure = match field("RELEASE_RECOVER=") {
        None => Departure::Unspecified,
        Some(b"0") => Departure::Orderly,
        Some(_) => Departure::Withdrawal,
    };
    let action = match field("ACTION=") {
        Some(b"online") => Action::Online,
        Some(b"offline") => Action::Offline(departure),
        Some(b"remove") => Action::Remove,
        _ => return Uevent::Other,
    };
    match (field("SUBSYSTEM="), field("LOCKSPACE=")) {
        (Some(b"dlm"), Some(name)) => Uevent::Lockspace(action, OsStr::from_bytes(name).into()),
        _ => Uevent::Other,
    }
}

/// Returns the name of a lockspace's directory in sysfs.
pub(super) fn directory_name(lockspace: &OsStr) -> OsString {
    let bytes = lockspace.as_bytes().iter().map(|byte| if *byte == b'/' { b'!' } else { *byte });
    OsString::from_vec(bytes.collect())
}

/// Returns the number of threads that wait in the kernel for the response to a lockspace's uevent.
pub(super) fn waiting_threads(paths: &Paths) -> usize {
    let entries = |directory| fs::read_dir(directory).into_iter().flatten().flatten();
    let threads = entries(paths.at("/proc")).flat_map(|one| entries(one.path().join("task")));
    let places = threads.filter_map(|thread| fs::read(thread.path().join("wchan")).ok());
    places.filter(|place| place.starts_with(b"do_uevent")).count()
}

#[cfg(test)]
mod tests {
    use std::os::unix::net::UnixDatagram;

    use super::*;

    fn message(action: &str, subsystem: &str, name: &[u8]) -> Vec<u8> {
        let head = format!(
            "{action}@/kernel/{subsystem}/x\0ACTION={action}\0DEVPATH=/kernel/{subsystem}/x\0\
             SUBSYSTEM={subsystem}\0LOCKSPACE="
        );
        [head.as_bytes(), name, b"\0SEQNUM=7\0"].concat()
    }

    #[test]
    fn the_name_of_a_lockspace_can_be_any_bytes() {
        for name in [&b"data"[..], b"ACTION=offline", b"a\nb=\xff/"] {
            let expected = Uevent::Lockspace(Action::Online, OsStr::from_bytes(name).into());
            assert_eq!(parse(&message("online", "dlm", name)), expected);
        }
        assert_eq!(directory_name("a/b".as_ref()), "a!b");
    }

    #[test]
    fn a_leave_says_whether_its_journal_needs_a_replay() {
        for (field, departure) in [
            ("", Departure::Unspecified),
            ("RELEASE_RECOVER=0\0", Departure::Orderly),
            ("RELEASE_RECOVER=1\0", Departure::Withdrawal),
        ] {
            let bytes = [message("offline", "dlm", b"a"), field.as_bytes().to_vec()].concat();
            assert_eq!(parse(&bytes), Uevent::Lockspace(Action::Offline(departure), "a".into()));
        }
    }

    #[test]
    fn other_messages_are_ignored() {
        let others = [message("add", "dlm", b"a"), message("online", "gfs2", b"a"), vec![]];
        assert!(others.iter().all(|other| parse(other) == Uevent::Other));
    }

    #[test]
    fn the_filter_passes_the_uevents_of_lockspaces_only() {
        let (sender, receiver) = UnixDatagram::pair().unwrap();
        SockRef::from(&receiver).attach_filter(&filter()).unwrap();
        for action in ["online", "offline", "remove"] {
            sender.send(&message(action, "slab", b"a")).unwrap();
            sender.send(&message(action, "dlm", b"a")).unwrap();
        }
        receiver.set_nonblocking(true).unwrap();
        let mut bytes = [0; MESSAGE_SIZE];
        let next = || receiver.recv(&mut bytes).ok().map(|length| parse(&bytes[..length]));
        let expected = [Action::Online, Action::Offline(Departure::Unspecified), Action::Remove];
        let expected = expected.map(|action| Uevent::Lockspace(action, "a".into()));
        assert_eq!(std::iter::from_fn(next).collect::<Vec<_>>(), expected);
    }
}
