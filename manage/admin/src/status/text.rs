//! The text view of the status.

use cib::Element;
use status::monitor_text::{self, DisplayOptions};
use status::node_text::node_lines;
use status::scope::Scope;
use status::summary_text;
use status::tickets::Ticket;

use super::value::{ClusterStatus, Service};

/// The options of `pcs status` that select the parts of the text.
#[derive(Clone, Copy, Debug, Default)]
pub struct Layout {
    /// `true` to add node attributes, fail counts, the fencing history and tickets.
    pub full: bool,
    pub hide_inactive: bool,
}

impl ClusterStatus {
    /// Returns the output of `pcs status`, with a final newline.
    pub fn text(&self, layout: Layout) -> String {
        let mut lines = vec![format!("Cluster name: {}", self.cluster_name)];
        if !self.warnings.is_empty() {
            lines.push(format!("\nWARNINGS:\n{}\n", self.warnings.join("\n")));
        }
        let options = DisplayOptions::for_pcs(layout.full, layout.hide_inactive);
        let screen = monitor_text::screen(&self.state.cib, &self.state.snapshot, &options);
        lines.push(screen.trim_end().to_owned());
        let remote_nodes = self.state.remote_nodes();
        if self.state.live.is_some() && !remote_nodes.is_empty() {
            lines.push("\nRemote Connections:".to_owned());
            lines.extend(status::remote_nodes::lines(&remote_nodes));
        }
        if let Some(device) = self.state.quorum_device() {
            lines.push("\nQuorum Device:".to_owned());
            lines.extend(status::device_text::summary(device));
        }
        if !self.state.lockspaces().is_empty() {
            lines.push("\nLockspaces:".to_owned());
            lines.extend(self.state.lockspaces().iter().map(|one| format!("  * {}", one.line())));
        }
        let tickets = &self.state.snapshot.tickets;
        if self.state.live.is_some() && !tickets.is_empty() {
            lines.push("\nTickets:".to_owned());
            lines.extend(tickets.iter().flat_map(live_ticket_lines));
        } else if layout.full {
            lines.push("\nTickets:".to_owned());
            let states = self.state.cib.at(&["status", "tickets"]).into_iter();
            lines.extend(states.flat_map(Element::children).map(ticket_line));
        }
        if !self.services.is_empty() {
            lines.push("\nDaemon Status:".to_owned());
            lines.extend(self.services.iter().map(service_line));
        }
        lines.join("\n") + "\n"
    }

    /// Returns the lines of `pcs status cluster`, which leave out the resources.
    pub fn overview_lines(&self) -> Vec<String> {
        let snapshot = &self.state.snapshot;
        let mut lines = vec!["Cluster Status:".to_owned()];
        if self.state.live.is_some() {
            lines.extend(self.warnings.iter().map(|warning| format!(" WARNING: {warning}")));
        }
        lines.push(" Cluster Summary:".to_owned());
        let summary = summary_text::summary(&snapshot.summary);
        lines.extend(summary.iter().map(|line| format!("   {line}")));
        lines.push(" Node List:".to_owned());
        let nodes = node_lines(&snapshot.status, Scope::default());
        lines.extend(nodes.iter().map(|line| format!("   * {line}")));
        lines
    }
}

fn live_ticket_lines(ticket: &Ticket) -> impl Iterator<Item = String> {
    let granted = ticket.word();
    let standby = if ticket.standby { " [standby]" } else { "" };
    let line = format!("  * {}\t{granted}{standby}: {}", ticket.id, ticket.summary());
    std::iter::once(line).chain(ticket.stopped_line().map(|line| format!("    * {line}")))
}

fn ticket_line(ticket: &Element) -> String {
    let granted = if ticket.get("granted") == Some("true") { "granted" } else { "revoked" };
    let standby = if ticket.get("standby") == Some("true") { " [standby]" } else { "" };
    format!("  * {}\t{granted}{standby}", ticket.id().unwrap_or_default())
}

fn service_line(service: &Service) -> String {
    let active = if service.active { "active" } else { "inactive" };
    let enabled = match service.enabled {
        Some(true) => "/enabled",
        Some(false) => "/disabled",
        None => "",
    };
    format!("  {}: {active}{enabled}", service.name)
}
