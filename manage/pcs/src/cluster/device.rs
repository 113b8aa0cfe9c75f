//! Adds, updates, removes and validates the quorum device in corosync.conf
//! (`quorum { device { … } }`).

use corosync_conf::{Document, Section};

use super::ClusterMessage;
use super::options::{Pairs, any_error, error, unwritable_names, writable};
use super::setup::set_two_node;
use crate::message::Message;
use crate::report::{Failed, Outcome, Report};

/// The arguments of `pcs quorum device add` and `update`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct DeviceRequest {
    /// The device model. Only `net` is known. Ignored by `update`.
    pub model: String,
    /// The quorum device options that do not depend on its model, such as `timeout`.
    pub generic: Pairs,
    /// The model-specific options.
    pub options: Pairs,
    /// The heuristics options, or `None` if the `heuristics` keyword was not given.
    pub heuristics: Option<Pairs>,
    /// `true` if `--force` was given, which turns some validation errors into warnings.
    pub force: bool,
}

/// The allowed values of an option.
#[derive(Clone, Copy, Debug)]
enum AllowedValues {
    Positive,
    Range(u64, u64, &'static str),
    Choice(&'static [&'static str]),
    Host,
    /// A node id, `lowest` or `highest`.
    Node,
}

const GENERIC: &[(&str, AllowedValues)] =
    &[("sync_timeout", AllowedValues::Positive), ("timeout", AllowedValues::Positive)];

const ALGORITHMS: &[&str] = &["ffsplit", "lms"];

const NET: &[(&str, AllowedValues)] = &[
    ("algorithm", AllowedValues::Choice(ALGORITHMS)),
    ("connect_timeout", AllowedValues::Range(1_000, 120_000, "1000..120000")),
    ("force_ip_version", AllowedValues::Choice(&["0", "4", "6"])),
    ("host", AllowedValues::Host),
    ("port", AllowedValues::Range(1, 65_535, "a port number (1..65535)")),
    ("tie_breaker", AllowedValues::Node),
    ("tls", AllowedValues::Choice(&["off", "on", "required"])),
    ("keep_active_partition_tie_breaker", AllowedValues::Choice(&["off", "on"])),
];

/// The quorum options that cannot be combined with a quorum device.
pub(super) const INCOMPATIBLE_WITH_DEVICE: [&str; 3] =
    ["auto_tie_breaker", "last_man_standing", "last_man_standing_window"];

/// The required options of the `net` model.
const REQUIRED: [&str; 2] = ["algorithm", "host"];

const HEURISTICS: &[(&str, AllowedValues)] = &[
    ("mode", AllowedValues::Choice(&["off", "on", "sync"])),
    ("interval", AllowedValues::Positive),
    ("sync_timeout", AllowedValues::Positive),
    ("timeout", AllowedValues::Positive),
];

/// The phrase that error messages use for the model-specific options of a quorum device.
const MODEL: &str = "quorum device model";

/// The name prefix of heuristics options whose value is a command to run.
const EXEC_PREFIX: &str = "exec_";

struct Validator<'a> {
    /// The node ids that are valid for `tie_breaker`.
    nodes: Vec<String>,
    /// `true` for an update, in which an empty value removes the option.
    may_unset: bool,
    force: bool,
    reports: &'a mut Vec<Report>,
}

