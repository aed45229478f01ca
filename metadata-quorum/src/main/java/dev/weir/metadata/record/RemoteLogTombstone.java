// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.validation.ArgumentChecks;

import java.util.UUID;

/// A metadata record that permits deleting a topic's objects after `remote.log.delete.delay.ms`.
/// The controller writes it when a tiered topic is deleted or its tiering is disabled. It replaces
/// the topic's previous tombstone, and stays in the image until the objects are gone.
///
/// @param name the topic's name, which another topic may use by now
/// @param owner pays for the tombstone's memory
/// @param maxVersion the highest version of the objects to delete, inclusive, in all partitions;
///   [#ALL_VERSIONS] if the topic was deleted. Objects of higher versions belong to a topic whose
///   tiering was enabled again.
/// @param delayStartMs the Unix time at which the delay began, or [#NOT_STARTED]. The controller
///   has no wall clock, so the node that deletes the objects supplies it.
public record RemoteLogTombstone(
        UUID topicId, String name, ResourceOwner owner, long maxVersion, long delayStartMs)
        implements RemoteLogRecord {

    /// The `maxVersion` of a deleted topic.
    public static final long ALL_VERSIONS = Long.MAX_VALUE;

    /// The `delayStartMs` of a new tombstone.
    public static final long NOT_STARTED = -1;

    public RemoteLogTombstone {
        ArgumentChecks.atLeast(0, maxVersion, "maxVersion");
        ArgumentChecks.atLeast(NOT_STARTED, delayStartMs, "delayStartMs");
    }

    /// Returns whether the delay has begun.
    public boolean isStarted() {
        return delayStartMs != NOT_STARTED;
    }

    /// Returns a copy whose delay begins at the Unix time `timeMs`.
    public RemoteLogTombstone startedAt(long timeMs) {
        return new RemoteLogTombstone(topicId, name, owner, maxVersion, timeMs);
    }
}
