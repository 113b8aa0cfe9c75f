//! Tests of the kernel's files on a directory tree that behaves like configfs.

use std::cell::Cell;
use std::os::unix::ffi::OsStrExt as _;

use super::*;

/// A tree in which a new directory gets its attributes. It fails after `budget` operations.
struct Imitation {
    budget: Cell<usize>,
    has_release_recover: Cell<bool>,
}

impl Imitation {
    fn spend(&self) -> io::Result<()> {
        self.budget.set(self.budget.get().checked_sub(1).ok_or(io::Error::other("killed"))?);
        Ok(())
    }
}

/// Returns the files and the directories that configfs gives a new directory.
fn contents(
    directory: &Path,
) -> (&'static [(&'static str, &'static str)], &'static [&'static str]) {
    match directory.parent().unwrap().file_name().unwrap().to_str().unwrap() {
        "dlm" => (
            &[("cluster_name", ""), ("recover_callbacks", "0"), ("protocol", "0")],
            &["comms", "spaces"],
        ),
        "comms" => (&[("nodeid", "-1"), ("local", "0"), ("addr_list", ""), ("mark", "0")], &[]),
        "spaces" => (&[], &["nodes"]),
        _ => (&[("nodeid", "-1"), ("weight", "1")], &[]),
    }
}

impl Files for Imitation {
    fn make(&self, directory: &Path) -> io::Result<()> {
        self.spend()?;
        fs::create_dir(directory)?;
        let (files, directories) = contents(directory);
        if self.has_release_recover.get() && directory.parent().unwrap().ends_with("nodes") {
            fs::write(directory.join("release_recover"), "0")?;
        }
        files.iter().try_for_each(|(name, text)| fs::write(directory.join(name), text))?;
        directories.iter().try_for_each(|name| fs::create_dir(directory.join(name)))
    }

    fn remove(&self, directory: &Path) -> io::Result<()> {
        self.spend()?;
        contents(directory).1.iter().try_for_each(|name| fs::remove_dir(directory.join(name)))?;
        fs::remove_dir_all(directory)
    }

    fn write(&self, file: &Path, bytes: &[u8]) -> io::Result<()> {
        self.spend()?;
        if !file.ends_with("addr") {
            fs::metadata(file)?;
            return fs::write(file, bytes);
        }
        assert_eq!(bytes.len(), 128);
        let line = match u16::from_ne_bytes([bytes[0], bytes[1]]) {
            2 => format!("AF_INET\t{}\n", IpAddr::from(<[u8; 4]>::try_from(&bytes[4..8]).unwrap())),
            10 => {
                let groups =
                    bytes[8..24].chunks(2).map(|two| format!("{:02x}{:02x}", two[0], two[1]));
                format!("AF_INET6\t{}\n", groups.collect::<Vec<_>>().join(":"))
            }
            family => panic!("family {family}"),
        };
        let list = file.with_file_name("addr_list");
        OpenOptions::new().append(true).open(list)?.write_all(line.as_bytes())
    }
}

fn kernel() -> (tempfile::TempDir, Kernel<Imitation>) {
    let root = tempfile::tempdir().unwrap();
    let paths = Paths::under(Some(root.path().into()));
    fs::create_dir_all(paths.at(CONFIGFS)).unwrap();
    let files = Imitation { budget: Cell::new(usize::MAX), has_release_recover: Cell::new(true) };
    (root, Kernel::with_files(&paths, files))
}

fn set_up(kernel: &Kernel<Imitation>) -> io::Result<()> {
    kernel.prepare()?;
    kernel.set_cluster_name("alpha")?;
    kernel.add_host(NodeId(1), "10.0.0.1".parse().unwrap(), true, None)?;
    kernel.add_host(NodeId(2), "fd00::2".parse().unwrap(), false, Some(7))?;
    kernel.add_member("data", NodeId(1))?;
    kernel.add_member("data", NodeId(2))
}

/// Interrupts `action` after each of its operations in turn, repeats it, and calls `check`.
fn interrupt_everywhere(
    before: fn(&Kernel<Imitation>) -> io::Result<()>,
    action: fn(&Kernel<Imitation>) -> io::Result<()>,
    check: fn(&Kernel<Imitation>),
) {
    for budget in 0.. {
        let (_root, kernel) = kernel();
        before(&kernel).unwrap();
        kernel.files.budget.set(budget);
        let is_complete = action(&kernel).is_ok();
        kernel.files.budget.set(usize::MAX);
        action(&kernel).unwrap();
        check(&kernel);
        if is_complete {
            break;
        }
    }
}

#[test]
fn an_interrupted_set_up_can_be_repeated() {
    interrupt_everywhere(
        |_| Ok(()),
        set_up,
        |kernel| {
            for (file, text) in [
                ("recover_callbacks", "1"),
                ("comms/1/nodeid", "1"),
                ("comms/1/addr_list", "AF_INET\t10.0.0.1"),
                ("comms/2/nodeid", "2"),
                ("comms/2/addr_list", "AF_INET6\tfd00:0000:0000:0000:0000:0000:0000:0002"),
                ("comms/2/local", "0"),
                ("comms/2/mark", "7"),
                ("spaces/data/nodes/1/nodeid", "1"),
                ("spaces/data/nodes/2/nodeid", "2"),
            ] {
                assert_eq!(read(&kernel.cluster.join(file)).as_deref(), Some(text), "{file}");
            }
            assert_eq!(kernel.local_node().unwrap(), Some(NodeId(1)));
            assert_eq!(kernel.cluster_name().as_deref(), Some("alpha"));
        },
    );
}

#[test]
fn an_interrupted_clearing_can_be_repeated() {
    interrupt_everywhere(set_up, Kernel::clear, |kernel| assert!(!kernel.cluster.exists()));
}

#[test]
fn a_repetition_keeps_the_hosts_and_their_connections() {
    let (_root, kernel) = kernel();
    set_up(&kernel).unwrap();
    let connections = [1, 2].map(|node| kernel.host(NodeId(node)).join("connection"));
    connections.iter().for_each(|file| fs::write(file, "").unwrap());
    set_up(&kernel).unwrap();
    fs::create_dir_all(kernel.lockspaces.join("data")).unwrap();
    fs::write(kernel.lockspaces.join("data/id"), "7").unwrap();
    kernel.add_host(NodeId(2), "10.0.0.9".parse().unwrap(), false, None).unwrap();
    assert!(connections.iter().all(|file| file.exists()));
}

#[test]
fn a_leftover_host_gets_the_new_address_only() {
    interrupt_everywhere(
        set_up,
        |kernel| kernel.add_host(NodeId(2), "10.0.0.9".parse().unwrap(), false, None),
        |kernel| {
            assert_eq!(
                read(&kernel.host(NodeId(2)).join("addr_list")).unwrap(),
                "AF_INET\t10.0.0.9"
            )
        },
    );
}

#[test]
fn a_setting_that_the_kernel_lacks_is_reported_unless_it_is_the_default() {
    let (_root, kernel) = kernel();
    kernel.prepare().unwrap();
    let settings = Settings { protocol: Protocol::Sctp, mark: 3, ..Settings::default() };
    assert_eq!(kernel.configure(&settings).unwrap(), ["mark"]);
    assert_eq!(read(&kernel.cluster.join("protocol")).unwrap(), "1");
}

#[test]
fn commands_reach_a_lockspace_and_tolerate_its_absence() {
    let (_root, kernel) = kernel();
    kernel.stop("data").unwrap();
    assert!(kernel.lockspaces().unwrap().is_empty());
    let directory = kernel.lockspaces.join("data");
    fs::create_dir_all(&directory).unwrap();
    for file in ["id", "control", "event_done"] {
        fs::write(directory.join(file), "0\n").unwrap();
    }
    assert_eq!(kernel.lockspaces().unwrap(), [("data".into(), false)].into());
    kernel.start("data").unwrap();
    assert_eq!(read(&directory.join("control")).unwrap(), "0", "it has no number yet");
    kernel.set_id("data", 7).unwrap();
    kernel.start("data").unwrap();
    kernel.finish("data".as_ref(), Err(Errno::EPERM)).unwrap();
    assert_eq!(kernel.lockspaces().unwrap(), [("data".into(), true)].into());
    assert_eq!(read(&directory.join("control")).unwrap(), "1");
    assert_eq!(read(&directory.join("event_done")).unwrap(), "-1");
}

#[test]
fn the_search_for_release_recover_leaves_nothing_behind() {
    interrupt_everywhere(
        Kernel::prepare,
        |kernel| kernel.can_replay().map(drop),
        |kernel| {
            assert!(subdirectories(&kernel.cluster.join("spaces")).unwrap().is_empty());
            assert!(kernel.can_replay().unwrap());
            kernel.files.has_release_recover.set(false);
            assert!(!kernel.can_replay().unwrap());
        },
    );
}

#[test]
fn a_replay_is_requested_for_one_member_and_tolerates_its_absence() {
    let (_root, kernel) = kernel();
    set_up(&kernel).unwrap();
    kernel.request_replay("data", NodeId(2)).unwrap();
    let flag = |node| read(&kernel.member("data", NodeId(node)).join("release_recover")).unwrap();
    assert_eq!([1, 2].map(flag), ["0", "1"]);
    kernel.remove_member("data", NodeId(2)).unwrap();
    kernel.request_replay("data", NodeId(2)).unwrap();
}

#[test]
fn names_that_are_no_plain_directory_names_are_unusable() {
    for name in [&b"a/b"[..], b"a!b", b"..", b".", b"", b"a\nb", b"\xff"] {
        assert_eq!(usable_name(OsStr::from_bytes(name)), None, "{name:?}");
    }
    for name in ["lvm_global", "a b", "<b>&", "größe", "..."] {
        assert_eq!(usable_name(name.as_ref()), Some(name));
    }
}
