//! Validates keys and values against corosync.conf(5) and votequorum(5).

use super::document::{Section, Setting};
use super::problem::Problem;
use super::settings::NODES_MAX;

/// The values that a key accepts.
#[derive(Clone, Copy, Debug)]
pub(super) enum Kind {
    /// Any text.
    Text,
    /// Any value, because Systole ignores the key. Such keys, for example those that tune the totem
    /// protocol, are accepted so that existing files keep working.
    Ignored,
    /// An integer in the given inclusive range.
    Number(u64, u64),
    /// `yes` or `no`, `on` or `off`.
    YesNo,
    /// `1` or `0`.
    Flag,
    /// One of the given keywords.
    OneOf(&'static [&'static str]),
}

const U32: Kind = Kind::Number(0, u32::MAX as u64);

/// The allowed range of a node's votes, limited so that the sum over all nodes fits in a `u32`.
pub(super) const VOTES: Kind = Kind::Number(0, u32::MAX as u64 / NODES_MAX as u64);

const TOTEM: &[(&str, Kind)] = &[
    ("version", Kind::Number(2, 2)),
    ("cluster_name", Kind::Text),
    ("cluster_uuid", Kind::Text),
    ("config_version", Kind::Number(0, u64::MAX)),
    ("transport", Kind::OneOf(&["knet", "udp", "udpu"])),
    ("token", U32),
    ("token_coefficient", U32),
    ("ip_version", Kind::OneOf(&["ipv4", "ipv6", "ipv4-6", "ipv6-4"])),
    ("crypto_cipher", Kind::OneOf(&["none", "3des", "aes128", "aes192", "aes256", "chacha20"])),
    ("keyfile", Kind::Text),
    ("key", Kind::Text),
    ("clear_node_high_bit", Kind::YesNo),
    ("block_unlisted_ips", Kind::Ignored),
    ("cancel_token_hold_on_retransmit", Kind::Ignored),
    ("consensus", Kind::Ignored),
    ("crypto_hash", Kind::Ignored),
    ("crypto_model", Kind::Ignored),
    ("downcheck", Kind::Ignored),
    ("fail_recv_const", Kind::Ignored),
    ("heartbeat_failures_allowed", Kind::Ignored),
    ("hold", Kind::Ignored),
    ("join", Kind::Ignored),
    ("knet_compression_level", Kind::Ignored),
    ("knet_compression_model", Kind::Ignored),
    ("knet_compression_threshold", Kind::Ignored),
    ("knet_mtu", Kind::Ignored),
    ("knet_pmtud_interval", Kind::Ignored),
    ("link_mode", Kind::Ignored),
    ("max_messages", Kind::Ignored),
    ("max_network_delay", Kind::Ignored),
    ("merge", Kind::Ignored),
    ("miss_count_const", Kind::Ignored),
    ("netmtu", Kind::Ignored),
    ("nodeid", Kind::Ignored),
    ("rrp_mode", Kind::Ignored),
    ("secauth", Kind::Ignored),
    ("send_join", Kind::Ignored),
    ("seqno_unchanged_const", Kind::Ignored),
    ("threads", Kind::Ignored),
    ("token_retransmit", Kind::Ignored),
    ("token_retransmits_before_loss_const", Kind::Ignored),
    ("token_warning", Kind::Ignored),
    ("vsftype", Kind::Ignored),
    ("window_size", Kind::Ignored),
];

const INTERFACE: &[(&str, Kind)] = &[
    ("linknumber", Kind::Number(0, 7)),
    ("ringnumber", Kind::Number(0, 7)),
    ("mcastport", Kind::Number(1, 65_535)),
    ("knet_link_priority", Kind::Number(0, 255)),
    ("bindnetaddr", Kind::Ignored),
    ("broadcast", Kind::Ignored),
    ("knet_ping_interval", Kind::Ignored),
    ("knet_ping_precision", Kind::Ignored),
    ("knet_ping_timeout", Kind::Ignored),
    ("knet_pong_count", Kind::Ignored),
    ("knet_transport", Kind::Ignored),
    ("mcastaddr", Kind::Ignored),
    ("ttl", Kind::Ignored),
];

