//! Tests that new attributes are written in the same order as by pcs: either as typed or sorted by
//! name.

use crate::home::TestDir;

/// Returns the names of the `nvpair` elements in a set, in document order.
fn names(home: &TestDir, set: &str) -> Vec<String> {
    let document = cib::parse(&home.document()).expect("a document");
    let set = document.find_id(set).expect("a set");
    let pairs = set.children_named("nvpair");
    pairs.filter_map(|pair| pair.get("name")).map(str::to_owned).collect()
}

#[test]
fn new_attributes_stand_as_typed_or_sorted() {
    let cases = [
        ("resource create X ocf:test:Address nic=a ip=10.0.0.9", "X-instance_attributes", "ip nic"),
        ("resource update B nic=a depth=1 --force", "B-instance_attributes", "ip nic depth"),
        (
            "resource update B meta priority=1 is-managed=0",
            "B-meta_attributes",
            "priority is-managed",
        ),
        ("resource meta B priority=1 is-managed=0", "B-meta_attributes", "priority is-managed"),
        (
            "resource clone B meta priority=1 is-managed=0",
            "B-clone-meta_attributes",
            "is-managed priority",
        ),
        (
            "resource update C-clone priority=1 is-managed=0",
            "C-clone-meta_attributes",
            "is-managed priority",
        ),
        (
            "resource meta C-clone priority=1 is-managed=0",
            "C-clone-meta_attributes",
            "priority is-managed",
        ),
        ("resource utilization B ram=1 cpu=1", "B-utilization", "cpu ram"),
        ("node utilization ser1 ram=1 cpu=1", "nodes-1-utilization", "cpu ram"),
        ("node attribute ser1 rack=1 desk=1", "nodes-1", "rack desk"),
        (
            "resource defaults update priority=1 is-managed=0",
            "rsc_defaults-meta_attributes",
            "priority is-managed",
        ),
        ("resource op defaults set create id=D meta timeout=1 enabled=0", "D", "timeout enabled"),
        ("alert create path=/x id=L options b=1 a=1", "L-instance_attributes", "a b"),
    ];
    for (command, set, expected) in cases {
        let home = TestDir::new();
        home.assert_silent(&[
            "resource create B ocf:test:Address ip=10.0.0.2",
            "resource create C ocf:test:Address ip=10.0.0.3",
            "resource clone C",
        ]);
        home.pcs(command);
        assert_eq!(names(&home, set).join(" "), expected, "{command}");
    }
}
