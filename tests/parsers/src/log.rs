//! Fuzz targets for the Raft log on disk (frames, records, entries and snapshots) and for the
//! journal of cluster events.

use crmd::core::entry::{Entry, NodeRecord, RecordState};
use crmd::core::ticket_entry::{LeaseEnd, LeaseId, TicketEntry};
use membership::raft::durable;
use membership::raft::log_store::{frame, replay};
use membership::raft::record::Record;
use model::ticket::TicketEdit;
use model::{BootId, NodeId, WallTime};
use node::core::store::{self, Store};
use prost::Message as _;
use status::events::Event;

use crate::replication::recorded_batches;
use crate::{Parser, SEPARATOR, Target, is_json_of, split, texts, xml};

/// The fuzz target for the files of the replicated log.
pub const LOG: Target = Target {
    name: "log",
    parsers: &[
        Parser { name: "frames", run: read_file, seeds: files },
        Parser { name: "records", run: read_records, seeds: records },
        Parser { name: "entry", run: apply_entry, seeds: entries },
        Parser { name: "snapshot", run: restore, seeds: snapshots },
        Parser { name: "journal-line", run: read_event, seeds: || texts(EVENTS) },
    ],
};

const EVENTS: &[&str] = &[
    r#"{"kind":"lost","node":"n2","orderly":true,"by":1,"number":5,"time":1767225600000,"text":"n2 left"}"#,
    r#"{"kind":"operation","resource":"web","action":"start","interval_ms":0,"expected":false,"exec_time_ms":5,"by":1,"number":6,"time":5,"text":"web failed"}"#,
    r#"{"kind":"plan","plan":1,"reasons":["cleanup of web, db"],"actions":["start web on n1","and 2 more"],"by":1,"number":7,"time":5,"text":"plan: start web, stop db"}"#,
];

fn files() -> Vec<Vec<u8>> {
    let mut file = Vec::new();
    for batch in recorded_batches() {
        file.extend(frame(&batch, file.len() as u64));
    }
    vec![file]
}

/// Replays a possibly corrupt log file and checks that truncating an incomplete tail does not
/// change the state.
fn read_file(input: &[u8]) -> bool {
    let Ok(replayed) = replay(input) else { return false };
    let end = usize::try_from(replayed.end).expect("the end is in the file");
    let repaired = replay(&input[..end]).expect("the repaired file can be read");
    assert_eq!((repaired.state, repaired.torn_bytes), (replayed.state, None));
    true
}

fn records() -> Vec<Vec<u8>> {
    let records: Vec<Vec<u8>> =
        recorded_batches().iter().flatten().map(Record::encode_to_vec).collect();
    vec![records.join(SEPARATOR)]
}

/// Puts arbitrary records into frames with correct checksums, and reads them back.
fn read_records(input: &[u8]) -> bool {
    let records: Vec<Record> =
        split(input).into_iter().filter_map(|part| Record::decode(part).ok()).collect();
    let file: Vec<u8> = records.chunks(2).flat_map(|batch| frame(batch, 0)).collect();
    let mut state = None;
    let applied = records.into_iter().try_for_each(|record| durable::apply(&mut state, record));
    let expected = applied.ok().and(state);
    assert_eq!(replay(&file).ok().map(|replayed| replayed.state), expected);
    expected.is_some()
}

fn entries() -> Vec<Vec<u8>> {
    let change = Store::default().propose(xml::document(), "root", "n1/pcs", WallTime(0));
    let change = change.ok().flatten().expect("the seed changes the empty configuration");
    let record = NodeRecord::new(NodeId(1), BootId(7), RecordState::Condemned);
    let ticket = TicketEntry {
        ended: Some((LeaseId(1), LeaseEnd::Expired)),
        edit: TicketEdit::setting("T", &[("granted", "true"), ("expires", "9")]),
        lease: LeaseId(2),
        author: "root".to_owned(),
        client: "n1/crm_ticket".to_owned(),
        time: WallTime(0),
    };
    [Entry::Config(change), Entry::Node(record), Entry::FeatureLevel(1), Entry::Ticket(ticket)]
        .iter()
        .map(store::encode)
        .collect()
}

fn apply_entry(input: &[u8]) -> bool {
    let mut store = Store::default();
    let is_applied = is_json_of::<Entry>(input) && store.apply(input).is_ok();
    assert_snapshot_restores(&store);
    is_applied
}

/// Returns two snapshots of the Raft log as seed inputs, one with a digest and one without. The
/// second stays valid when the fuzzer mutates its CIB.
fn snapshots() -> Vec<Vec<u8>> {
    let mut store = Store::default();
    for entry in entries() {
        store.apply(&entry).expect("the seed fits");
    }
    let unchecked =
        serde_json::json!({"document": xml::DOCUMENT, "records": [], "feature_level": 2});
    vec![store.snapshot(), unchecked.to_string().into_bytes()]
}

fn restore(input: &[u8]) -> bool {
    let mut store = Store::default();
    let is_restored = store.restore(input).is_ok();
    assert_snapshot_restores(&store);
    is_restored
}

fn assert_snapshot_restores(store: &Store) {
    let mut restored = Store::default();
    restored.restore(&store.snapshot()).expect("a store reads its own snapshot");
    assert_eq!(restored.records(), store.records());
}

fn read_event(input: &[u8]) -> bool {
    Event::read(&String::from_utf8_lossy(input)).inspect(show_event).is_some()
}

/// Calls every accessor that is used to display an event.
pub(crate) fn show_event(event: &Event) {
    let known = model::journal::JournalEvent::from_line(&event.line);
    let shown = (event.text(), known.map(|known| (known.brief(20), known.concerns("web"))));
    std::hint::black_box((shown, event.membership_change(), event.operation()));
}
