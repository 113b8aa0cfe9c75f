//! A file that is mapped into memory, so that each store outlives the process.

use std::ffi::c_void;
use std::fs::OpenOptions;
use std::io;
use std::num::NonZeroUsize;
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use std::ptr::NonNull;

use nix::sys::mman::{MapFlags, ProtFlags, mmap, munmap};
use rustix::fs::{FallocateFlags, fallocate};

#[derive(Debug)]
pub(super) struct Mapping {
    start: NonNull<c_void>,
    size: NonZeroUsize,
}

#[allow(unsafe_code, reason = "there is no safe way to map a file")]
impl Mapping {
    /// Creates a file of `size` zero bytes, in place of any old one, and maps it.
    pub(super) fn create(path: &Path, size: usize) -> io::Result<Self> {
        let size = NonZeroUsize::new(size).ok_or(io::ErrorKind::InvalidInput)?;
        let mut options = OpenOptions::new();
        let file = options.read(true).write(true).create(true).truncate(true).mode(0o600);
        let file = file.open(path)?;
        // On a full file system, a store into a sparse file would raise SIGBUS.
        fallocate(&file, FallocateFlags::empty(), 0, size.get() as u64)?;
        let access = ProtFlags::PROT_READ | ProtFlags::PROT_WRITE;
        let flags = MapFlags::MAP_SHARED | MapFlags::MAP_POPULATE;
        // SAFETY: The kernel chooses the address, so the mapping replaces no other memory.
        let start = unsafe { mmap(None, size, access, flags, &file, 0) }?;
        Ok(Self { start, size })
    }

    pub(super) fn bytes(&mut self) -> &mut [u8] {
        // SAFETY: The mapping has `size` initialized bytes and lives as long as `self`. Only one
        // daemon runs at a time, and no other program writes to its state directory.
        unsafe { std::slice::from_raw_parts_mut(self.start.as_ptr().cast(), self.size.get()) }
    }
}

#[allow(unsafe_code, reason = "there is no safe way to map a file")]
impl Drop for Mapping {
    fn drop(&mut self) {
        // SAFETY: This is the whole mapping, and no reference into it outlives `self`.
        if let Err(error) = unsafe { munmap(self.start, self.size.get()) } {
            tracing::warn!("cannot unmap the journal of POSIX locks: {error}");
        }
    }
}
