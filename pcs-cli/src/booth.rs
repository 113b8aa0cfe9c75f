//! The `pcs booth` commands, which manage the configuration and resources of the external booth
//! ticket manager.

use std::path::{Path, PathBuf};
use std::process::Command;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use pcs::booth::{self, Config};
use pcs::cluster::protocol::{BoothFiles, Request};

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use crate::json;
use crate::words::sorted_pairs as pairs;
use client::peers::send_request;
use client::replace::replace_with_mode;

/// The length of a generated booth authentication key, which is the maximum that booth allows.
const KEY_BYTES: usize = 64;

fn usage<T>(command: &'static str) -> Cli<T> {
    Err(Failure::Usage { area: "booth", command })
}

/// Runs `pcs booth …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let Some((command, rest)) = words.split_first() else { return usage("") };
    let files = ["--booth-conf", "--booth-key"];
    if let [(true, given), (false, missing)] | [(false, missing), (true, given)] =
        files.map(|option| (context.has(option), option))
    {
        return fail(format!("When {given} is specified, {missing} must be specified as well"));
    }
    match command.as_str() {
        "config" => config(context, rest),
        "setup" => setup(context, rest),
        "destroy" => destroy(context, rest),
        "enable-authfile" | "clean-enable-authfile" => authfile(context, command, rest),
        "ticket" => ticket(context, rest),
        "create" => create(context, rest),
        "delete" | "remove" => remove(context, rest),
        "restart" => restart(context, rest),
        "sync" => sync(context, rest),
        "pull" => pull(context, rest),
        "status" => status(context, rest),
        "enable" | "disable" | "start" | "stop" => service(context, command, rest),
        _ => usage(""),
    }
}

/// The name and file paths of a booth instance.
struct Instance {
    name: String,
    config: PathBuf,
    key: PathBuf,
    /// `true` if the user specified the paths with `--booth-conf` and `--booth-key`.
    given: bool,
}

impl Instance {
    /// Determines the booth instance from `--name`, `--booth-conf` and `--booth-key`.
    fn of(context: &Context) -> Cli<Self> {
        let name = context.arguments.value("--name").unwrap_or("booth").to_owned();
        if !booth::is_instance_name(&name) {
            return fail(pcs::message::BoothMessage::InvalidName { name }.to_string());
        }
        let value = |option| context.arguments.value(option).map(PathBuf::from);
        if let (Some(config), Some(key)) = (value("--booth-conf"), value("--booth-key")) {
            return Ok(Self { name, config, key, given: true });
        }
        let directory = hosts::paths().booth_dir();
        let file = |extension: &str| directory.join(format!("{name}.{extension}"));
        Ok(Self { config: file("conf"), key: file("key"), name, given: false })
    }

    fn text(&self) -> Cli<String> {
        let path = self.config.display();
        match std::fs::read_to_string(&self.config) {
            Ok(text) => Ok(text),
            Err(error) if self.given => {
                print_error(&format!(
                    "Error: Unable to read Booth configuration: {}",
                    crate::context::reason(&error)
                ));
                fail("Errors have occurred, therefore pcs is unable to continue")
            }
            Err(error) if error.kind() == std::io::ErrorKind::NotFound => fail(format!(
                "Unable to read Booth configuration '{path}': No such file or directory; make one \
                 with 'pcs booth setup'"
            )),
            Err(error) => fail(format!("Unable to read Booth configuration '{path}': {error}")),
        }
    }

    fn read(&self) -> Cli<Config> {
        Config::parse(&self.text()?)
            .or_else(|error| fail(format!("unable to parse '{}': {error}", self.config.display())))
    }

    fn write(&self, config: &Config) -> Cli {
        write(&self.config, config.to_text().as_bytes(), 0o644)
    }

    /// Returns the path of the booth configuration as it appears in the parameters of booth's
    /// cluster resources.
    fn resource_config_path(&self) -> String {
        format!("/etc/booth/{}.conf", self.name)
    }
}

