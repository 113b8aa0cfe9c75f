//! A user at a browser, who finds controls by their visible text and waits for what should appear.
//!
//! Every step that can lead to another screen ends with the checks of [`Audit`].

use std::path::Path;

use fantoccini::elements::Element;
use fantoccini::key::Key;
use serde_json::{Value, json};

use super::audit::{Audit, PAGE_FUNCTIONS, strings};
use super::driver::Driver;
use crate::world::{TestResult, WAIT_TIMEOUT, World, ensure, fail_test, wait_until};

/// The largest number of Tab presses that may be needed to reach a control.
const TABS_MAX: usize = 150;

/// The height in pixels at which a screenshot is cut off.
const SCREENSHOT_HEIGHT_MAX: u64 = 4000;

/// The size of the window and the colour theme.
#[derive(Clone, Copy, Debug)]
pub(super) struct Display {
    pub(super) width: u64,
    height: u64,
    pub(super) theme: &'static str,
}

impl Display {
    pub(super) const DESKTOP: Self = Self { width: 1440, height: 900, theme: "light" };
    pub(super) const PHONE: Self = Self { width: 390, height: 844, theme: "light" };
    pub(super) const ALL: [Self; 4] =
        [Self::DESKTOP.dark(), Self::PHONE.dark(), Self::PHONE, Self::DESKTOP];

    pub(super) const fn dark(self) -> Self {
        Self { theme: "dark", ..self }
    }
}

/// A browser, and the way in which its user operates it.
pub(super) struct Browser {
    pub(super) driver: Driver,
    pub(super) audit: Audit,
    /// `true` to reach controls with Tab and to activate them with Enter.
    pub(super) uses_keyboard: bool,
    /// The number of links and buttons that were activated.
    pub(super) clicks: usize,
    /// The number of fields that were filled in or chosen.
    pub(super) inputs: usize,
    pub(super) display: Display,
    origin: String,
}

/// Returns the origin under which a host serves the page.
pub(super) fn origin(world: &World, host: usize) -> String {
    let address = world.host(host).address(0).map(|address| address.to_string());
    format!("https://{}:2224", address.unwrap_or_default())
}

impl Browser {
    pub(super) fn start() -> TestResult<Self> {
        let mut browser = Self {
            driver: Driver::start()?,
            audit: Audit::new()?,
            uses_keyboard: false,
            clicks: 0,
            inputs: 0,
            display: Display::DESKTOP,
            origin: String::new(),
        };
        browser.set_display(Display::DESKTOP)?;
        Ok(browser)
    }

    pub(super) fn set_display(&mut self, display: Display) -> TestResult {
        self.display = display;
        let features = json!([{ "name": "prefers-color-scheme", "value": display.theme }]);
        self.driver.devtools("Emulation.setEmulatedMedia", &json!({ "features": features }))?;
        self.resize(display.height)
    }

    fn resize(&self, height: u64) -> TestResult {
        let width = self.display.width;
        let size =
            json!({ "width": width, "height": height, "deviceScaleFactor": 1, "mobile": false });
        self.driver.devtools("Emulation.setDeviceMetricsOverride", &size).map(drop)
    }

    /// Opens the first page of a host, and logs in as `hacluster` if the host asks for it.
    pub(super) fn visit(&mut self, world: &World, host: usize) -> TestResult {
        self.origin = origin(world, host);
        self.open("/")?;
        if self.text()?.contains("Log in to") {
            self.log_in("hacluster", lab::cluster::PASSWORD)?;
        }
        Ok(())
    }

    /// Fills in the log-in form, which must be on the screen.
    pub(super) fn log_in(&mut self, user: &str, password: &str) -> TestResult {
        self.fill("User", user)?;
        self.fill("Password", password)?;
        self.click("Log in")?;
        self.see(&["Log out"])
    }

    /// Opens a path on the host that was visited last.
    pub(super) fn open(&mut self, path: &str) -> TestResult {
        self.driver.run(self.driver.client.goto(&format!("{}{path}", self.origin)))?;
        self.check()
    }

