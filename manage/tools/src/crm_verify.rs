//! `crm_verify`: checks a CIB for syntax errors and common configuration mistakes.

use std::borrow::Cow;

use cib::validate::{self, Level};
use cib::{Element, upgrade};
use model::calendar::Moment;
use model::{ExitCode, Score};
use status::facts;

use client::cib_source::{self, CibSource};

use super::answer::{ToolOutput, xml_input};
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_verify";

const SPECS: [Spec; 11] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('q', "quiet", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('L', "live-check", Takes::Nothing),
    ('x', "xml-file", Takes::Value),
    ('p', "xml-pipe", Takes::Nothing),
    ('X', "xml-text", Takes::Value),
    ('S', "save-xml", Takes::Value),
];

/// Runs `crm_verify`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    formatted(arguments).unwrap_or_else(|output| output).print()
}

/// Returns the result in the format that `--output-as` selects.
fn formatted(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    if options.value("output-as") == Some("none") {
        return Ok(ToolOutput { code: answer(&options).code, ..ToolOutput::default() });
    }
    let xml = frame::wants_xml(&options)?;
    let output = answer(&options);
    Ok(match (xml, output.code) {
        (false, _) => output,
        (true, None) => frame::xml(TOOL, arguments, Vec::new()),
        (true, Some(_)) => frame::with_status(TOOL, arguments, Vec::new(), output),
    })
}

fn answer(options: &Options) -> ToolOutput {
    input(options).map_or_else(|output| output, |document| verify(options, &document))
}

fn input(options: &Options) -> Result<Element, ToolOutput> {
    // Any other source takes precedence over `--live-check`.
    let read = xml_input(options);
    if read.is_none() && options.has("live-check") {
        return CibSource::open().and_then(|mut source| source.query()).map_err(|error| {
            ToolOutput::fail(error.code(), format!("{TOOL}: CIB query failed: {}", error.chain()))
        });
    }
    let Some(read) = read else {
        return Err(ToolOutput::fail(
            ExitCode::Error,
            "crm_verify: No configuration source specified.  Use --help for usage information.",
        ));
    };
    read.map_err(|error| ToolOutput::fail(ExitCode::Config, format!("{TOOL}: {error}")))
}

fn verify(options: &Options, document: &Element) -> ToolOutput {
    if document.name() != "cib" {
        return ToolOutput::fail(
            ExitCode::Config,
            "crm_verify: This tool can only check complete configurations \
             (i.e. those starting with <cib>).",
        );
    }
    let from = options.value("xml-file").map(|file| format!("{file}: ")).unwrap_or_default();
    // Check an old configuration in its upgraded form, as the cluster would interpret it.
    let current = upgrade::to_third_generation(document).unwrap_or(Cow::Borrowed(document));
    let (usable, mut answer) = check_configuration(document, &current, &from);
    if usable && options.has("verbose") {
        answer.err.push_str(&threshold_warnings(&current));
    }
    if options.has("quiet") && options.value("output-as") != Some("xml") {
        answer.err.clear();
    }
    if !usable {
        return answer;
    }
    if let Some(file) = options.value("save-xml")
        && let Err(error) = cib_source::write(file.as_ref(), &current)
    {
        return ToolOutput::fail(ExitCode::CantCreat, format!("crm_verify: {}", error.chain()));
    }
    answer
}

