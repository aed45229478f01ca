// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

/// The work that a leader does in the object store, one job at a time for each partition.
public enum RemoteLogJob {
    /// Checks that the committed state is the newest in the store.
    VERIFY,
    /// Uploads records, applies retention, and writes the manifest of the next version.
    UPDATE,
    /// Verifies again, and then lists all objects to delete garbage and to repair missing ones.
    COLLECT;

    /// Returns whether uploads continue while this job fails.
    public boolean isCleanup() {
        return this == COLLECT;
    }
}
