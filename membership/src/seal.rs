//! Encrypts and authenticates packets with the cluster key, and rejects replays.
//!
//! A packet is a plaintext header followed by an AEAD-encrypted payload. The header is
//! authenticated too. Each run (incarnation) of each sender's daemon has its own key, derived from
//! the authkey with HKDF-SHA-256. The nonce is a counter, so it is never reused with the same key,
//! even after a reboot. This module performs no I/O.

use model::group::LinkId;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use model::{Incarnation, NodeId};
use ring::aead::{AES_256_GCM, Aad, Algorithm, CHACHA20_POLY1305, LessSafeKey, Nonce, UnboundKey};
use ring::hkdf;

use crate::core::Unreadable;
use crate::core::beat::KeyStanding;

/// The first bytes of each packet, which identify the protocol and the header version.
const MAGIC: [u8; 4] = *b"SyH1";

/// The size of the header: magic, cipher, link, cluster, key ID, sender, incarnation and counter.
const HEADER_BYTES: usize = 4 + 1 + 1 + 8 + 4 + 4 + 8 + 8;

/// The number of bytes that the header and the authentication tag add to a payload.
pub const SEAL_BYTES: usize = HEADER_BYTES + 16;

/// The minimum key length in bytes.
pub const KEY_BYTES_MIN: usize = 16;

/// The number of daemon runs per sender whose keys and replay windows are remembered: the current
/// one, the previous one and a spare.
const INCARNATIONS_MAX: usize = 3;

/// The AEAD cipher used to seal packets.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Cipher {
    /// AES-256-GCM.
    #[default]
    Aes256Gcm,
    /// ChaCha20-Poly1305, which is faster on processors without AES instructions.
    ChaCha20Poly1305,
}

impl Cipher {
    /// Returns the cipher for corosync.conf's `crypto_cipher`. Packets are always encrypted, so
    /// `none` and the shorter AES variants select the default.
    pub fn from_conf(crypto_cipher: Option<&str>) -> Self {
        match crypto_cipher {
            Some("chacha20") => Self::ChaCha20Poly1305,
            _ => Self::Aes256Gcm,
        }
    }

    fn id(self) -> u8 {
        match self {
            Self::Aes256Gcm => 1,
            Self::ChaCha20Poly1305 => 2,
        }
    }

    fn from_id(id: u8) -> Option<Self> {
        match id {
            1 => Some(Self::Aes256Gcm),
            2 => Some(Self::ChaCha20Poly1305),
            _ => None,
        }
    }

    fn algorithm(self) -> &'static Algorithm {
        match self {
            Self::Aes256Gcm => &AES_256_GCM,
            Self::ChaCha20Poly1305 => &CHACHA20_POLY1305,
        }
    }
}

/// An error for a key that is shorter than `KEY_BYTES_MIN`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "the key has {0} bytes, at least {KEY_BYTES_MIN} are needed; create one with \
     corosync-keygen"
)]
pub struct KeyTooShort(pub usize);

/// The key material derived from a cluster's authkey.
#[derive(Clone)]
pub struct AuthKey {
    prk: hkdf::Prk,
    id: [u8; 4],
}

impl fmt::Debug for AuthKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "AuthKey({:08x})", u32::from_be_bytes(self.id))
    }
}

impl AuthKey {
    /// Derives the key material from an authkey and the cluster name.
    pub fn new(bytes: &[u8], cluster_name: &str) -> Result<Self, KeyTooShort> {
        if bytes.len() < KEY_BYTES_MIN {
            return Err(KeyTooShort(bytes.len()));
        }
        let salt = hkdf::Salt::new(hkdf::HKDF_SHA256, b"systole heartbeat 1");
        let prk = salt.extract(bytes);
        let mut id = [0; 4];
        derive(&prk, &[b"key id", cluster_name.as_bytes()], &mut id);
        Ok(Self { prk, id })
    }

    fn derive_sender_key(
        &self,
        cipher: Cipher,
        sender: NodeId,
        incarnation: Incarnation,
    ) -> LessSafeKey {
        let mut bytes = [0; 32];
        let info: [&[u8]; 4] =
            [b"life", &[cipher.id()], &sender.0.to_be_bytes(), &incarnation.0.to_be_bytes()];
        derive(&self.prk, &info, &mut bytes);
        match UnboundKey::new(cipher.algorithm(), &bytes) {
            Ok(key) => LessSafeKey::new(key),
            Err(ring::error::Unspecified) => unreachable!("both ciphers take 32 bytes"),
        }
    }
}