fn write(path: &Path, bytes: &[u8], mode: u32) -> Cli {
    let written = (|| {
        if let Some(directory) = path.parent().filter(|path| !path.as_os_str().is_empty()) {
            std::fs::create_dir_all(directory)?;
        }
        replace_with_mode(path, bytes, mode)
    })();
    written.or_else(|error: std::io::Error| {
        fail(format!("Unable to write '{}': {error}", path.display()))
    })
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--output-format", "--request-timeout"])?;
    let format = context.output_format(&["json", "text"])?;
    let instance = Instance::of(context)?;
    let config = match words {
        [] => instance.read()?,
        [node] => {
            let files = fetch(context, node, &instance.name)?;
            Config::parse(&files.config).or_else(|error| fail(format!("{node}: {error}")))?
        }
        _ => return usage("config"),
    };
    if format == "json" {
        context.print(&json::pretty(&config));
    } else {
        context.print(config.to_text().trim_end());
    }
    Ok(())
}

/// Parses `sites ADDRESS… [arbitrators ADDRESS…]`.
fn peers(words: &[String]) -> Cli<(Vec<String>, Vec<String>)> {
    let (mut sites, mut arbitrators) = (Vec::new(), Vec::new());
    let mut into: Option<&mut Vec<String>> = None;
    for word in words {
        match (word.as_str(), &mut into) {
            ("sites", _) => into = Some(&mut sites),
            ("arbitrators", _) => into = Some(&mut arbitrators),
            (address, Some(list)) => list.push(address.to_owned()),
            (_, None) => return usage("setup"),
        }
    }
    Ok((sites, arbitrators))
}

fn setup(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--booth-conf", "--booth-key", "--force", "--name"])?;
    let (sites, arbitrators) = peers(words)?;
    if sites.is_empty() {
        return usage("setup");
    }
    let instance = Instance::of(context)?;
    let key_name = if context.has("--booth-key") {
        instance.key.display().to_string()
    } else {
        format!("/etc/booth/{}.key", instance.name)
    };
    let config =
        context.with_reports(|reports| Config::new(&sites, &arbitrators, &key_name, reports))?;
    for (what, path) in [("key", &instance.key), ("config", &instance.config)] {
        // Refuse to overwrite a file in booth's default directory, because it may be in use.
        // Explicitly named files may be overwritten.
        if path.exists() && !context.force() && !context.has("--booth-conf") {
            print_error(&format!(
                "Error: Booth {what} file '{}' already exists, use --force to override",
                path.display()
            ));
            print_error("Error: Errors have occurred, therefore pcs is unable to continue");
            return Err(Failure::Reported);
        }
    }
    let mut key = [0; KEY_BYTES];
    admin::hosts::fill_random(&mut key)?;
    write(&instance.key, &key, 0o600)?;
    instance.write(&config)
}

/// Adds the `enable-authfile` option that some booth builds require, or removes it for builds that
/// reject it.
fn authfile(context: &mut Context, command: &str, words: &[String]) -> Cli {
    context.supports(&["--booth-conf", "--booth-key", "--name"])?;
    let enable = command == "enable-authfile";
    if !words.is_empty() {
        return usage(if enable { "enable-authfile" } else { "clean-enable-authfile" });
    }
    let instance = Instance::of(context)?;
    let mut config = instance.read()?;
    config.enable_authfile(enable);
    instance.write(&config)
}

fn destroy(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--name"])?;
    if !words.is_empty() {
        return usage("destroy");
    }
    let instance = Instance::of(context)?;
    let config = instance.resource_config_path();
    if context.is_running()? {
        let cib = context.configuration()?;
        if booth::address(&cib, &config).is_some() {
            return fail(format!(
                "booth instance '{0}' is used in a cluster resource, remove it with 'pcs booth \
                 remove --name {0}' first",
                instance.name
            ));
        }
    }
    for path in [&instance.config, &instance.key] {
        match std::fs::remove_file(path) {
            Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                return fail(format!("Unable to remove '{}': {error}", path.display()));
            }
            _ => {}
        }
    }
    Ok(())
}

