//! `cibadmin`: queries and modifies the CIB.

use std::fmt::Write as _;

use cib::edit::{self, Request, Target};
use cib::{Element, acl, digest, xpath};
use model::ExitCode;

use client::cib_source::{CibSource, SourceError};
use client::users;

use super::access_view::{self, Style};
use super::answer::{ToolOutput, VERSION, xml_input};
use super::frame;
use super::options::{Options, Spec, Takes};
use super::pacemakerd::{BUILD, FEATURES};

const SPECS: [Spec; 35] = [
    ('?', "help", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('!', "features", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('u', "upgrade", Takes::Nothing),
    ('Q', "query", Takes::Nothing),
    ('E', "erase", Takes::Nothing),
    ('B', "bump", Takes::Nothing),
    ('C', "create", Takes::Nothing),
    ('M', "modify", Takes::Nothing),
    ('P', "patch", Takes::Nothing),
    ('R', "replace", Takes::Nothing),
    ('D', "delete", Takes::Nothing),
    ('d', "delete-all", Takes::Nothing),
    ('a', "empty", Takes::Optional),
    ('5', "md5-sum", Takes::Nothing),
    ('6', "md5-sum-versioned", Takes::Nothing),
    ('S', "show-access", Takes::Optional),
    ('f', "force", Takes::Nothing),
    ('t', "timeout", Takes::Value),
    ('U', "user", Takes::Value),
    ('s', "sync-call", Takes::Nothing),
    ('l', "local", Takes::Nothing),
    ('c', "allow-create", Takes::Nothing),
    ('n', "no-children", Takes::Nothing),
    ('X', "xml-text", Takes::Value),
    ('x', "xml-file", Takes::Value),
    ('p', "xml-pipe", Takes::Nothing),
    ('o', "scope", Takes::Value),
    (' ', "obj_type", Takes::Value),
    ('A', "xpath", Takes::Value),
    ('e', "node-path", Takes::Nothing),
    ('N', "node", Takes::Value),
    ('h', "host", Takes::Optional),
    ('m', "score", Takes::Nothing),
];

const COMMANDS: [&str; 13] = [
    "upgrade",
    "query",
    "erase",
    "bump",
    "create",
    "modify",
    "patch",
    "replace",
    "delete",
    "delete-all",
    "empty",
    "md5-sum",
    "md5-sum-versioned",
];

/// Runs `cibadmin`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).print()
}

fn answer(arguments: &[String]) -> ToolOutput {
    let options = match Options::parse(arguments, &SPECS) {
        Ok(options) => options,
        Err(error) => return usage(&format!("cibadmin: {error}\n")),
    };
    // `-h` asks for help, but Pacemaker 2 takes `-h NODE` for `--host`.
    if options.has("help") || (options.has("host") && options.value("host").is_none()) {
        return ToolOutput::text(USAGE);
    }
    if options.has("version") {
        return ToolOutput::text(VERSION);
    }
    if options.has("features") {
        return ToolOutput::text(format!("{BUILD}: {FEATURES}\n"));
    }
    let Some(command) = options.last_of(&COMMANDS) else { return usage("") };
    if let Some(text) = options.value("timeout")
        && frame::milliseconds(text.trim_start_matches('-')).is_none()
    {
        return usage(&format!("cibadmin: invalid timeout: `{text}`\n"));
    }
    if matches!(command, "erase" | "delete-all" | "upgrade") && !options.has("force") {
        return ToolOutput::fail(
            ExitCode::Unsafe,
            "The supplied command is considered dangerous.  To prevent accidental destruction of \
             the cluster, the --force flag is required in order to proceed.",
        );
    }
    if let Some(word) = options.words.first().filter(|_| command != "empty") {
        return usage(&format!("cibadmin: `{word}` is not an option\n"));
    }
    if command == "empty" {
        return empty(&options);
    }
    let xml = match xml_input(&options).transpose() {
        Ok(xml) => xml,
        Err(error) => return ToolOutput::fail(ExitCode::Config, error),
    };
    let mut output = match command {
        "md5-sum" | "md5-sum-versioned" => return sum(command, xml.as_ref()),
        "query" => query(&options),
        _ => match request(command, &options, xml) {
            Ok(request) => change(&options, &request),
            Err(output) => return output,
        },
    };
    if let Some(scope) = unknown_scope(&options) {
        let warning =
            format!("warning: unknown section `{scope}`; the whole CIB is used instead\n");
        output.err.insert_str(0, &warning);
    }
    output
}

fn usage(first: &str) -> ToolOutput {
    ToolOutput {
        err: format!("{first}{USAGE}"),
        code: Some(ExitCode::Usage),
        ..ToolOutput::default()
    }
}

fn empty(options: &Options) -> ToolOutput {
    let mut document = edit::empty();
    if let Some(schema) = options.value("empty").or(options.words.first().map(String::as_str)) {
        document.set("validate-with", schema);
    }
    ToolOutput::text(document.to_xml())
}

fn sum(command: &str, xml: Option<&Element>) -> ToolOutput {
    let Some(xml) = xml else {
        return ToolOutput::fail(ExitCode::Usage, "Please supply XML to process with -X, -x or -p");
    };
    let (label, digest) = if command == "md5-sum" {
        ("Digest: ".to_owned(), digest::v1(xml))
    } else {
        (format!("Versioned ({}) digest: ", edit::FEATURE_SET), digest::v2(xml))
    };
    ToolOutput { out: format!("{digest}\n"), err: label, code: None }
}

/// Returns the value of `--scope`, unless an `--xpath` follows it.
fn scope(options: &Options) -> Option<&str> {
    let last = options.last_of(&["scope", "obj_type", "xpath"]).filter(|name| *name != "xpath")?;
    options.value(last).filter(|scope| !matches!(*scope, "" | "all" | "cib"))
}

fn unknown_scope(options: &Options) -> Option<&str> {
    scope(options).filter(|scope| !edit::is_section(scope))
}

fn target(options: &Options) -> Target {
    match (options.last_of(&["scope", "obj_type", "xpath"]), scope(options)) {
        (Some("xpath"), _) => Target::XPath(options.value("xpath").unwrap_or_default().to_owned()),
        (_, Some(section)) if edit::is_section(section) => Target::Section(section.to_owned()),
        _ => Target::Document,
    }
}

fn request(command: &str, options: &Options, xml: Option<Element>) -> Result<Request, ToolOutput> {
    let target = target(options);
    // A mistyped section must not turn the change of one section into a change of all, which XML
    // without an id could do.
    let is_unspecific = command != "patch" && xml.as_ref().is_some_and(|xml| xml.id().is_none());
    if let Some(scope) = unknown_scope(options)
        && (command == "create" || is_unspecific)
    {
        let sections = edit::SECTIONS.join(", ");
        let text =
            format!("cibadmin: unknown section `{scope}`; use configuration, {sections}, status");
        return Err(ToolOutput::fail(ExitCode::Config, text));
    }
    let needed = |xml: Option<Element>| {
        xml.ok_or_else(|| {
            let text = format!(
                "cibadmin: --{command} needs XML; give it with --xml-text, --xml-file or --xml-pipe"
            );
            ToolOutput::fail(ExitCode::Software, text)
        })
    };
    Ok(match command {
        "create" => Request::Create { target, xml: needed(xml)? },
        "modify" => {
            Request::Modify { target, xml: needed(xml)?, allow_create: options.has("allow-create") }
        }
        "replace" => Request::Replace { target, xml: needed(xml)? },
        "delete" | "delete-all" => {
            // Ignore any XML input if an XPath is given, because that identifies the elements by
            // itself.
            let xml = if matches!(target, Target::XPath(_)) { None } else { Some(needed(xml)?) };
            match command {
                "delete" => Request::Delete { target, xml },
                _ => Request::DeleteAll { target, xml },
            }
        }
        "patch" => Request::Patch(needed(xml)?),
        "upgrade" => Request::Upgrade,
        "erase" => Request::Erase,
        _ => Request::Bump,
    })
}

fn change(options: &Options, request: &Request) -> ToolOutput {
    let mut source = match CibSource::open_as(options.value("user")) {
        Ok(source) => source,
        Err(error) => return not_connected(&error),
    };
    let changed = source.send_as(user(options).as_deref(), request);
    let ignored = match request {
        Request::Create { xml, .. }
        | Request::Modify { xml, .. }
        | Request::Replace { xml, .. }
        | Request::Patch(xml) => {
            cib::ignored::IgnoredOption::set_between(&Element::new("cib"), xml)
        }
        _ => Vec::new(),
    };
    match changed {
        Ok(()) => ToolOutput::default().warn_of(ignored),
        Err(error) => {
            let mut output = failed(&error, Some(request));
            if let (ExitCode::Exists, Request::Create { target, xml }) = (error.code(), request) {
                let document = source.query_as(user(options).as_deref()).ok();
                let existing = document.and_then(|document| first_existing(&document, target, xml));
                output.out = failed_creation(existing.unwrap_or(xml)).to_xml();
            }
            output
        }
    }
}

/// If `xml` is a section or a whole CIB, returns the first of the section's children that `document`
/// already has.
fn first_existing<'a>(
    document: &Element,
    target: &Target,
    xml: &'a Element,
) -> Option<&'a Element> {
    let given = match target {
        Target::Section(name) if xml.name() == "cib" => edit::section(xml, name)?,
        Target::Section(_) | Target::Document | Target::XPath(_) => xml,
    };
    let section = edit::section(document, given.name())?;
    given.children().find(|new| {
        section.children_named(new.name()).any(|old| new.id().is_none() || old.id() == new.id())
    })
}

