//! Generates the pcs man page from the table of command usages, for
//! `systole install-manual DIRECTORY`.

use crate::usage;
use crate::usage::{AREAS, GLOBAL};

/// Value placeholders of the global options.
const VALUES: [(&str, &str); 4] = [
    ("-f", " <file>"),
    ("--corosync_conf", " <file>"),
    ("--hints", "=<when>"),
    ("--request-timeout", "=<seconds>"),
];

/// Escapes text for roff.
pub fn escape_roff(text: &str) -> String {
    let escaped = text.replace('\\', "\\e").replace('-', "\\-").replace('\'', "\\(aq");
    if escaped.starts_with(['.', '\'']) { format!("\\&{escaped}") } else { escaped }
}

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
    fn text_is_text_to_roff() {
        assert_eq!(escape_roff(".TH a-b \\n"), "\\&.TH a\\-b \\en");
        assert_eq!(escape_roff("'x'"), "\\(aqx\\(aq");
    }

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
