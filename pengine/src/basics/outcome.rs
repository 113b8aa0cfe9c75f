//! The codes of [`model::codes`] as plain integers, because a history may contain unknown codes.

/// OCF exit codes that the scheduler treats specially.
pub(crate) mod rc {
    use model::OcfCode;

    pub(crate) const OK: i32 = OcfCode::Ok.code();
    pub(crate) const INVALID_PARAM: i32 = OcfCode::InvalidParam.code();
    pub(crate) const UNIMPLEMENTED: i32 = OcfCode::UnimplementFeature.code();
    pub(crate) const NO_PRIVILEGES: i32 = OcfCode::InsufficientPriv.code();
    pub(crate) const NOT_INSTALLED: i32 = OcfCode::NotInstalled.code();
    pub(crate) const NOT_CONFIGURED: i32 = OcfCode::NotConfigured.code();
    pub(crate) const NOT_RUNNING: i32 = OcfCode::NotRunning.code();
    pub(crate) const PROMOTED: i32 = OcfCode::RunningPromoted.code();
    pub(crate) const FAILED_PROMOTED: i32 = OcfCode::FailedPromoted.code();
    pub(crate) const DEGRADED: i32 = OcfCode::Degraded.code();
    pub(crate) const DEGRADED_PROMOTED: i32 = OcfCode::DegradedPromoted.code();
}

/// Execution status codes.
pub(crate) mod exec {
    use model::ExecStatus;

    pub(crate) const UNKNOWN: i32 = ExecStatus::Unknown.code();
    pub(crate) const PENDING: i32 = ExecStatus::Pending.code();
    pub(crate) const DONE: i32 = ExecStatus::Done.code();
    pub(crate) const CANCELLED: i32 = ExecStatus::Cancelled.code();
    pub(crate) const ERROR: i32 = ExecStatus::Error.code();
    pub(crate) const ERROR_HARD: i32 = ExecStatus::ErrorHard.code();
    pub(crate) const ERROR_FATAL: i32 = ExecStatus::ErrorFatal.code();
    pub(crate) const NOT_SUPPORTED: i32 = ExecStatus::NotSupported.code();
    pub(crate) const NOT_INSTALLED: i32 = ExecStatus::NotInstalled.code();
    pub(crate) const NOT_CONNECTED: i32 = ExecStatus::NotConnected.code();
    pub(crate) const MAX: i32 = ExecStatus::NoSecrets.code();
}
