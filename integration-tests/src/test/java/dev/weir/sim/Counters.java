// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of the whole cluster.
final class Counters extends Tally {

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
    long oldDisks;
    long oldDisksOfThisProcess;
    long oldLeaders;
    long diskFailures;
    long changedBits;
    long changedHeads;
    long mendedPlaces;
    long readsOfOtherCopies;
    long begunAnew;
    long newIncarnations;
    long rejectedDuplicates;
    long pauses;
    long cuts;
    long zombies;
    long quorumLeaders;
    long renounced;
    long skipped;
    long unknownProposals;
    long dropped;
    long late;
    long repeated;
    long linkBreaks;
    long shutdowns;
    long levelChanges;
    long fsyncConfirmed;
    long acknowledged;
    long duplicatesAnswered;
    long unknownToClient;
    long refusedToClient;
    long reads;
    long followerReads;
    long committed;
    long clientOperations;
    long staleEpochRefused;

    @Override
    List<String> missing() {
        var missing = new ArrayList<String>();
        demand(missing, "election", elections);
        demand(missing, "truncation", truncations);
        demand(missing, "ISR shrink", isrShrinks);
        demand(missing, "torn tail", tornTails);
        demand(missing, "restart with a new incarnation", newIncarnations);
        demand(missing, "disk of an earlier process", oldDisks);
        demand(missing, "disk copied from the last process", oldDisksOfThisProcess);
        demand(missing, "bit changed on a disk", changedBits);
        demand(missing, "mended place", mendedPlaces);
        demand(missing, "rejected duplicate", rejectedDuplicates);
        return missing;
    }
}
