//! Stand-ins for `pacemaker-based`, `pacemaker-controld`, `pacemaker-fenced` and
//! `pacemaker-schedulerd`.
//!
//! Other tools run these programs to get option metadata. `systole node` does the daemons' actual
//! work.

use model::ExitCode;
use pcs::metadata::{OptionClass, Parameter};

use super::answer::{ToolOutput, VERSION, VERSION_NUMBER};
use super::list_options::{self, Title};

/// A Pacemaker daemon and the options that its metadata lists.
struct Daemon {
    title: Title,
    class: OptionClass,
    has: fn(&str) -> bool,
}

const BASED: Daemon = Daemon {
    title: Title {
        name: "pacemaker-based",
        short: "Options of the configuration",
        long: "Cluster options that control access to the configuration",
    },
    class: OptionClass::Cluster,
    has: |name| ["enable-acl", "cluster-ipc-limit"].contains(&name),
};

const CONTROLD: Daemon = Daemon {
    title: Title {
        name: "pacemaker-controld",
        short: "Options of the controller",
        long: "Cluster options that control how nodes join and how transitions are executed",
    },
    class: OptionClass::Cluster,
    has: |name| CONTROLLER.contains(&name),
};

const FENCED: Daemon = Daemon {
    title: Title {
        name: "pacemaker-fenced",
        short: "Options of all fence devices",
        long: "Parameters that are available for all fencing resources, regardless of the agent",
    },
    class: OptionClass::Fencing,
    has: |_| true,
};

const SCHEDULERD: Daemon = Daemon {
    title: Title {
        name: "pacemaker-schedulerd",
        short: "Options of the scheduler",
        long: "Cluster options that control resource placement and recovery from failures",
    },
    class: OptionClass::Cluster,
    has: |name| !(BASED.has)(name) && !CONTROLLER.contains(&name),
};

const CONTROLLER: [&str; 15] = [
    "cluster-infrastructure",
    "cluster-name",
    "cluster-recheck-interval",
    "dc-deadtime",
    "dc-version",
    "election-timeout",
    "fence-reaction",
    "join-finalization-timeout",
    "join-integration-timeout",
    "load-threshold",
    "node-action-limit",
    "shutdown-escalation",
    "stonith-max-attempts",
    "stonith-watchdog-timeout",
    "transition-delay",
];

pub(crate) fn run_based(arguments: &[String]) -> ExitCode {
    answer(&BASED, arguments).print()
}

pub(crate) fn run_controld(arguments: &[String]) -> ExitCode {
    answer(&CONTROLD, arguments).print()
}

pub(crate) fn run_fenced(arguments: &[String]) -> ExitCode {
    answer(&FENCED, arguments).print()
}

pub(crate) fn run_schedulerd(arguments: &[String]) -> ExitCode {
    answer(&SCHEDULERD, arguments).print()
}

fn answer(daemon: &Daemon, arguments: &[String]) -> ToolOutput {
    let tool = daemon.title.name;
    let usage = format!(
        "usage: {tool} metadata|version\n\nLists the available options. The daemon itself is \
         `systole node`, which `pcs cluster start` starts.\n"
    );
    match arguments.first().map(String::as_str) {
        Some("metadata") => {
            let options = pcs::builtin::options(daemon.class).into_iter();
            let options = options.filter(|option| (daemon.has)(&option.name)).map(with_ocf_type);
            let parameters = options.map(|option| list_options::parameter(&option));
            let described = list_options::agent(&daemon.title, parameters);
            ToolOutput::text(format!("<?xml version=\"1.0\"?>\n{}", described.to_xml()))
        }
        Some("version") => ToolOutput::text(format!(
            "CRM Version: {VERSION_NUMBER} (systole-{})\n",
            env!("CARGO_PKG_VERSION")
        )),
        Some("--version" | "-$") => ToolOutput::text(VERSION),
        Some("--help" | "-?") => ToolOutput::text(usage),
        _ => ToolOutput::fail(ExitCode::Usage, usage.trim_end()),
    }
}

/// Maps an option's type to an OCF agent type, because clients of this metadata accept only those.
fn with_ocf_type(mut option: Parameter) -> Parameter {
    let kind = match option.kind.as_str() {
        "duration" | "timeout" => "time",
        "count" | "nonnegative_integer" | "score" => "integer",
        "version" => "string",
        _ => return option,
    };
    option.kind = kind.into();
    option
}

#[cfg(test)]
mod tests {
    use super::*;

    fn metadata(daemon: &Daemon) -> String {
        answer(daemon, &["metadata".to_owned()]).out
    }

    #[test]
    fn each_cluster_option_is_in_the_metadata_of_one_daemon() {
        let output = [&BASED, &CONTROLD, &SCHEDULERD].map(metadata).concat();
        for option in pcs::builtin::options(OptionClass::Cluster) {
            let parameter = format!("<parameter name=\"{}\"", option.name);
            assert_eq!(output.matches(&parameter).count(), 1, "{}", option.name);
        }
        // Check that the metadata has no extensions, because the Python pcs validates it against
        // the OCF agent schema.
        for unknown in ["type=\"duration\"", "advanced=", "generated="] {
            assert!(!output.contains(unknown), "{unknown}");
        }
        assert!(metadata(&FENCED).contains("pcmk_host_list"));
    }

    #[test]
    fn running_a_pacemaker_daemon_directly_is_refused() {
        let refused = answer(&CONTROLD, &[]);
        assert_eq!(refused.code, Some(ExitCode::Usage));
        assert!(refused.err.contains("systole node"));
    }
}
