// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.GroupSettings;

/// What one seed of [GroupSimulation] is. Times are the longest ones; weights say how often a fault
/// is chosen among the others.
///
/// @param nodes that can coordinate
/// @param groups whose records share one partition
/// @param consumers members on the real client core
/// @param stubs members on a stub and a loop
/// @param heartbeatMembers KIP-848 members that report only changes
/// @param settings of the coordinators
/// @param rebalanceMs how long a member may take to let go
/// @param commitMs how long a consumer tries a commit
/// @param appendMs until a majority has what was appended
/// @param batchRecords records that reach the log in one piece
/// @param delayMs of a message
/// @param latePerMille joins that arrive after their client has given them up
/// @param faultMs average time between two faults
/// @param coordinatorChange weight of planned changes of the coordinator
/// @param staleCoordinator weight of changes that the old coordinator does not hear of
/// @param crashNode weight of nodes that die
/// @param pauseNode weight of nodes that stop and go on
/// @param crash weight of members that die
/// @param pause weight of members that stop and go on
/// @param streamBreak weight of streams that break
/// @param slow weight of programs that are busy for long
/// @param close weight of members that leave
/// @param topic weight of topics that come, grow and go
/// @param adminOperation weight of offsets and groups that are changed from outside
/// @param compact weight of cleaning the log
record GroupSimulationPlan(
        int nodes,
        int groups,
        int consumers,
        int stubs,
        int heartbeatMembers,
        GroupSettings settings,
        int rebalanceMs,
        int commitMs,
        int appendMs,
        int batchRecords,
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

    /// Faults stop here, in virtual milliseconds.
    static final long HEAL_AT_MS = 20_000;

    /// All must be well here: a client waits five seconds for a node that does not take it in, then
    /// a session may have to end, and what a lost member had must be handed on.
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
                new GroupSettings(
                        engine.pick(1_500, 3_000),
                        engine.pick(200, 500),
                        consumers + stubs + heartbeatMembers + engine.pick(0, 100),
                        engine.pick(2_000, 1_000_000),
                        engine.pick(1_500, 3_000),
                        0,
                        0),
                engine.pick(800, 2_500),
                engine.pick(2_000, 30_000),
                engine.pick(4, 20, 200),
                engine.pick(1, 2, 1_000, 1_000),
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
