// SPDX-License-Identifier: Apache-2.0
package dev.weir.record;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/// A key-value header of a record.
///
/// @param key the header's name, which may occur more than once in a record
/// @param value the bytes between the buffer's position and limit, or `null`; use absolute reads or
///   a duplicate
public record RecordHeader(String key, @Nullable ByteBuffer value) {

    /// Creates a header whose value is a UTF-8 encoded string.
    public static RecordHeader ofUtf8(String key, String value) {
        return new RecordHeader(key, ByteBuffer.wrap(value.getBytes(StandardCharsets.UTF_8)));
    }

    /// Returns a copy of the value, or `null` if there is none.
    public byte @Nullable [] valueBytes() {
        return Record.copy(value);
    }

    /// Shows the name and the size of the value, because the value may be confidential.
    @Override
    public String toString() {
        return key + "=" + Record.sizeText(value);
    }
}
