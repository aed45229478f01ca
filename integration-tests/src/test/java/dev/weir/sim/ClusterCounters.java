// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the faults and events that occurred in a [ClusterSimulation] run.
final class ClusterCounters extends SimulationCounters {

    long elections;
    long eligibleElections;
    long recoveryElections;
    long truncations;
    long resets;
    long removals;
    long deletions;
    long isrShrinks;
    long isrJoins;
    long tornTails;
    long crashes;
    long powerLosses;
    long powerLossesWithLoss;
    long wipes;
    long staleDisks;
    long staleDisksOfCurrentProcess;
    long staleLeaders;
    long diskFailures;
    long flippedBits;
    long corruptedActiveSegments;
    long repairedRanges;
    long repairReads;
    long quarantinedLogs;
    long newIncarnations;
    long rejectedDuplicates;
    long pauses;
    long networkPartitions;
    long zombies;
    long quorumLeaders;
    long resignations;
    long skipped;
    long unknownProposals;
    long dropped;
    long late;
    long duplicatedMessages;
    long linkBreaks;
    long shutdowns;
    long durabilityChanges;
    long fsyncConfirmed;
    long acknowledged;
    long duplicatesAcknowledged;
    long unknownToClient;
    long rejectedToClient;
    long reads;
    long followerReads;
    long committed;
    long clientOperations;
    long staleEpochRejections;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "election", elections);
        requireNonZero(missing, "truncation", truncations);
        requireNonZero(missing, "ISR shrink", isrShrinks);
        requireNonZero(missing, "torn tail", tornTails);
        requireNonZero(missing, "restart with a new incarnation", newIncarnations);
        requireNonZero(missing, "disk of an earlier process", staleDisks);
        requireNonZero(missing, "disk copied from the last process", staleDisksOfCurrentProcess);
        requireNonZero(missing, "flipped bit", flippedBits);
        requireNonZero(missing, "repaired range", repairedRanges);
        requireNonZero(missing, "rejected duplicate", rejectedDuplicates);
        return missing;
    }
}
