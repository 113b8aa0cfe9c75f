//! Tells mdadm and ocfs2-tools the cluster's name, which they request through corosync's libcmap.
//!
//! The library connects to a stream socket, and learns there the names of a shared file and of two
//! datagram sockets. Requests and responses are datagrams with numbers in the host's byte order.

use std::fs;
use std::io::{self, IoSliceMut, Read as _, Write as _};
use std::os::fd::{AsFd as _, AsRawFd as _};
use std::os::linux::net::SocketAddrExt as _;
use std::os::unix::ffi::OsStrExt as _;
use std::os::unix::net::{SocketAddr, UnixDatagram, UnixListener, UnixStream};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::Duration;

use nix::poll::{PollFd, PollFlags, PollTimeout, poll};
use nix::sys::socket::{
    ControlMessageOwned, MsgFlags, UnixAddr, UnixCredentials, getsockopt, recvmsg, sendto,
    setsockopt, sockopt,
};

use model::Paths;

use super::kernel::Kernel;
use super::process::sleep;

const SERVICE: &str = "cmap";
const CLUSTER_NAME_KEY: &[u8] = b"totem.cluster_name";

/// The library pads each abstract name with zeros to this length.
const NAME_SIZE: usize = 107;
const HANDSHAKE_TIMEOUT: Duration = Duration::from_secs(10);
const ACCEPT_RETRY: Duration = Duration::from_secs(1);

/// The size of the first request, of the header of a response, and of the shared file.
const HEADER_SIZE: usize = 24;
const WELCOME_SIZE: usize = 12_328;
const REQUEST_SIZE_MAX: usize = 4096;

const GET: i32 = 2;
const SET_CURRENT_MAP: i32 = 9;
const SET_CURRENT_MAP_RESPONSE: i32 = 10;
const TYPE_STRING: i32 = 11;

const OK: i32 = 1;
const INVALID_PARAMETER: i32 = 7;
const NO_SUCH_KEY: i32 = 12;
const NOT_SUPPORTED: i32 = 19;

/// Serves clients on other threads until the process ends.
pub(super) fn start(paths: &Paths) -> io::Result<()> {
    let listener = UnixListener::bind_addr(&address(SERVICE)?)?;
    let paths = paths.clone();
    let _missing = fs::remove_dir_all(directory(&paths));
    let accept = move || {
        loop {
            let Ok((stream, _)) = listener.accept() else {
                sleep(ACCEPT_RETRY);
                continue;
            };
            if getsockopt(&stream, sockopt::PeerCredentials).is_ok_and(|peer| peer.uid() == 0) {
                let paths = paths.clone();
                let _turned_away = thread::Builder::new().spawn(move || serve(&paths, stream));
            }
        }
    };
    thread::Builder::new().name("cmap".into()).spawn(accept).map(drop)
}

fn directory(paths: &Paths) -> PathBuf {
    paths.dlm_dir().join("cmap")
}

fn address(name: &str) -> io::Result<SocketAddr> {
    SocketAddr::from_abstract_name(format!("{name:\0<NAME_SIZE$}"))
}

fn serve(paths: &Paths, stream: UnixStream) {
    let served = exec::random_id().and_then(|id| {
        let base = format!("systole-cmap-{id:032x}");
        let own = directory(paths).join(&base);
        let served = converse(stream, &base, &own, &Kernel::new(paths));
        let _removed_by_client = fs::remove_dir_all(own);
        served
    });
    if let Err(error) = served {
        tracing::debug!("a request for the cluster's name failed: {error}");
    }
}

fn converse(mut stream: UnixStream, base: &str, own: &Path, kernel: &Kernel) -> io::Result<()> {
    stream.set_read_timeout(Some(HANDSHAKE_TIMEOUT))?;
    stream.set_write_timeout(Some(HANDSHAKE_TIMEOUT))?;
    let mut hello = [0; HEADER_SIZE];
    stream.read_exact(&mut hello)?;
    let shared = own.join("control");
    fs::create_dir_all(own)?;
    fs::write(&shared, [0; HEADER_SIZE])?;
    let requests = UnixDatagram::bind_addr(&address(&format!("{base}-request"))?)?;
    let _events = UnixDatagram::bind_addr(&address(&format!("{base}-event-tx"))?)?;
    setsockopt(&requests, sockopt::PassCred, &true)?;
    let mut welcome = header(-1, 0, WELCOME_SIZE);
    put(&mut welcome, 28, &hello[16..20]);
    put(&mut welcome, 40, shared.as_os_str().as_bytes());
    put(&mut welcome, 4136, base.as_bytes());
    stream.write_all(&welcome)?;
    loop {
        let mut polled =
            [stream.as_fd(), requests.as_fd()].map(|fd| PollFd::new(fd, PollFlags::POLLIN));
        poll(&mut polled, PollTimeout::NONE)?;
        // The client sends nothing more on the stream, so it has closed it.
        if polled[0].any() != Some(false) {
            return Ok(());
        }
        respond(&requests, kernel)?;
    }
}

