//! The results of the checks that precede the setup of a load balancer.

use admin::director::DirectorSurvey;
use maud::{Html, html};

use super::machines::Machine;
use crate::ui::{self, State};

/// The result of one check.
#[derive(Debug)]
pub(super) struct Finding {
    subject: String,
    pub(super) state: State,
    result: String,
    detail: String,
}

impl Finding {
    fn new(subject: &str, state: State, result: &str, detail: impl Into<String>) -> Self {
        Self {
            subject: subject.to_owned(),
            state,
            result: result.to_owned(),
            detail: detail.into(),
        }
    }
}

/// Returns the findings about the machines, the virtual address and the real servers.
pub(super) fn collect(machines: &[Machine], survey: &DirectorSurvey) -> Vec<Finding> {
    let mut findings: Vec<Finding> = machines.iter().map(of_machine).collect();
    for (address, is_in_use) in &survey.addresses {
        let subject = format!("Address {}", address.ip());
        let is_outside = |machine: &&Machine| {
            let own = &machine.survey.addresses;
            !own.is_empty() && !own.iter().any(|network| network.covers(address.ip()))
        };
        let outside: Vec<&str> = machines.iter().filter(is_outside).map(|one| &*one.name).collect();
        findings.push(if *is_in_use {
            let advice =
                "A host responds there. Choose another address, or remove it from that host.";
            Finding::new(&subject, State::Failed, "in use", advice)
        } else if outside.is_empty() {
            let detail = "It is in the network of the machines, and no host responds there.";
            Finding::new(&subject, State::Well, "free", detail)
        } else {
            let detail = format!("It is outside the networks of {}.", outside.join(" or "));
            Finding::new(&subject, State::Failed, "in another network", detail)
        });
    }
    findings.extend(survey.servers.iter().map(|(name, result)| {
        let subject = format!("Server {name}");
        match result {
            Ok(time) => {
                let detail = format!("It passed its check in {} ms.", time.as_millis().max(1));
                Finding::new(&subject, State::Well, "answers", detail)
            }
            Err(reason) => {
                let detail = format!("Its check failed: {reason}. It gets clients once it passes.");
                Finding::new(&subject, State::Failed, "down", detail)
            }
        }
    }));
    findings
}

fn of_machine(machine: &Machine) -> Finding {
    let (subject, address) = (format!("Machine {}", machine.name), machine.survey.address);
    if machine.survey.has_nftables == Some(false) {
        let advice = "Install the package nftables there. The default forwarding needs it.";
        return Finding::new(&subject, State::Failed, "lacks nftables", advice);
    }
    let detail = format!("It responds at {address} and accepts the password.");
    Finding::new(&subject, State::Well, "ready", detail)
}

/// Renders the verdict and the table of findings. `can_apply` is `true` if the page offers "Apply".
pub(super) fn render(findings: &[Finding], can_apply: bool) -> Html {
    let failed = findings.iter().filter(|one| one.state != State::Well).count();
    let rows = html! {
        @for one in findings {
            tr {
                th scope="row" { (one.subject) }
                td { (one.state.label(&one.result)) }
                td.grow { (one.detail) }
            }
        }
    };
    html! {
        p.headline {
            @if failed == 0 {
                (State::Well.label("All checks passed"))
            } @else {
                (State::Failed.label(&format!("{} failed", ui::count(failed, "check"))))
                span.secondary {
                    "Correct the cause and check again" @if can_apply { ", or apply anyway" } "."
                }
            }
        }
        (ui::table(&["Checked", "Result", "Details"], &rows))
    }
}

#[cfg(test)]
mod tests {
    use std::time::Duration;

    use super::*;

    #[test]
    fn a_used_address_a_foreign_address_and_a_dead_server_are_failures() {
        let machine = serde_json::json!({ "name": "lb1", "password_field": "password", "survey": {
            "address": "192.0.2.1", "fingerprint": "", "is_member": false,
            "addresses": [{ "ip": "192.0.2.1", "netmask": "255.255.255.0" }],
        } });
        let address = |text: &str, is_in_use| (text.parse().unwrap(), is_in_use);
        let survey = DirectorSurvey {
            addresses: vec![
                address("192.0.2.100:80", false),
                address("192.0.2.101:80", true),
                address("198.51.100.1:80", false),
            ],
            servers: vec![("a".into(), Ok(Duration::ZERO)), ("b".into(), Err("refused".into()))],
        };
        let findings = collect(&[serde_json::from_value(machine).unwrap()], &survey);
        let results: Vec<&str> = findings.iter().map(|one| &*one.result).collect();
        assert_eq!(results, ["ready", "free", "in use", "in another network", "answers", "down"]);
        let page = |can_apply| render(&findings, can_apply).into_string();
        assert!(page(true).contains("3 checks failed"));
        assert!(page(true).contains("or apply") && !page(false).contains("or apply"));
    }
}
