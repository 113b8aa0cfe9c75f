//! Tests how tickets are described.

use model::WallTime;

use super::*;
use crate::indexed_cib::IndexedCib;
use crate::problem::ProblemKind;
use crate::root_cause::RootCause;
use crate::seen::ClusterSnapshot;
use crate::verdict::{StateSource, Verdicts};

const HERE: &str = r#"owner="909063265""#;
const THERE: &str = r#"owner="791045595""#;

fn document(attributes: &str) -> Element {
    cib::parse(&format!(
        r#"<cib have-quorum="1"><configuration><crm_config><cluster_property_set id="p">
        <nvpair id="p1" name="stonith-enabled" value="false"/></cluster_property_set></crm_config>
        <nodes><node id="1" uname="n1"/></nodes><resources>
        <primitive id="ip" class="ocf" provider="heartbeat" type="IPaddr2"><instance_attributes id="i">
        <nvpair id="i1" name="ip" value="10.9.0.1"/></instance_attributes></primitive>
        <primitive id="db" class="ocf" provider="heartbeat" type="Dummy"/>
        <primitive id="web" class="ocf" provider="heartbeat" type="Dummy"/></resources>
        <constraints><rsc_ticket id="t" ticket="T" rsc="db"/>
        <rsc_colocation id="c" rsc="web" with-rsc="db" score="INFINITY"/></constraints></configuration><status>
        <node_state id="1" uname="n1" in_ccm="true" crmd="online" join="member" expected="member"/>
        <tickets><ticket_state id="T" {attributes}/></tickets></status></cib>"#
    ))
    .unwrap()
}

/// Reads the state at the time 1000.
fn snapshot(attributes: &str) -> ClusterSnapshot {
    let now = WallTime::from_secs(1000);
    ClusterSnapshot::of(&document(attributes), now, &pengine::Options::default())
}

fn ticket(attributes: &str) -> Ticket {
    snapshot(attributes).tickets.remove(0)
}

#[test]
fn site_ids_are_those_that_booth_reports() {
    let ids = ["10.9.0.1", "10.9.0.2", "fd00::1"].map(|text| site_id(text.parse().unwrap()));
    assert_eq!(ids, [909_063_265, 791_045_595, 292_382_583]);
}