fn ticket(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("add", [name, options @ ..])) => {
            context.supports(&["--booth-conf", "--booth-key", "--force", "--name"])?;
            let options = pairs(options)?;
            let instance = Instance::of(context)?;
            let mut config = instance.read()?;
            let force = context.force();
            context.with_reports(|reports| config.add_ticket(name, &options, force, reports))?;
            instance.write(&config)
        }
        Some(("delete" | "remove", [name])) => {
            context.supports(&["--booth-conf", "--booth-key", "--name"])?;
            let instance = Instance::of(context)?;
            let mut config = instance.read()?;
            context.with_reports(|reports| config.remove_ticket(name, reports))?;
            instance.write(&config)
        }
        Some((verb @ ("grant" | "revoke"), rest)) => grant_or_revoke(context, verb, rest),
        _ => usage("ticket"),
    }
}

/// Runs `booth grant` or `booth revoke` for a ticket.
fn grant_or_revoke(context: &mut Context, verb: &str, words: &[String]) -> Cli {
    context.supports(&["--name"])?;
    let instance = Instance::of(context)?;
    let (ticket, site) = match words {
        [ticket] => {
            let cib = context.configuration()?;
            match booth::address(&cib, &instance.resource_config_path()) {
                Some(site) => (ticket, site),
                None => {
                    return fail("cannot determine local site ip, please specify site parameter");
                }
            }
        }
        [ticket, site] => (ticket, site.clone()),
        _ => return usage("ticket"),
    };
    let mut command = Command::new("booth");
    command.args([verb, "-s", &site, ticket]);
    run_external(
        &mut command,
        &format!("unable to {verb} booth ticket '{ticket}' for site '{site}'"),
    )
    .map(drop)
}

/// Runs an external command and returns its standard output. `failure` is the prefix of the error
/// message.
fn run_external(command: &mut Command, failure: &str) -> Cli<String> {
    let program = command.get_program().to_string_lossy().into_owned();
    match command.output() {
        Ok(output) if output.status.success() => {
            Ok(String::from_utf8_lossy(&output.stdout).into_owned())
        }
        Ok(output) => {
            let printed = String::from_utf8_lossy(&output.stderr);
            let printed = if printed.trim().is_empty() {
                String::from_utf8_lossy(&output.stdout)
            } else {
                printed
            };
            fail(format!("{failure}, reason: {}", printed.trim()))
        }
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => fail(format!(
            "{failure}: '{program}' is not installed on this host; it comes with the package of \
             booth, not with pcs"
        )),
        Err(error) => fail(format!("{failure}: unable to run '{program}': {error}")),
    }
}

fn create(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force", "--name"])?;
    let [word, address] = words else { return usage("create") };
    if word != "ip" {
        return usage("create");
    }
    let instance = Instance::of(context)?;
    let (config, force) = (instance.resource_config_path(), context.force());
    context.change(|env| booth::create(env, &instance.name, &config, address, force))
}

fn remove(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["-f", "--force", "--name"])?;
    if !words.is_empty() {
        return usage("remove");
    }
    let instance = Instance::of(context)?;
    let (config, force) = (instance.resource_config_path(), context.force());
    let ids = context.read(|env| booth::resources(env, &instance.name, &config, force))?;
    context.stop_before_delete(&ids)?;
    context.change(|env| booth::remove(env, &instance.name, &config, force))
}

fn restart(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--name"])?;
    if !words.is_empty() {
        return usage("restart");
    }
    let instance = Instance::of(context)?;
    let (config, force) = (instance.resource_config_path(), context.force());
    let mut ids = context.read(|env| booth::resources(env, &instance.name, &config, force))?;
    ids.truncate(1);
    crate::resource::live::run(context, "restart", &ids)
}

