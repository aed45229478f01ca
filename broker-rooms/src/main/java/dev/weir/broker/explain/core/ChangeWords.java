// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.explain.core;

import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.PastChange;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.name.ConfigScope;
import dev.weir.metadata.record.Author;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// One change of the metadata as a sentence: who did what, and what was before.
///
/// @param text on one line
/// @param detail what else is to be known; may be empty
/// @param topics that it is about
/// @param nodes that it is about
public record ChangeWords(String text, String detail, List<String> topics, List<Integer> nodes) {

    private static final String ANONYMOUS = "anonymous";

    /// @return empty for what only concerns the cluster's own bookkeeping
    public static Optional<ChangeWords> of(PastChange change) {
        var records = change.batch().records();
        var who = who(change.batch().author());
        var first = records.getFirst();
        return switch (first) {
            case TopicCreated(var id, var name) ->
                    change.after()
                            .topics()
                            .topic(id)
                            .map(topic -> topic(who + " made " + name + size(topic), name));
            case TopicDeleted(var id) ->
                    change.before().topics().topic(id).map(topic -> deleted(who, topic));
            case PartitionCreated created -> grown(who, created, change);
            case ConfigSet set when TopicDefaults.isReserved(set.key()) -> Optional.empty();
            case ConfigSet _, ConfigRemoved _ -> Optional.of(configs(who, records, change));
            case RecordsDeleted deleted ->
                    name(deleted.topicId(), change)
                            .map(name -> topic(who + " deleted records of " + name, name));
            case PartitionChanged _ -> PartitionWords.of(records, change);
            default -> ofNode(who, first, change.before());
        };
    }

    private static String who(Optional<Author> author) {
        return author.map(
                        by ->
                                by.principal().equals(ANONYMOUS)
                                        ? "Somebody at " + (by.host().isEmpty() ? "?" : by.host())
                                        : by.principal())
                .orElse("The cluster");
    }

    private static String size(TopicImage topic) {
        int replicas =
                topic.partitions().isEmpty() ? 0 : topic.partitions().getFirst().replicas().size();
        return ", "
                + Words.partitions(topic.partitions().size())
                + ", "
                + replicas
                + (replicas == 1 ? " replica" : " replicas");
    }

    static ChangeWords topic(String text, String name) {
        return new ChangeWords(text, "", List.of(name), List.of());
    }

    private static ChangeWords deleted(String who, TopicImage topic) {
        return new ChangeWords(
                who + " deleted " + topic.name(),
                "It had " + size(topic).substring(2) + ".",
                List.of(topic.name()),
                List.of());
    }

    private static Optional<ChangeWords> grown(
            String who, PartitionCreated created, PastChange change) {
        var id = created.topicId();
        var before = change.before().topics().topic(id);
        return change.after()
                .topics()
                .topic(id)
                .map(
                        topic ->
                                topic(
                                        who
                                                + " gave "
                                                + topic.name()
                                                + " "
                                                + Words.partitions(topic.partitions().size())
                                                + before.map(
                                                                was ->
                                                                        ", not "
                                                                                + was.partitions()
                                                                                        .size())
                                                        .orElse(""),
                                        topic.name()));
    }

    private static ChangeWords configs(
            String who, List<MetadataRecord> records, PastChange change) {
        var parts = new ArrayList<String>();
        var topics = new ArrayList<String>();
        for (var record : records) {
            switch (record) {
                case ConfigSet(var scope, var key, var value) ->
                        parts.add(
                                key
                                        + scope(scope, change, topics)
                                        + " to "
                                        + value(key, value)
                                        + was(scope, key, change.before()));
                case ConfigRemoved(var scope, var key) ->
                        parts.add(
                                key
                                        + scope(scope, change, topics)
                                        + " to its default"
                                        + was(scope, key, change.before()));
                default -> {
                    // Nothing else comes with settings.
                }
            }
        }
        return new ChangeWords(
                who + " set " + String.join("; ", parts),
                "",
                topics.stream().distinct().toList(),
                List.of());
    }

    private static String scope(ConfigScope scope, PastChange change, List<String> topics) {
        return switch (scope) {
            case ConfigScope.Cluster() -> " of the cluster";
            case ConfigScope.Broker(int node) -> " of node " + node;
            case ConfigScope.Group(var name) -> " of group " + Words.argument(name);
            case ConfigScope.Topic(var id) ->
                    name(id, change)
                            .map(
                                    name -> {
                                        topics.add(name);
                                        return " of " + name;
                                    })
                            .orElse("");
        };
    }

    private static String was(ConfigScope scope, String key, ClusterImage before) {
        return before.configs().own(scope, key).map(old -> ", not " + value(key, old)).orElse("");
    }

    /// `14 days` for a time in milliseconds.
    private static String value(String key, String value) {
        try {
            return key.endsWith(".ms") && Long.parseLong(value) > 0
                    ? Words.time(Long.parseLong(value))
                    : value;
        } catch (NumberFormatException e) {
            return value;
        }
    }

    static Optional<String> name(UUID topicId, PastChange change) {
        return change.after()
                .topics()
                .topic(topicId)
                .or(() -> change.before().topics().topic(topicId))
                .map(TopicImage::name);
    }

    private static Optional<ChangeWords> ofNode(
            String who, MetadataRecord record, ClusterImage before) {
        return switch (record) {
            case BrokerRegistered(var registration) -> {
                int node = registration.nodeId();
                boolean isKnown = before.brokers().broker(node).isPresent();
                yield node("Node " + node + (isKnown ? " started again" : " joined"), node);
            }
            case BrokerFenced(int node, _) -> node("Node " + node + " is not heard", node);
            case BrokerUnfenced(int node, _) -> node("Node " + node + " serves", node);
            case BrokerShutdownStarted(int node, _) ->
                    node("Node " + node + " is being stopped", node);
            case BrokerRemoved(int node, _) -> node(who + " removed node " + node, node);
            case DirectoryFailed(int node, _) -> node("A disk of node " + node + " failed", node);
            case DirectoryRestored(int node, _) ->
                    node("A disk of node " + node + " is back", node);
            case FeatureLevelSet(_, int level) ->
                    Optional.of(
                            new ChangeWords(
                                    "The cluster speaks version " + level,
                                    "",
                                    List.of(),
                                    List.of()));
            default -> Optional.empty();
        };
    }

    private static Optional<ChangeWords> node(String text, int node) {
        return Optional.of(new ChangeWords(text, "", List.of(), List.of(node)));
    }
}
