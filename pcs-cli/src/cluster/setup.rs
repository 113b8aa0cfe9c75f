//! The `pcs cluster setup` command, which creates a cluster from authenticated hosts or only writes
//! its corosync.conf.

use admin::hosts::SetupRequest;
use pcs::cluster::setup::{NewNode, Setup};
use pcs::text::quoted;

use crate::context::{Cli, Context, Failure, fail};
use crate::hosts;
use crate::words::{Sections, sorted_pairs as pairs};

const LIVE_OPTIONS: [&str; 4] = ["--enable", "--no-keys-sync", "--start", "--wait"];

/// Runs `pcs cluster setup …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let to_file = context.has("--corosync_conf");
    let mut supported = vec![
        "--corosync_conf",
        "--enable",
        "--force",
        "--no-cluster-uuid",
        "--no-keys-sync",
        "--overwrite",
        "--plan",
        "--request-timeout",
        "--start",
        "--wait",
    ];
    if !to_file {
        // Accept the deprecated `--name` only without `--corosync_conf`, because the old scripts
        // that use it never pass that option.
        supported.push("--name");
    }
    for old in ["--addr0", "--addr1", "--transport", "--token"] {
        if context.has(old) {
            return fail(format!(
                "Specified option '{old}' is not supported in this command, {}",
                instead_of(old)
            ));
        }
    }
    context.supports(&supported)?;
    let mut words = words.to_vec();
    if let Some(name) = context.arguments.value("--name").map(str::to_owned) {
        context.deprecated(
            "Option '--name' of 'pcs cluster setup' is deprecated, use 'pcs cluster setup NAME \
             NODE...' instead",
        );
        words.insert(0, name);
    }
    if to_file && LIVE_OPTIONS.iter().any(|option| context.has(option)) {
        return fail(format!(
            "Cannot specify any of {} when '--corosync_conf' is specified",
            quoted(LIVE_OPTIONS)
        ));
    }
    let request = SetupRequest {
        setup: parse(&words)?,
        without_uuid: context.has("--no-cluster-uuid"),
        force: context.force(),
        overwrite: context.has("--overwrite"),
        enable: context.has("--enable"),
        start: context.has("--start"),
        wait: hosts::wait_after_start(context)?,
    };
    context.call(|session| session.set_up_cluster(&request)).map(drop)
}

/// Returns a hint that names the replacement for a removed option.
fn instead_of(old: &str) -> &'static str {
    match old {
        "--token" => "use 'totem token=MILLISECONDS' instead",
        "--transport" => "use 'transport knet|udp|udpu' instead",
        _ => "use 'NODE addr=ADDRESS addr=ADDRESS' to give a node several links",
    }
}

/// Parses `NAME NODE [addr=A]… [transport …] [totem …] [quorum …]`.
fn parse(words: &[String]) -> Cli<Setup> {
    let usage = || Failure::Usage { area: "cluster", command: "setup" };
    let (name, rest) =
        words.split_first().filter(|(_, rest)| !rest.is_empty()).ok_or_else(usage)?;
    let groups = Sections::split(rest, &["transport", "totem", "quorum"]);
    groups.once()?;
    let mut setup = Setup { name: name.clone(), nodes: nodes(&groups.first)?, ..Setup::default() };
    if groups.has("transport") {
        transport(&mut setup, &groups.flat("transport"))?;
    }
    setup.totem = pairs(&groups.flat("totem"))?;
    setup.quorum = pairs(&groups.flat("quorum"))?;
    Ok(setup)
}

/// Parses the nodes and their addresses.
fn nodes(words: &[String]) -> Cli<Vec<NewNode>> {
    let mut named: Vec<(&String, Vec<&String>)> = Vec::new();
    for word in words {
        if !word.contains('=') {
            if named.iter().any(|(name, _)| *name == word) {
                return fail(format!("Node name '{word}' defined multiple times"));
            }
            named.push((word, Vec::new()));
            continue;
        }
        match named.last_mut() {
            Some((_, options)) => options.push(word),
            None => return fail(format!("Invalid character '=' in node name '{word}'")),
        }
    }
    named.into_iter().map(|(name, options)| node(name, &options)).collect()
}

/// Parses the options of one node.
fn node(name: &str, options: &[&String]) -> Cli<NewNode> {
    let mut node = NewNode { name: name.to_owned(), addresses: Vec::new() };
    let mut unknown = Vec::new();
    for word in options {
        match word.split_once('=') {
            Some(("", _)) => return fail(format!("missing key in '{word}' option")),
            Some(("addr", address)) => node.addresses.push(address.to_owned()),
            Some((option, _)) => unknown.push(option),
            None => {}
        }
    }
    if unknown.is_empty() {
        return Ok(node);
    }
    fail(format!("Unknown options {} for node '{name}'", quoted(unknown)))
}

/// Parses `TYPE [options] [link …]… [compression …] [crypto …]`.
fn transport(setup: &mut Setup, words: &[String]) -> Cli {
    let Some((kind, rest)) = words.split_first() else {
        return fail("Transport type not defined");
    };
    let groups = Sections::split(rest, &["link", "compression", "crypto"]);
    setup.transport = Some(kind.clone());
    setup.transport_options = pairs(&groups.first)?;
    setup.compression = pairs(&groups.flat("compression"))?;
    setup.crypto = pairs(&groups.flat("crypto"))?;
    setup.links = groups.each("link").iter().map(|link| pairs(link)).collect::<Cli<_>>()?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Result<Setup, String> {
        let words: Vec<String> = text.split_whitespace().map(str::to_owned).collect();
        parse(&words).map_err(|failure| match failure {
            Failure::Text(text) => text,
            other => format!("{other:?}"),
        })
    }

    #[test]
    fn setup_arguments_are_parsed_into_nodes_links_and_options() {
        let setup = read(
            "c n1 addr=10.0.0.1 addr=10.1.0.1 n2 transport knet link_mode=active link \
             link_priority=1 link linknumber=1 crypto hash=sha1 cipher=aes128 totem token=1000 \
             quorum wait_for_all=1",
        )
        .unwrap();
        assert_eq!(setup.name, "c");
        assert_eq!(setup.nodes[0].addresses, ["10.0.0.1", "10.1.0.1"]);
        assert!(setup.nodes[1].addresses.is_empty());
        assert_eq!(setup.links.len(), 2);
        assert_eq!(setup.crypto[0].0, "cipher", "options are written in order");
        assert_eq!(setup.totem, [("token".to_owned(), "1000".to_owned())]);
        assert_eq!(setup.quorum.len(), 1);
    }

    #[test]
    fn slips_are_named() {
        assert_eq!(read("c n1 port=3").unwrap_err(), "Unknown options 'port' for node 'n1'");
        assert_eq!(read("c n1 n1").unwrap_err(), "Node name 'n1' defined multiple times");
        assert_eq!(read("c n1 transport").unwrap_err(), "Transport type not defined");
        assert_eq!(
            read("c n1 totem token=1 quorum totem").unwrap_err(),
            "'totem' cannot be used more than once"
        );
        assert_eq!(read("c n1 totem token").unwrap_err(), "missing value of 'token' option");
        assert_eq!(
            read("c n1 totem token=1 token=2").unwrap_err(),
            "duplicate option 'token' with different values '1' and '2'"
        );
        assert!(read("c").is_err() && read("").is_err());
    }
}
