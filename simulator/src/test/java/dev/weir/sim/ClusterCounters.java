// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the faults and events that occurred in a [ClusterSimulation] run.
final class ClusterCounters extends NetworkCounters {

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
    long reassignments;
    long replacedLeaders;
    long replacedAllReplicas;
    long raisedReplicationFactors;
    long loweredReplicationFactors;
    long reorders;
    long cancels;
    long rejectedCancels;
    long replacedTargets;
    long readdedReplicas;
    long decommissions;
    long failoversWhileReassigning;
    long sourceRestarts;
    long targetRestarts;
    long metadataStalls;
    long deletedReplicas;
    long deletedStrays;
    long balancedLeaders;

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
        requireNonZero(missing, "completed reassignment", reassignments);
        requireNonZero(missing, "reassigned leader", replacedLeaders);
        requireNonZero(missing, "replacement of all replicas", replacedAllReplicas);
        requireNonZero(missing, "raised replication factor", raisedReplicationFactors);
        requireNonZero(missing, "lowered replication factor", loweredReplicationFactors);
        requireNonZero(missing, "reordered replicas", reorders);
        requireNonZero(missing, "cancelled reassignment", cancels);
        requireNonZero(missing, "rejected cancel", rejectedCancels);
        requireNonZero(missing, "replaced target", replacedTargets);
        requireNonZero(missing, "replica that was added again", readdedReplicas);
        requireNonZero(missing, "decommission", decommissions);
        requireNonZero(
                missing, "controller failover during a reassignment", failoversWhileReassigning);
        requireNonZero(missing, "restart of a source", sourceRestarts);
        requireNonZero(missing, "restart of a target", targetRestarts);
        requireNonZero(missing, "delayed metadata", metadataStalls);
        requireNonZero(missing, "deleted replica", deletedReplicas);
        requireNonZero(missing, "replica deleted after a restart", deletedStrays);
        requireNonZero(missing, "balanced leader", balancedLeaders);
        return missing;
    }
}
