//! The valid keys of each block in keepalived.conf, and the correction of misspelled keys.

use super::blocks::Entry;
use crate::plan::Plan;
use crate::remark::RemarkKind;

/// Expands to the keys common to all checks, followed by the given ones.
macro_rules! check_keys {
    ($($own:literal),*) => {
        &["connect_ip", "connect_port", "bindto", "bind_port", "connect_timeout", "retry", "nb_get_retry",
          "delay_before_retry", "delay_loop", "warmup", "fwmark", "alpha", $($own),*]
    };
}

/// The valid keys of each block. If no keys are listed for a block, it contains names or addresses
/// instead.
const BLOCKS: &[(&str, &[&str])] = &[
    (
        "global_defs",
        &[
            "notification_email",
            "notification_email_from",
            "smtp_server",
            "smtp_connect_timeout",
            "smtp_alert",
            "smtp_helo_name",
            "smtp_alert_vrrp",
            "smtp_alert_checker",
            "router_id",
            "lvs_id",
            "script_user",
            "enable_script_security",
            "lvs_sync_daemon",
            "lvs_timeouts",
            "lvs_flush",
            "vrrp_skip_check_adv_addr",
            "vrrp_strict",
            "vrrp_garp_interval",
            "vrrp_gna_interval",
            "vrrp_garp_master_delay",
            "vrrp_garp_master_repeat",
            "vrrp_garp_master_refresh",
            "vrrp_garp_master_refresh_repeat",
            "vrrp_mcast_group4",
            "vrrp_mcast_group6",
            "vrrp_version",
            "vrrp_iptables",
            "vrrp_check_unicast_src",
            "enable_snmp_vrrp",
            "enable_snmp_checker",
            "enable_snmp_keepalived",
            "enable_dbus",
            "max_auto_priority",
            "process_names",
            "vrrp_priority",
            "checker_priority",
            "vrrp_no_swap",
            "checker_no_swap",
            "dynamic_interfaces",
            "vrrp_startup_delay",
            "vrrp_notify_fifo",
            "notify_fifo",
            "startup_script",
            "shutdown_script",
        ],
    ),
    (
        "vrrp_script",
        &["script", "interval", "timeout", "weight", "rise", "fall", "user", "init_fail"],
    ),
    (
        "vrrp_track_process",
        &[
            "process",
            "quorum",
            "quorum_max",
            "weight",
            "delay",
            "fork_delay",
            "terminate_delay",
            "full_command",
            "param_match",
        ],
    ),
    ("vrrp_track_file", &["file", "weight", "init_file"]),
    (
        "vrrp_sync_group",
        &[
            "group",
            "notify_master",
            "notify_backup",
            "notify_fault",
            "notify_stop",
            "notify",
            "smtp_alert",
            "track_script",
            "track_interface",
            "track_process",
            "track_file",
            "track_bfd",
            "global_tracking",
            "sync_group_tracking_weight",
            "notify_deleted",
            "notify_priority_changes",
        ],
    ),
    (
        "vrrp_instance",
        &[
            "state",
            "priority",
            "nopreempt",
            "preempt",
            "preempt_delay",
            "interface",
            "virtual_router_id",
            "advert_int",
            "virtual_ipaddress",
            "virtual_ipaddress_excluded",
            "virtual_routes",
            "virtual_rules",
            "track_script",
            "track_process",
            "track_interface",
            "track_file",
            "track_bfd",
            "dont_track_primary",
            "notify_master",
            "notify_backup",
            "notify_fault",
            "notify_stop",
            "notify",
            "smtp_alert",
            "unicast_src_ip",
            "unicast_peer",
            "mcast_src_ip",
            "authentication",
            "garp_master_delay",
            "garp_master_repeat",
            "garp_master_refresh",
            "garp_master_refresh_repeat",
            "use_vmac",
            "vmac_xmit_base",
            "version",
            "accept",
            "strict_mode",
            "native_ipv6",
            "debug",
            "lvs_sync_daemon_interface",
            "lvs_sync_daemon_inteface",
            "promote_secondaries",
            "notify_deleted",
            "notify_master_rx_lower_pri",
            "notify_priority_changes",
            "garp_lower_prio_delay",
            "garp_lower_prio_repeat",
            "check_unicast_src",
            "skip_check_adv_addr",
            "linkbeat_use_polling",
        ],
    ),
    ("authentication", &["auth_type", "auth_pass"]),
    (
        "virtual_server",
        &[
            "delay_loop",
            "lvs_sched",
            "lb_algo",
            "lvs_method",
            "lb_kind",
            "protocol",
            "persistence_timeout",
            "persistence_granularity",
            "nat_mask",
            "ops",
            "sorry_server",
            "sorry_server_inhibit",
            "quorum",
            "hysteresis",
            "quorum_up",
            "quorum_down",
            "alpha",
            "omega",
            "inhibit_on_failure",
            "virtualhost",
            "ha_suspend",
            "retry",
            "delay_before_retry",
            "connect_timeout",
            "warmup",
            "real_server",
            "smtp_alert",
            "weight",
        ],
    ),
    (
        "real_server",
        &[
            "weight",
            "inhibit_on_failure",
            "notify_up",
            "notify_down",
            "uthreshold",
            "lthreshold",
            "HTTP_GET",
            "SSL_GET",
            "TCP_CHECK",
            "SMTP_CHECK",
            "PING_CHECK",
            "DNS_CHECK",
            "UDP_CHECK",
            "MISC_CHECK",
            "BFD_CHECK",
            "FILE_CHECK",
            "delay_loop",
            "retry",
            "delay_before_retry",
            "connect_timeout",
            "warmup",
            "alpha",
            "virtualhost",
            "smtp_alert",
        ],
    ),
    ("HTTP_GET", check_keys!("url", "virtualhost", "enable_sni", "http_protocol")),
    ("SSL_GET", check_keys!("url", "virtualhost", "enable_sni", "http_protocol")),
    ("url", &["path", "status_code", "digest", "regex", "virtualhost"]),
    ("TCP_CHECK", check_keys!()),
    ("SMTP_CHECK", check_keys!("helo_name", "host")),
    ("host", check_keys!()),
    ("PING_CHECK", check_keys!()),
    ("DNS_CHECK", check_keys!("type", "name")),
    ("UDP_CHECK", check_keys!("payload", "require_reply")),
    ("MISC_CHECK", check_keys!("misc_path", "misc_timeout", "misc_dynamic", "user")),
    ("BFD_CHECK", &["name"]),
    ("FILE_CHECK", &["track_file", "weight"]),
    ("virtual_ipaddress", &[]),
    ("virtual_ipaddress_excluded", &[]),
    ("virtual_routes", &[]),
    ("virtual_rules", &[]),
    ("track_script", &[]),
    ("track_interface", &[]),
    ("track_process", &[]),
    ("notification_email", &[]),
    ("unicast_peer", &[]),
    ("group", &[]),
    ("virtual_server_group", &[]),
    ("static_ipaddress", &[]),
    ("static_routes", &[]),
    ("static_rules", &[]),
    ("track_file", &[]),
    ("track_bfd", &[]),
];

