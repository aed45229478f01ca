// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.common.config.ConfigScope;
import dev.weir.common.config.ConfigUnit;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.image.RecoveryAcknowledgement;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.BrokerFenced;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.BrokerMembershipChanged;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRemoved;
import dev.weir.metadata.record.BrokerShutdownStarted;
import dev.weir.metadata.record.BrokerUnfenced;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.DirectoryFailed;
import dev.weir.metadata.record.DirectoryRestored;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.LossAcknowledged;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataChangeAuthor;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionChanged;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.ProducerIdsAllocated;
import dev.weir.metadata.record.RecordsDeleted;
import dev.weir.metadata.record.RemoteLogRecord;
import dev.weir.metadata.record.ReplicaDirectoryChanged;
import dev.weir.metadata.record.ReplicaLimitReported;
import dev.weir.metadata.record.ReplicasChanged;
import dev.weir.metadata.record.SecurityRecord;
import dev.weir.metadata.record.TopicCreated;
import dev.weir.metadata.record.TopicDeleted;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// A human-readable description of one entry in the metadata history, such as "alice deleted topic
/// orders".
///
/// @param text a one-line summary
/// @param detail additional information; may be empty
/// @param topics the names of the affected topics
/// @param nodes the IDs of the affected nodes
public record ChangeDescription(
        String text, String detail, List<String> topics, List<Integer> nodes) {

    private static final String ANONYMOUS = "anonymous";

    /// Describes a history entry without its records about hidden topics and groups. Returns empty
    /// if nothing remains, or only internal bookkeeping.
    public static Optional<ChangeDescription> of(
            MetadataHistoryEntry change, Visibility visibility) {
        return ifMatching(change, visibility, "");
    }

    /// Like [#of(MetadataHistoryEntry, Visibility)], but also empty unless the visible part of the
    /// entry contains `substring`, which is in lower case; see [ChangeSearch].
    public static Optional<ChangeDescription> ifMatching(
            MetadataHistoryEntry change, Visibility visibility, String substring) {
        var batch = change.batch();
        var visible =
                batch.records().stream()
                        .filter(record -> isVisible(record, change, visibility))
                        .toList();
        if (visible.isEmpty()) {
            return Optional.empty();
        }
        var filtered =
                new MetadataBatch(batch.activationId(), batch.seq(), visible, batch.author());
        var entry =
                new MetadataHistoryEntry(
                        change.offset(),
                        change.timeMs(),
                        filtered,
                        change.before(),
                        change.after());
        return of(entry).filter(description -> ChangeSearch.matches(entry, description, substring));
    }

    private static boolean isVisible(
            MetadataRecord record, MetadataHistoryEntry change, Visibility visibility) {
        var scope =
                switch (record) {
                    case TopicCreated each -> new ConfigScope.Topic(each.topicId());
                    case TopicDeleted each -> new ConfigScope.Topic(each.topicId());
                    case PartitionCreated each -> new ConfigScope.Topic(each.topicId());
                    case PartitionChanged each -> new ConfigScope.Topic(each.topicId());
                    case ReplicasChanged each -> new ConfigScope.Topic(each.topicId());
                    case RecordsDeleted each -> new ConfigScope.Topic(each.topicId());
                    case RemoteLogRecord each -> new ConfigScope.Topic(each.topicId());
                    case LossAcknowledged each -> new ConfigScope.Topic(each.topicId());
                    case ConfigSet each -> each.scope();
                    case ConfigRemoved each -> each.scope();
                    case ReplicaDirectoryChanged each -> new ConfigScope.Topic(each.topicId());
                    // These name only nodes, or are ACLs and quotas, which the cluster owns.
                    case ControllerActivated _,
                            FeatureLevelSet _,
                            BrokerRegistered _,
                            ReplicaLimitReported _,
                            BrokerFenced _,
                            BrokerUnfenced _,
                            BrokerShutdownStarted _,
                            BrokerRemoved _,
                            BrokerMembershipChanged _,
                            DirectoryFailed _,
                            DirectoryRestored _,
                            ProducerIdsAllocated _,
                            SecurityRecord _ ->
                            new ConfigScope.Cluster();
                };
        return switch (scope) {
            case ConfigScope.Topic(var id) ->
                    name(id, change).filter(visibility.topics()).isPresent();
            case ConfigScope.Group(var name) -> visibility.groups().test(name);
            case ConfigScope.Cluster _, ConfigScope.Broker _ -> true;
        };
    }

    static Optional<ChangeDescription> of(MetadataHistoryEntry change) {
        var records = change.batch().records();
        var actor = actor(change.batch().author());
        var removal = removal(actor, change);
        if (removal.isPresent()) {
            return removal;
        }
        var several = severalTopics(actor, change);
        if (several.isPresent()) {
            return several;
        }
        // A membership change may only accompany another change, such as a registration.
        var first =
                records.stream()
                        .filter(record -> !(record instanceof BrokerMembershipChanged))
                        .findFirst()
                        .orElse(records.getFirst());
        return switch (first) {
            case TopicCreated(var id, var name, _) ->
                    change.after()
                            .topics()
                            .topic(id)
                            .map(
                                    topic ->
                                            topic(
                                                    actor
                                                            + " created topic "
                                                            + name
                                                            + describeSize(topic),
                                                    name));
            case TopicDeleted(var id) ->
                    change.before().topics().topic(id).map(topic -> topicDeleted(actor, topic));
            case PartitionCreated created -> partitionsAdded(actor, created, change);
            case ConfigSet set when set.key().equals(RecoveryAcknowledgement.KEY) ->
                    Optional.of(lossAcknowledged(actor, change));
            case LossAcknowledged _ -> Optional.of(lossAcknowledged(actor, change));
            case ConfigSet set when TopicDefaults.isReserved(set.key()) -> Optional.empty();
            case ConfigSet _, ConfigRemoved _ -> Optional.of(configs(actor, records, change));
            case RecordsDeleted deleted ->
                    name(deleted.topicId(), change)
                            .map(name -> topic(actor + " deleted records from " + name, name));
            case RemoteLogRecord _ -> Optional.empty();
            case PartitionChanged _ -> PartitionChangeSummary.of(records, change);
            case ReplicasChanged _ -> ReassignmentChangeSummary.of(actor, change);
            case BrokerMembershipChanged changed -> membership(actor, changed, change.before());
            case SecurityRecord _ -> Optional.of(SecurityChangeSummary.of(actor, change));
            default -> ofNode(first, change.before());
        };
    }

    /// Describes a batch that creates, deletes or expands more than one topic. The controller does
    /// not mix these kinds in one batch.
    private static Optional<ChangeDescription> severalTopics(
            String actor, MetadataHistoryEntry change) {
        var records = change.batch().records();
        var names = new LinkedHashSet<String>();
        for (var record : records) {
            if (record instanceof TopicDeleted(var id)) {
                name(id, change).ifPresent(names::add);
            } else if (record instanceof PartitionCreated created) {
                name(created.topicId(), change).ifPresent(names::add);
            }
        }
        if (names.size() < 2) {
            return Optional.empty();
        }
        var verb =
                switch (records.getFirst()) {
                    case TopicCreated _ -> "created";
                    case TopicDeleted _ -> "deleted";
                    default -> "expanded";
                };

        var text = "%s %s topics %s".formatted(actor, verb, String.join(", ", names));
        return Optional.of(new ChangeDescription(text, "", List.copyOf(names), List.of()));
    }

    private static ChangeDescription lossAcknowledged(String actor, MetadataHistoryEntry change) {
        var subjects = new ArrayList<String>();
        for (var record : change.batch().records()) {
            if (record instanceof LossAcknowledged(var id, int partition, _)) {
                name(id, change).ifPresent(name -> subjects.add(name + "-" + partition));
            } else {
                subjects.add("the quorum recovery");
            }
        }
        var text =
                actor
                        + " acknowledged the possible loss of records in "
                        + DisplayText.abbreviatedList(subjects);
        return new ChangeDescription(text, "", List.of(), List.of());
    }

    /// Describes a batch that unregisters nodes. Such a batch first removes their configuration.
    private static Optional<ChangeDescription> removal(String actor, MetadataHistoryEntry change) {
        var removed = new ArrayList<Integer>();
        for (var record : change.batch().records()) {
            if (record instanceof BrokerRemoved(int node, _)) {
                removed.add(node);
            }
        }
        if (removed.isEmpty()) {
            return Optional.empty();
        }
        boolean isDecommissioned =
                removed.stream()
                        .allMatch(
                                node ->
                                        change.before().brokers().membership(node)
                                                == BrokerMembership.DECOMMISSIONED);
        var text =
                actor
                        + " removed "
                        + (isDecommissioned ? "the decommissioned " : "")
                        + DisplayText.nodes(removed);
        return Optional.of(new ChangeDescription(text, "", List.of(), List.copyOf(removed)));
    }

    private static Optional<ChangeDescription> membership(
            String actor, BrokerMembershipChanged changed, ClusterImage before) {
        int node = changed.nodeId();
        var text =
                switch (changed.membership()) {
                    case JOINING -> "Node " + node + " began joining";
                    case ACTIVE ->
                            before.brokers().membership(node).isLeaving()
                                    ? actor + " cancelled the decommission of node " + node
                                    : "Node " + node + " finished joining";
                    case DECOMMISSIONING -> actor + " started to decommission node " + node;
                    case DECOMMISSIONED ->
                            "Node " + node + " was decommissioned and can be switched off";
                };
        return node(text, node);
    }

    private static String actor(Optional<MetadataChangeAuthor> author) {
        return author.map(
                        changeAuthor ->
                                changeAuthor.principal().equals(ANONYMOUS)
                                        ? "An anonymous client at "
                                                + (changeAuthor.host().isEmpty()
                                                        ? "an unknown address"
                                                        : changeAuthor.host())
                                        : principal(changeAuthor))
                .orElse("The cluster");
    }

    private static String principal(MetadataChangeAuthor author) {
        var name = author.principal();
        return switch (author.kind()) {
            case SUPER_USER -> "Super user " + name;
            // A user may be named "Super user admin" or "The cluster".
            case USER -> DisplayText.shellQuote(name);
            case NODE, UNKNOWN -> name;
        };
    }

    private static String describeSize(TopicImage topic) {
        int replicas =
                topic.partitions().isEmpty()
                        ? 0
                        : topic.partitions().getFirst().replicationFactor();
        return ", "
                + DisplayText.partitions(topic.partitions().size())
                + ", "
                + replicas
                + (replicas == 1 ? " replica" : " replicas");
    }

    static ChangeDescription topic(String text, String name) {
        return new ChangeDescription(text, "", List.of(name), List.of());
    }

    private static ChangeDescription topicDeleted(String actor, TopicImage topic) {
        return new ChangeDescription(
                actor + " deleted topic " + topic.name(),
                "It had " + describeSize(topic).substring(2) + ".",
                List.of(topic.name()),
                List.of());
    }

    private static Optional<ChangeDescription> partitionsAdded(
            String actor, PartitionCreated created, MetadataHistoryEntry change) {
        var id = created.topicId();
        var before = change.before().topics().topic(id);
        return change.after()
                .topics()
                .topic(id)
                .map(
                        topic ->
                                topic(
                                        actor
                                                + " expanded "
                                                + topic.name()
                                                + " to "
                                                + DisplayText.partitions(topic.partitions().size())
                                                + before.map(
                                                                previous ->
                                                                        " (was "
                                                                                + previous.partitions()
                                                                                        .size()
                                                                                + ")")
                                                        .orElse(""),
                                        topic.name()));
    }

    private static ChangeDescription configs(
            String actor, List<MetadataRecord> records, MetadataHistoryEntry change) {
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
                                        + previousValue(scope, key, change.before()));
                case ConfigRemoved(var scope, var key) ->
                        parts.add(
                                key
                                        + scope(scope, change, topics)
                                        + " to its default"
                                        + previousValue(scope, key, change.before()));
                default -> {
                    // A configuration change contains no other record types.
                }
            }
        }
        return new ChangeDescription(
                actor + " set " + String.join("; ", parts),
                "",
                topics.stream().distinct().toList(),
                List.of());
    }

    private static String scope(
            ConfigScope scope, MetadataHistoryEntry change, List<String> topics) {
        return switch (scope) {
            case ConfigScope.Cluster() -> " of the cluster";
            case ConfigScope.Broker(int node) -> " of node " + node;
            case ConfigScope.Group(var name) -> " of group " + DisplayText.shellQuote(name);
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

    private static String previousValue(ConfigScope scope, String key, ClusterImage before) {
        return before.configs()
                .explicitValue(scope, key)
                .map(old -> " (was " + value(key, old) + ")")
                .orElse("");
    }

    /// Formats a configuration value. A positive value in milliseconds becomes a duration such as
    /// `14 days`. A group's filter is omitted: it can contain the data of records, and the history
    /// does not require `DESCRIBE_CONFIGS`.
    private static String value(String key, String value) {
        if (key.equals(GroupConfigKeys.FILTER.name())) {
            return value.isBlank() ? "none" : "an expression";
        }
        if (ConfigUnit.ofKey(key).isPresent()
                && (value.equals(String.valueOf(Long.MAX_VALUE))
                        || (value.equals("-1") && key.contains("retention.")))) {
            return "no limit";
        }
        try {
            return key.endsWith(".ms") && Long.parseLong(value) > 0
                    ? DisplayText.duration(Long.parseLong(value))
                    : value;
        } catch (NumberFormatException e) {
            return value;
        }
    }

    static Optional<String> name(UUID topicId, MetadataHistoryEntry change) {
        return change.after()
                .topics()
                .topic(topicId)
                .or(() -> change.before().topics().topic(topicId))
                .map(TopicImage::name);
    }

    private static Optional<ChangeDescription> ofNode(MetadataRecord record, ClusterImage before) {
        return switch (record) {
            case BrokerRegistered(var registration) -> {
                int node = registration.nodeId();
                boolean isKnown = before.brokers().broker(node).isPresent();
                yield node("Node " + node + (isKnown ? " restarted" : " joined"), node);
            }
            case BrokerFenced(int node, _) -> node("Node " + node + " was fenced", node);
            case BrokerUnfenced(int node, _) -> node("Node " + node + " was unfenced", node);
            case BrokerShutdownStarted(int node, _) ->
                    node("Node " + node + " began shutting down", node);

            case DirectoryFailed(int node, _) ->
                    node("A data directory of node " + node + " failed", node);
            case DirectoryRestored(int node, _) ->
                    node("A data directory of node " + node + " was restored", node);
            case FeatureLevelSet(_, int level) ->
                    Optional.of(
                            new ChangeDescription(
                                    "The cluster's feature level was set to " + level,
                                    "",
                                    List.of(),
                                    List.of()));
            default -> Optional.empty();
        };
    }

    private static Optional<ChangeDescription> node(String text, int node) {
        return Optional.of(new ChangeDescription(text, "", List.of(), List.of(node)));
    }
}
