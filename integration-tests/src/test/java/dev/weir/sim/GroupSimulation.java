// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.group.core.Assignor;
import dev.weir.broker.group.core.GroupSubscription;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;

/// One run of one seed of consumer groups: the real coordinator on several nodes over a model of
/// its log, and members on the real client core, on stubs, and with KIP-848 heartbeats.
final class GroupSimulation {

    static final List<String> TOPICS = List.of("a", "b", "c");

    private final Engine engine;
    private final GroupPlan plan;
    private final GroupCounters tally = new GroupCounters();
    private final GroupChecker checker;
    private final OffsetsLog log;
    private final GroupMetadata metadata;
    private final List<GroupNode> nodes = new ArrayList<>();
    private final List<GroupClient> clients = new ArrayList<>();
    private final List<GroupStream> streams = new ArrayList<>();
    private long numbers;
    private boolean isFaulty = true;

    /// Runs a seed to its end, or to the first violation.
    static Outcome run(long seed, boolean isTracing) {
        return new GroupSimulation(seed, isTracing).run(seed);
    }

    private GroupSimulation(long seed, boolean isTracing) {
        engine = new Engine(seed, isTracing);
        plan = GroupPlan.draw(engine);
        checker = new GroupChecker(this);
        log = new OffsetsLog(this);
        metadata = new GroupMetadata(this);
        for (int id = 1; id <= plan.nodes(); id++) {
            nodes.add(new GroupNode(this, id));
        }
        for (int group = 0; group < plan.groups(); group++) {
            var name = "g" + group;
            var assignor = Assignor.of(engine.pick(1, 1, 1, 2, 3, 4));
            for (int i = 0; i < plan.consumers(); i++) {
                clients.add(new GroupConsumer(this, profile(name, "c" + i, assignor)));
            }
            for (int i = 0; i < plan.stubs(); i++) {
                clients.add(new GroupStub(this, profile(name, "s" + i, assignor)));
            }
            for (int i = 0; i < plan.heartbeatMembers(); i++) {
                clients.add(new GroupHeartbeatMember(this, profile(name, "h" + i, assignor)));
            }
        }
    }

    private GroupClient.Profile profile(String group, String name, Assignor assignor) {
        var instanceId = engine.below(3) == 0 ? name : "";
        var topics = new TreeSet<String>();
        var pattern = "";
        if (engine.below(4) == 0) {
            pattern = "[ab]";
        } else {
            topics.add("a");
            topics.add(TOPICS.get(engine.below(TOPICS.size())));
        }
        return new GroupClient.Profile(
                group + "/" + name,
                group,
                instanceId,
                new GroupSubscription(topics, pattern, assignor, ""));
    }

    private Outcome run(long seed) {
        @Nullable Violation violation = null;
        try {
            metadata.start(1);
            metadata.create("a", 1 + engine.below(6));
            metadata.create("b", 1 + engine.below(3));
            nodes.forEach(GroupNode::start);
            for (var client : clients) {
                engine.at(engine.below(1_000), "start", client::start);
            }
            new GroupChaos(this).start();
            while (engine.step(GroupPlan.END_MS)) {
                // Every event is checked where it happens.
            }
            new GroupRest(this).check();
        } catch (Violation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new Violation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new Outcome(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                tally,
                plan.toString(),
                trace);
    }

    Engine engine() {
        return engine;
    }

    GroupPlan plan() {
        return plan;
    }

    GroupCounters tally() {
        return tally;
    }

    GroupChecker checker() {
        return checker;
    }

    OffsetsLog log() {
        return log;
    }

    GroupMetadata metadata() {
        return metadata;
    }

    List<GroupNode> nodes() {
        return nodes;
    }

    List<GroupClient> clients() {
        return clients;
    }

    /// Those that neither side has ended.
    List<GroupStream> streams() {
        return streams;
    }

    /// Numbers of streams and calls never come again.
    long nextNumber() {
        return ++numbers;
    }

    long wallMs() {
        return 1_700_000_000_000L + engine.nowMs();
    }

    boolean isFaulty() {
        return isFaulty;
    }

    /// From now on nothing goes wrong.
    void heal() {
        isFaulty = false;
    }

    /// How long an append may take now.
    int appendMs() {
        return isFaulty ? plan.appendMs() : 4;
    }

    int latePerMille() {
        return isFaulty ? plan.latePerMille() : 0;
    }

    /// Whom a node that happens to be asked believes to coordinate; `null` if it does not know.
    @Nullable GroupNode coordinator() {
        var asked = nodes.get(engine.below(nodes.size()));
        if (!asked.isUp() || asked.image().offset() == 0) {
            return null;
        }
        return nodes.get(GroupMetadata.groupsPartition(asked.image()).leader().orElseThrow() - 1);
    }
}
