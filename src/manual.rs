//! `systole install-manual`: the manual pages of the program, its tools, its agents and
//! corosync.conf.

use std::path::Path;
use std::process::{Command, Stdio};

use pcs_cli::roff::escape_roff;

use crate::command::grammar;
use crate::compatible::LINKS;
use crate::tool_page;

const SOURCE: &str = concat!("systole ", env!("SYSTOLE_VERSION"));

/// The references that end the section SEE ALSO of each page.
const REFERENCES: &str = ".BR pcs (8),\n.BR systole (8),\n.BR corosync.conf (5),\nand the manual in /usr/share/doc/systole\n";

/// Writes the manual pages into the `man5`, `man7` and `man8` subdirectories of `directory`.
pub(crate) fn install(directory: &Path) -> Result<(), String> {
    let mut pages =
        vec![("man5/corosync.conf.5".to_owned(), include_str!("corosync.conf.5").to_owned())];
    let mut grammar = grammar().disable_help_subcommand(true);
    grammar.build();
    add_own_pages(&grammar, &mut pages)?;
    for (name, purpose) in LINKS {
        let page =
            if name == "pcs" { pcs_cli::manual::page() } else { page_of_tool(name, purpose)? };
        pages.push((format!("man8/{name}.8"), page));
    }
    let agents = pcs_cli::reference::agent_pages().into_iter();
    pages.extend(agents.map(|(name, page)| (format!("man7/{name}"), page)));
    for (name, page) in pages {
        let file = directory.join(name);
        std::fs::create_dir_all(file.parent().unwrap_or(directory))
            .and_then(|()| std::fs::write(&file, page))
            .map_err(|error| format!("cannot write {}: {error}", file.display()))?;
    }
    Ok(())
}

/// Appends the manual page of a command and those of its subcommands to `pages`.
fn add_own_pages(command: &clap::Command, pages: &mut Vec<(String, String)>) -> Result<(), String> {
    let page = clap_mangen::Man::new(command.clone())
        .section("8")
        .source(SOURCE)
        .manual("Cluster administration");
    let mut text = Vec::new();
    page.render(&mut text).map_err(|error| error.to_string())?;
    pages.push((
        format!("man8/{}", page.get_filename()),
        String::from_utf8_lossy(&text).into_owned() + ".SH SEE ALSO\n" + REFERENCES,
    ));
    let mut visible = command.get_subcommands().filter(|command| !command.is_hide_set());
    visible.try_for_each(|command| add_own_pages(command, pages))
}

/// Builds a manual page from a tool's `--help` output.
fn page_of_tool(name: &str, purpose: &str) -> Result<String, String> {
    let help = std::env::current_exe()
        .and_then(|own| Command::new(own).args([name, "--help"]).stdin(Stdio::null()).output())
        .map_err(|error| format!("cannot run '{name} --help': {error}"))?;
    let help = if help.stdout.is_empty() { help.stderr } else { help.stdout };
    let help = String::from_utf8_lossy(&help);
    let related: String = LINKS
        .into_iter()
        .filter(|&(tool, _)| tool != name && tool != "pcs" && tool_page::mentions(&help, tool))
        .map(|(tool, _)| format!(".BR {} (8),\n", escape_roff(tool)))
        .collect();
    Ok(format!(
        ".TH {} 8 \"\" \"{SOURCE}\" \"Cluster administration\"\n{}.SH SEE ALSO\n{related}{REFERENCES}",
        name.to_uppercase(),
        tool_page::sections(name, purpose, &help)
    ))
}
