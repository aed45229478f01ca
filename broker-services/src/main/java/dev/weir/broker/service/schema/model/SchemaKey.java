// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import java.util.UUID;

/// Identifies a schema. Clients choose the values, so both forms are comparable, which keeps hash
/// maps fast if hashes collide.
public sealed interface SchemaKey {

    /// The number that the registry has assigned.
    record Id(int id) implements SchemaKey, Comparable<Id> {
        @Override
        public int compareTo(Id other) {
            return Integer.compare(id, other.id);
        }
    }

    /// The identifier that Confluent's serializers put in record headers.
    record Guid(UUID guid) implements SchemaKey, Comparable<Guid> {
        @Override
        public int compareTo(Guid other) {
            return guid.compareTo(other.guid);
        }
    }
}