struct Length(usize);

impl hkdf::KeyType for Length {
    fn len(&self) -> usize {
        self.0
    }
}

fn derive(prk: &hkdf::Prk, info: &[&[u8]], out: &mut [u8]) {
    let filled = prk.expand(info, Length(out.len())).and_then(|okm| okm.fill(out));
    assert!(filled.is_ok(), "HKDF-SHA-256 gives up to 8,160 bytes");
}

/// Returns an FNV-1a hash of the cluster name, which distinguishes clusters on the same network.
fn cluster_hash(name: &str) -> [u8; 8] {
    let hash = name.bytes().fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| {
        (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3)
    });
    hash.to_be_bytes()
}

/// The key with which a node sends, and the other keys that it accepts during a key change.
#[derive(Clone, Debug)]
pub struct Keyring {
    cluster: [u8; 8],
    cipher: Cipher,
    /// The accepted keys, with the newest first.
    keys: Vec<AuthKey>,
    /// The index of the key with which packets are sealed.
    current: usize,
    /// The nodes that an unfinished key change has left out.
    left_out: BTreeSet<NodeId>,
}

/// The name by which a packet's header refers to its key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KeyId([u8; 4]);

impl Keyring {
    pub fn new(cluster_name: &str, cipher: Cipher, current: AuthKey) -> Self {
        let cluster = cluster_hash(cluster_name);
        Self { cluster, cipher, keys: vec![current], current: 0, left_out: BTreeSet::new() }
    }

    /// Also accepts packets that are sealed with `key`, which is older than all others.
    pub fn accept_older(&mut self, key: AuthKey) {
        self.keys.push(key);
    }

    /// Also accepts packets that are sealed with `key`, which is newer than all others.
    pub fn accept_newer(&mut self, key: AuthKey) {
        self.keys.insert(0, key);
        self.current += 1;
    }

    /// Returns the ID of the key with which packets are sealed.
    pub fn current_id(&self) -> KeyId {
        KeyId(self.current().id)
    }

    /// Marks the packets of `nodes` that are not sealed with the newest key.
    pub fn leave_out(&mut self, nodes: &BTreeSet<NodeId>) {
        self.left_out.extend(nodes);
    }

    /// Judges the key of a packet from `sender`. Returns `None` if the key is not accepted.
    pub fn standing(&self, id: KeyId, sender: NodeId) -> Option<KeyStanding> {
        self.find(id.0).map(|(age, _)| self.standing_of_age(age, sender))
    }

    fn standing_of_age(&self, age: u8, sender: NodeId) -> KeyStanding {
        KeyStanding { age, is_left_out: age > 0 && self.left_out.contains(&sender) }
    }

    fn current(&self) -> &AuthKey {
        &self.keys[self.current]
    }

    fn find(&self, id: [u8; 4]) -> Option<(u8, &AuthKey)> {
        let (age, key) = self.keys.iter().enumerate().find(|(_, key)| key.id == id)?;
        Some((u8::try_from(age).unwrap_or(u8::MAX), key))
    }
}

/// Encrypts the packets that one run of a node daemon sends.
#[derive(Debug)]
pub struct Sealer {
    header: [u8; HEADER_BYTES],
    sender: NodeId,
    incarnation: Incarnation,
    key: LessSafeKey,
    counter: u64,
}

impl Sealer {
    /// Creates a sealer. Create only one per run of the daemon, or nonces would be reused.
    pub fn new(keyring: &Keyring, sender: NodeId, incarnation: Incarnation) -> Self {
        let mut header = [0; HEADER_BYTES];
        header[..4].copy_from_slice(&MAGIC);
        header[6..14].copy_from_slice(&keyring.cluster);
        header[18..22].copy_from_slice(&sender.0.to_be_bytes());
        header[22..30].copy_from_slice(&incarnation.0.to_be_bytes());
        let key = keyring.current().derive_sender_key(keyring.cipher, sender, incarnation);
        let mut sealer = Self { header, sender, incarnation, key, counter: 0 };
        sealer.rekey(keyring);
        sealer
    }

    /// Switches to the keyring's current key. The counter is not reset, so nonces stay unique even
    /// if an earlier key is restored.
    pub fn rekey(&mut self, keyring: &Keyring) {
        self.header[4] = keyring.cipher.id();
        self.header[14..18].copy_from_slice(&keyring.current().id);
        self.key =
            keyring.current().derive_sender_key(keyring.cipher, self.sender, self.incarnation);
    }