/// Responds to one datagram if root has sent it.
fn respond(socket: &UnixDatagram, kernel: &Kernel) -> io::Result<()> {
    let mut request = [0; REQUEST_SIZE_MAX];
    let mut buffers = [IoSliceMut::new(&mut request)];
    let mut space = nix::cmsg_space!(UnixCredentials);
    let (fd, flags) = (socket.as_raw_fd(), MsgFlags::MSG_DONTWAIT);
    let message = recvmsg::<UnixAddr>(fd, &mut buffers, Some(&mut space), flags)?;
    let is_root = message.cmsgs().into_iter().flatten().any(
        |content| matches!(content, ControlMessageOwned::ScmCredentials(peer) if peer.uid() == 0),
    );
    if let (true, length, Some(sender)) = (is_root, message.bytes, message.address) {
        let response = response(&request[..length], kernel.cluster_name().as_deref());
        sendto(fd, &response, &sender, flags)?;
    }
    Ok(())
}

fn response(request: &[u8], cluster_name: Option<&str>) -> Vec<u8> {
    match field(request, 0).map(i32::from_ne_bytes) {
        Some(GET) => get(request, cluster_name).unwrap_or_else(|error| header(GET, error, 40)),
        Some(SET_CURRENT_MAP) => header(SET_CURRENT_MAP_RESPONSE, OK, HEADER_SIZE),
        other => header(other.unwrap_or_default(), NOT_SUPPORTED, HEADER_SIZE),
    }
}

fn get(request: &[u8], cluster_name: Option<&str>) -> Result<Vec<u8>, i32> {
    let key_length = field(request, 16).map(u16::from_ne_bytes).ok_or(INVALID_PARAMETER)?;
    let key = request.get(24..24 + usize::from(key_length));
    let room = field(request, 280).map(u64::from_ne_bytes).ok_or(INVALID_PARAMETER)?;
    let name = cluster_name.filter(|_| key == Some(CLUSTER_NAME_KEY)).ok_or(NO_SUCH_KEY)?;
    let value = format!("{name}\0");
    let length = value.len() as u64;
    // A client without a buffer asks for the length only.
    let value = match room {
        0 => "",
        _ if room < length => return Err(INVALID_PARAMETER),
        _ => &value,
    };
    let mut response = header(GET, OK, 40 + value.len());
    put(&mut response, 24, &length.to_ne_bytes());
    put(&mut response, 32, &TYPE_STRING.to_ne_bytes());
    put(&mut response, 40, value.as_bytes());
    Ok(response)
}

/// Returns a response of `size` bytes that are zero after the header.
fn header(id: i32, error: i32, size: usize) -> Vec<u8> {
    let mut bytes = vec![0; size];
    put(&mut bytes, 0, &id.to_ne_bytes());
    put(&mut bytes, 8, &i32::try_from(size).unwrap_or_default().to_ne_bytes());
    put(&mut bytes, 16, &error.to_ne_bytes());
    bytes
}

fn put(bytes: &mut [u8], offset: usize, value: &[u8]) {
    bytes.iter_mut().skip(offset).zip(value).for_each(|(byte, value)| *byte = *value);
}

fn field<const N: usize>(bytes: &[u8], offset: usize) -> Option<[u8; N]> {
    bytes.get(offset..)?.first_chunk().copied()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn request(key: &str, room: u64) -> Vec<u8> {
        let mut request = header(GET, 0, 288);
        put(&mut request, 16, &u16::try_from(key.len()).unwrap().to_ne_bytes());
        put(&mut request, 24, key.as_bytes());
        put(&mut request, 280, &room.to_ne_bytes());
        request
    }

    fn error(response: &[u8]) -> i32 {
        i32::from_ne_bytes(field(response, 16).unwrap())
    }

    #[test]
    fn a_client_gets_the_length_and_then_the_name() {
        for (room, value) in [(0, &b""[..]), (6, b"alpha\0")] {
            let response = response(&request("totem.cluster_name", room), Some("alpha"));
            assert_eq!(error(&response), OK);
            assert_eq!(field(&response, 24).map(u64::from_ne_bytes), Some(6));
            assert_eq!(&response[40..], value);
        }
    }

    #[test]
    fn other_requests_get_an_error() {
        let name = request("totem.cluster_name", 5);
        assert_eq!(error(&response(&name, Some("alpha"))), INVALID_PARAMETER);
        assert_eq!(error(&response(&name, None)), NO_SUCH_KEY);
        assert_eq!(error(&response(&request("totem.token", 0), Some("alpha"))), NO_SUCH_KEY);
        for length in 0..name.len() {
            assert_ne!(error(&response(&name[..length], Some("a"))), OK);
        }
    }
}
