// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.record.RecordHeader;
import dev.weir.schema.ParsedSchema;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/// A record's key or value in Confluent's wire format, split into its schema and its payload.
///
/// The schema is named by the byte 0 and a 4-byte id, or by the byte 1 and a 16-byte GUID. That
/// prefix is in a header or, if the record has no such header, at the start of the data. Protobuf's
/// message indexes follow the prefix in either place.
///
/// @param payload the input for [ParsedSchema], with a position of its own
public record SchemaEnvelope(SchemaKey schema, ByteBuffer payload) {

    /// The header that can name the schema of a key.
    public static final String KEY_HEADER = "__key_schema_id";

    /// The header that can name the schema of a value.
    public static final String VALUE_HEADER = "__value_schema_id";

    private static final byte ID_MAGIC = 0;
    private static final byte GUID_MAGIC = 1;

    /// Splits a key or value without changing any buffer. Returns null if it names no schema.
    ///
    /// @param headerName [#KEY_HEADER] or [#VALUE_HEADER]; the last such header applies
    public static @Nullable SchemaEnvelope parse(
            ByteBuffer data, List<RecordHeader> headers, String headerName) {
        ByteBuffer header = null;
        for (var each : headers) {
            if (each.key().equals(headerName)) {
                header = each.value();
            }
        }
        var prefixed = (header == null ? data : header).slice();
        var schema = readPrefix(prefixed);
        if (schema == null) {
            return null;
        }
        if (header == null) {
            return new SchemaEnvelope(schema, prefixed);
        }
        if (!prefixed.hasRemaining()) {
            return new SchemaEnvelope(schema, data.slice());
        }
        var joined = ByteBuffer.allocate(prefixed.remaining() + data.remaining());
        return new SchemaEnvelope(schema, joined.put(prefixed).put(data.slice()).flip());
    }

    /// Moves the position of `data` to its payload if its prefix names the schema `id`. Allocates
    /// nothing, but applies only to a record without the header.
    public static boolean trySkipPrefix(ByteBuffer data, int id) {
        int start = data.position();
        if (data.remaining() <= Integer.BYTES
                || data.get(start) != ID_MAGIC
                || data.getInt(start + 1) != id) {
            return false;
        }
        data.position(start + 1 + Integer.BYTES);
        return true;
    }

    /// Returns a payload with the prefix that names the schema `id`.
    public static byte[] encode(int id, byte[] payload) {
        var encoded = new byte[1 + Integer.BYTES + payload.length];
        ByteBuffer.wrap(encoded).put(ID_MAGIC).putInt(id).put(payload);
        return encoded;
    }

    private static @Nullable SchemaKey readPrefix(ByteBuffer prefixed) {
        if (prefixed.remaining() <= Integer.BYTES) {
            return null;
        }
        byte magic = prefixed.get();
        if (magic == ID_MAGIC) {
            return new SchemaKey.Id(prefixed.getInt());
        }
        if (magic == GUID_MAGIC && prefixed.remaining() >= 2 * Long.BYTES) {
            return new SchemaKey.Guid(new UUID(prefixed.getLong(), prefixed.getLong()));
        }
        return null;
    }
}