/// Returns the report on an element that cannot be created because it exists.
fn failed_creation(xml: &Element) -> Element {
    let mut update = Element::new("failed_update");
    if let Some(id) = xml.id() {
        update.set("id", id);
    }
    update.set("object-type", xml.name());
    update.set("operation", "cib_create");
    update.set("reason", error_text(ExitCode::Exists));
    Element::new("failed").with_child(update.with_child(xml.clone()))
}

fn not_connected(error: &SourceError) -> ToolOutput {
    let code = error.code();
    ToolOutput::fail(
        code,
        format!(
            "Could not connect to the CIB: {}\nInit failed, could not perform requested operations",
            error.chain()
        ),
    )
}

/// Returns Pacemaker's error text for an exit status. Scripts match on these strings.
fn error_text(code: ExitCode) -> &'static str {
    match code {
        ExitCode::NoSuch => "No such device or address",
        ExitCode::Exists => "File exists",
        ExitCode::Config => "Update does not conform to the configured schema",
        ExitCode::Old => "Update was older than existing configuration",
        ExitCode::Digest => "Application of update diff failed",
        ExitCode::InsufficientPriv | ExitCode::NoPerm => "Permission denied",
        ExitCode::Quorum => "Operation requires quorum",
        ExitCode::Disconnect => "Transport endpoint is not connected",
        ExitCode::Usage => "Invalid argument",
        other => other.text(),
    }
}

