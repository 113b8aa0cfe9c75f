//! `crm_rule`: checks whether a rule is in effect, not yet in effect or expired.

use std::fmt::Write as _;

use cib::Element;
use status::clock;

use model::ExitCode;
use model::calendar::Moment;
use pcs::rule::RuleView;
use pcs::rule_effect::{self, Effect};

use client::cib_source::CibSource;

use super::answer::{self, ToolOutput};
use super::frame;
use super::options::{Options, Spec, Takes};

const TOOL: &str = "crm_rule";

const SPECS: [Spec; 9] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    (' ', "output-as", Takes::Value),
    ('c', "check", Takes::Nothing),
    ('X', "xml-text", Takes::Value),
    ('d', "date", Takes::Value),
    ('r', "rule", Takes::Value),
];

/// Runs `crm_rule`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).unwrap_or_else(|answer| answer).print()
}

fn fail(code: ExitCode, text: impl std::fmt::Display) -> ToolOutput {
    ToolOutput::fail(code, format!("{TOOL}: {text}"))
}

fn answer(arguments: &[String]) -> Result<ToolOutput, ToolOutput> {
    let options = frame::options(TOOL, arguments, &SPECS, USAGE)?;
    let xml = frame::wants_xml(&options)?;
    let (output, elements) =
        check_all(&options).map_err(|error| frame::failed(TOOL, arguments, xml, error))?;
    Ok(if xml { frame::with_status(TOOL, arguments, elements, output) } else { output })
}

/// Checks the rules of the command line, and returns the results as text and as XML.
fn check_all(options: &Options) -> Result<(ToolOutput, Vec<Element>), ToolOutput> {
    if !options.has("check") {
        return Err(fail(ExitCode::Usage, "No mode operation given"));
    }
    let rules: Vec<&str> =
        options.all().filter(|(name, _)| *name == "rule").filter_map(|(_, id)| id).collect();
    if rules.is_empty() {
        return Err(fail(ExitCode::Usage, "--check requires use of --rule="));
    }
    let present = clock::local_now();
    let now = match options.value("date") {
        None => present,
        Some(text) => status::typed_time::moment(text, present)
            .ok_or_else(|| fail(ExitCode::DataErr, format!("Invalid date specified: '{text}'")))?,
    };
    let document = document(options)?;
    let mut output = ToolOutput::default();
    let mut elements = Vec::new();
    for id in rules {
        let checked = check(&document, id, now);
        let code = match &checked {
            Ok(effect) => describe_effect(*effect).0,
            Err((code, _)) => *code,
        };
        let _infallible = match &checked {
            // Use different wording for a `date_spec` rule. It recurs, so "still in effect" does
            // not fit.
            Ok(Effect::Within) if has_date_spec(&document, id) => {
                writeln!(output.out, "Rule {id} satisfies conditions")
            }
            Ok(effect) => writeln!(output.out, "Rule {id} {}", describe_effect(*effect).1),
            Err((_, why)) => {
                writeln!(output.err, "Could not determine whether rule {id} is in effect: {why}")
            }
        };
        elements.push(
            Element::new("rule-check").with("rule-id", id).with("rc", code.code().to_string()),
        );
        // With several rules, the last one determines the exit status.
        output.code = Some(code);
    }
    Ok((output, elements))
}

fn document(options: &Options) -> Result<Element, ToolOutput> {
    if options.value("xml-text") == Some("-") {
        let pipe = Options::parse(&["-p".to_owned()], &[('p', "xml-pipe", Takes::Nothing)]);
        let read = pipe.ok().and_then(|pipe| answer::xml_input(&pipe));
        let read = read.map(|read| read.map_err(|error| error.to_string()));
        return read
            .unwrap_or_else(|| Err("there is no input".to_owned()))
            .map_err(|why| fail(ExitCode::DataErr, why));
    }
    match answer::xml_input(options) {
        Some(read) => read.map_err(|why| fail(ExitCode::DataErr, why)),
        None => CibSource::open().and_then(|mut source| source.query()).map_err(|error| {
            fail(error.code(), format!("Could not connect to the CIB: {}", error.chain()))
        }),
    }
}

/// Returns the exit status and the message for a rule's state.
fn describe_effect(effect: Effect) -> (ExitCode, &'static str) {
    match effect {
        Effect::Before => (ExitCode::NotYetInEffect, "has not yet taken effect"),
        Effect::Within => (ExitCode::Ok, "is still in effect"),
        Effect::After => (ExitCode::Expired, "is expired"),
        Effect::Outside => (ExitCode::Unsatisfied, "is not in effect"),
    }
}

fn find<'a>(document: &'a Element, id: &str) -> Option<&'a Element> {
    document.descendants().find(|element| element.name() == "rule" && element.id() == Some(id))
}

fn has_date_spec(document: &Element, id: &str) -> bool {
    let mut expressions = find(document, id).into_iter().flat_map(Element::children);
    expressions.any(|expression| expression.get("operation") == Some("date_spec"))
}

fn check(document: &Element, id: &str, now: Moment) -> Result<Effect, (ExitCode, String)> {
    let rule = find(document, id).ok_or_else(|| (ExitCode::NoSuch, "Rule not found".to_owned()))?;
    rule_effect::effect_by_fields(&RuleView::of(rule), now)
        .map_err(|unclear| (ExitCode::UnimplementFeature, unclear.to_string()))
}

const USAGE: &str = "\
crm_rule - whether a rule of the configuration is in effect
Usage: crm_rule --check --rule=ID [options]

 -c, --check            Check whether rules are in effect
 -r, --rule=ID          The rule (may be given several times)
 -d, --date=DATE        At this date instead of now
 -X, --xml-text=XML     Look for the rule in this XML (- for standard input)
     --output-as=FORMAT text or xml
 -h, --help             This text
 -$, --version          Version information

The exit status is 0 when the rule is in effect, 110 when its time is over, 111 when its time has
not come, 105 when there is no such rule, and 3 when it can't be said.
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::{Effect, Moment, check};

    #[test]
    fn a_rule_is_looked_for_by_its_id() {
        let document = cib::parse(
            "<rules><rule id='lt'><date_expression id='1' operation='lt' end='2020-01-01'/></rule>\
             <rule id='none'><expression id='7' attribute='x' operation='defined'/></rule></rules>",
        )
        .unwrap();
        let now = Moment { seconds: 1_795_229_108, offset: 0 };
        for (id, expected) in [
            ("lt", Ok(Effect::After)),
            ("none", Err(ExitCode::UnimplementFeature)),
            ("nope", Err(ExitCode::NoSuch)),
        ] {
            assert_eq!(check(&document, id, now).map_err(|(code, _)| code), expected, "{id}");
        }
    }
}
