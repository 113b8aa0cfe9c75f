//! Predicts how a lost node would be fenced, by running the device selection of a real fencing.

use std::collections::BTreeSet;
use std::sync::Arc;

use cib::Element;
use model::{BootId, Incarnation, Member, Monotonic, NodeId, View, WallTime};
use pengine::FenceDevice;

use super::offer_table::OfferTable;
use super::selection::{Choice, Selection};
use crate::core::cluster::Cluster;
use crate::core::context::Context;
use crate::core::offers::{Offer, Offers};
use crate::core::request::{Action, Request, Target};
use crate::core::self_fencing::{self, Verdict, WatchdogGuarantee};

/// The node ID that a forecast gives to the node that is assumed lost. The remaining nodes are
/// numbered from 1.
const TARGET: NodeId = NodeId(0);

const BOOT: BootId = BootId(1);

/// The means by which a lost node would be fenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Method {
    /// These devices are tried first, and together fence the node.
    Devices(Vec<String>),
    /// No device can fence the node, but its watchdog resets it.
    Watchdog,
    /// The fencing would fail with this reason.
    Impossible(String),
}

/// The scenario of a forecast: which node is lost, and which nodes remain.
#[derive(Clone, Copy, Debug)]
pub struct Loss<'a> {
    pub target: &'a str,
    /// The remaining nodes. If the list includes `target`, that entry is ignored, because a lost
    /// node cannot run an agent.
    pub members: &'a [String],
    /// `true` if the remaining nodes have quorum.
    pub has_quorum: bool,
    /// `true` if the target has guaranteed that its watchdog resets it.
    pub has_watchdog: bool,
}

/// Predicts fencings under one configuration.
#[derive(Clone, Debug)]
pub struct Forecaster {
    context: Context,
}

impl Forecaster {
    pub fn new(config: &Element, now: WallTime) -> Self {
        let mut context = Context::new(TARGET);
        context.now.wall = now;
        context.catalog.configure(now, Arc::new(config.clone()));
        context.self_fencing.configure(context.catalog.property(self_fencing::PROPERTY));
        Self { context }
    }

    /// Returns the enabled devices that run an agent, sorted by descending priority.
    pub fn devices(&self) -> &[FenceDevice] {
        self.context.catalog.devices()
    }

    /// Returns the devices of each fencing topology level for a node, or `None` if the node has no
    /// levels.
    pub fn levels_for(&self, node: &str) -> Option<Vec<Vec<String>>> {
        self.context.catalog.levels_for(node)
    }

    /// Predicts the fencing after a loss.
    ///
    /// `check` receives a member and a device that it may use, with the parameters for that member.
    /// It returns whether the device can act on the target, or the text of the agent's error.
    pub fn forecast(
        &self,
        loss: Loss<'_>,
        check: impl Fn(&str, &FenceDevice) -> Result<bool, String>,
    ) -> Method {
        let mut context = self.context.clone();
        let view = remaining_view(loss);
        let mut offers = OfferTable::new(Monotonic(0));
        for member in view.members.values() {
            context.cluster = Cluster::new(member.id);
            context.cluster.set_view(view.clone());
            let check = |device: &FenceDevice| check(member.name.as_str(), device);
            offers.assume(member.id, offers_of(&context, check));
        }
        let request = Request {
            target: Target { name: loss.target.to_owned(), node: Some(TARGET), boot: Some(BOOT) },
            action: Action::Reboot,
            client: String::new(),
            user: None,
            reason: String::new(),
            by_cluster: true,
            delay_ms: None,
            timeout_ms: context.catalog.timeout_ms(),
            tolerance_ms: 0,
        };
        let mut selection = Selection::default();
        if let Choice::Devices(devices) = selection.next(&context, &request, &offers) {
            return Method::Devices(devices);
        }
        let guarantee = WatchdogGuarantee {
            node: TARGET,
            boot: BOOT,
            life: Incarnation::default(),
            watchdog_ms: 0,
            ends_after_ms: 0,
        };
        let guarantees = Vec::from_iter(loss.has_watchdog.then_some(guarantee));
        context.self_fencing.set_logged_guarantees(guarantees);
        context.self_fencing.view_changed(Monotonic(0), &View::default(), &view);
        match context.watchdog_verdict(&request.target) {
            Verdict::Wait | Verdict::Off(_) | Verdict::Empty(_) => Method::Watchdog,
            Verdict::Unknown(remark) => {
                let reason = selection.explain(&context, &request, &offers);
                let remark = loss.has_watchdog.then_some(remark);
                Method::Impossible(
                    [reason].into_iter().chain(remark).collect::<Vec<_>>().join("; "),
                )
            }
        }
    }
}

