//! The action that creates a resource or a fence device.

use pcs::Report;
use pcs::resource::create::{self, Request, Target};

use super::operations::{self, Operation};
use super::position;
use crate::prelude::*;
use crate::syntax::ParseError;

#[rustfmt::skip]
pub(crate) const COMMANDS: &[Command] = &[
    command("resource", "create", parse, "<id> [<standard>:[<provider>:]]<agent> [options] [op <action> <options>...] [meta <options>] [clone [<id>] [meta ...] | promotable [<id>] [meta ...] | --group=<id> [--before=<id> | --after=<id>] | bundle <id>] [--disabled] [--no-default-ops] [--agent-validation] [--wait[=<n>]] [--future] [--force]", "Create a resource").also("-f"),
    command("stonith", "create", parse_device, "<id> <agent> [options] [op <action> <options>...] [meta <options>] [--disabled] [--no-default-ops] [--agent-validation] [--wait[=<n>]] [--force]", "Create a fence device").also("-f").hinted(),
];

/// The prefix of the agent of a fence device.
const FENCE_STANDARD: &str = "stonith:";

/// The keywords of `pcs resource create --future`.
const KEYWORDS: &[&str] =
    &["op", "meta", "clone", "promotable", "bundle", "group", "before", "after"];

/// Creates a resource or a fence device.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct ResourceCreate {
    pub resource: String,
    /// The agent, such as `ocf:heartbeat:IPaddr2` or `stonith:fence_ipmilan`.
    pub agent: String,
    #[serde(default)]
    pub parameters: Options,
    #[serde(default)]
    pub meta: Options,
    /// The operations that replace the agent's defaults.
    #[serde(default)]
    pub operations: Vec<Operation>,
    /// The group to add the resource to. It is created if it does not exist.
    pub group: Option<String>,
    /// The member of the group before which the resource is added.
    pub before: Option<String>,
    /// The member of the group after which the resource is added.
    pub after: Option<String>,
    /// The clone to create for the resource.
    pub clone: Option<NewClone>,
    /// The existing bundle to put the resource into.
    pub bundle: Option<String>,
    #[serde(default)]
    pub disabled: bool,
    /// `true` to leave out the operations that the agent recommends, except its monitor.
    #[serde(default)]
    pub no_default_operations: bool,
    /// `true` to accept parameters that the agent's own validation refuses.
    #[serde(default)]
    pub skip_validation: bool,
}

/// The clone of a new resource.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields)]
pub struct NewClone {
    pub id: Option<String>,
    /// The meta attributes, such as `promotable`.
    #[serde(default)]
    pub meta: Options,
}

impl ResourceCreate {
    /// Returns the name of the fence agent, if the resource is a fence device.
    pub fn fence_agent(&self) -> Option<&str> {
        self.agent.strip_prefix(FENCE_STANDARD)
    }

    /// Fails if the agent is not installed.
    pub fn check_agent(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        create::check_agent(env, &self.request(force), self.fence_agent().is_some())
    }

    fn request(&self, force: bool) -> Request {
        let target = match (self.group.clone(), &self.clone, self.bundle.clone()) {
            (Some(group), ..) => {
                Target::Group { group, place: position::of(&self.before, &self.after) }
            }
            (_, Some(clone), _) => {
                Target::Clone { id: clone.id.clone(), meta: clone.meta.to_vec() }
            }
            (_, _, Some(bundle)) => Target::Bundle { bundle },
            (None, None, None) => Target::Alone,
        };
        Request {
            id: self.resource.clone(),
            agent: self.fence_agent().unwrap_or(&self.agent).to_owned(),
            parameters: self.parameters.to_vec(),
            meta: self.meta.to_vec(),
            operations: self.operations.iter().map(Operation::to_pairs).collect(),
            target,
            disabled: self.disabled,
            no_advised_operations: self.no_default_operations,
            agent_validation: !self.skip_validation,
            force,
        }
    }

