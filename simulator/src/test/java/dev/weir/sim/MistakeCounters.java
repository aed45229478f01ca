// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts events, such as metadata rollbacks and unclean elections, in the simulation of operator
/// mistakes ([MistakeSimulation]). The counts show whether the simulation reached the situations
/// that it is meant to test.
final class MistakeCounters extends SimulationCounters {
    long acknowledged;
    long commits;
    long aborts;
    long interruptedWrites;
    long seedsWithDamagedCopy;
    long seedsWithDestroyedRecord;
    long seedsReadableDespiteDamage;
    long seedsWithQuarantine;
    long healthySeeds;
    long rollbacks;
    long haltedVoters;
    long rollbackRecoveries;
    long newFormations;
    long joinedFormations;
    long refusedMetadata;
    long quorumRecoveries;
    long supersededVoters;
    long joinedClones;
    long rejectedClones;
    long tombstoneRemovals;
    long markerRemovals;
    long uncleanElections;
    long salvages;
    long backups;
    long refusedBackups;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "power cut during a write", interruptedWrites);
        requireNonZero(missing, "damaged copy of a record", seedsWithDamagedCopy);
        requireNonZero(missing, "damage that needs no operator", seedsReadableDespiteDamage);
        requireNonZero(missing, "healthy cluster", healthySeeds);
        requireNonZero(missing, "unclean election", uncleanElections);
        requireNonZero(missing, "backup", backups);
        requireNonZero(missing, "committed transaction", commits);
        requireNonZero(missing, "aborted transaction", aborts);
        requireNonZero(missing, "rollback of the metadata", rollbacks);
        return missing;
    }
}
