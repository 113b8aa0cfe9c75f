//! Operations on the slot table of an sbd disk.

use crate::disk::{Disk, DiskError};
use crate::layout::{
    Header, Mail, Message, SLOTS, decode_mail, decode_node, encode_mail, encode_node,
    mailbox_sector, node_sector, truncate_name,
};

/// A slot that belongs to a node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Slot {
    pub number: u8,
    pub node: String,
    pub mail: Mail,
}

/// Indicates whether a node's slot already existed or was newly allocated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Allocated {
    /// The node already had the slot.
    Before,
    Now,
}

/// Overwrites a disk with a header and empty slots.
pub fn create(disk: &Disk, header: &Header) -> Result<(), DiskError> {
    disk.write(0, &header.encode())?;
    for slot in 0..SLOTS {
        disk.write(node_sector(slot), &[])?;
        disk.write(mailbox_sector(slot), &[])?;
    }
    Ok(())
}

/// Reads the header.
///
/// # Errors
/// Returns an error if the read fails or the disk has no valid sbd header.
pub fn header(disk: &Disk) -> Result<Header, DiskError> {
    let path = || disk.path().to_owned();
    let header =
        Header::decode(&disk.read(0)?).ok_or_else(|| DiskError::NoHeader { path: path() })?;
    if header.sector_size != disk.sector_size() {
        let (header, disk) = (header.sector_size, disk.sector_size());
        return Err(DiskError::SectorSize { path: path(), header, disk });
    }
    Ok(header)
}

/// Reads all allocated slots.
pub fn slots(disk: &Disk, header: &Header) -> Result<Vec<Slot>, DiskError> {
    let mut slots = Vec::new();
    for number in 0..header.slots {
        if let Some(node) = decode_node(&disk.read(node_sector(number))?) {
            let mail = decode_mail(&disk.read(mailbox_sector(number))?);
            slots.push(Slot { number, node, mail });
        }
    }
    Ok(slots)
}

/// Returns `true` if the name stored on disk matches `node`, ignoring case and truncation.
pub fn is_name_of(on_disk: &str, node: &str) -> bool {
    on_disk.as_bytes().eq_ignore_ascii_case(truncate_name(node))
}

/// Returns the slot of `node` and the first free slot found during the search.
fn find(disk: &Disk, header: &Header, node: &str) -> Result<(Option<u8>, Option<u8>), DiskError> {
    let mut free = None;
    for number in 0..header.slots {
        match decode_node(&disk.read(node_sector(number))?) {
            Some(name) if is_name_of(&name, node) => return Ok((Some(number), free)),
            Some(_) => {}
            None => free = free.or(Some(number)),
        }
    }
    Ok((None, free))
}

/// Returns the slot of `node`, and allocates one if necessary.
///
/// After claiming a slot, calls `tries` with the slot number and a number of seconds. `tries` must
/// wait that long, because another node may claim the same slot concurrently.
///
/// # Errors
/// Returns an error if disk I/O fails or no slot is free.
pub fn allocate(
    disk: &Disk,
    header: &Header,
    node: &str,
    mut tries: impl FnMut(u8, u32),
) -> Result<(u8, Allocated), DiskError> {
    let mut how = Allocated::Before;
    loop {
        let (own, free) = find(disk, header, node)?;
        if let Some(slot) = own {
            return Ok((slot, how));
        }
        let slot = free.ok_or_else(|| DiskError::Full { path: disk.path().to_owned() })?;
        disk.write(mailbox_sector(slot), &[])?;
        disk.write(node_sector(slot), &encode_node(node))?;
        tries(slot, header.timeouts.allocate);
        how = Allocated::Now;
    }
}

/// Writes a message to a node's mailbox, verifies it, and returns the slot number.
///
/// # Errors
/// Returns an error if the node has no slot, if `Test` or `Exit` would overwrite a pending fencing
/// message, or if disk I/O fails. The message then counts as not sent.
pub fn send(
    disk: &Disk,
    header: &Header,
    to: &str,
    message: Message,
    from: &str,
) -> Result<u8, DiskError> {
    let (path, node) = (disk.path().to_owned(), to.to_owned());
    let (slot, _) = find(disk, header, to)?;
    let Some(slot) = slot else { return Err(DiskError::NoSlot { path, node }) };
    let unread = mail(disk, slot)?;
    if matches!(message, Message::Test | Message::Exit)
        && let Ok(found) = unread.message
        && found.ends_node()
    {
        return Err(DiskError::Unread { path, node, message: found, sender: unread.sender });
    }
    write_mail(disk, slot, message, from)?;
    Ok(slot)
}

