//! Remote nodes, guest nodes and bundle nodes.
//!
//! The controller's view has the members of the cluster and each remote node to which a member has
//! a connection. Such a node joins, gets a record in the replicated log and runs operations like a
//! member. A remote node that merely loses its router keeps its history and its attributes.
//!
//! [`Remotes`] is the state machine. It takes an [`Event`], reads the rest of the controller's state, and
//! returns [`Request`]s. Rules that leave its [`state`] as it is are methods of [`Facts`].
//!
//! [`routes`] keeps the view, [`losses`] notices lost nodes, and [`fencing`] records their end.
//! [`watchdogs`] arms and disarms their watchdogs, and [`ordering`] corrects the order of plans.
//! [`migration`] handles the live migration of guests, and [`cleared`] cleanups that no probe follows.
//! [`moves`] handles interrupted migrations of connections, and [`removed`] deleted nodes.
//! [`superseded`] stops the instances of a connection on its former routers.
//! [`surveys`] looks for another router before a node counts as lost.
//! [`replicas`] keeps the replica of a bundle running when its router is lost.
//! [`returns`] cancels the fencing of a node that is back.
//! [`unreached`] ends the failures of members that reach a node again.
//! [`holds`] decides what waits for a node without a connection, from the lists of [`inventory`].

mod cleared;
mod facts;
mod fencing;
mod holds;
mod interface;
mod inventory;
mod journal;
mod losses;
mod machine;
mod migration;
mod moves;
mod ordering;
mod premature_stops;
mod removed;
mod replicas;
mod returns;
mod routes;
mod slow_connections;
mod state;
mod superseded;
mod surveys;
mod unreached;
mod watchdogs;

pub(super) use facts::Facts;
pub(super) use interface::{Event, Request, Survey};
pub(super) use premature_stops::premature_stops;
pub(super) use state::{Remote, Remotes};
pub(super) use unreached::FailureWeight;
