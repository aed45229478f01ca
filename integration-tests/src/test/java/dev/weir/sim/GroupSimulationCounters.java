// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of groups.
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
        requireNonZero(missing, "change of coordinator", coordinators);
        requireNonZero(missing, "lost tail", tailsLost);
        requireNonZero(missing, "kept tail", tailsKept);
        requireNonZero(missing, "append of a deposed coordinator", appendsByDeposedCoordinator);
        requireNonZero(missing, "cleaned record", compactedRecords);
        requireNonZero(missing, "revocation", revocations);
        requireNonZero(missing, "seek back", seeksBack);
        requireNonZero(missing, "acknowledged commit", acknowledged);
        requireNonZero(missing, "commit after the partition went", lateCommits);
        requireNonZero(missing, "forgotten offset", removedOffsets);
        requireNonZero(missing, "member turned away", rejectedMembers);
        requireNonZero(missing, "heartbeat", heartbeats);
        return missing;
    }
}
