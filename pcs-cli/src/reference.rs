//! The reference of options and built-in agents, for `pcs help`, the manual pages and the manual.
//!
//! Commands validate their input with the same metadata, and the web page builds its forms from it.

use pcs::agent::AgentName;
use pcs::builtin;
use pcs::metadata::{AgentMetadata, OptionClass, Parameter};

use crate::roff::escape_roff;

/// A kind of options.
#[derive(Debug)]
pub(crate) struct Topic {
    title: &'static str,
    /// A command that sets one of the options.
    example: &'static str,
    /// The commands whose help lists the options.
    commands: &'static [&'static str],
    options: fn() -> Vec<Parameter>,
}

const TOPICS: [Topic; 5] = [
    Topic {
        title: "Cluster properties",
        example: "pcs property set maintenance-mode=true",
        commands: &["property set"],
        options: || builtin::options(OptionClass::Cluster),
    },
    Topic {
        title: "Meta attributes",
        example: "pcs resource meta web migration-threshold=3",
        commands: &["resource meta"],
        options: || builtin::options(OptionClass::Primitive),
    },
    Topic {
        title: "Meta attributes of clones",
        example: "pcs resource clone web meta clone-max=2",
        commands: &["resource clone", "resource meta", "resource promotable"],
        options: builtin::clone_options,
    },
    Topic {
        title: "Operation options",
        example: "pcs resource update web op monitor interval=10s timeout=30s",
        commands: &["resource op add", "resource op defaults update"],
        options: builtin::operation_options,
    },
    Topic {
        title: "Options of all fence devices",
        example: "pcs stonith update ipmi1 pcmk_delay_base=5s",
        commands: &["stonith update"],
        options: || builtin::options(OptionClass::Fencing),
    },
];

