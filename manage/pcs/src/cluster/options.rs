//! The corosync.conf options that commands accept, with their valid values and their keys in the
//! file.

use corosync_conf::ShortToken;

use super::ClusterMessage;
use crate::message::Message;
use crate::report::{Report, Severity};

/// Option names and values in command-line order. An empty value removes the option.
pub type Pairs = Vec<(String, String)>;

/// The allowed values of an option.
#[derive(Clone, Copy, Debug)]
pub(super) enum AllowedValues {
    /// One of these words.
    OneOf(&'static [&'static str]),
    /// A non-negative integer.
    Natural,
    /// The totem `token` timeout in milliseconds. A value that is too short causes a warning or an
    /// error.
    Token,
    /// A positive integer.
    Positive,
    /// An integer in an inclusive range, with the range's description for error messages.
    Range(u64, u64, &'static str),
    /// The value of the `broadcast` option, `0` or `1`. In corosync.conf, `0` is omitted and `1` is
    /// written as `yes`.
    Broadcast,
    /// An IPv4 or IPv6 address.
    Address,
    /// Any non-empty text, with a description for error messages.
    Text(&'static str),
}

/// A group of options that belong to the same section of corosync.conf.
#[derive(Clone, Copy, Debug)]
pub(super) struct OptionGroup {
    /// The name of the group in messages.
    pub(super) kind: &'static str,
    /// The prefix that is added to an option name to form its key in corosync.conf. The names in
    /// `unprefixed` get no prefix.
    prefix: &'static str,
    unprefixed: &'static [&'static str],
    /// The option names in alphabetical order, with their allowed values.
    pub(super) options: &'static [(&'static str, AllowedValues)],
}

const IP_VERSION: AllowedValues = AllowedValues::OneOf(&["ipv4", "ipv4-6", "ipv6", "ipv6-4"]);
const FLAG: AllowedValues = AllowedValues::OneOf(&["0", "1"]);
/// A ping interval or timeout in milliseconds. corosync requires at least 200.
const PING: AllowedValues =
    AllowedValues::Range(200, u32::MAX as u64, "an integer greater than or equal to 200");
const PORT: AllowedValues = AllowedValues::Range(1, 65535, "a port number (1..65535)");

pub(super) const TOTEM: OptionGroup = OptionGroup {
    kind: "totem",
    prefix: "",
    unprefixed: &[],
    options: &[
        ("block_unlisted_ips", AllowedValues::OneOf(&["no", "yes"])),
        ("consensus", AllowedValues::Natural),
        ("downcheck", AllowedValues::Natural),
        ("fail_recv_const", AllowedValues::Natural),
        ("heartbeat_failures_allowed", AllowedValues::Natural),
        ("hold", AllowedValues::Natural),
        ("join", AllowedValues::Natural),
        ("max_messages", AllowedValues::Natural),
        ("max_network_delay", AllowedValues::Natural),
        ("merge", AllowedValues::Natural),
        ("miss_count_const", AllowedValues::Natural),
        ("send_join", AllowedValues::Natural),
        ("seqno_unchanged_const", AllowedValues::Natural),
        ("token", AllowedValues::Token),
        ("token_coefficient", AllowedValues::Natural),
        ("token_retransmit", AllowedValues::Natural),
        ("token_retransmits_before_loss_const", AllowedValues::Natural),
        ("window_size", AllowedValues::Natural),
    ],
};

pub(super) const KNET_TRANSPORT: OptionGroup = OptionGroup {
    kind: "knet transport",
    prefix: "",
    unprefixed: &[],
    options: &[
        ("ip_version", IP_VERSION),
        ("knet_pmtud_interval", AllowedValues::Natural),
        ("link_mode", AllowedValues::OneOf(&["active", "passive", "rr"])),
    ],
};

pub(super) const UDP_TRANSPORT: OptionGroup = OptionGroup {
    kind: "udp/udpu transport",
    prefix: "",
    unprefixed: &[],
    options: &[("ip_version", IP_VERSION), ("netmtu", AllowedValues::Positive)],
};

pub(super) const COMPRESSION: OptionGroup = OptionGroup {
    kind: "compression",
    prefix: "knet_compression_",
    unprefixed: &[],
    options: &[
        ("level", AllowedValues::Natural),
        ("model", AllowedValues::Text("a compression model e.g. zlib, lz4 or bzip2")),
        ("threshold", AllowedValues::Natural),
    ],
};

pub(super) const CRYPTO: OptionGroup = OptionGroup {
    kind: "crypto",
    prefix: "crypto_",
    unprefixed: &[],
    options: &[
        ("cipher", AllowedValues::OneOf(&["aes128", "aes192", "aes256", "none"])),
        ("hash", AllowedValues::OneOf(&["md5", "none", "sha1", "sha256", "sha384", "sha512"])),
        ("model", AllowedValues::OneOf(&["nss", "openssl"])),
    ],
};

