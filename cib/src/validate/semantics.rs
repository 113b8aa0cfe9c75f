//! Semantic checks for CIBs that conform to the schema.

use std::collections::{BTreeMap, BTreeSet};

use model::{Interval, Score, nearest, read_boolean, remote_token};

use crate::tree::Element;

use super::{Finding, Level, describe};

/// Returns the semantic errors and warnings of a schema-valid CIB, in document order.
pub fn sense(document: &Element) -> Vec<Finding> {
    let Some(configuration) = document.child("configuration") else { return Vec::new() };
    let mut sense = SemanticChecker { configuration, findings: Vec::new() };
    sense.fencing();
    sense.options();
    sense.resources();
    sense.clones();
    sense.remote_tokens();
    sense.constraints();
    sense.findings.sort_by_key(|finding| finding.line);
    sense.findings
}

/// The cluster options with boolean values.
const BOOLEAN_OPTIONS: [&str; 15] = [
    "concurrent-fencing",
    "enable-acl",
    "enable-startup-probes",
    "fencing-enabled",
    "have-watchdog",
    "maintenance-mode",
    "node-pending-timeout-fencing",
    "shutdown-lock",
    "start-failure-is-fatal",
    "startup-fencing",
    "stonith-enabled",
    "stop-all-resources",
    "stop-orphan-actions",
    "stop-orphan-resources",
    "symmetric-cluster",
];

/// The cluster options whose values are durations.
const DURATION_OPTIONS: [&str; 7] = [
    "cluster-delay",
    "cluster-recheck-interval",
    "dc-deadtime",
    "node-pending-timeout",
    "priority-fencing-delay",
    "shutdown-lock-limit",
    "stonith-timeout",
];

/// The cluster options whose values are integers, scores or percentages.
const NUMBER_OPTIONS: [&str; 10] = [
    "batch-limit",
    "load-threshold",
    "migration-limit",
    "node-health-base",
    "node-health-green",
    "node-health-red",
    "node-health-yellow",
    "pe-error-series-max",
    "pe-input-series-max",
    "pe-warn-series-max",
];

/// The cluster options that take one of a few words.
const CHOICE_OPTIONS: [(&str, &[&str]); 4] = [
    ("no-quorum-policy", &["ignore", "freeze", "stop", "demote", "suicide", "fence"]),
    ("node-health-strategy", &["none", "migrate-on-red", "only-green", "progressive", "custom"]),
    ("placement-strategy", &["default", "utilization", "minimal", "balanced"]),
    ("stonith-action", &["reboot", "off", "poweroff"]),
];

/// The meta-attributes of a clone that only some classes of agents support, with those classes.
const CLONE_FEATURES: [(&str, &[&str]); 2] =
    [("promotable", &["ocf"]), ("globally-unique", &["ocf", "stonith"])];

struct SemanticChecker<'a> {
    configuration: &'a Element,
    findings: Vec<Finding>,
}

/// Returns the `nvpair` called `name` and its value, searching the element's children named `set`.
fn value_of<'a>(element: &'a Element, set: &str, name: &str) -> Option<(&'a Element, &'a str)> {
    element
        .children()
        .filter(|child| child.name() == set)
        .flat_map(Element::children)
        .find(|pair| pair.get("name") == Some(name))
        .and_then(|pair| Some((pair, pair.get("value")?)))
}

impl<'a> SemanticChecker<'a> {
    fn report(&mut self, level: Level, element: &Element, text: String) {
        self.findings.push(Finding { level, line: element.line(), text });
    }

    fn option(&self, name: &str) -> Option<(&'a Element, &'a str)> {
        value_of(self.configuration.child("crm_config")?, "cluster_property_set", name)
    }

    fn all_resources(&self) -> impl Iterator<Item = &'a Element> + use<'a> {
        self.configuration.child("resources").into_iter().flat_map(Element::descendants).filter(
            |e| {
                matches!(
                    e.name(),
                    "primitive" | "group" | "clone" | "master" | "bundle" | "template"
                )
            },
        )
    }

