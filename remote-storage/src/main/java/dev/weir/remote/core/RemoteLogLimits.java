// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.core;

import dev.weir.remote.format.DataObjectBuilder;
import dev.weir.remote.format.ManifestPage;

/// The sizes and delays with which a leader maintains a remote log. Tests use small ones.
///
/// These values determine the number of requests to the store. Each commit writes a manifest, and
/// the replaced one is deleted later. Even a partition with few writes therefore costs two PUTs and
/// one DELETE for each upload interval, or for each `local.retention.ms` if that is shorter. A node
/// with little memory writes smaller objects, and so makes more requests.
///
/// @param objectBytes the size at which a data object is complete; its last batch may exceed it
/// @param objectsPerCommit the most entries that one version adds
/// @param delayMs the unit of all delays. It is the shortest time between two uploads that only
///   local retention asks for.
public record RemoteLogLimits(
        int objectBytes, int chunkBytes, int pageEntries, int objectsPerCommit, long delayMs) {

    /// The size of a data object on a node that has enough memory.
    public static final int MAX_OBJECT_BYTES = 32 << 20;

    /// Returns the limits of a node.
    public static RemoteLogLimits of(int objectBytes) {
        return new RemoteLogLimits(
                objectBytes, DataObjectBuilder.CHUNK_BYTES, ManifestPage.MAX_ENTRIES, 4, 5_000);
    }

    /// Returns about how many objects one pass of a collection keeps track of. They take a quarter
    /// of the memory of a data object.
    public int objectsPerPass() {
        return Math.max(64, objectBytes / 64);
    }

    /// Returns how long a batch must be unreadable before it counts as lost.
    public long repairGraceMs() {
        return 12 * delayMs;
    }

    /// Returns the delay after a number of consecutive failures, which is at least 1.
    public long backoffMs(int failures) {
        return Math.min(2 * delayMs, Math.max(1, delayMs / 20) << Math.min(failures - 1, 10));
    }
}
