//! Gives the program its version, and links it so that it starts fast, since tools are started often.
//!
//! Its relocations are packed where the C library can unpack them: fifty thousand pointers in tables
//! take a twentieth of the room, and every start reads them. What unwinds the stack after a panic is
//! linked in where the compiler has it as an archive: a library less to find and to map.

use std::path::PathBuf;
use std::process::Command;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-env=SYSTOLE_VERSION={}", version());
    let of = |name: &str| std::env::var(name).unwrap_or_default();
    println!("cargo:rustc-env=SYSTOLE_PROFILE={}", of("PROFILE"));
    let native = of("HOST") == of("TARGET") && of("CARGO_CFG_TARGET_ENV") == "gnu";
    if native && c_library().is_some_and(|version| version >= (2, 36)) {
        println!("cargo:rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if native && let Some(directory) = unwinder().as_deref().and_then(|file| file.parent()) {
        println!("cargo:rustc-link-search=native={}", directory.display());
        println!("cargo:rustc-link-lib=static=gcc_eh");
    }
}

/// Returns the version with the time and the hash of the commit, so that a later commit sorts higher for apt and dnf.
///
/// A source archive has no commit, so whoever builds it passes `SYSTOLE_VERSION`.
fn version() -> String {
    println!("cargo:rerun-if-env-changed=SYSTOLE_VERSION");
    let release = env!("CARGO_PKG_VERSION");
    std::env::var("SYSTOLE_VERSION").unwrap_or_else(|_| match commit() {
        Some(commit) => format!("{release}+git{commit}"),
        None => release.to_owned(),
    })
}

fn commit() -> Option<String> {
    // Without this, git would find a repository that the sources were unpacked in.
    std::fs::symlink_metadata(".git").ok()?;
    let branch = git(&["symbolic-ref", "--quiet", "HEAD"]);
    for name in ["HEAD", "logs/HEAD"].into_iter().chain(branch.as_deref()) {
        let file = git(&["rev-parse", "--git-path", name])?;
        if PathBuf::from(&file).exists() {
            println!("cargo:rerun-if-changed={file}");
        }
    }
    let format = ["--format=%cd.%h", "--date=format-local:%Y%m%d%H%M%S", "--abbrev=8"];
    git(&[&["log", "-1", "--no-show-signature"][..], &format].concat())
}

fn git(arguments: &[&str]) -> Option<String> {
    let output = Command::new("git").args(arguments).env("TZ", "UTC").output().ok()?;
    let text = String::from_utf8(output.stdout).ok().filter(|_| output.status.success())?;
    Some(text.trim().to_owned())
}

/// The version of this machine's C library: programs built here need one as new anyway.
fn c_library() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let (major, minor) = text.trim().strip_prefix("glibc ")?.split_once('.')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// The archive of GCC's unwinder, if this machine has it.
fn unwinder() -> Option<PathBuf> {
    let output = Command::new("cc").arg("-print-file-name=libgcc_eh.a").output().ok()?;
    let file = PathBuf::from(String::from_utf8(output.stdout).ok()?.trim());
    // (of what it does not know the compiler prints the bare name)
    file.is_absolute().then_some(file).filter(|file| file.is_file())
}