/// The blocks that occur only at the top level.
pub(super) const TOP: [&str; 14] = [
    "global_defs",
    "vrrp_script",
    "vrrp_track_process",
    "vrrp_track_file",
    "vrrp_sync_group",
    "vrrp_instance",
    "virtual_server",
    "virtual_server_group",
    "static_ipaddress",
    "static_routes",
    "static_rules",
    "garp_group",
    "bfd_instance",
    "linkbeat_interfaces",
];

/// The keys of VRRP blocks that take no value.
const NO_VALUE: [&str; 7] = [
    "nopreempt",
    "preempt",
    "dont_track_primary",
    "init_fail",
    "full_command",
    "virtual_ipaddress",
    "virtual_routes",
];

/// The keys of VRRP blocks that take one value.
const ONE_VALUE: [&str; 17] = [
    "state",
    "priority",
    "preempt_delay",
    "interface",
    "virtual_router_id",
    "advert_int",
    "unicast_src_ip",
    "mcast_src_ip",
    "interval",
    "timeout",
    "rise",
    "fall",
    "quorum_max",
    "delay",
    "param_match",
    "file",
    "notification_email_from",
];

/// Returns the remark for a valid top-level key that the import does not convert.
pub(super) fn unsupported_at_top(key: &str) -> Option<(RemarkKind, &'static str)> {
    Some(match key {
        "net_namespace" => (
            RemarkKind::NotUnderstood,
            "the commands set addresses and routes, and run checks and scripts, in the host's own network namespace. Give each address network_namespace=NAME, and run each script with 'ip netns exec NAME'",
        ),
        "net_namespace_ipvs" => {
            (RemarkKind::NotUnderstood, "a director runs in the host's own network namespace")
        }
        "namespace_with_ipsets" | "instance" | "use_pid_dir" | "child_wait_time" => {
            (RemarkKind::Skipped, "this setting only affects keepalived's own processes")
        }
        "linkbeat_use_polling" | "interface_up_down_delays" => {
            (RemarkKind::Skipped, "a check reads the state of each link once a second")
        }
        "track_group" => (
            RemarkKind::Skipped,
            "this setting never moved between nodes; add it to the network configuration of each \
             node",
        ),
        _ => return None,
    })
}

/// Returns the valid keys of a block.
pub(super) fn of(block: &str) -> &'static [&'static str] {
    BLOCKS.iter().find(|(name, _)| *name == block).map_or(&[], |(_, keys)| keys)
}

