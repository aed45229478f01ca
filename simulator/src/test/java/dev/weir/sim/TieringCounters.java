// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the faults and events of a [TieringSimulation].
final class TieringCounters extends SimulationCounters {
    long acknowledged;
    long commits;
    long commitsWithPages;
    long expiries;
    long emptiedLogs;
    long remoteOnlyReads;
    long abortedUploads;
    long lateRequests;
    long slowRequests;
    long corruptReads;
    long deposedJobs;
    long recordDeletions;
    long uncleanElections;
    long divergedLeaders;
    long replacedDisks;
    long quorumRecoveries;
    long heldReads;
    long restoredClusters;
    long adoptions;
    long purges;
    long delayedDeletions;
    long lostRanges;
    long lastingConflicts;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "commit", commits);
        requireNonZero(missing, "page", commitsWithPages);
        requireNonZero(missing, "remote retention", expiries);
        requireNonZero(missing, "emptied remote log", emptiedLogs);
        requireNonZero(missing, "record that is only remote", remoteOnlyReads);
        requireNonZero(missing, "uploaded aborted record", abortedUploads);
        requireNonZero(missing, "late request", lateRequests);
        requireNonZero(missing, "slow request", slowRequests);
        requireNonZero(missing, "corrupt read", corruptReads);
        requireNonZero(missing, "job of a deposed leader", deposedJobs);
        requireNonZero(missing, "deletion of records", recordDeletions);
        requireNonZero(missing, "unclean election", uncleanElections);
        requireNonZero(missing, "leader without the last remote record", divergedLeaders);
        requireNonZero(missing, "replaced disk", replacedDisks);
        requireNonZero(missing, "quorum recovery", quorumRecoveries);
        requireNonZero(missing, "restore of all disks", restoredClusters);
        requireNonZero(missing, "adoption", adoptions);
        requireNonZero(missing, "purge", purges);
        requireNonZero(missing, "deletion after a grace period", delayedDeletions);
        return missing;
    }
}
