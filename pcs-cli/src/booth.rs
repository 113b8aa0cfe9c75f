//! The `pcs booth` commands, which manage the configuration and resources of the external booth
//! ticket manager.

use std::path::PathBuf;

use action::syntax::words::sorted_pairs as pairs;
use admin::booth::{BoothError, BoothStatus, DEFAULT_NAME, Instance};
use pcs::booth::{self, Config};
use pcs::cluster::service::ServiceAction;

use crate::context::{Cli, Context, Failure, fail, print_error};
use crate::hosts::{self, progress};
use crate::json;

impl From<BoothError> for Failure {
    fn from(error: BoothError) -> Self {
        Self::Text(admin::Error::from(error).to_string())
    }
}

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
        "restart" => restart(context, rest),
        "sync" => sync(context, rest),
        "pull" => pull(context, rest),
        "status" => status(context, rest),
        "enable" | "disable" | "start" | "stop" => service(context, command, rest),
        _ => usage(""),
    }
}

/// Determines the booth instance from `--name`, `--booth-conf` and `--booth-key`.
fn instance(context: &Context) -> Cli<Instance> {
    let name = context.arguments.value("--name").unwrap_or(DEFAULT_NAME);
    let instance = Instance::named(&hosts::paths(), name)?;
    let value = |option| context.arguments.value(option).map(PathBuf::from);
    Ok(match (value("--booth-conf"), value("--booth-key")) {
        (Some(config), Some(key)) => instance.with_files(config, key),
        _ => instance,
    })
}

fn read(context: &Context, instance: &Instance) -> Cli<Config> {
    match instance.read() {
        Err(BoothError::Read { error, .. }) if context.has("--booth-conf") => {
            let reason = crate::context::reason(&error);
            print_error(&format!("Error: Unable to read Booth configuration: {reason}"));
            fail("Errors have occurred, therefore pcs is unable to continue")
        }
        config => Ok(config?),
    }
}

