//! Resource defaults and operation defaults.

use cib::Element;
use model::calendar::Moment;
use serde::Serialize;

use crate::environment::Environment;
use crate::ids;
use crate::message::Message;
use crate::nvset::{self, Pairs, SetView};
use crate::options;
use crate::report::{Failed, Outcome};
use crate::rule::{self, Expression, RuleView};
use crate::schema;

/// The stickiness of new clusters and services. It keeps a resource in place while scores are equal,
/// and any preference for a node outweighs it.
const STICKINESS: (&str, &str) = ("resource-stickiness", "1");

/// Returns the meta attribute that gives new resources a stickiness, or `None` if the resource
/// defaults set one, even if it is 0.
pub fn missing_stickiness(cib: &Element) -> Option<Pairs> {
    let (name, value) = STICKINESS;
    let defaults = cib.at(&["configuration", "rsc_defaults"]);
    let is_set = defaults.is_some_and(|section| {
        let section = crate::references::resolved(cib, section);
        section.descendants().any(|pair| pair.get("name") == Some(name))
    });
    (!is_set).then(|| vec![(name.to_owned(), value.to_owned())])
}

/// The choice between resource defaults and operation defaults.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Kind {
    Resources,
    Operations,
}

impl Kind {
    /// Returns the name of the CIB section.
    pub fn section(self) -> &'static str {
        match self {
            Self::Resources => "rsc_defaults",
            Self::Operations => "op_defaults",
        }
    }

    /// Returns the pcs command that manages these defaults.
    pub fn command(self) -> &'static str {
        match self {
            Self::Resources => "resource defaults",
            Self::Operations => "resource op defaults",
        }
    }
}

/// The attribute sets of a defaults section.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Defaults {
    pub instance_attributes: Vec<SetView>,
    pub meta_attributes: Vec<SetView>,
}

impl Defaults {
    /// Reads the resource or operation defaults from the CIB.
    pub fn of(cib: &Element, kind: Kind) -> Self {
        let Some(section) = cib.at(&["configuration", kind.section()]) else {
            return Self::default();
        };
        Self {
            instance_attributes: SetView::all(section, "instance_attributes"),
            meta_attributes: SetView::all(section, "meta_attributes"),
        }
    }
}

impl Defaults {
    /// Evaluates whether each rule is in effect at `now`.
    pub fn evaluate(&mut self, now: Moment) {
        for rule in self.sets().flatten().filter_map(|set| set.rule.as_mut()) {
            rule.evaluate(now);
        }
    }

    /// Removes the sets whose rules have expired.
    pub fn remove_expired(&mut self) {
        for sets in self.sets() {
            sets.retain(|set| !set.rule.as_ref().is_some_and(RuleView::is_expired));
        }
    }

    fn sets(&mut self) -> impl Iterator<Item = &mut Vec<SetView>> {
        [&mut self.instance_attributes, &mut self.meta_attributes].into_iter()
    }
}

/// Updates the resource or operation defaults, creating a `meta_attributes` set for them if there
/// is none.
///
/// # Errors
/// Returns an error if there are several such sets.
pub fn update(env: &mut Environment<'_>, kind: Kind, pairs: &Pairs) -> Outcome {
    if pairs.is_empty() {
        return Ok(());
    }
    let sets = Defaults::of(&env.cib, kind);
    let meta = sets.meta_attributes;
    if meta.len() > 1 {
        env.error(Message::DefaultsSeveralSets { command: kind.command().into() });
        return Err(Failed::Reported);
    }
    env.warn(Message::DefaultsMayBeOverridden);
    if meta.is_empty() && pairs.iter().all(|(_, value)| value.is_empty()) {
        return Ok(());
    }
    if kind == Kind::Resources {
        warn_meta(env, pairs, None);
        env.check_remote_token(pairs);
        env.checked()?;
    }
    let set = match meta.first() {
        Some(set) => set.id.clone(),
        None => {
            let id = ids::free(&env.cib, &format!("{}-meta_attributes", kind.section()));
            let new = Element::new("meta_attributes").with("id", id.as_str());
            env.section(kind.section()).push(new);
            id
        }
    };
    nvset::update_set(&mut env.cib, &set, pairs, usize::MAX);
    Ok(())
}

/// The settings of a new set of defaults.
#[derive(Clone, Debug, Default)]
pub struct NewSet {
    /// The id of the set, or `None` to generate one.
    pub id: Option<String>,
    /// Other attributes of the set, such as `score`.
    pub options: Pairs,
    pub meta: Pairs,
    /// The rule expression that limits where and when the set applies.
    pub rule: Option<String>,
}