    /// Appends the group, clone or bundle.
    fn with_parent(&self, line: CommandLine) -> CommandLine {
        let given = [
            ("group", self.group.is_some()),
            ("clone", self.clone.is_some()),
            ("bundle", self.bundle.is_some()),
        ];
        let mut given = given.into_iter().filter_map(|(field, is_given)| is_given.then_some(field));
        let (first, second) = (given.next().unwrap_or_default(), given.next());
        let has_place = self.before.is_some() || self.after.is_some();
        let line = position::check(line, &self.before, &self.after)
            .require(
                first.is_empty() || self.fence_agent().is_none(),
                first,
                format_args!("A fence device cannot be created in a {first}."),
            )
            .require(
                second.is_none(),
                second.unwrap_or_default(),
                "Give only one of 'group', 'clone' and 'bundle'.",
            )
            .require(
                !has_place || self.group.is_some(),
                "group",
                "'before' and 'after' need a group.",
            );
        let mut members = self.group.iter().chain(&self.before).chain(&self.after);
        if members.any(|name| KEYWORDS.contains(&name.as_str())) {
            return position::flags(
                line.valued("--group", "group", self.group.as_ref()),
                &self.before,
                &self.after,
            );
        }
        let keyed = [
            ("group", &self.group),
            ("before", &self.before),
            ("after", &self.after),
            ("bundle", &self.bundle),
        ];
        let line =
            keyed.into_iter().fold(line, |line, (key, name)| line.list(key, key, name.as_slice()));
        let Some(NewClone { id, meta }) = &self.clone else {
            return line.flag("--future", self.group.is_some());
        };
        let (keyword, meta) = match meta.split_last() {
            Some(((name, value), rest)) if name == "promotable" && value == "true" => {
                ("promotable", rest)
            }
            _ => ("clone", &meta[..]),
        };
        // Without `--future`, `meta` would apply to the primitive.
        line.keyword(keyword)
            .names("clone", id)
            .section("meta", meta)
            .flag("--future", !meta.is_empty())
    }
}

impl Definition for ResourceCreate {
    fn title(&self) -> String {
        format!("Create {}", self.resource)
    }

    fn print(&self, _: &Element) -> CommandLine {
        let (area, agent) =
            self.fence_agent().map_or(("resource", &*self.agent), |agent| ("stonith", agent));
        let line =
            pcs(&format!("{area} create")).name("resource", &self.resource).name("agent", agent);
        let line =
            line.require(!agent.contains('/'), "agent", "The name of an agent cannot contain '/'.");
        let line = line.pairs(&self.parameters).reserving(KEYWORDS);
        let line = operations::with_all(line, &self.operations).section("meta", &self.meta);
        self.with_parent(line)
            .flag("--disabled", self.disabled)
            .flag("--no-default-ops", self.no_default_operations)
            .flag("--agent-validation", !self.skip_validation)
    }

    fn edit(&self, env: &mut Environment<'_>, force: bool) -> Outcome {
        match self.fence_agent() {
            Some(_) => create::create_stonith(env, &self.request(force)),
            None => create::create(env, &self.request(force)),
        }
    }
}

/// Parses `ID AGENT` and the options. Returns the remaining words.
fn parse_start<'w>(
    input: &Input<'_>,
    words: &'w [String],
) -> Parsed<(ResourceCreate, &'w [String])> {
    let [id, agent, rest @ ..] = words else { return input.usage() };
    let action = ResourceCreate {
        resource: id.clone(),
        agent: agent.clone(),
        disabled: input.has("--disabled"),
        no_default_operations: input.has("--no-default-ops"),
        skip_validation: !input.has("--agent-validation"),
        ..Default::default()
    };
    Ok((action, rest))
}

/// Parses `[OPTIONS] [op …]… [meta …]…`.
fn parse_own(input: &mut Input<'_>, words: &[String], action: &mut ResourceCreate) -> Parsed {
    let sections = Sections::split(words, &["op", "meta"]);
    action.parameters = words::options(&sections.first)?;
    action.meta = sections.options("meta")?;
    action.operations = operations::parse_all(input, &sections.each("op"))?;
    Ok(())
}