/// Validates a configuration. Returns `true` if it is usable, together with the messages and exit
/// status.
fn check_configuration(document: &Element, current: &Element, from: &str) -> (bool, ToolOutput) {
    let mut findings = validate::check(document);
    if findings.iter().all(|finding| finding.level == Level::Warning) {
        findings.extend(validate::sense(current));
    }
    let mut answer = ToolOutput::default();
    for finding in &findings {
        let level = match finding.level {
            Level::Error => "error: ",
            Level::Warning => "warning: ",
        };
        answer.err.push_str(&format!("{from}{level}{finding}\n"));
    }
    if findings.iter().any(|finding| finding.level == Level::Error) {
        answer.err.push_str("crm_verify: Errors found during check: config not valid\n");
        answer.code = Some(ExitCode::Config);
        return (false, answer);
    }
    // Look for unclean nodes only if the CIB has a status section. Without one, as in input from
    // crmsh, the node states are unknown.
    let lost = if document.child("status").is_some() { unclean_nodes(current) } else { Vec::new() };
    let conflicts = pengine::NameConflict::all(current).map(|one| one.to_string()).collect();
    let invalid = [invalid_meta_attributes(current), invalid_dates(current), conflicts].concat();
    if !lost.is_empty() || !invalid.is_empty() || document.get("validate-with") == Some("none") {
        for text in invalid {
            answer.err.push_str(&format!("{from}warning: {text}\n"));
        }
        for node in lost {
            answer.err.push_str(&format!(
                "{from}warning: node `{node}` is unclean: its resources are in an unknown \
                 state, and it must be fenced; if you are sure that it is off, run 'pcs stonith \
                 confirm {node}'\n"
            ));
        }
        answer.err.push_str("crm_verify: Warnings found during check: config may not be valid\n");
        answer.code = Some(ExitCode::Config);
    }
    (true, answer)
}

/// Returns a warning for each meta-attribute whose value the scheduler replaces with the default.
fn invalid_meta_attributes(document: &Element) -> Vec<String> {
    let sections = ["resources", "rsc_defaults"].map(|name| document.at(&["configuration", name]));
    let elements = sections.into_iter().flatten().flat_map(Element::descendants);
    let sets = elements.filter(|element| element.name() == "meta_attributes");
    let warning = |pair: &Element| {
        let (id, name, value) = (pair.id()?, pair.get("name")?, pair.get("value")?);
        let expected = unmet_expectation(name, value)?;
        Some(format!(
            "`{name}` in `{id}` is `{value}`, but must be {expected}; the default applies"
        ))
    };
    sets.flat_map(Element::children).filter_map(warning).collect()
}

/// Returns a warning for each date of a rule that the scheduler ignores.
fn invalid_dates(document: &Element) -> Vec<String> {
    let expressions = document.descendants().filter(|element| element.name() == "date_expression");
    let warning = |expression: &Element, name: &str| {
        let (id, value) = (expression.id()?, expression.get(name)?);
        Moment::parse(value, Moment::default()).is_none().then(|| {
            format!("`{name}` in `{id}` is `{value}`, but must be a date such as 2024-12-20; it is ignored")
        })
    };
    expressions.flat_map(|one| ["start", "end"].map(|name| warning(one, name))).flatten().collect()
}

/// Describes the valid values of a meta-attribute, unless `value` is one of them.
fn unmet_expectation(name: &str, value: &str) -> Option<String> {
    let score = value.parse::<Score>().ok();
    let one_of = |words: &[&str]| {
        let is_valid = words.iter().any(|word| word.eq_ignore_ascii_case(value));
        (!is_valid).then(|| format!("one of {}", words.join(", ")))
    };
    match name {
        _ if value.eq_ignore_ascii_case("#default") => None,
        "priority" | "resource-stickiness" => score.is_none().then(|| "a score".to_owned()),
        "migration-threshold" => {
            score.is_none_or(|score| score < Score::ZERO).then(|| "a score of 0 or more".to_owned())
        }
        "multiple-active" => one_of(&["stop_start", "stop_only", "stop_unexpected", "block"]),
        "requires" => one_of(&["nothing", "quorum", "fencing", "unfencing"]),
        _ => None,
    }
}

/// Returns a warning for each resource that has reached its migration threshold on a node.
fn threshold_warnings(document: &Element) -> String {
    let counts = facts::seen(document).status.fail_counts.into_iter();
    let mut lines = String::new();
    for failed in counts.filter(|failed| failed.count >= failed.threshold) {
        lines.push_str(&format!(
            "warning: {} cannot run on {} due to reaching migration threshold (clean up resource to \
             allow again)\n",
            failed.resource, failed.node
        ));
    }
    lines
}

