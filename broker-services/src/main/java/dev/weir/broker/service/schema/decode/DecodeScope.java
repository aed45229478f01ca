// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.decode;

import org.jspecify.annotations.Nullable;

/// Selects the parts of a record to decode, and the schemas that may be used for them.
///
/// @param groupTopic null to use the schemas that the caller may see. A group's filter must give
///   the same result for every member, so it uses only the key and value subjects of this topic
public record DecodeScope(boolean hasKey, boolean hasValue, @Nullable String groupTopic) {

    /// Decodes nothing.
    public static final DecodeScope NONE = new DecodeScope(false, false, null);

    /// Decodes both parts, with the caller's permissions.
    public static final DecodeScope ALL = new DecodeScope(true, true, null);
}