impl Validator<'_> {
    /// Reports unknown option names, and names with characters that corosync.conf does not allow.
    fn names(&mut self, pairs: &Pairs, known: &[(&str, AllowedValues)], kind: &str) {
        let names = unknown(pairs, known);
        if names.is_empty() {
            return;
        }
        let odd = names.clone();
        let kind = kind.to_owned();
        let allowed: Vec<String> = known.iter().map(|(name, _)| (*name).to_owned()).collect();
        let near = crate::options::nearest(&names[0], allowed.iter().map(String::as_str));
        let message = Message::InvalidOptions { names, allowed, kind: kind.clone(), near };
        self.reports.push(Report::forceable(message, self.force));
        self.unwritable(&odd, &kind);
    }

    /// Reports names with characters that corosync.conf does not allow.
    fn unwritable(&mut self, names: &[String], kind: &str) {
        let names = unwritable_names(names.iter());
        if !names.is_empty() {
            let kind = kind.to_owned();
            self.reports.push(error(ClusterMessage::OptionNamesUnwritable { names, kind }));
        }
    }

    /// Reports values that would change the structure of corosync.conf.
    fn unwritable_values(&mut self, pairs: &Pairs) {
        for (name, _) in pairs.iter().filter(|(_, value)| !writable(value)) {
            self.reports.push(error(ClusterMessage::UnwritableCharacters { what: name.clone() }));
        }
    }

    fn values(&mut self, pairs: &Pairs, known: &[(&str, AllowedValues)]) {
        self.unwritable_values(pairs);
        let (needed, others): (Vec<&_>, Vec<&_>) =
            known.iter().partition(|(name, _)| REQUIRED.contains(name));
        for (name, wanted) in needed.into_iter().chain(others) {
            let Some((_, value)) = pairs.iter().find(|(key, _)| key == name) else { continue };
            let needed = REQUIRED.contains(name);
            if value.is_empty() && self.may_unset && !needed {
                continue;
            }
            if value.is_empty() && needed {
                let wanted = match wanted {
                    AllowedValues::Choice(words) => crate::text::quoted(words.iter()),
                    _ => "a qdevice host address".to_owned(),
                };
                self.reports
                    .push(error(ClusterMessage::OptionEmpty { name: (*name).into(), wanted }));
                continue;
            }
            if !self.accepts(*wanted, value) {
                let (choices, words) = self.description(*wanted);
                let (name, value) = ((*name).to_owned(), value.clone());
                let message = Message::InvalidOptionValue { name, value, choices, words };
                self.reports.push(Report::forceable(message, self.force));
            }
        }
    }

    fn accepts(&self, wanted: AllowedValues, value: &str) -> bool {
        match wanted {
            AllowedValues::Positive => value.parse::<u64>().is_ok_and(|number| number > 0),
            AllowedValues::Range(low, high, _) => {
                value.parse().is_ok_and(|number: u64| (low..=high).contains(&number))
            }
            AllowedValues::Choice(words) => words.contains(&value),
            AllowedValues::Host => true,
            AllowedValues::Node => {
                ["highest", "lowest"].contains(&value) || self.nodes.iter().any(|id| id == value)
            }
        }
    }

    fn description(&self, wanted: AllowedValues) -> (Vec<String>, Option<String>) {
        let owned = |words: &[&str]| words.iter().map(|&word| word.to_owned()).collect();
        match wanted {
            AllowedValues::Positive => (Vec::new(), Some("a positive integer".to_owned())),
            AllowedValues::Range(_, _, words) => (Vec::new(), Some(words.to_owned())),
            AllowedValues::Choice(words) => (owned(words), None),
            AllowedValues::Host => (Vec::new(), None),
            AllowedValues::Node => {
                let mut words = self.nodes.clone();
                words.extend(owned(&["highest", "lowest"]));
                (words, None)
            }
        }
    }

    fn generic(&mut self, pairs: &Pairs) {
        self.names(pairs, GENERIC, "quorum device");
        self.values(pairs, GENERIC);
    }

    fn net(&mut self, pairs: &Pairs) {
        if !self.may_unset {
            let mut names: Vec<String> = REQUIRED.map(str::to_owned).to_vec();
            names.retain(|name| !pairs.iter().any(|(key, _)| key == name));
            if !names.is_empty() {
                let kind = MODEL.to_owned();
                self.reports.push(Report::error(Message::RequiredOptionsMissing { names, kind }));
            }
        }
        self.names(pairs, NET, MODEL);
        self.values(pairs, NET);
    }

    fn heuristics(&mut self, pairs: &Pairs) {
        let names = pairs.iter().map(|(name, _)| name);
        let odd = unwritable_names(names);
        if !odd.is_empty() {
            self.reports.push(error(ClusterMessage::OptionNamesUnwritable {
                names: odd,
                kind: "heuristics".to_owned(),
            }));
        }
        let mut names = unknown(pairs, HEURISTICS);
        names.retain(|name| !name.starts_with(EXEC_PREFIX));
        if !names.is_empty() {
            let message = ClusterMessage::HeuristicsUnknown { names };
            self.reports.push(Report::forceable(message.into(), self.force));
        }
        self.values(pairs, HEURISTICS);
        for (name, value) in pairs {
            if name.starts_with(EXEC_PREFIX) && value.is_empty() && !self.may_unset {
                let wanted = "a command to be run".to_owned();
                self.reports
                    .push(error(ClusterMessage::OptionEmpty { name: name.clone(), wanted }));
            }
        }
    }
}

