//! A subset of XPath 1.0: paths with names, `*`, `//`, axes, predicates, common functions and `|`.

use std::collections::BTreeSet;

use crate::tree::{Content, Element};
use crate::xpath_parse::{self as parse, Axis, Comparison, Expr, Function, LocationPath, Step};

/// An error from parsing or evaluating an XPath expression.
#[derive(Debug, Clone, PartialEq, Eq, thiserror::Error)]
pub enum XPathError {
    /// The expression is invalid or uses unsupported syntax.
    #[error("invalid XPath at character {at}: {reason}")]
    Syntax {
        /// The position of the error, starting at 1.
        at: usize,
        reason: String,
    },
    /// The expression evaluates to a scalar value, not to elements.
    #[error("this XPath does not select elements; write a path like //primitive[@id='web']")]
    NoElements,
    /// The evaluation exceeded its work limit.
    #[error("this XPath takes too long to evaluate; use fewer `//` inside of brackets")]
    TooCostly,
}

/// An element selected by an XPath expression.
#[derive(Clone, Debug)]
pub struct Match<'a> {
    /// The selected element. If an attribute was selected, this is the attribute's element.
    pub element: &'a Element,
    /// The child indices that lead from the root to the element. The list is empty for the root.
    pub place: Vec<usize>,
    /// `true` if only a comment was selected. `element` is then the comment's parent.
    pub is_comment: bool,
    chain: Vec<&'a Element>,
}

impl Match<'_> {
    /// Returns the path of names and ids, as `cibadmin --node-path` prints it.
    pub fn path(&self) -> String {
        self.chain.iter().map(|e| format!("/{}", crate::path::step(e.name(), e.id()))).collect()
    }
}

/// A parsed XPath expression.
#[derive(Clone, Debug)]
pub struct Query(Expr);

/// The maximum number of node visits per query, enough for about 100 passes over a 10 MB document.
const VISITS_MAX: u64 = 8_000_000;

/// The maximum amount of work per query apart from node visits, such as evaluating expressions,
/// comparing strings and copying nodes.
const OPERATIONS_MAX: usize = 100_000_000;

impl Query {
    /// Parses an XPath expression.
    ///
    /// # Errors
    /// Returns an error if the syntax is invalid or the expression does not select elements.
    pub fn parse(text: &str) -> Result<Self, XPathError> {
        match parse::parse(text)? {
            expr @ (Expr::Path(_) | Expr::Union(..)) => Ok(Self(expr)),
            _ => Err(XPathError::NoElements),
        }
    }

    /// Returns the matching elements in document order, without duplicates.
    ///
    /// # Errors
    /// Returns an error if the query exceeds its work limit.
    pub fn select<'a>(&self, root: &'a Element) -> Result<Vec<Match<'a>>, XPathError> {
        let mut eval = Eval { root, visits: 0, operations: 0 };
        let document = Node { chain: Vec::new(), place: Vec::new(), attribute: None };
        let Value::Nodes(nodes) =
            eval.expr(&self.0, &Context { node: &document, position: 1, size: 1 })?
        else {
            return Err(XPathError::NoElements);
        };
        let mut seen = BTreeSet::new();
        let mut found: Vec<Match<'a>> = nodes
            .into_iter()
            .map(|mut node| {
                if node.chain.is_empty() {
                    node = node.child(root, 0); // the document itself counts as its root
                }
                node
            })
            .filter_map(|node| {
                let element = node.chain.last().copied()?;
                let place = node.place.get(1..)?.to_vec();
                let is_comment = node.attribute.is_some_and(|(name, _)| name.is_empty());
                Some(Match { element, place, is_comment, chain: node.chain })
            })
            .filter(|found| seen.insert(found.place.clone()))
            .collect();
        found.sort_by(|a, b| a.place.cmp(&b.place));
        Ok(found)
    }
}

/// Parses an XPath expression and returns the matching elements.
///
/// # Errors
/// Returns an error if the expression is invalid or exceeds its work limit.
pub fn select<'a>(root: &'a Element, xpath: &str) -> Result<Vec<Match<'a>>, XPathError> {
    Query::parse(xpath)?.select(root)
}

