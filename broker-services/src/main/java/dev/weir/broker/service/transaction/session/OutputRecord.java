// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.session;

import dev.weir.broker.foundation.limits.request.ParsedRequestLimits;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;

/// A record that a gRPC client has asked the node to write in a transaction. The node encodes it
/// into a batch on the client's behalf.
///
/// @param timestampMs milliseconds since the Unix epoch; 0 or more
public record OutputRecord(
        long timestampMs,
        @Nullable ByteBuffer key,
        @Nullable ByteBuffer value,
        List<RecordHeader> headers) {

    /// The copies of a record: in its request, in a batch that grows by doubling, and in the
    /// attempt to append that batch. The request is dropped before the attempt starts.
    private static final int COPIES = 3;

    /// The encoded size of a small record's lengths, timestamp and offset.
    private static final long OVERHEAD_BYTES = 8;

    /// Returns the approximate encoded size.
    long sizeBytes() {
        long bytes = OVERHEAD_BYTES + length(key) + length(value);
        for (var header : headers) {
            bytes += 2L + header.key().length() + length(header.value());
        }
        return bytes;
    }

    /// Estimates the heap that the record takes until it is acknowledged.
    long memoryBytes() {
        return COPIES * sizeBytes() + (3L + 2L * headers.size()) * ParsedRequestLimits.PART_BYTES;
    }

    private static int length(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }
}