/// Creates a set of defaults.
pub fn create(env: &mut Environment<'_>, kind: Kind, new: &NewSet, force: bool) -> Outcome {
    if new.rule.is_some() {
        env.require_schema(schema::MIN_FOR_RULES);
    }
    env.check_names(
        new.options.iter().map(|(name, _)| name.as_str()),
        &["id", "score"],
        "",
        Some(force),
    );
    if let Some(id) = &new.id {
        env.check_new_id(id, "id");
    }
    if let Some(score) = nvset::get(&new.options, "score")
        && !options::is_score(score)
    {
        env.error(Message::InvalidScore { score: score.into() });
    }
    let expression = new.rule.as_ref().and_then(|text| parse_rule(env, text, kind));
    if kind == Kind::Resources {
        warn_meta(env, &new.meta, expression.as_ref());
        env.check_remote_token(&new.meta);
    }
    env.checked()?;
    env.warn(Message::DefaultsMayBeOverridden);
    let id = new
        .id
        .clone()
        .unwrap_or_else(|| ids::free(&env.cib, &format!("{}-meta_attributes", kind.section())));
    let lasting: Pairs = new.meta.iter().filter(|(_, value)| !value.is_empty()).cloned().collect();
    let mut set = nvset::new_set("meta_attributes", &id, &lasting);
    for (name, value) in new.options.iter().filter(|(_, value)| !value.is_empty()) {
        set.set(name, value.as_str());
    }
    if let Some(expression) = expression {
        let rule_id = ids::free(&env.cib, &format!("{id}-rule"));
        let rule = rule::build(&env.cib, &rule_id, &expression, &mut vec![id]);
        set.content_mut().insert(0, rule.into());
    }
    env.section(kind.section()).push(set);
    Ok(())
}

/// Parses a rule, and reports expressions that are not allowed in this kind of defaults.
fn parse_rule(env: &mut Environment<'_>, text: &str, kind: Kind) -> Option<Expression> {
    let expression = env.parse_rule(text)?;
    let all = expression.walk();
    let uses = |is: fn(&Expression) -> bool| all.iter().any(|e| is(e));
    let mut bad = Vec::new();
    if kind == Kind::Resources
        && uses(|e| matches!(e, Expression::Defined { .. } | Expression::Compared { .. }))
    {
        bad.push(["defined", "not_defined", "eq", "ne", "gte", "gt", "lte", "lt"].as_slice());
    }
    if kind == Kind::Resources && uses(|e| matches!(e, Expression::Operation { .. })) {
        bad.push(["op"].as_slice());
    }
    for keywords in bad {
        env.error(Message::RuleKeywordsNotAllowed {
            keywords: keywords.iter().map(|k| (*k).to_owned()).collect(),
        });
    }
    Some(expression)
}

/// Warns about unknown meta attributes if `rule` limits a set of defaults to primitives. Otherwise
/// warns that the meta attributes cannot be validated.
fn warn_meta(env: &mut Environment<'_>, meta: &Pairs, rule: Option<&Expression>) {
    if meta.is_empty() {
        return;
    }
    let about_primitives =
        |e: &&Expression| matches!(e, Expression::Resource { .. } | Expression::Joined { .. });
    let for_primitives = rule.is_some_and(|rule| rule.walk().iter().all(about_primitives));
    if for_primitives {
        crate::resource::create::warn_unknown_meta(env, meta, "Resource / stonith");
    } else {
        let kinds = ["bundle", "clone", "group", "resource"];
        env.warn(Message::MetaNotValidated { kinds: kinds.map(str::to_owned).to_vec() });
    }
}

fn check_sets_exist(env: &mut Environment<'_>, kind: Kind, ids: &[String]) -> Outcome {
    let there: Vec<String> = env
        .find_section(kind.section())
        .into_iter()
        .flat_map(Element::children)
        .filter_map(|set| set.id().map(str::to_owned))
        .collect();
    for id in ids.iter().filter(|id| !there.contains(id)) {
        let id = id.clone();
        let known = env.cib.descendants().find(|element| element.id() == Some(&id));
        let message = match known.map(Element::name) {
            None => Message::OptionSetNotFound { id },
            Some("meta_attributes") => {
                Message::OptionSetElsewhere { id, section: kind.section().into() }
            }
            Some(_) => Message::NoOptionSet { id },
        };
        env.error(message);
    }
    env.checked()
}

/// Deletes sets of defaults.
pub fn delete(env: &mut Environment<'_>, kind: Kind, ids: &[String]) -> Outcome {
    check_sets_exist(env, kind, ids)?;
    env.section(kind.section())
        .retain_children(|set| !set.id().is_some_and(|id| ids.iter().any(|i| i == id)));
    Ok(())
}

/// Updates the values in a set of defaults.
pub fn update_set(env: &mut Environment<'_>, kind: Kind, id: &str, meta: &Pairs) -> Outcome {
    check_sets_exist(env, kind, &[id.to_owned()])?;
    if kind == Kind::Resources {
        warn_meta(env, meta, None);
        env.check_remote_token(meta);
        env.checked()?;
    }
    env.warn(Message::DefaultsMayBeOverridden);
    nvset::update_set(&mut env.cib, id, meta, usize::MAX);
    Ok(())
}