    /// Encrypts `payload` and returns the complete packet to send on `link`.
    pub fn seal(&mut self, link: LinkId, payload: &[u8]) -> Vec<u8> {
        self.counter += 1;
        let mut header = self.header;
        header[5] = link.0;
        header[30..].copy_from_slice(&self.counter.to_be_bytes());
        let mut packet = Vec::with_capacity(payload.len() + SEAL_BYTES);
        packet.extend_from_slice(&header);
        packet.extend_from_slice(payload);
        let sealed = self.key.seal_in_place_separate_tag(
            nonce(self.counter),
            Aad::from(header),
            &mut packet[HEADER_BYTES..],
        );
        match sealed {
            Ok(tag) => packet.extend_from_slice(tag.as_ref()),
            Err(ring::error::Unspecified) => unreachable!("a packet is shorter than 64 GB"),
        }
        packet
    }
}

fn nonce(counter: u64) -> Nonce {
    let mut bytes = [0; 12];
    bytes[4..].copy_from_slice(&counter.to_be_bytes());
    Nonce::assume_unique_for_key(bytes)
}

/// A decrypted and authenticated packet.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Opened<'a> {
    pub sender: NodeId,
    /// Identifies the run of the sender's node daemon.
    pub incarnation: Incarnation,
    /// The link that the packet was sealed for.
    pub link: LinkId,
    pub key: KeyStanding,
    pub payload: &'a [u8],
}

/// The reason that a packet was rejected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Refused {
    /// The packet does not belong to this protocol and should be ignored.
    Foreign,
    /// The packet is a duplicate or is older than the replay window, and should be ignored.
    Replayed,
    /// The packet looks like a heartbeat but cannot be authenticated.
    Unreadable {
        /// The unverified sender from the header.
        claims: NodeId,
        why: Unreadable,
    },
}

/// Decrypts and authenticates packets from the nodes of a cluster, and rejects replays.
#[derive(Debug)]
pub struct Opener {
    keyring: Keyring,
    senders: BTreeMap<NodeId, Vec<SenderState>>,
}

#[derive(Debug)]
struct SenderState {
    incarnation: Incarnation,
    key_id: [u8; 4],
    cipher: Cipher,
    key: LessSafeKey,
    windows: BTreeMap<u8, Window>,
}

impl Opener {
    /// Creates an opener with empty replay windows.
    pub fn new(keyring: Keyring) -> Self {
        Self { keyring, senders: BTreeMap::new() }
    }

    /// Replaces the keys. Packets sealed with a removed key are rejected from now on.
    pub fn set_keyring(&mut self, keyring: Keyring) {
        for lives in self.senders.values_mut() {
            lives.retain(|incarnation| keyring.find(incarnation.key_id).is_some());
        }
        self.keyring = keyring;
    }

    /// Decrypts and authenticates a packet in place.
    pub fn open<'a>(&mut self, packet: &'a mut [u8]) -> Result<Opened<'a>, Refused> {
        let Some((header, body)) = packet.split_first_chunk_mut::<HEADER_BYTES>() else {
            return Err(Refused::Foreign);
        };
        let header = *header;
        if header[..3] != MAGIC[..3] {
            return Err(Refused::Foreign);
        }
        let sender = NodeId(u32::from_be_bytes(part(&header, 18)));
        let unreadable = |why| Refused::Unreadable { claims: sender, why };
        if header[6..14] != self.keyring.cluster {
            return Err(unreadable(Unreadable::OtherCluster));
        }
        let cipher = Cipher::from_id(header[4]).filter(|_| header[3] == MAGIC[3]);
        let cipher = cipher.ok_or(unreadable(Unreadable::OtherVersion))?;
        let key_id = part(&header, 14);
        let (key_age, key) = self.keyring.find(key_id).ok_or(unreadable(Unreadable::WrongKey))?;
        let incarnation = Incarnation(u64::from_be_bytes(part(&header, 22)));
        let counter = u64::from_be_bytes(part(&header, 30));
        let link = header[5];

        // Do not change any state until the packet is authenticated.
        let lives = self.senders.get_mut(&sender);
        let mut none = Vec::new();
        let lives = lives.unwrap_or(&mut none);
        let known = lives.iter().position(|known| {
            (known.incarnation, known.key_id, known.cipher) == (incarnation, key_id, cipher)
        });
        let fresh;
        let aead = match known {
            Some(index) => {
                let window = lives[index].windows.get(&link);
                if window.is_some_and(|window| !window.is_new(counter)) {
                    return Err(Refused::Replayed);
                }
                &lives[index].key
            }
            None => {
                fresh = key.derive_sender_key(cipher, sender, incarnation);
                &fresh
            }
        };
        let Ok(payload) = aead.open_in_place(nonce(counter), Aad::from(header), body) else {
            return Err(unreadable(Unreadable::WrongKey));
        };
        let mut entry = match known {
            Some(index) => lives.remove(index),
            None => SenderState {
                incarnation,
                key_id,
                cipher,
                key: aead.clone(),
                windows: BTreeMap::new(),
            },
        };
        entry.windows.entry(link).or_default().note(counter);
        let lives = self.senders.entry(sender).or_default();
        lives.insert(0, entry);
        lives.truncate(INCARNATIONS_MAX);
        let key = self.keyring.standing_of_age(key_age, sender);
        Ok(Opened { sender, incarnation, link: LinkId(link), key, payload })
    }
}

