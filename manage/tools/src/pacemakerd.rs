//! `pacemakerd`: reports the version, which resource agents query. The daemon itself is
//! `systole node`.

use cib::Element;
use model::{ExitCode, FEATURE_SET};
use wire::tools::action::{Kind, Leave};

use client::live::Live;

use super::answer::{BUILD_NAME, ToolOutput, VERSION_NUMBER};
use super::frame::{self, Reply};
use super::options::{Options, Spec, Takes};

const TOOL: &str = "pacemakerd";

const SPECS: [Spec; 10] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('F', "features", Takes::Nothing),
    ('f', "foreground", Takes::Nothing),
    ('p', "pid-file", Takes::Value),
    ('S', "shutdown", Takes::Nothing),
    ('s', "standby", Takes::Nothing),
];

/// The version and build string.
pub(super) const BUILD: &str =
    concat!("Pacemaker 3.0.1 (Build: systole-", env!("CARGO_PKG_VERSION"), ")");

/// The supported features, using Pacemaker's names.
pub(super) const FEATURES: &str = "corosync-ge-2 monotonic remote systemd";

/// Runs `pacemakerd`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    Ok(execute(&options).unwrap_or_else(Reply::from).render(TOOL, arguments, xml))
}

fn features() -> Reply {
    let list = FEATURES.split(' ').fold(Element::new("features"), |list, feature| {
        list.with_child(frame::with_text("feature", feature))
    });
    let element = Element::new("pacemakerd")
        .with("version", VERSION_NUMBER)
        .with("build", BUILD_NAME)
        .with("feature_set", FEATURE_SET)
        .with_child(list);
    Reply::new(format!("{BUILD}\n Supporting v{FEATURE_SET}: {FEATURES}\n"), vec![element])
}

fn execute(options: &Options) -> Result<Reply, ToolOutput> {
    if options.has("features") {
        return Ok(features());
    }
    if options.has("shutdown") {
        let left = Live::connect(TOOL)
            .and_then(|mut live| live.act(Kind::Leave(Leave { all: false })))
            .map_err(|error| ToolOutput::fail(error.code(), format!("{TOOL}: {error}")))?;
        return match ExitCode::from_code(left.code) {
            ExitCode::Ok => Ok(Reply::default()),
            code => Err(ToolOutput::fail(code, format!("{TOOL}: {}", left.message))),
        };
    }
    Err(ToolOutput::fail(
        ExitCode::Fatal,
        format!(
            "{TOOL}: the cluster is started with `pcs cluster start` or `systemctl start pacemaker`"
        ),
    ))
}

const USAGE: &str = "\
pacemakerd - version and end of the cluster's daemon on this node
Usage: pacemakerd [options]

 -$, --version      Version information
 -F, --features     Version and feature set
 -S, --shutdown     Stop the cluster on this node in order
     --output-as=FORMAT
                    text or xml
 -h, --help         This text

The cluster is started with `pcs cluster start`.
";

#[cfg(test)]
mod tests {
    use super::answer;

    #[test]
    fn the_version_starts_with_the_line_that_agents_parse() {
        for option in ["-$", "--version", "-F"] {
            assert!(
                answer(&[option.to_owned()]).unwrap_or_else(|a| a).out.starts_with("Pacemaker 3.")
            );
        }
    }
}