/// Fetches the booth configuration from another host.
fn fetch(context: &Context, node: &str, name: &str) -> Cli<BoothFiles> {
    let known = hosts::known_hosts()?;
    let peers = hosts::peers(&known, std::slice::from_ref(&node.to_owned()))?;
    let [peer] = peers.as_slice() else {
        return fail(format!("Host '{node}' is not known to pcs"));
    };
    let fields = vec![("name", name.to_owned())];
    let limit = hosts::request_timeout(context);
    let answer = hosts::run(send_request(peer, Request::GetBoothConfig, &fields, limit))?;
    let answer = answer.or_else(|trouble| fail(trouble.text(node)))?;
    let files: BoothFiles = serde_json::from_str(&answer.body)
        .or_else(|error| fail(format!("{node}: the answer of its pcsd cannot be read: {error}")))?;
    if files.config.is_empty() {
        return fail(format!("{node}: there is no booth configuration '{name}' there"));
    }
    Ok(files)
}

fn pull(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--request-timeout"])?;
    let [node] = words else { return usage("pull") };
    let instance = Instance::of(context)?;
    progress(&format!("Fetching booth config from node '{node}'..."));
    let files = fetch(context, node, &instance.name)?;
    Config::parse(&files.config).or_else(|error| fail(format!("{node}: {error}")))?;
    let Ok(key) = STANDARD.decode(&files.key) else {
        return fail(format!("{node}: the key of booth is not valid base64"));
    };
    if !key.is_empty() {
        write(&instance.key, &key, 0o600)?;
    }
    write(&instance.config, files.config.as_bytes(), 0o644)?;
    progress("Booth config saved");
    Ok(())
}

fn sync(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&[
        "--booth-conf",
        "--booth-key",
        "--name",
        "--request-timeout",
        "--skip-offline",
    ])?;
    if !words.is_empty() {
        return usage("sync");
    }
    let instance = Instance::of(context)?;
    let config = instance.text()?;
    Config::parse(&config).or_else(|error| {
        fail(format!("unable to parse '{}': {error}", instance.config.display()))
    })?;
    let key = match std::fs::read(&instance.key) {
        Ok(key) => STANDARD.encode(key),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => String::new(),
        Err(error) => {
            return fail(format!("Unable to read '{}': {error}", instance.key.display()));
        }
    };
    let (files, offline) =
        (BoothFiles { name: instance.name, config, key }, hosts::offline(context));
    context.call(|session| session.distribute_booth_files(&files, offline))
}

/// Prints booth's tickets, peers and daemon status.
pub(crate) fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name"])?;
    if !words.is_empty() {
        return usage("status");
    }
    let instance = Instance::of(context)?;
    let failure = "unable to obtain status of booth";
    let mut text = String::new();
    for (title, command) in
        [("TICKETS:", "list"), ("PEERS:", "peers"), ("DAEMON STATUS:", "status")]
    {
        let mut program = Command::new("booth");
        program.args([command, "-c", &instance.name]);
        let printed = run_external(&mut program, failure)?;
        text.push_str(&format!("{title}\n{}\n\n", printed.trim_end()));
    }
    context.print(text.trim_end());
    Ok(())
}

/// Starts, stops, enables or disables the systemd service of a booth arbitrator.
fn service(context: &mut Context, verb: &str, words: &[String]) -> Cli {
    context.supports(&["--name"])?;
    if !words.is_empty() {
        return match verb {
            "enable" => usage("enable"),
            "disable" => usage("disable"),
            "start" => usage("start"),
            _ => usage("stop"),
        };
    }
    let instance = Instance::of(context)?;
    let unit = format!("booth@{}", instance.name);
    let mut command = Command::new("systemctl");
    command.args([verb, &unit]);
    run_external(&mut command, &format!("Unable to {verb} {unit}"))?;
    let done = match verb {
        "enable" => "enabled",
        "disable" => "disabled",
        "start" => "started",
        _ => "stopped",
    };
    progress(&format!("{unit} {done}"));
    Ok(())
}
