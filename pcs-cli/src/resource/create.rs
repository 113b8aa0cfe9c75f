//! `pcs resource create` and `pcs stonith create`.

use admin::progress::ConfigWarning;
use pcs::resource::create::{self, Request, Target};
use pcs::resource::group::InsertPosition;

use crate::context::{Cli, Context, Failure, fail};
use crate::words::{self, Sections};

/// The command-line options that both `resource create` and `stonith create` accept.
const OPTIONS: [&str; 6] =
    ["--agent-validation", "--disabled", "--no-default-ops", "--wait", "--force", "-f"];

/// Runs `pcs resource create ID AGENT …`.
pub(crate) fn resource(context: &mut Context, words: &[String]) -> Cli {
    let mut options = OPTIONS.to_vec();
    options.push("--future");
    if !context.has("--future") {
        // With `--future`, these options are replaced by the keywords `group`, `before` and
        // `after`.
        options.extend(["--before", "--after", "--group"]);
    }
    context.supports(&options)?;
    let [id, agent, rest @ ..] = words else {
        return Err(Failure::Usage { area: "resource", command: "create" });
    };
    let mut request = base_request(context, id, agent);
    let future = context.has("--future");
    parse(context, rest, future, &mut request)?;
    let wait = wait(context, &request, false)?;
    context.change(|env| create::create(env, &request))?;
    context.call(|session| session.warn_of_node_address(id, &request.parameters))?;
    if context.is_live()
        && let Some(warning) = ConfigWarning::no_systemd(id, agent)
    {
        context.warn(&warning.to_string());
    }
    context.wait_until_done(wait)?;
    let expected = !request.disabled;
    if wait.is_some() { context.expect_active(id, expected) } else { Ok(()) }
}

/// Parses `--wait`. If its value is invalid and the agent is also missing, reports the missing
/// agent.
fn wait(
    context: &mut Context,
    request: &Request,
    stonith: bool,
) -> Cli<Option<std::time::Duration>> {
    let wait = context.wait();
    if wait.is_err() {
        context.without_cib(|env| create::check_agent(env, request, stonith))?;
    }
    wait
}

fn base_request(context: &Context, id: &str, agent: &str) -> Request {
    Request {
        id: id.to_owned(),
        agent: agent.to_owned(),
        disabled: context.has("--disabled"),
        no_advised_operations: context.has("--no-default-ops"),
        agent_validation: context.has("--agent-validation"),
        force: context.force(),
        ..Request::default()
    }
}

/// Runs `pcs stonith create ID AGENT …`.
pub(crate) fn stonith(context: &mut Context, words: &[String]) -> Cli {
    context.supports_hinted(&OPTIONS)?;
    let [id, agent, rest @ ..] = words else {
        return Err(Failure::Usage { area: "stonith", command: "create" });
    };
    let sections = Sections::split(rest, &["op", "meta"]);
    let mut request = base_request(context, id, agent);
    request.parameters = words::pairs(&sections.first)?;
    request.meta = words::pairs(&sections.flat("meta"))?;
    request.operations = words::operations(&sections.each("op"))?;
    let wait = wait(context, &request, true)?;
    context.change(|env| create::create_stonith(env, &request))?;
    context.wait_until_done(wait)?;
    let expected = !request.disabled;
    if wait.is_some() { context.expect_active(id, expected) } else { Ok(()) }
}

