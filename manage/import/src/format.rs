//! Detects the format of a file from its name and content.

use crate::crmsh::objects::without_prompt;
use crate::file::{Format, base_name};
use crate::heartbeat::ha_cf;
use crate::text::{Line, without_comment};

const NAMES: [(&str, Format); 7] = [
    ("ha.cf", Format::HaCf),
    ("haresources", Format::HaResources),
    ("authkeys", Format::AuthKeys),
    ("ldirectord.cf", Format::Ldirectord),
    ("keepalived.conf", Format::Keepalived),
    ("lvs.cf", Format::Piranha),
    ("crm.txt", Format::Crmsh),
];

const KEEPALIVED: [&str; 13] = [
    "global_defs",
    "static_routes",
    "virtual_server_group",
    "vrrp_track_file",
    "vrrp_track_process",
    "vrrp_instance",
    "vrrp_script",
    "vrrp_sync_group",
    "virtual_server",
    "real_server",
    "virtual_ipaddress",
    "track_script",
    "virtual_router_id",
];
const CRMSH: [&str; 22] = [
    // `node` is also a Heartbeat directive, so other lines must decide the format.
    "node",
    "bundle",
    "rsc_ticket",
    "tag",
    "role",
    "acl_target",
    "acl_group",
    "alert",
    "primitive",
    "group",
    "clone",
    "ms",
    "master",
    "location",
    "colocation",
    "collocation",
    "order",
    "property",
    "rsc_defaults",
    "op_defaults",
    "rsc_template",
    "fencing_topology",
];
const LDIRECTORD: [&str; 8] = [
    "checktimeout",
    "checkinterval",
    "quiescent",
    "virtual",
    "real",
    "checktype",
    "autoreload",
    "fallback",
];
const PIRANHA: [&str; 9] = [
    "serial_no",
    "primary",
    "backup",
    "backup_active",
    "heartbeat",
    "heartbeat_port",
    "service",
    "debug_level",
    "virtual",
];

impl Format {
    /// Returns the format that a well-known file name implies.
    pub(crate) fn by_name(name: &str) -> Option<Self> {
        NAMES.iter().find(|(known, _)| *known == base_name(name)).map(|(_, format)| *format)
    }

    /// Returns the format's name for use in messages to the user.
    pub(crate) fn title(self) -> &'static str {
        match NAMES.iter().find(|(_, format)| *format == self) {
            Some((_, Self::Crmsh)) => "the text of 'crm configure show'",
            Some((name, _)) => name,
            None => "a script",
        }
    }

    /// Detects the format of a file, or returns `None` if it is unknown. The file name decides,
    /// unless no line matches that format.
    pub(crate) fn of(name: &str, lines: &[Line]) -> Option<Self> {
        if lines.first().is_some_and(|line| line.text.starts_with("#!")) || name.ends_with(".sh") {
            return Some(Self::Script);
        }
        let mut claims = [
            (Self::Crmsh, 0),
            (Self::Keepalived, 0),
            (Self::Piranha, 0),
            (Self::Ldirectord, 0),
            (Self::HaCf, 0),
            (Self::AuthKeys, 0),
            (Self::HaResources, 0),
        ];
        let mut depth = 0_usize;
        for line in lines {
            let text = without_comment(&line.text, &['#', '!']);
            let opens = text.matches('{').count();
            // Count a line inside braces only for formats that have blocks, because it may resemble
            // a line of another format.
            let is_in_block = depth > 0 || text.trim_end().ends_with('{');
            depth = (depth + opens).saturating_sub(text.matches('}').count());
            let formats = formats_of(&line.text);
            for (format, count) in &mut claims {
                let has_blocks = matches!(format, Self::Keepalived | Self::Piranha);
                *count += usize::from(formats.contains(format) && (has_blocks || !is_in_block));
            }
        }
        let count =
            |format| claims.iter().find(|(known, _)| *known == format).map_or(0, |claim| claim.1);
        // Rule out haresources if any line looks like keepalived.conf. haresources is recognized
        // only by lines with addresses, which keepalived.conf also has.
        let is_keepalived = count(Self::Keepalived) > 0;
        let claims =
            claims.iter().filter(|(format, _)| !is_keepalived || *format != Self::HaResources);
        let best = claims.rev().filter(|(_, count)| *count > 0).max_by_key(|(_, count)| *count);
        let named = Self::by_name(name);
        named.filter(|named| count(*named) > 0).or(best.map(|(format, _)| *format)).or(named)
    }
}

