//! The guided setup of a service: a file system, an address and a program in one group, with
//! fencing.
//!
//! If the cluster cannot fence, the user first chooses a fence agent, which the query then names.

use action::{Action, ResourceCreate};
use cib::Element;
use pcs::agent::AgentName;
use pcs::agent_view::resource_agent_names;
use pcs::metadata::{AgentMetadata, Parameter};
use pcs::resource::config::can_fence;

use super::fields::{self, FENCE_TARGETS};
use super::target::submission;
use crate::context::Context;
use crate::failure::{Failure, FailureKind, Result};
use crate::form::{Field, FieldKind, Form, FormView, Group, Input, Submission};
use crate::reply::{Reply, Section};
use crate::url;
use crate::values::{Options, Values};

pub(super) const FORM: Form = Form { name: "service", view, submit };

/// The parameter with the address of a management board.
const BOARD_ADDRESS: &str = "ip";

/// Leads to the first step that the cluster needs.
pub(crate) fn begin(context: &mut Context) -> Result<Reply> {
    Ok(Reply::Redirect(match can_fence(&context.session.configuration()?) {
        true => url::form(FORM.name, &[]),
        false => "/agents?fencing=true&service=true".to_owned(),
    }))
}

/// The fence devices that the setup creates.
struct Fencing {
    agent: AgentName,
    metadata: AgentMetadata,
    /// The nodes that get a device each. It is empty if one device serves all nodes.
    boards: Vec<String>,
}

impl Fencing {
    /// Returns `None` if the query names no agent and the cluster can fence without a new device.
    fn of(context: &Context, cib: &Element) -> Result<Option<Self>> {
        let refusal = |text| Err(Failure::new(FailureKind::Rejected, text));
        if context.query.text("agent").is_empty() {
            let text = "The cluster has no fence device. Choose \"Set up a service\" under Resources, \
                        which begins with one.";
            return if can_fence(cib) { Ok(None) } else { refusal(text) };
        }
        let (agent, metadata) = super::create::agent(context)?;
        if !agent.is_stonith() {
            return refusal("This is not a fence agent.");
        }
        let is_board = admin::fencing::is_board_agent(&metadata)
            && metadata.parameter(BOARD_ADDRESS).is_some();
        let nodes = cib.at(&["configuration", "nodes"]).into_iter().flat_map(Element::children);
        let members = nodes.filter(|node| is_board && node.get("type") != Some("remote"));
        let boards = members.filter_map(|node| node.get("uname")).map(str::to_owned).collect();
        Ok(Some(Self { agent, metadata, boards }))
    }

    fn groups(&self) -> [Group; 2] {
        let private = client::agent_files::private_parameters(&self.agent);
        let is_target = |name: &str| FENCE_TARGETS.iter().any(|(target, _)| *target == name);
        let is_per_node = |name: &str| {
            !self.boards.is_empty() && (name == BOARD_ADDRESS || name.starts_with("pcmk_host_"))
        };
        let offered = self.metadata.parameters.iter();
        let offered = offered.filter(|one| fields::is_offered(one) && !is_per_node(&one.name));
        let rank = |one: &Parameter| fields::common_rank(&one.name, true);
        let (mut open, folded): (Vec<_>, Vec<_>) =
            offered.partition(|one| one.required || rank(one).is_some() || is_target(&one.name));
        open.sort_by_key(|one| rank(one).unwrap_or(usize::MAX));
        let field = |one: &Parameter| fields::for_new("fence.", one, private.contains(&one.name));
        let board = |node: &String| {
            Field::text(board_field(node), format!("Address of the management board of {node}"))
                .required()
        };
        let open = self.boards.iter().map(board).chain(open.into_iter().map(field)).collect();
        [
            Group::open(format!("Fencing with {}", self.agent.kind), open),
            Group::folded(
                "More settings of the fence device",
                folded.into_iter().map(field).collect(),
            ),
        ]
    }

    fn actions(&self, cib: &Element, values: &Values) -> Result<Vec<Action>> {
        let device = |id: &str, own: Options| {
            let mut parameters = values.options("fence.");
            parameters.extend(own);
            let (resource, agent) = (pcs::ids::free(cib, id), self.agent.to_string());
            ResourceCreate { resource, agent, parameters: parameters.into(), ..Default::default() }
                .into()
        };
        if self.boards.is_empty() {
            return Ok(vec![device("fence", Options::new())]);
        }
        let mut addresses = Vec::new();
        let board = |node: &String| {
            let field = board_field(node);
            let address = values.required(&field)?;
            if addresses.contains(&address) {
                return Err(Failure::field(&field, "Each node has a management board of its own."));
            }
            addresses.push(address.clone());
            let own = [(BOARD_ADDRESS, address), ("pcmk_host_list", node.clone())];
            let own = own.map(|(name, value)| (name.to_owned(), value)).into();
            Ok(device(&pcs::ids::sanitize(&format!("fence-{node}")), own))
        };
        self.boards.iter().map(board).collect()
    }
}

fn board_field(node: &str) -> String {
    format!("board[{node}].{BOARD_ADDRESS}")
}