fn parse(context: &mut Context, words: &[String], future: bool, request: &mut Request) -> Cli {
    if future {
        return parse_future(words, request);
    }
    if let Some(option) = ["--before", "--after"]
        .into_iter()
        .find(|option| context.has(option) && !context.has("--group"))
    {
        return fail(format!("you cannot use {option} without --group"));
    }
    for option in ["--group", "--before", "--after"] {
        if context.has(option) {
            let word = &option[2..];
            context.deprecated(&format!("Using '{option}' is deprecated and will be replaced with '{word}' in a future release. Specify --future to switch to the future behavior."));
        }
    }
    let (tops, parts) = top_parts(words);
    let main = Sections::split(&parts.first, &["op", "meta"]);
    let mut operations = main.each("op");
    let mut meta = main.flat("meta");
    let mut clone: Option<(Option<String>, words::Pairs)> = None;
    let mut bundle: Option<Vec<String>> = None;
    for (keyword, section) in &parts.rest {
        let inner = Sections::split(section, &["op", "meta"]);
        if *keyword != "bundle" {
            let (id, options) = clone_words(&inner.first);
            if !options.is_empty() {
                context.deprecated(&format!("Configuring {keyword} meta attributes without specifying the 'meta' keyword after the '{keyword}' keyword is deprecated and will be removed in a future release. Specify --future to switch to the future behavior."));
            }
            clone = Some((id, with_promotable(keyword, words::pairs(options)?)?));
        }
        for inner_keyword in if *keyword == "bundle" { ["meta", "op"] } else { ["op", "meta"] } {
            if inner.has(inner_keyword) {
                context.deprecated(&inner_section_warning(keyword, inner_keyword));
            }
        }
        operations.extend(inner.each("op"));
        meta.extend(inner.flat("meta"));
        if *keyword == "bundle" {
            bundle = Some(inner.first);
        }
    }
    request.parameters = words::pairs(&main.first)?;
    request.meta = words::pairs(&meta)?;
    request.operations = words::operations(&operations)?;
    let group = context.arguments.value("--group").map(str::to_owned);
    let before = context.arguments.value("--before").map(str::to_owned);
    let after = context.arguments.value("--after").map(str::to_owned);
    if tops + usize::from(group.is_some()) > 1 {
        return fail("you can specify only one of clone, promotable, bundle or --group");
    }
    let bundle = bundle.map(|words| only_bundle(&words)).transpose()?;
    request.target = target(group, before, after, clone, bundle, "--")?;
    Ok(())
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

struct Parts {
    first: Vec<String>,
    rest: Vec<(&'static str, Vec<String>)>,
}

/// Splits the arguments at `clone`, `promotable` and `bundle`. Also returns the number of such
/// sections.
fn top_parts(words: &[String]) -> (usize, Parts) {
    let mut parts = Parts { first: Vec::new(), rest: Vec::new() };
    for word in words {
        let keyword = ["clone", "promotable", "bundle"].into_iter().find(|keyword| keyword == word);
        match (keyword, parts.rest.last_mut()) {
            // A repeated keyword continues the current section.
            (Some(keyword), Some((last, _))) if keyword == *last => {}
            (Some(keyword), _) => parts.rest.push((keyword, Vec::new())),
            (None, Some((_, section))) => section.push(word.clone()),
            (None, None) => parts.first.push(word.clone()),
        }
    }
    (parts.rest.len(), parts)
}

/// Splits the words after `clone` into the optional clone id and the rest.
fn clone_words(words: &[String]) -> (Option<String>, &[String]) {
    match words.split_first() {
        Some((first, rest)) if !first.contains('=') => (Some(first.clone()), rest),
        _ => (None, words),
    }
}

/// Returns the bundle id, which must be the only word after `bundle`.
fn only_bundle(words: &[String]) -> Cli<String> {
    match words {
        [one] => Ok(one.clone()),
        _ => fail("you have to specify exactly one bundle"),
    }
}

fn with_promotable(keyword: &str, mut pairs: words::Pairs) -> Cli<words::Pairs> {
    if keyword == "promotable" {
        if pairs.iter().any(|(name, _)| name == "promotable") {
            return fail("you cannot specify both promotable option and promotable keyword");
        }
        pairs.push(("promotable".into(), "true".into()));
    }
    Ok(pairs)
}

fn target(
    group: Option<String>,
    before: Option<String>,
    after: Option<String>,
    clone: Option<(Option<String>, words::Pairs)>,
    bundle: Option<String>,
    dashes: &str,
) -> Cli<Target> {
    let place = match (before, after) {
        (Some(_), Some(_)) => {
            let group = if group.is_none() {
                format!(" and you have to specify {dashes}group")
            } else {
                String::new()
            };
            return fail(format!(
                "you cannot specify both {dashes}before and {dashes}after{group}"
            ));
        }
        (Some(id), None) => InsertPosition::Before(id),
        (None, Some(id)) => InsertPosition::After(id),
        (None, None) => InsertPosition::End,
    };
    let side = match place {
        InsertPosition::Before(_) => "before",
        InsertPosition::After(_) => "after",
        InsertPosition::End => "",
    };
    if group.is_none() && !side.is_empty() {
        return fail(format!("you cannot use {dashes}{side} without {dashes}group"));
    }
    Ok(match (group, clone, bundle) {
        (Some(group), _, _) => Target::Group { group, place },
        (None, Some((id, meta)), _) => Target::Clone { id, meta },
        (None, None, Some(bundle)) => Target::Bundle { bundle },
        (None, None, None) => Target::Alone,
    })
}

/// Parses the `--future` syntax, in which `meta` applies to the enclosing section and `group` is a
/// keyword.
fn parse_future(words: &[String], request: &mut Request) -> Cli {
    let mut parts: Vec<(&'static str, Vec<String>)> = vec![("", Vec::new())];
    for word in words {
        let keyword =
            ["clone", "promotable", "bundle", "group"].into_iter().find(|keyword| keyword == word);
        match keyword {
            Some(keyword) => parts.push((keyword, Vec::new())),
            None => {
                if let Some((_, section)) = parts.last_mut() {
                    section.push(word.clone());
                }
            }
        }
    }
    if parts.len() > 2 {
        let keywords: Vec<String> =
            parts.iter().skip(1).map(|(keyword, _)| (*keyword).to_owned()).collect();
        Sections::split(&keywords, &["clone", "promotable", "bundle", "group"]).once()?;
        return fail("you can specify only one of clone, promotable, bundle or group");
    }
    let mut target_parts = (None, None, None, None, None);
    for (keyword, section) in parts {
        let words: &[&'static str] =
            if keyword == "group" { &["op", "meta", "before", "after"] } else { &["op", "meta"] };
        let inner = Sections::split(&section, words);
        let is_clone = matches!(keyword, "clone" | "promotable");
        if is_clone && !clone_words(&inner.first).1.is_empty() {
            return fail(format!(
                "Specifying instance attributes for a {keyword} is not supported. Use 'meta' after '{keyword}' if you want to specify meta attributes."
            ));
        }
        if matches!(keyword, "group" | "bundle") && inner.has("meta") {
            return fail(format!(
                "meta options must be defined on the base resource, not the {keyword}"
            ));
        }
        if !keyword.is_empty() && inner.has("op") {
            return fail(format!(
                "op settings must be defined on the base resource, not the {keyword}"
            ));
        }
        match keyword {
            "" => {
                request.parameters = words::pairs(&inner.first)?;
                request.meta = words::pairs(&inner.flat("meta"))?;
                request.operations = words::operations(&inner.each("op"))?;
            }
            "group" => {
                target_parts.0 = inner.first.first().cloned();
                target_parts.1 = inner.flat("before").first().cloned();
                target_parts.2 = inner.flat("after").first().cloned();
                let places = ["before", "after"];
                let one = |place: &&str| !inner.has(place) || inner.flat(place).len() == 1;
                if let Some(place) = places.iter().find(|place| !one(place)) {
                    return fail(format!(
                        "You have to specify exactly one resource after '{place}'"
                    ));
                }
                if places.iter().all(|place| inner.has(place)) {
                    return fail("you cannot specify both 'before' and 'after'");
                }
                if inner.first.len() != 1 {
                    return fail("You have to specify exactly one group after 'group'");
                }
            }
            "bundle" => {
                target_parts.4 = Some(only_bundle(&inner.first)?);
            }
            keyword => {
                let (id, _) = clone_words(&inner.first);
                let pairs = words::pairs(&inner.flat("meta"))?;
                target_parts.3 = Some((id, with_promotable(keyword, pairs)?));
            }
        }
    }
    let (group, before, after, clone, bundle) = target_parts;
    request.target = target(group, before, after, clone, bundle, "")?;
    Ok(())
}