fn unknown(pairs: &Pairs, known: &[(&str, AllowedValues)]) -> Vec<String> {
    let names = pairs.iter().map(|(name, _)| name);
    names.filter(|name| !known.iter().any(|(known, _)| known == name)).cloned().collect()
}

fn node_ids(document: &Document) -> Vec<String> {
    document
        .section("nodelist")
        .into_iter()
        .flat_map(|list| list.sections("node"))
        .filter_map(|node| node.get("nodeid").map(str::to_owned))
        .collect()
}

/// Sets the `votes` of a `net` quorum device to 1 for the `ffsplit` algorithm. For `lms`, removes
/// `votes` so that corosync's default applies.
fn set_votes(device: &mut Section, model: &str) {
    let algorithm =
        device.sections(model).next().and_then(|section| section.get("algorithm")).unwrap_or("");
    if model != "net" {
        // The algorithms of other models are unknown, so leave `votes` unchanged.
    } else if algorithm == "ffsplit" {
        device.set("votes", "1");
    } else {
        device.remove("votes");
    }
}

/// Warns if heuristics are enabled but have no command.
fn warn_without_commands(heuristics: &Section, reports: &mut Vec<Report>) {
    let on = matches!(heuristics.get("mode"), Some("on" | "sync"));
    if on && !heuristics.settings().any(|setting| setting.key.starts_with(EXEC_PREFIX)) {
        reports.push(Report::warning(ClusterMessage::HeuristicsWithoutCommands.into()));
    }
}