    fn fencing(&mut self) {
        let enabled = self.option("fencing-enabled").or_else(|| self.option("stonith-enabled"));
        let enabled = enabled.and_then(|(_, v)| read_boolean(v)).unwrap_or(true);
        let has_device =
            self.all_resources().any(|resource| resource.get("class") == Some("stonith"));
        // A watchdog counts as a fence device, as it does for the scheduler.
        let has_watchdog =
            self.option("have-watchdog").and_then(|(_, v)| read_boolean(v)).unwrap_or(false);
        if !enabled || has_device || has_watchdog {
            return;
        }
        let at = self.configuration.child("resources").unwrap_or(self.configuration);
        for text in [
            "Resource start-up disabled since no STONITH resources have been defined",
            "Either configure some or disable STONITH with the stonith-enabled option",
            "NOTE: Clusters with shared data need STONITH to ensure data integrity",
        ] {
            self.report(Level::Error, at, text.to_owned());
        }
    }

    fn options(&mut self) {
        for name in BOOLEAN_OPTIONS {
            self.check_option(name, "true or false", |value| read_boolean(value).is_some());
        }
        for name in DURATION_OPTIONS {
            let is_valid = |value: &str| value.parse::<Interval>().is_ok();
            self.check_option(name, "a duration such as 30s", is_valid);
        }
        for name in NUMBER_OPTIONS {
            self.check_option(name, "a number", |value| value.parse::<Score>().is_ok());
        }
        for (name, choices) in CHOICE_OPTIONS {
            let is_valid = |value: &str| choices.iter().any(|one| one.eq_ignore_ascii_case(value));
            self.check_option(name, &format!("one of {}", choices.join(", ")), is_valid);
        }
    }

    fn check_option(&mut self, name: &str, expected: &str, is_valid: impl Fn(&str) -> bool) {
        if let Some((pair, value)) = self.option(name)
            && !is_valid(value)
        {
            let text = format!("the cluster option `{name}` is `{value}`, but must be {expected}");
            self.report(Level::Error, pair, text);
        }
    }

    /// Reports each clone that needs a feature which the class of one of its agents lacks.
    fn clones(&mut self) {
        let configuration = self.configuration;
        for clone in self.all_resources().filter(|one| matches!(one.name(), "clone" | "master")) {
            for primitive in clone.descendants().filter(|one| one.name() == "primitive") {
                let template = primitive.get("template").and_then(|id| configuration.find_id(id));
                let Some(class) = template.unwrap_or(primitive).get("class") else { continue };
                for (feature, classes) in CLONE_FEATURES {
                    let is_set = value_of(clone, "meta_attributes", feature)
                        .and_then(|(_, value)| read_boolean(value))
                        .unwrap_or(feature == "promotable" && clone.name() == "master");
                    if is_set && !classes.contains(&class) {
                        let text = format!(
                            "{} cannot be {feature}, because {} has an agent of the class `{class}`",
                            describe(clone),
                            describe(primitive)
                        );
                        self.report(Level::Error, clone, text);
                    }
                }
            }
        }
    }

    fn resources(&mut self) {
        let resources: Vec<_> = self.all_resources().collect();
        for resource in &resources {
            if let Some(operations) = resource.child("operations") {
                self.operations(resource, operations);
            }
        }
        let promotable: BTreeSet<&str> = resources
            .iter()
            .filter(|clone| {
                clone.name() == "master"
                    || value_of(clone, "meta_attributes", "promotable")
                        .and_then(|(_, v)| read_boolean(v))
                        .unwrap_or(false)
            })
            .flat_map(|clone| clone.descendants())
            .chain(
                // Treat every resource in a bundle as promotable, because the bundle's settings may
                // make it so.
                resources.iter().filter(|r| r.name() == "bundle").flat_map(|b| b.descendants()),
            )
            .filter_map(Element::id)
            .collect();
        for resource in resources {
            let Some((pair, role)) = value_of(resource, "meta_attributes", "target-role") else {
                continue;
            };
            let id = resource.id().unwrap_or_default();
            let promoted = match role.to_ascii_lowercase().as_str() {
                "promoted" | "unpromoted" | "master" | "slave" => true,
                "started" | "stopped" => false,
                _ => {
                    let text = format!(
                        "Ignoring 'target-role' for {id} because '{role}' is not a valid role; \
                         use Started, Stopped, Promoted or Unpromoted"
                    );
                    self.report(Level::Error, pair, text);
                    continue;
                }
            };
            if promoted && !promotable.contains(id) {
                self.report(
                    Level::Error,
                    pair,
                    format!(
                        "Ignoring 'target-role' for {id} because '{role}' only makes sense for \
                         promotable clones"
                    ),
                );
            }
        }
    }