pub(super) const KNET_LINK: OptionGroup = OptionGroup {
    kind: "link",
    prefix: "knet_",
    unprefixed: &["linknumber", "mcastport"],
    options: &[
        ("link_priority", AllowedValues::Range(0, 255, "0..255")),
        ("linknumber", AllowedValues::Range(0, 7, "0..7")),
        ("mcastport", PORT),
        ("ping_interval", PING),
        ("ping_precision", AllowedValues::Natural),
        ("ping_timeout", PING),
        ("pong_count", AllowedValues::Natural),
        ("transport", AllowedValues::OneOf(&["sctp", "udp"])),
    ],
};

pub(super) const UDP_LINK: OptionGroup = OptionGroup {
    kind: "link",
    prefix: "",
    unprefixed: &[],
    options: &[
        ("bindnetaddr", AllowedValues::Address),
        ("broadcast", AllowedValues::Broadcast),
        ("mcastaddr", AllowedValues::Address),
        ("mcastport", PORT),
        ("ttl", AllowedValues::Range(0, 255, "0..255")),
    ],
};

pub(super) const QUORUM: OptionGroup = OptionGroup {
    kind: "quorum",
    prefix: "",
    unprefixed: &[],
    options: &[
        ("auto_tie_breaker", FLAG),
        ("last_man_standing", FLAG),
        ("last_man_standing_window", AllowedValues::Positive),
        ("wait_for_all", FLAG),
    ],
};

impl OptionGroup {
    /// Returns the corosync.conf key of an option.
    pub(super) fn key(&self, name: &str) -> String {
        let prefix = if self.unprefixed.contains(&name) { "" } else { self.prefix };
        format!("{prefix}{name}")
    }

    /// Returns the option name for a corosync.conf key.
    pub(super) fn name_of(&self, key: &str) -> Option<&'static str> {
        self.options.iter().map(|(name, _)| *name).find(|name| self.key(name) == key)
    }

    /// Converts a value to its form in corosync.conf. Returns `None` if the option must be omitted.
    pub(super) fn file_value(&self, name: &str, value: &str) -> Option<String> {
        match (self.value_of(name), value) {
            (_, "") | (Some(AllowedValues::Broadcast), "0") => None,
            (Some(AllowedValues::Broadcast), _) => Some("yes".to_owned()),
            _ => Some(value.to_owned()),
        }
    }

    /// Returns `true` if `value` is deprecated for the option `name`. Only the link option
    /// `transport=sctp` is.
    fn is_deprecated(&self, name: &str, value: &str) -> bool {
        self.kind == "link" && name == "transport" && value == "sctp"
    }

    fn value_of(&self, name: &str) -> Option<AllowedValues> {
        self.options.iter().find(|(option, _)| *option == name).map(|(_, value)| *value)
    }

    /// Validates options and adds any problems to `reports`. If `may_unset` is set, empty values
    /// are valid.
    pub(super) fn check(&self, pairs: &Pairs, may_unset: bool, reports: &mut Vec<Report>) {
        let unknown: Vec<String> = pairs
            .iter()
            .filter(|(name, _)| self.value_of(name).is_none())
            .map(|(name, _)| name.clone())
            .collect();
        if !unknown.is_empty() {
            let allowed: Vec<String> =
                self.options.iter().map(|(name, _)| (*name).to_owned()).collect();
            let names = allowed.iter().map(String::as_str);
            let near = model::nearest(&unknown[0], names).map(str::to_owned);
            reports.push(Report::error(Message::InvalidOptions {
                names: unknown,
                allowed,
                kind: self.kind.to_owned(),
                near,
            }));
        }
        let odd = unwritable_names(pairs.iter().map(|(name, _)| name));
        if !odd.is_empty() {
            let kind = self.kind.to_owned();
            reports.push(error(ClusterMessage::OptionNamesUnwritable { names: odd, kind }));
        }
        for (name, value) in pairs {
            let Some(wanted) = self.value_of(name) else { continue };
            if let (AllowedValues::Token, Ok(ms)) = (wanted, value.parse()) {
                reports.extend(ShortToken::of(ms).map(token_report));
            }
            if (value.is_empty() && may_unset) || wanted.accepts(value) {
                continue;
            }
            if let AllowedValues::Text(wanted) = wanted {
                let what = name.clone();
                reports.push(error(match value.is_empty() {
                    true => ClusterMessage::OptionEmpty { name: what, wanted: wanted.to_owned() },
                    false => ClusterMessage::UnwritableCharacters { what },
                }));
                continue;
            }
            let (choices, words) = wanted.description();
            reports.push(Report::error(Message::InvalidOptionValue {
                name: name.clone(),
                value: value.clone(),
                choices,
                words,
            }));
        }
        for (name, value) in pairs.iter().filter(|(name, value)| self.is_deprecated(name, value)) {
            let message =
                ClusterMessage::DeprecatedValue { name: name.clone(), value: value.clone() };
            reports.push(Report::deprecation(message.into()));
        }
    }
}