fn parse_device(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let (mut action, rest) = parse_start(input, words)?;
    action.agent.insert_str(0, FENCE_STANDARD);
    parse_own(input, rest, &mut action)?;
    Ok(action.into())
}

fn parse(input: &mut Input<'_>, words: &[String]) -> Parsed<Action> {
    let is_future = input.has("--future");
    if is_future {
        // The keywords `group`, `before` and `after` replace these options.
        input.refuse(&["--after", "--before", "--group"], false)?;
    }
    let (mut action, rest) = parse_start(input, words)?;
    if is_future {
        parse_future(input, rest, &mut action)
    } else {
        parse_present(input, rest, &mut action)
    }?;
    if action.fence_agent().is_some() {
        return Err(ParseError::Rejected(
            vec![Report::error(Message::UseStonithCreate)],
            Failed::Reported,
        ));
    }
    Ok(action.into())
}

/// Splits words at keywords, and keeps the order of the parts. Returns the words before the first
/// keyword, and each keyword with its words.
fn split_parts<'w>(
    words: &'w [String],
    keywords: &[&str],
) -> (&'w [String], Vec<(&'w str, &'w [String])>) {
    let is_keyword = |word: &String| keywords.contains(&word.as_str());
    let (own, rest) = words.split_at(words.iter().position(is_keyword).unwrap_or(words.len()));
    let parts = rest.chunk_by(|_, next| !is_keyword(next));
    (own, parts.map(|part| (part[0].as_str(), &part[1..])).collect())
}

/// Parses the syntax without `--future`, in which `op` and `meta` always apply to the primitive.
fn parse_present(input: &mut Input<'_>, words: &[String], action: &mut ResourceCreate) -> Parsed {
    [action.group, action.before, action.after] =
        ["--group", "--before", "--after"].map(|option| input.value(option));
    if let Some(option) =
        ["--before", "--after"].into_iter().find(|one| input.has(one) && action.group.is_none())
    {
        return fail(format!("you cannot use {option} without --group"));
    }
    for word in ["group", "before", "after"] {
        if input.has(&format!("--{word}")) {
            input.deprecated(format!("Using '--{word}' is deprecated and will be replaced with '{word}' in a future release. Specify --future to switch to the future behavior."));
        }
    }
    let (own, parts) = split_parts(words, &["clone", "promotable", "bundle"]);
    let (mut own, mut bundle, mut parents) =
        (own.to_vec(), None, usize::from(action.group.is_some()));
    // A repeated keyword continues its part.
    for run in parts.chunk_by(|one, next| one.0 == next.0) {
        let (keyword, words) =
            (run[0].0, run.iter().flat_map(|part| part.1).cloned().collect::<Vec<_>>());
        let inner = Sections::split(&words, &["op", "meta"]);
        if keyword == "bundle" {
            bundle = Some(inner.first.clone());
        } else {
            let (id, options) = words::optional_name(&inner.first);
            if !options.is_empty() {
                input.deprecated(format!("Configuring {keyword} meta attributes without specifying the 'meta' keyword after the '{keyword}' keyword is deprecated and will be removed in a future release. Specify --future to switch to the future behavior."));
            }
            action.clone = Some(new_clone(keyword, id, words::options(options)?)?);
        }
        for section in if keyword == "bundle" { ["meta", "op"] } else { ["op", "meta"] } {
            if inner.has(section) {
                input.deprecated(inner_section_warning(keyword, section));
            }
        }
        own.extend_from_slice(&words[inner.first.len()..]);
        parents += 1;
    }
    parse_own(input, &own, action)?;
    if parents > 1 {
        return fail("you can specify only one of clone, promotable, bundle or --group");
    }
    action.bundle = bundle.as_deref().map(only_bundle).transpose()?;
    match (&action.before, &action.after) {
        (Some(_), Some(_)) => fail("you cannot specify both --before and --after"),
        _ => Ok(()),
    }
}

