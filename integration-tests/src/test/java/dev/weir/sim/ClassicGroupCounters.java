// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of classic groups.
final class ClassicGroupCounters extends SimulationCounters {

    long coordinators;
    long partialWrites;
    long generations;
    long commits;
    long rejected;
    long lost;
    long crashes;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "change of coordinator", coordinators);
        requireNonZero(missing, "generation written in part", partialWrites);
        requireNonZero(missing, "generation", generations);
        requireNonZero(missing, "commit", commits);
        requireNonZero(missing, "refused commit", rejected);
        requireNonZero(missing, "lost message", lost);
        requireNonZero(missing, "crash of a member", crashes);
        return missing;
    }
}
