//! Finds the one-line description of an agent without running the agent.
//!
//! Running all installed agents takes several seconds, which is too slow for a search.

use std::io::Read as _;

use pcs::agent::AgentName;

use crate::agent_files;

/// The number of bytes of an agent's file that are searched.
const SEARCHED_BYTES: u64 = 256 * 1024;

/// Returns the short description of an agent, if it is built in or if its script contains the
/// description literally.
pub fn short_description(name: &AgentName) -> Option<String> {
    let Some(program) = agent_files::program(name) else {
        return in_source(agents::metadata(name.provider.as_deref()?, &name.kind)?);
    };
    let mut bytes = Vec::new();
    std::fs::File::open(program).ok()?.take(SEARCHED_BYTES).read_to_end(&mut bytes).ok()?;
    in_source(&String::from_utf8_lossy(&bytes))
}

/// Searches the source of an OCF agent, a fence agent or an init script for its description.
fn in_source(source: &str) -> Option<String> {
    fn between<'a>(text: &'a str, start: &str, end: &str) -> Option<&'a str> {
        Some(text.split_once(start)?.1.split_once(end)?.0)
    }
    // The `shortdesc` elements after `<parameters` describe parameters.
    let text = between(source, "<resource-agent", "<parameters")
        .and_then(|head| {
            between(head, "shortdesc=\"", "\"")
                .or_else(|| between(head.split_once("<shortdesc")?.1, ">", "<"))
        })
        .or_else(|| between(source, "docs[\"shortdesc\"] = \"", "\""))
        .or_else(|| between(source, "# Short-Description:", "\n"))?;
    let text = text.split_whitespace().collect::<Vec<_>>().join(" ");
    // The script would substitute variables and entities before the text is shown.
    (!text.is_empty() && !text.contains(['$', '%', '&', '\\', '{'])).then_some(text)
}

#[cfg(test)]
mod tests {
    use super::in_source;

    #[test]
    fn the_description_of_the_agent_is_found_and_that_of_a_parameter_is_not() {
        let ocf = |head: &str| {
            format!("<resource-agent>{head}<parameters><shortdesc>The port</shortdesc>")
        };
        let own = ocf("<shortdesc lang=\"en\">\nA web\n server</shortdesc>");
        assert_eq!(in_source(&own).as_deref(), Some("A web server"));
        assert_eq!(in_source(&ocf("")), None);
        assert_eq!(in_source(&ocf("<shortdesc>Manages $NAME</shortdesc>")), None);
        assert_eq!(in_source("docs[\"shortdesc\"] = \"IPMI\"\n").as_deref(), Some("IPMI"));
    }
}
