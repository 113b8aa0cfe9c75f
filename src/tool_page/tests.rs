//! Tests the conversion of each layout that the help texts use.

use super::{mentions, sections};

/// Converts the help of a tool named `tool`, and shortens the escapes: `{bold}` and `<italic>`.
fn page(help: &str) -> String {
    let roff = sections("tool", "do things", help).replace("\\-", "-");
    let mut pieces = roff.split("\\f");
    let mut text = pieces.next().unwrap().to_owned();
    let mut closing = "";
    for piece in pieces {
        let (font, piece) = piece.split_at(1);
        let mark;
        (mark, closing) = match font {
            "B" => ("{", "}"),
            "I" => ("<", ">"),
            _ => (closing, ""),
        };
        text = text + mark + piece;
    }
    text
}

/// Returns the text of one section of the page.
fn section(help: &str, title: &str) -> String {
    let page = page(help).replace(".nh\n.ad l\n", "");
    let (_, rest) = page.split_once(&format!(".SH {title}\n")).expect(&page);
    rest.split(".SH ").next().unwrap().to_owned()
}

#[test]
fn a_help_becomes_sections_in_the_usual_order() {
    let help = "\
tool - query things
Usage: tool <command> [options]

Queries:
 -g, --get=NAME   Show NAME (see --all)
Options:
 -$, --version    Version information

Examples:

  tool --get 'a  b'

Use `pcs status` for
the whole cluster.
";
    let expected = r#".nh
.ad l
.SH NAME
tool - do things
.SH SYNOPSIS
.SY "tool"
<command> [<options>]
.YS
.nh
.ad l
.SH DESCRIPTION
Query things.
.SH OPTIONS
.SS "Queries"
.TP
{-g}, {--get}=<NAME>
Show <NAME> (see {--all})
.SS "Options"
.TP
{-$}, {--version}
Version information
.SH NOTES
Use {pcs status} for the whole cluster.
.SH EXAMPLES
.nf
tool --get \(aqa  b\(aq
.fi
"#;
    assert_eq!(page(help), expected);
}

#[test]
fn each_layout_of_the_usage_gives_a_synopsis() {
    let form = |arguments: &str| format!(".SY \"tool\"\n{arguments}\n.YS\n");
    for (help, expected) in [
        ("Usage:\n  tool [OPTION...]", form("[<OPTION>\\&...]")),
        ("tool [-a id] [-h]", form("[{-a}\\ <id>] [{-h}]")),
        ("usage:  tool metadata|version", form("{metadata}|{version}")),
        ("usage: tool -o <a|n>", form("{-o} {a}|{n}")),
        ("usage: tool -i\n       tool -n NAME", form("{-i}") + &form("{-n} <NAME>")),
        ("Usage: tool [-k <file>]\n     -k  The key", form("[{-k}\\ <file>]")),
        ("Runs things.\nUsage: systole tool", ".SY \"systole tool\"\n.YS\n".to_owned()),
    ] {
        assert_eq!(section(help, "SYNOPSIS"), expected, "{help}");
    }
}

#[test]
fn the_purpose_replaces_a_missing_description() {
    assert_eq!(section("usage: tool -s\n\n  -s  show", "DESCRIPTION"), "Do things.\n");
    assert_eq!(section("", "DESCRIPTION"), "Do things.\n");
}

#[test]
fn a_description_starts_after_a_gap_at_the_column_or_on_the_next_line() {
    let help = "\
Options:
 -f, --force
 -a, --all        All of them, even with
                  --force
     --as=FORMAT  text
 -o, --out=FORMAT text or xml
 -l, --list=DEVICE  The nodes
 -q, --quietness, -V
                  Accepted
";
    assert_eq!(
        section(help, "OPTIONS"),
        ".TP\n{-f}, {--force}\n\
         .TP\n{-a}, {--all}\nAll of them, even with {--force}\n\
         .TP\n{--as}=<FORMAT>\ntext\n\
         .TP\n{-o}, {--out}=<FORMAT>\ntext or xml\n\
         .TP\n{-l}, {--list}=<DEVICE>\nThe nodes\n\
         .TP\n{-q}, {--quietness}, {-V}\nAccepted\n"
    );
}

#[test]
fn tabs_and_indented_headings_are_understood() {
    for help in ["Shows links.\noptions:\n\t-s\tThe status", "  options:\n\n  -s    The status"] {
        assert_eq!(section(help, "OPTIONS"), ".TP\n{-s}\nThe status\n", "{help}");
    }
}

#[test]
fn the_long_help_of_clap_is_one_group() {
    let help = "Options:\n  -p, --port <PORT>\n          The port\n\n  -h\n          Print help\n";
    assert_eq!(
        section(help, "OPTIONS"),
        ".TP\n{-p}, {--port} <PORT>\nThe port\n.TP\n{-h}\nPrint help\n"
    );
}

#[test]
fn commands_have_a_section_of_their_own() {
    let help = "
  create [-1 N] [-2 N]
                    write the headers
  send NODE on|off  tell NODE

options:
  -n   more
";
    assert_eq!(
        section(help, "COMMANDS"),
        ".TP\n{create} [{-1} <N>] [{-2} <N>]\nwrite the headers\n\
         .TP\n{send} <NODE> {on}|{off}\ntell <NODE>\n"
    );
    assert_eq!(section(help, "OPTIONS"), ".TP\n{-n}\nmore\n");
}

#[test]
fn options_after_a_blank_line_do_not_join_the_previous_group() {
    let options = section("Agents:\n -a  One\n -b  Two\n\n -?  This text", "OPTIONS");
    assert!(options.ends_with("Two\n.SS \"Other options\"\n.TP\n{-?}\nThis text\n"), "{options}");
}

#[test]
fn text_between_groups_stays_in_place() {
    let help = "\
Options:
  -f  Stay

The file overrides this.

Refused:
  -s fencing, -q quorum,
  bind_all

SIGTERM ends it.

Exit status: 0 running, 1 failed
";
    assert_eq!(
        section(help, "OPTIONS"),
        ".TP\n{-f}\nStay\n.PP\nThe file overrides this.\n\
         .SS \"Refused\"\n{-s} fencing, {-q} quorum, bind_all\n"
    );
    assert_eq!(section(help, "NOTES"), "SIGTERM ends it.\n");
    assert_eq!(section(help, "EXIT STATUS"), "0 running, 1 failed\n");
}

#[test]
fn a_command_with_a_caption_is_an_example() {
    let help = "Show one key:   tool -g key\n\nKeys cannot be changed.";
    assert_eq!(section(help, "EXAMPLES"), "Show one key:\n.RS\n.nf\ntool -g key\n.fi\n.RE\n");
    assert_eq!(section(help, "NOTES"), "Keys cannot be changed.\n");
}

#[test]
fn unknown_layouts_keep_their_lines() {
    for (help, expected) in [
        ("code  meaning\n0     done", ".nf\ncode  meaning\n0     done\n.fi\n"),
        ("  totem {\n  }", ".nf\ntotem {\n}\n.fi\n"),
        ("It reads a file\nlike this:\n  a=1", "It reads a file like this:\n.PP\n.nf\na=1\n.fi\n"),
    ] {
        assert_eq!(section(help, "DESCRIPTION"), expected, "{help}");
    }
}

#[test]
fn help_text_is_never_a_roff_request() {
    let roff = sections("tool", "", ".so a\\b\n\nThe \"x\":\n  .x  'y\n\nExamples:\n  .z");
    for escaped in ["\n\\&.so a\\eb", "\"The \\(dqx\\(dq\"", "\n\\&.\\fBx", "\n\\(aqy", "\n\\&.z"] {
        assert!(roff.contains(escaped), "{escaped}: {roff}");
    }
}

#[test]
fn no_letter_is_lost_from_a_help_that_is_cut_anywhere() {
    let help =
        "Größe:\n -ä, --öl=Ü é `x\n -b, --c   <ß> → y\n\u{a0}\u{a0}z\n\nA:  tool <\n\nB:\n\n\t—";
    let count = |text: &str, letter: char| text.to_lowercase().matches(letter).count();
    for (cut, _) in help.char_indices() {
        for part in [&help[..cut], &help[cut..]] {
            let page = page(part);
            for letter in "äöüéxyz→—".chars() {
                assert!(count(&page, letter) >= count(part, letter), "{letter} in {part}: {page}");
            }
        }
    }
}

#[test]
fn only_a_whole_word_mentions_a_tool() {
    assert!(mentions("a patch (see crm_diff).", "crm_diff") && mentions("`sbd list`", "sbd"));
    assert!(!mentions("--corosync /etc/corosync/authkey corosync.conf", "corosync"));
}