    /// Opens the first page in a new tab, and continues there.
    pub(super) fn open_tab(&mut self) -> TestResult {
        let tab = self.driver.run(self.driver.client.new_window(true))?;
        self.driver.run(self.driver.client.switch_to_window(tab.handle))?;
        self.set_display(self.display)?;
        self.open("/")
    }

    /// Evaluates a JavaScript expression, which can use `arguments` and the functions of `page.js`.
    pub(super) fn evaluate(&self, expression: &str, arguments: &[Value]) -> TestResult<Value> {
        self.driver.script(&format!("{PAGE_FUNCTIONS} return {expression};"), arguments)
    }

    /// Returns the visible text of the open dialog, or else of the page.
    pub(super) fn text(&self) -> TestResult<String> {
        Ok(self.evaluate("front().innerText", &[])?.as_str().unwrap_or_default().to_owned())
    }

    /// Returns the texts of the visible elements that match a CSS selector.
    pub(super) fn texts(&self, selector: &str) -> TestResult<Vec<String>> {
        let expression = "visible(arguments[0]).map(one => one.innerText)";
        Ok(strings(&self.evaluate(expression, &[json!(selector)])?))
    }

    /// Counts the visible fields. A group of radio buttons is one field.
    pub(super) fn count_fields(&self) -> TestResult<usize> {
        let names = self.evaluate("[...new Set(fields().map(one => one.name))]", &[])?;
        Ok(strings(&names).len())
    }

    /// Waits until the page is at rest and an expression is truthy, and returns its value.
    pub(super) fn wait(
        &self,
        what: &str,
        expression: &str,
        arguments: &[Value],
    ) -> TestResult<Value> {
        let expression = format!("(isReady() && ({expression})) || null");
        // A script fails if the browser leaves the page meanwhile, so errors are retried.
        let mut last = Ok(Value::Null);
        let waited = wait_until(what, WAIT_TIMEOUT, &mut || {
            last = self.evaluate(&expression, arguments);
            let is_done = last.as_ref().is_ok_and(|value| !value.is_null());
            if !is_done {
                crate::world::pause(std::time::Duration::from_millis(80));
            }
            Ok(is_done)
        });
        let value = last?;
        waited.map(|()| value)
    }

    /// Waits until the page is at rest, and checks the screen.
    pub(super) fn check(&mut self) -> TestResult {
        self.wait("the page to load", "true", &[])?;
        // The page's script can navigate during the first attempt.
        self.audit.check(&self.driver).or_else(|_| {
            self.wait("the page to load", "true", &[])?;
            self.audit.check(&self.driver)
        })
    }

    /// Waits until all texts are visible.
    pub(super) fn see(&mut self, texts: &[&str]) -> TestResult {
        self.wait(&format!("{texts:?}"), "hasAll(front(), arguments[0])", &[json!(texts)])?;
        self.check()
    }

    /// Waits until one row, card or paragraph contains all texts.
    pub(super) fn see_together(&mut self, texts: &[&str]) -> TestResult {
        self.wait(&format!("{texts:?} in one place"), "!!row(arguments[0])", &[json!(texts)])?;
        self.check()
    }

    /// Waits until the card of a node shows a resource as running.
    pub(super) fn see_on_node(&mut self, node: &str, resource: &str) -> TestResult {
        let what = format!("{resource} on the card of {node}");
        self.wait(&what, "runsOn(...arguments)", &[json!(node), json!(resource)])?;
        self.check()
    }

    /// Activates the link or button with this text.
    pub(super) fn click(&mut self, label: &str) -> TestResult {
        self.click_near("", label)
    }

    /// Activates a link or button in the row, card or section that contains the text `near`.
    pub(super) fn click_near(&mut self, near: &str, label: &str) -> TestResult {
        self.clicks += 1;
        self.operate("control", near, label, |browser, element| {
            browser.activate(element, Key::Enter)
        })?;
        self.check()
    }

    /// Replaces the text of the field with this label.
    pub(super) fn fill(&mut self, label: &str, text: &str) -> TestResult {
        self.fill_near("", label, text)
    }

