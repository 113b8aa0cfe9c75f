//! The checks that every screen must pass: accessibility, width, console and network.

use std::collections::HashSet;
use std::path::PathBuf;

use serde_json::{Value, json};

use super::driver::Driver;
use crate::world::{TestResult, ensure};

/// The functions that the scripts of the tests can call.
pub(super) const PAGE_FUNCTIONS: &str = include_str!("page.js");

/// Runs axe-core. Later rows of a long table repeat the first ones, and would take minutes.
const RUN_AXE: &str = "
    const context = { exclude: [['tbody > tr:nth-child(n + 41)']] };
    return axe.run(context, { resultTypes: ['violations'] }).then(({ violations }) =>
      violations.flatMap(rule => rule.nodes.slice(0, 3).map(node =>
        `${rule.id}: ${node.html.slice(0, 200)}: ${node.failureSummary}`)));";

/// Lists the elements that make the page or the dialog scroll sideways.
const FIND_OVERFLOW: &str = "
    const boxes = [document.documentElement, ...document.querySelectorAll('dialog[open]')];
    return boxes.filter(box => box.scrollWidth > box.clientWidth).map(box => {
      const edge = box.getBoundingClientRect().left + box.clientWidth;
      const last = [...box.querySelectorAll('*')].findLast(one => one.getBoundingClientRect().right > edge + 1);
      return `${box.localName} scrolls sideways at ${innerWidth} px: ${last?.outerHTML.slice(0, 200)}`;
    });";

/// Returns the path of `axe.min.js`, if `SYSTOLE_AXE` names an existing file.
pub(super) fn axe_path() -> Option<PathBuf> {
    std::env::var_os("SYSTOLE_AXE").map(PathBuf::from).filter(|path| path.is_file())
}

/// The checks, with the faults that they have found so far.
pub(super) struct Audit {
    axe: String,
    /// The structures of the screens that axe-core has checked.
    checked: HashSet<String>,
    /// Pairs of texts. A failed request is expected if its message contains both.
    expected_failures: Vec<(String, String)>,
    faults: Vec<String>,
}

impl Audit {
    pub(super) fn new() -> TestResult<Self> {
        let axe = std::fs::read_to_string(axe_path().unwrap_or_default())?;
        Ok(Self { axe, checked: HashSet::new(), expected_failures: Vec::new(), faults: Vec::new() })
    }

    /// Accepts failed requests whose URL contains `url` and whose error contains `error`.
    pub(super) fn expect_failure(&mut self, url: &str, error: &str) {
        self.expected_failures.push((url.to_owned(), error.to_owned()));
    }

    /// Checks the current screen, and the logs since the last check.
    pub(super) fn check(&mut self, driver: &Driver) -> TestResult {
        let state =
            format!("{PAGE_FUNCTIONS} return [location.href, structure(), 'axe' in window];");
        let state = driver.script(&state, &[])?;
        let mut faults = strings(&driver.script(FIND_OVERFLOW, &[])?);
        if self.checked.insert(state[1].to_string()) {
            if state[2] != true {
                driver.script(&self.axe, &[])?;
            }
            faults.extend(strings(&driver.script(RUN_AXE, &[])?));
        }
        faults.extend(self.console_errors(driver)?);
        faults.extend(foreign_requests(driver)?);
        for fault in faults {
            if !self.faults.iter().any(|known| known.ends_with(&fault)) {
                self.faults.push(format!("{}: {fault}", state[0]));
            }
        }
        Ok(())
    }

    /// Fails if a check has found a fault since the last call.
    pub(super) fn verdict(&mut self) -> TestResult {
        let faults = std::mem::take(&mut self.faults);
        ensure(faults.is_empty(), || faults.join("\n"))
    }

    fn console_errors(&self, driver: &Driver) -> TestResult<Vec<String>> {
        let is_expected = |entry: &Value| {
            let message = entry["message"].as_str().unwrap_or_default();
            let mut expected = self.expected_failures.iter();
            entry["source"] == "network"
                && expected.any(|(url, error)| message.contains(url) && message.contains(error))
        };
        let entries = driver.take_log("browser")?;
        let errors = entries.iter().filter(|entry| !is_expected(entry));
        Ok(errors.map(|entry| format!("error in the console: {}", entry["message"])).collect())
    }
}

/// Lists the requests that a page has sent to another origin than its own.
fn foreign_requests(driver: &Driver) -> TestResult<Vec<String>> {
    let origin = |url: &str| url.split('/').take(3).collect::<Vec<_>>().join("/");
    let foreign = |entry: &Value| {
        let event: Value = serde_json::from_str(entry["message"].as_str()?).ok()?;
        let parameters = &event["message"]["params"];
        let page = parameters["documentURL"].as_str().filter(|url| url.starts_with("https:"))?;
        let url = parameters["request"]["url"].as_str().filter(|url| !url.starts_with("data:"))?;
        (origin(url) != origin(page)).then(|| format!("a request leaves the host: {url}"))
    };
    Ok(driver.take_log("performance")?.iter().filter_map(foreign).collect())
}

/// Converts a JSON array of strings.
pub(super) fn strings(list: &Value) -> Vec<String> {
    let items = list.as_array().into_iter().flatten();
    items.filter_map(Value::as_str).map(str::to_owned).collect()
}

/// Fails unless the checks report each fault of a page that was damaged on purpose.
pub(super) fn check_the_checks(driver: &Driver) -> TestResult {
    let damage = "
        const field = document.body.appendChild(document.createElement('input'));
        field.style.cssText = 'width: 5000px; max-width: none';
        console.error(arguments[0]);";
    driver.script(damage, &[json!("on purpose")])?;
    let mut audit = Audit::new()?;
    audit.check(driver)?;
    let found = audit.faults.join("\n");
    let is_complete =
        ["label: ", "scrolls sideways", "on purpose"].iter().all(|t| found.contains(t));
    ensure(is_complete, || format!("the checks overlook a fault; they report:\n{found}"))
}
