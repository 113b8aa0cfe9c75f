//! A single round of health checks, for a load balancer that does not run yet.

use std::time::{Duration, Instant};

use super::Checker;
use crate::core::{Check, Settings};

/// Checks the servers of the first virtual address concurrently. Returns the name of each server
/// with its response time, or with the reason why it is unhealthy.
///
/// A server is left out if it has no check, or if its check would run a program.
pub async fn check_once(settings: &Settings) -> Vec<(String, Result<Duration, String>)> {
    let Some(address) = settings.virtuals.first() else { return Vec::new() };
    let checker = Checker::new(settings);
    let mut tasks = Vec::new();
    for server in &settings.servers {
        let (checker, probe) = (checker.clone(), settings.probe(address, server));
        if matches!(probe.check, Check::Command(_) | Check::Unchecked) {
            continue;
        }
        let check = async move {
            let start = Instant::now();
            checker.check(&probe).await.map(|_weight| start.elapsed())
        };
        tasks.push((server.name(), tokio::spawn(check)));
    }
    let mut results = Vec::new();
    for (name, task) in tasks {
        results.push((name, task.await.unwrap_or_else(|error| Err(error.to_string()))));
    }
    results
}
