// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.json;

import dev.weir.schema.SchemaLimits;

import org.jspecify.annotations.Nullable;

/// The location of a subschema, for messages. Children share their parent's part, because complete
/// strings would take quadratic memory.
///
/// @param segment a property name or index, or a whole URI reference if there is no parent
record Pointer(@Nullable Pointer parent, String segment) {

    static final Pointer ROOT = new Pointer(null, "#");

    Pointer append(String child) {
        return new Pointer(this, child);
    }

    @Override
    public String toString() {
        return SchemaLimits.abbreviate(
                parent == null
                        ? segment
                        : parent + "/" + segment.replace("~", "~0").replace("/", "~1"));
    }
}
