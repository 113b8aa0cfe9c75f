//! The checks of a real server: `HTTP_GET`, `TCP_CHECK`, `MISC_CHECK` and the others.

use super::{Entry, INTERVAL, Timers, entries, program};
use crate::balancer::{Check, page};
use crate::plan::Plan;
use crate::step::quote;

/// The status codes that keepalived accepts without `status_code`.
const DEFAULT_STATUS: &str = "200-299";

/// Parses a check block. `site` is the `virtualhost` of the real server.
pub(super) fn read(
    block: &Entry,
    timers: &Timers,
    site: Option<String>,
    script_user: Option<&str>,
    plan: &mut Plan,
) -> Check {
    let mut timers = timers.clone();
    let mut entries = self::entries(block, plan);
    // `SMTP_CHECK` may have its options in a nested `host` block.
    if let Some(at) = entries.iter().position(|entry| entry.key == "host") {
        let host = entries.remove(at);
        entries.extend(self::entries(&host, plan));
    }
    let mut check = request(block, &entries, site, script_user, plan);
    for entry in &entries {
        if entry.key == "nb_get_retry" && block.key == "TCP_CHECK" {
            let text = "nb_get_retry is read as 'retry'; keepalived 2 skips it in TCP_CHECK";
            plan.corrected(&entry.place, text);
        }
        if timers.take(entry, plan) {
            continue;
        }
        match entry.key.as_str() {
            "connect_port" => check.port = Some(entry.value().to_owned()),
            "url" | "virtualhost" | "enable_sni" | "name" | "type" | "misc_path"
            | "misc_dynamic" | "user" => {}
            key => plan.skipped(&entry.place, format!("{key}: not supported")),
        }
    }
    let (retries, delay) = match block.key.as_str() {
        "HTTP_GET" | "SSL_GET" => ("1", "3s"),
        "DNS_CHECK" => ("3", "1s"),
        "MISC_CHECK" => ("0", "1s"),
        _ => ("1", "1s"),
    };
    let or = |given: Option<String>, default: &str| given.unwrap_or_else(|| default.to_owned());
    check.options.push(("interval", or(timers.interval, INTERVAL)));
    check.options.push(("timeout", or(timers.timeout, "5s")));
    check.options.push(("retries", or(timers.retries, retries)));
    check.options.push(("delay", or(timers.delay, delay)));
    check
}

/// Returns what a check block does, without its port and times.
fn request(
    block: &Entry,
    entries: &[Entry],
    site: Option<String>,
    script_user: Option<&str>,
    plan: &mut Plan,
) -> Check {
    let of = |key: &str| entries.iter().find(|entry| entry.key == key);
    match block.key.as_str() {
        "HTTP_GET" | "SSL_GET" => {
            let scheme = if block.key == "HTTP_GET" { "http" } else { "https" };
            let site = of("virtualhost").map(|entry| entry.value().to_owned()).or(site);
            let mut read = |entry: &Entry| url(entry, scheme, site.as_deref(), plan);
            let mut urls: Vec<Check> =
                entries.iter().filter(|entry| entry.key == "url").map(&mut read).collect();
            if urls.len() > 1 {
                return Check::new(urls.iter().map(with_options).collect::<Vec<_>>().join(" "));
            }
            urls.pop().unwrap_or_else(|| read(&Entry::default()))
        }
        "TCP_CHECK" => Check::new("tcp"),
        "SMTP_CHECK" => Check::new("smtp"),
        "PING_CHECK" => Check::new("ping"),
        "DNS_CHECK" => {
            let value = |key, default| of(key).map_or(default, Entry::value);
            Check::new(format!("dns:{} type={}", value("name", "."), value("type", "SOA")))
        }
        "UDP_CHECK" => Check::new("udp"),
        "MISC_CHECK" => {
            let mut check = match of("misc_path").filter(|path| !path.value().trim().is_empty()) {
                Some(path) => {
                    let user = of("user").map(Entry::text);
                    Check::new(command(path, user.as_deref().or(script_user), plan))
                }
                None => {
                    plan.not_understood(&block.place, "MISC_CHECK needs a command in misc_path");
                    Check::new("tcp")
                }
            };
            check.options.extend(of("misc_dynamic").map(|_| ("dynamic", "yes".to_owned())));
            check
        }
        other => {
            plan.manual_step(
                &block.place,
                format!("{other} is not supported; choose another check"),
            );
            Check::new("none")
        }
    }
}

/// Parses a `url` block.
fn url(block: &Entry, scheme: &str, site: Option<&str>, plan: &mut Plan) -> Check {
    let mut check = Check::new(page(scheme, "/"));
    let mut site = site.map(str::to_owned);
    let mut codes = Vec::new();
    for entry in entries(block, plan) {
        let value = entry.value().to_owned();
        match entry.key.as_str() {
            "path" => check.what = page(scheme, &value),
            "status_code" => codes.extend(entry.values),
            "digest" => check.options.push(("digest", value)),
            "regex" => check.options.push(("expect", value)),
            "virtualhost" => site = Some(value),
            key => plan.not_understood(&entry.place, format!("{key}: not supported")),
        }
    }
    let status = if codes.is_empty() { DEFAULT_STATUS.to_owned() } else { codes.join(",") };
    check.options.push(("status", status));
    check.options.extend(site.map(|site| ("virtualhost", site)));
    check
}

/// Formats one page of an HTTP check followed by its options, as in `http:/a status=200`.
fn with_options(page: &Check) -> String {
    let options = page.options.iter().map(|(name, value)| format!(" {name}={}", quote(value)));
    page.what.clone() + &options.collect::<String>()
}

/// Converts a `misc_path` entry to a command check.
fn command(path: &Entry, user: Option<&str>, plan: &mut Plan) -> String {
    let mut line = path.value().to_owned();
    if let [_, arguments @ ..] = path.values.as_slice()
        && !arguments.is_empty()
    {
        let text = "misc_path: the words after the first are read as arguments; keepalived needs \
            quotes around the whole command";
        plan.corrected(&path.place, text);
        line.extend(arguments.iter().map(|word| format!(" {}", quote(word))));
    }
    // Escape `%` if the command contains `%h`, `%p` or `%%`, which Systole's load balancer would
    // expand as placeholders.
    if ["%h", "%p", "%%"].iter().any(|placeholder| line.contains(placeholder)) {
        line = line.replace('%', "%%");
    }
    program(&line, user, &path.place, plan)
}
