//! Finds the nodes that no fence device can fence, for `pcs cluster doctor`.

use std::collections::BTreeMap;

use cib::Element;
use exec::secrets::Secrets;
use pengine::FenceDevice;
use stonithd::core::topology;
use stonithd::coverage;

/// The results of checking whether a device can fence a node, by device ID and then in node order.
type Checks = BTreeMap<String, Vec<Result<bool, String>>>;

/// A node that no fence device can fence.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Uncovered {
    pub(super) node: String,
    /// The reason why each device that is configured for this node cannot fence it.
    pub(super) obstacles: Vec<String>,
}

/// Queries all devices concurrently from this host and returns the nodes that cannot be fenced.
pub(super) async fn uncovered(
    document: &Element,
    devices: &[FenceDevice],
    (local_node, nodes): (&str, &[String]),
    secrets: &Secrets,
) -> Vec<Uncovered> {
    let mut tasks = tokio::task::JoinSet::new();
    for device in devices {
        let (device, nodes, secrets) =
            (device.on(local_node).into_owned(), nodes.to_vec(), secrets.clone());
        let is_usable_here = !device.forbidden_on.contains(local_node);
        tasks.spawn(async move {
            let mut results = coverage::can_fence(&device, &nodes, &secrets).await;
            if !is_usable_here {
                // The device may be unreachable from this host by design, so a failure here proves
                // nothing.
                results = results.into_iter().map(|result| result.or(Ok(true))).collect();
            }
            (device.id, results)
        });
    }
    judge(document, devices, nodes, &tasks.join_all().await.into_iter().collect())
}

fn judge(
    document: &Element,
    devices: &[FenceDevice],
    nodes: &[String],
    checks: &Checks,
) -> Vec<Uncovered> {
    let mut uncovered = Vec::new();
    for (index, node) in nodes.iter().enumerate() {
        let levels = topology::levels_for(document, node);
        // `Err(None)` means that the device is not configured for this node.
        let check = |id: &String| {
            let Some(device) = devices.iter().find(|device| device.id == *id) else {
                return Err(Some(format!("{id} is in a level, but is disabled or does not exist")));
            };
            let has_user =
                nodes.iter().any(|other| other != node && !device.forbidden_on.contains(other));
            match checks.get(id).and_then(|results| results.get(index)) {
                Some(Ok(true)) if has_user => Ok(()),
                Some(Ok(true)) => Err(Some(format!("constraints forbid {id} on all other nodes"))),
                Some(Err(why)) => Err(Some(format!("{id}: {why}"))),
                Some(Ok(false)) | None => Err(levels
                    .is_some()
                    .then(|| format!("{id} is in a level, but is not for {node}"))),
            }
        };
        let each_alone = || devices.iter().map(|device| vec![device.id.clone()]).collect();
        let results: Vec<Result<(), Option<String>>> = levels
            .clone()
            .unwrap_or_else(each_alone)
            .iter()
            .map(|level| level.iter().try_for_each(check))
            .collect();
        if !results.iter().any(Result::is_ok) {
            let obstacles =
                results.into_iter().filter_map(|result| result.err().flatten()).collect();
            uncovered.push(Uncovered { node: node.clone(), obstacles });
        }
    }
    uncovered
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Returns the coverage problems of nodes `n1` and `n2` with devices `a` and `b`.
    fn judged(
        levels: &str,
        forbidden_on: &str,
        checks: [[Result<bool, &str>; 2]; 2],
    ) -> Vec<String> {
        let text = format!(
            "<cib><configuration><fencing-topology>{levels}</fencing-topology></configuration></cib>"
        );
        let device = |id: &str| FenceDevice {
            id: id.to_owned(),
            forbidden_on: [forbidden_on.to_owned()].into(),
            ..FenceDevice::default()
        };
        let checks = checks.map(|results| results.map(|one| one.map_err(str::to_owned)).to_vec());
        let checks = ["a", "b"].map(str::to_owned).into_iter().zip(checks).collect();
        let nodes = ["n1", "n2"].map(str::to_owned);
        let found =
            judge(&cib::parse(&text).unwrap(), &[device("a"), device("b")], &nodes, &checks);
        found.iter().map(|one| format!("{}: {}", one.node, one.obstacles.join("; "))).collect()
    }

    #[test]
    fn a_node_needs_one_device_that_another_node_may_use() {
        let (yes, no) = (Ok(true), Ok(false));
        assert_eq!(judged("", "", [[yes, no], [no, yes]]), [""; 0]);
        assert_eq!(judged("", "", [[yes, no], [no, no]]), ["n2: "]);
        assert_eq!(judged("", "", [[yes, no], [no, Err("denied")]]), ["n2: b: denied"]);
        let forbidden = "n2: constraints forbid b on all other nodes";
        assert_eq!(judged("", "n1", [[yes, no], [no, yes]]), [forbidden]);
    }

    #[test]
    fn a_node_with_levels_needs_all_devices_of_one_level() {
        let (yes, no) = (Ok(true), Ok(false));
        let level = "<fencing-level id='l' target='n2' index='1' devices='a,b'/>";
        assert_eq!(judged(level, "", [[yes, yes], [no, yes]]), [""; 0]);
        let missing = "n2: a is in a level, but is not for n2";
        assert_eq!(judged(level, "", [[yes, no], [no, yes]]), [missing]);
    }
}
