//! Classifies keepalived's tracking scripts. Some only check a service, while others restart it or
//! stop keepalived.

use crate::file::{File, Format, base_name};
use crate::text::Line;

/// The purpose of a tracking script.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    /// The script only checks health. It becomes a check resource that sets a node attribute.
    Checks,
    /// The script keeps this service running. The cluster manages the service instead.
    RestartsService(String),
    /// The script stops keepalived and names no service.
    StopsKeepalived,
    /// The script's file is not among the imported files.
    Unknown,
}

/// The command fragments that check whether a service is running. In a script, the service's name
/// follows the fragment.
const CHECK_COMMANDS: [&str; 8] = [
    "killall -0",
    "pidof",
    "pgrep",
    "ps -C",
    "is-active",
    "--no-header -C",
    "pgrep -x",
    "pkill -0",
];

/// Services that commonly run behind keepalived. If nothing else shows which service a script
/// checks, the import assumes the first service in this list that the script mentions.
const SERVICES: [&str; 18] = [
    "haproxy",
    "nginx",
    "apache2",
    "httpd",
    "mysqld",
    "mariadb",
    "mysql",
    "redis-server",
    "redis",
    "squid",
    "varnish",
    "postgresql",
    "named",
    "bind9",
    "postfix",
    "kube-apiserver",
    "rabbitmq-server",
    "tomcat",
];

/// Classifies a command. If the script that it runs is in `files`, the script's text is examined.
pub(super) fn purpose(command: &str, files: &[File]) -> Purpose {
    let words = command.split_whitespace().filter(|word| !is_shell(word));
    let program = words.clone().next().unwrap_or_default();
    let script = files
        .iter()
        .filter(|file| file.format == Format::Script)
        .find(|file| words.clone().any(|word| base_name(word) == file.base_name()));
    let text = match script {
        Some(file) => file
            .lines
            .iter()
            .map(|line| line.text.as_str())
            .filter(|line| !line.trim_start().starts_with('#'))
            .collect::<Vec<&str>>()
            .join("\n"),
        None if is_custom_script(program) => return Purpose::Unknown,
        None => command.to_owned(),
    };
    if !stops_keepalived(&text) && !restarts(&text) {
        return Purpose::Checks;
    }
    match service(&text) {
        Some(service) => Purpose::RestartsService(service),
        None => Purpose::StopsKeepalived,
    }
}

/// Returns the paths of the custom scripts that the `script` lines refer to.
pub(crate) fn named(lines: &[Line]) -> Vec<String> {
    let mut paths: Vec<String> = lines
        .iter()
        .filter(|line| line.text.trim_start().starts_with("script"))
        .flat_map(|line| line.text.split(|c: char| c.is_whitespace() || matches!(c, '"' | '\'')))
        .filter(|word| is_custom_script(word))
        .map(str::to_owned)
        .collect();
    paths.dedup();
    paths
}

fn is_shell(word: &str) -> bool {
    matches!(base_name(word), "sh" | "bash" | "-c" | "sudo")
}

/// Returns `true` if a program has an absolute path outside the system's binary directories.
fn is_custom_script(program: &str) -> bool {
    let system = ["/bin/", "/sbin/", "/usr/bin/", "/usr/sbin/"];
    program.starts_with('/') && !system.iter().any(|directory| program.starts_with(directory))
}

/// Splits a shell script roughly into commands. Quoting is ignored.
fn commands(text: &str) -> impl Iterator<Item = &str> {
    text.split(['\n', ';', '|', '&'])
}

fn stops_keepalived(text: &str) -> bool {
    commands(text).filter(|command| command.contains("keepalived")).any(|command| {
        ["stop", "killall", "pkill", "kill "].iter().any(|word| command.contains(word))
            && !command.contains("-0 ")
    })
}

/// Returns the program or unit that a command starts or restarts.
fn started_service(command: &str) -> Option<&str> {
    let is_prefix = |word: &&str| {
        is_shell(word) || ["then", "else", "do", "if", "!", "{", "(", "nohup"].contains(word)
    };
    let words =
        command.split_whitespace().skip_while(is_prefix).filter(|word| !word.starts_with("--"));
    let words: Vec<&str> = words.map(|word| word.trim_matches(['"', '\'', '(', ')'])).collect();
    let is_start = |word: &str| ["start", "restart"].contains(&word);
    match words.as_slice() {
        [tool, verb, unit, ..] if base_name(tool) == "systemctl" && is_start(verb) => Some(unit),
        [tool, name, verb, ..] if base_name(tool) == "service" && is_start(verb) => Some(name),
        [script, verb, ..] if script.contains("init.d/") && is_start(verb) => Some(script),
        _ => None,
    }
}

fn restarts(text: &str) -> bool {
    commands(text).filter_map(started_service).any(|name| !name.contains("keepalived"))
}

/// Returns the name of the service that a shell script starts or checks.
fn service(text: &str) -> Option<String> {
    let name_of = |word: &str| {
        let word = word.trim_matches(|c: char| !c.is_alphanumeric());
        let name = base_name(word);
        let name = name.strip_suffix(".service").unwrap_or(name);
        (!name.is_empty() && name != "keepalived").then(|| name.to_owned())
    };
    commands(text)
        .filter_map(started_service)
        .find_map(name_of)
        .or_else(|| {
            CHECK_COMMANDS.iter().find_map(|look| {
                let (_, rest) = text.split_once(look)?;
                name_of(rest.split_whitespace().next()?)
            })
        })
        .or_else(|| {
            SERVICES.iter().find(|name| text.contains(**name)).map(|name| (*name).to_owned())
        })
}

#[cfg(test)]
mod tests {
    use super::{Purpose, purpose, service};

    #[test]
    fn a_read_only_command_is_classified_as_a_check() {
        for command in [
            "killall -0 haproxy",
            "/usr/bin/killall -0 nginx",
            "pidof haproxy",
            "grep -q start /run/app.state",
            "curl -f localhost || logger \"backend down, please restart it\"",
            "/usr/bin/systemctl is-active nginx",
            "/bin/bash -c \"[[ $(netstat -anp | grep 9443) != '' ]]\"",
        ] {
            assert_eq!(purpose(command, &[]), Purpose::Checks, "{command}");
        }
        assert_eq!(purpose("/etc/keepalived/check.sh 80", &[]), Purpose::Unknown);
    }

    #[test]
    fn a_command_that_starts_or_stops_a_service_is_classified_with_its_name() {
        let keeps = |name: &str| Purpose::RestartsService(name.to_owned());
        for (command, wanted) in [
            ("pidof nginx || systemctl restart nginx", keeps("nginx")),
            ("killall -0 haproxy || systemctl stop keepalived", keeps("haproxy")),
            ("service haproxy start; killall keepalived", keeps("haproxy")),
            ("ping -c1 10.0.0.1 || killall keepalived", Purpose::StopsKeepalived),
        ] {
            assert_eq!(purpose(command, &[]), wanted, "{command}");
        }
        assert_eq!(service("/etc/init.d/nginx start").as_deref(), Some("nginx"));
    }
}
