// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaType;

/// Gives access to a node's parsed copy of a schema. A node that has lacked the memory to parse a
/// schema still knows its type and subjects, which is enough to validate ids.
///
/// Thread-safe; never blocks or parses.
public interface ParsedForm {

    SchemaType type();

    /// Returns whether [#parsed] would succeed now. If not, another load parses the schema again.
    boolean isAvailable();

    /// Returns the schema, which callers must not keep while they wait.
    ///
    /// @throws ApiException a retriable error if the node has lacked the memory for it
    ParsedSchema parsed();

    /// Returns whether the cache accounts for the memory of the parsed schema.
    boolean isCached();

    /// A schema that is always available, and is in no cache.
    record Fixed(ParsedSchema parsed) implements ParsedForm {
        @Override
        public SchemaType type() {
            return parsed.type();
        }

        @Override
        public boolean isAvailable() {
            return true;
        }

        @Override
        public boolean isCached() {
            return false;
        }
    }
}
