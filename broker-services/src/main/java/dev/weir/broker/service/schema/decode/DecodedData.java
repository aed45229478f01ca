// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import dev.weir.broker.service.schema.state.SchemaSizes;
import dev.weir.schema.SchemaType;

import org.jspecify.annotations.Nullable;

/// A key or value that names a schema: its JSON, or the reason why it has none. Immutable.
///
/// @param schemaId 0 if the record names an unknown GUID
/// @param type null if the schema is unknown
/// @param json null if the data cannot be decoded
/// @param error empty if there is JSON
/// @param isTruncated whether `json` is only the start of the document
public record DecodedData(
        int schemaId,
        @Nullable SchemaType type,
        @Nullable String json,
        String error,
        boolean isTruncated) {

    /// The size of the other fields in a response, with tags and lengths.
    private static final int OVERHEAD_BYTES = 32;

    static DecodedData ofError(int schemaId, @Nullable SchemaType type, String error) {
        return new DecodedData(schemaId, type, null, error, false);
    }

    /// Returns an upper estimate of the size in a response, in bytes.
    long sizeBytes() {
        return OVERHEAD_BYTES + SchemaSizes.utf8Bytes(json == null ? error : json);
    }

    /// Replaces the JSON with an error if [#sizeBytes] exceeds `maxBytes`.
    DecodedData limitTo(long maxBytes) {
        if (json == null || sizeBytes() <= maxBytes) {
            return this;
        }
        return ofError(
                schemaId,
                type,
                "the JSON needs %d bytes, but only %d are available; decode the data in the client"
                        .formatted(sizeBytes(), Math.max(0, maxBytes)));
    }

    /// Shortens the JSON to at most `maxBytes` of UTF-8, without splitting a character.
    DecodedData truncate(int maxBytes) {
        if (json == null) {
            return this;
        }
        long bytes = 0;
        for (int i = 0; i < json.length(); i++) {
            bytes += SchemaSizes.utf8Bytes(json.charAt(i));
            if (bytes > maxBytes) {
                int end = i > 0 && Character.isLowSurrogate(json.charAt(i)) ? i - 1 : i;
                return new DecodedData(schemaId, type, json.substring(0, end), "", true);
            }
        }
        return this;
    }
}