fn one_line(text: &str) -> String {
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

fn description(option: &Parameter) -> String {
    let text = option.longdesc.as_ref().or(option.shortdesc.as_ref());
    let text = one_line(text.map_or("", String::as_str));
    if text.ends_with('.') { text } else { text + "." }
}

/// Describes the values of an option, such as `boolean, default: true`.
fn values(option: &Parameter) -> String {
    let mut parts = option.choices.clone();
    if parts.is_empty() {
        parts.push(option.kind.replace('_', " "));
    }
    let default = option.default.iter().filter(|default| !default.is_empty());
    let notes = default.map(|default| format!("; default: {default}"));
    let notes = notes.chain(option.required.then(|| "; required".to_owned()));
    parts.join(", ") + &notes.collect::<String>()
}

/// Returns the options that `command` sets, as the end of its help.
pub(crate) fn help(command: &str) -> String {
    let mut text = String::new();
    for topic in TOPICS.iter().filter(|topic| topic.commands.contains(&command)) {
        text.push_str(&format!("\n{}:\n", topic.title));
        for option in (topic.options)() {
            let (values, description) = (values(&option), description(&option));
            text.push_str(&format!("    {} ({values})\n        {description}\n", option.name));
        }
    }
    text
}

fn roff_list(options: &[Parameter]) -> String {
    let entry = |option: &Parameter| {
        let [name, values, description] =
            [&option.name, &values(option), &description(option)].map(|text| escape_roff(text));
        format!(".TP\n\\fB{name}\\fR ({values})\n{description}\n")
    };
    options.iter().map(entry).collect()
}

/// Returns a section of `pcs(8)` for each kind of options.
pub(crate) fn roff_sections() -> String {
    let section = |topic: &Topic| {
        let (title, example) = (topic.title.to_uppercase(), escape_roff(topic.example));
        format!(".SH {title}\nExample: {example}\n{}", roff_list(&(topic.options)()))
    };
    TOPICS.iter().map(section).collect()
}

/// Returns the metadata of Systole's own agents, by their short names.
fn own_agents() -> impl Iterator<Item = (&'static str, AgentMetadata)> {
    agents::list().filter(|(provider, _)| *provider == "systole").filter_map(|(provider, kind)| {
        let name = AgentName { standard: "ocf".into(), provider: None, kind: kind.into() };
        Some((kind, AgentMetadata::parse(agents::metadata(provider, kind)?, &name).ok()?))
    })
}

/// Returns the file name and the text of a manual page for each of Systole's own agents.
pub fn agent_pages() -> Vec<(String, String)> {
    let page = |(kind, agent): (&str, AgentMetadata)| {
        let [summary, about] = [&agent.shortdesc, &agent.longdesc]
            .map(|text| escape_roff(&one_line(text.as_deref().unwrap_or_default())));
        let text = format!(
            ".TH OCF_SYSTOLE_{} 7 \"\" \"systole {}\" \"Resource agents\"\n\
             .SH NAME\nocf_systole_{kind} \\- {summary}\n\
             .SH SYNOPSIS\n.B pcs resource create\n\\fIID\\fR ocf:systole:{kind} [\\fINAME\\fR=\\fIVALUE\\fR]...\n\
             .SH DESCRIPTION\n{about}\n.SH PARAMETERS\n{}.SH SEE ALSO\n.BR pcs (8)\n",
            kind.to_uppercase(),
            model::version::get(),
            roff_list(&agent.parameters)
        );
        (format!("ocf_systole_{kind}.7"), text)
    };
    own_agents().map(page).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn escape_markdown(text: &str) -> String {
        let is_special = |letter| matches!(letter, '\\' | '|' | '<' | '*' | '[' | '`');
        text.chars()
            .flat_map(|one| is_special(one).then_some('\\').into_iter().chain([one]))
            .collect()
    }

    fn table(options: &[Parameter]) -> String {
        let row = |option: &Parameter| {
            let [values, description] =
                [values(option), description(option)].map(|text| escape_markdown(&text));
            format!("| `{}` | {values} | {description} |\n", option.name)
        };
        "| name | values | meaning |\n|---|---|---|\n".to_owned()
            + &options.iter().map(row).collect::<String>()
    }

    /// Compares a page of the manual with `text`, or writes it if `BLESS` is set.
    fn check_page(name: &str, title: &str, text: &str) {
        let file = std::path::Path::new(env!("CARGO_MANIFEST_DIR")).join("../docs").join(name);
        let command = "BLESS=1 cargo test -p pcs-cli reference";
        let page = format!("# {title}\n\n<!-- Generated by `{command}`. Do not edit. -->\n{text}");
        if std::env::var_os("BLESS").is_some() {
            std::fs::write(&file, &page).unwrap();
        }
        assert!(std::fs::read_to_string(&file).unwrap() == page, "{name} is outdated: {command}");
    }

    #[test]
    fn the_manual_has_the_present_options() {
        let section = |topic: &Topic| {
            format!(
                "\n## {}\n\n    {}\n\n{}",
                topic.title,
                topic.example,
                table(&(topic.options)())
            )
        };
        let introduction = "\n`man pcs` has the same lists. The reference has the \
            [forms of times and scores](reference.md#the-configuration), and the \
            [options without an effect](reference.md#options-without-an-effect).\n";
        let sections: String = TOPICS.iter().map(section).collect();
        check_page("options.md", "Options", &(introduction.to_owned() + &sections));
    }

    #[test]
    fn the_manual_has_the_present_agents() {
        let section = |(kind, agent): (&str, AgentMetadata)| {
            let about = escape_markdown(&one_line(&agent.longdesc.unwrap()));
            format!("\n## ocf:systole:{kind}\n\n{about}\n\n{}", table(&agent.parameters))
        };
        let introduction = "\nEach has a manual page, such as `man ocf_systole_check`. \
            `pcs resource describe AGENT` shows the parameters of any agent.\n";
        let sections: String = own_agents().map(section).collect();
        check_page("own-agents.md", "Systole's agents", &(introduction.to_owned() + &sections));
        let count = agents::list().filter(|(provider, _)| *provider == "systole").count();
        assert_eq!(agent_pages().len(), count);
    }

    #[test]
    fn each_topic_is_in_the_help_of_its_commands() {
        for (topic, command) in
            TOPICS.iter().flat_map(|one| std::iter::repeat(one).zip(one.commands))
        {
            let help = crate::usage::help(&command.split(' ').collect::<Vec<_>>());
            assert!(help.contains(&format!("\n{}:\n", topic.title)), "{command}: {help}");
        }
    }
}