/// Returns the deprecation warning for `op` or `meta` after `clone`, `promotable` or `bundle`.
fn inner_section_warning(keyword: &str, inner: &str) -> String {
    let (now, future) = match (inner, keyword) {
        ("op", _) => (
            "operations",
            format!(
                "this will be removed and operations will have to be specified before '{keyword}'"
            ),
        ),
        (_, "bundle") => (
            "meta options",
            "this will be removed and meta options will have to be specified before 'bundle'"
                .into(),
        ),
        _ => ("meta attributes", format!("this will define meta attributes for the {keyword}")),
    };
    format!(
        "Specifying '{inner}' after '{keyword}' now defines {now} for the base resource. In a future release, {future}. Specify --future to switch to the future behavior."
    )
}

/// Returns the bundle id, which must be the only word after `bundle`.
fn only_bundle(words: &[String]) -> Parsed<String> {
    match words {
        [one] => Ok(one.clone()),
        _ => fail("you have to specify exactly one bundle"),
    }
}

fn new_clone(keyword: &str, id: Option<String>, mut meta: Options) -> Parsed<NewClone> {
    if keyword == "promotable" {
        if meta.get("promotable").is_some() {
            return fail("you cannot specify both promotable option and promotable keyword");
        }
        meta.push(("promotable".into(), "true".into()));
    }
    Ok(NewClone { id, meta })
}

/// Parses the `--future` syntax, in which `meta` applies to the enclosing section and `group` is a
/// keyword.
fn parse_future(input: &mut Input<'_>, words: &[String], action: &mut ResourceCreate) -> Parsed {
    const PARENTS: [&str; 4] = ["clone", "promotable", "bundle", "group"];
    let (own, parts) = split_parts(words, &PARENTS);
    if parts.len() > 1 {
        Sections::split(words, &PARENTS).once()?;
        return fail("you can specify only one of clone, promotable, bundle or group");
    }
    parse_own(input, own, action)?;
    let Some(&(keyword, words)) = parts.first() else { return Ok(()) };
    let is_clone = matches!(keyword, "clone" | "promotable");
    let keywords = &["op", "meta", "before", "after"][..if keyword == "group" { 4 } else { 2 }];
    let inner = Sections::split(words, keywords);
    let (id, options) = words::optional_name(&inner.first);
    if is_clone && !options.is_empty() {
        return fail(format!(
            "Specifying instance attributes for a {keyword} is not supported. Use 'meta' after '{keyword}' if you want to specify meta attributes."
        ));
    }
    if !is_clone && inner.has("meta") {
        return fail(format!(
            "meta options must be defined on the base resource, not the {keyword}"
        ));
    }
    if inner.has("op") {
        return fail(format!(
            "op settings must be defined on the base resource, not the {keyword}"
        ));
    }
    match keyword {
        "group" => parse_group(&inner, action)?,
        "bundle" => action.bundle = Some(only_bundle(&inner.first)?),
        _ => action.clone = Some(new_clone(keyword, id, inner.options("meta")?)?),
    }
    Ok(())
}

/// Parses `GROUP [before ID | after ID]`.
fn parse_group(sections: &Sections, action: &mut ResourceCreate) -> Parsed {
    for (place, field) in [("before", &mut action.before), ("after", &mut action.after)] {
        match sections.flat(place).as_slice() {
            [id] => *field = Some(id.clone()),
            _ if !sections.has(place) => {}
            _ => return fail(format!("You have to specify exactly one resource after '{place}'")),
        }
    }
    if action.before.is_some() && action.after.is_some() {
        return fail("you cannot specify both 'before' and 'after'");
    }
    let [group] = sections.first.as_slice() else {
        return fail("You have to specify exactly one group after 'group'");
    };
    action.group = Some(group.clone());
    Ok(())
}
