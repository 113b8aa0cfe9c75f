//! The `pcs completion` command, which prints shell completion scripts and computes completions.
//!
//! The scripts pass the typed words back to pcs, which finds the candidates in its table of command
//! usages and in the CIB.

use std::collections::BTreeMap;

use cib::Element;
use pcs::agent::AgentName;
use pcs::metadata::{AgentSource as _, OptionClass};

use crate::context::{Cli, Context, Failure};
use crate::usage;
use crate::usage::{AREAS, GLOBAL, Row};
use client::agents::Agents;

const BASH: &str = r#"# completion of pcs for bash; in ~/.bashrc: source <(pcs completion bash)
_pcs() {
    local line=${COMP_LINE:0:COMP_POINT} words current answer cut
    read -ra words <<< "$line"
    [[ $line == *[[:space:]] ]] && words+=("")
    current=${words[${#words[@]}-1]}
    # bash replaces only what is behind the last : or =
    cut=${current%"${current##*[:=]}"}
    COMPREPLY=()
    [[ ${words[1]} == import ]] && compopt -o default 2>/dev/null
    while IFS=$'\t' read -r answer _; do
        COMPREPLY+=("${answer#"$cut"}")
    done < <("${words[0]}" completion answer -- "${words[@]:1}" 2>/dev/null)
    [[ ${#COMPREPLY[@]} -eq 1 && ${COMPREPLY[0]} == *= ]] && compopt -o nospace 2>/dev/null
}
complete -F _pcs pcs
"#;

const ZSH: &str = r#"#compdef pcs
# completion of pcs for zsh; in ~/.zshrc: source <(pcs completion zsh)
_pcs() {
    local -a plain open
    local answer about
    while IFS=$'\t' read -r answer about; do
        if [[ $answer == *= ]]; then
            open+=("${answer//:/\\:}:$about")
        else
            plain+=("${answer//:/\\:}:$about")
        fi
    done < <(${words[1]} completion answer -- "${(@)words[2,CURRENT]}" 2>/dev/null)
    [[ ${words[2]} == import ]] && _files
    (( ${#plain} )) && _describe 'pcs' plain
    (( ${#open} )) && _describe 'pcs' open -S ''
}
if [[ ${funcstack[1]} == _pcs ]]; then _pcs "$@"; else compdef _pcs pcs; fi
"#;

const FISH: &str = r#"# completion of pcs for fish; in ~/.config/fish/config.fish: pcs completion fish | source
function __pcs_answer
    set -l words (commandline -opc)
    set -l current (commandline -ct)
    command $words[1] completion answer -- $words[2..-1] $current 2>/dev/null
end
complete -c pcs -f -a '(__pcs_answer)'
complete -c pcs -s f -r -F
complete -c pcs -n '__fish_seen_subcommand_from import' -F
"#;

/// The completion candidates, each with its description.
type Candidates = BTreeMap<String, String>;

/// Runs `pcs completion …`.
pub(crate) fn run(context: &mut Context, words: &[String]) -> Cli {
    let words: Vec<&str> = words.iter().map(String::as_str).collect();
    let script = match words[..] {
        ["bash"] => BASH,
        ["zsh"] => ZSH,
        ["fish"] => FISH,
        ["answer", ref typed @ ..] => {
            for (word, about) in complete(context, typed) {
                context.print(format!("{word}\t{about}").trim_end());
            }
            return Ok(());
        }
        _ => return Err(Failure::Usage { area: "completion", command: "" }),
    };
    context.stdout.push_str(script);
    Ok(())
}

/// Returns the completions for the last word in `typed`.
fn complete(context: &mut Context, typed: &[&str]) -> Candidates {
    let Some((current, before)) = typed.split_last() else { return Candidates::new() };
    // Skip options and their values.
    let mut words: Vec<&str> = Vec::new();
    let mut file = None;
    let mut rest = before.iter();
    while let Some(word) = rest.next() {
        if matches!(*word, "-f" | "-u" | "-p")
            || action::syntax::long_options().any(|option| option == (*word, true))
        {
            let value = rest.next().copied();
            if *word == "-f" {
                file = value;
            }
        } else if !word.starts_with('-') {
            words.push(word);
        }
    }
    match before.last().copied() {
        Some("--hook") => return hooks(context, current),
        Some("--check") => return Candidates::new(),
        _ => {}
    }
    if words.first() == Some(&"help") {
        words.remove(0);
    }
    let mut found = match words.split_first() {
        None => {
            AREAS.iter().map(|(name, about)| ((*name).to_owned(), (*about).to_owned())).collect()
        }
        Some((area, rest)) => {
            if let Some(file) = file {
                context.arguments.set("-f", file);
                context.update_source();
            }
            in_area(context, area, rest, current)
        }
    };
    if current.starts_with('-') {
        found.extend(GLOBAL.iter().map(|(name, about)| ((*name).to_owned(), (*about).to_owned())));
    }
    // Offer options only if the current word starts with a dash.
    let option = current.starts_with('-');
    found.retain(|word, _| {
        word.starts_with(current) && word != current && word.starts_with('-') == option
    });
    found
}

/// Returns the hooks of this host whose names begin with `current`.
fn hooks(context: &Context, current: &str) -> Candidates {
    let entries = std::fs::read_dir(context.session.host().paths.hooks_dir()).into_iter().flatten();
    let names = entries.flatten().filter_map(|entry| entry.file_name().into_string().ok());
    names.filter(|name| name.starts_with(current)).map(|name| (name, "hook".to_owned())).collect()
}

fn words_of(text: &str) -> impl Iterator<Item = &str> {
    text.split_whitespace()
}

/// Returns `true` if the words in `typed` match those of the command `name`, up to the length of
/// the shorter list. A placeholder such as `<id>` matches any word.
fn matches_command(typed: &[&str], name: &[&str]) -> bool {
    typed.iter().zip(name).all(|(typed, word)| typed == word || word.starts_with('<'))
}

fn in_area(context: &mut Context, area: &str, rest: &[&str], current: &str) -> Candidates {
    let rows: Vec<Row> = usage::commands().filter(|row| row.0 == area).collect();
    let mut found = Candidates::new();
    // Offer the next word of each command that matches so far.
    let mut places = Vec::new();
    for (_, command, _, about) in &rows {
        let name: Vec<&str> = words_of(command).collect();
        if name.len() > rest.len() && matches_command(rest, &name) {
            if name[rest.len()].starts_with('<') {
                places.push((*command, name[rest.len()]));
                continue;
            }
            let whole = name.len() == rest.len() + 1;
            let about = if whole { (*about).to_owned() } else { String::new() };
            let entry = found.entry(name[rest.len()].to_owned()).or_default();
            if entry.is_empty() {
                *entry = about;
            }
        }
    }
    if let Some((command, place)) = places.first()
        && let Some(cib) = document(context)
    {
        from_document(&cib, area, command, place, current, &mut found);
    }
    // Offer the arguments of the longest command that has been typed completely.
    let taken = |row: &&Row| {
        let name: Vec<&str> = words_of(row.1).collect();
        (rest.len() >= name.len() && matches_command(rest, &name)).then_some(name.len())
    };
    let longest = rows.iter().filter_map(|row| taken(&row)).max();
    for row in rows.iter().filter(|row| longest.is_some() && taken(row) == longest) {
        let given = &rest[longest.unwrap_or(0)..];
        arguments(context, row, given, current, &mut found);
    }
    found
}

/// Adds the completions for a command's arguments to `found`.
fn arguments(
    context: &mut Context,
    row: &Row,
    given: &[&str],
    current: &str,
    found: &mut Candidates,
) {
    let (area, name, arguments, _) = *row;
    let mut add = |word: &str, about: &str| {
        found.entry(word.to_owned()).or_insert_with(|| about.to_owned());
    };
    let marks = |c: char| matches!(c, '[' | ']' | '(' | ')' | '|');
    for word in words_of(arguments).map(|word| word.trim_matches(marks)) {
        let option = word.split(['=', '[']).next().unwrap_or_default();
        if option.starts_with("--") {
            add(option, "");
        } else if let Some((key, _)) = word.split_once("=<") {
            add(&format!("{key}="), "");
        } else if word.starts_with(|c: char| c.is_ascii_lowercase())
            && word.chars().all(|c| c.is_ascii_lowercase() || c == '-')
            && word != "options"
        {
            add(word, "");
        }
    }
    let wants = |place: &str| arguments.contains(place);
    if wants("<agent>") || wants("]<agent>") {
        // Find the position of the agent argument: it follows the resource ID if the command takes
        // one.
        let place = usize::from(arguments.starts_with("<id>"));
        if given.len() == place {
            found.extend(agents(context.agents(), area == "stonith", current));
        } else if let Some(agent) = given.get(place).filter(|_| place == 1) {
            found.extend(parameters(context.agents(), agent, area == "stonith"));
        }
        return;
    }
    if wants("<standard>") {
        found.extend(context.agents().standards().into_iter().map(|s| (s, String::new())));
    }
    if area == "property" && (wants("<name>=") || wants("<name>...")) {
        let mark = if wants("<name>=") { "=" } else { "" };
        for option in context.agents().options(OptionClass::Cluster) {
            let about = option.shortdesc.unwrap_or_default();
            found.insert(format!("{}{mark}", option.name), about);
        }
        return;
    }
    // Ignore an unreadable CIB, because completion must not print errors.
    let Some(cib) = document(context) else { return };
    from_document(&cib, area, name, &remaining(arguments, given.len()), current, found);
    if matches!((area, name), ("resource" | "stonith", "update"))
        && let Some(primitive) = given.first().and_then(|id| pcs::resource::find(&cib, id))
        && primitive.name() == "primitive"
    {
        let agent = AgentName::of(&pcs::resource::expanded(&cib, primitive)).to_string();
        let agent = agent.strip_prefix("stonith:").unwrap_or(&agent).to_owned();
        found.extend(parameters(context.agents(), &agent, area == "stonith"));
    }
}

/// Returns the usage string without the leading placeholders, such as `<id>`, that are already
/// typed.
fn remaining(arguments: &str, typed: usize) -> String {
    let is_single = |word: &&str| {
        let word = word.strip_prefix('[').and_then(|word| word.strip_suffix(']')).unwrap_or(word);
        word.starts_with('<') && word.ends_with('>') && !word.contains('=')
    };
    let done = words_of(arguments).take(typed).take_while(is_single).count();
    words_of(arguments).skip(done).collect::<Vec<_>>().join(" ")
}

fn document(context: &mut Context) -> Option<Element> {
    if context.has("-f") {
        let file = context.arguments.value("-f")?.to_owned();
        return client::cib_source::read(std::path::Path::new(&file)).ok();
    }
    context.cib().ok()
}

/// Adds the IDs and names from the CIB that match the placeholders in `arguments`.
fn from_document(
    cib: &Element,
    area: &str,
    name: &str,
    arguments: &str,
    current: &str,
    found: &mut Candidates,
) {
    let wants = |place: &str| arguments.contains(place);
    let below = |section: &'static str| {
        cib.at(&["configuration", section]).into_iter().flat_map(Element::descendants)
    };
    let mut add = |id: Option<&str>, about: &str| {
        found.extend(id.map(|id| (id.to_owned(), about.to_owned())));
    };
    if wants("<node>") {
        let remote = pengine::remote_nodes(cib);
        let names = below("nodes").filter(|e| e.name() == "node").filter_map(|e| e.get("uname"));
        for name in names.filter(|name| !remote.contains_key(*name)) {
            add(Some(name), "node");
        }
        // The commands of the other areas act on the daemons of cluster nodes.
        if !matches!(area, "cluster" | "quorum") {
            for (name, container) in &remote {
                let kind = if container.is_some() { "guest node" } else { "remote node" };
                add(Some(name.as_str()), kind);
            }
        }
    }
    if let Some((key, _)) = current.split_once('=')
        && wants(&format!("{key}=<node>"))
    {
        for name in pcs::node::all_names(cib) {
            add(Some(&format!("{key}={name}")), "node");
        }
    }
    let kinds = ["primitive", "group", "clone", "master", "bundle"];
    let new = name.ends_with("create");
    if wants("<resource>")
        || wants("<resource-id>")
        || (area == "cluster" && wants("<service>"))
        || (wants("<id>") && matches!(area, "resource" | "stonith" | "status" | "tag"))
    {
        for element in below("resources").filter(|e| kinds.contains(&e.name()) && !new) {
            if area == "constraint" || (area == "stonith") == pcs::resource::is_stonith(element) {
                add(element.id(), element.name());
            }
        }
    }
    if wants("<group>") && area == "resource" {
        below("resources").filter(|e| e.name() == "group").for_each(|e| add(e.id(), "group"));
    }
    let places = [
        ("<constraint id>", "constraints", ""),
        ("<tag>", "tags", "tag"),
        ("<alert>", "alerts", "alert"),
        ("<role>", "acls", "acl_role"),
        ("<user>", "acls", "acl_target"),
        ("<permission id>", "acls", "acl_permission"),
    ];
    for (place, section, kind) in places {
        if wants(place) && !new {
            let of_kind = |e: &&Element| kind.is_empty() || e.name() == kind;
            let of_top = |e: &&Element| !kind.is_empty() || e.name().starts_with("rsc_");
            below(section).filter(of_kind).filter(of_top).for_each(|e| add(e.id(), e.name()));
        }
    }
    if wants("<director>") {
        pcs::director::directors(cib).iter().for_each(|d| add(Some(&d.id), "director"));
    }
    if area == "alert" && wants("<id>") {
        let kind = if name.starts_with("recipient") { "recipient" } else { "alert" };
        below("alerts").filter(|e| e.name() == kind).for_each(|e| add(e.id(), kind));
    }
}

/// Returns the installed agents. Non-OCF resource agents are listed only if `current` starts with
/// their standard.
fn agents(agents: &Agents, stonith: bool, current: &str) -> Candidates {
    let none = String::new;
    if stonith {
        return agents.agents("stonith").into_iter().map(|name| (name, none())).collect();
    }
    let mut found = Candidates::new();
    for standard in agents.standards().into_iter().filter(|s| s != "stonith") {
        // There can be hundreds of systemd units, so list them only after the standard is typed.
        if standard != "ocf" && !current.starts_with(&format!("{standard}:")) {
            found.insert(format!("{standard}:"), none());
            continue;
        }
        let places = if standard == "ocf" {
            agents.providers().into_iter().map(|provider| format!("ocf:{provider}")).collect()
        } else {
            vec![standard]
        };
        for place in places {
            found.extend(
                agents.agents(&place).into_iter().map(|n| (format!("{place}:{n}"), none())),
            );
        }
    }
    found
}

/// Returns an agent's parameter names, each followed by `=`.
fn parameters(agents: &Agents, agent: &str, stonith: bool) -> Candidates {
    let name = if stonith { Some(AgentName::stonith(agent)) } else { AgentName::parse(agent) };
    // Look up a bare agent name among the installed agents, because `resource create` accepts a
    // name without standard and provider.
    let name = name.or_else(|| {
        let mut installed =
            self::agents(agents, false, "").into_keys().filter_map(|name| AgentName::parse(&name));
        installed.find(|name| name.kind.eq_ignore_ascii_case(agent))
    });
    let metadata = name.and_then(|name| agents.metadata(&name).ok()).unwrap_or_default();
    metadata
        .parameters
        .into_iter()
        .filter(|parameter| !parameter.deprecated)
        .map(|parameter| (format!("{}=", parameter.name), parameter.shortdesc.unwrap_or_default()))
        .collect()
}
