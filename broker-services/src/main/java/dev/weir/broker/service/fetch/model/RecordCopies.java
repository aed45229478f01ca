// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.fetch.model;

import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.record.Record;
import dev.weir.record.RecordHeader;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;

/// Copies records out of their batches, for clients that read individual records instead of raw
/// batches. Stateless.
public final class RecordCopies {

    private static final byte[] ENVELOPE_START = "{\"schema\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] PAYLOAD_NAME = ",\"payload\":".getBytes(StandardCharsets.UTF_8);
    private static final int MAX_PAYLOAD_BYTES = 2_000;

    /// A record whose key and value may be truncated.
    ///
    /// @param keyBytes the size of the whole key
    /// @param valueBytes the size of the whole value
    /// @param keyPayload the beginning of the payload, if the key is a truncated Kafka Connect JSON
    ///   envelope
    /// @param valuePayload the same for the value
    /// @param decoded the JSON of the whole key and value, truncated afterwards
    public record Preview(
            Record record,
            int keyBytes,
            int valueBytes,
            @Nullable ByteBuffer keyPayload,
            @Nullable ByteBuffer valuePayload,
            DecodedParts decoded) {

        /// Returns an upper estimate of the size in a response, in bytes.
        public long sizeBytes() {
            return sizeOf(record) + size(keyPayload) + size(valuePayload) + decoded.sizeBytes();
        }
    }

    private RecordCopies() {}

    /// Returns an upper estimate of a record's size in a response, in bytes.
    public static long sizeOf(Record record) {
        long size = (long) size(record.key()) + size(record.value());
        for (var header : record.headers()) {
            // UTF-8 takes at most four bytes per character.
            size += header.key().length() * 4L + size(header.value());
        }
        // Tags, lengths, offset and timestamp.
        return size + 40 + 8L * record.headers().size();
    }

    /// Copies a record with its key and value each truncated to `maxBytes`, which is at least 0.
    public static Record copy(Record record, int maxBytes) {
        var headers = new ArrayList<RecordHeader>(record.headers().size());
        for (var header : record.headers()) {
            headers.add(new RecordHeader(header.key(), copy(header.value(), Integer.MAX_VALUE)));
        }
        return new Record(
                record.offset(),
                record.timestampMs(),
                copy(record.key(), maxBytes),
                copy(record.value(), maxBytes),
                headers);
    }

    /// Like [#copy], and includes the original sizes and the beginning of the JSON.
    public static Preview preview(Record record, DecodedParts decoded, int maxBytes) {
        return new Preview(
                copy(record, maxBytes),
                size(record.key()),
                size(record.value()),
                envelopePayload(record.key(), maxBytes),
                envelopePayload(record.value(), maxBytes),
                decoded.truncate(maxBytes));
    }

    /// Returns the beginning of the payload, if `bytes` is a Kafka Connect JSON envelope that is
    /// longer than `maxBytes`.
    private static @Nullable ByteBuffer envelopePayload(@Nullable ByteBuffer bytes, int maxBytes) {
        if (bytes == null
                || bytes.remaining() <= maxBytes
                || !hasAt(bytes, bytes.position(), ENVELOPE_START)) {
            return null;
        }
        for (int index = bytes.position(); index < bytes.limit(); index++) {
            if (hasAt(bytes, index, PAYLOAD_NAME)) {
                var payload = bytes.duplicate().position(index + PAYLOAD_NAME.length);
                return copy(payload, MAX_PAYLOAD_BYTES);
            }
        }
        return null;
    }

    private static boolean hasAt(ByteBuffer bytes, int index, byte[] expected) {
        int matched = 0;
        while (matched < expected.length
                && index + matched < bytes.limit()
                && bytes.get(index + matched) == expected[matched]) {
            matched++;
        }
        return matched == expected.length;
    }

    private static @Nullable ByteBuffer copy(@Nullable ByteBuffer bytes, int maxBytes) {
        if (bytes == null) {
            return null;
        }
        var copy = new byte[Math.min(bytes.remaining(), maxBytes)];
        bytes.get(bytes.position(), copy);
        return ByteBuffer.wrap(copy);
    }

    private static int size(@Nullable ByteBuffer bytes) {
        return bytes == null ? 0 : bytes.remaining();
    }
}