/// Returns the names of the unclean nodes.
fn unclean_nodes(document: &Element) -> Vec<String> {
    let seen = facts::seen(document);
    let unclean = seen.status.nodes.into_iter().filter(|node| node.unclean);
    unclean.map(|node| node.name).collect()
}

const USAGE: &str = "\
Usage:
  crm_verify [OPTION...]

Check a cluster configuration: its syntax, and common mistakes in what it says. What is wrong is
printed with its line. Exits 0 when the configuration can be used, 78 when it can't, has no schema,
has an invalid meta-attribute, or leaves a node in doubt

Data sources:
  -L, --live-check        Check the configuration used by the running cluster (or CIB_file)
  -x, --xml-file=FILE     Check the configuration in the named file
  -p, --xml-pipe          Check the configuration piped in via stdin
  -X, --xml-text=XML      Check the configuration in the supplied string

Additional options:
  -S, --save-xml=FILE     Save the verified XML to the named file
  --output-as=FORMAT      text (default), xml or none
  --output-to=FILE        Write the XML output to a file

Application Options:
  -h, --help              Show this text
  -$, --version           Display software version and exit
  -V, --verbose           Also name resources that failed too often on a node to run there again
  -q, --quiet             Say it with the exit status alone
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::{Options, SPECS, answer};

    fn run_with(document: &str) -> super::ToolOutput {
        let words = ["-X".to_owned(), document.to_owned()];
        answer(&Options::parse(&words, &SPECS).unwrap())
    }

    #[test]
    fn verbose_output_reports_a_reached_migration_threshold() {
        let text = r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0" have-quorum="1"><configuration>
            <crm_config><cluster_property_set id="o"><nvpair id="n" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/></nodes><resources><primitive id="web" class="ocf" provider="heartbeat" type="Dummy">
            <meta_attributes id="m"><nvpair id="t" name="migration-threshold" value="1"/></meta_attributes></primitive></resources>
            <constraints/></configuration><status><node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member">
            <transient_attributes id="1"><instance_attributes id="s1"><nvpair id="f" name="fail-count-web#monitor_10000" value="2"/>
            </instance_attributes></transient_attributes></node_state></status></cib>"#;
        let words = ["-V".to_owned(), "-X".to_owned(), text.to_owned()];
        let output = answer(&Options::parse(&words, &SPECS).unwrap());
        assert!(
            output.err.contains("web cannot run on n1 due to reaching migration threshold"),
            "{}",
            output.err
        );
        assert_eq!((run_with(text).err.as_str(), output.code), ("", None));
    }

    #[test]
    fn a_remote_node_with_the_name_of_a_cluster_node_fails_the_check() {
        let output = run_with(
            r#"<cib validate-with="pacemaker-3.9" epoch="1" num_updates="0" admin_epoch="0"><configuration>
            <crm_config><cluster_property_set id="o"><nvpair id="n" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
            <nodes><node id="1" uname="n1"/></nodes><resources><primitive id="N1" class="ocf" provider="pacemaker" type="remote"/></resources>
            <constraints/></configuration></cib>"#,
        );
        assert!(output.err.contains("'N1' is the name of a cluster node"), "{}", output.err);
        assert_eq!(output.code, Some(ExitCode::Config));
    }

    #[test]
    fn an_invalid_meta_attribute_fails_the_check() {
        for (name, valid, invalid) in [
            ("resource-stickiness", "-5", "high"),
            ("priority", "#default", "x"),
            ("migration-threshold", "INFINITY", "-1"),
            ("multiple-active", "block", "x"),
            ("requires", "quorum", "x"),
        ] {
            let with = |value: &str| {
                run_with(&format!(
                    "<cib validate-with='pacemaker-3.9' epoch='1' num_updates='0' admin_epoch='0'>\
                     <configuration><crm_config/><nodes/><resources>\
                     <primitive id='f' class='stonith' type='fence_x'><meta_attributes id='m'>\
                     <nvpair id='n' name='{name}' value='{value}'/></meta_attributes></primitive>\
                     </resources><constraints/></configuration></cib>"
                ))
            };
            assert_eq!(with(valid).code, None, "{name}");
            let output = with(invalid);
            assert_eq!(output.code, Some(ExitCode::Config), "{name}");
            let start = format!("warning: `{name}` in `n` is `{invalid}`, but must be ");
            assert!(output.err.starts_with(&start), "{}", output.err);
        }
    }

    #[test]
    fn an_invalid_date_is_reported() {
        let rule =
            "<rule><date_expression id='d' start='20.12.2024' end='2025-01-01 12:00'/></rule>";
        let warnings = super::invalid_dates(&cib::parse(rule).unwrap());
        assert_eq!(warnings.len(), 1, "{warnings:?}");
        assert!(warnings[0].starts_with("`start` in `d` is `20.12.2024`"), "{warnings:?}");
    }

    #[test]
    fn given_xml_takes_precedence_over_the_cluster() {
        let words = ["-X", "<resources/>", "-L"].map(str::to_owned);
        let output = answer(&Options::parse(&words, &SPECS).unwrap());
        assert!(output.err.contains("can only check complete configurations"), "{}", output.err);
    }

    #[test]
    fn a_sensible_configuration_passes_in_silence() {
        let document = cib::edit::empty();
        let mut document = document;
        document.at_mut(&["configuration", "crm_config"]).unwrap().push(
            cib::parse(
                "<cluster_property_set id=\"o\"><nvpair id=\"o1\" name=\"stonith-enabled\" value=\"false\"/></cluster_property_set>",
            )
            .unwrap(),
        );
        let output = run_with(&document.to_xml());
        assert_eq!((output.err.as_str(), output.code), ("", None));
    }

    /// A CIB on a node's disk, or one from crmsh, has no status section.
    #[test]
    fn a_configuration_needs_no_status() {
        let text = "<cib validate-with=\"pacemaker-3.9\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\"><configuration>\
             <crm_config><cluster_property_set id=\"o\"><nvpair id=\"n\" name=\"stonith-enabled\" value=\"false\"/></cluster_property_set></crm_config>\
             <nodes/><resources/><constraints/></configuration></cib>";
        let output = run_with(text);
        assert_eq!((output.err.as_str(), output.code), ("", None));
        let fenced = text
            .replace("\"false\"", "\"true\"")
            .replace("<nodes/>", "<nodes><node id=\"1\" uname=\"n1\"/></nodes>")
            .replace(
                "<resources/>",
                "<resources><primitive id=\"f\" class=\"stonith\" type=\"fence_x\"/></resources>",
            );
        let output = run_with(&fenced);
        assert_eq!((output.err.as_str(), output.code), ("", None));
        let running = fenced.replace("</cib>", "<status/></cib>");
        assert!(run_with(&running).err.contains("node `n1` is unclean"));
    }

    /// Legacy option names must take effect even though the configuration has not been upgraded.
    #[test]
    fn an_old_configuration_is_upgraded_before_it_is_verified() {
        let output = run_with(
            "<cib validate-with=\"pacemaker-1.2\" epoch=\"1\" num_updates=\"0\" admin_epoch=\"0\"><configuration>\
             <crm_config><cluster_property_set id=\"o\"><nvpair id=\"n\" name=\"stonith_enabled\" value=\"false\"/></cluster_property_set></crm_config>\
             <nodes/><resources/><constraints/></configuration></cib>",
        );
        assert_eq!((output.err.as_str(), output.code), ("", None));
    }

    #[test]
    fn an_error_is_printed_with_its_line_number() {
        let document =
            cib::edit::empty().to_xml().replace("<nodes/>", "<nodes><nod id=\"1\"/></nodes>");
        let output = run_with(&document);
        assert_eq!(output.code, Some(ExitCode::Config));
        assert!(
            output.err.starts_with(
                "error: line 4: <nod id=\"1\"> can't stand inside <nodes>; did you mean `node`?\n"
            ),
            "{}",
            output.err
        );
        assert_eq!(run_with("<resources/>").code, Some(ExitCode::Config));
        assert_eq!(run_with("<cib").code, Some(ExitCode::Config));
    }
}
