// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.transaction.core.TransactionSettings;

import java.util.Map;
import java.util.TreeMap;

/// The parameters of one [TransactionSimulation] run, chosen at random from its seed.
///
/// @param shards the number of partitions of `__transaction_state`
/// @param lagMs `replica.lag.time.max.ms`
/// @param flushMs the maximum duration of a flush
/// @param imageMs the maximum delay before a metadata update reaches a node
/// @param segmentBytes the segment size of the topics that transactions write to
/// @param keys the number of distinct record keys
/// @param offsetMapBytes the size of compaction's key-to-offset map, which may be too small for all
///   keys
/// @param hasRetention whether retention deletes old segments of the simulation's non-compacted
///   topic
/// @param network the faults injected into all messages
/// @param transactionMessages further faults injected into the messages between transaction
///   coordinators and partitions
/// @param lateRequestPerMille how many of 1,000 client requests arrive after their timeout
/// @param faultMs the average time between two faults
/// @param faultWeights the relative frequency of each kind of fault; 0 disables it
/// @param legacyPerMille how many of 1,000 application instances use the transaction protocol from
///   before KIP-890 part 2
/// @param maxEpoch the highest epoch of a producer id
/// @param idExpirationMs the idle time after which a transactional id is deleted
/// @param offsetsRetentionMs the time for which a group without members keeps its offsets
/// @param thinkMs the maximum pause of an application between two transactions
record TransactionSimulationPlan(
        int nodes,
        int replicationFactor,
        int minInsync,
        int shards,
        int lagMs,
        int flushMs,
        int imageMs,
        int segmentBytes,
        int keys,
        int offsetMapBytes,
        boolean hasRetention,
        SimNetwork.FaultRates network,
        SimNetwork.FaultRates transactionMessages,
        int lateRequestPerMille,
        int faultMs,
        Map<TransactionFaultInjector.Fault, Integer> faultWeights,
        int legacyPerMille,
        short maxEpoch,
        int idExpirationMs,
        int offsetsRetentionMs,
        int thinkMs) {

    /// The virtual time at which fault injection stops.
    static final long HEAL_AT_MS = 4_500;

    static TransactionSimulationPlan random(SimulationEngine engine) {
        int replicationFactor = engine.pick(2, 2, 3);
        var weights = new TreeMap<TransactionFaultInjector.Fault, Integer>();
        for (var fault : TransactionFaultInjector.Fault.values()) {
            weights.put(fault, fault.weight() * engine.pick(0, 1, 1, 3));
        }
        return new TransactionSimulationPlan(
                replicationFactor + 1,
                replicationFactor,
                engine.pick(1, 2, replicationFactor - 1),
                engine.pick(1, 1, 2),
                engine.pick(300, 1_000),
                engine.pick(3, 10, 40),
                engine.pick(10, 40, 300),
                engine.pick(300, 500, 900),
                engine.pick(3, 10, 40),
                engine.pick(384, 4 << 10),
                engine.chance(300),
                new SimNetwork.FaultRates(
                        engine.pick(0, 0, 3), engine.pick(0, 0, 5), engine.pick(0, 10)),
                new SimNetwork.FaultRates(
                        engine.pick(0, 30, 200), engine.pick(0, 50, 200), engine.pick(0, 100, 400)),
                engine.pick(10, 40, 150),
                engine.pick(120, 250, 500),
                weights,
                engine.pick(0, 0, 500, 1_000),
                (short) engine.pick(5, 5, 5, 1_000),
                engine.pick(300, 1_000_000_000, 1_000_000_000),
                engine.pick(200, 1_000_000_000),
                engine.pick(10, 80, 200));
    }

    /// Returns a plan without faults, for a scripted run with one protocol.
    static TransactionSimulationPlan withoutFaults(boolean isLegacy) {
        var reliable = new SimNetwork.FaultRates(0, 0, 0);
        return new TransactionSimulationPlan(
                3,
                2,
                1,
                1,
                1_000,
                3,
                10,
                16 << 10,
                10,
                4 << 10,
                false,
                reliable,
                reliable,
                0,
                0,
                Map.of(),
                isLegacy ? 1_000 : 0,
                TransactionSettings.MAX_EPOCH,
                Integer.MAX_VALUE,
                Integer.MAX_VALUE,
                1);
    }
}
