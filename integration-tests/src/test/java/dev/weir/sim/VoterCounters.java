// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the events in a run of [VoterSimulation].
final class VoterCounters extends Tally {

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
    List<String> missing() {
        var missing = new ArrayList<String>();
        demand(missing, "election", elections);
        demand(missing, "commit", commits);
        demand(missing, "restored disk", restores);
        demand(missing, "restored disk that no voter can recognize", undetectableRestores);
        demand(missing, "stale disk that was recognized", staleDisksFound);
        demand(missing, "recovery of a stale voter", recoveries);
        demand(missing, "clone", clones);
        demand(missing, "divergence", divergences);
        demand(missing, "discarded history", discards);
        return missing;
    }
}
