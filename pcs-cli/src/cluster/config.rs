//! The `pcs cluster` commands for corosync.conf: `config show`, `corosync` and `authkey`.

use admin::hosts::{Fields, KeyOptions, new_key};
use corosync_conf::Document;
use pcs::cluster::config::{self, ConfigView};
use pcs::cluster::protocol::Request;
use serde_json::{Map, Value as Json};

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use crate::json;

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "cluster", command })
}

/// Options of `pcs cluster config show`.
const SHOW_OPTIONS: [&str; 2] = ["--corosync_conf", "--output-format"];

/// Runs `pcs cluster config …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    match words[..] {
        [] | ["show"] => show(context),
        ["show", ..] => {
            context.supports(&SHOW_OPTIONS)?;
            usage("config")
        }
        ["uuid", ..] => usage("config uuid"),
        _ => usage("config "),
    }
}

/// Reads this host's corosync.conf, or the file from `--corosync_conf`, in editable form.
pub(crate) fn document(context: &Context) -> Cli<Document> {
    let conf = hosts::local_conf(context)?;
    Ok(conf.document)
}

fn show(context: &mut Context) -> Cli {
    context.supports(&SHOW_OPTIONS)?;
    let format = context.output_format(&["cmd", "json", "text"])?;
    let view = config::view(&document(context)?);
    match format.as_str() {
        "json" => {
            let value = serde_json::to_value(&view).or_else(|error| fail(error.to_string()))?;
            context.print(&json::line(&value));
        }
        "cmd" => {
            if view.quorum_device.is_some() {
                context.warn(
                    "Quorum device configuration detected but not yet supported by this command.",
                );
            }
            let text = command(&view);
            context.print(&text);
        }
        _ => {
            let lines = text(&view);
            context.print_lines(&lines);
        }
    }
    Ok(())
}

/// Formats an option's value without JSON quotes.
pub(crate) fn plain(value: &Json) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}

/// Appends a title and its options to `lines`, unless `options` is empty.
pub(crate) fn section(
    lines: &mut Vec<String>,
    title: &str,
    options: &Map<String, Json>,
    indent: &str,
) {
    if options.is_empty() {
        return;
    }
    lines.push(format!("{indent}{title}:"));
    for (name, value) in options {
        lines.push(format!("{indent}  {name}: {}", plain(value)));
    }
}

fn text(view: &ConfigView) -> Vec<String> {
    let mut lines = vec![format!("Cluster Name: {}", view.cluster_name)];
    if let Some(uuid) = &view.cluster_uuid {
        lines.push(format!("Cluster UUID: {uuid}"));
    }
    lines.push(format!("Transport: {}", view.transport.to_lowercase()));
    if !view.nodes.is_empty() {
        lines.push("Nodes:".to_owned());
    }
    for node in &view.nodes {
        lines.push(format!("  {}:", node.name));
        for address in &node.addrs {
            lines.push(format!("    Link {} address: {}", address.link, address.addr));
        }
        lines.push(format!("    nodeid: {}", node.nodeid));
        if node.arbitrator {
            lines.push("    arbitrator: yes".to_owned());
        }
    }
    if !view.links_options.is_empty() {
        lines.push("Links:".to_owned());
        for (number, options) in &view.links_options {
            if let Json::Object(options) = options {
                section(&mut lines, &format!("Link {number}"), options, "  ");
            }
        }
    }
    section(&mut lines, "Transport Options", &view.transport_options, "");
    section(&mut lines, "Compression Options", &view.compression_options, "");
    section(&mut lines, "Crypto Options", &view.crypto_options, "");
    section(&mut lines, "Totem Options", &view.totem_options, "");
    section(&mut lines, "Quorum Options", &view.quorum_options, "");
    if let Some(device) = &view.quorum_device {
        lines.push(format!("Quorum Device: {}", device.model));
        section(&mut lines, "Options", &device.generic_options, "  ");
        section(&mut lines, "Model Options", &device.model_options, "  ");
        section(&mut lines, "Heuristics", &device.heuristics_options, "  ");
    }
    lines
}