/// Sends a message and waits until it has taken effect. `wait` must sleep for the given number of
/// seconds.
///
/// Disks have no atomic compare-and-write, so a concurrent test message or its acknowledgement may
/// overwrite a fencing message. In that case the fencing message is written again.
///
/// # Errors
/// See [`send`].
pub fn deliver(
    disk: &Disk,
    to: &str,
    message: Message,
    from: &str,
    mut wait: impl FnMut(u32),
) -> Result<(), DiskError> {
    let header = header(disk)?;
    let slot = send(disk, &header, to, message, from)?;
    if message == Message::Exit {
        return Ok(());
    }
    let msgwait = header.timeouts.msgwait;
    if !message.ends_node() {
        wait(msgwait);
        return Ok(());
    }
    let mut left = msgwait;
    while left > 0 {
        wait(1);
        left -= 1;
        match mail(disk, slot) {
            Ok(found) if found.is_test_or_ack() => {
                write_mail(disk, slot, message, from)?;
                left = msgwait;
            }
            Ok(_) => {}
            // On a read error, just wait out the remaining time. The message was already read back
            // once, and the target has its own path to the disk.
            Err(_) => {
                wait(left);
                break;
            }
        }
    }
    Ok(())
}

/// Clears the mailbox if it still contains `read`. A newer message is left in place.
pub fn acknowledge(disk: &Disk, slot: u8, read: &Mail) -> Result<(), DiskError> {
    if mail(disk, slot)? == *read {
        disk.write(mailbox_sector(slot), &encode_mail(Message::Clear, ""))?;
    }
    Ok(())
}

/// Writes a message to a mailbox and reads it back.
///
/// # Errors
/// Returns an error if disk I/O fails or the message was not stored.
pub fn write_mail(disk: &Disk, slot: u8, message: Message, from: &str) -> Result<(), DiskError> {
    disk.write(mailbox_sector(slot), &encode_mail(message, from))?;
    let found = mail(disk, slot)?.message;
    // Accept a different message on reading back in two cases: a running node clears a test message
    // immediately, and two nodes may fence the same node concurrently.
    let is_as_good = |found: Message| {
        found == message || message == Message::Test || (found.ends_node() && message.ends_node())
    };
    if found.is_ok_and(is_as_good) {
        Ok(())
    } else {
        Err(DiskError::WriteLost { path: disk.path().to_owned() })
    }
}

/// Reads the mailbox of a slot.
pub fn mail(disk: &Disk, slot: u8) -> Result<Mail, DiskError> {
    Ok(decode_mail(&disk.read(mailbox_sector(slot))?))
}

/// Returns the name of the node that owns `slot`, or `None` if the slot is free.
pub fn owner(disk: &Disk, slot: u8) -> Result<Option<String>, DiskError> {
    Ok(decode_node(&disk.read(node_sector(slot))?))
}

#[cfg(test)]
mod tests {
    use super::{
        Allocated, acknowledge, allocate, create, deliver, header, mail, send, slots, write_mail,
    };
    use crate::disk::{Disk, DiskError};
    use crate::layout::{Header, Message, Timeouts, encode_node, node_sector};

    fn disk(size: u32) -> (tempfile::TempDir, Disk) {
        // Use memory, because a write to a real disk can exceed the three-second timeout on a busy
        // machine.
        let directory = tempfile::tempdir_in("/dev/shm").expect("a directory in memory");
        let path = directory.path().join("disk");
        let length = usize::try_from(size).expect("small") * 511;
        std::fs::write(&path, vec![0xaa; length]).expect("a file");
        let disk = Disk::open_with(&path, Some(size)).expect("a disk");
        (directory, disk)
    }

    /// Returns a disk on which node1 and node2 have the first slots.
    fn disk_of_two() -> (tempfile::TempDir, Disk, Header) {
        let (directory, disk) = disk(512);
        let new = Header::new(512, Timeouts::default(), [1; 16]);
        create(&disk, &new).expect("created");
        for node in ["node1", "node2"] {
            allocate(&disk, &new, node, |_, _| {}).expect("a slot");
        }
        (directory, disk, new)
    }