/// Returns `true` if a key with these values must be followed by a block.
pub(super) fn is_block(key: &str, values: &[String]) -> bool {
    !of(key).is_empty() && (key != "host" || values.is_empty())
}

/// Returns `true` if `word` starts a block that belongs to an outer level. This means that the
/// innermost open block is missing its closing brace.
pub(super) fn implies_missing_brace(open: &[String], word: &str) -> bool {
    let Some((block, around)) = open.split_last() else { return false };
    let begins_block = BLOCKS.iter().any(|(name, _)| *name == word);
    let belongs_around = around.iter().any(|around| of(around).contains(&word));
    TOP.contains(&word) || (begins_block && belongs_around && !of(block).contains(&word))
}

/// Splits an entry whose line contains several keys.
pub(super) fn split_line(block: &str, mut entry: Entry) -> Vec<Entry> {
    let keys = of(block);
    // Do not split a line that holds a command, because the command's words could be mistaken for
    // keys.
    if ["script", "process", "misc_path"].contains(&entry.key.as_str()) && !entry.is_inline {
        return vec![entry];
    }
    let words = std::mem::take(&mut entry.values);
    let mut all = vec![entry];
    for word in words {
        let Some(last) = all.last_mut() else { break };
        let is_complete = !last.values.is_empty() || NO_VALUE.contains(&last.key.as_str());
        if is_complete && keys.contains(&word.as_str()) {
            let (place, is_inline) = (last.place.clone(), last.is_inline);
            all.push(Entry { place, key: word, is_inline, ..Entry::default() });
        } else {
            last.values.push(word);
        }
    }
    // If a block follows the line, attach it to the last key on the line that can open a block.
    let inside = std::mem::take(&mut all[0].children);
    let is_block = |entry: &Entry| BLOCKS.iter().any(|(name, _)| *name == entry.key);
    let owner = all.iter().rposition(is_block).unwrap_or(0);
    all[owner].children = inside;
    all
}

/// Returns the entries of a block, with misspelled keys corrected. Entries with an unknown key or a
/// placeholder value are reported and dropped.
pub(super) fn valid_entries(block: &Entry, plan: &mut Plan) -> Vec<Entry> {
    let known = of(&block.key);
    let mut entries = Vec::new();
    for entry in &block.children {
        let Some(key) = key(&entry.key, known) else {
            let text = format!("unknown keyword '{}' in {}", entry.key, block.key);
            plan.not_understood(&entry.place, text);
            continue;
        };
        if key != entry.key {
            let text =
                format!("'{}' is read as '{key}'; keepalived did not recognize it", entry.key);
            plan.corrected(&entry.place, text);
        }
        let is_command = ["script", "notify", "quorum_", "regex", "path", "process"]
            .iter()
            .any(|part| key.contains(part));
        let value = entry.value();
        let is_placeholder = value.contains('|')
            || value.starts_with("${")
            || (value.starts_with('<') && value.ends_with('>'));
        if !is_command && is_placeholder {
            let text = format!("{key}: '{value}' is a placeholder, not a value");
            plan.not_understood(&entry.place, text);
            continue;
        }
        if NO_VALUE.contains(&key) || ONE_VALUE.contains(&key) {
            let surplus = entry.values.get(usize::from(ONE_VALUE.contains(&key))..);
            super::values::report_surplus(surplus.unwrap_or_default(), &entry.place, plan);
        }
        entries.push(Entry { key: key.to_owned(), ..entry.clone() });
    }
    entries
}

fn key(written: &str, known: &[&'static str]) -> Option<&'static str> {
    let same = known.iter().find(|key| **key == written);
    let same = same.or_else(|| known.iter().find(|key| key.eq_ignore_ascii_case(written)));
    let upper = written.to_uppercase();
    let Some((kind, _)) = upper.rsplit_once('_').filter(|(_, end)| ["CHECK", "GET"].contains(end))
    else {
        return same.copied().or_else(|| model::nearest(written, known.iter().copied()));
    };
    let same = same.copied().or_else(|| {
        let name = match kind {
            "HTTP" => "HTTP_GET",
            "HTTPS" | "SSL" => "SSL_GET",
            _ => return None,
        };
        known.iter().find(|key| **key == name).copied()
    });
    // All check names end in `_CHECK` or `_GET`, so only the part before that is compared.
    same.or_else(|| {
        let kind_of = |key: &&'static str| key.rsplit_once('_').map(|(kind, _)| kind);
        let checks = || known.iter().filter(|key| key.ends_with("_CHECK") || key.ends_with("_GET"));
        let near = model::nearest(kind, checks().filter_map(kind_of))?;
        checks().find(|key| kind_of(key) == Some(near)).copied()
    })
}