fn failed(error: &SourceError, request: Option<&Request>) -> ToolOutput {
    if matches!(error, SourceError::File { .. } | SourceError::NotXml { .. }) {
        return not_connected(error);
    }
    let (code, reason) = match (request, error.code()) {
        (Some(Request::Patch(xml)), ExitCode::DataErr) if xml.name() != "diff" => {
            (ExitCode::Software, error_text(ExitCode::Usage))
        }
        (Some(Request::Patch(_)), ExitCode::DataErr | ExitCode::NoSuch | ExitCode::Digest) => {
            (ExitCode::Error, error_text(ExitCode::Digest))
        }
        (_, code) => (code, error_text(code)),
    };
    ToolOutput::fail(code, format!("Call failed: {reason} ({})", error.chain()))
}

fn query(options: &Options) -> ToolOutput {
    let document = match CibSource::open().map(|mut source| source.query_as(None)) {
        Ok(Ok(document)) => document,
        Ok(Err(error)) => return failed(&error, None),
        Err(error) => return not_connected(&error),
    };
    if options.has("show-access") {
        return show_access(options, &document);
    }
    let Some(document) =
        users::permissions(user(options).as_deref(), &document).readable(&document)
    else {
        return ToolOutput::fail(ExitCode::InsufficientPriv, "Call failed: Permission denied");
    };
    let bare = |element: &Element| {
        if options.has("no-children") { element.without_content() } else { element.clone() }
    };
    match target(options) {
        Target::XPath(text) => {
            let shown = match (options.has("node-path"), options.has("no-children")) {
                (true, true) => XPathOutput::Ids,
                (true, false) => XPathOutput::Paths,
                (false, _) => XPathOutput::Elements,
            };
            query_xpath(&document, &text, shown, &bare)
        }
        Target::Section(name) => match edit::section(&document, &name) {
            Some(section) => ToolOutput::text(bare(section).to_xml()),
            None => no_such(&format!("the configuration has no section `{name}`")),
        },
        Target::Document => ToolOutput::text(bare(&document).to_xml()),
    }
}

