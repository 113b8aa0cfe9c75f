//! The fuzz target for XPath queries.

use cib::xpath::{Query, at_mut};

use crate::{Parser, Target, texts};

/// The fuzz target that evaluates XPath queries on a small document.
pub const XPATH: Target = Target {
    name: "xpath",
    parsers: &[Parser { name: "xpath", run: select, seeds: || texts(QUERIES) }],
};

const DOCUMENT: &str =
    r#"<cib><g id="g"><p id="a" n="1">text</p><!--c--><p id="b"/></g><s/></cib>"#;

const QUERIES: &[&str] = &[
    "/cib/g/p[@id='a' or @n >= 1.5 and not(@x)] | //s",
    "//p[position() = last()]/../*[1]/following-sibling::p",
    r#"//*[contains(@id, "a") and starts-with(name(), 'p')]/ancestor::g/self::node()"#,
    "descendant::*[count(@*) != string-length(.) or (true() < false())]/preceding-sibling::*",
];

/// The maximum number of predicates in a query that is evaluated. Larger queries are only parsed.
///
/// Each predicate can multiply the work by the document size, so the fuzzer would waste its time on
/// reaching the evaluator's limit.
const PREDICATES_MAX: usize = 4;

/// Evaluates a query and checks that the matches are unique, in document order and at their
/// reported positions.
fn select(input: &[u8]) -> bool {
    let text = String::from_utf8_lossy(input);
    let Ok(query) = Query::parse(&text) else { return false };
    if text.matches('[').count() > PREDICATES_MAX {
        return true;
    }
    let document = cib::parse(DOCUMENT).expect("the document is XML");
    let Ok(matches) = query.select(&document) else { return false };
    assert!(matches.is_sorted_by(|a, b| a.place < b.place));
    for found in matches {
        assert_eq!(at_mut(&mut document.clone(), &found.place).as_deref(), Some(found.element));
    }
    true
}
