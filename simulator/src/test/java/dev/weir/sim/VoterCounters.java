// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the events in a run of [VoterSimulation].
final class VoterCounters extends SimulationCounters {

    long elections;
    long commits;
    long restores;
    long undetectableRestores;
    long staleDisksFound;
    long recoveries;
    long clones;
    long divergences;
    long discards;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "election", elections);
        requireNonZero(missing, "commit", commits);
        requireNonZero(missing, "restored disk", restores);
        requireNonZero(missing, "restored disk that no voter can recognize", undetectableRestores);
        requireNonZero(missing, "stale disk that was recognized", staleDisksFound);
        requireNonZero(missing, "recovery of a stale voter", recoveries);
        requireNonZero(missing, "clone", clones);
        requireNonZero(missing, "divergence", divergences);
        requireNonZero(missing, "discarded history", discards);
        return missing;
    }
}
