//! A recursive descent parser for XPath expressions.

use super::xpath::XPathError;

/// An XPath expression. Operator chains are stored as lists, so only brackets increase the depth of
/// the tree.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum Expr {
    Or(Vec<Expr>),
    And(Vec<Expr>),
    Compare(Box<Expr>, Vec<(Comparison, Expr)>),
    Union(Vec<Expr>),
    Path(LocationPath),
    Text(String),
    Number(f64),
    Call(Function, Vec<Expr>),
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Comparison {
    Equal,
    NotEqual,
    Less,
    LessOrEqual,
    Greater,
    GreaterOrEqual,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Function {
    Not,
    Position,
    Last,
    Count,
    Contains,
    StartsWith,
    Name,
    StringLength,
    True,
    False,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct LocationPath {
    pub(super) absolute: bool,
    pub(super) steps: Vec<Step>,
}

#[derive(Clone, Debug, PartialEq)]
pub(super) struct Step {
    pub(super) axis: Axis,
    /// The name to match, or `None` for `*` and `node()`.
    pub(super) name: Option<String>,
    pub(super) predicates: Vec<Expr>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Axis {
    Child,
    /// `descendant-or-self::node()`, abbreviated as `//`.
    DescendantOrSelf,
    Descendant,
    SelfNode,
    Parent,
    Ancestor,
    FollowingSibling,
    PrecedingSibling,
    Attribute,
    /// `child::comment()`.
    Comment,
}

/// The maximum nesting depth of brackets and parentheses. Real queries use about three levels.
const DEPTH_MAX: usize = 32;
/// The maximum length of an expression in bytes.
const LENGTH_MAX: usize = 64 * 1024;

pub(super) fn parse(text: &str) -> Result<Expr, XPathError> {
    if text.len() > LENGTH_MAX {
        return Err(XPathError::Syntax {
            at: LENGTH_MAX,
            reason: format!("it is longer than {LENGTH_MAX} bytes"),
        });
    }
    let mut parser = Parser { text, at: 0, depth: 0 };
    let expr = parser.or()?;
    parser.space();
    if parser.at < text.len() {
        return Err(parser.error("unexpected text after the expression"));
    }
    Ok(expr)
}

struct Parser<'a> {
    text: &'a str,
    at: usize,
    depth: usize,
}

impl<'a> Parser<'a> {
    fn rest(&self) -> &'a str {
        self.text.get(self.at..).unwrap_or_default()
    }

    fn error(&self, reason: impl Into<String>) -> XPathError {
        XPathError::Syntax { at: self.at + 1, reason: reason.into() }
    }

    fn space(&mut self) {
        self.at += self.rest().len() - self.rest().trim_start().len();
    }

    fn take(&mut self, token: &str) -> bool {
        self.space();
        let found = self.rest().starts_with(token);
        if found {
            self.at += token.len();
        }
        found
    }

    /// Consumes a keyword operator, unless it is the start of a longer name.
    fn take_word(&mut self, word: &str) -> bool {
        self.space();
        let found = self.rest().strip_prefix(word).is_some_and(|rest| !rest.starts_with(is_name));
        if found {
            self.at += word.len();
        }
        found
    }

    fn expect(&mut self, token: &str) -> Result<(), XPathError> {
        if self.take(token) { Ok(()) } else { Err(self.error(format!("`{token}` is missing"))) }
    }

    /// Parses a list of operands separated by one operator. A single operand is returned unwrapped.
    fn chain(
        &mut self,
        operand: fn(&mut Self) -> Result<Expr, XPathError>,
        take_operator: fn(&mut Self) -> bool,
        combine: fn(Vec<Expr>) -> Expr,
    ) -> Result<Expr, XPathError> {
        let first = operand(self)?;
        if !take_operator(self) {
            return Ok(first);
        }
        let mut operands = vec![first, operand(self)?];
        while take_operator(self) {
            operands.push(operand(self)?);
        }
        Ok(combine(operands))
    }

    fn or(&mut self) -> Result<Expr, XPathError> {
        self.chain(Self::and, |parser| parser.take_word("or"), Expr::Or)
    }

    fn and(&mut self) -> Result<Expr, XPathError> {
        self.chain(Self::comparison, |parser| parser.take_word("and"), Expr::And)
    }

    fn comparison(&mut self) -> Result<Expr, XPathError> {
        const OPERATORS: [(&str, Comparison); 6] = [
            ("!=", Comparison::NotEqual),
            ("<=", Comparison::LessOrEqual),
            (">=", Comparison::GreaterOrEqual),
            ("=", Comparison::Equal),
            ("<", Comparison::Less),
            (">", Comparison::Greater),
        ];
        let first = self.union()?;
        let mut rest = Vec::new();
        while let Some((_, operator)) = OPERATORS.iter().find(|(token, _)| self.take(token)) {
            rest.push((*operator, self.union()?));
        }
        Ok(if rest.is_empty() { first } else { Expr::Compare(Box::new(first), rest) })
    }

    fn union(&mut self) -> Result<Expr, XPathError> {
        self.chain(Self::primary, |parser| parser.take("|"), Expr::Union)
    }

    fn primary(&mut self) -> Result<Expr, XPathError> {
        self.space();
        let rest = self.rest();
        if let Some(quote) = rest.chars().next().filter(|c| matches!(c, '\'' | '"')) {
            let (value, _) = rest[1..]
                .split_once(quote)
                .ok_or_else(|| self.error("the string has no closing quote"))?;
            self.at += value.len() + 2;
            return Ok(Expr::Text(value.to_owned()));
        }
        if rest.starts_with(|c: char| c.is_ascii_digit() || c == '-') {
            let length = rest
                .find(|c: char| !(c.is_ascii_digit() || c == '.' || c == '-'))
                .unwrap_or(rest.len());
            let number = rest[..length].parse().map_err(|_| self.error("invalid number"))?;
            self.at += length;
            return Ok(Expr::Number(number));
        }
        if self.take("(") {
            let inner = self.deeper(Self::or)?;
            self.expect(")")?;
            return Ok(inner);
        }
        match self.call()? {
            Some(call) => Ok(call),
            None => self.path().map(Expr::Path),
        }
    }

    fn deeper<T>(
        &mut self,
        parse: impl FnOnce(&mut Self) -> Result<T, XPathError>,
    ) -> Result<T, XPathError> {
        if self.depth == DEPTH_MAX {
            return Err(
                self.error(format!("brackets are nested more than {DEPTH_MAX} levels deep"))
            );
        }
        self.depth += 1;
        let parsed = parse(self);
        self.depth -= 1;
        parsed
    }

    fn call(&mut self) -> Result<Option<Expr>, XPathError> {
        const FUNCTIONS: [(&str, Function, usize, usize); 11] = [
            ("not", Function::Not, 1, 1),
            ("position", Function::Position, 0, 0),
            ("last", Function::Last, 0, 0),
            ("count", Function::Count, 1, 1),
            ("contains", Function::Contains, 2, 2),
            ("starts-with", Function::StartsWith, 2, 2),
            ("name", Function::Name, 0, 1),
            ("local-name", Function::Name, 0, 1),
            ("string-length", Function::StringLength, 0, 1),
            ("true", Function::True, 0, 0),
            ("false", Function::False, 0, 0),
        ];
        let rest = self.rest();
        let length = rest.find(|c| !is_name(c)).unwrap_or(rest.len());
        let (name, after) = rest.split_at(length);
        if name.is_empty()
            || matches!(name, "node" | "comment")
            || !after.trim_start().starts_with('(')
        {
            return Ok(None);
        }
        let Some((_, function, least, most)) = FUNCTIONS.iter().find(|(n, ..)| *n == name) else {
            return Err(self.error(format!("unknown function `{name}`")));
        };
        self.at += length;
        self.expect("(")?;
        let mut arguments = Vec::new();
        if !self.take(")") {
            loop {
                arguments.push(self.deeper(Self::or)?);
                if !self.take(",") {
                    break;
                }
            }
            self.expect(")")?;
        }
        if arguments.len() < *least || arguments.len() > *most {
            return Err(self.error(format!("wrong number of arguments for `{name}`")));
        }
        Ok(Some(Expr::Call(*function, arguments)))
    }

    fn path(&mut self) -> Result<LocationPath, XPathError> {
        let mut steps = Vec::new();
        let absolute = if self.take("//") {
            steps.push(descendant_or_self_step());
            true
        } else if self.take("/") {
            self.space();
            if !self.rest().starts_with(|c| is_name(c) || matches!(c, '*' | '@' | '.')) {
                return Ok(LocationPath { absolute: true, steps });
            }
            true
        } else {
            false
        };
        loop {
            steps.push(self.step()?);
            if self.take("//") {
                steps.push(descendant_or_self_step());
            } else if !self.take("/") {
                return Ok(LocationPath { absolute, steps });
            }
        }
    }

    fn step(&mut self) -> Result<Step, XPathError> {
        const AXES: [(&str, Axis); 9] = [
            ("child::", Axis::Child),
            ("descendant-or-self::", Axis::DescendantOrSelf),
            ("descendant::", Axis::Descendant),
            ("self::", Axis::SelfNode),
            ("parent::", Axis::Parent),
            ("ancestor::", Axis::Ancestor),
            ("following-sibling::", Axis::FollowingSibling),
            ("preceding-sibling::", Axis::PrecedingSibling),
            ("attribute::", Axis::Attribute),
        ];
        let plain = |axis| Step { axis, name: None, predicates: Vec::new() };
        let mut step = if self.take("..") {
            plain(Axis::Parent)
        } else if self.take(".") {
            plain(Axis::SelfNode)
        } else if self.take("comment()") {
            plain(Axis::Comment)
        } else {
            let axis = if self.take("@") {
                Axis::Attribute
            } else {
                let named = AXES.iter().find(|(token, _)| self.take(token));
                named.map_or(Axis::Child, |(_, axis)| *axis)
            };
            Step { axis, name: self.node_test()?, predicates: Vec::new() }
        };
        while self.take("[") {
            step.predicates.push(self.deeper(Self::or)?);
            self.expect("]")?;
        }
        Ok(step)
    }

    fn node_test(&mut self) -> Result<Option<String>, XPathError> {
        self.space();
        if self.take("*") || self.take("node()") {
            return Ok(None);
        }
        let rest = self.rest();
        let length = rest.find(|c| !is_name(c)).unwrap_or(rest.len());
        if length == 0 {
            return Err(self.error("the name of an element or attribute is missing"));
        }
        self.at += length;
        Ok(Some(rest[..length].to_owned()))
    }
}

fn descendant_or_self_step() -> Step {
    Step { axis: Axis::DescendantOrSelf, name: None, predicates: Vec::new() }
}

fn is_name(c: char) -> bool {
    c.is_alphanumeric() || matches!(c, '_' | '-' | '.')
}