fn token_report(token: ShortToken) -> Report {
    let message = ClusterMessage::ShortToken { token }.into();
    match token {
        ShortToken::Unusable(_) => Report::error(message),
        ShortToken::Risky(_) => Report::warning(message),
    }
}

impl AllowedValues {
    fn accepts(self, value: &str) -> bool {
        match self {
            Self::OneOf(words) => words.contains(&value),
            Self::Natural | Self::Token => value.parse::<u32>().is_ok(),
            Self::Positive => value.parse::<u32>().is_ok_and(|number| number > 0),
            Self::Range(low, high, _) => {
                value.parse().is_ok_and(|number: u64| (low..=high).contains(&number))
            }
            Self::Broadcast => value == "0" || value == "1",
            Self::Address => value.parse::<std::net::IpAddr>().is_ok(),
            Self::Text(_) => !value.is_empty() && writable(value),
        }
    }

    fn description(self) -> (Vec<String>, Option<String>) {
        let words = |words: &str| (Vec::new(), Some(words.to_owned()));
        match self {
            Self::OneOf(choices) => (choices.iter().map(|&word| word.to_owned()).collect(), None),
            Self::Natural | Self::Token => words("a non-negative integer"),
            Self::Positive => words("a positive integer"),
            Self::Range(_, _, text) => words(text),
            Self::Broadcast => (vec!["0".to_owned(), "1".to_owned()], None),
            Self::Address => words("an IP address"),
            Self::Text(text) => words(text),
        }
    }
}

/// Returns `true` if `value` has no braces or line breaks, which would break the syntax of
/// corosync.conf.
pub(super) fn writable(value: &str) -> bool {
    !value.contains(['{', '}', '\n', '\r'])
}

/// Returns the names that contain characters not allowed in corosync.conf.
pub(super) fn unwritable_names<'a>(names: impl Iterator<Item = &'a String>) -> Vec<String> {
    let good = |c: char| c.is_ascii_alphanumeric() || "/_-".contains(c);
    names.filter(|name| !name.chars().all(good)).cloned().collect()
}

/// Returns `true` if any report is an error.
pub(super) fn any_error(reports: &[Report]) -> bool {
    reports.iter().any(|report| report.severity == Severity::Error)
}

/// Creates an error report.
pub(super) fn error(message: ClusterMessage) -> Report {
    Report::error(Message::Cluster(message))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn texts(group: OptionGroup, pairs: &[(&str, &str)], may_unset: bool) -> Vec<String> {
        let pairs = pairs.iter().map(|&(k, v)| (k.to_owned(), v.to_owned())).collect();
        let mut reports = Vec::new();
        group.check(&pairs, may_unset, &mut reports);
        reports.iter().map(Report::text).collect()
    }

    #[test]
    fn unknown_options_and_invalid_values_are_reported_with_the_allowed_ones() {
        assert_eq!(
            texts(QUORUM, &[("bogus", "1"), ("wait_for_all", "maybe")], false),
            [
                "Error: invalid quorum option 'bogus', allowed options are: 'auto_tie_breaker', \
                 'last_man_standing', 'last_man_standing_window', 'wait_for_all'",
                "Error: 'maybe' is not a valid wait_for_all value, use '0', '1'",
            ]
        );
    }

    #[test]
    fn a_token_that_cannot_work_is_refused_and_a_risky_one_gets_a_warning() {
        let output = |ms| texts(TOTEM, &[("token", ms)], true).concat();
        assert!(output("149").starts_with("Error: a totem token of 149 ms cannot work"));
        assert!(output("150").starts_with("Warning: a totem token of 150 ms is risky"));
        assert!(output("999").starts_with("Warning: "));
        assert_eq!([output("1000"), output("0")], ["", ""]);
    }

    #[test]
    fn an_empty_value_is_allowed_only_to_remove_an_option() {
        assert_eq!(texts(TOTEM, &[("token", "")], true), [""; 0]);
        assert_eq!(texts(TOTEM, &[("token", "")], false).len(), 1);
    }

    #[test]
    fn option_names_round_trip_through_corosync_conf_keys() {
        for group in
            [TOTEM, KNET_TRANSPORT, UDP_TRANSPORT, COMPRESSION, CRYPTO, KNET_LINK, UDP_LINK, QUORUM]
        {
            assert!(group.options.is_sorted_by_key(|(name, _)| *name), "{}", group.kind);
            for (name, _) in group.options {
                assert_eq!(group.name_of(&group.key(name)), Some(*name));
            }
        }
    }
}
