//! Converts ldirectord's health checks.

use super::options::{Options, Section};
use crate::balancer::{Check, page};
use crate::plan::Plan;
use crate::remark::SourceLocation;

/// The default service for each virtual port.
const PORTS: [(&str, &str); 18] = [
    ("21", "ftp"),
    ("25", "smtp"),
    ("53", "dns"),
    ("80", "http"),
    ("110", "pop"),
    ("119", "nntp"),
    ("143", "imap"),
    ("389", "ldap"),
    ("443", "https"),
    ("587", "submission"),
    ("636", "ldaps"),
    ("993", "imaps"),
    ("995", "pops"),
    ("1521", "oracle"),
    ("1812", "radius"),
    ("3128", "http_proxy"),
    ("3306", "mysql"),
    ("5432", "pgsql"),
];

/// The settings that determine the checks of a virtual server.
#[derive(Debug)]
pub(super) struct Checks<'a> {
    pub(super) section: &'a Section,
    pub(super) global: &'a Options,
    pub(super) port: &'a str,
    pub(super) is_udp: bool,
}

impl Checks<'_> {
    fn kind(&self) -> &str {
        let own = self.section.options.get("checktype");
        own.or_else(|| self.global.get("checktype")).unwrap_or("negotiate")
    }

    fn service(&self) -> &str {
        let known = PORTS.iter().find(|(port, _)| *port == self.port);
        let by_port = known.map_or("none", |(_, service)| service);
        self.section.options.get("service").unwrap_or(by_port)
    }

    /// Returns `true` if the check waits for a response, in which case `negotiatetimeout` applies.
    pub(super) fn negotiates(&self) -> bool {
        self.kind() == "negotiate" || self.kind().parse::<u32>().is_ok()
    }

    /// Returns the check of a server, or `None` if `checktype=off` disables the server.
    pub(super) fn of(
        &self,
        server: (&str, &str),
        request: Option<&str>,
        receive: Option<&str>,
        place: &SourceLocation,
        plan: &mut Plan,
    ) -> Option<Check> {
        let options = &self.section.options;
        let mut check = match self.kind() {
            "off" => return None,
            "on" => Check::new("none"),
            "ping" => Check::new("ping"),
            "connect" if self.is_udp => Check::new("ping"),
            "connect" => Check::new("tcp"),
            "external" | "external-perl" => {
                let command = options.get("checkcommand").unwrap_or("/bin/true");
                let (ip, port) = (self.section.address.rsplit_once(':'))
                    .unwrap_or((self.section.address.as_str(), "0"));
                // ldirectord appends the virtual and real address and port to the command.
                let line = format!("command:{command} {ip} {port} {} {}", server.0, server.1);
                Check::new(line)
            }
            kind => {
                if kind != "negotiate" {
                    let text = format!(
                        "checktype={kind} sent a request only once in {kind} checks; every check \
                         now sends one"
                    );
                    plan.differs(&self.section.place, text);
                }
                self.negotiation(request, receive, place, plan)
            }
        };
        if let Some(port) = options.get("checkport").filter(|port| *port != server.1) {
            check.port = Some(port.to_owned());
        }
        Some(check)
    }

    fn negotiation(
        &self,
        request: Option<&str>,
        receive: Option<&str>,
        place: &SourceLocation,
        plan: &mut Plan,
    ) -> Check {
        let options = &self.section.options;
        let request = request.or_else(|| options.get("request"));
        let receive = receive.or_else(|| options.get("receive"));
        let service = self.service();
        let plain = if self.is_udp { "udp" } else { "tcp" };
        match service {
            "http" | "https" => {
                let request = request.unwrap_or("/");
                // If the request is a full URL, its host and path are requested from each server.
                let whole = ["http://", "https://"];
                let (site, path) = match whole.iter().find_map(|start| request.strip_prefix(start))
                {
                    Some(rest) => {
                        rest.split_once('/').map_or((Some(rest), ""), |(s, p)| (Some(s), p))
                    }
                    None => (None, request),
                };
                let mut check = Check::new(format!("{} follow=yes", page(service, path)));
                check.options.push(("status", "200-299".to_owned()));
                if let Some(expected) = receive {
                    check.options.push(("expect", expected.to_owned()));
                }
                if let Some(host) = options.get("virtualhost").or(site) {
                    check.options.push(("virtualhost", host.to_owned()));
                }
                check
            }
            "dns" => {
                if let Some(expected) = receive {
                    let text = format!(
                        "receive '{expected}' is not compared; the check passes if the name is \
                         found. To compare the response, use check=command:LINE"
                    );
                    plan.differs(place, text);
                }
                let protocol = if self.is_udp { "" } else { " protocol=tcp" };
                Check::new(format!("dns:{}{protocol}", request.unwrap_or(".")))
            }
            "smtp" | "submission" => Check::new("smtp"),
            "none" => Check::new(plain),
            _ => {
                let text = format!(
                    "{service}: only the connection is checked. To check the response, use \
                     check=command:LINE"
                );
                plan.differs(place, text);
                Check::new(plain)
            }
        }
    }
}
