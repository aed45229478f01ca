// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of producers behind a node that forwards.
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
        requireNonZero(missing, "change of leader", elections);
        requireNonZero(missing, "batch stored here", storedLocally);
        requireNonZero(missing, "batch stored elsewhere", storedRemotely);
        requireNonZero(missing, "refusal by a node that does not lead", notLeader);
        requireNonZero(missing, "batch taken by a deposed leader", acceptedByDeposedLeader);
        requireNonZero(missing, "lost tail", lostTails);
        requireNonZero(missing, "batch sent again and known", duplicates);
        requireNonZero(missing, "gap behind a refused batch", gaps);
        requireNonZero(missing, "broken stream", brokenStreams);
        requireNonZero(missing, "silent leader", pauses);
        requireNonZero(missing, "unreachable leader", unreachable);
        requireNonZero(missing, "stream that takes nothing", notReady);
        return missing;
    }
}
