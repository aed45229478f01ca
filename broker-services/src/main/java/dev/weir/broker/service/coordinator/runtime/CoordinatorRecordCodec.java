// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.coordinator.runtime;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.nio.ByteBuffer;

/// Converts a coordinator's records to and from the keys and values of its topic. Stateless.
public interface CoordinatorRecordCodec<R> {

    /// A record read from the log.
    ///
    /// @param metadataOffset the offset of the coordinator's metadata image when it wrote the
    ///   record; 0 for a tombstone
    record Stored<R>(R record, long metadataOffset) {}

    /// Returns the encoded compaction key.
    byte[] key(R record);

    /// Returns the encoded value, or null if the record is a tombstone.
    ///
    /// @param metadataOffset the offset of the metadata image that the record is based on
    byte @Nullable [] value(R record, long metadataOffset);

    /// Decodes a record. A null value is a tombstone. The buffers are valid only during the call.
    ///
    /// @throws IOException if the bytes are not a valid record
    Stored<R> decode(ByteBuffer key, @Nullable ByteBuffer value) throws IOException;
}