const NODE: &[(&str, Kind)] = &[
    ("ring0_addr", Kind::Text),
    ("ring1_addr", Kind::Text),
    ("ring2_addr", Kind::Text),
    ("ring3_addr", Kind::Text),
    ("ring4_addr", Kind::Text),
    ("ring5_addr", Kind::Text),
    ("ring6_addr", Kind::Text),
    ("ring7_addr", Kind::Text),
    ("name", Kind::Text),
    ("nodeid", Kind::Number(1, u32::MAX as u64)),
    ("quorum_votes", VOTES),
    ("arbitrator", Kind::YesNo),
];

const QUORUM: &[(&str, Kind)] = &[
    ("provider", Kind::OneOf(&["corosync_votequorum"])),
    ("expected_votes", Kind::Number(1, u32::MAX as u64)),
    ("votes", VOTES),
    ("two_node", Kind::Flag),
    ("wait_for_all", Kind::Flag),
    ("last_man_standing", Kind::Flag),
    ("last_man_standing_window", U32),
    ("auto_tie_breaker", Kind::Flag),
    ("auto_tie_breaker_node", Kind::Text),
    ("allow_downscale", Kind::Flag),
    ("expected_votes_tracking", Kind::Flag),
];

const LOGGING: &[(&str, Kind)] = &[
    ("to_stderr", Kind::Ignored),
    ("to_logfile", Kind::Ignored),
    ("to_syslog", Kind::Ignored),
    ("logfile", Kind::Ignored),
    ("debug", Kind::Ignored),
    ("blackbox", Kind::Ignored),
    ("fileline", Kind::Ignored),
    ("function_name", Kind::Ignored),
    ("logfile_priority", Kind::Ignored),
    ("subsys", Kind::Ignored),
    ("syslog_facility", Kind::Ignored),
    ("syslog_priority", Kind::Ignored),
    ("tags", Kind::Ignored),
    ("timestamp", Kind::Ignored),
];

const SYSTEM: &[(&str, Kind)] = &[
    ("allow_knet_handle_fallback", Kind::Ignored),
    ("move_to_root_cgroup", Kind::Ignored),
    ("priority", Kind::Ignored),
    ("qb_ipc_type", Kind::Ignored),
    ("run_dir", Kind::Ignored),
    ("sched_rr", Kind::Ignored),
    ("state_dir", Kind::Ignored),
];

/// A top-level key from corosync 1 that no longer has any effect.
const OBSOLETE_KEY: &str = "compatibility";

/// The valid top-level sections.
const TOP: &[&str] = &[
    "totem",
    "nodelist",
    "quorum",
    "logging",
    "system",
    "resources",
    "nozzle",
    "uidgid",
    "amf",
    "service",
    "aisexec",
    "cmap",
    "qb",
];

/// Validates all sections and keys. An unknown name is an error if it looks like a typo, and a
/// warning otherwise.
pub(super) fn check(root: &Section, problems: &mut Vec<Problem>) {
    for setting in root.settings() {
        if setting.key.eq_ignore_ascii_case(OBSOLETE_KEY) {
            let text = format!("'{}' has no effect; remove the line", setting.key);
            problems.push(Problem::warning(setting.line, text));
            continue;
        }
        let home = [("totem", TOTEM), ("quorum", QUORUM), ("logging", LOGGING), ("node", NODE)]
            .into_iter()
            .find(|(_, keys)| keys.iter().any(|(key, _)| setting.key.eq_ignore_ascii_case(key)));
        let outside = format!("'{}' is outside of any section", setting.key);
        problems.push(match home {
            Some((name, _)) => {
                Problem::error(setting.line, format!("{outside}; it belongs in section '{name}'"))
            }
            None => Problem::warning(setting.line, format!("{outside} and is ignored")),
        });
    }
    for section in root.all_sections() {
        match section.name.to_ascii_lowercase().as_str() {
            "totem" => {
                check_settings(section, TOTEM, problems);
                check_children(section, &[("interface", INTERFACE)], problems);
            }
            "nodelist" => {
                check_settings(section, &[], problems);
                check_children(section, &[("node", NODE)], problems);
            }
            // The module `device` checks that subsection, whose errors do not reject the file.
            "quorum" => check_settings(section, QUORUM, problems),
            "logging" => {
                check_settings(section, LOGGING, problems);
                check_children(section, &[("logger_subsys", LOGGING)], problems);
            }
            "system" => check_settings(section, SYSTEM, problems),
            other => {
                if !TOP.contains(&other) {
                    report_unknown(
                        "section",
                        other,
                        "this file",
                        section.line,
                        TOP.iter().copied(),
                        problems,
                    );
                }
            }
        }
    }
}