fn part<const N: usize>(header: &[u8; HEADER_BYTES], at: usize) -> [u8; N] {
    let mut out = [0; N];
    out.copy_from_slice(&header[at..at + N]);
    out
}

/// A replay window over the last 64 counters from one sender on one link.
#[derive(Clone, Copy, Debug, Default)]
struct Window {
    highest: u64,
    /// Bit N is set when `highest - N` was seen.
    seen: u64,
}

impl Window {
    fn is_new(self, counter: u64) -> bool {
        match self.highest.checked_sub(counter) {
            None => true,
            Some(behind @ 0..64) => self.seen & (1 << behind) == 0,
            Some(_) => false,
        }
    }

    fn note(&mut self, counter: u64) {
        match counter.checked_sub(self.highest) {
            Some(ahead) => {
                self.seen = if ahead < 64 { self.seen << ahead } else { 0 } | 1;
                self.highest = counter;
            }
            None => {
                let behind = self.highest - counter;
                if behind < 64 {
                    self.seen |= 1 << behind;
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LINK: LinkId = LinkId(0);

    fn keyring(key: u8, cluster: &str, cipher: Cipher) -> Keyring {
        Keyring::new(cluster, cipher, AuthKey::new(&[key; 128], cluster).unwrap())
    }

    fn sealer(keyring: &Keyring, incarnation: u64) -> Sealer {
        Sealer::new(keyring, NodeId(7), Incarnation(incarnation))
    }

    fn open(opener: &mut Opener, packet: &[u8]) -> Result<Vec<u8>, Refused> {
        let mut copy = packet.to_vec();
        opener.open(&mut copy).map(|opened| {
            assert_eq!(opened.sender, NodeId(7));
            opened.payload.to_vec()
        })
    }

    const WRONG_KEY: Refused = Refused::Unreadable { claims: NodeId(7), why: Unreadable::WrongKey };

    #[test]
    fn a_sealed_packet_opens_once_with_either_cipher() {
        for cipher in [Cipher::Aes256Gcm, Cipher::ChaCha20Poly1305] {
            let ring = keyring(1, "my", cipher);
            let packet = sealer(&ring, 3).seal(LINK, b"hello");
            assert_eq!(packet.len(), 5 + SEAL_BYTES);
            assert!(!packet.windows(5).any(|part| part == b"hello"));
            let mut opener = Opener::new(ring);
            assert_eq!(open(&mut opener, &packet), Ok(b"hello".to_vec()));
            assert_eq!(open(&mut opener, &packet), Err(Refused::Replayed));
        }
    }

    #[test]
    fn both_ciphers_may_meet_on_one_wire() {
        let mut opener = Opener::new(keyring(1, "my", Cipher::Aes256Gcm));
        let other = keyring(1, "my", Cipher::ChaCha20Poly1305);
        assert!(open(&mut opener, &sealer(&other, 3).seal(LINK, b"x")).is_ok());
    }

    #[test]
    fn a_tampered_packet_is_refused_and_does_not_affect_the_replay_window() {
        let ring = keyring(1, "my", Cipher::default());
        let packet = sealer(&ring, 3).seal(LINK, b"hello");
        let mut opener = Opener::new(ring);
        for bit in 0..packet.len() * 8 {
            let mut changed = packet.clone();
            changed[bit / 8] ^= 1 << (bit % 8);
            let mut copy = changed.clone();
            assert!(opener.open(&mut copy).is_err(), "bit {bit}");
        }
        for end in 0..packet.len() {
            assert!(opener.open(&mut packet[..end].to_vec()).is_err());
        }
        assert!(open(&mut opener, &packet).is_ok(), "no forgery spoils the real one");
    }

    #[test]
    fn a_wrong_key_is_distinguished_from_another_cluster() {
        let mut opener = Opener::new(keyring(1, "my", Cipher::default()));
        let wrong = sealer(&keyring(2, "my", Cipher::default()), 1).seal(LINK, b"x");
        assert_eq!(open(&mut opener, &wrong), Err(WRONG_KEY));
        let foreign = sealer(&keyring(1, "your", Cipher::default()), 1).seal(LINK, b"x");
        let why = Unreadable::OtherCluster;
        assert_eq!(
            open(&mut opener, &foreign),
            Err(Refused::Unreadable { claims: NodeId(7), why })
        );
        assert_eq!(open(&mut opener, b"GET / HTTP/1.1"), Err(Refused::Foreign));
        let mut newer = sealer(&keyring(1, "my", Cipher::default()), 1).seal(LINK, b"x");
        newer[3] = b'2';
        let why = Unreadable::OtherVersion;
        assert_eq!(open(&mut opener, &newer), Err(Refused::Unreadable { claims: NodeId(7), why }));
    }

    #[test]
    fn packets_may_overtake_each_other_within_the_window() {
        let ring = keyring(1, "my", Cipher::default());
        let mut sealer = sealer(&ring, 3);
        let packets: Vec<Vec<u8>> = (0..200).map(|_| sealer.seal(LINK, b"x")).collect();
        let mut opener = Opener::new(ring);
        assert!(open(&mut opener, &packets[100]).is_ok());
        assert!(open(&mut opener, &packets[40]).is_ok());
        assert_eq!(open(&mut opener, &packets[40]), Err(Refused::Replayed));
        assert_eq!(open(&mut opener, &packets[36]), Err(Refused::Replayed), "too old to tell");
        assert!(open(&mut opener, &packets[199]).is_ok());
        assert_eq!(open(&mut opener, &packets[100]), Err(Refused::Replayed));
        assert!(open(&mut opener, &packets[150]).is_ok());
    }

    #[test]
    fn links_have_windows_of_their_own() {
        let ring = keyring(1, "my", Cipher::default());
        let mut sealer = sealer(&ring, 3);
        let slow = sealer.seal(LinkId(1), b"x");
        let mut opener = Opener::new(ring);
        for _ in 0..100 {
            assert!(open(&mut opener, &sealer.seal(LINK, b"x")).is_ok());
        }
        assert!(open(&mut opener, &slow).is_ok());
    }

    #[test]
    fn while_rekeying_both_keys_are_good_and_afterwards_only_the_new_one() {
        let old = keyring(1, "my", Cipher::default());
        let mut sealer_old = sealer(&old, 3);
        let new = keyring(2, "my", Cipher::default());
        let mut both = new.clone();
        both.accept_older(AuthKey::new(&[1; 128], "my").unwrap());
        let mut sealer_new = sealer(&both, 3);
        let mut opener = Opener::new(old);
        assert_eq!(open(&mut opener, &sealer_new.seal(LINK, b"x")), Err(WRONG_KEY));
        opener.set_keyring(both);
        assert!(open(&mut opener, &sealer_old.seal(LINK, b"x")).is_ok());
        assert!(open(&mut opener, &sealer_new.seal(LINK, b"x")).is_ok());
        opener.set_keyring(new);
        assert_eq!(open(&mut opener, &sealer_old.seal(LINK, b"x")), Err(WRONG_KEY));
        assert!(open(&mut opener, &sealer_new.seal(LINK, b"x")).is_ok());
    }

    #[test]
    fn a_sealer_that_comes_back_to_a_key_goes_on_counting() {
        let one = keyring(1, "my", Cipher::default());
        let two = keyring(2, "my", Cipher::default());
        let mut sealer = sealer(&one, 3);
        let mut opener = Opener::new(one.clone());
        assert!(open(&mut opener, &sealer.seal(LINK, b"x")).is_ok());
        sealer.rekey(&two);
        sealer.rekey(&one);
        assert!(open(&mut opener, &sealer.seal(LINK, b"x")).is_ok(), "not a repeated counter");
    }

    #[test]
    fn a_short_key_is_refused() {
        assert_eq!(
            AuthKey::new(b"secret", "my").unwrap_err().to_string(),
            "the key has 6 bytes, at least 16 are needed; create one with corosync-keygen"
        );
    }
}
