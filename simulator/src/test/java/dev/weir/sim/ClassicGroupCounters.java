// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Counts the faults and events that occurred in a [ClassicGroupSimulation] run.
final class ClassicGroupCounters extends CoordinatorCounters {

    long partialWrites;
    long generations;
    long commits;
    long rejected;
    long lost;
    long crashes;

    @Override
    List<String> missingEvents() {
        var missing = super.missingEvents();
        requireNonZero(missing, "partially written generation", partialWrites);
        requireNonZero(missing, "generation", generations);
        requireNonZero(missing, "commit", commits);
        requireNonZero(missing, "rejected commit", rejected);
        requireNonZero(missing, "lost message", lost);
        requireNonZero(missing, "member crash", crashes);
        return missing;
    }
}