fn check_children(
    section: &Section,
    kinds: &[(&'static str, &'static [(&'static str, Kind)])],
    problems: &mut Vec<Problem>,
) {
    for child in section.all_sections() {
        match kinds.iter().find(|(name, _)| child.name.eq_ignore_ascii_case(name)) {
            Some((_, keys)) => check_settings(child, keys, problems),
            None => report_unknown(
                "section",
                &child.name,
                &format!("section '{}'", section.name),
                child.line,
                kinds.iter().map(|(name, _)| *name),
                problems,
            ),
        }
    }
}

fn check_settings(
    section: &Section,
    keys: &'static [(&'static str, Kind)],
    problems: &mut Vec<Problem>,
) {
    for setting in section.settings() {
        match keys.iter().find(|(key, _)| setting.key.eq_ignore_ascii_case(key)) {
            Some((_, kind)) => check_value(setting, *kind, problems),
            None => report_unknown(
                "key",
                &setting.key,
                &format!("section '{}'", section.name),
                setting.line,
                // Suggest only keys that have an effect, because a typo in an ignored key is
                // harmless.
                keys.iter().filter(|(_, kind)| !matches!(kind, Kind::Ignored)).map(|(key, _)| *key),
                problems,
            ),
        }
    }
}

/// Reports an unknown name, as an error if it resembles a known name and as a warning otherwise.
fn report_unknown(
    what: &str,
    word: &str,
    place: &str,
    line: u32,
    known: impl Iterator<Item = &'static str>,
    problems: &mut Vec<Problem>,
) {
    problems.push(match model::nearest(word, known) {
        Some(near) => Problem::error(
            line,
            format!("unknown {what} '{word}' in {place}; did you mean '{near}'?"),
        ),
        None => Problem::warning(line, format!("unknown {what} '{word}' in {place} is ignored")),
    });
}

pub(super) fn check_value(setting: &Setting, kind: Kind, problems: &mut Vec<Problem>) {
    let Setting { key, value, line } = setting;
    let must_be = match kind {
        Kind::Text | Kind::Ignored => return,
        Kind::Number(low, high) => match value.parse::<u64>() {
            Ok(number) if (low..=high).contains(&number) => return,
            Ok(_) | Err(_) if low == high => format!("{low}"),
            Ok(_) | Err(_) => format!("a whole number from {low} to {high}"),
        },
        Kind::YesNo => match value.to_ascii_lowercase().as_str() {
            "yes" | "no" | "on" | "off" => return,
            "1" | "true" => "'yes' or 'no'; did you mean 'yes'?".to_owned(),
            "0" | "false" => "'yes' or 'no'; did you mean 'no'?".to_owned(),
            _ => "'yes' or 'no'".to_owned(),
        },
        Kind::Flag => match value.to_ascii_lowercase().as_str() {
            "0" | "1" => return,
            "yes" | "true" | "on" => "1 or 0; did you mean 1?".to_owned(),
            "no" | "false" | "off" => "1 or 0; did you mean 0?".to_owned(),
            _ => "1 or 0".to_owned(),
        },
        Kind::OneOf(words) => {
            if words.iter().any(|word| value.eq_ignore_ascii_case(word)) {
                return;
            }
            match model::nearest(value, words.iter().copied()) {
                Some(near) => format!("{}; did you mean '{near}'?", format_choices(words)),
                None => format_choices(words),
            }
        }
    };
    let shown = if value.is_empty() { "nothing".to_owned() } else { format!("'{value}'") };
    problems.push(Problem::error(*line, format!("{key} is {shown}, but must be {must_be}")));
}

fn format_choices(words: &[&str]) -> String {
    match words {
        [only] => format!("'{only}'"),
        [first @ .., last] => {
            let first: Vec<String> = first.iter().map(|word| format!("'{word}'")).collect();
            format!("{} or '{last}'", first.join(", "))
        }
        [] => String::new(),
    }
}