    /// Replaces the text of a field in the row, card or section that contains the text `near`.
    pub(super) fn fill_near(&mut self, near: &str, label: &str, text: &str) -> TestResult {
        self.inputs += 1;
        self.operate("field", near, label, |Self { driver, .. }, element| {
            if driver.run(element.tag_name())? != "select" {
                driver.run(element.clear())?;
            }
            driver.run(element.send_keys(text))
        })
    }

    /// Selects the radio button or toggles the check box with this label.
    pub(super) fn choose(&mut self, label: &str) -> TestResult {
        self.inputs += 1;
        self.operate("field", "", label, |browser, element| browser.activate(element, Key::Space))
    }

    /// Finds an element with a function of `page.js`, and acts on it. A live update can replace or
    /// move the element in between, so a failed action is repeated.
    fn operate(
        &self,
        finder: &str,
        near: &str,
        label: &str,
        action: impl Fn(&Self, &Element) -> TestResult,
    ) -> TestResult {
        let what = format!("the {finder} {label:?} near {near:?}");
        let attempt = |found: Value| match self.driver.element(&found) {
            Some(element) => action(self, &element),
            None => fail_test(format!("{what} is not an element")),
        };
        let find =
            || self.wait(&what, &format!("{finder}(...arguments)"), &[json!(label), json!(near)]);
        attempt(find()?).or_else(|_| attempt(find()?)).or_else(|_| attempt(find()?))
    }

    fn activate(&self, element: &Element, key: Key) -> TestResult {
        if !self.uses_keyboard {
            return self.driver.run(element.click());
        }
        let target = [json!(element)];
        let outline = "return arguments[0] === document.activeElement
            ? getComputedStyle(arguments[0]).outlineStyle : null";
        for _ in 0..TABS_MAX {
            if let Some(style) = self.driver.script(outline, &target)?.as_str() {
                ensure(style != "none", || "the focus is not visible".to_owned())?;
                return self.driver.press([key.into()]);
            }
            self.driver.press([Key::Tab.into()])?;
        }
        fail_test(format!("{TABS_MAX} presses of Tab do not reach the control"))
    }

    /// Returns the commands that the open plan shows.
    pub(super) fn commands(&mut self) -> TestResult<String> {
        self.see(&["Equivalent commands"])?;
        Ok(self.texts(".command code")?.join("\n"))
    }

    /// Applies the open plan, and returns the outcome that the dialog reports at the end.
    pub(super) fn try_apply(&mut self) -> TestResult<String> {
        self.click("Apply")?;
        // A cluster that was still busy when the plan was shown may have another plan by now.
        let is_new_plan = "front().innerText.includes('The state of the cluster has changed')";
        self.wait("a response", &format!("control('Close') || {is_new_plan}"), &[])?;
        if self.evaluate(is_new_plan, &[])? == true {
            if let Some(name) = self.texts("label[for=confirmation] code")?.pop() {
                self.fill(&format!("Type {name} to confirm"), &name)?;
            }
            self.click("Apply")?;
        }
        let outcome = "control('Close') && normal(front().querySelector('[role=status], [role=alert]')?.innerText)";
        let outcome = self.wait("the end of the change", outcome, &[])?;
        self.check()?;
        Ok(outcome.as_str().unwrap_or_default().to_owned())
    }

    /// Applies the open plan, and waits until the change has succeeded.
    pub(super) fn apply(&mut self) -> TestResult {
        let outcome = self.try_apply()?;
        ensure(outcome == "Done", || format!("the change ends with: {outcome}"))
    }

    /// Applies the open plan, and closes the dialog after the change has succeeded.
    pub(super) fn apply_and_close(&mut self) -> TestResult {
        self.apply()?;
        self.click("Close")
    }

    /// Saves the whole page as a PNG file, or the window if a dialog is open.
    pub(super) fn save_screenshot(&self, path: &Path) -> TestResult {
        let height =
            "front() === document.body ? document.documentElement.scrollHeight : innerHeight";
        let height = self.evaluate(height, &[])?.as_u64().unwrap_or(self.display.height);
        self.resize(height.min(SCREENSHOT_HEIGHT_MAX))?;
        std::fs::write(path, self.driver.run(self.driver.client.screenshot())?)?;
        self.resize(self.display.height)
    }
}
