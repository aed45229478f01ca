// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

/// Identifies an object within its partition.
public record ObjectName(ObjectKind kind, ObjectId id) {

    /// Returns the part of the key that follows [PartitionKeys#prefix()].
    @Override
    public String toString() {
        return kind.directory() + id;
    }
}
