// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.health.core;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.explain.core.LeaderReport;
import dev.weir.broker.operations.diagnostics.explain.core.LeaderlessFindings;
import dev.weir.broker.operations.diagnostics.explain.core.PartitionFacts;
import dev.weir.broker.operations.diagnostics.health.core.ClusterFinding.Subject;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.PartitionState;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/// Checks cluster health for partitions that are offline, below `min.insync.replicas` or
/// under-replicated. Each category is reported as one finding, because it may contain thousands of
/// partitions.
///
/// @param leaderless the number of partitions without a leader
/// @param underMinIsr the number of partitions that have a leader but reject writes with acks=all
/// @param withSingleIsr the number of replicated partitions with only one in-sync replica
record UnhealthyPartitionFindings(
        int leaderless, int underMinIsr, int withSingleIsr, List<ClusterFinding> findings) {

    /// The partitions that have the same problem.
    private static final class Category {
        /// The names of the first two visible partitions.
        private final List<String> names = new ArrayList<>();

        private int size;

        /// The first visible partition or, if there is none, a hidden one.
        private @Nullable Example example;

        private long sinceMs = Long.MAX_VALUE;

        void add(Example partition, long since, Visibility visibility) {
            size++;
            sinceMs = Math.min(sinceMs, since);
            if (names.isEmpty()) {
                example = partition;
            }
            if (names.size() < 2 && visibility.topics().test(partition.topic().name())) {
                names.add(partition.topic().name() + "-" + partition.partition());
            }
        }

        /// Returns the subject and verb of a title, such as `orders-0 has` or `12 partitions have`.
        String subject(String singular, String plural) {
            return size == 1
                    ? (names.isEmpty() ? "1 partition" : names.getFirst()) + " " + singular
                    : DisplayText.partitions(size) + " " + plural;
        }

        /// Returns a suffix with examples, such as `, orders-0 and orders-3 among them`.
        String examples() {
            return size == 1 || names.isEmpty()
                    ? ""
                    : ", "
                            + String.join(" and ", names)
                            + (size == names.size() ? "" : " among them");
        }

        /// Returns the category's finding, or empty if it has no partitions.
        Optional<ClusterFinding> finding(Function<Example, ClusterFinding> describe) {
            if (example == null) {
                return Optional.empty();
            }
            var finding = describe.apply(example);
            return Optional.of(
                    names.isEmpty()
                            ? finding.withheld(finding.title())
                            : finding.withCommand(example.explainCommand()).withSinceMs(sinceMs));
        }
    }

    /// The partition that is used to explain its whole category.
    private record Example(TopicImage topic, int partition, PartitionState state) {

        String explainCommand() {
            return DisplayText.command("weir explain partition", topic.name()) + " " + partition;
        }
    }

    static UnhealthyPartitionFindings of(ClusterFacts facts, boolean hasController) {
        var leaderless = new Category();
        var underMinIsr = new Category();
        var catchingUp = new Category();
        int withSingleIsr = 0;
        for (var each : facts.unhealthyPartitions().entrySet()) {
            var id = each.getKey();
            var topic = facts.image().topics().topic(id.topicId()).orElse(null);
            var state = facts.image().topics().partition(id).orElse(null);
            if (topic == null || state == null) {
                continue;
            }
            withSingleIsr += state.isr().size() == 1 && state.replicationFactor() > 1 ? 1 : 0;
            var partition = new Example(topic, id.partition(), state);
            if (state.leader().isEmpty()) {
                leaderless.add(partition, each.getValue(), facts.visibility());
            } else if (state.isr().size() < facts.minInsync(topic, state)) {
                underMinIsr.add(partition, each.getValue(), facts.visibility());
            } else if (state.replicas().stream()
                    .anyMatch(node -> !state.isr().contains(node) && !facts.isFenced(node))) {
                catchingUp.add(partition, each.getValue(), facts.visibility());
            }
        }
        var findings = new ArrayList<ClusterFinding>();
        leaderless
                .finding(example -> leaderless(leaderless, example, facts, hasController))
                .ifPresent(findings::add);
        underMinIsr
                .finding(example -> underMinIsr(underMinIsr, example, facts))
                .ifPresent(findings::add);
        catchingUp
                .finding(example -> catchingUp(catchingUp, example, facts))
                .ifPresent(findings::add);
        return new UnhealthyPartitionFindings(
                leaderless.size, underMinIsr.size, withSingleIsr, findings);
    }

    private static ClusterFinding leaderless(
            Category category, Example example, ClusterFacts facts, boolean hasController) {
        var finding =
                LeaderlessFindings.of(
                        new PartitionFacts(
                                facts.image(),
                                example.topic(),
                                example.partition(),
                                facts.configs(),
                                hasController,
                                new LeaderReport.Unavailable("the partition has no leader")));
        boolean mayNeedSalvages =
                category.size > 1 && example.state().replicas().stream().noneMatch(facts::isFenced);
        return ClusterFinding.of(
                HealthCode.PARTITIONS_OFFLINE,
                Subject.topic(example.topic().name()),
                category.subject("has no leader", "have no leader") + category.examples(),
                DisplayText.sentence(finding.cause())
                        + " "
                        + DisplayText.sentence(finding.advice())
                        + (mayNeedSalvages
                                ? " If files or a journal were lost, 'weir topic salvage --all'"
                                        + " covers all of these partitions."
                                : ""));
    }

    private static ClusterFinding underMinIsr(
            Category category, Example example, ClusterFacts facts) {
        int inSync = example.state().isr().size();
        int needed = facts.minInsync(example.topic(), example.state());
        return ClusterFinding.of(
                HealthCode.PARTITIONS_UNDER_MIN_ISR,
                Subject.topic(example.topic().name()),
                category.subject("rejects", "reject")
                        + " writes with acks=all"
                        + category.examples(),
                "%d of %d replicas %s in sync, but min.insync.replicas requires %d. %s must rejoin the ISR."
                        .formatted(
                                inSync,
                                example.state().replicationFactor(),
                                inSync == 1 ? "is" : "are",
                                needed,
                                needed - inSync == 1
                                        ? "One more node"
                                        : needed - inSync + " more nodes"));
    }

    private static ClusterFinding catchingUp(
            Category category, Example example, ClusterFacts facts) {
        var lagging =
                example.state().replicas().stream()
                        .filter(
                                node ->
                                        !example.state().isr().contains(node)
                                                && !facts.isFenced(node))
                        .toList();
        var title =
                category.size == 1 && !category.names.isEmpty()
                        ? category.names.getFirst()
                                + " has "
                                + example.state().isr().size()
                                + " of "
                                + example.state().replicationFactor()
                                + " replicas in sync"
                        : category.subject("is", "are") + " under-replicated" + category.examples();
        return ClusterFinding.of(
                        HealthCode.PARTITIONS_UNDER_REPLICATED,
                        Subject.topic(example.topic().name()),
                        title,
                        DisplayText.sentence(
                                DisplayText.nodes(lagging)
                                        + (lagging.size() == 1
                                                ? " is catching up"
                                                : " are catching up")))
                .selfHealing();
    }
}
