//! The actions that change quorum options and the quorum device, or recover from a loss of quorum.

use crate::prelude::*;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("quorum", "update", parse_update, "[auto_tie_breaker=[0|1]] [last_man_standing=[0|1]] [last_man_standing_window=[<ms>]] [wait_for_all=[0|1]] [--corosync_conf=<file>] [--force] [--skip-offline]", "Change quorum options; an empty value removes one").also(ON_HOSTS),
    command("quorum", "expected-votes", parse_votes, "<votes>", "Set the expected votes of the running cluster; without quorum, fence the missing nodes first"),
    command("quorum", "unblock", parse_unblock, "[--force] [--yes]", "Fence the missing nodes and stop waiting for them; --yes confirms that a node that cannot be fenced is off"),
    command("quorum", "recover", parse_recover, "<lost node>... [--force] [--yes]", "Fence a lost majority and continue without it; --yes confirms that a node that cannot be fenced is off"),
    command("quorum", "device add", parse_device_add, "[<options>] model net host=<address> algorithm=<name> [<model options>] [heuristics <options>] [--corosync_conf=<file>] [--force] [--skip-offline]", "Add a quorum device, and give the nodes a certificate for it. Its host must be authenticated and have 'pcs qdevice setup'. Algorithms are ffsplit and lms").also(ON_HOSTS),
    command("quorum", "device delete|device remove", parse_device_remove, "[--corosync_conf=<file>] [--force] [--skip-offline]", "Remove the quorum device and the nodes' certificates for it").also(ON_HOSTS),
    command("quorum", "device update", parse_device_update, "[<options>] [model <options>] [heuristics <options>] [--corosync_conf=<file>] [--force] [--skip-offline]", "Change the quorum device's options; an empty value removes one. Naming the host also renews the certificates. Without --force, the nodes must be able to use the device with the new options").also(ON_HOSTS),
    command("quorum", "device heuristics", parse_heuristics_remove, "delete [--corosync_conf=<file>]", "Remove the quorum device's heuristics").also("--force --plan --request-timeout= --skip-offline").when(|words| words.first().is_some_and(|verb| verb == "delete" || verb == "remove")),
];

const ON_HOSTS: &str = "--plan --request-timeout=";

/// Changes quorum options in corosync.conf on all nodes.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumUpdate {
    pub options: Options,
}

fn parse_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(QuorumUpdate { options: words::options(input.some(words)?)? }.into())
}

impl Definition for QuorumUpdate {
    fn title(&self) -> String {
        "Change the quorum options".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("quorum update").some_pairs("options", &self.options)
    }
}

/// Sets the expected votes of the running cluster.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ExpectedVotes {
    pub votes: u32,
}

fn parse_votes(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [text] = input.exactly(words)?;
    match text.parse() {
        Ok(votes @ 1..) => Ok(ExpectedVotes { votes }.into()),
        _ => fail(format!("'{text}' is not a valid expected votes value, use positive integer")),
    }
}

impl Definition for ExpectedVotes {
    fn title(&self) -> String {
        format!("Set the expected votes to {}", self.votes)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("quorum expected-votes").keyword(&self.votes.to_string());
        line.require(self.votes > 0, "votes", "The number must be positive.")
    }
}

/// Stops waiting for `nodes`, which must be all missing nodes. They are fenced first if that is
/// possible. Otherwise the action declares them off; if one still runs, data can be damaged.
/// It is refused, also with `force`, if one evidently runs the cluster.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumUnblock {
    pub nodes: Vec<String>,
}

/// The command has no nodes. It names the missing ones in a prompt instead.
fn parse_unblock(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let [] = input.exactly(words)?;
    Ok(QuorumUnblock::default().into())
}

impl Definition for QuorumUnblock {
    fn title(&self) -> String {
        match self.nodes.as_slice() {
            [] => "Stop waiting".to_owned(),
            nodes => format!("Stop waiting for {}", names(nodes, "nodes")),
        }
    }

    fn print(&self, _: &Element) -> CommandLine {
        self.nodes.iter().fold(pcs("quorum unblock"), |line, node| line.check_name("nodes", node))
    }
}

/// Continues without a majority that is lost for ever. `nodes` must be all missing nodes. They
/// are fenced first, as by `quorum.unblock`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumRecover {
    pub nodes: Vec<String>,
}

fn parse_recover(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    Ok(QuorumRecover { nodes: input.some(words)?.to_vec() }.into())
}

