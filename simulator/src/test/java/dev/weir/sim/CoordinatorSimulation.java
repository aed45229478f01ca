// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupStateRecord;

import java.util.ArrayList;
import java.util.List;

/// The common part of the group simulations. The simulated nodes run the production
/// [CoordinatorRuntime], group state machine and record codec. The cluster metadata and the
/// `__consumer_offsets` partition are replaced by simplified models.
abstract class CoordinatorSimulation {

    final SimulationEngine engine;
    private final SimOffsetsLog log;
    private final SimGroupMetadata metadata;
    private final List<SimCoordinatorNode> nodes = new ArrayList<>();
    private boolean isFaulty = true;

    CoordinatorSimulation(long seed, boolean isTracing) {
        engine = new SimulationEngine(seed, isTracing);
        log = new SimOffsetsLog(this);
        metadata = new SimGroupMetadata(this);
    }

    abstract CoordinatorCounters counters();

    abstract SimOffsetsLog.Plan logPlan();

    /// Creates the shard that a node loads in a leader epoch.
    abstract ObservedGroupShard newShard(int leaderEpoch);

    /// Checks a record that the offsets partition has committed.
    ///
    /// @param isLast whether the record ends its batch
    abstract void onCommitted(GroupStateRecord record, boolean isLast);

    /// Receives an effect that is addressed to the coordinator's node instead of a client.
    void onEffectWithoutCall(SimCoordinatorNode node, GroupEffect effect) {
        throw new InvariantViolation("BROKEN", effect + " has no recipient");
    }

    final SimulationEngine engine() {
        return engine;
    }

    final SimOffsetsLog log() {
        return log;
    }

    final SimGroupMetadata metadata() {
        return metadata;
    }

    final List<SimCoordinatorNode> nodes() {
        return nodes;
    }

    final long wallMs() {
        return 1_700_000_000_000L + engine.nowMs();
    }

    final boolean isFaulty() {
        return isFaulty;
    }

    /// Stops fault injection.
    void heal() {
        isFaulty = false;
    }
}
