//! Generates the pcs man page from the table of command usages, for
//! `systole install-manual DIRECTORY`.

use crate::roff::escape_roff;
use crate::usage;
use crate::usage::{AREAS, GLOBAL};

/// Value placeholders of the global options.
const VALUES: [(&str, &str); 4] = [
    ("-f", " <file>"),
    ("--corosync_conf", " <file>"),
    ("--hints", "=<when>"),
    ("--request-timeout", "=<seconds>"),
];

/// The commands that a version of pcs has removed, with their replacements. Error messages refer to
/// these sections.
const CHANGES: [(&str, &[(&str, &str)]); 2] = [
    (
        "0.12",
        &[
            ("cluster certkey", "Use 'pcs pcsd certkey'."),
            ("cluster pcsd-status", "Use 'pcs pcsd status'."),
            (
                "constraint rule",
                "Create one constraint for each rule, with 'pcs constraint location RESOURCE rule'.",
            ),
            ("resource failcount reset", "Use 'pcs resource cleanup'."),
            (
                "other options",
                "A command refuses an option that has no effect on it. 'pcs help AREA COMMAND' lists its options.",
            ),
        ],
    ),
    ("0.11", &[("cluster uidgid rm", "Use 'pcs cluster uidgid delete'.")]),
];

/// Returns the page `pcs(8)`.
pub fn page() -> String {
    let version = model::version::get();
    let mut page = format!(
        ".\\\" generated from the table of usages; do not edit\n.TH PCS 8 \"\" \"systole \
         {version}\" \"Cluster administration\"\n"
    );
    page.push_str(".SH NAME\npcs \\- control and configure a cluster\n");
    page.push_str(".SH SYNOPSIS\n.B pcs\n[\\fIoptions\\fR] \\fIarea\\fR [\\fIcommand\\fR] [\\fIarguments\\fR]\n");
    page.push_str(".SH DESCRIPTION\nData goes to stdout, everything else to stderr. The exit status is 0, or 1 when something\nwent wrong; 2 is the answer 'no' of \\fBstatus query\\fR.\n");
    page.push_str(".SH OPTIONS\nOptions may appear anywhere; \\fB\\-\\-\\fR ends them.\n");
    for (name, about) in GLOBAL {
        let value =
            VALUES.iter().find(|(option, _)| *option == name).map_or("", |(_, value)| value);
        page.push_str(&format!(
            ".TP\n\\fB{}\\fR{value}\n{}\n",
            escape_roff(name),
            escape_roff(about)
        ));
    }
    page.push_str(".TP\n\\fB\\-\\-future\\fR\nFor \\fBresource create\\fR: accept the keyword \\fBgroup\\fR, and apply a \\fBmeta\\fR\nafter \\fBclone\\fR or \\fBpromotable\\fR to the clone.\n");
    for (area, about) in AREAS {
        let rows: Vec<_> = usage::commands().filter(|row| row.0 == area).collect();
        if rows.is_empty() {
            continue;
        }
        page.push_str(&format!(
            ".SH {}\n{}\n",
            escape_roff(&area.to_uppercase()),
            escape_roff(about)
        ));
        for (_, name, arguments, about) in rows {
            let words = [area, name].into_iter().filter(|word| !word.is_empty());
            let words = escape_roff(&words.collect::<Vec<_>>().join(" "));
            let arguments = escape_roff(arguments);
            page.push_str(&format!(".TP\n\\fB{words}\\fR {arguments}\n{}\n", escape_roff(about)));
        }
    }
    page.push_str(&crate::reference::roff_sections());
    for (version, changes) in CHANGES {
        page.push_str(&format!(".SH CHANGES IN PCS\\-{version}\n"));
        for (old, new) in changes {
            page.push_str(&format!(".TP\n\\fB{}\\fR\n{}\n", escape_roff(old), escape_roff(new)));
        }
    }
    page.push_str(".SH EXAMPLES\n");
    for (.., about, examples) in usage::examples::ROWS {
        let lines: Vec<String> = examples.iter().map(|line| escape_roff(line)).collect();
        page.push_str(&format!(
            ".PP\n{}\n.RS\n.nf\n{}\n.fi\n.RE\n",
            escape_roff(about),
            lines.join("\n")
        ));
    }
    page.push_str(
        ".SH ENVIRONMENT\n.TP\n\\fBEDITOR\\fR\nStarted by \\fBcluster \
         edit\\fR\n.TP\n\\fBNO_COLOR\\fR\nDisables colours on a terminal\n",
    );
    page.push_str(
        ".SH FILES\n.TP\n/etc/corosync/corosync.conf\nNodes, links and \
         quorum\n.TP\n/var/lib/pcsd/known\\-hosts\nTokens for other hosts\n",
    );
    page.push_str(".SH SEE ALSO\n.BR systole (8),\n.BR crm_mon (8),\n.BR sbd (8),\n.BR corosync.conf (5),\nand the manual in /usr/share/doc/systole\n");
    page
}

#[cfg(test)]
mod tests {
    use super::{escape_roff, page};

    #[test]
    fn every_command_is_in_the_manual() {
        let page = page();
        for (area, name, ..) in crate::usage::commands() {
            let words = escape_roff(format!("{area} {name}").trim());
            assert!(page.contains(&format!("\\fB{words}\\fR")), "{words}");
        }
        for line in page.lines().filter(|line| line.starts_with('.')) {
            let known = [".TH", ".SH", ".TP", ".B", ".PP", ".RS", ".RE", ".nf", ".fi", ".\\\""];
            assert!(known.iter().any(|request| line.starts_with(request)), "{line}");
        }
    }
}
