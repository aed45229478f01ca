// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Counts the events in a run of [GroupSimulation].
final class GroupSimulationCounters extends CoordinatorCounters {

    long lateJoins;
    long brokenStreams;
    long rejectedMembers;
    long revocations;
    long seeksBack;
    long commits;
    long acknowledged;
    long rejectedCommits;
    long lateCommits;
    long removedOffsets;
    long topicChanges;
    long adminOperations;
    long comparisons;
    long heartbeats;
    long reportsRequested;

    @Override
    List<String> missingEvents() {
        var missing = super.missingEvents();
        requireNonZero(missing, "compacted record", compactedRecords);
        requireNonZero(missing, "revocation", revocations);
        requireNonZero(missing, "seek back", seeksBack);
        requireNonZero(missing, "acknowledged commit", acknowledged);
        requireNonZero(missing, "commit after a revocation", lateCommits);
        requireNonZero(missing, "removed offset", removedOffsets);
        requireNonZero(missing, "rejected member", rejectedMembers);
        requireNonZero(missing, "heartbeat", heartbeats);
        return missing;
    }
}
