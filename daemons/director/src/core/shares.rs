//! Computes the order in which servers receive new connections.

use std::collections::BTreeMap;

use super::ServerAddress;

/// The size limit of the round-robin table in the kernel. Larger sums of weights are scaled down.
const TURNS_MAX: u64 = 1024;

/// Returns a weighted round-robin sequence. Each server appears in proportion to its weight, evenly
/// spread over the sequence.
pub fn turns(servers: &BTreeMap<ServerAddress, u32>) -> Vec<ServerAddress> {
    let divisor = servers.values().fold(0, |divisor, weight| gcd(divisor, *weight)).max(1);
    let reduced = servers.iter().map(|(place, weight)| (*place, u64::from(weight / divisor)));
    let reduced: Vec<(ServerAddress, u64)> = reduced.filter(|(_, weight)| *weight > 0).collect();
    let total: u64 = reduced.iter().map(|(_, weight)| weight).sum();
    let mut turns = Vec::new();
    for (place, weight) in reduced {
        let count = if total > TURNS_MAX { (weight * TURNS_MAX / total).max(1) } else { weight };
        // Give this server `count` evenly spaced positions in the sequence, each in the middle of
        // one of `count` equal parts.
        turns.extend((0..count).map(|turn| ((2 * turn + 1) * TURNS_MAX * 64 / count, place)));
    }
    turns.sort_unstable();
    turns.into_iter().map(|(_, place)| place).collect()
}

fn gcd(a: u32, b: u32) -> u32 {
    if b == 0 { a } else { gcd(b, a % b) }
}

/// Returns each server's share of the next connections, chosen to make the open connections
/// proportional to the weights. `coming` is the number of new connections expected before the
/// shares are computed again.
pub fn least(
    servers: &BTreeMap<ServerAddress, u32>,
    connections: &BTreeMap<ServerAddress, u64>,
    coming: u64,
) -> BTreeMap<ServerAddress, u32> {
    let open = |place: &ServerAddress| connections.get(place).copied().unwrap_or(0);
    let live = servers.iter().filter(|(_, weight)| **weight > 0);
    let mut live: Vec<(ServerAddress, u64, u64)> =
        live.map(|(place, weight)| (*place, u64::from(*weight), open(place))).collect();
    // Sort by ascending load. This compares `a.2 / a.1` with `b.2 / b.1` without division.
    live.sort_by(|a, b| {
        (u128::from(a.2) * u128::from(b.1)).cmp(&(u128::from(b.2) * u128::from(a.1)))
    });
    // Distribute the expected connections among the least loaded servers, so that these servers end
    // up with the same load.
    let (mut weights, mut total) = (0, coming.max(1));
    let mut count = 0;
    for (_, weight, open) in &live {
        // Stop if this server's load is already at or above the level that the less loaded servers
        // would reach by taking all expected connections.
        if weights > 0
            && u128::from(*open) * u128::from(weights) >= u128::from(total) * u128::from(*weight)
        {
            break;
        }
        (weights, total, count) = (weights + weight, total + open, count + 1);
    }
    let mut shares: BTreeMap<ServerAddress, u32> =
        servers.keys().map(|place| (*place, 0)).collect();
    for (place, weight, open) in &live[..count] {
        let level = u128::from(total) * u128::from(*weight) / u128::from(weights.max(1));
        let share = u64::try_from(level).unwrap_or(u64::MAX).saturating_sub(*open);
        shares.insert(*place, u32::try_from(share).unwrap_or(u32::MAX).max(1));
    }
    shares
}

#[cfg(test)]
mod tests {
    use super::*;

    fn place(last: u8) -> ServerAddress {
        ServerAddress { ip: [10, 0, 0, last].into(), port: Some(80) }
    }

    fn servers<T: Copy>(values: &[T]) -> BTreeMap<ServerAddress, T> {
        (1..).zip(values).map(|(last, value)| (place(last), *value)).collect()
    }

    #[test]
    fn round_robin_turns_follow_the_weights_and_are_interleaved() {
        let order = |weights: &[u32]| -> Vec<u8> {
            let last = |p: ServerAddress| {
                if let std::net::IpAddr::V4(ip) = p.ip { ip.octets()[3] } else { 0 }
            };
            turns(&servers(weights)).into_iter().map(last).collect()
        };
        assert_eq!(order(&[100, 100]), [1, 2]);
        assert_eq!(order(&[3, 0, 1]), [1, 1, 3, 1]);
        assert!(order(&[0, 0]).is_empty());
        let many = order(&[65_535, 65_534, 1]);
        assert!(many.len() < 1100 && many.contains(&3));
    }

    #[test]
    fn new_connections_go_to_the_least_loaded_servers() {
        let least = |open: &[u64], coming| -> Vec<u32> {
            least(&servers(&[1, 1, 2, 0]), &servers(open), coming).into_values().collect()
        };
        assert_eq!(least(&[0, 0, 0, 0], 40), [10, 10, 20, 0]);
        assert_eq!(least(&[50, 0, 0, 9], 30), [0, 10, 20, 0]);
        assert_eq!(least(&[10, 0, 20, 0], 10), [0, 10, 0, 0]);
        assert_eq!(least(&[10, 0, 20, 0], 50), [10, 20, 20, 0]);
    }
}
