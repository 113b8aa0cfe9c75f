//! Tests that every key and value documented in corosync.conf(5) and votequorum(5) is accepted.

use super::load;

/// The test cases, as (section, key, values separated by `|`). Numeric values are samples.
const DOCUMENTED: &[(&str, &str, &str)] = &[
    ("totem", "version", "2"),
    ("totem", "clear_node_high_bit", "yes|no"),
    ("totem", "crypto_model", "nss|openssl|gcrypt"),
    ("totem", "crypto_hash", "none|md5|sha1|sha256|sha384|sha512"),
    ("totem", "crypto_cipher", "none|aes256|aes192|aes128|AES256"),
    ("totem", "secauth", "on|off|yes|no"),
    ("totem", "keyfile", "/etc/corosync/authkey"),
    ("totem", "key", "abc"),
    ("totem", "link_mode", "passive|active|rr"),
    ("totem", "netmtu", "1500|8982"),
    ("totem", "transport", "knet"),
    ("totem", "cluster_name", "my cluster"),
    ("totem", "config_version", "0|18446744073709551615"),
    ("totem", "ip_version", "ipv4|ipv6|ipv4-6|ipv6-4"),
    ("totem", "token", "0|1000|3000|700000"),
    ("totem", "token_warning", "0|75"),
    ("totem", "token_coefficient", "0|650"),
    ("totem", "token_retransmit", "238"),
    ("totem", "knet_compression_model", "none|zlib|lz4|bzip2"),
    ("totem", "knet_compression_threshold", "0|1|100"),
    ("totem", "knet_compression_level", "0|9|-3"),
    ("totem", "hold", "180"),
    ("totem", "token_retransmits_before_loss_const", "4|10"),
    ("totem", "join", "50"),
    ("totem", "send_join", "0|80"),
    ("totem", "consensus", "3600"),
    ("totem", "merge", "200"),
    ("totem", "downcheck", "1000"),
    ("totem", "fail_recv_const", "2500"),
    ("totem", "seqno_unchanged_const", "30"),
    ("totem", "heartbeat_failures_allowed", "0|3"),
    ("totem", "max_network_delay", "50"),
    ("totem", "window_size", "50|300"),
    ("totem", "max_messages", "17|20"),
    ("totem", "miss_count_const", "5"),
    ("totem", "knet_pmtud_interval", "30"),
    ("totem", "knet_mtu", "0|1500"),
    ("totem", "block_unlisted_ips", "yes|no"),
    ("totem", "cancel_token_hold_on_retransmit", "yes|no"),
    ("interface", "linknumber", "0|7"),
    ("interface", "ringnumber", "0"),
    ("interface", "knet_link_priority", "0|255"),
    ("interface", "knet_ping_interval", "500"),
    ("interface", "knet_ping_timeout", "1000"),
    ("interface", "knet_ping_precision", "2048"),
    ("interface", "knet_pong_count", "2"),
    ("interface", "knet_transport", "udp|sctp"),
    ("interface", "bindnetaddr", "192.168.5.0|fd00::1"),
    ("interface", "broadcast", "yes"),
    ("interface", "mcastaddr", "239.255.1.1|ff05::1"),
    ("interface", "mcastport", "5405"),
    ("interface", "ttl", "0|1|255"),
    ("logging", "timestamp", "off|on|hires"),
    ("logging", "fileline", "on|off"),
    ("logging", "function_name", "on|off"),
    ("logging", "blackbox", "on|off"),
    ("logging", "to_stderr", "yes|no|on|off"),
    ("logging", "to_logfile", "yes|no|on|off"),
    ("logging", "to_syslog", "yes|no|on|off"),
    ("logging", "logfile", "/var/log/corosync.log"),
    ("logging", "logfile_priority", "alert|crit|debug|emerg|err|error|info|notice|warning"),
    ("logging", "syslog_priority", "alert|crit|debug|emerg|err|error|info|notice|warning"),
    ("logging", "syslog_facility", "daemon|local0|local7|auth|authpriv|cron|kern|mail|user"),
    ("logging", "debug", "on|off|trace"),
    ("logger_subsys", "debug", "on|off|trace"),
    ("logger_subsys", "to_syslog", "no"),
    ("quorum", "provider", "corosync_votequorum"),
    ("quorum", "expected_votes", "1|8"),
    ("quorum", "votes", "2"),
    ("quorum", "two_node", "0"),
    ("quorum", "wait_for_all", "0|1"),
    ("quorum", "last_man_standing", "0|1"),
    ("quorum", "last_man_standing_window", "10000|20000"),
    ("quorum", "auto_tie_breaker", "0|1"),
    ("quorum", "auto_tie_breaker_node", "lowest|highest|1|1 3"),
    ("quorum", "allow_downscale", "0|1"),
    ("quorum", "expected_votes_tracking", "0|1"),
    ("node", "quorum_votes", "0|3|2000"),
    ("node", "name", "node1|node1.example.org"),
    ("system", "qb_ipc_type", "native|shm|socket"),
    ("system", "sched_rr", "yes|no"),
    ("system", "priority", "max|min|-5"),
    ("system", "move_to_root_cgroup", "yes|no|auto"),
    ("system", "allow_knet_handle_fallback", "yes|no"),
    ("system", "state_dir", "/var/lib/corosync"),
    ("resources", "watchdog_device", "/dev/watchdog|off"),
    ("nozzle", "name", "noz01"),
    ("nozzle", "ipaddr", "192.168.10.0|fd00::"),
    ("nozzle", "ipprefix", "24"),
    ("nozzle", "macaddr", "54:54:12:24:12:12"),
];

/// Builds a three-node configuration with `line` added to `section`.
fn file(section: &str, line: &str) -> String {
    let more = |name: &str| if name == section { line } else { "" };
    let top = match section {
        "resources" | "nozzle" | "system" => format!("{section} {{\n{line}\n}}\n"),
        _ => String::new(),
    };
    let nodes: String = (1..=3)
        .map(|id| {
            let more = if id == 1 { more("node") } else { "" };
            format!("node {{\nring0_addr: 10.0.0.{id}\nnodeid: {id}\nname: n{id}\n{more}\n}}\n")
        })
        .collect();
    format!(
        "totem {{\nversion: 2\n{}\ninterface {{\n{}\n}}\n}}\nnodelist {{\n{nodes}}}\n\
         quorum {{\nprovider: corosync_votequorum\n{}\n}}\n\
         logging {{\n{}\nlogger_subsys {{\nsubsys: QUORUM\n{}\n}}\n}}\n{top}",
        more("totem"),
        more("interface"),
        more("quorum"),
        more("logging"),
        more("logger_subsys"),
    )
}

#[test]
fn every_documented_key_and_value_is_accepted_without_a_warning() {
    for (section, key, values) in DOCUMENTED {
        for value in values.split('|') {
            let line = format!("{key}: {value}");
            let warnings = match load(file(section, &line), "corosync.conf") {
                Ok(conf) => conf.warnings,
                Err(error) => panic!("{section}: {line}: {error}"),
            };
            assert_eq!(warnings, [], "{section}: {line}");
        }
    }
}

#[test]
fn an_invalid_value_of_an_ignored_key_is_accepted() {
    for (section, line) in [
        ("totem", "secauth: perhaps"),
        ("totem", "hold: long"),
        ("logging", "syslog_priority: loud"),
        ("system", "sched_rr: maybe"),
        ("interface", "ttl: 999"),
    ] {
        assert!(load(file(section, line), "corosync.conf").is_ok(), "{section}: {line}");
    }
}
