// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.service.admin.voters.core.RackMap;
import dev.weir.common.text.DisplayText;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.TopicImage;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/// Creates the health report's notices about topics that would not survive the loss of a node or a
/// rack, although the cluster has the nodes to make them safe. An example is a topic with a single
/// replica in a cluster of three nodes.
///
/// Only topics that the caller is authorized to describe are reported. A partition that is being
/// reassigned is judged by its target replicas. Each report uses a new instance, which visits every
/// partition once.
final class TopicLayoutNotices {
    private static final int RECOMMENDED_REPLICATION_FACTOR = 3;

    private final ClusterFacts facts;
    private final RackMap racks;
    private final boolean hasEnoughRacks;
    private final List<Integer> assignable;
    private final List<Integer> live;
    private final Map<Integer, BestPlacement> bestByFactor = new HashMap<>();
    private final SortedSet<String> singleReplica = new TreeSet<>();
    private final SortedSet<String> sharingRack = new TreeSet<>();

    /// The options of `weir topic alter` that correct each topic, by its name.
    private final SortedMap<String, String> withoutSpare = new TreeMap<>();

    /// The highest numbers of replicas that a placement can keep through a failure.
    ///
    /// @param survivors after the loss of a rack or, with too few racks, of a node
    /// @param liveSurvivors after the loss of a rack, if only live nodes may receive replicas
    private record BestPlacement(int survivors, int liveSurvivors) {}

    private TopicLayoutNotices(ClusterFacts facts, RackMap racks, boolean hasEnoughRacks) {
        this.facts = facts;
        this.racks = racks;
        this.hasEnoughRacks = hasEnoughRacks;
        assignable =
                facts.image().brokers().assignable().stream().map(BrokerState::nodeId).toList();
        live = assignable.stream().filter(node -> !facts.isFenced(node)).toList();
    }

    /// @param hasEnoughRacks whether the cluster could survive the loss of a rack
    static List<ClusterNotice> of(ClusterFacts facts, RackMap racks, boolean hasEnoughRacks) {
        var result = new TopicLayoutNotices(facts, racks, hasEnoughRacks);
        if (result.assignable.size() >= RECOMMENDED_REPLICATION_FACTOR) {
            facts.image().topics().all().forEach(result::check);
        }
        return result.notices();
    }

    private void check(TopicImage topic) {
        var minInsyncByFactor = new HashMap<Integer, Integer>();
        for (var state : topic.partitions()) {
            var replicas = state.finalReplicas();
            int factor = replicas.size();
            boolean isSmall = factor < RECOMMENDED_REPLICATION_FACTOR;
            if (isSmall && TopicNameValidator.isInternal(topic.name())) {
                // The controller raises its replication factor.
                continue;
            }
            if (factor == 1) {
                singleReplica.add(topic.name());
                continue;
            }
            int needed =
                    minInsyncByFactor.computeIfAbsent(factor, _ -> facts.minInsync(topic, factor));
            var best = bestByFactor.computeIfAbsent(factor, this::bestPlacement);
            if (best.survivors() < needed) {
                withoutSpare.computeIfAbsent(
                        topic.name(),
                        _ ->
                                isSmall
                                        ? "--replication-factor " + RECOMMENDED_REPLICATION_FACTOR
                                        : "--config min.insync.replicas=" + best.survivors());
            }
            if (racks.survivors(replicas) < Math.min(needed, best.liveSurvivors())) {
                sharingRack.add(topic.name());
            }
        }
    }

    private BestPlacement bestPlacement(int factor) {
        return new BestPlacement(
                hasEnoughRacks ? racks.survivors(racks.spread(assignable, factor)) : factor - 1,
                racks.survivors(racks.spread(live, factor)));
    }

    private List<ClusterNotice> notices() {
        var notices = new ArrayList<ClusterNotice>();
        var names = visible(singleReplica);
        if (!names.isEmpty()) {
            notices.add(
                    new ClusterNotice(
                            HealthCode.SINGLE_REPLICA_TOPICS,
                            topicsHave(names) + " only one replica",
                            "Such a topic is unavailable while its node is down, and is lost if"
                                    + " that node's disk fails.",
                            DisplayText.command(
                                    "weir topic alter",
                                    names.getFirst(),
                                    "--replication-factor " + RECOMMENDED_REPLICATION_FACTOR)));
        }
        names = visible(withoutSpare.keySet());
        if (!names.isEmpty()) {
            notices.add(
                    new ClusterNotice(
                            HealthCode.TOPICS_WITHOUT_SPARE_REPLICA,
                            topicsHave(names) + " no spare replica above min.insync.replicas",
                            "Wherever the replicas are placed, the loss of one "
                                    + (hasEnoughRacks ? "rack" : "node")
                                    + " can stop writes with acks=all.",
                            DisplayText.command(
                                    "weir topic alter",
                                    names.getFirst(),
                                    Objects.requireNonNull(withoutSpare.get(names.getFirst())))));
        }
        names = visible(sharingRack);
        if (!names.isEmpty()) {
            notices.add(
                    new ClusterNotice(
                            HealthCode.REPLICAS_SHARE_RACK,
                            topicsHave(names) + " too many replicas in one rack",
                            "The loss of that rack stops writes with acks=all. This happens if"
                                    + " replicas are placed while a rack is down.",
                            "weir cluster balance"));
        }
        return notices;
    }

    private List<String> visible(Collection<String> topics) {
        return topics.stream().filter(facts.visibility().topics()).toList();
    }

    private static String topicsHave(List<String> names) {
        return (names.size() == 1 ? "Topic " : "Topics ")
                + DisplayText.abbreviatedList(names)
                + (names.size() == 1 ? " has" : " have");
    }
}
