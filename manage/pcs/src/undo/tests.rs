//! Tests the reversal on small configurations. `tests/cli/undo.rs` tests it on random actions.

use super::*;

/// Builds a CIB. In `resources`, `a` is a primitive, `g(a b)` a group, and `a:x=1:y=2` has options.
fn cib(resources: &str, rest: &str) -> Element {
    let word = |word: &str| match (word, word.strip_suffix('(')) {
        (")", _) => "</group>".to_owned(),
        (_, Some(group)) => format!("<group id='{group}'>"),
        _ => {
            let (id, options) = word.split_once(':').unwrap_or((word, ""));
            let pairs = options.split(':').filter_map(|pair| pair.split_once('='));
            let pairs =
                pairs.map(|(k, v)| format!("<nvpair id='{id}-{k}' name='{k}' value='{v}'/>"));
            let set = match word.contains(':') {
                true => format!(
                    "<meta_attributes id='{id}-m'>{}</meta_attributes>",
                    String::from_iter(pairs)
                ),
                false => String::new(),
            };
            format!("<primitive id='{id}' class='lsb' type='t'>{set}</primitive>")
        }
    };
    let spaced = resources.replace('(', "( ").replace(')', " )");
    let resources: String = spaced.split_whitespace().map(word).collect();
    let rest = if rest.contains("<constraints") {
        rest.to_owned()
    } else {
        format!("<constraints/>{rest}")
    };
    cib::parse(&format!(
        "<cib validate-with='pacemaker-3.9' admin_epoch='0' epoch='1' num_updates='0'><configuration>\
         <crm_config/><nodes/><resources>{resources}</resources>{rest}</configuration></cib>"
    ))
    .unwrap()
}

#[test]
fn later_changes_are_kept() {
    for (before, after, now, expected) in [
        ("a", "a b", "a b c", "a c"),
        ("a b c", "a c", "a c d", "a b c d"),
        ("a", "a:x=1", "a:x=1:y=2", "a:y=2"),
        ("a:x=1", "a:", "a", "a:x=1"),
        ("a:x=1:y=1", "a:x=2:y=1", "a:x=2:y=3", "a:x=1:y=3"),
        ("a", "a b", "a b:", "a"),
        ("a b", "g(a b)", "g(a b:x=1)", "a b:x=1"),
        ("g(a b)", "a b", "a:x=1 b c", "g(a:x=1 b) c"),
        ("g(a b)", "g(b a)", "g(b a c)", "g(a b c)"),
        ("g(a b c)", "g(a c)", "g(d a c)", "g(d a b c)"),
        ("g(a b) c", "g(a b c)", "g(b a c)", "g(b a) c"),
        ("a:x=1", "a:x=2", "a:x=1 b", "a:x=1 b"),
    ] {
        let [old, new, present, expected] = [before, after, now, expected].map(|one| cib(one, ""));
        let result = reverse(&old, &new, &present).map(|cib| cib.to_xml());
        assert_eq!(result, Ok(expected.to_xml()), "{before} / {after} / {now}");
    }
}

#[test]
fn a_later_change_of_the_same_thing_is_a_conflict() {
    for (before, after, now, name) in [
        ("a:x=1", "a:x=2", "a:x=3", "x of a"),
        ("a", "a b", "a b:x=1", "x of b"),
        ("a", "a b", "g(a b)", "b"),
        ("a b:x=1", "a b:x=2", "a", "x of b"),
        ("a b:x=1", "a", "a b:y=1", "b"),
        ("a", "g(a)", "g(a b)", "b"),
        ("g(a b c)", "g(b a c)", "g(c b a)", "the order in g"),
        ("g(a b)", "g(b a)", "g(b c a)", "the order in g"),
    ] {
        let result = reverse(&cib(before, ""), &cib(after, ""), &cib(now, ""));
        assert_eq!(result, Err(Conflict::Changed(vec![name.to_owned()])), "{after} / {now}");
    }
}