impl Definition for QuorumRecover {
    fn title(&self) -> String {
        format!("Recover quorum without {}", names(&self.nodes, "nodes"))
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("quorum recover").some_names("nodes", &self.nodes)
    }
}

/// Adds a quorum device. Its host must be authenticated, and have `pcs qdevice setup`.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumDeviceAdd {
    /// The only model is `net`.
    pub model: String,
    /// The options of the model, such as `host` and `algorithm`.
    pub model_options: Options,
    /// The options that all models have, such as `timeout`.
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub heuristics: Options,
}

/// Splits `[OPTIONS] [model …] [heuristics OPTIONS]`.
fn device_sections(input: &Input<'_>, words: &[String]) -> Parsed<Sections> {
    let sections = Sections::split(input.some(words)?, &["model", "heuristics"]);
    for keyword in ["model", "heuristics"] {
        match sections.each(keyword).as_slice() {
            [_, _, ..] => return fail(format!("'{keyword}' cannot be used more than once")),
            [words] if words.is_empty() => return fail(format!("No {keyword} options specified")),
            _ => {}
        }
    }
    Ok(sections)
}

fn parse_device(sections: &Sections, model_words: &[String]) -> Parsed<QuorumDeviceUpdate> {
    let options = words::options(&sections.first)?;
    if options.get("model").is_some() {
        return fail("Model cannot be specified in generic options");
    }
    let model_options = words::options(model_words)?;
    Ok(QuorumDeviceUpdate { options, model_options, heuristics: sections.options("heuristics")? })
}

fn parse_device_add(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let sections = device_sections(input, words)?;
    let model_words = sections.flat("model");
    let (Some(model), rest) = words::optional_name(&model_words) else { return input.usage() };
    let QuorumDeviceUpdate { options, model_options, heuristics } = parse_device(&sections, rest)?;
    Ok(QuorumDeviceAdd { model, model_options, options, heuristics }.into())
}

impl Definition for QuorumDeviceAdd {
    fn title(&self) -> String {
        format!(
            "Add a quorum device{}",
            title::on(self.model_options.get("host").map(str::to_owned).as_ref())
        )
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line =
            pcs("quorum device add").pairs_except(&["model"], &self.options).keyword("model");
        let line = line.reserving(&["model", "heuristics"]).name("model", &self.model);
        line.pairs(&self.model_options).section("heuristics", &self.heuristics)
    }
}

/// Changes the options of the quorum device. An empty value removes an option.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumDeviceUpdate {
    #[serde(default)]
    pub options: Options,
    #[serde(default)]
    pub model_options: Options,
    #[serde(default)]
    pub heuristics: Options,
}

fn parse_device_update(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let sections = device_sections(input, words)?;
    parse_device(&sections, &sections.flat("model")).map(Action::from)
}

impl Definition for QuorumDeviceUpdate {
    fn title(&self) -> String {
        "Change the quorum device".to_owned()
    }

    fn equivalent(&self, _: &Element) -> Option<Vec<Action>> {
        (*self == Self::default()).then(Vec::new)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let line = pcs("quorum device update").pairs_except(&["model"], &self.options);
        line.section("model", &self.model_options).section("heuristics", &self.heuristics)
    }
}

/// Checks a removal. With `--corosync_conf`, there is nothing that `--force` could override.
fn check_removal(input: &Input<'_>, words: &[String], command: &'static str) -> Parsed {
    if input.has("--corosync_conf") {
        input.refuse(&["--force"], false)?;
    }
    if words.is_empty() { Ok(()) } else { input.usage_of(command) }
}

/// Removes the quorum device, and the nodes' certificates for it.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct QuorumDeviceRemove {}

fn parse_device_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    check_removal(input, words, "device remove").map(|()| QuorumDeviceRemove {}.into())
}

impl Definition for QuorumDeviceRemove {
    fn title(&self) -> String {
        "Remove the quorum device".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("quorum device remove")
    }
}

/// Removes the heuristics of the quorum device.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct HeuristicsRemove {}

fn parse_heuristics_remove(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    check_removal(input, &words[1..], "device heuristics").map(|()| HeuristicsRemove {}.into())
}

impl Definition for HeuristicsRemove {
    fn title(&self) -> String {
        "Remove the heuristics of the quorum device".to_owned()
    }

    fn print(&self, _: &Element) -> CommandLine {
        pcs("quorum device heuristics remove")
    }
}
