// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// The parameters of one [ShareSimulation] run, drawn from its seed.
///
/// @param sessions the number of sessions that are open at once
/// @param keys the number of distinct record keys
/// @param explicitLimit the group's `share.delivery.count.limit`; 0 if it has none
/// @param maxLocks the most acquired records of a partition
/// @param maxPending the number of waiting records at which a partition pauses
/// @param memoryBytes the coordinator's memory limit
/// @param log the latency and failures of the offsets log
/// @param delayMs the maximum delay of an ordinary message
/// @param lossPerMille the rate each of lost, repeated and very late messages
/// @param failurePerMille the rate at which workers do something other than accept a record
/// @param faultMs the maximum time between two faults
/// @param faults the kinds of faults that occur; never empty
record ShareSimulationPlan(
        int sessions,
        int keys,
        Ordering ordering,
        boolean hasDeadLetterTopic,
        int lockMs,
        int explicitLimit,
        int backoffMs,
        int maxLocks,
        int maxPending,
        int memoryBytes,
        SimOffsetsLog.Plan log,
        int delayMs,
        int lossPerMille,
        int failurePerMille,
        int faultMs,
        List<ShareFaultInjector.Fault> faults) {

    /// The group's `share.ordering` during a run.
    enum Ordering {
        NONE,
        KEY,
        CHANGING
    }

    static ShareSimulationPlan random(SimulationEngine engine) {
        var faults = new ArrayList<ShareFaultInjector.Fault>();
        for (var fault : ShareFaultInjector.Fault.values()) {
            if (engine.chance(fault.runsPerMille)) {
                faults.add(fault);
            }
        }
        int sessions = engine.pick(1, 2, 3, 5);
        // Enough for three partitions and the sessions, but for few records.
        int scarceBytes = 14_400 + 2_200 * sessions;
        return new ShareSimulationPlan(
                sessions,
                engine.pick(2, 6, 30),
                Ordering.values()[engine.pick(0, 0, 1, 1, 1, 2)],
                engine.chance(650),
                engine.pick(1_000, 3_000),
                engine.pick(0, 0, 0, 2, 3, 5, 8),
                engine.pick(0, 20, 300),
                engine.pick(4, 2_000, 2_000),
                engine.pick(5, 20_000, 20_000),
                engine.pick(scarceBytes, 1 << 30, 1 << 30),
                new SimOffsetsLog.Plan(
                        engine.pick(4, 20, 80),
                        engine.pick(100, 100, 400, 1 << 20),
                        engine.pick(0, 0, 3, 10)),
                engine.pick(2, 10, 40),
                engine.pick(0, 10, 50),
                engine.pick(30, 200, 500),
                engine.pick(300, 800, 2_000),
                List.copyOf(faults));
    }

    /// Returns the number of failures after which a record is given up.
    int deliveryLimit() {
        if (explicitLimit > 0) {
            return explicitLimit;
        }
        return hasDeadLetterTopic ? 5 : Integer.MAX_VALUE;
    }

    /// Returns whether a record is retried alone, and at the longest delay, after these failures.
    boolean isFailingAfter(int failures) {
        return deliveryLimit() == Integer.MAX_VALUE && failures >= 5;
    }

    boolean hasUncleanElections() {
        return faults.contains(ShareFaultInjector.Fault.ELECT_UNCLEANLY)
                || faults.contains(ShareFaultInjector.Fault.ELECT_FORMER_LEADER);
    }

    /// Returns whether the group can lose its state. Only members would create it again.
    boolean losesState() {
        return hasMembers() && faults.contains(ShareFaultInjector.Fault.ELECT_UNCLEANLY);
    }

    /// Returns whether workers join the group. Offsets can be reset only while it has no members.
    boolean hasMembers() {
        return !faults.contains(ShareFaultInjector.Fault.RESET_OFFSETS);
    }
}