/// Returns a mutable reference to the element at `place`, a list of child indices as returned by
/// [`select`].
pub fn at_mut<'a>(root: &'a mut Element, place: &[usize]) -> Option<&'a mut Element> {
    place.iter().try_fold(root, |element, at| match element.content_mut().get_mut(*at)? {
        Content::Element(child) => Some(std::sync::Arc::make_mut(child)),
        Content::Text(_) | Content::Comment(_) => None,
    })
}

#[derive(Clone, Debug)]
struct Node<'a> {
    /// The elements from the root to this node. The list is empty for the document node.
    chain: Vec<&'a Element>,
    /// The index of each element of `chain` in its parent's content. The root has index 0.
    place: Vec<usize>,
    /// The name and value of an attribute of the last element. A comment has the empty name.
    attribute: Option<(&'a str, &'a str)>,
}

impl<'a> Node<'a> {
    fn child(&self, element: &'a Element, at: usize) -> Self {
        let mut child = self.clone();
        child.chain.push(element);
        child.place.push(at);
        child
    }

    fn parent(&self) -> Option<Self> {
        let mut parent = self.clone();
        if parent.attribute.take().is_some() {
            return Some(parent);
        }
        parent.chain.pop()?;
        parent.place.pop();
        Some(parent)
    }

    fn name(&self) -> &'a str {
        match (self.attribute, self.chain.last()) {
            (Some((name, _)), _) => name,
            (None, Some(element)) => element.name(),
            (None, None) => "",
        }
    }

    fn text(&self) -> String {
        match (self.attribute, self.chain.last()) {
            (Some((_, value)), _) => value.to_owned(),
            (None, Some(element)) => element.descendants().map(Element::text).collect(),
            (None, None) => String::new(),
        }
    }

    /// Estimates the cost of calling [`Node::text`], in the units of the query's work limit.
    fn text_cost(&self) -> usize {
        match (self.attribute, self.chain.last()) {
            (None, Some(element)) => element.descendants().count(),
            (Some(_), _) | (None, None) => 1,
        }
    }
}

/// A set of nodes that is deduplicated as it grows, so that its size is bounded by the document and
/// not by the query.
#[derive(Default)]
struct NodeSet<'a> {
    nodes: Vec<Node<'a>>,
    /// The number of nodes that remained after the last deduplication.
    distinct: usize,
}

impl<'a> NodeSet<'a> {
    /// The minimum number of added nodes before duplicates are removed again.
    const SLACK: usize = 1 << 14;

    fn add(&mut self, nodes: Vec<Node<'a>>) {
        self.nodes.extend(nodes);
        if self.nodes.len() > 4 * self.distinct + Self::SLACK {
            self.drop_duplicates();
        }
    }

    fn drop_duplicates(&mut self) {
        self.nodes.sort_by(|a, b| (&a.place, a.attribute).cmp(&(&b.place, b.attribute)));
        self.nodes.dedup_by(|a, b| a.place == b.place && a.attribute == b.attribute);
        self.distinct = self.nodes.len();
    }

    /// Returns the nodes in document order, without duplicates.
    fn into_nodes(mut self) -> Vec<Node<'a>> {
        self.drop_duplicates();
        self.nodes
    }
}

enum Value<'a> {
    Nodes(Vec<Node<'a>>),
    Text(String),
    Number(f64),
    Truth(bool),
}

impl Value<'_> {
    /// Estimates the cost of converting the value to a string.
    fn text_cost(&self) -> usize {
        match self {
            Self::Nodes(nodes) => nodes.iter().map(Node::text_cost).sum::<usize>().max(1),
            Self::Text(text) => 1 + text.len() / 256,
            Self::Number(_) | Self::Truth(_) => 1,
        }
    }
}

struct Context<'c, 'a> {
    node: &'c Node<'a>,
    position: usize,
    size: usize,
}

struct Eval<'a> {
    root: &'a Element,
    visits: u64,
    operations: usize,
}

impl<'a> Eval<'a> {
    fn visit(&mut self) -> Result<(), XPathError> {
        self.visits += 1;
        if self.visits > VISITS_MAX { Err(XPathError::TooCostly) } else { Ok(()) }
    }

    /// Adds `operations` to the query's cost, and fails if the cost exceeds its limit. Tree
    /// traversal is counted separately.
    fn spend(&mut self, operations: usize) -> Result<(), XPathError> {
        self.operations = self.operations.saturating_add(operations);
        if self.operations > OPERATIONS_MAX { Err(XPathError::TooCostly) } else { Ok(()) }
    }