fn config(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--output-format", "--request-timeout"])?;
    let format = context.output_format(&["json", "text"])?;
    let instance = instance(context)?;
    let config = match words {
        [] => instance.read()?,
        [node] => {
            let files = context.call(|session| session.fetch_booth_files(node, instance.name()))?;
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
    let instance = instance(context)?;
    let config =
        context.call(|session| session.new_booth_config(&instance, &sites, &arbitrators))?;
    for (what, path) in [("key", instance.new_key_path()), ("config", instance.config_path())] {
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
    context.call(|session| session.set_up_booth(&instance, &config))
}

/// Adds the `enable-authfile` option that some booth builds require, or removes it for builds that
/// reject it.
fn authfile(context: &mut Context, command: &str, words: &[String]) -> Cli {
    context.supports(&["--booth-conf", "--booth-key", "--name"])?;
    let enable = command == "enable-authfile";
    if !words.is_empty() {
        return usage(if enable { "enable-authfile" } else { "clean-enable-authfile" });
    }
    let instance = instance(context)?;
    let mut config = read(context, &instance)?;
    config.enable_authfile(enable);
    Ok(instance.write(&config)?)
}

fn destroy(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--name"])?;
    if !words.is_empty() {
        return usage("destroy");
    }
    let instance = instance(context)?;
    context.call(|session| session.destroy_booth(&instance))
}

fn ticket(context: &mut Context, words: &[String]) -> Cli {
    match words.split_first().map(|(first, rest)| (first.as_str(), rest)) {
        Some(("add", [name, options @ ..])) => {
            context.supports(&["--booth-conf", "--booth-key", "--force", "--name"])?;
            let options = pairs(options)?;
            let instance = instance(context)?;
            let mut config = read(context, &instance)?;
            let force = context.force();
            context.with_reports(|reports| config.add_ticket(name, &options, force, reports))?;
            Ok(instance.write(&config)?)
        }
        Some(("delete" | "remove", [name])) => remove_ticket(context, name),
        _ => usage("ticket"),
    }
}

fn remove_ticket(context: &mut Context, name: &str) -> Cli {
    context.supports(&["--booth-conf", "--booth-key", "--name"])?;
    let instance = instance(context)?;
    let mut config = read(context, &instance)?;
    context.with_reports(|reports| config.remove_ticket(name, reports))?;
    instance.write(&config)?;
    let cib = (!context.has("--booth-conf")).then(|| context.session.cib().ok()).flatten();
    if cib.is_some_and(|cib| cib::tickets::find(&cib, name).is_some()) {
        context.warn(&format!(
            "the cluster still has a state of ticket '{name}'. Send the configuration to all sites \
             and arbitrators, restart booth there, then run 'pcs booth ticket cleanup {name}' on \
             each site"
        ));
    }
    Ok(())
}

fn restart(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--force", "--name"])?;
    if !words.is_empty() {
        return usage("restart");
    }
    let instance = instance(context)?;
    let (config, force) = (instance.resource_parameter(), context.force());
    let ids = context.read(|env| booth::resources(env, instance.name(), &config, force))?;
    let resource = ids.into_iter().next().unwrap_or_default();
    crate::change::perform(context, action::ResourceRestart { resource, node: None }.into())
}

fn pull(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--request-timeout"])?;
    let [node] = words else { return usage("pull") };
    let instance = instance(context)?;
    progress(&format!("Fetching booth config from node '{node}'..."));
    let files = context.call(|session| session.fetch_booth_files(node, instance.name()))?;
    instance.save(&files, node)?;
    progress("Booth config saved");
    if let Some(key) = instance.read()?.authfile().filter(|_| files.key.is_empty()) {
        context.warn(&format!("{node} has not sent the key '{key}'; copy it by hand"));
    }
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
    let (instance, offline) = (instance(context)?, hosts::offline(context));
    read(context, &instance)?;
    if let Some(key) = context.call(|session| session.sync_booth(&instance, offline))? {
        context.warn(&format!("the key '{key}' is outside /etc/booth; copy it by hand"));
    }
    Ok(())
}

/// Prints booth's problems, tickets, peers and daemon status.
pub(crate) fn status(context: &mut Context, words: &[String]) -> Cli {
    context.supports(&["--name", "--output-format"])?;
    if !words.is_empty() {
        return usage("status");
    }
    let format = context.output_format(&["json", "text"])?;
    let instance = instance(context)?;
    let status = context.call(|session| session.booth_status(&instance))?;
    if format == "json" {
        context.print(&json::pretty(&status));
    } else {
        context.shows_sentences = true;
        context.print_text(&status_text(&status));
    }
    match status.ticket_text {
        Some(_) => Ok(()),
        None => fail("unable to obtain status of booth"),
    }
}

fn status_text(status: &BoothStatus) -> String {
    let warnings: Vec<String> = status.problems.iter().map(ToString::to_string).collect();
    let mut sections =
        Vec::from_iter((!warnings.is_empty()).then(|| ("WARNINGS:", warnings.join("\n"))));
    if let Some(tickets) = &status.ticket_text {
        let daemon = status.daemon_text.as_deref().unwrap_or("booth does not run on this host");
        let texts = [
            ("TICKETS:", tickets.as_str()),
            ("PEERS:", &status.peer_text),
            ("DAEMON STATUS:", daemon),
        ];
        sections.extend(texts.map(|(title, text)| (title, text.trim_end().to_owned())));
    }
    sections.iter().map(|(title, text)| format!("{title}\n{text}\n\n")).collect()
}

/// Starts, stops, enables or disables a booth arbitrator.
fn service(context: &mut Context, verb: &str, words: &[String]) -> Cli {
    context.supports(&["--force", "--name"])?;
    let (action, command) = match verb {
        "enable" => (ServiceAction::Enable, "enable"),
        "disable" => (ServiceAction::Disable, "disable"),
        "start" => (ServiceAction::Start, "start"),
        _ => (ServiceAction::Stop, "stop"),
    };
    if !words.is_empty() {
        return usage(command);
    }
    let (instance, force) = (instance(context)?, context.force());
    context.call(|session| session.control_arbitrator(&instance, action, force))?;
    progress(&format!("booth@{} {}", instance.name(), action.participle()));
    Ok(())
}
