//! Simulates `cleanup` and `refresh` on the status section of a CIB.

use cib::Element;
use model::OperationName;

/// The expected result of a cleanup or a refresh.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct Forgotten {
    /// `true` if the cluster would probe a resource again.
    pub has_probes: bool,
    /// The resources and nodes whose last operation has failed. They count as stopped, although the
    /// probe may find them running.
    pub unknown: Vec<(String, String)>,
}

fn call(entry: &Element) -> i64 {
    status::facts::call_number(entry)
}

fn is_recurring(entry: &Element) -> bool {
    entry.get("interval").is_some_and(|interval| interval != "0")
}

fn has_found_running(entry: &Element) -> bool {
    entry.get("operation") == Some("monitor") && matches!(entry.get("rc-code"), Some("0" | "8"))
}

/// Returns `true` for the entry of a failure. A probe that found the resource running is stored in
/// the same place, and is none.
fn is_failure(entry: &Element) -> bool {
    entry.id().is_some_and(|id| id.ends_with("_last_failure_0"))
        && (is_recurring(entry) || !has_found_running(entry))
}

/// Removes the last failure from a history. Returns `false` if nothing has succeeded since.
fn drop_failure(history: &mut Element) -> bool {
    let Some(failure) = history.children().find(|entry| is_failure(entry)).cloned() else {
        return true;
    };
    let has_recovered = history.children().any(|entry| match is_recurring(entry) {
        true => is_recurring(&failure) && call(entry) >= call(&failure) && has_found_running(entry),
        false => call(entry) > call(&failure),
    });
    history.retain_children(|entry| {
        let is_stale = is_recurring(entry) && call(entry) <= call(&failure);
        !is_failure(entry) && (!is_stale || has_found_running(entry))
    });
    has_recovered
}

/// Changes the status section as `cleanup` (`only_failed`) or `refresh` and their probes would.
///
/// The cluster deletes a history and then probes the resource. The probe is expected to find the
/// state that was recorded last, so the history is kept without its failures.
///
/// `resource` limits the change to one resource and its members, and `node` limits it to one node.
/// `operation` limits the fail counts that are cleared, as in the cluster.
pub fn forget(
    cib: &mut Element,
    resource: Option<&str>,
    node: Option<&str>,
    operation: Option<&OperationName>,
    only_failed: bool,
) -> Forgotten {
    let mut result = Forgotten::default();
    let primitives = resource.map(|id| pengine::history_ids(cib, id));
    let is_selected = |id: &str| {
        let base = model::base_id(id);
        primitives.as_ref().is_none_or(|all| all.iter().any(|primitive| primitive == base))
    };
    let suffix = operation.map(|operation| format!("#{operation}"));
    let Some(status) = cib.child_mut("status") else { return result };
    for state in status.children_mut() {
        if node.is_some_and(|node| state.get("uname") != Some(node)) {
            continue;
        }
        let name = state.get("uname").unwrap_or_default().to_owned();
        for set in
            state.child_mut("transient_attributes").into_iter().flat_map(Element::children_mut)
        {
            set.retain_children(|pair| {
                let name = pair.get("name").unwrap_or_default();
                let of = name
                    .strip_prefix("fail-count-")
                    .or_else(|| name.strip_prefix("last-failure-"))
                    .map(|rest| rest.split('#').next().unwrap_or(rest));
                let is_selected = of.is_some_and(is_selected);
                result.has_probes |= is_selected;
                !is_selected || suffix.as_ref().is_some_and(|suffix| !name.ends_with(suffix))
            });
        }
        let Some(resources) = state.at_mut(&["lrm", "lrm_resources"]) else { continue };
        let mut unknown = Vec::new();
        for history in resources.children_mut().filter(|one| one.id().is_some_and(is_selected)) {
            result.has_probes |= !only_failed || history.children().any(is_failure);
            if !drop_failure(history) {
                unknown.extend(history.id().map(str::to_owned));
            }
        }
        resources.retain_children(|history| !unknown.iter().any(|id| history.id() == Some(id)));
        result.unknown.extend(unknown.into_iter().map(|id| (id, name.clone())));
    }
    result
}

#[cfg(test)]
mod tests {
    use super::forget;

    /// Returns the IDs that are left in the status section, and whether anything is probed. Each
    /// operation of `A` is its ID, name, interval, call and exit code.
    fn left(
        operations: &[(&str, &str, u8, u8, u8)],
        only: Option<&str>,
        only_failed: bool,
    ) -> (String, bool) {
        let entries = operations.iter().map(|(id, name, interval, call, code)| {
            format!("<lrm_rsc_op id='{id}' operation='{name}' interval='{interval}' call-id='{call}' rc-code='{code}'/>")
        });
        let mut cib = cib::parse(&format!(
            r#"<cib><configuration><resources><primitive id="A"/><primitive id="B"/></resources></configuration>
            <status><node_state uname="n1"><transient_attributes><instance_attributes>
            <nvpair id="f" name="fail-count-A#start_0" value="1"/><nvpair id="s" name="shutdown" value="0"/></instance_attributes></transient_attributes>
            <lrm><lrm_resources><lrm_resource id="A">{}</lrm_resource><lrm_resource id="B"/></lrm_resources></lrm></node_state></status></cib>"#,
            entries.collect::<Vec<_>>().concat()
        ))
        .unwrap();
        let has_probes = forget(&mut cib, only, None, None, only_failed).has_probes;
        let all = cib.child("status").into_iter().flat_map(cib::Element::descendants);
        (all.filter_map(cib::Element::id).collect::<Vec<_>>().join(" "), has_probes)
    }

    #[test]
    fn the_cleanup_of_one_operation_keeps_the_other_fail_counts() {
        let mut cib = cib::parse(
            "<cib><status><node_state><transient_attributes><instance_attributes>\
             <nvpair id='s' name='fail-count-A#start_0'/><nvpair id='m' name='fail-count-A#monitor_10'/>\
             </instance_attributes></transient_attributes></node_state></status></cib>",
        )
        .unwrap();
        forget(&mut cib, None, None, Some(&model::OperationName::new("monitor", 10)), true);
        assert_eq!(Vec::from_iter(cib.descendants().filter_map(cib::Element::id)), ["s"]);
    }

    const FAILURE: (&str, &str, u8, u8, u8) = ("A_last_failure_0", "monitor", 10, 5, 7);

    #[test]
    fn a_resource_that_has_recovered_keeps_its_state() {
        let restarted = [FAILURE, ("last", "start", 0, 7, 0)];
        assert_eq!(left(&restarted, None, true), ("s A last B".to_owned(), true));
        let ignored = [FAILURE, ("last", "start", 0, 4, 0), ("monitor", "monitor", 10, 5, 0)];
        assert_eq!(left(&ignored, None, false).0, "s A last monitor B");
    }

    #[test]
    fn a_resource_whose_last_operation_has_failed_is_forgotten() {
        assert_eq!(left(&[FAILURE, ("last", "start", 0, 4, 0)], None, true).0, "s B");
    }

    #[test]
    fn only_a_refresh_probes_a_resource_without_failures() {
        assert_eq!(left(&[], Some("B"), true), ("f s A B".to_owned(), false));
        assert_eq!(left(&[], Some("B"), false), ("f s A B".to_owned(), true));
    }
}