    #[test]
    fn create_wipes_the_disk_and_frees_all_slots() {
        for size in [512, 4096] {
            let (_directory, disk) = disk(size);
            assert!(matches!(header(&disk), Err(DiskError::NoHeader { .. })));
            let new = Header::new(size, Timeouts::default(), [1; 16]);
            create(&disk, &new).expect("created");
            assert_eq!(header(&disk).expect("a header"), new);
            assert_eq!(slots(&disk, &new).expect("slots"), []);
            assert!(disk.read(510).expect("the last sector").iter().all(|byte| *byte == 0));
        }
    }

    #[test]
    fn a_node_whose_slot_was_taken_by_another_one_gets_the_next() {
        let (_directory, disk) = disk(512);
        let new = Header::new(512, Timeouts::default(), [1; 16]);
        create(&disk, &new).expect("created");
        let mut tried = Vec::new();
        let (slot, how) = allocate(&disk, &new, "node1", |slot, _| {
            if tried.is_empty() {
                disk.write(node_sector(slot), &encode_node("node2")).expect("taken");
            }
            tried.push(slot);
        })
        .expect("a slot");
        assert_eq!((slot, how, tried), (1, Allocated::Now, vec![0, 1]));
        let again = allocate(&disk, &new, "NODE1", |_, _| {}).expect("the same slot");
        assert_eq!(again, (1, Allocated::Before));
    }

    #[test]
    fn a_message_is_in_the_mailbox_of_its_node_only() {
        let (_directory, disk, new) = disk_of_two();
        assert_eq!(send(&disk, &new, "node2", Message::Reset, "node1").expect("sent"), 1);
        assert_eq!(send(&disk, &new, "node1", Message::Exit, "node1").expect("sent"), 0);
        let refused = send(&disk, &new, "node3", Message::Reset, "node1").expect_err("no slot");
        assert!(matches!(refused, DiskError::NoSlot { .. }));
        let found = slots(&disk, &new).expect("slots");
        let mail: Vec<_> =
            found.iter().map(|slot| (slot.mail.message, &*slot.mail.sender)).collect();
        assert_eq!(mail, [(Ok(Message::Exit), "node1"), (Ok(Message::Reset), "node1")]);
    }

    #[test]
    fn a_test_message_does_not_overwrite_a_fencing_message() {
        let (_directory, disk, new) = disk_of_two();
        for order in [Message::Reset, Message::Off, Message::Crashdump] {
            send(&disk, &new, "node2", order, "node1").expect("sent");
            for message in [Message::Test, Message::Exit] {
                let refused = send(&disk, &new, "node2", message, "node3").expect_err("unread");
                assert!(
                    refused.to_string().contains(&format!("'{order}' from node1")),
                    "{refused}"
                );
            }
            assert_eq!(mail(&disk, 1).expect("mail").message, Ok(order));
            send(&disk, &new, "node2", Message::Clear, "node1").expect("an operator may");
        }
    }

    #[test]
    fn a_node_clears_only_the_message_that_it_has_read() {
        let (_directory, disk, new) = disk_of_two();
        send(&disk, &new, "node2", Message::Test, "node1").expect("sent");
        let read = mail(&disk, 1).expect("mail");
        send(&disk, &new, "node2", Message::Reset, "node1").expect("sent");
        acknowledge(&disk, 1, &read).expect("answered");
        assert_eq!(mail(&disk, 1).expect("mail").message, Ok(Message::Reset));
        let read = mail(&disk, 1).expect("mail");
        acknowledge(&disk, 1, &read).expect("answered");
        assert_eq!(mail(&disk, 1).expect("mail").message, Ok(Message::Clear));
    }

    #[test]
    fn a_fencing_message_overwritten_by_a_test_is_written_again() {
        let (_directory, disk, _) = disk_of_two();
        let mut waited = 0;
        deliver(&disk, "node2", Message::Off, "node1", |seconds| {
            waited += seconds;
            match waited {
                2 => write_mail(&disk, 1, Message::Test, "node3").expect("a test"),
                // Simulate the acknowledgement of the test message, as `acknowledge` writes it.
                5 => write_mail(&disk, 1, Message::Clear, "").expect("its answer"),
                // Simulate a reboot of the target, which clears its mailbox under its own name.
                7 => write_mail(&disk, 1, Message::Clear, "node2").expect("a start"),
                _ => {}
            }
        })
        .expect("delivered");
        assert_eq!(waited, 5 + 10, "the whole time passes after the last writing");
        assert_eq!(mail(&disk, 1).expect("mail").sender, "node2", "what a start clears stays so");
    }
}
