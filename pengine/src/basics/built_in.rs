//! The causes of scores that do not correspond to a CIB element.

use schemars::JsonSchema;
use serde::Serialize;

/// Defines [`BuiltIn`] from rows of variant, name in JSON and description.
macro_rules! built_in {
    ($($variant:ident $name:literal $description:literal;)*) => {
        /// A cause of a score that is built into the scheduler.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, JsonSchema)]
        pub enum BuiltIn {
            $(#[doc = $description] #[serde(rename = $name)] $variant,)*
        }

        impl BuiltIn {
            /// Returns the description for users.
            pub fn description(self) -> &'static str {
                match self {
                    $(Self::$variant => $description,)*
                }
            }
        }
    };
}

built_in! {
    Start "start" "the initial score";
    NodeScore "node score" "the score in the node's own entry";
    HardError "hard error" "an operation failed here with an error that is specific to this node";
    FatalError "fatal error" "an operation failed with an error that applies to all nodes";
    FailedStop "failed stop" "it could not be stopped here";
    OnFailMigrate "failed operation with on-fail=migrate" "an operation failed here, and on-fail=migrate";
    OnFailStop "failure with on-fail=stop" "an operation failed, and on-fail=stop keeps it stopped";
    Unmanaged "unmanaged resource stays where it is" "it is not managed, so it stays here";
    MultiplyActive "multiply active with multiple-active=stop_only" "it was active on several nodes, and multiple-active=stop_only";
    Removed "no longer configured" "it is not configured any more";
    MustStop "must be stopped" "it must be stopped (because of target-role or a dependency)";
    ShutdownLock "shutdown lock" "it is locked to the node on which it ran before that node shut down";
    ExclusiveDiscovery "exclusive discovery elsewhere" "a constraint with resource-discovery=exclusive allows only other nodes";
    InstanceOnNode "no room for an instance" "another instance already runs here";
    NodeUnavailable "node unavailable for an instance" "the node cannot run resources";
    CloneBanned "clone banned from the node" "the clone may not run here";
    InstanceLimit "instance limit reached" "the clone has as many instances as clone-max allows";
    KeptAllowed "kept allowed for other instances" "the node stays allowed despite a negative colocation score";
    Priority "priority" "the resource's priority";
    PromotionScore "promotion score" "the promotion score that its agent has set on this node";
    NoPromotionScore "no promotion score" "its agent has not allowed a promotion on this node";
    NotActive "not active" "it does not run";
    MustNotPromote "must not be promoted" "it must be stopped or stay unpromoted (target-role)";
    InstanceMerit "merit of an instance" "the promotion score of the instance on this node";
    PromotedUnmanaged "promoted and unmanaged" "it is promoted and not managed, so it stays promoted";
    NoPromotionTicket "no ticket for promotion" "the ticket that promotion needs is not granted";
    NoTicket "no ticket" "its ticket is not granted";
    TicketStandby "ticket is in standby" "its ticket is in standby";
    TicketLost "ticket was lost" "its ticket was revoked";
    GuestPart "belongs to a guest" "a guest node cannot run its own container or connection";
    OwnContainer "its own container" "a bundled instance runs only in its replica's container";
    InsideBundle "inside the bundle's containers" "a bundled resource runs only in the bundle's containers";
    FullMembersOnly "can't run on remote nodes" "only full members of the cluster can run it";
    CannotReach "cannot reach the remote node" "this node cannot reach the remote node";
    NoConnection "remote node has no connection" "this remote node has no connection, and the resource is not active there";
}