fn view(context: &mut Context) -> Result<FormView> {
    let cib = context.session.configuration()?;
    let fencing = Fencing::of(context, &cib)?;
    let agents = resource_agent_names(&context.session.host().agents);
    let first = vec![
        Field::text("group", "Name").placeholder("shop").required().help("The name of the group."),
        Field::text("address.ip", "Address for the clients")
            .placeholder("10.0.0.100")
            .help("An unused address in the network of the nodes. It moves with the service.")
            .required(),
        Field::new("program.agent", "Program", FieldKind::Suggestions(agents))
            .placeholder("systemd:nginx")
            .help("A systemd unit or an agent. Install it on every node, but do not start it at boot.")
            .required(),
    ];
    let types = ["ext4", "xfs", "nfs"].map(str::to_owned).into();
    let storage = vec![
        Field::text("storage.device", "Device").placeholder("/dev/disk/by-id/…").help(
            "A formatted disk or an export that every node can reach. Leave these three fields \
             empty if the service has no shared data.",
        ),
        Field::text("storage.directory", "Mount point").placeholder("/srv/shop"),
        Field::new("storage.fstype", "Type of the file system", FieldKind::Suggestions(types)),
    ];
    let more = vec![
        Field::new("settings", "Settings of the program's agent", FieldKind::Lines)
            .help("Write one NAME=VALUE on each line."),
        Field::text("address.cidr_netmask", "Prefix length of the address").placeholder("24"),
        Field::text("address.nic", "Network interface"),
        Field::text("storage.options", "Mount options"),
    ];
    let mut form = FormView::new(Section::Resources, "Set up a service", "/resources", first)
        .introduction(
            "One node mounts the file system, takes the address and starts the program. If that \
             node is lost, the cluster fences it, and another node takes over.\n\
             If fencing is off, this setup switches it on.",
        )
        .group(Group::open("File system", storage))
        .group(Group::folded("More settings", more));
    form.groups.extend(fencing.iter().flat_map(Fencing::groups));
    Ok(form)
}

/// Returns the members of the group in the order of their start, each as the suffix of its id, its
/// agent and its parameters.
fn members(input: &Input) -> Result<Vec<(&'static str, String, Options)>> {
    let (values, mut all) = (&input.values, Vec::new());
    let storage = values.options("storage.");
    if !storage.is_empty() {
        for name in ["device", "directory", "fstype"] {
            values.required(&format!("storage.{name}"))?;
        }
        all.push(("fs", "ocf:heartbeat:Filesystem".to_owned(), storage));
    }
    values.required("address.ip")?;
    all.push(("ip", "ocf:heartbeat:IPaddr2".to_owned(), values.options("address.")));
    let program = values.required("program.agent")?;
    let agent = if program.contains(':') { program } else { format!("systemd:{program}") };
    all.push(("service", agent, fields::parse_others(input, "settings")?));
    Ok(all)
}

fn submit(context: &mut Context, input: &Input) -> Result<Submission> {
    let (cib, group) = (context.session.configuration()?, input.values.required("group")?);
    if pcs::ids::exists(&cib, &group) {
        return Err(Failure::field("group", format!("The name {group} is in use.")));
    }
    if pcs::ids::check(&group, "group name").is_some() {
        let message = "Use letters, digits, \"-\", \"_\" and \".\", and begin with a letter.";
        return Err(Failure::field("group", message));
    }
    let member = |(suffix, agent, parameters): (&str, String, Options)| {
        Action::from(ResourceCreate {
            resource: pcs::ids::free(&cib, &format!("{group}-{suffix}")),
            agent,
            parameters: parameters.into(),
            group: Some(group.clone()),
            ..Default::default()
        })
    };
    let mut actions: Vec<Action> = members(input)?.into_iter().map(member).collect();
    if let Some(meta) = pcs::defaults::missing_stickiness(&cib) {
        actions.push(action::ResourceMeta { resource: group.clone(), meta: meta.into() }.into());
    }
    if let Some(fencing) = Fencing::of(context, &cib)? {
        actions.extend(fencing.actions(&cib, &input.values)?);
    }
    if !context.status()?.state.snapshot.summary.fencing {
        actions.push(crate::pages::fencing::switch_action(&cib, true));
    }
    submission(&group, actions)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_management_board_becomes_a_device_for_its_own_node() {
        let fencing = Fencing {
            agent: AgentName::stonith("fence_ipmilan"),
            metadata: AgentMetadata::default(),
            boards: vec!["a".to_owned(), "b".to_owned()],
        };
        let actions = |second: &str| {
            let body = format!("fence.username=u&board[a].ip=10.0.0.1&board[b].ip={second}");
            fencing.actions(&cib::edit::empty(), &Values::parse(body.as_bytes()))
        };
        let second = &serde_json::json!(actions("10.0.0.2").unwrap())[1];
        assert_eq!(second["resource"], "fence-b");
        let expected =
            serde_json::json!({"ip": "10.0.0.2", "pcmk_host_list": "b", "username": "u"});
        assert_eq!(second["parameters"], expected);
        assert_eq!(actions("10.0.0.1").unwrap_err().fields[0].field, "board[b].ip");
    }
}
