// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.core.AssignmentStrategy;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.core.GroupSubscription;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// Simulates consumer groups for one seed. The real coordinator runs on several nodes over a model
/// of the offsets log. Members use the real client core, a plain gRPC stub, or KIP-848 heartbeats.
final class GroupSimulation extends CoordinatorSimulation {

    static final List<String> TOPICS = List.of("a", "b", "c");

    private final GroupSimulationPlan plan;
    private final GroupSimulationCounters counters = new GroupSimulationCounters();
    private final GroupInvariantChecker checker;
    private final List<SimGroupClient> clients = new ArrayList<>();
    private final List<SimGroupStream> streams = new ArrayList<>();
    private long lastNumber;

    /// Runs a seed to its end or to the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new GroupSimulation(seed, isTracing).run(seed);
    }

    private GroupSimulation(long seed, boolean isTracing) {
        super(seed, isTracing);
        plan = GroupSimulationPlan.random(engine);
        checker = new GroupInvariantChecker(this);
        for (int id = 1; id <= plan.nodes(); id++) {
            nodes().add(new SimCoordinatorNode(this, id));
        }
        for (int group = 0; group < plan.groups(); group++) {
            var name = "g" + group;
            var assignor = AssignmentStrategy.of(engine.pick(1, 1, 1, 2, 3, 4));
            for (int i = 0; i < plan.consumers(); i++) {
                clients.add(new SimGroupConsumer(this, profile(name, "c" + i, assignor)));
            }
            for (int i = 0; i < plan.stubs(); i++) {
                clients.add(new SimGrpcStubMember(this, profile(name, "s" + i, assignor)));
            }
            for (int i = 0; i < plan.heartbeatMembers(); i++) {
                clients.add(new SimHeartbeatMember(this, profile(name, "h" + i, assignor)));
            }
        }
    }

    private SimGroupClient.Profile profile(String group, String name, AssignmentStrategy assignor) {
        var instanceId = engine.nextInt(3) == 0 ? name : "";
        var topics = new TreeSet<String>();
        var pattern = "";
        if (engine.nextInt(4) == 0) {
            pattern = "[ab]";
        } else {
            topics.add("a");
            topics.add(TOPICS.get(engine.nextInt(TOPICS.size())));
        }
        return new SimGroupClient.Profile(
                group + "/" + name,
                group,
                instanceId,
                new GroupSubscription(topics, pattern, assignor, ""));
    }

    private SimulationResult run(long seed) {
        @Nullable InvariantViolation violation = null;
        try {
            metadata().start(1);
            metadata().create("a", 1 + engine.nextInt(6));
            metadata().create("b", 1 + engine.nextInt(3));
            nodes().forEach(SimCoordinatorNode::start);
            for (var client : clients) {
                engine.schedule(engine.nextInt(1_000), "start", client::start);
            }
            new GroupFaultInjector(this).start();
            while (engine.step(GroupSimulationPlan.END_MS)) {
                // The events check the invariants themselves.
            }
            new GroupConvergenceChecker(this).check();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan.toString(),
                trace);
    }

    GroupSimulationPlan plan() {
        return plan;
    }

    @Override
    GroupSimulationCounters counters() {
        return counters;
    }

    GroupInvariantChecker checker() {
        return checker;
    }

    @Override
    SimOffsetsLog.Plan logPlan() {
        return plan.log();
    }

    @Override
    ObservedGroupShard newShard(int leaderEpoch) {
        return new CheckedGroupShard(this, leaderEpoch);
    }

    @Override
    void onCommitted(GroupStateRecord record, boolean isLast) {
        checker.onCommitted(record, isLast);
    }

    List<SimGroupClient> clients() {
        return clients;
    }

    /// Returns the streams that neither side has closed.
    List<SimGroupStream> streams() {
        return streams;
    }

    /// Returns a unique number for a stream, request or member.
    long nextNumber() {
        return ++lastNumber;
    }

    int latePerMille() {
        return isFaulty() ? plan.latePerMille() : 0;
    }

    /// Returns the coordinator according to a random node, or `null` if that node is down or has no
    /// metadata yet.
    @Nullable SimCoordinatorNode coordinator() {
        var node = nodes().get(engine.nextInt(nodes().size()));
        if (!node.isUp() || node.image().offset() == 0) {
            return null;
        }
        return nodes().get(
                        SimGroupMetadata.groupsPartition(node.image()).leader().orElseThrow() - 1);
    }
}
