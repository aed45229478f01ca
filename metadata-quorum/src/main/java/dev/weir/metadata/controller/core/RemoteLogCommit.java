// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.validation.ArgumentChecks;

/// A compare-and-set of one partition's [RemoteLogState].
///
/// @param leaderEpoch must be the partition's current leader epoch
/// @param expectedVersion must be the current version of its remote log
/// @param next the new state, with any higher version. Unless it or the current state is empty, its
///   end offset must not be lower than the current one.
public record RemoteLogCommit(
        TopicIdPartition partition, int leaderEpoch, long expectedVersion, RemoteLogState next) {

    public RemoteLogCommit {
        ArgumentChecks.atLeast(0, leaderEpoch, "leaderEpoch");
        ArgumentChecks.atLeast(0, expectedVersion, "expectedVersion");
        if (next.version() <= expectedVersion) {
            throw new IllegalArgumentException(
                    "version " + next.version() + " does not follow " + expectedVersion);
        }
    }

    /// Returns whether the manifest is not one that the current leader wrote for the next version.
    /// The controller then also starts a new leader epoch.
    boolean isAdoption() {
        return !next.isEmpty()
                && (next.version() > expectedVersion + 1
                        || next.manifestEpoch() != leaderEpoch
                        || next.lastLeaderEpoch() > leaderEpoch);
    }
}
