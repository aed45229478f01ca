// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.schema.ParsedSchema;

import java.util.Set;
import java.util.function.Supplier;

/// A parsed schema with the subjects that it had when it was last loaded. Immutable.
///
/// @param subjects includes those in which the schema is soft-deleted; not filtered for any caller
public record ResolvedSchema(int id, Supplier<ParsedSchema> parser, Set<String> subjects) {

    public ResolvedSchema(int id, ParsedSchema parsed, Set<String> subjects) {
        this(id, () -> parsed, subjects);
    }

    /// Returns the parsed schema. Callers must not keep it while they wait, so that the JVM can
    /// reclaim it once it has left the cache. It is then parsed again.
    public ParsedSchema parsed() {
        return parser.get();
    }
}