#[test]
fn a_ticket_shows_its_holder_and_its_remaining_time() {
    use TicketState::{Elsewhere, Expired, Granted, Revoked};
    let nobody = "no site is known to hold it";
    for (granted, owner, expires, state, summary) in [
        (true, r#"valid-until="1070""#, 1070, Granted, "held by this site, expires in 1m10s"),
        (false, THERE, 1005, Elsewhere, "held by another site, expires in 5s"),
        (false, HERE, 990, Expired, "expired 10s ago, last held by this site (10.9.0.1)"),
        (false, THERE, 990, Expired, "expired 10s ago, last held by another site"),
        (false, HERE, 1005, Revoked, nobody),
        (false, r#"owner="-1""#, 990, Revoked, nobody),
        (false, r#"owner="0""#, 990, Revoked, nobody),
        (true, HERE, 990, Granted, "held by this site (10.9.0.1), does not expire"),
    ] {
        let ticket = ticket(&format!(r#"granted="{granted}" {owner} expires="{expires}""#));
        assert_eq!((ticket.state, ticket.summary().as_str()), (state, summary));
        let kind = ticket.problem().map(|problem| problem.kind);
        assert_eq!(kind, (state == Expired).then_some(ProblemKind::TicketExpired));
    }
    assert_eq!(
        ticket(r#"granted="true" expires="x""#).summary(),
        "held by this site, does not expire"
    );
}

#[test]
fn the_times_of_the_cluster_count_more_than_those_of_booth() {
    let granted = ticket(r#"granted="true" expires="5000" valid-until="1009""#);
    assert_eq!(granted.remaining_seconds, Some(9));
    let ended = ticket(r#"granted="false" expires="5000" expired="true""#);
    assert_eq!((ended.state, ended.remaining_seconds), (TicketState::Expired, Some(0)));
}

#[test]
fn a_manual_ticket_does_not_expire() {
    let mut ticket = ticket(&format!(r#"granted="false" {THERE} expires="990""#));
    ticket.set_manual();
    assert_eq!(ticket.summary(), "held by another site, does not expire");
    assert_eq!(ticket.problem(), None);
}

#[test]
fn a_manual_ticket_without_an_owner_may_be_held_elsewhere() {
    let mut ticket = ticket(r#"granted="false" booth-cfg-name="booth""#);
    ticket.set_manual();
    let expected = "a manual ticket; 'pcs booth status' shows whether another site holds it";
    assert_eq!(ticket.summary(), expected);
    assert!(ticket.remedies()[0].to_string().contains("shows that no site holds the ticket"));
}

#[test]
fn resources_that_wait_for_a_ticket_are_marked() {
    let marks = |attributes| -> Vec<bool> {
        let resources = snapshot(attributes).status.resources;
        resources.iter().map(|one| one.missing_ticket.is_some()).collect()
    };
    assert_eq!(marks(r#"granted="false""#), [false, true, true]);
    assert_eq!(marks(r#"granted="true" standby="true""#), [false, true, true]);
    assert_eq!(marks(r#"granted="true""#), [false; 3]);
}

#[test]
fn a_verdict_names_the_ticket_and_the_remedy() {
    let judge = |id: &str, attributes: &str| {
        let document = document(attributes);
        let explained =
            pengine::explain::explain(&document, WallTime(0), &pengine::Options::default());
        let cib = IndexedCib::new(&document).with_tickets(snapshot(attributes).tickets);
        let verdict =
            Verdicts::new(&explained, &cib, StateSource::Now).of(explained.of(id).remove(0));
        format!("{}: {}", verdict.text, verdict.first_remedy().unwrap())
    };
    assert_eq!(
        judge("db", r#"granted="true" standby="true""#),
        "db is stopped: its ticket T is in standby: pcs booth ticket unstandby T"
    );
    assert_eq!(
        judge("db", r#"granted="false" owner="-1" booth-cfg-name="geo""#),
        "db is stopped: its ticket T is not granted to this site: pcs booth ticket grant T --name=geo"
    );
    let expired = judge("db", &format!(r#"granted="false" {HERE} expires="990""#));
    assert!(
        expired.contains("T expired 10s ago") && expired.ends_with("booth status"),
        "{expired}"
    );
    let passive = judge("web", &format!(r#"granted="false" {THERE} expires="1005""#));
    let expected = "needs db (by colocation constraint c). db is stopped: another site holds its \
                    ticket T: This is normal";
    assert!(passive.contains(expected), "{passive}");
}

const DB_STARTED: &str = r#"<lrm id="1"><lrm_resources><lrm_resource id="db" class="ocf" provider="heartbeat" type="Dummy">
    <lrm_rsc_op id="db_last_0" operation="start" call-id="1" rc-code="0" op-status="0" interval="0"
    transition-key="1:1:0:x"/></lrm_resource></lrm_resources></lrm>"#;

#[test]
fn a_frozen_resource_is_explained_by_its_ticket() {
    for (state, remedy) in [(r#"owner="-1""#, "ticket grant T"), (THERE, "loss-policy=stop")] {
        let mut document = document(&format!(r#"granted="false" {state}"#));
        let constraint = document.at_mut(&["configuration", "constraints", "rsc_ticket"]).unwrap();
        constraint.set("loss-policy", "freeze");
        document.at_mut(&["status", "node_state"]).unwrap().push(cib::parse(DB_STARTED).unwrap());
        let explained =
            pengine::explain::explain(&document, WallTime(0), &pengine::Options::default());
        let cib = IndexedCib::new(&document).with_tickets(of_document(&document));
        let verdict =
            Verdicts::new(&explained, &cib, StateSource::Now).of(explained.of("db").remove(0));
        assert!(matches!(verdict.cause, RootCause::Ticket { .. }), "{verdict:?}");
        assert!(verdict.text.contains("loss-policy=freeze leaves it running"), "{verdict:?}");
        assert!(verdict.first_remedy().unwrap().contains(remedy), "{verdict:?}");
    }
}

#[test]
fn a_resource_that_is_active_without_its_ticket_is_a_problem() {
    for (state, is_problem) in [
        (r#"granted="true""#, false),
        (r#"granted="false""#, true),
        (r#"granted="true" standby="true""#, true),
    ] {
        let mut document = document(state);
        let node = document.at_mut(&["status", "node_state"]).unwrap();
        node.push(cib::parse(DB_STARTED).unwrap());
        let seen = ClusterSnapshot::of(&document, WallTime::from_secs(1000), &Default::default());
        let kind = seen.tickets[0].problem().map(|problem| problem.kind);
        assert_eq!(kind, is_problem.then_some(ProblemKind::ActiveWithoutTicket), "{state}");
    }
}

#[test]
fn a_resource_on_an_unclean_node_is_still_active_without_its_ticket() {
    let mut document = document(r#"granted="false""#);
    document.at_mut(&["status", "node_state"]).unwrap().push(cib::parse(DB_STARTED).unwrap());
    let mut status = pengine::status::read(&document, WallTime(0), &pengine::Options::default());
    status.resources.iter_mut().for_each(|resource| resource.unclean = true);
    let tickets = read(&document, &status, Time::from_unix_secs(1000));
    let kind = tickets[0].problem().map(|problem| problem.kind);
    assert_eq!(kind, Some(ProblemKind::ActiveWithoutTicket));
}

#[test]
fn a_grant_that_a_move_has_saved_is_not_revoked_until_it_has_a_state() {
    let grant = model::ticket::TicketEdit::setting("T", &[("granted", "true")]);
    let saved = cib::move_over::encode(&[], &[grant]);
    let pair = |name, value| {
        Element::new("nvpair").with("id", name).with("name", name).with("value", value)
    };
    let pairs = [pair("maintenance-mode", "true"), pair(cib::move_over::SAVED, saved.as_str())];
    let pairs: String = pairs.iter().map(Element::to_xml_compact).collect();
    let end = "</cluster_property_set>";
    let text = document("granted='false'").to_xml_compact().replace(end, &format!("{pairs}{end}"));
    let read = |text: &str| of_document(&cib::parse(text).unwrap()).remove(0);
    assert_eq!(read(&text).word(), "revoked");
    let waiting = read(&text.replace("<ticket_state id=\"T\" granted=\"false\"/>", ""));
    assert_eq!((waiting.state, waiting.word()), (TicketState::Saved, "saved"));
    assert!(waiting.obstacle().ends_with("not restored yet"), "{}", waiting.obstacle());
}
