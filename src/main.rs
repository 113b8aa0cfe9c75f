//! The `systole` executable. It acts as a tool such as `pcs` if it is invoked under that name or
//! gets the name as its first argument.

mod command;
mod compatible;
mod links;
mod manual;
mod tool_page;

use std::ffi::OsString;
use std::path::Path;
use std::process::ExitCode;

fn main() -> ExitCode {
    model::version::set(env!("SYSTOLE_VERSION"));
    let mut words: Vec<OsString> = std::env::args_os().collect();
    let called = words.first().and_then(|path| Path::new(path).file_name()).map(OsString::from);
    match called.filter(|name| compatible::is_link_name(name)) {
        Some(name) => words[0] = name,
        None => drop(words.drain(..words.len().min(1))),
    }
    compatible::run(&words).unwrap_or_else(|| command::run(words))
}
