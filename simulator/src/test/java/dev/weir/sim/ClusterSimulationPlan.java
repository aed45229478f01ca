// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

/// The parameters of one [ClusterSimulation] run, drawn from its seed: the cluster's configuration
/// and the frequency of each fault. A weight is a fault's frequency relative to the other faults; 0
/// disables it.
///
/// @param nodes the number of brokers; the first three are also voters
/// @param isFsync whether the topic starts with `durability=fsync`
/// @param sessionMs the broker session timeout
/// @param lagMs `replica.lag.time.max.ms`
/// @param dropPerMille the rate of lost messages
/// @param latePerMille the rate of messages that are reordered by a delay of up to a second
/// @param dupPerMille the rate of messages that are delivered twice
/// @param faultMs the average time between two faults
/// @param crash the weight of process crashes
/// @param powerLoss the weight of power losses on one node
/// @param fullPowerLoss the weight of power losses on all nodes
/// @param pause the weight of process pauses
/// @param networkPartition the weight of network partitions
/// @param wipe the weight of lost data directories
/// @param controller the weight of controller failovers
/// @param leaderTransfer the weight of leadership transfers
/// @param durabilityChange the weight of changes to `durability`
/// @param minInsyncChange the weight of changes to `min.insync.replicas`
/// @param linkBreak the weight of broken replication connections
/// @param shutdown the weight of controlled shutdowns
/// @param lostProposal the rate, per mille, of metadata proposals that are delayed, rejected or
///   timed out
/// @param applyLagMs the maximum delay before a voter applies a committed entry
/// @param flushMs the maximum duration of a flush
/// @param commitMs the maximum time to commit an entry of the metadata log
/// @param torn the rate, per mille, of power losses that interrupt a disk operation
/// @param deliveryMs the producers' delivery timeout
/// @param failDisk the weight of flushes that fail with an I/O error
/// @param hasReassignments whether the operator reassigns partitions
record ClusterSimulationPlan(
        int nodes,
        int partitions,
        int minInsync,
        boolean isFsync,
        int sessionMs,
        int lagMs,
        int dropPerMille,
        int latePerMille,
        int dupPerMille,
        int faultMs,
        int crash,
        int powerLoss,
        int fullPowerLoss,
        int pause,
        int networkPartition,
        int wipe,
        int controller,
        int leaderTransfer,
        int durabilityChange,
        int minInsyncChange,
        int linkBreak,
        int shutdown,
        int lostProposal,
        int applyLagMs,
        int flushMs,
        int commitMs,
        int torn,
        int deliveryMs,
        int failDisk,
        boolean hasReassignments) {

    /// The initial replication factor.
    static final int REPLICATION_FACTOR = 3;

    /// The number of metadata quorum voters, which are nodes 1 to 3.
    static final int VOTERS = 3;

    /// The virtual time at which fault injection stops.
    static final long HEAL_AT_MS = 20_000;

    /// The virtual time by which the cluster must have recovered.
    static final long END_MS = 34_000;

    static ClusterSimulationPlan random(SimulationEngine engine, boolean hasReassignments) {
        int spareNodes = hasReassignments && engine.independentRandom(33).nextInt(3) > 0 ? 1 : 0;
        var min = engine.nextInt(6) == 0 ? 1 : 2;
        var durabilityChange = engine.pick(0, 0, 0, 1, 4);
        return new ClusterSimulationPlan(
                engine.pick(3, 3, 3, 4, 5) + spareNodes,
                engine.pick(1, 1, 2, 3),
                min,
                engine.nextInt(5) < 3,
                engine.pick(400, 700, 1_500),
                engine.pick(400, 1_000, 3_000),
                engine.pick(0, 0, 5, 30),
                engine.pick(0, 10, 40),
                engine.pick(0, 20, 60),
                engine.pick(300, 700, 1_500),
                engine.pick(0, 3, 6),
                engine.pick(0, 3, 6),
                engine.pick(0, 0, 1, 2),
                engine.pick(0, 3),
                engine.pick(0, 3, 6),
                min > 1 ? engine.pick(0, 0, 2) : 0,
                engine.pick(0, 2, 6),
                engine.pick(0, 1, 3),
                durabilityChange,
                engine.pick(0, 0, 1, 4),
                engine.pick(0, 2),
                engine.pick(0, 0, 1),
                engine.pick(0, 0, 10, 40),
                engine.pick(10, 60, 400),
                engine.pick(4, 30, 120),
                engine.pick(8, 8, 120),
                engine.pick(0, 300, 700),
                engine.pick(120_000, 120_000, 3_000),
                min > 1 ? 2 * engine.independentRandom(2).nextInt(2) : 0,
                hasReassignments);
    }
}