/// Adds a quorum device.
///
/// # Errors
/// Returns an error if a device already exists or an option is invalid.
pub fn add(document: &mut Document, request: &DeviceRequest, reports: &mut Vec<Report>) -> Outcome {
    if document.section_mut("quorum").sections("device").next().is_some() {
        return Err(Failed::because(ClusterMessage::QuorumDeviceExists.into()));
    }
    let nodes = node_ids(document);
    let mut check = Validator { nodes, may_unset: false, force: request.force, reports };
    if request.model == "net" {
        check.net(&request.options);
    } else {
        let message = Message::InvalidOptionValue {
            name: "model".into(),
            value: request.model.clone(),
            choices: vec!["net".into()],
            words: None,
        };
        check.reports.push(Report::forceable(message, request.force));
        check.unwritable(
            &request.options.iter().map(|(name, _)| name.clone()).collect::<Vec<_>>(),
            MODEL,
        );
        check.unwritable_values(&request.options);
    }
    check.generic(&request.generic);
    if let Some(heuristics) = &request.heuristics {
        check.heuristics(heuristics);
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    let section = |name: &str, pairs: &Pairs| {
        let mut section = Section::new(name);
        for (name, value) in pairs {
            section.set(name, &**value);
        }
        section
    };
    let mut device = section("device", &request.generic);
    device.set("model", &*request.model);
    if !request.options.is_empty() {
        device.push_section(section(&request.model, &request.options));
    }
    set_votes(&mut device, &request.model);
    if let Some(heuristics) = request.heuristics.as_ref().filter(|pairs| !pairs.is_empty()) {
        let section = section("heuristics", heuristics);
        warn_without_commands(&section, reports);
        device.push_section(section);
    }
    let quorum = document.section_mut("quorum");
    for option in INCOMPATIBLE_WITH_DEVICE {
        quorum.remove(option);
    }
    quorum.push_section(device);
    set_two_node(document);
    Ok(())
}

/// Updates the options of the quorum device. An empty value removes the option.
///
/// # Errors
/// Returns an error if there is no device or an option is invalid.
pub fn update(
    document: &mut Document,
    request: &DeviceRequest,
    reports: &mut Vec<Report>,
) -> Outcome {
    let nodes = node_ids(document);
    let quorum = document.section_mut("quorum");
    let Some(device) = quorum.sections_mut("device").next() else {
        return Err(Failed::because(ClusterMessage::NoQuorumDevice.into()));
    };
    let mut check = Validator { nodes, may_unset: true, force: request.force, reports };
    check.net(&request.options);
    check.generic(&request.generic);
    if let Some(heuristics) = &request.heuristics {
        check.heuristics(heuristics);
    }
    if any_error(reports) {
        return Err(Failed::Reported);
    }
    let set = |section: &mut Section, pairs: &Pairs| {
        for (name, value) in pairs {
            if value.is_empty() {
                section.remove(name);
            } else {
                section.set(name, &**value);
            }
        }
    };
    let model = device.get("model").unwrap_or("net").to_owned();
    set(device, &request.generic);
    if !request.options.is_empty() {
        let section = device.section_mut(&model);
        set(section, &request.options);
    }
    if let Some(heuristics) = request.heuristics.as_ref().filter(|pairs| !pairs.is_empty()) {
        let section = device.section_mut("heuristics");
        set(section, heuristics);
        warn_without_commands(section, reports);
    }
    set_votes(device, &model);
    device.remove_sections("heuristics", Section::is_empty);
    Ok(())
}

/// Removes the heuristics of the quorum device.
///
/// # Errors
/// Returns an error if there is no quorum device.
pub fn remove_heuristics(document: &mut Document) -> Outcome {
    let quorum = document.section_mut("quorum");
    let Some(device) = quorum.sections_mut("device").next() else {
        return Err(Failed::because(ClusterMessage::NoQuorumDevice.into()));
    };
    device.remove_sections("heuristics", |_| true);
    Ok(())
}

/// Removes the quorum device.
///
/// # Errors
/// Returns an error if there is no quorum device.
pub fn remove(document: &mut Document) -> Outcome {
    let removed = document.section_mut("quorum").remove_sections("device", |_| true);
    if removed == 0 {
        return Err(Failed::because(ClusterMessage::NoQuorumDevice.into()));
    }
    set_two_node(document);
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    const PAIR: &str = "nodelist {\n    node {\n        ring0_addr: a\n        nodeid: 1\n    }\n\n    node {\n        \
        ring0_addr: b\n        nodeid: 2\n    }\n}\n\nquorum {\n    two_node: 1\n    auto_tie_breaker: 0\n}\n";

    fn pairs(words: &[&str]) -> Pairs {
        let pair = |word: &&str| {
            word.split_once('=').map(|(name, value)| (name.to_owned(), value.to_owned())).unwrap()
        };
        words.iter().map(pair).collect()
    }

    fn net(options: &[&str]) -> DeviceRequest {
        DeviceRequest { model: "net".into(), options: pairs(options), ..DeviceRequest::default() }
    }

    fn texts(request: &DeviceRequest) -> Vec<String> {
        let mut document = Document::parse(PAIR, "corosync.conf").unwrap();
        let mut reports = Vec::new();
        let outcome = add(&mut document, request, &mut reports);
        assert_eq!(outcome.is_err(), any_error(&reports));
        assert_eq!(
            document.section("quorum").unwrap().sections("device").count() == 0,
            outcome.is_err()
        );
        reports.iter().map(Report::text).collect()
    }

    #[test]
    fn a_quorum_device_gets_its_defaults_and_replaces_the_tie_breaker() {
        let mut document = Document::parse(PAIR, "corosync.conf").unwrap();
        let mut request = net(&["algorithm=ffsplit", "host=q"]);
        request.heuristics = Some(pairs(&["exec_a=/bin/a", "mode=on"]));
        add(&mut document, &request, &mut Vec::new()).unwrap();
        let quorum = document.section("quorum").unwrap();
        assert_eq!((quorum.get("two_node"), quorum.get("auto_tie_breaker")), (None, None));
        assert_eq!(quorum.sections("device").next().unwrap().get("votes"), Some("1"));
        assert!(add(&mut document, &request, &mut Vec::new()).is_err());

        let mut reports = Vec::new();
        let mut change =
            DeviceRequest { options: pairs(&["algorithm=lms"]), ..DeviceRequest::default() };
        change.heuristics = Some(pairs(&["exec_a="]));
        update(&mut document, &change, &mut reports).unwrap();
        let texts: Vec<String> = reports.iter().map(Report::text).collect();
        assert_eq!(
            texts,
            ["Warning: No exec_NAME options are specified, so heuristics are effectively disabled"]
        );
        let device = document.section("quorum").unwrap().sections("device").next().unwrap();
        assert_eq!(device.get("votes"), None);

        change.heuristics = Some(pairs(&["mode="]));
        update(&mut document, &change, &mut Vec::new()).unwrap();
        let device = document.section("quorum").unwrap().sections("device").next().unwrap();
        assert_eq!(device.sections("heuristics").count(), 0);
        remove(&mut document).unwrap();
        assert_eq!(document.section("quorum").unwrap().get("two_node"), Some("1"));
        assert!(remove(&mut document).is_err());
    }

    #[test]
    fn not_even_force_writes_a_value_that_changes_the_structure_of_the_file() {
        let mut document = Document::parse(PAIR, "corosync.conf").unwrap();
        add(&mut document, &net(&["algorithm=lms", "host=q"]), &mut Vec::new()).unwrap();
        let before = document.to_string();
        let command = DeviceRequest { heuristics: Some(pairs(&["exec_a=x\n}"])), ..net(&[]) };
        let generic = DeviceRequest { generic: pairs(&["timeout=1\nvotes: 9"]), ..net(&[]) };
        for request in [net(&["host=q{"]), command, generic] {
            let (request, mut reports) = (DeviceRequest { force: true, ..request }, Vec::new());
            assert!(update(&mut document, &request, &mut reports).is_err());
            assert!(reports[0].text().contains("cannot contain"), "{reports:?}");
            assert_eq!(document.to_string(), before);
        }
    }

    #[test]
    fn missing_and_invalid_quorum_device_options_are_reported() {
        assert_eq!(
            texts(&net(&[])),
            ["Error: required quorum device model options 'algorithm', 'host' are missing"]
        );
        assert_eq!(
            texts(&net(&["algorithm=ffsplit", "host=", "port=0", "tie_breaker=3"])),
            [
                "Error: host cannot be empty, use a qdevice host address",
                "Error: '0' is not a valid port value, use a port number (1..65535), use --force to override",
                "Error: '3' is not a valid tie_breaker value, use '1', '2', 'highest', 'lowest', use --force to override",
            ]
        );
        let mut request = net(&["algorithm=lms", "host=q"]);
        request.generic = pairs(&["timeout=soon", "votes=1"]);
        request.heuristics = Some(pairs(&["exec_a b=/bin/a", "mode=maybe", "often=1"]));
        assert_eq!(texts(&request).len(), 5);
        request.heuristics = Some(pairs(&["mode=maybe", "often=1"]));
        request.force = true;
        assert!(texts(&request).iter().all(|text| text.starts_with("Warning: ")));
    }
}