fn remaining_view(loss: Loss<'_>) -> View {
    let names: BTreeSet<&String> =
        loss.members.iter().filter(|name| *name != loss.target).collect();
    let member = |(id, name): (u32, &String)| {
        let (id, name) = (NodeId(id), name.clone().into());
        (id, Member { id, name, boot: BOOT, incarnation: Incarnation::default() })
    };
    View { number: 0, members: (1..).zip(names).map(member).collect(), quorate: loss.has_quorum }
}

/// Returns the fence devices that the local node of `context` would report as able to fence the
/// target, and the errors from `check`.
fn offers_of(context: &Context, check: impl Fn(&FenceDevice) -> Result<bool, String>) -> Offers {
    let mut offers = Offers::default();
    for device in context.usable_devices() {
        match check(&device) {
            Ok(true) => {
                offers.devices.push(Offer { device: device.id.clone(), ..Offer::default() })
            }
            Ok(false) => {}
            Err(error) => drop(offers.failures.insert(device.id.clone(), error)),
        }
    }
    offers
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::core::device;
    use crate::core::testing::config;

    /// Predicts the fencing of `n3` while `n1` and `n2` remain.
    fn forecast(config: &Element, has_watchdog: bool, has_quorum: bool) -> Method {
        let members = ["n1", "n2", "n3"].map(str::to_owned);
        let loss = Loss { target: "n3", members: &members, has_quorum, has_watchdog };
        Forecaster::new(config, WallTime(0)).forecast(loss, |_, device| {
            device::configured_coverage(device, "n3").ok_or_else(|| "denied".to_owned())
        })
    }

    fn reason(method: Method) -> String {
        let Method::Impossible(reason) = method else { panic!("{method:?}") };
        reason
    }

    #[test]
    fn host_lists_maps_and_levels_select_the_devices() {
        let devices = [("a", "pcmk_host_list=n1"), ("b", "pcmk_host_map=n3:7"), ("c", "")];
        let level = |index: u32, devices: &str| {
            format!(
                "<fencing-level id='l{index}' target='n3' index='{index}' devices='{devices}'/>"
            )
        };
        let with = |levels: &str| {
            let topology = format!("<fencing-topology>{levels}</fencing-topology>");
            forecast(&config(&devices, &topology), false, true)
        };
        let by_b = Method::Devices(vec!["b".to_owned()]);
        assert_eq!(with(""), by_b);
        assert_eq!(with(&(level(1, "a,b") + &level(2, "b"))), by_b);
        assert_eq!(
            reason(with(&level(1, "a,b"))),
            "level 1 needs a, which no member can use on n3"
        );
        let failed = "fence device c failed, tried from n1 and n2: denied";
        assert!(reason(with(&level(1, "c"))).ends_with(failed));
    }

    #[test]
    fn a_device_that_only_the_target_may_run_cannot_fence_it() {
        let mut config = Element::clone(&config(&[("f", "pcmk_host_list=n3")], ""));
        for node in ["n1", "n2"] {
            let ban = Element::new("rsc_location").with("id", node.to_uppercase()).with("rsc", "f");
            let constraints = config.at_mut(&["configuration", "constraints"]).unwrap();
            constraints.push(ban.with("node", node).with("score", "-INFINITY"));
        }
        let expected = "location constraints forbid f on n1 and n2";
        assert_eq!(reason(forecast(&config, false, true)), expected);
    }

    #[test]
    fn a_watchdog_fences_only_if_the_rest_has_quorum() {
        let config = config(&[("f", "pcmk_host_list=n1")], "");
        assert_eq!(forecast(&config, true, true), Method::Watchdog);
        assert!(reason(forecast(&config, true, false)).contains("no quorum"));
        assert!(reason(forecast(&config, false, true)).starts_with("no device can fence n3"));
    }
}
