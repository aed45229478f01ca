// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import org.jspecify.annotations.Nullable;

/// The results of decoding the key and the value of one record. A part is null if it names no
/// schema or was not requested. Immutable.
public record DecodedParts(@Nullable DecodedData key, @Nullable DecodedData value) {

    /// The result for a record that is not decoded.
    public static final DecodedParts NONE = new DecodedParts(null, null);

    /// Returns an upper estimate of the size in a response, in bytes.
    public long sizeBytes() {
        return sizeOf(key) + sizeOf(value);
    }

    /// Replaces JSON with errors so that the remaining JSON fits into `maxBytes`. Prefers the key.
    public DecodedParts limitTo(long maxBytes) {
        if (sizeBytes() <= maxBytes) {
            return this;
        }
        var limitedKey = key == null ? null : key.limitTo(maxBytes);
        return new DecodedParts(
                limitedKey, value == null ? null : value.limitTo(maxBytes - sizeOf(limitedKey)));
    }

    /// Shortens the JSON of each part to at most `maxBytes` of UTF-8.
    public DecodedParts truncate(int maxBytes) {
        return new DecodedParts(
                key == null ? null : key.truncate(maxBytes),
                value == null ? null : value.truncate(maxBytes));
    }

    private static long sizeOf(@Nullable DecodedData data) {
        return data == null ? 0 : data.sizeBytes();
    }
}
