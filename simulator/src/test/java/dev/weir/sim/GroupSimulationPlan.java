// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupCoordinatorSettings;

/// The parameters of one [GroupSimulation] run, drawn from its seed. A weight is a fault's
/// frequency relative to the other faults; 0 disables it.
///
/// @param nodes the number of nodes, each of which can be the coordinator
/// @param groups the number of groups; all share one partition of the offsets topic
/// @param consumers the number of members per group that use the real client core
/// @param stubs the number of members per group that use a plain gRPC stub
/// @param heartbeatMembers the number of KIP-848 members per group
/// @param settings the coordinators' settings
/// @param rebalanceMs the time that a member has to release revoked partitions
/// @param commitMs the time for which a consumer retries a commit
/// @param log the latency and failures of the offsets log
/// @param delayMs the maximum delay of a message
/// @param latePerMille the rate of joins that are delayed by 3 to 8 seconds, so that their client
///   may have timed out
/// @param faultMs the average time between two faults
/// @param coordinatorChange the weight of planned coordinator changes
/// @param staleCoordinator the weight of coordinator changes of which the old coordinator is
///   unaware
/// @param crashNode the weight of node crashes
/// @param pauseNode the weight of node pauses
/// @param crash the weight of member crashes
/// @param pause the weight of member pauses
/// @param streamBreak the weight of broken streams
/// @param slow the weight of applications that stop polling for a while
/// @param close the weight of members that leave gracefully
/// @param topic the weight of topic creations, expansions and deletions
/// @param adminOperation the weight of offset changes and group deletions by an admin client
/// @param compact the weight of compactions of the offsets log
record GroupSimulationPlan(
        int nodes,
        int groups,
        int consumers,
        int stubs,
        int heartbeatMembers,
        GroupCoordinatorSettings settings,
        int rebalanceMs,
        int commitMs,
        SimOffsetsLog.Plan log,
        int delayMs,
        int latePerMille,
        int faultMs,
        int coordinatorChange,
        int staleCoordinator,
        int crashNode,
        int pauseNode,
        int crash,
        int pause,
        int streamBreak,
        int slow,
        int close,
        int topic,
        int adminOperation,
        int compact) {

    /// The virtual time at which fault injection stops.
    static final long HEAL_AT_MS = 20_000;

    /// The virtual time by which the groups must have converged. It allows for a client's
    /// five-second join timeout, then a session timeout, and then the reassignment of the expired
    /// member's partitions.
    static final long END_MS = 36_000;

    static GroupSimulationPlan random(SimulationEngine engine) {
        int heartbeatMembers = engine.pick(0, 0, 1, 3);
        int consumers = heartbeatMembers > 1 ? engine.pick(0, 1) : engine.pick(2, 3, 4);
        int stubs = engine.pick(0, 1, 2);
        return new GroupSimulationPlan(
                3,
                engine.pick(1, 1, 2),
                consumers,
                stubs,
                heartbeatMembers,
                new GroupCoordinatorSettings(
                        engine.pick(1_500, 3_000),
                        engine.pick(200, 500),
                        consumers + stubs + heartbeatMembers + engine.pick(0, 100),
                        engine.pick(2_000, 1_000_000),
                        engine.pick(1_500, 3_000),
                        0,
                        0),
                engine.pick(800, 2_500),
                engine.pick(2_000, 30_000),
                new SimOffsetsLog.Plan(
                        engine.pick(4, 20, 200),
                        engine.pick(100, 250, 1 << 20, 1 << 20),
                        engine.pick(0, 0, 3, 10)),
                engine.pick(2, 10, 60),
                engine.pick(0, 0, 100),
                engine.pick(150, 400, 1_000),
                engine.pick(0, 2, 6),
                engine.pick(0, 2, 6),
                engine.pick(0, 2, 4),
                engine.pick(0, 2, 4),
                engine.pick(0, 3, 6),
                engine.pick(0, 3, 6),
                engine.pick(0, 3, 6),
                engine.pick(0, 3, 6),
                engine.pick(0, 3, 6),
                engine.pick(0, 1, 3),
                engine.pick(1, 3),
                engine.pick(1, 3));
    }
}
