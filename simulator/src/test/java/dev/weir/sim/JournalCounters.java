// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts events, such as flushes and crashes, in [JournalSimulation], which tests the write-ahead
/// journal that the logs of a data directory share. The counts show whether the simulation reached
/// the situations that it is meant to test.
final class JournalCounters extends SimulationCounters {
    long journaledFlushes;
    long refusedFlushes;
    long directFlushes;
    long supersededFlushes;
    long truncations;
    long compactions;
    long deletions;
    long powerLosses;
    long processCrashes;
    long crashesDuringRecovery;
    long ioErrors;
    long reportedLosses;
    long cleanShutdowns;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "flush in the journal", journaledFlushes);
        requireNonZero(missing, "flush that the journal refused", refusedFlushes);
        requireNonZero(missing, "flush of a log's own files", directFlushes);
        requireNonZero(missing, "flush superseded by a truncation", supersededFlushes);
        requireNonZero(missing, "truncation", truncations);
        requireNonZero(missing, "compaction", compactions);
        requireNonZero(missing, "deleted log", deletions);
        requireNonZero(missing, "power loss", powerLosses);
        requireNonZero(missing, "process crash", processCrashes);
        requireNonZero(missing, "crash during recovery", crashesDuringRecovery);
        requireNonZero(missing, "failed flush", ioErrors);
        requireNonZero(missing, "reported loss of the journal", reportedLosses);
        requireNonZero(missing, "clean shutdown", cleanShutdowns);
        return missing;
    }
}
