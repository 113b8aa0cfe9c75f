//! Numbers with a published meaning: OCF return codes, execution statuses, tools' exit codes.

use std::fmt;

use schemars::JsonSchema;
use serde::{Deserialize, Serialize};

macro_rules! codes {
    ($(#[$doc:meta])* $name:ident : $repr:ty { $($(#[$vdoc:meta])* $variant:ident = $number:literal => $text:literal,)* } else $fallback:ident) => {
        $(#[$doc])*
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
        #[derive(JsonSchema)]
        pub enum $name { $($(#[$vdoc])* $variant = $number,)* }

        impl $name {
            /// Returns the numeric code used in operation histories and exit statuses.
            pub const fn code(self) -> $repr {
                match self { $(Self::$variant => $number,)* }
            }

            /// Converts a number to a code. An unknown number gives the type's fallback variant.
            pub fn from_code(code: $repr) -> Self {
                match code { $($number => Self::$variant,)* _ => Self::$fallback }
            }

            /// Returns the short text that status displays use.
            pub fn text(self) -> &'static str {
                match self { $(Self::$variant => $text,)* }
            }
        }

        impl fmt::Display for $name {
            fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
                f.pad(self.text())
            }
        }
    };
}

codes! {
    /// The exit status of an OCF agent (OCF resource agent API 1.1, plus Pacemaker's internal codes
    /// from 189 up).
    OcfCode: i32 {
        /// The action succeeded, or the resource is running.
        Ok = 0 => "ok",
        /// A generic error, which Pacemaker treats as a soft failure.
        UnknownError = 1 => "error",
        /// Wrong parameters on this node.
        InvalidParam = 2 => "invalid parameter",
        /// The agent does not implement the action.
        UnimplementFeature = 3 => "unimplemented feature",
        /// The agent has insufficient privileges on this node.
        InsufficientPriv = 4 => "insufficient privileges",
        /// A dependency of the agent is missing on this node.
        NotInstalled = 5 => "not installed",
        /// The resource's configuration is invalid, so it cannot run on any node.
        NotConfigured = 6 => "not configured",
        /// Cleanly stopped.
        NotRunning = 7 => "not running",
        /// Running in the promoted role.
        RunningPromoted = 8 => "promoted",
        /// In the promoted role, and failed.
        FailedPromoted = 9 => "promoted (failed)",
        /// Running, but likely to fail soon.
        Degraded = 190 => "degraded",
        /// Promoted, but likely to fail soon.
        DegradedPromoted = 191 => "promoted (degraded)",
        /// No result is known yet.
        Unknown = 193 => "unknown",
    } else UnknownError
}

codes! {
    /// The execution status of an operation (`op-status` of a history entry).
    ExecStatus: i32 {
        /// The status is unknown.
        Unknown = -2 => "UNKNOWN",
        /// Started, no result yet.
        Pending = -1 => "pending",
        /// The agent returned.
        Done = 0 => "complete",
        /// The operation was cancelled before it ran, or a recurring operation was stopped.
        Cancelled = 1 => "Cancelled",
        /// The agent was killed when its timeout expired.
        Timeout = 2 => "Timed Out",
        /// The agent or its interpreter does not support the operation.
        NotSupported = 3 => "NOT SUPPORTED",
        /// The agent ran and failed.
        Error = 4 => "Error",
        /// A hard error, which a retry on this node cannot fix.
        ErrorHard = 5 => "Hard error",
        /// A fatal error, which requires an administrator.
        ErrorFatal = 6 => "Fatal error",
        /// No agent could be found or started.
        NotInstalled = 7 => "Not installed",
        /// The connection to the executor was lost.
        NotConnected = 8 => "Internal communication failure",
        /// The action could not be attempted.
        Invalid = 9 => "Cannot execute now",
        /// No fence device can fence the target.
        NoFenceDevice = 10 => "No fence device",
        /// The secret parameters of the agent are unavailable.
        NoSecrets = 11 => "CIB secrets unavailable",
    } else Unknown
}

codes! {
    /// Exit statuses of the command line tools.
    ExitCode: i32 {
        Ok = 0 => "OK",
        Error = 1 => "Error occurred",
        InvalidParam = 2 => "Invalid parameter",
        UnimplementFeature = 3 => "Unimplemented",
        InsufficientPriv = 4 => "Insufficient privileges",
        NotInstalled = 5 => "Not installed",
        NotConfigured = 6 => "Not configured",
        NotRunning = 7 => "Not running",
        Promoted = 8 => "Promoted",
        FailedPromoted = 9 => "Failed in promoted role",
        Usage = 64 => "Incorrect usage",
        DataErr = 65 => "Invalid data given",
        NoInput = 66 => "Input file not available",
        NoUser = 67 => "User does not exist",
        NoHost = 68 => "Host does not exist",
        Unavailable = 69 => "Necessary service unavailable",
        Software = 70 => "Internal software bug",
        OsErr = 71 => "Operating system error occurred",
        OsFile = 72 => "System file not available",
        CantCreat = 73 => "Cannot create output file",
        IoErr = 74 => "I/O error occurred",
        TempFail = 75 => "Temporary failure, try again",
        Protocol = 76 => "Protocol violated",
        NoPerm = 77 => "Insufficient privileges",
        Config = 78 => "Invalid configuration",
        Fatal = 100 => "Fatal error occurred, will not respawn",
        Panic = 101 => "System panic required",
        Disconnect = 102 => "Not connected",
        Old = 103 => "Update was older than existing configuration",
        Digest = 104 => "Digest mismatch",
        NoSuch = 105 => "No such object",
        Quorum = 106 => "Quorum lost",
        Unsafe = 107 => "Operation is unsafe",
        Exists = 108 => "Requested item already exists",
        Multiple = 109 => "Multiple items match request",
        Expired = 110 => "Requested item has expired",
        NotYetInEffect = 111 => "Requested item is not yet in effect",
        Indeterminate = 112 => "Could not determine status",
        Unsatisfied = 113 => "Requested conditions were not met",
        NoDc = 114 => "DC is not yet elected",
        Timeout = 124 => "Timeout occurred",
        Degraded = 190 => "Service is active but might fail soon",
        DegradedPromoted = 191 => "Service is promoted but might fail soon",
    } else Error
}
