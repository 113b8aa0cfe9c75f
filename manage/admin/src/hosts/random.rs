//! Random keys and identifiers.

use ring::rand::{SecureRandom as _, SystemRandom};

use super::HostsError;

/// The length of a new cluster key, which is the same as with corosync's and Pacemaker's tools.
const KEY_BYTES: usize = 256;

/// Fills `bytes` with secure random data.
pub fn fill_random(bytes: &mut [u8]) -> Result<(), HostsError> {
    SystemRandom::new().fill(bytes).map_err(|_| HostsError::NoRandomness)
}

/// Generates a key for the traffic of a cluster.
pub fn new_key() -> Result<Vec<u8>, HostsError> {
    let mut key = vec![0; KEY_BYTES];
    fill_random(&mut key)?;
    Ok(key)
}

/// Generates a cluster UUID.
pub fn new_uuid() -> Result<String, HostsError> {
    let mut bytes = [0; 16];
    fill_random(&mut bytes)?;
    Ok(bytes.iter().map(|byte| format!("{byte:02x}")).collect())
}