/// Returns the CIB annotated with a user's access rights.
fn show_access(options: &Options, document: &Element) -> ToolOutput {
    let Some(style) = Style::read(options.value("show-access")) else {
        let value = options.value("show-access").unwrap_or_default();
        return usage(&format!(
            "Unrecognized value for --show-access: \"{value}\"; use text, color, namespace or auto\n"
        ));
    };
    let Some(user) = user(options) else {
        return ToolOutput::fail(
            ExitCode::Usage,
            "The supplied command requires -U user specified.",
        );
    };
    if target(options) != Target::Document {
        let text =
            "cibadmin: --show-access shows the whole configuration; leave out --scope and --xpath";
        return ToolOutput::fail(ExitCode::Config, text);
    }
    match acl::grants(document, &user, &users::groups(&user)) {
        Some(grants) => ToolOutput::text(access_view::print(document, &user, &grants, style)),
        None => ToolOutput::fail(
            ExitCode::Config,
            format!(
                "cibadmin: access lists do not apply to {user}, who may read and write everything"
            ),
        ),
    }
}

/// Returns the user to act as, from `--user` or `CIB_user`.
fn user(options: &Options) -> Option<String> {
    options.value("user").map(str::to_owned).or_else(users::acting)
}

fn no_such(why: &str) -> ToolOutput {
    let reason = error_text(ExitCode::NoSuch);
    ToolOutput::fail(ExitCode::NoSuch, format!("Call failed: {reason} ({why})"))
}

/// The output format for XPath matches.
#[derive(Clone, Copy, PartialEq, Eq)]
enum XPathOutput {
    Elements,
    Paths,
    /// The ids of the matching elements. Elements without an id are skipped.
    Ids,
}

fn query_xpath(
    document: &Element,
    text: &str,
    shown: XPathOutput,
    bare: &impl Fn(&Element) -> Element,
) -> ToolOutput {
    let found = match xpath::select(document, text) {
        Ok(found) => found,
        Err(error) => return no_such(&error.to_string()),
    };
    match found.as_slice() {
        [] => no_such(&format!("the XPath {text} matches nothing")),
        _ if shown == XPathOutput::Ids => {
            let ids = found.iter().filter_map(|one| one.element.id());
            ToolOutput::text(ids.map(|id| format!("{id}\n")).collect::<String>())
        }
        _ if shown == XPathOutput::Paths => {
            ToolOutput::text(found.iter().fold(String::new(), |mut out, one| {
                let _infallible = writeln!(out, "{}", one.path());
                out
            }))
        }
        [one] => ToolOutput::text(bare(one.element).to_xml()),
        many => {
            let mut all = Element::new("xpath-query");
            for one in many {
                all.push(bare(one.element));
            }
            ToolOutput::text(all.to_xml())
        }
    }
}

const USAGE: &str = "\
cibadmin - query and edit the cluster's configuration
Usage: cibadmin <command> [options]
Options:
 -h, --help               This text
 -$, --version            Version information
 -V, --verbose            Say more (accepted, nothing more to say)

Commands:
 -u, --upgrade            Upgrade the configuration to the latest syntax (needs --force)
 -Q, --query              Query the contents of the CIB
 -E, --erase              Erase the contents of the whole CIB (needs --force)
 -B, --bump               Increase the CIB's epoch value by 1
 -C, --create             Create an object in the CIB (fails if it exists)
 -M, --modify             Find an object anywhere in the CIB and update it
                          (fails if it does not exist unless -c is also given);
                          NAME=\"NAME++\" and NAME=\"NAME+=N\" add to an attribute's value
 -P, --patch              Supply an update in the form of an XML diff (see crm_diff)
 -R, --replace            Recursively replace an object in the CIB
 -D, --delete             Delete the first object that matches, such as
                          <op id=\"rsc1_op1\" name=\"monitor\"/>; name and all attributes must match.
                          If the XML is the section of --scope, delete each object that it lists
 -d, --delete-all         Delete all objects that match (needs --force)
 -a, --empty [SCHEMA]     Output an empty CIB
 -5, --md5-sum            Calculate the on-disk CIB digest
 -6, --md5-sum-versioned  Calculate an on-the-wire versioned CIB digest

