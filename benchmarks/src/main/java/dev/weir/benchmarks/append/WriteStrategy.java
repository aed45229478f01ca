// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks.append;

import java.util.Locale;

/// How bytes reach the page cache, and what lies ahead of the head when they do. The engine itself
/// knows channels over zeros, synced and not.
///
/// @param preallocation ahead of the head
/// @param mapped whether a batch is copied into a mapping that was populated ahead
/// @param stepBytes largest step in which the space grows
record WriteStrategy(Preallocation preallocation, boolean mapped, int stepBytes) {

    /// What lies ahead of the head.
    enum Preallocation {
        /// Written zeros, synced: what topics of durability `fsync` have.
        ZEROS,
        /// Written zeros, not synced: what topics of durability `replicated` have.
        UNSYNCED,
        /// Allocated blocks that the file system knows as never written.
        ALLOCATED,
        /// A hole up to the file's size.
        HOLE,
        /// Nothing: each append grows the file.
        NONE
    }

    /// As `zeros-channel-2`: space, way of writing, largest step in MiB.
    static WriteStrategy parse(String text) {
        var parts = text.split("-", -1);
        if (parts.length != 3) {
            throw new IllegalArgumentException("not space-writing-MiB: " + text);
        }
        return new WriteStrategy(
                Preallocation.valueOf(parts[0].toUpperCase(Locale.ROOT)),
                parts[1].equals("mapped"),
                Integer.parseInt(parts[2]) << 20);
    }
}
