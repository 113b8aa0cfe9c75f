//! `crm_diff`: creates a patch from two XML documents, or applies a patch.

use cib::{Element, Version, patch};
use model::ExitCode;

use client::cib_source;

use super::answer::{ToolOutput, VERSION};
use super::options::{Options, Spec, Takes};

const SPECS: [Spec; 12] = [
    ('h', "help", Takes::Nothing),
    ('?', "help-all", Takes::Nothing),
    ('$', "version", Takes::Nothing),
    ('V', "verbose", Takes::Nothing),
    ('o', "original", Takes::Value),
    ('O', "original-string", Takes::Value),
    ('n', "new", Takes::Value),
    ('N', "new-string", Takes::Value),
    ('p', "patch", Takes::Value),
    ('c', "cib", Takes::Nothing),
    ('s', "stdin", Takes::Nothing),
    ('u', "no-version", Takes::Nothing),
];

/// Runs `crm_diff`.
pub(crate) fn run(arguments: &[String]) -> ExitCode {
    answer(arguments).print()
}

fn answer(arguments: &[String]) -> ToolOutput {
    let options = match Options::parse(arguments, &SPECS) {
        Ok(options) => options,
        Err(error) => return ToolOutput::fail(ExitCode::Usage, format!("crm_diff: {error}")),
    };
    if options.has("help") || options.has("help-all") {
        return ToolOutput::text(USAGE);
    }
    if options.has("version") {
        return ToolOutput::text(VERSION);
    }
    if options.has("no-version") && options.has("cib") && !options.has("patch") {
        let text = "crm_diff: --no-version and --cib cannot be used together";
        return ToolOutput::fail(ExitCode::Usage, text);
    }
    let first = input(&options, &["original", "original-string"], "first");
    let second = input(&options, &["new", "new-string", "patch"], "second");
    let (old, other) = match (first, second) {
        (Ok(old), Ok(other)) => (old, other),
        (Err(error), _) | (_, Err(error)) => return ToolOutput::fail(ExitCode::DataErr, error),
    };
    if options.has("patch") { apply(&old, &other) } else { diff(&options, &old, &other) }
}