Additional options:
 -f, --force
 -U, --user=NAME          Act as this user, who may do less (for root and hacluster)
 -S, --show-access[=STYLE]
                          With --query --user: mark what this user may read and write; STYLE is
                          text, color, namespace, or auto (color for a terminal, else text)
 -c, --allow-create       With --modify: create the object if it does not exist
 -n, --no-children        When querying an object, leave out what is inside it
 -l, --local, -s, --sync-call, -t, --timeout=S, -N, --node=NAME
                          Accepted; every node answers for the whole cluster

Data:
 -X, --xml-text=XML       Take XML from this text
 -x, --xml-file=FILE      Take XML from this file
 -p, --xml-pipe           Take XML from standard input
 -o, --scope=SECTION      Limit the command to one section: configuration, nodes, resources,
                          constraints, crm_config, rsc_defaults, op_defaults, acls,
                          fencing-topology, tags, alerts, status
 -A, --xpath=XPATH        Limit the command to what an XPath finds; of -o and -A, the last counts
 -e, --node-path          With --query --xpath: return the paths of what is found;
                          with --no-children, too, their ids

Examples:

  cibadmin --query --scope crm_config
  cibadmin --query --xpath \"//nvpair[@name='target-role']\"
  cibadmin --delete --xml-text '<primitive id=\"old\"/>'
  cibadmin --replace --scope constraints --xml-file constraints.xml
  cibadmin --modify --xml-text '<cib admin_epoch=\"admin_epoch++\"/>'
";

#[cfg(test)]
mod tests {
    use cib::upgrade;
    use model::ExitCode;

    use super::{USAGE, answer};

    fn run_with(words: &[&str]) -> super::ToolOutput {
        answer(&words.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn wrong_usage_exits_64_and_dangerous_commands_want_force() {
        assert_eq!(run_with(&[]).code, Some(ExitCode::Usage));
        assert_eq!(run_with(&["--foo"]).code, Some(ExitCode::Usage));
        assert_eq!(run_with(&["--create"]).code, Some(ExitCode::Software));
        assert_eq!(run_with(&["-Q", "-t", "soon"]).code, Some(ExitCode::Usage));
        assert_eq!(run_with(&["-h"]).out, USAGE);
        for command in ["-E", "-u", "-d"] {
            assert_eq!(run_with(&[command]).code, Some(ExitCode::Unsafe));
        }
        assert_eq!(run_with(&["--create", "-X", "<a"]).code, Some(ExitCode::Config));
        assert_eq!(run_with(&["-?"]).out, USAGE);
    }

    #[test]
    fn an_empty_document_names_the_schema_that_was_asked_for() {
        assert!(run_with(&["--empty=pacemaker-3.0"]).out.contains("\"pacemaker-3.0\""));
        assert!(run_with(&["--empty"]).out.contains(upgrade::CURRENT));
        assert!(run_with(&["--empty", "pacemaker-3.0"]).out.contains("\"pacemaker-3.0\""));
    }

    #[test]
    fn a_failed_creation_names_the_element_that_exists() {
        let whole = |resources: &str| {
            cib::parse(&format!(
                "<cib><configuration><resources>{resources}</resources></configuration></cib>"
            ))
            .unwrap()
        };
        let document = whole("<group id='old'/>");
        let given = whole("<group id='new'/><group id='old'/>");
        let target = cib::edit::Target::Section("resources".to_owned());
        for xml in [&given, given.at(&["configuration", "resources"]).unwrap()] {
            let report =
                super::failed_creation(super::first_existing(&document, &target, xml).unwrap());
            let update = report.child("failed_update").unwrap();
            assert_eq!((update.id(), update.get("object-type")), (Some("old"), Some("group")));
        }
    }

    #[test]
    fn digests_match_those_of_pacemaker() {
        let sum = run_with(&["-5", "-X", "<parameters/>"]);
        assert_eq!(sum.out, "f2317cad3d54cec5d7d7aa7d0bf35cf8\n");
        assert_eq!(sum.err, "Digest: ");
    }
}
