// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.health.core;

import dev.weir.broker.explain.core.LeaderWord;
import dev.weir.broker.explain.core.LeaderlessFindings;
import dev.weir.broker.explain.core.PartitionFacts;
import dev.weir.broker.explain.core.Words;
import dev.weir.broker.health.core.ClusterFinding.Subject;
import dev.weir.broker.problem.core.HealthCode;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Objects;

/// What is wrong with partitions, all of a kind in one finding: there may be thousands.
///
/// @param leaderless partitions that nobody leads
/// @param belowMinimum those that are led and take no writes with acks=all
/// @param onOneCopy those of several replicas of which one is in sync
record IllPartitions(
        int leaderless, int belowMinimum, int onOneCopy, List<ClusterFinding> findings) {

    /// Partitions of a kind.
    private static final class Kind {

        private final List<String> names = new ArrayList<>();
        private @Nullable Example example;
        private long sinceMs = Long.MAX_VALUE;

        void add(TopicImage of, TopicIdPartition id, PartitionState now, long since) {
            if (example == null) {
                example = new Example(of, id.partition(), now);
            }
            names.add(of.name() + "-" + id.partition());
            sinceMs = Math.min(sinceMs, since);
        }

        /// `orders-0 has`, `12 partitions have`.
        String subject(String one, String several) {
            return names.size() == 1
                    ? names.getFirst() + " " + one
                    : Words.partitions(names.size()) + " " + several;
        }

        /// `, orders-0 and orders-3 among them`.
        String among() {
            return names.size() == 1
                    ? ""
                    : ", "
                            + String.join(" and ", names.subList(0, Math.min(2, names.size())))
                            + (names.size() == 2 ? "" : " among them");
        }

        /// The first of them; there has to be one.
        Example example() {
            return Objects.requireNonNull(example);
        }
    }

    /// The partition by which a kind is explained.
    private record Example(TopicImage topic, int partition, PartitionState state) {

        String explain() {
            return "weir explain partition " + topic.name() + " " + partition;
        }
    }

    static IllPartitions of(ClusterFacts facts, boolean hasController) {
        var leaderless = new Kind();
        var belowMinimum = new Kind();
        var catchingUp = new Kind();
        int onOneCopy = 0;
        for (var each : facts.ill().entrySet()) {
            var id = each.getKey();
            var topic = facts.image().topics().topic(id.topicId()).orElse(null);
            var state = facts.image().topics().partition(id).orElse(null);
            if (topic == null || state == null) {
                continue;
            }
            onOneCopy += state.isr().size() == 1 && state.replicas().size() > 1 ? 1 : 0;
            if (state.leader().isEmpty()) {
                leaderless.add(topic, id, state, each.getValue());
            } else if (state.isr().size() < facts.minInsync(topic)) {
                belowMinimum.add(topic, id, state, each.getValue());
            } else if (state.replicas().stream()
                    .anyMatch(node -> !state.isr().contains(node) && !facts.isAway(node))) {
                catchingUp.add(topic, id, state, each.getValue());
            }
        }
        var findings = new ArrayList<ClusterFinding>();
        if (!leaderless.names.isEmpty()) {
            findings.add(leaderless(leaderless, facts, hasController));
        }
        if (!belowMinimum.names.isEmpty()) {
            findings.add(belowMinimum(belowMinimum, facts));
        }
        if (!catchingUp.names.isEmpty()) {
            findings.add(catchingUp(catchingUp, facts));
        }
        return new IllPartitions(
                leaderless.names.size(), belowMinimum.names.size(), onOneCopy, findings);
    }

    private static ClusterFinding leaderless(Kind kind, ClusterFacts facts, boolean hasController) {
        var example = kind.example();
        var why =
                LeaderlessFindings.of(
                        new PartitionFacts(
                                facts.image(),
                                example.topic(),
                                example.partition(),
                                facts.configs(),
                                hasController,
                                new LeaderWord.Unheard("there is none")));
        return ClusterFinding.broken(
                        HealthCode.PARTITIONS_OFFLINE,
                        Subject.topic(example.topic().name()),
                        kind.subject("has no leader", "have no leader") + kind.among(),
                        Words.sentence(why.cause()) + " " + Words.sentence(why.advice()))
                .commanding(example.explain())
                .since(kind.sinceMs);
    }

    private static ClusterFinding belowMinimum(Kind kind, ClusterFacts facts) {
        var example = kind.example();
        int inSync = example.state().isr().size();
        int needed = facts.minInsync(example.topic());
        return ClusterFinding.broken(
                        HealthCode.PARTITIONS_UNDER_MIN_ISR,
                        Subject.topic(example.topic().name()),
                        kind.subject("takes", "take") + " no writes with acks=all" + kind.among(),
                        "%d of %d replicas %s in sync, min.insync.replicas asks for %d. %s is enough."
                                .formatted(
                                        inSync,
                                        example.state().replicas().size(),
                                        inSync == 1 ? "is" : "are",
                                        needed,
                                        needed - inSync == 1
                                                ? "One more node"
                                                : needed - inSync + " more nodes"))
                .commanding(example.explain())
                .since(kind.sinceMs);
    }

    private static ClusterFinding catchingUp(Kind kind, ClusterFacts facts) {
        var example = kind.example();
        var behind =
                example.state().replicas().stream()
                        .filter(
                                node ->
                                        !example.state().isr().contains(node)
                                                && !facts.isAway(node))
                        .toList();
        var title =
                kind.names.size() == 1
                        ? kind.names.getFirst()
                                + " has "
                                + example.state().isr().size()
                                + " of "
                                + example.state().replicas().size()
                                + " replicas in sync"
                        : Words.partitions(kind.names.size())
                                + " lack a replica in sync"
                                + kind.among();
        return ClusterFinding.degraded(
                        HealthCode.PARTITIONS_UNDER_REPLICATED,
                        Subject.topic(example.topic().name()),
                        title,
                        Words.sentence(
                                Words.nodes(behind)
                                        + (behind.size() == 1 ? " catches up" : " catch up")))
                .mendingItself()
                .commanding(example.explain())
                .since(kind.sinceMs);
    }
}
