// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.List;

/// Counts the faults and events that occurred in a [ShareSimulation] run.
final class ShareCounters extends CoordinatorCounters {

    long acquisitions;
    long redeliveries;
    long accepts;
    long renewals;
    long resumedLocks;
    long returns;
    long failingDeliveries;
    long refusals;
    long expiredLocks;
    long unansweredPolls;
    long undeliveredLocks;
    long deadLetters;
    long failedCopies;
    long truncations;
    long reportedLosses;
    long gaps;
    long resets;
    long lockLimits;
    long pendingLimits;
    long memoryLimits;

    @Override
    List<String> missingEvents() {
        var missing = super.missingEvents();
        requireNonZero(missing, "acquisition", acquisitions);
        requireNonZero(missing, "redelivery", redeliveries);
        requireNonZero(missing, "confirmed accept", accepts);
        requireNonZero(missing, "renewal", renewals);
        requireNonZero(missing, "resumed lock", resumedLocks);
        requireNonZero(missing, "delivery that must not use an attempt", returns);
        requireNonZero(missing, "delivery after the fifth failure", failingDeliveries);
        requireNonZero(missing, "refused acknowledgement", refusals);
        requireNonZero(missing, "expired lock", expiredLocks);
        requireNonZero(missing, "poll with an unknown outcome", unansweredPolls);
        requireNonZero(missing, "lock whose response was lost", undeliveredLocks);
        requireNonZero(missing, "dead letter", deadLetters);
        requireNonZero(missing, "failed copy of a dead letter", failedCopies);
        requireNonZero(missing, "truncation", truncations);
        requireNonZero(missing, "loss that the group has reported", reportedLosses);
        requireNonZero(missing, "acquired record that was removed", gaps);
        requireNonZero(missing, "reset", resets);
        requireNonZero(missing, "pause at the lock limit", lockLimits);
        requireNonZero(missing, "pause at the limit of pending records", pendingLimits);
        requireNonZero(missing, "pause at the memory limit", memoryLimits);
        return missing;
    }
}