/// Returns the `pcs cluster setup` command that recreates this configuration, followed by the
/// commands that add its arbitrators.
fn command(view: &ConfigView) -> String {
    let mut lines = vec![format!("pcs cluster setup {}", view.cluster_name)];
    let mut additions = String::new();
    for node in &view.nodes {
        let addresses: Vec<String> =
            node.addrs.iter().map(|address| format!("addr={}", address.addr)).collect();
        let words = format!("{} {}", node.name, addresses.join(" "));
        if node.arbitrator {
            additions.push_str(&format!("\npcs cluster node add {words} --arbitrator"));
        } else {
            lines.push(format!("  {words}"));
        }
    }
    lines.push("  transport".to_owned());
    lines.push(format!("  {}", view.transport.to_lowercase()));
    let mut options = |indent: &str, title: Option<&str>, options: &Map<String, Json>| {
        if options.is_empty() {
            return;
        }
        if let Some(title) = title {
            lines.push(format!("{indent}{title}"));
        }
        for (name, value) in options {
            lines.push(format!("{indent}  {}", crate::text::word(name, &plain(value))));
        }
    };
    options("    ", None, &view.transport_options);
    for link in view.links_options.values() {
        if let Json::Object(link) = link {
            options("    ", Some("link"), link);
        }
    }
    options("    ", Some("compression"), &view.compression_options);
    options("    ", Some("crypto"), &view.crypto_options);
    options("  ", Some("totem"), &view.totem_options);
    options("  ", Some("quorum"), &view.quorum_options);
    if view.cluster_uuid.is_none() {
        lines.push("  --no-cluster-uuid".to_owned());
    }
    lines.join(" \\\n") + &additions
}

/// Runs `pcs cluster corosync [NODE]`, which prints a node's corosync.conf.
pub(crate) fn show_file(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--request-timeout"])?;
    let text = match words {
        [] => {
            let path = hosts::corosync_conf_path(context);
            std::fs::read_to_string(&path)
                .or_else(|error| fail(format!("Unable to read '{}': {error}", path.display())))?
        }
        [name] => {
            let peers = hosts::peers(&hosts::known_hosts()?, std::slice::from_ref(name))?;
            let (host, request) = (context.session.host(), Request::GetCorosyncConf);
            match host.request_all(&peers, request, &Fields::new(), host.timeout())?.remove(name) {
                Some(response) => response.or_else(|error| fail(error.text(name)))?,
                None => return fail(format!("Unable to communicate with {name}")),
            }
        }
        _ => return usage("corosync"),
    };
    context.print(text.trim_end());
    Ok(())
}

/// Runs `pcs cluster authkey corosync [FILE]`, which distributes a new cluster key to all nodes, and
/// `pcs cluster authkey sync`, which distributes that of this node.
pub(crate) fn authkey(context: &mut Context, words: &[String]) -> Cli {
    let is_sync = matches!(words, [word] if word == "sync");
    if !is_sync && words.first().is_none_or(|word| word != "corosync") {
        return usage("authkey");
    }
    context.supports(&["--force", "--request-timeout", "--skip-offline"])?;
    let options = KeyOptions { offline: hosts::offline(context), force: context.force() };
    if is_sync {
        return context.call(|session| session.sync_key(options));
    }
    let content = match words {
        [kind] if kind == "corosync" => new_key()?,
        [kind, file] if kind == "corosync" => {
            read_key(file).or_else(|error| fail(format!("Unable to read '{file}': {error}")))?
        }
        _ => return usage("authkey"),
    };
    context.call(|session| session.replace_key(content, options))
}

/// Reads a key file. A device such as /dev/urandom has no end, and is refused for its length.
fn read_key(file: &str) -> std::io::Result<Vec<u8>> {
    use std::io::Read as _;
    const BYTES_MAX: u64 = 1 << 20;
    let mut key = Vec::new();
    std::fs::File::open(file)?.take(BYTES_MAX).read_to_end(&mut key).map(|_| key)
}