#[test]
fn changes_overlap_if_they_touch_the_same_setting_or_replace_its_owner() {
    for (before, after, later, names) in [
        ("a", "a:x=1", "a:", "x of a"),
        ("a", "a:x=1", "a:x=2", "x of a"),
        ("a:x=1", "a:x=2", "a:x=1", "x of a"),
        ("a", "a b:x=1", "a", "b"),
        ("a b:x=1", "a b:", "a", "x of b"),
        ("g(a b)", "g(b a)", "g(a b)", "g"),
        ("a b", "g(a b)", "a b", "g"),
        ("a", "a:x=1", "a:x=1:y=2", ""),
        ("a", "a b", "a b:x=1", ""),
        ("g(a b)", "g(a:x=1 b)", "a:x=1 b", ""),
        ("g(a b)", "g(b a)", "g(b a c)", ""),
    ] {
        let [old, new, last] = [before, after, later].map(|one| cib(one, ""));
        let overlap = Footprint::of(&old, &new).overlap(&Footprint::of(&new, &last));
        assert_eq!(overlap.join(", "), names, "{before} / {after} / {later}");
    }
}

#[test]
fn a_reference_to_a_deleted_resource_is_a_conflict() {
    for reference in [
        "<constraints><rsc_order id='o' first='a' then='b'/></constraints>",
        "<constraints><rsc_order id='o'><resource_set id='s'><resource_ref id='b'/></resource_set></rsc_order></constraints>",
        "<tags><tag id='t'><obj_ref id='b'/></tag></tags>",
        "<fencing-topology><fencing-level id='l' index='1' target='n' devices='a,b'/></fencing-topology>",
    ] {
        let added_later = reverse(&cib("a", ""), &cib("a b", ""), &cib("a b", reference));
        assert!(matches!(added_later, Err(Conflict::Invalid(_))), "{reference}: {added_later:?}");
        let restored = reverse(&cib("a b", reference), &cib("a b", ""), &cib("a", ""));
        assert!(matches!(restored, Err(Conflict::Invalid(_))), "{reference}: {restored:?}");
    }
    let emptied = reverse(&cib("g(a) b", ""), &cib("g(a b)", ""), &cib("g(b)", ""));
    assert!(matches!(emptied, Err(Conflict::Invalid(_))), "{emptied:?}");
}

#[test]
fn comments_and_the_members_of_a_set_return_to_their_places() {
    let set = |members: &str| {
        let member = |id| {
            if id == '!' {
                "<!-- note -->".to_owned()
            } else {
                format!("<resource_ref id='{id}'/>")
            }
        };
        let members: String = members.chars().map(member).collect();
        cib(
            "a b c d",
            &format!(
                "<constraints><rsc_order id='o'><resource_set id='s'>{members}</resource_set></rsc_order></constraints>"
            ),
        )
    };
    assert_eq!(reverse(&set("a!bc"), &set("ca"), &set("cad")), Ok(set("a!bcd")));
}

#[test]
fn only_resources_that_vanish_entirely_count_as_deleted() {
    let now = cib("g(a b) h(c d) i(e)", "");
    let deleted = deleted_resources(&now, &cib("a e", ""));
    let ids = BTreeSet::from_iter(deleted.into_iter().filter_map(Element::id));
    assert_eq!(ids, BTreeSet::from(["b", "h"]));
}

#[test]
fn properties_of_the_cluster_stay_and_nodes_are_external() {
    let with = |section: &str, xml: &str| {
        let mut document = cib("a", "");
        document.at_mut(&["configuration", section]).unwrap().push(cib::parse(xml).unwrap());
        document
    };
    let version = |value: &str| {
        with(
            "crm_config",
            &format!(
                "<cluster_property_set id='s'><nvpair id='v' name='dc-version' value='{value}'/></cluster_property_set>"
            ),
        )
    };
    assert_eq!(reverse(&version("1"), &version("2"), &version("2")), Ok(version("2")));
    let plain = cib("a", "");
    let member = with("nodes", "<node id='1' uname='n'/>");
    assert_eq!(external(&member, &plain), Some(External::Node("n".to_owned())));
    let remote =
        with("resources", "<primitive id='r' class='ocf' provider='pacemaker' type='remote'/>");
    assert_eq!(external(&plain, &remote), Some(External::RemoteNode("r".to_owned())));
    assert_eq!(external(&plain, &with("nodes", "<node id='r' uname='r' type='remote'/>")), None);
}