    fn remote_tokens(&mut self) {
        use remote_token::{ATTRIBUTE, VALID_VALUES, parse};
        for holder in self.all_resources().chain(self.configuration.child("rsc_defaults")) {
            if let Some((pair, value)) = value_of(holder, "meta_attributes", ATTRIBUTE)
                && parse(value).is_none()
            {
                let text = format!(
                    "`{ATTRIBUTE}` of {} is `{value}`, but must be {VALID_VALUES}; the totem \
                     token timeout applies",
                    describe(holder)
                );
                self.report(Level::Warning, pair, text);
            }
        }
    }

    fn operations(&mut self, resource: &Element, operations: &'a Element) {
        let mut seen: BTreeMap<(&str, u64), &Element> = BTreeMap::new();
        for operation in operations.children_named("op") {
            let name = operation.get("name").unwrap_or_default();
            let Some(interval) = self.check_duration(operation, "interval") else { continue };
            if operation.get("timeout").is_some() {
                self.check_duration(operation, "timeout");
            }
            if let Some(other) = seen.insert((name, interval.0), operation) {
                let text = format!(
                    "Operation {} is duplicate of {} (do not use same name and interval \
                     combination more than once per resource)",
                    operation.id().unwrap_or_default(),
                    other.id().unwrap_or_default()
                );
                self.report(Level::Error, operation, text);
            }
            if name == "stop"
                && let Some(wrong @ ("stop" | "restart" | "standby" | "demote")) =
                    operation.get("on-fail")
                && wrong != "standby"
            {
                let text = format!(
                    "Resetting 'on-fail' for {} stop action to default value because '{wrong}' is \
                     not allowed for stop",
                    resource.id().unwrap_or_default()
                );
                self.report(Level::Error, operation, text);
            }
        }
    }

    /// Parses a duration attribute. Warns if the value is invalid or is not interpreted exactly as
    /// written.
    fn check_duration(&mut self, operation: &Element, name: &str) -> Option<Interval> {
        let written = operation.get(name).unwrap_or_default();
        let read = written.parse::<Interval>().ok();
        let wrong = match read {
            None => "but must be a duration such as 30s".to_owned(),
            Some(interval) if !Interval::is_exact(written) => {
                format!("which is read as {interval}")
            }
            Some(_) => return read,
        };
        let text = format!("`{name}` of {} is `{written}`, {wrong}", describe(operation));
        self.report(Level::Warning, operation, text);
        read
    }

    fn constraints(&mut self) {
        let resources: BTreeSet<&str> = self.all_resources().filter_map(Element::id).collect();
        let tags = self.configuration.child("tags");
        let known: BTreeSet<&str> = tags
            .into_iter()
            .flat_map(Element::children)
            .filter_map(Element::id)
            .chain(resources.iter().copied())
            .collect();
        let Some(constraints) = self.configuration.child("constraints") else { return };
        let nodes = self.node_names();
        let templates = self.all_resources().filter(|resource| resource.name() == "template");
        let collections: BTreeSet<&str> = templates
            .chain(tags.into_iter().flat_map(Element::children))
            .filter_map(Element::id)
            .collect();
        for element in constraints.descendants() {
            let is_collection = |side| element.get(side).is_some_and(|id| collections.contains(id));
            if is_collection("rsc") && is_collection("with-rsc") {
                let text = format!(
                    "{} is ignored, because two templates or tags cannot be colocated; use resource sets",
                    describe(element)
                );
                self.report(Level::Error, element, text);
            }
            for name in ["rsc", "with-rsc", "first", "then"] {
                if let Some(value) = element.get(name)
                    && !known.contains(value)
                {
                    self.no_resource(element, name, value, &known);
                }
            }
            if element.name() == "resource_ref"
                && let Some(value) = element.id()
                && !known.contains(value)
            {
                self.no_resource(element, "id", value, &known);
            }
            if element.name() == "rsc_location"
                && let Some(node) = element.get("node")
                && !nodes.is_empty()
                && !nodes.contains(node)
            {
                let near = nearest(node, nodes.iter().copied());
                let hint = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
                let text = format!(
                    "{} names the node `{node}`, which is not known{hint}",
                    describe(element)
                );
                self.report(Level::Warning, element, text);
            }
        }
    }

