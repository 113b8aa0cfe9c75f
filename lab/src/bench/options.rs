//! What a benchmark is asked to measure.

use std::ffi::OsString;
use std::time::Duration;

use crate::arguments::{Arguments, parse_number};

/// What is measured and how.
#[derive(Clone, Debug)]
pub(crate) struct Options {
    pub(crate) what: String,
    pub(crate) nodes: u8,
    pub(crate) runs: u8,
    pub(crate) token_ms: Option<u64>,
    pub(crate) own_agents: bool,
    pub(crate) holder: Holder,
    pub(crate) fencing: bool,
    /// `advert_int` of the keepalived that `failover` is compared with.
    pub(crate) keepalived_interval: Option<Duration>,
    pub(crate) resources: Option<u32>,
    pub(crate) monitors_s: u32,
    pub(crate) json: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Holder {
    Any,
    Dc,
    Other,
}

/// Reads the command line.
pub(super) fn options(arguments: &[OsString]) -> Result<Options, String> {
    let mut words = Arguments::new(arguments);
    let mut token = None;
    let mut options = Options {
        what: String::new(),
        nodes: 3,
        runs: 10,
        token_ms: None,
        own_agents: false,
        holder: Holder::Any,
        fencing: false,
        keepalived_interval: None,
        resources: None,
        monitors_s: 30,
        json: false,
    };
    while let Some(word) = words.next_word() {
        match word.as_str() {
            "--nodes" => options.nodes = parse_number(&words.value("--nodes")?, 2, 16)?,
            "--runs" => options.runs = parse_number(&words.value("--runs")?, 1, 100)?,
            "--json" => options.json = true,
            "--fencing" => options.fencing = true,
            "--keepalived" => {
                let value = words.value("--keepalived")?;
                let ms = value.parse().ok().filter(|ms| (10..=40_000).contains(ms));
                let ms =
                    ms.ok_or_else(|| format!("`{value}` is no interval from 10 to 40000 ms"))?;
                options.keepalived_interval = Some(Duration::from_millis(ms));
            }
            "--token" => {
                let value = words.value("--token")?;
                token = Some(match value.as_str() {
                    "default" => None,
                    number => Some(number.parse().map_err(|_| format!("`{number}` is no token"))?),
                });
            }
            "--agents" => match words.value("--agents")?.as_str() {
                "installed" => options.own_agents = false,
                "own" => options.own_agents = true,
                other => return Err(format!("`{other}`: agents are installed or own")),
            },
            "--holder" => match words.value("--holder")?.as_str() {
                "any" => options.holder = Holder::Any,
                "dc" => options.holder = Holder::Dc,
                "other" => options.holder = Holder::Other,
                other => return Err(format!("`{other}`: the holder is any, dc or other")),
            },
            "--resources" => {
                let value = words.value("--resources")?;
                let number =
                    value.parse().map_err(|_| format!("`{value}` is no number of resources"))?;
                options.resources = Some(number);
            }
            "--monitors" => {
                let value = words.value("--monitors")?;
                let number =
                    value.parse().map_err(|_| format!("`{value}` is no number of seconds"))?;
                options.monitors_s = number;
            }
            "--help" | "-h" => return Err(String::new()),
            what if !what.starts_with('-') && options.what.is_empty() => {
                options.what = what.to_owned();
            }
            other => return Err(format!("`{other}` is no option of the benchmarks")),
        }
    }
    let known =
        ["failover", "formation", "commands", "memory", "scale", "monitors", "journal", "balancer"];
    if !known.contains(&options.what.as_str()) {
        return Err(format!("name one of {}", known.join(", ")));
    }
    let is_balancer = options.what == "balancer";
    options.token_ms = token.unwrap_or(Some(if is_balancer { 3000 } else { 1000 }));
    if is_balancer {
        // two of ours and two for keepalived
        options.nodes = 4;
    }
    Ok(options)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn options_are_checked() {
        let read = |words: &[&str]| options(&words.iter().map(OsString::from).collect::<Vec<_>>());
        let made = read(&["failover", "--nodes", "2", "--token", "default"]).unwrap();
        assert_eq!((made.nodes, made.token_ms, made.resources), (2, None, None));
        let made = read(&["commands", "--resources", "7", "--monitors", "3600"]).unwrap();
        assert_eq!((made.resources, made.monitors_s), (Some(7), 3600));
        assert_eq!(
            (made.token_ms, read(&["balancer"]).unwrap().token_ms),
            (Some(1000), Some(3000))
        );
        assert!(read(&["commands", "--resources", "many"]).unwrap_err().contains("many"));
        assert!(read(&["banana"]).unwrap_err().contains("failover"));
        assert!(read(&["scale", "--runs", "0"]).is_err());
        assert!(read(&["failover", "--frob"]).unwrap_err().contains("--frob"));
    }
}
