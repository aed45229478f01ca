// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupStateRecord;

import java.util.List;

/// Wraps the group coordinator's state machine in order to check two invariants while a
/// [GroupSimulation] runs. The simulation labels its invariants with letters:
///
/// - `M`: the coordinator's in-memory state matches its log.
/// - `P`: the coordinator removes group members only for valid reasons.
final class CheckedGroupShard extends ObservedGroupShard {

    private final GroupSimulation simulation;
    private final SimulationEngine engine;
    private final int leaderEpoch;
    private final MemberRemovalChecker removalChecker;
    private boolean hasJustCommitted;

    CheckedGroupShard(GroupSimulation simulation, int leaderEpoch) {
        super(simulation.plan().settings());
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.leaderEpoch = leaderEpoch;
        this.removalChecker = new MemberRemovalChecker(simulation.plan().settings());
    }

    @Override
    void afterReplay() {
        engine.trace("a coordinator starts in epoch " + leaderEpoch);
        simulation.counters().coordinators++;
        compareWithLog("after a replay");
        removalChecker.begin(groups(), engine.nowMs());
    }

    @Override
    void afterEvent(GroupEvent event) {
        if (engine.isTracing() && !(event instanceof GroupEvent.Committed)) {
            engine.trace("epoch " + leaderEpoch + " " + event);
        }
        removalChecker.onEvent(event, this::groups, engine.nowMs());
    }

    @Override
    void afterTick() {
        removalChecker.onTick(groups(), engine.nowMs());
    }

    @Override
    void afterDrain(List<GroupStateRecord> records) {
        if (hasJustCommitted && records.isEmpty()) {
            compareWithLog("with no append in flight");
        }
    }

    @Override
    void beforeEffects(List<GroupStateRecord> records) {
        hasJustCommitted = !records.isEmpty();
        removalChecker.onCommitted(records, engine.nowMs());
    }

    private void compareWithLog(String context) {
        if (simulation.log().isCurrentEpoch(leaderEpoch)) {
            simulation.checker().compare(groups(), context);
        }
    }
}
