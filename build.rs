//! Sets the program's version, and linker options that reduce the startup time of the frequently
//! run tools.
//!
//! If glibc supports it, relocations are packed. Every start reads about fifty thousand of them,
//! and packing shrinks them to a twentieth. If the unwinder is available as an archive, it is
//! linked statically, which saves loading one shared library.

use std::path::{Path, PathBuf};
use std::process::Command;

fn main() {
    println!("cargo:rerun-if-changed=build.rs");
    println!("cargo:rustc-env=SYSTOLE_VERSION={}", version());
    let of = |name: &str| std::env::var(name).unwrap_or_default();
    println!("cargo:rustc-env=SYSTOLE_PROFILE={}", of("PROFILE"));
    let native = of("HOST") == of("TARGET") && of("CARGO_CFG_TARGET_ENV") == "gnu";
    if native && glibc_version().is_some_and(|version| version >= (2, 36)) {
        println!("cargo:rustc-link-arg-bins=-Wl,-z,pack-relative-relocs");
    }
    if native && let Some(directory) = unwinder().as_deref().and_then(|file| file.parent()) {
        println!("cargo:rustc-link-search=native={}", directory.display());
        println!("cargo:rustc-link-lib=static=gcc_eh");
    }
}

/// Returns the output of `packaging/version`, and makes cargo watch its inputs.
fn version() -> String {
    println!("cargo:rerun-if-env-changed=SYSTOLE_VERSION");
    println!("cargo:rerun-if-changed=packaging/version");
    // Without `.git` in this directory, git could find an unrelated repository in a parent directory.
    if Path::new(".git").exists() {
        let branch = output_of("git", &["symbolic-ref", "--quiet", "HEAD"]);
        for name in ["HEAD", "logs/HEAD", "refs/tags"].into_iter().chain(branch.as_deref()) {
            let file = output_of("git", &["rev-parse", "--git-path", name]);
            if let Some(file) = file.filter(|file| Path::new(file).exists()) {
                println!("cargo:rerun-if-changed={file}");
            }
        }
    }
    output_of("sh", &["packaging/version"]).expect("packaging/version prints the version")
}

fn output_of(program: &str, arguments: &[&str]) -> Option<String> {
    let output = Command::new(program).args(arguments).output().ok()?;
    let text = String::from_utf8(output.stdout).ok().filter(|_| output.status.success())?;
    Some(text.trim().to_owned())
}

/// Returns the glibc version of the build machine. Binaries built here require at least that
/// version anyway.
fn glibc_version() -> Option<(u32, u32)> {
    let output = Command::new("getconf").arg("GNU_LIBC_VERSION").output().ok()?;
    let text = String::from_utf8(output.stdout).ok()?;
    let (major, minor) = text.trim().strip_prefix("glibc ")?.split_once('.')?;
    Some((major.parse().ok()?, minor.parse().ok()?))
}

/// Returns the path of GCC's static unwinder library, if it is installed.
fn unwinder() -> Option<PathBuf> {
    let output = Command::new("cc").arg("-print-file-name=libgcc_eh.a").output().ok()?;
    let file = PathBuf::from(String::from_utf8(output.stdout).ok()?.trim());
    // If the compiler cannot find the file, it prints only the file name.
    file.is_absolute().then_some(file).filter(|file| file.is_file())
}
