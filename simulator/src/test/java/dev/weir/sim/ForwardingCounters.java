// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the events in a run of [ForwardingSimulation].
final class ForwardingCounters extends SimulationCounters {

    long elections;
    long storedLocally;
    long storedRemotely;
    long rejected;
    long unknown;
    long dropped;
    long notLeader;
    long acceptedByDeposedLeader;
    long lostTails;
    long duplicates;
    long gaps;
    long brokenStreams;
    long pauses;
    long unreachable;
    long notReady;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "leader change", elections);
        requireNonZero(missing, "batch stored locally", storedLocally);
        requireNonZero(missing, "batch stored remotely", storedRemotely);
        requireNonZero(missing, "rejection by a non-leader", notLeader);
        requireNonZero(missing, "batch accepted by a deposed leader", acceptedByDeposedLeader);
        requireNonZero(missing, "lost tail", lostTails);
        requireNonZero(missing, "deduplicated retry", duplicates);
        requireNonZero(missing, "sequence gap after a rejected batch", gaps);
        requireNonZero(missing, "broken stream", brokenStreams);
        requireNonZero(missing, "unresponsive leader", pauses);
        requireNonZero(missing, "unreachable leader", unreachable);
        requireNonZero(missing, "stream that is not ready", notReady);
        return missing;
    }
}
