// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce.encoding;

import dev.weir.broker.service.schema.model.SchemaEnvelope;

import org.jspecify.annotations.Nullable;

import java.util.OptionalInt;

/// The schemas with which the node encodes the JSON keys and values of a request.
///
/// @param key null if keys are stored as they are
/// @param value the same for values
public record RecordSchemas(@Nullable Selector key, @Nullable Selector value) {

    /// Leaves records as they are.
    public static final RecordSchemas NONE = new RecordSchemas(null, null);

    /// Selects a registered schema.
    ///
    /// @param id if present, `subject` and `version` are ignored
    /// @param subject empty for the topic's name followed by `-key` or `-value`
    /// @param version 0 for the latest, which for keys must also be the only one
    /// @param messageName the full name of a Protobuf message, or empty for the first
    public record Selector(OptionalInt id, String subject, int version, String messageName) {

        boolean isLatest() {
            return id.isEmpty() && version == 0;
        }
    }

    public boolean isEmpty() {
        return key == null && value == null;
    }

    /// Returns whether a header must be removed from the encoded records. A header that was copied
    /// from a consumed record would take precedence over the new schema id in the data.
    public boolean supersedesHeader(String name) {
        return (key != null && name.equals(SchemaEnvelope.KEY_HEADER))
                || (value != null && name.equals(SchemaEnvelope.VALUE_HEADER));
    }

    /// Estimates the heap that the names take, which have not been validated.
    public long memoryBytes() {
        return nameBytes(key) + nameBytes(value);
    }

    private static long nameBytes(@Nullable Selector selector) {
        return selector == null
                ? 0
                : 2L * selector.subject.length() + 2L * selector.messageName.length();
    }
}