    fn no_resource(&mut self, element: &Element, name: &str, value: &str, known: &BTreeSet<&str>) {
        let near = nearest(value, known.iter().copied());
        let hint = near.map(|near| format!("; did you mean `{near}`?")).unwrap_or_default();
        let text = format!(
            "`{name}` of {} is `{value}`, which is not a resource{hint}",
            describe(element)
        );
        self.report(Level::Error, element, text);
    }

    /// Returns the names of all cluster, remote and guest nodes.
    fn node_names(&self) -> BTreeSet<&'a str> {
        let nodes = self.configuration.child("nodes").into_iter().flat_map(Element::children);
        let remote = self.all_resources().filter_map(|resource| {
            let guest = value_of(resource, "meta_attributes", "remote-node").map(|(_, name)| name);
            let own = (resource.get("type") == Some("remote")).then(|| resource.id()).flatten();
            guest.or(own)
        });
        nodes.filter_map(|node| node.get("uname")).chain(remote).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Level, sense};
    use crate::parse;

    fn check(options: &str, resources: &str, constraints: &str, expected: &[(Level, &str)]) {
        let document = parse(&format!(
            "<cib><configuration><crm_config><cluster_property_set id=\"o\">{options}</cluster_property_set></crm_config>\
             <nodes><node id=\"1\" uname=\"n1\"/></nodes><resources>{resources}</resources>\
             <constraints>{constraints}</constraints></configuration><status/></cib>"
        ))
        .unwrap();
        let found = sense(&document);
        let output: Vec<_> = found.iter().map(|f| (f.level, f.text.as_str())).collect();
        assert_eq!(output, expected);
    }

    const NO_FENCING: &str = "<nvpair id=\"s\" name=\"stonith-enabled\" value=\"false\"/>";

    #[test]
    fn a_policy_may_be_written_in_any_case() {
        let policy = |value: &str| {
            format!("<nvpair id=\"p\" name=\"no-quorum-policy\" value=\"{value}\"/>{NO_FENCING}")
        };
        check(&policy("Ignore"), "", "", &[]);
        let text = "the cluster option `no-quorum-policy` is `ignored`, but must be one of \
                    ignore, freeze, stop, demote, suicide, fence";
        check(&policy("ignored"), "", "", &[(Level::Error, text)]);
    }

    #[test]
    fn an_option_must_have_a_value_of_its_type() {
        for (name, valid, expected) in [
            ("cluster-delay", "2min", "a duration such as 30s"),
            ("load-threshold", "80%", "a number"),
            ("node-health-red", "-INFINITY", "a number"),
            ("stonith-action", "off", "one of reboot, off, poweroff"),
        ] {
            let option =
                |value: &str| format!("<nvpair id='p' name='{name}' value='{value}'/>{NO_FENCING}");
            check(&option(valid), "", "", &[]);
            let text = format!("the cluster option `{name}` is `x`, but must be {expected}");
            check(&option("x"), "", "", &[(Level::Error, text.as_str())]);
        }
    }

    #[test]
    fn only_a_clone_of_ocf_agents_can_be_promotable() {
        let clone = |agent: &str| {
            format!(
                "<template id='t' class='systemd'/><clone id='c'><meta_attributes id='m'>\
                 <nvpair id='n' name='promotable' value='true'/></meta_attributes>\
                 <primitive id='p' {agent}/></clone>"
            )
        };
        let text = "<clone id=\"c\"> cannot be promotable, because <primitive id=\"p\"> has an \
                    agent of the class `systemd`";
        check(NO_FENCING, &clone("class='ocf'"), "", &[]);
        check(NO_FENCING, &clone("class='systemd'"), "", &[(Level::Error, text)]);
        check(NO_FENCING, &clone("template='t'"), "", &[(Level::Error, text)]);
    }

    #[test]
    fn an_invalid_remote_token_is_a_warning() {
        let far = "<primitive id='far'><meta_attributes id='m'>\
                   <nvpair id='t' name='remote-token' value='0'/></meta_attributes></primitive>";
        let text = "`remote-token` of <primitive id=\"far\"> is `0`, but must be a time from 1s to \
             10min, such as 30s; the totem token timeout applies";
        check(NO_FENCING, far, "", &[(Level::Warning, text)]);
    }

    #[test]
    fn fencing_without_a_device_is_reported_as_disabling_startup() {
        let first = "Resource start-up disabled since no STONITH resources have been defined";
        let document = parse("<cib><configuration><resources/></configuration></cib>").unwrap();
        assert_eq!(sense(&document)[0].text, first);
        check(NO_FENCING, "", "", &[]);
        check("<nvpair id='w' name='have-watchdog' value='true'/>", "", "", &[]);
        check("", "<primitive id=\"f\" class=\"stonith\" type=\"x\"/>", "", &[]);
    }

    #[test]
    fn invalid_options_and_operations_are_reported() {
        check(
            "<nvpair id=\"s\" name=\"stonith-enabled\" value=\"false\"/>\
             <nvpair id=\"m\" name=\"maintenance-mode\" value=\"maybe\"/>",
            "<primitive id=\"p\"><meta_attributes id=\"m\"><nvpair id=\"t\" name=\"target-role\" value=\"Promoted\"/></meta_attributes>\
             <operations><op id=\"o1\" name=\"monitor\" interval=\"10s\"/><op id=\"o2\" name=\"monitor\" interval=\"10000ms\"/>\
             <op id=\"o3\" name=\"stop\" interval=\"0\" on-fail=\"stop\" timeout=\"soon\"/></operations></primitive>",
            "",
            &[
                (
                    Level::Error,
                    "the cluster option `maintenance-mode` is `maybe`, but must be true or false",
                ),
                (
                    Level::Error,
                    "Operation o2 is duplicate of o1 (do not use same name and interval combination more than once per resource)",
                ),
                (
                    Level::Warning,
                    "`timeout` of <op id=\"o3\"> is `soon`, but must be a duration such as 30s",
                ),
                (
                    Level::Error,
                    "Resetting 'on-fail' for p stop action to default value because 'stop' is not allowed for stop",
                ),
                (
                    Level::Error,
                    "Ignoring 'target-role' for p because 'Promoted' only makes sense for promotable clones",
                ),
            ],
        );
    }

    #[test]
    fn an_ambiguous_interval_gets_a_warning() {
        check(
            NO_FENCING,
            "<primitive id=\"p\"><operations><op id=\"o1\" name=\"monitor\" interval=\"5m30s\" timeout=\"20 Seconds\"/></operations></primitive>",
            "",
            &[(Level::Warning, "`interval` of <op id=\"o1\"> is `5m30s`, which is read as 300s")],
        );
    }

    #[test]
    fn constraints_must_name_resources_and_should_name_nodes() {
        check(
            NO_FENCING,
            "<primitive id=\"web\"/>",
            "<rsc_location id=\"l\" rsc=\"o\" node=\"n2\" score=\"1\"/>",
            &[
                (Level::Error, "`rsc` of <rsc_location id=\"l\"> is `o`, which is not a resource"),
                (
                    Level::Warning,
                    "<rsc_location id=\"l\"> names the node `n2`, which is not known; did you mean `n1`?",
                ),
            ],
        );
    }
}
