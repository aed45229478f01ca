// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.survey;

import dev.weir.broker.admin.EffectiveConfigs;
import dev.weir.broker.explain.core.ClusterFacts;
import dev.weir.broker.explain.core.ClusterFacts.Disk;
import dev.weir.broker.explain.core.ClusterFacts.LateGroup;
import dev.weir.broker.explain.core.ClusterHealth;
import dev.weir.broker.explain.core.StopAdvice;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.survey.core.GroupLag;
import dev.weir.broker.survey.core.GroupLag.PartitionLag;
import dev.weir.broker.survey.core.NodeReport;
import dev.weir.broker.survey.core.Survey;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;

import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;

/// Gathers what the cluster is judged by. Stateless; any thread.
public record Judge(
        MetadataSource metadata,
        EffectiveConfigs configs,
        Incidents incidents,
        ClusterSurvey surveys) {

    /// Whether all is well.
    public ClusterHealth health(Survey survey) {
        return ClusterHealth.of(facts(survey));
    }

    /// For each node whether it may be stopped.
    public Map<Integer, StopAdvice> stops(Survey survey, Collection<Integer> voters) {
        var facts = facts(survey);
        return facts.image().brokers().all().stream()
                .collect(
                        Collectors.toMap(
                                broker -> broker.nodeId(),
                                broker -> StopAdvice.of(broker.nodeId(), facts, voters)));
    }

    private ClusterFacts facts(Survey survey) {
        var image = metadata.image();
        var away = new HashMap<Integer, Long>();
        for (var broker : image.brokers().all()) {
            if (broker.isFenced()) {
                away.put(broker.nodeId(), incidents.awaySince(broker.nodeId()).orElse(0));
            }
        }
        var disks =
                survey.nodes().values().stream()
                        .flatMap(
                                node ->
                                        node.machine().directories().stream()
                                                .map(
                                                        each ->
                                                                new Disk(
                                                                        node.nodeId(),
                                                                        each.path(),
                                                                        each.totalBytes(),
                                                                        each.freeBytes())))
                        .toList();
        var doubts = new TreeMap<Integer, String>();
        survey.nodes()
                .forEach(
                        (id, node) -> {
                            if (!node.machine().clockDoubt().isEmpty()) {
                                doubts.put(id, node.machine().clockDoubt());
                            }
                        });
        var labels = new HashMap<String, Map<String, String>>();
        for (var node : survey.nodes().values()) {
            node.groups()
                    .forEach(group -> labels.put(group.summary().group(), group.memberLabels()));
        }
        return new ClusterFacts(
                image,
                configs.resolver(image),
                metadata.status().leaderId().isPresent(),
                new TreeMap<>(incidents.partitions()),
                away,
                survey.nodes().isEmpty() ? List.of() : surveys.silent(survey),
                disks,
                doubts,
                survey.nodes().values().stream()
                        .filter(node -> node.machine().isGcOverloaded())
                        .map(NodeReport::nodeId)
                        .sorted()
                        .toList(),
                survey.groups().values().stream()
                        .filter(group -> group.summary().members() > 0 && group.unread() > 0)
                        .map(group -> late(group, image, labels))
                        .toList());
    }

    private LateGroup late(
            GroupLag group, ClusterImage image, Map<String, Map<String, String>> labels) {
        var worst =
                group.partitions().stream()
                        .max(Comparator.comparingLong(PartitionLag::behindMs))
                        .orElseThrow();
        var name = group.summary().group();
        return new LateGroup(
                name,
                image.topics().topic(worst.id().topicId()).map(TopicImage::name).orElse("?"),
                group.behindMs(),
                group.unread(),
                surveys.trend(name).isFallingBehind(),
                labels.getOrDefault(name, Map.of()).getOrDefault(worst.owner(), worst.owner()));
    }
}
