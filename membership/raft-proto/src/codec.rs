//! Implements the rust-protobuf `Message` trait, which the `raft` crate calls, on top of prost.

use std::any::Any;
use std::sync::OnceLock;

use protobuf::error::WireError;
use protobuf::reflect::MessageDescriptor;
use protobuf::{
    Clear, CodedInputStream, CodedOutputStream, Message, ProtobufError, ProtobufResult,
    UnknownFields,
};

use crate::eraftpb;

/// Provides a static default value to return for an absent message field.
pub(crate) trait DefaultRef: Sized + 'static {
    fn default_ref() -> &'static Self;
}

fn wire_error() -> ProtobufError {
    ProtobufError::WireError(WireError::Other)
}

macro_rules! through_prost {
    ($($message:ident),+ $(,)?) => {$(
        impl DefaultRef for eraftpb::$message {
            fn default_ref() -> &'static Self {
                static DEFAULT: OnceLock<eraftpb::$message> = OnceLock::new();
                DEFAULT.get_or_init(Self::default)
            }
        }

        impl Clear for eraftpb::$message {
            fn clear(&mut self) {
                prost::Message::clear(self);
            }
        }

        impl Message for eraftpb::$message {
            fn is_initialized(&self) -> bool {
                true
            }

            fn compute_size(&self) -> u32 {
                u32::try_from(prost::Message::encoded_len(self)).unwrap_or(u32::MAX)
            }

            fn get_cached_size(&self) -> u32 {
                self.compute_size()
            }

            fn write_to_bytes(&self) -> ProtobufResult<Vec<u8>> {
                Ok(prost::Message::encode_to_vec(self))
            }

            fn merge_from_bytes(&mut self, bytes: &[u8]) -> ProtobufResult<()> {
                prost::Message::merge(self, bytes).map_err(|_| wire_error())
            }

            // prost works only on whole buffers. The `raft` crate never calls these two streaming
            // methods.
            fn merge_from(&mut self, _: &mut CodedInputStream<'_>) -> ProtobufResult<()> {
                Err(wire_error())
            }

            fn write_to_with_cached_sizes(&self, _: &mut CodedOutputStream<'_>) -> ProtobufResult<()> {
                Err(wire_error())
            }

            fn get_unknown_fields(&self) -> &UnknownFields {
                static UNKNOWN: OnceLock<UnknownFields> = OnceLock::new();
                UNKNOWN.get_or_init(UnknownFields::new)
            }

            fn mut_unknown_fields(&mut self) -> &mut UnknownFields {
                unreachable!("prost keeps no unknown fields, and raft asks for none")
            }

            fn as_any(&self) -> &dyn Any {
                self
            }

            fn descriptor(&self) -> &'static MessageDescriptor {
                unreachable!("prost has no descriptors, and raft asks for none")
            }

            fn new() -> Self {
                Self::default()
            }

            fn default_instance() -> &'static Self {
                Self::default_ref()
            }
        }
    )+};
}

through_prost!(
    ConfChange,
    ConfChangeSingle,
    ConfChangeV2,
    ConfState,
    Entry,
    HardState,
    Message,
    Snapshot,
    SnapshotMetadata,
);
