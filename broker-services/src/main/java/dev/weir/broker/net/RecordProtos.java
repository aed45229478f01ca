// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.net;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.FoundRecord;
import dev.weir.api.v1.Header;
import dev.weir.api.v1.StoredRecord;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Optional;

/// Converts records to protobuf messages, for clients that read individual records instead of raw
/// batches. Stateless.
public final class RecordProtos {

    private static final byte[] ENVELOPE_START = "{\"schema\":".getBytes(StandardCharsets.UTF_8);
    private static final byte[] PAYLOAD_NAME = ",\"payload\":".getBytes(StandardCharsets.UTF_8);
    private static final int MAX_PAYLOAD_BYTES = 2_000;

    private RecordProtos() {}

    /// Returns an upper estimate of a record's size in a response, in bytes.
    public static long sizeOf(Record record) {
        var key = record.key();
        var value = record.value();
        long size = key == null ? 0 : key.remaining();
        size += value == null ? 0 : value.remaining();
        for (var header : record.headers()) {
            var headerValue = header.value();
            // UTF-8 takes at most four bytes per character.
            size +=
                    header.key().length() * 4L
                            + (headerValue == null ? 0 : headerValue.remaining());
        }
        // Tags, lengths, offset and timestamp.
        return size + 40 + 8L * record.headers().size();
    }

    /// Converts a complete record.
    public static StoredRecord of(Record record) {
        return toBuilder(record, Integer.MAX_VALUE).build();
    }

    /// Converts a record with its key and value each truncated to `maxBytes`, and includes their
    /// original sizes.
    ///
    /// @param maxBytes at least 0
    public static FoundRecord preview(Record record, int maxBytes) {
        var key = record.key();
        var value = record.value();
        var found = FoundRecord.newBuilder();
        envelopePayload(key, maxBytes).ifPresent(found::setKeyPayload);
        envelopePayload(value, maxBytes).ifPresent(found::setValuePayload);
        return found.setRecord(toBuilder(record, maxBytes))
                .setKeyBytes(key == null ? 0 : key.remaining())
                .setValueBytes(value == null ? 0 : value.remaining())
                .build();
    }

    /// Returns the beginning of the payload, if `bytes` is a Kafka Connect JSON envelope that is
    /// longer than `maxBytes`.
    private static Optional<ByteString> envelopePayload(@Nullable ByteBuffer bytes, int maxBytes) {
        if (bytes == null
                || bytes.remaining() <= maxBytes
                || !hasAt(bytes, bytes.position(), ENVELOPE_START)) {
            return Optional.empty();
        }
        for (int index = bytes.position(); index < bytes.limit(); index++) {
            if (hasAt(bytes, index, PAYLOAD_NAME)) {
                var payload = bytes.duplicate().position(index + PAYLOAD_NAME.length);
                return Optional.of(
                        ByteString.copyFrom(
                                payload, Math.min(payload.remaining(), MAX_PAYLOAD_BYTES)));
            }
        }
        return Optional.empty();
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

    private static StoredRecord.Builder toBuilder(Record record, int maxBytes) {
        var stored =
                StoredRecord.newBuilder()
                        .setOffset(record.offset())
                        .setTimestampMs(record.timestampMs());
        var key = record.key();
        if (key != null) {
            stored.setKey(
                    ByteString.copyFrom(key.duplicate(), Math.min(key.remaining(), maxBytes)));
        }
        var value = record.value();
        if (value != null) {
            stored.setValue(
                    ByteString.copyFrom(value.duplicate(), Math.min(value.remaining(), maxBytes)));
        }
        for (var header : record.headers()) {
            var headerValue = header.value();
            var proto = Header.newBuilder().setKey(header.key());
            if (headerValue != null) {
                proto.setValue(ByteString.copyFrom(headerValue.duplicate()));
            }
            stored.addHeaders(proto);
        }
        return stored;
    }
}