fn input(options: &Options, names: &[&'static str], which: &str) -> Result<Element, String> {
    let complain = |why: String| format!("Could not parse the {which} XML fragment: {why}");
    let Some(name) = options.last_of(names) else {
        return Err(complain(format!("give it with --{} or --{}", names[0], names[1])));
    };
    let value = options.value(name).unwrap_or_default();
    if name.ends_with("-string") {
        return cib::parse(value).map_err(|error| complain(error.to_string()));
    }
    let path = if value == "-" { "/dev/stdin" } else { value };
    cib_source::read(path.as_ref()).map_err(|error| complain(error.chain()))
}

fn diff(options: &Options, old: &Element, new: &Element) -> ToolOutput {
    let new = &patch::in_attribute_order_of(old, new);
    let mut patchset = if options.has("no-version") {
        patch::diff_unversioned(old, &with_version_of(old, new))
    } else if old.name() != "cib" {
        diff_of_fragments(old, new)
    } else {
        patch::diff(old, new)
    };
    if patch::is_empty(&patchset) {
        return ToolOutput::default();
    }
    if options.has("cib") {
        patch::sign(&mut patchset, new);
    }
    ToolOutput { out: patchset.to_xml(), code: Some(ExitCode::Error), ..ToolOutput::default() }
}

/// Returns the patch between two parts of a CIB. A version attribute that `old` lacks counts as 1,
/// and one that `new` lacks counts as unchanged.
fn diff_of_fragments(old: &Element, new: &Element) -> Element {
    let (mut source, mut target) = (Element::new("source"), Element::new("target"));
    for key in Version::ATTRIBUTES {
        let before = old.get(key).unwrap_or("1");
        source.set(key, before);
        target.set(key, new.get(key).unwrap_or(before));
    }
    let versions = Element::new("version").with_child(source).with_child(target);
    let mut patchset = patch::diff_unversioned(old, new);
    patchset.content_mut().insert(0, versions.into());
    patchset
}

/// Returns `new` with the version attributes of `old`, so that the resulting patch does not change
/// the version.
fn with_version_of(old: &Element, new: &Element) -> Element {
    let mut new = new.clone();
    for key in Version::ATTRIBUTES {
        match old.get(key) {
            Some(value) => new.set(key, value),
            None => {
                new.unset(key);
            }
        }
    }
    new
}

/// Applies a patch, ignoring the CIB version for which it was made.
fn apply(old: &Element, patchset: &Element) -> ToolOutput {
    let mut changes = patchset.clone();
    changes.retain_children(|part| part.name() != "version");
    match patch::apply(old, &changes) {
        Ok(new) => ToolOutput::text(new.to_xml()),
        Err(error) => ToolOutput::fail(
            if patchset.name() == "diff" { ExitCode::Error } else { ExitCode::Software },
            format!("Could not apply patch: Application of update diff failed ({error})"),
        ),
    }
}

const USAGE: &str = "\
Usage:
  crm_diff [OPTION...]

Compare two cluster configurations (in XML format) and print what differs as a patch, or apply
such a patch. Exits 0 when nothing differs, 1 when something does

Original XML:
  -o, --original=FILE              XML is contained in the named file (- for standard input)
  -O, --original-string=STRING     XML is contained in the supplied string

Operation:
  -n, --new=FILE                   Compare the original XML to the contents of the named file
  -N, --new-string=STRING          Compare the original XML with the supplied string
  -p, --patch=FILE                 Patch the original XML with the contents of the named file

Additional Options:
  -c, --cib                        Put the digest of the new configuration into the patch
  -u, --no-version                 Leave the versions out, so that the patch fits any version

Application Options:
  -h, --help                       Show this text
  -$, --version                    Display software version and exit
  -V, --verbose                    Accepted

Examples:

  crm_diff --original cib-old.xml --new cib-new.xml > patch.xml
  crm_diff --original cib-old.xml --patch patch.xml > updated.xml
  cibadmin --patch -x patch.xml
";

#[cfg(test)]
mod tests {
    use model::ExitCode;

    use super::answer;

    fn run_with(words: &[&str]) -> super::ToolOutput {
        answer(&words.iter().map(|w| (*w).to_owned()).collect::<Vec<_>>())
    }

    #[test]
    fn equal_documents_print_nothing_and_exit_0() {
        let same = run_with(&["-O", "<cib epoch=\"1\"/>", "-N", "<cib epoch=\"1\"/>"]);
        assert_eq!((same.out.as_str(), same.code), ("", None));
        let other = run_with(&["-O", "<cib epoch=\"1\"/>", "-N", "<cib epoch=\"2\"/>"]);
        assert_eq!(other.code, Some(ExitCode::Error));
        assert!(other.out.starts_with("<diff format=\"2\">\n  <version>\n"));
    }

    #[test]
    fn the_patch_of_a_fragment_has_versions() {
        let output = run_with(&["-O", "<a epoch=\"4\"/>", "-N", "<a x=\"1\"/>"]);
        let target = r#"<target admin_epoch="1" epoch="4" num_updates="1"/>"#;
        assert!(output.out.contains(target), "{}", output.out);
        assert_eq!(run_with(&["-O", "<a/>", "-N", "<a/>"]).code, None);
    }

    #[test]
    fn the_order_of_attributes_is_no_difference() {
        let old = r#"<cib epoch="1"><a><b id="1" x="1" y="2"/><c p="1" q="2"/><c p="3" q="4"/></a></cib>"#;
        let new = r#"<cib epoch="1"><a><b y="2" x="1" id="1"/><c q="2" p="1"/><c q="4" p="3"/></a></cib>"#;
        for more in [&[][..], &["--cib"], &["--no-version"]] {
            let output = run_with(&[&["-O", old, "-N", new], more].concat());
            assert_eq!((output.out.as_str(), output.code), ("", None), "{more:?}");
        }
        let output = run_with(&["-O", old, "-N", &new.replace("x=\"1\"", "x=\"5\" z=\"6\"")]);
        let names = output.out.matches("<change-attr").count();
        assert_eq!((names, output.code), (2, Some(ExitCode::Error)), "{}", output.out);
        // The printed patch must apply to the original document.
        let output = run_with(&["-O", old, "-N", &new.replace("x=\"1\"", "x=\"5\""), "--cib"]);
        let patched =
            cib::patch::apply(&cib::parse(old).unwrap(), &cib::parse(&output.out).unwrap());
        assert!(patched.unwrap().to_xml().contains("<b id=\"1\" x=\"5\" y=\"2\"/>"));
    }

    #[test]
    fn a_patch_is_applied_to_any_version() {
        let patch =
            run_with(&["-O", "<cib epoch=\"1\"><a/></cib>", "-N", "<cib epoch=\"2\"><b/></cib>"]);
        let file = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(file.path(), patch.out).unwrap();
        let path = file.path().to_str().unwrap();
        let patched = run_with(&["-O", "<cib epoch=\"7\"><a/></cib>", "-p", path]);
        assert_eq!(patched.out, "<cib epoch=\"2\">\n  <b/>\n</cib>\n", "{}", patched.err);
    }

    #[test]
    fn missing_or_malformed_input_is_an_error() {
        assert_eq!(run_with(&["-O", "<a", "-N", "<a/>"]).code, Some(ExitCode::DataErr));
        assert_eq!(run_with(&["-O", "<a/>"]).code, Some(ExitCode::DataErr));
        assert_eq!(run_with(&["-O", "<a/>", "-N", "<a/>", "-uc"]).code, Some(ExitCode::Usage));
        assert_eq!(run_with(&["-P"]).code, Some(ExitCode::Usage));
    }
}
