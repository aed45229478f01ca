// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the coordinator events that all consumer group simulations have in common
/// ([CoordinatorSimulation]).
abstract class CoordinatorCounters extends SimulationCounters {

    long elections;
    long coordinators;
    long tailsKept;
    long tailsLost;
    long appendsByDeposedCoordinator;
    long compactedRecords;
    long oversizedBatches;
    long retriedAppends;
    long failedAppends;
    long unknownAppends;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "coordinator change", coordinators);
        requireNonZero(missing, "lost tail", tailsLost);
        requireNonZero(missing, "kept tail", tailsKept);
        requireNonZero(missing, "append by a deposed coordinator", appendsByDeposedCoordinator);
        requireNonZero(missing, "oversized batch", oversizedBatches);
        requireNonZero(missing, "retried append", retriedAppends);
        requireNonZero(missing, "failed append", failedAppends);
        requireNonZero(missing, "append with an unknown outcome", unknownAppends);
        return missing;
    }
}
