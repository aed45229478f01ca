// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the events in a run of [GroupSimulation].
final class GroupSimulationCounters extends SimulationCounters {

    long elections;
    long coordinators;
    long tailsKept;
    long tailsLost;
    long appendsByDeposedCoordinator;
    long compactedRecords;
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
        var missing = new ArrayList<String>();
        requireNonZero(missing, "coordinator change", coordinators);
        requireNonZero(missing, "lost tail", tailsLost);
        requireNonZero(missing, "kept tail", tailsKept);
        requireNonZero(missing, "append by a deposed coordinator", appendsByDeposedCoordinator);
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
