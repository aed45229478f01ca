// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the faults and events that occurred in a [TransactionSimulation] run.
final class TransactionCounters extends NetworkCounters {

    long seedsWithLegacyClients;
    long commits;
    long aborts;
    long legacyCommits;
    long unrequestedAborts;
    long fencedInstances;
    long protocolChanges;
    long producerIdChanges;
    long expiredIds;
    long restoredCommits;
    long delayedLegacyEnds;
    long rejectedMisbehavior;
    long committedOffsets;
    long discardedOffsets;
    long overlappingOffsets;
    long elections;
    long zombieLeaders;
    long leaderlessPeriods;
    long reassignments;
    long crashes;
    long powerLosses;
    long recoveredOpenTransactions;
    long readRecords;
    long followerReads;
    long skippedAbortedRecords;
    long skippedCompactedRecords;
    long removedMarkers;
    long checkedStableOffsets;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "commit", commits);
        requireNonZero(missing, "abort", aborts);
        requireNonZero(missing, "commit of a legacy client", legacyCommits);
        requireNonZero(missing, "abort that the client did not request", unrequestedAborts);
        requireNonZero(missing, "fenced instance", fencedInstances);
        requireNonZero(missing, "change of protocol", protocolChanges);
        requireNonZero(missing, "change of producer id", producerIdChanges);
        requireNonZero(missing, "expired transactional id", expiredIds);
        requireNonZero(missing, "commit by a restored process", restoredCommits);
        requireNonZero(missing, "delayed EndTxn of a legacy client", delayedLegacyEnds);
        requireNonZero(missing, "rejected misbehavior", rejectedMisbehavior);
        requireNonZero(missing, "committed pending offset", committedOffsets);
        requireNonZero(missing, "discarded pending offset", discardedOffsets);
        requireNonZero(missing, "overlapping pending offsets", overlappingOffsets);
        requireNonZero(missing, "zombie leader", zombieLeaders);
        requireNonZero(missing, "partition without a leader", leaderlessPeriods);
        requireNonZero(missing, "completed reassignment", reassignments);
        requireNonZero(missing, "power loss", powerLosses);
        requireNonZero(missing, "open transaction after a restart", recoveredOpenTransactions);
        requireNonZero(missing, "read from a follower", followerReads);
        requireNonZero(missing, "skipped aborted record", skippedAbortedRecords);
        requireNonZero(missing, "compacted record", skippedCompactedRecords);
        requireNonZero(missing, "marker removed by compaction", removedMarkers);
        requireNonZero(missing, "last stable offset from a leader", checkedStableOffsets);
        return missing;
    }
}
