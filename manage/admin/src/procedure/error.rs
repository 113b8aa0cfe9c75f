//! The errors of requests about drills and rolling restarts.

use procedure::plan::Refusal;
use status::procedure::Kind;

/// The reason why a run cannot begin, continue or be found. Nothing was changed.
#[derive(Debug, thiserror::Error)]
pub enum ProcedureError {
    #[error("the {kind} cannot begin: {refusal}")]
    Refused { kind: Kind, refusal: Box<Refusal> },
    #[error("{0}")]
    Busy(status::procedure::Refusal),
    #[error("{0}")]
    Unsupported(model::feature::Refusal),
    #[error(
        "the fence devices of {node} only cut it off from its storage, so no boot ID can prove \
         them; test them by hand, as 'Test it' in fencing.md describes"
    )]
    OnlyStorageFencing { node: String },
    #[error("this cluster has had no {0}")]
    NoRun(Kind),
    #[error("the last {0} has ended; see 'pcs cluster {command} --report'", command = .0.command())]
    Ended(Kind),
    #[error("the unfinished run is a {0}, so use 'pcs cluster {command}'", command = .0.command())]
    OtherKind(Kind),
    #[error("the check already fails before anything has moved: {0}")]
    CheckFails(String),
}
