//! The search over the installed agents, which is the first step of creating a resource.

use client::agent_summary::short_description;
use maud::{Html, html};
use pcs::agent::AgentName;
use pcs::agent_view::{fence_agent_names, resource_agent_names};

use crate::context::Context;
use crate::failure::Result;
use crate::reply::{Page, Reply, Section};
use crate::{ui, url};

/// The agents that most clusters use, in the order in which they are offered, with their purposes.
const COMMON: [(&str, &str); 17] = [
    ("ocf:heartbeat:IPaddr2", "A virtual IP address that moves between nodes"),
    ("ocf:heartbeat:Filesystem", "A mounted file system"),
    ("ocf:heartbeat:apache", "The Apache web server"),
    ("ocf:heartbeat:nginx", "The nginx web server"),
    ("ocf:heartbeat:pgsql", "A PostgreSQL database"),
    ("ocf:heartbeat:mysql", "A MySQL or MariaDB database"),
    ("ocf:heartbeat:LVM-activate", "An LVM volume group"),
    ("ocf:heartbeat:VirtualDomain", "A virtual machine of libvirt"),
    ("ocf:pacemaker:ping", "A check of each node's network connection"),
    ("ocf:heartbeat:Dummy", "A resource that does nothing, for trying things out"),
    ("stonith:fence_ipmilan", "A server's management controller, through IPMI"),
    ("stonith:fence_redfish", "A server's management controller, through Redfish"),
    ("stonith:fence_apc_snmp", "A switched power outlet of APC"),
    ("stonith:fence_virsh", "Virtual machines of libvirt, through SSH"),
    ("stonith:fence_vmware_rest", "Virtual machines of VMware vCenter"),
    ("stonith:fence_pve", "Virtual machines of Proxmox VE"),
    ("stonith:fence_sbd", "A shared disk together with a watchdog"),
];

struct Entry {
    name: AgentName,
    purpose: Option<&'static str>,
    description: String,
    /// The position among the common agents, or a larger number for any other agent.
    rank: usize,
}

impl Entry {
    fn new(full_name: &str) -> Option<Self> {
        let name = AgentName::parse(full_name)?;
        let rank = COMMON.iter().position(|(common, _)| *common == full_name);
        let description = short_description(&name).unwrap_or_else(|| match &*name.standard {
            "systemd" => "A systemd service".to_owned(),
            "lsb" => "An init script".to_owned(),
            _ => String::new(),
        });
        let other = COMMON.len() + usize::from(name.standard != "ocf");
        let purpose = rank.map(|rank| COMMON[rank].1);
        Some(Self { name, purpose, description, rank: rank.unwrap_or(other) })
    }

    /// Returns `true` if each word of the query occurs in the name or in a description.
    fn matches(&self, query: &str) -> bool {
        let text =
            format!("{} {} {}", self.name, self.purpose.unwrap_or_default(), self.description);
        let text = text.to_lowercase();
        query.split_whitespace().all(|word| text.contains(&word.to_lowercase()))
    }
}

pub(super) fn show(context: &mut Context) -> Result<Reply> {
    let (is_fencing, query) = (context.query.flag("fencing"), context.query.text("q"));
    let source = &context.session.host().agents;
    let names = if is_fencing { fence_agent_names(source) } else { resource_agent_names(source) };
    let entries = names.iter().filter_map(|name| Entry::new(name));
    let mut found: Vec<Entry> = entries.filter(|entry| entry.matches(query)).collect();
    found.sort_by_cached_key(|entry| (entry.rank, entry.name.kind.to_lowercase()));
    let (common, others) = found.split_at(found.partition_point(|entry| entry.purpose.is_some()));
    let is_for_service = is_fencing && context.query.flag("service");
    let form = if is_for_service { "service" } else { "create" };
    let (section, title, introduction, example) = match is_fencing {
        true if is_for_service => (
            Section::Resources,
            "Set up a service",
            "A service needs fencing, so that it never runs on two nodes at once. First choose the \
             agent for the device that can switch your nodes off.",
            "Search, such as ipmi or vmware",
        ),
        true => (
            Section::Fencing,
            "Add a fence device",
            "Choose the agent for the device that can switch your nodes off.",
            "Search, such as ipmi or vmware",
        ),
        false => (
            Section::Resources,
            "Add a resource",
            "Choose the agent, which starts, stops and monitors the resource.",
            "Search, such as address or database",
        ),
    };
    let package = if is_fencing { "fence-agents" } else { "resource-agents" };
    let other_heading = if common.is_empty() { "Agents" } else { "Other agents" };
    let content = html! {
        p.introduction { (introduction) }
        form #search .filter role="search" aria-label="Agents" data-filter {
            @if is_fencing { input type="hidden" name="fencing" value="true"; }
            @if is_for_service { input type="hidden" name="service" value="true"; }
            input type="search" name="q" value=(query) aria-label="Search agents" placeholder=(example);
            span.secondary role="status" { (found.len()) " of " (names.len()) }
        }
        @if found.is_empty() {
            p.empty { "No agent on this node matches. The package " (package) " has more agents." }
        }
        (list("common", "Common agents", common, form))
        (list("others", other_heading, others, form))
    };
    Ok(Page::new(section, title, content).into())
}

fn list(id: &str, heading: &str, entries: &[Entry], form: &str) -> Html {
    let rows = html! {
        @for Entry { name, purpose, description, .. } in entries {
            @let full_name = name.to_string();
            tr {
                th scope="row" { a href=(url::form(form, &[("agent", &full_name)])) { (name.kind) } }
                td.grow { (purpose.unwrap_or(description)) }
                td.secondary.wide-only { (full_name) }
            }
        }
    };
    let table = html! { div.agents { (ui::table(&["Agent", "Purpose", "Full name"], &rows)) } };
    html! { @if !entries.is_empty() { (ui::section(id, heading, &html! {}, &table)) } }
}