/// Returns `true` for the content of corosync.conf or of a CIB.
pub(crate) fn is_of_pacemaker(lines: &[Line]) -> bool {
    let mut texts = lines.iter().map(|line| line.text.trim());
    let is_totem = |text: &str| {
        text.strip_prefix("totem").is_some_and(|rest| rest.trim_start().starts_with('{'))
    };
    let first = texts.clone().find(|text| !text.is_empty() && !text.starts_with("<?xml"));
    first.is_some_and(|text| text.starts_with("<cib ")) || texts.any(is_totem)
}

/// Splits a file that concatenates ha.cf, haresources and authkeys, as published examples often do.
pub(crate) fn split_combined(
    name: &str,
    format: Format,
    lines: Vec<Line>,
) -> Vec<(Format, Vec<Line>)> {
    const PARTS: [Format; 3] = [Format::HaCf, Format::HaResources, Format::AuthKeys];
    if Format::by_name(name).is_some() || !PARTS.contains(&format) {
        return vec![(format, lines)];
    }
    let mut parts: Vec<(Format, Vec<Line>)> = Vec::new();
    let mut current = format;
    let mut continues = false;
    let own_part = |at: usize| {
        let claims = formats_of(&join_continued(&lines[at..]));
        // ha.cf is tried first, because a directive followed by an address also resembles a
        // haresources line.
        PARTS.into_iter().find(|part| claims.contains(part))
    };
    let mut formats = Vec::new();
    for (at, line) in lines.iter().enumerate() {
        if !continues {
            current = own_part(at).unwrap_or(current);
        }
        continues = line.text.trim_end().ends_with('\\');
        formats.push(current);
    }
    for (line, current) in lines.into_iter().zip(formats) {
        match parts.iter_mut().find(|(part, _)| *part == current) {
            Some((_, all)) => all.push(line),
            None => parts.push((current, vec![line])),
        }
    }
    parts
}

/// Joins the first line with its continuation lines.
fn join_continued(lines: &[Line]) -> String {
    let mut text = String::new();
    for line in lines {
        let part = line.text.trim_end();
        text.push_str(part.trim_end_matches('\\'));
        if !part.ends_with('\\') {
            break;
        }
    }
    text
}

/// Returns the formats in which a line is valid.
fn formats_of(line: &str) -> Vec<Format> {
    let line = without_prompt(line).trim();
    if line.is_empty() || line.starts_with('#') || line.starts_with('!') {
        return Vec::new();
    }
    let key_end = |c: char| c.is_whitespace() || matches!(c, '=' | '{');
    let (key, rest) = line.split_at(line.find(key_end).unwrap_or(line.len()));
    let is_assigned = rest.trim_start().starts_with('=');
    let mut formats = Vec::new();
    if KEEPALIVED.contains(&key) && !is_assigned {
        formats.push(Format::Keepalived);
    }
    if CRMSH.contains(&key) && !is_assigned {
        formats.push(Format::Crmsh);
    }
    if LDIRECTORD.contains(&key) && is_assigned {
        formats.push(Format::Ldirectord);
    }
    let is_block = key == "virtual" && rest.ends_with('{');
    if PIRANHA.contains(&key) && (is_block || (rest.starts_with(" =") && key != "virtual")) {
        formats.push(Format::Piranha);
    }
    if ha_cf::KNOWN.contains(&key) && !is_assigned && !rest.trim().is_empty() {
        formats.push(Format::HaCf);
    }
    let mut words = line.split_whitespace();
    let second = words.by_ref().nth(1).unwrap_or_default();
    let is_number = |word: &str| word.parse::<u8>().is_ok();
    if (key == "auth" && is_number(second))
        || (is_number(key) && ["crc", "md5", "sha1"].contains(&second))
    {
        formats.push(Format::AuthKeys);
    }
    let is_resource = |word: &str| {
        word.contains("::") || word.split('/').next().is_some_and(crate::service::is_ip)
    };
    let is_route = is_resource(key) && ["via", "dev", "gw", "src", "to"].contains(&second);
    if !is_route && !line.contains(['{', '=']) && line.split_whitespace().skip(1).any(is_resource) {
        formats.push(Format::HaResources);
    }
    formats
}