    /// Returns `true` if any operand evaluates to `wanted`. Stops at the first such operand.
    fn any_is(
        &mut self,
        wanted: bool,
        operands: &[Expr],
        context: &Context<'_, 'a>,
    ) -> Result<bool, XPathError> {
        for operand in operands {
            if truth(&self.expr(operand, context)?) == wanted {
                return Ok(true);
            }
        }
        Ok(false)
    }

    fn expr(&mut self, expr: &Expr, context: &Context<'_, 'a>) -> Result<Value<'a>, XPathError> {
        self.spend(1)?;
        Ok(match expr {
            Expr::Or(operands) => Value::Truth(self.any_is(true, operands, context)?),
            Expr::And(operands) => Value::Truth(!self.any_is(false, operands, context)?),
            Expr::Compare(first, rest) => {
                let mut left = self.expr(first, context)?;
                for (operator, right) in rest {
                    let right = self.expr(right, context)?;
                    self.spend(left.text_cost().saturating_mul(right.text_cost()))?;
                    left = Value::Truth(compare(*operator, &left, &right));
                }
                left
            }
            Expr::Union(operands) => {
                let mut all = NodeSet::default();
                for operand in operands {
                    let Value::Nodes(nodes) = self.expr(operand, context)? else {
                        return Err(XPathError::NoElements);
                    };
                    all.add(nodes);
                }
                Value::Nodes(all.into_nodes())
            }
            Expr::Path(path) => Value::Nodes(self.path(path, context.node)?),
            Expr::Text(text) => Value::Text(text.clone()),
            Expr::Number(number) => Value::Number(*number),
            Expr::Call(function, arguments) => self.call(*function, arguments, context)?,
        })
    }

    fn call(
        &mut self,
        function: Function,
        arguments: &[Expr],
        context: &Context<'_, 'a>,
    ) -> Result<Value<'a>, XPathError> {
        let mut values = Vec::new();
        for argument in arguments {
            values.push(self.expr(argument, context)?);
        }
        if matches!(function, Function::Contains | Function::StartsWith | Function::StringLength) {
            let cost = values.iter().map(Value::text_cost).sum();
            self.spend(if values.is_empty() { context.node.text_cost() } else { cost })?;
        }
        let as_text = |at: usize| values.get(at).map_or_else(|| context.node.text(), text);
        #[expect(clippy::cast_precision_loss, reason = "XPath's numbers are doubles")]
        let number = |n: usize| Value::Number(n as f64);
        Ok(match function {
            Function::Not => Value::Truth(!values.first().is_some_and(truth)),
            Function::Position => number(context.position),
            Function::Last => number(context.size),
            Function::Count => match values.first() {
                Some(Value::Nodes(nodes)) => number(nodes.len()),
                _ => return Err(XPathError::NoElements),
            },
            Function::Contains => Value::Truth(as_text(0).contains(&as_text(1))),
            Function::StartsWith => Value::Truth(as_text(0).starts_with(&as_text(1))),
            Function::Name => match values.first() {
                None => Value::Text(context.node.name().to_owned()),
                Some(Value::Nodes(nodes)) => {
                    Value::Text(nodes.first().map_or("", Node::name).to_owned())
                }
                Some(_) => return Err(XPathError::NoElements),
            },
            Function::StringLength => number(as_text(0).chars().count()),
            Function::True => Value::Truth(true),
            Function::False => Value::Truth(false),
        })
    }

    fn path(&mut self, path: &LocationPath, from: &Node<'a>) -> Result<Vec<Node<'a>>, XPathError> {
        let document = Node { chain: Vec::new(), place: Vec::new(), attribute: None };
        let mut nodes = vec![if path.absolute { document } else { from.clone() }];
        for step in &path.steps {
            if let [node] = nodes.as_slice() {
                nodes = self.step(step, node)?;
                continue;
            }
            let mut next = NodeSet::default();
            for node in &nodes {
                next.add(self.step(step, node)?);
            }
            nodes = next.into_nodes();
        }
        Ok(nodes)
    }

    fn step(&mut self, step: &Step, from: &Node<'a>) -> Result<Vec<Node<'a>>, XPathError> {
        let mut nodes = Vec::new();
        self.axis(step.axis, from, &mut nodes, step.name.as_deref())?;
        self.spend(nodes.iter().map(|node| node.chain.len()).sum())?;
        for predicate in &step.predicates {
            let size = nodes.len();
            let mut kept = Vec::new();
            for (at, node) in nodes.into_iter().enumerate() {
                let position = at + 1;
                let holds = match self.expr(predicate, &Context { node: &node, position, size })? {
                    #[expect(clippy::cast_precision_loss, reason = "XPath's numbers are doubles")]
                    Value::Number(n) => (position as f64 - n).abs() < f64::EPSILON,
                    other => truth(&other),
                };
                if holds {
                    kept.push(node);
                }
            }
            nodes = kept;
        }
        Ok(nodes)
    }

    /// Appends the nodes on `axis` that match `name`. Reverse axes start with the nearest node.
    fn axis(
        &mut self,
        axis: Axis,
        from: &Node<'a>,
        out: &mut Vec<Node<'a>>,
        name: Option<&str>,
    ) -> Result<(), XPathError> {
        self.visit()?;
        let fits = |node: &Node<'_>| name.is_none_or(|name| name == node.name());
        match axis {
            Axis::Attribute => {
                let element = from.chain.last().filter(|_| from.attribute.is_none());
                for (key, value) in element.into_iter().flat_map(|e| e.attributes()) {
                    if name.is_none_or(|name| name == key) {
                        out.push(Node { attribute: Some((key, value)), ..from.clone() });
                    }
                }
            }
            Axis::Comment => {
                let element = from.chain.last().copied().filter(|_| from.attribute.is_none());
                for content in element.into_iter().flat_map(Element::content) {
                    self.visit()?;
                    if let Content::Comment(text) = content {
                        out.push(Node { attribute: Some(("", &**text)), ..from.clone() });
                    }
                }
            }
            Axis::SelfNode => out.extend(Some(from.clone()).filter(fits)),
            Axis::Parent => out.extend(from.parent().filter(fits)),
            Axis::Ancestor => {
                let mut node = from.parent();
                while let Some(ancestor) = node {
                    node = ancestor.parent();
                    if fits(&ancestor) && !ancestor.chain.is_empty() {
                        out.push(ancestor);
                    }
                }
            }
            Axis::Child => self.children(from, out, name)?,
            Axis::DescendantOrSelf | Axis::Descendant => {
                let mut stack = vec![(from.clone(), axis == Axis::DescendantOrSelf)];
                while let Some((node, counts)) = stack.pop() {
                    let mut below = Vec::new();
                    self.children(&node, &mut below, None)?;
                    stack.extend(below.into_iter().rev().map(|child| (child, true)));
                    if counts && fits(&node) {
                        out.push(node);
                    }
                }
            }
            Axis::FollowingSibling | Axis::PrecedingSibling => {
                let (Some(parent), Some(own), None) =
                    (from.parent(), from.place.last(), from.attribute)
                else {
                    return Ok(());
                };
                let mut siblings = Vec::new();
                self.children(&parent, &mut siblings, name)?;
                let after = axis == Axis::FollowingSibling;
                siblings.retain(|sibling| match sibling.place.last() {
                    Some(at) if after => at > own,
                    Some(at) => at < own,
                    None => false,
                });
                if !after {
                    siblings.reverse();
                }
                out.extend(siblings);
            }
        }
        Ok(())
    }

    fn children(
        &mut self,
        from: &Node<'a>,
        out: &mut Vec<Node<'a>>,
        name: Option<&str>,
    ) -> Result<(), XPathError> {
        if from.attribute.is_some() {
            return Ok(());
        }
        let fits = |element: &Element| name.is_none_or(|name| name == element.name());
        let Some(element) = from.chain.last() else {
            if fits(self.root) {
                out.push(from.child(self.root, 0));
            }
            return Ok(());
        };
        for (at, content) in element.content().iter().enumerate() {
            self.visit()?;
            if let Content::Element(child) = content
                && fits(child)
            {
                out.push(from.child(child, at));
            }
        }
        Ok(())
    }
}

fn truth(value: &Value<'_>) -> bool {
    match value {
        Value::Nodes(nodes) => !nodes.is_empty(),
        Value::Text(text) => !text.is_empty(),
        Value::Number(number) => *number != 0.0 && !number.is_nan(),
        Value::Truth(truth) => *truth,
    }
}

fn text(value: &Value<'_>) -> String {
    match value {
        Value::Nodes(nodes) => nodes.first().map(Node::text).unwrap_or_default(),
        Value::Text(text) => text.clone(),
        Value::Number(number) => number.to_string(),
        Value::Truth(truth) => truth.to_string(),
    }
}

fn number(value: &Value<'_>) -> f64 {
    match value {
        Value::Number(number) => *number,
        Value::Truth(truth) => f64::from(u8::from(*truth)),
        Value::Nodes(_) | Value::Text(_) => text(value).trim().parse().unwrap_or(f64::NAN),
    }
}

/// Compares two values according to XPath 1.0, section 3.4. A node set matches if any of its nodes
/// does.
fn compare(operator: Comparison, a: &Value<'_>, b: &Value<'_>) -> bool {
    match (a, b) {
        (_, Value::Truth(_)) | (Value::Truth(_), _) => {
            let as_number = |v| Value::Number(f64::from(u8::from(truth(v))));
            compare_single(operator, &as_number(a), &as_number(b))
        }
        (Value::Nodes(nodes), _) => {
            nodes.iter().any(|node| compare(operator, &Value::Text(node.text()), b))
        }
        (_, Value::Nodes(nodes)) => {
            nodes.iter().any(|node| compare_single(operator, a, &Value::Text(node.text())))
        }
        _ => compare_single(operator, a, b),
    }
}

fn compare_single(operator: Comparison, a: &Value<'_>, b: &Value<'_>) -> bool {
    let both_text = matches!((a, b), (Value::Text(_), Value::Text(_)));
    #[expect(clippy::float_cmp, reason = "XPath compares its doubles exactly")]
    match operator {
        Comparison::Equal if both_text => text(a) == text(b),
        Comparison::NotEqual if both_text => text(a) != text(b),
        Comparison::Equal => number(a) == number(b),
        Comparison::NotEqual => number(a) != number(b),
        Comparison::Less => number(a) < number(b),
        Comparison::LessOrEqual => number(a) <= number(b),
        Comparison::Greater => number(a) > number(b),
        Comparison::GreaterOrEqual => number(a) >= number(b),
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{Node, NodeSet, Query, XPathError, at_mut, select};
    use crate::{Element, parse};

    #[test]
    fn a_comment_selects_its_parent() {
        let document = document();
        let found = |text: &str| {
            let all = select(&document, text).unwrap();
            all.iter().map(|one| (one.element.id(), one.is_comment)).collect::<Vec<_>>()
        };
        assert_eq!(found("//comment()"), [(Some("g"), true)]);
        assert_eq!(found("//*[comment()[contains(., 'c')]]"), [(Some("g"), false)]);
        assert!(found("//comment()[contains(., 'x')]").is_empty());
    }

    fn document() -> Element {
        parse(
            "<cib><configuration><crm_config><set id=\"s\"><nvpair id=\"o1\" name=\"n\"/></set></crm_config>
             <nodes><node id=\"1\" uname=\"n1\"/></nodes><resources>
             <group id=\"g\"><primitive id=\"A\" type=\"D\"/><!-- c --><primitive id=\"B\" type=\"D\"/></group>
             <primitive id=\"P\" type=\"D\"><operations><op id=\"m\" interval=\"10s\"/></operations></primitive>
             </resources></configuration><status/></cib>",
        )
        .unwrap()
    }

    /// Asserts the IDs of the selected elements, using the name for an element without an ID. The
    /// expected values come from `cibadmin` 2.1.5.
    fn check(xpath: &str, expected: &str) {
        let document = document();
        let found: Vec<_> = select(&document, xpath)
            .unwrap_or_else(|e| panic!("{xpath}: {e}"))
            .iter()
            .map(|m| m.element.id().unwrap_or(m.element.name()).to_owned())
            .collect();
        assert_eq!(found.join(" "), expected, "{xpath}");
    }

    #[test]
    fn elements_are_found_as_libxml_finds_them() {
        check("//primitive", "A B P");
        check("//primitive[1]", "A P");
        check("//primitive[last()]", "B P");
        check("//group/primitive[2]", "B");
        check("//group/primitive[position()>1]", "B");
        check("(//primitive)", "A B P");
        check("/cib/configuration/resources/*", "g P");
        check("//primitive[@id='A' or @id='B'][@type='D']", "A B");
        check("//primitive[@id='A' and @type='X']", "");
        check("//primitive[not(@id='A')]", "B P");
        check("//primitive[@id!=\"A\"]", "B P");
        check("//primitive[operations/op/@interval='10s']", "P");
        check("//op/../..", "P");
        check("//op/ancestor::primitive", "P");
        check("//nvpair|//node", "o1 1");
        check("//node | //nvpair", "o1 1");
        check("//primitive/@id", "A B P");
        check("//*[@uname]", "1");
        check("//primitive[starts-with(@id,'A')]", "A");
        check("//primitive[contains(@type, 'D') and count(operations)=1]", "P");
        check("//group//primitive", "A B");
        check("//primitive[@id='A']/following-sibling::primitive", "B");
        check("//primitive[@id='B']/preceding-sibling::*[1]", "A");
        check("/", "cib");
        check("/cib", "cib");
        check("configuration", "");
        check("cib/status", "status");
        check("//banana", "");
        check("//primitive[@id='or']", "");
    }

    #[test]
    fn a_match_knows_its_path_and_place() {
        let mut document = document();
        let found = select(&document, "//primitive[@id='B']").unwrap();
        assert_eq!(
            found[0].path(),
            "/cib/configuration/resources/group[@id='g']/primitive[@id='B']"
        );
        let place = found[0].place.clone();
        at_mut(&mut document, &place).unwrap().set("type", "S");
        assert_eq!(document.find_id("B").unwrap().get("type"), Some("S"));
    }

    #[test]
    fn a_malformed_xpath_is_refused() {
        for text in [
            "",
            "//",
            "//primitive[",
            "//primitive[@id='A]",
            "//p[foo()]",
            "//p)",
            "//p[not()]",
            "//a[-]",
        ] {
            assert!(matches!(Query::parse(text), Err(XPathError::Syntax { .. })), "{text}");
        }
        assert_eq!(Query::parse("1").unwrap_err(), XPathError::NoElements);
        assert!(Query::parse(&"(".repeat(100_000)).is_err());
        assert!(Query::parse(&format!("//a{}", "[a".repeat(20_000))).is_err());
    }

    #[test]
    fn a_query_that_is_too_costly_is_refused() {
        let mut wide = Element::new("cib");
        for _ in 0..2_000 {
            wide.push(Element::new("a"));
        }
        let outcome = select(&wide, "//a[//a[//a[//b]]]");
        assert_eq!(outcome.unwrap_err(), XPathError::TooCostly);
    }

    #[test]
    fn comparing_large_node_sets_counts_against_the_limit() {
        let mut wide = Element::new("cib");
        for _ in 0..20_000 {
            wide.push(Element::new("a"));
        }
        assert_eq!(select(&wide, "/cib[a != a]").unwrap_err(), XPathError::TooCostly);
    }

    #[test]
    fn long_chains_of_operators_do_not_overflow_the_stack() {
        let root = Element::new("a");
        for (link, count) in [("|.", 32_000), (" or .", 12_000), (" and .", 10_000), ("=.", 32_000)]
        {
            let query = format!("/a[.{}]", link.repeat(count));
            assert_eq!(select(&root, &query).map(|found| found.len()), Ok(1), "{link}");
        }
    }

    #[test]
    fn a_union_has_each_node_once() {
        assert_eq!(select(&document(), "/cib[count(//op | //op) = 1]").unwrap().len(), 1);
    }

    #[test]
    fn a_node_set_does_not_grow_with_duplicates() {
        let mut set = NodeSet::default();
        let node = Node { chain: Vec::new(), place: Vec::new(), attribute: None };
        for _ in 0..4 {
            set.add(vec![node.clone(); NodeSet::SLACK]);
            assert!(set.nodes.len() < 2 * NodeSet::SLACK);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { failure_persistence: None, ..ProptestConfig::default() })]

        #[test]
        fn any_text_is_answered_or_refused(text in "[/@a-c\\[\\]()'|*.=<>! 0-9-]{0,24}|\\PC{0,12}") {
            let _answered_or_refused = select(&document(), &text);
        }
    }
}
