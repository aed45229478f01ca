// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.MetadataChange;
import dev.weir.api.v1.MetadataImage;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ScopedConfig;
import dev.weir.cli.output.ProtoJsonConverter;

import java.util.ArrayList;
import java.util.List;

/// Formats metadata images and changes as human-readable text for `weir cluster metadata`.
final class MetadataTextRenderer {

    private MetadataTextRenderer() {}

    /// Formats the complete image at `offset`.
    static List<String> image(long offset, MetadataImage image) {
        var lines = new ArrayList<String>();
        lines.add(
                "offset %d: cluster %s, feature level %d, next producer id %d"
                        .formatted(
                                offset,
                                image.getClusterId(),
                                image.getFeatureLevel(),
                                image.getNextProducerId()));
        image.getBrokersList().forEach(broker -> lines.add("  " + broker(broker)));
        for (var topic : image.getTopicsList()) {
            lines.add(
                    "  topic %s (%s), %s"
                            .formatted(
                                    topic.getName(),
                                    ProtoJsonConverter.id(topic.getId()),
                                    partitions(topic.getPartitionsCount())));
            topic.getPartitionsList()
                    .forEach(partition -> lines.add("    " + partition(partition)));
        }
        image.getConfigsList().forEach(config -> lines.add("  " + config(config)));
        return lines;
    }

    /// Formats one change as a single line, without its offset.
    static String change(MetadataChange change) {
        return switch (change.getChangeCase()) {
            case TOPIC_CREATED -> {
                var topic = change.getTopicCreated();
                yield "topic %s created, %s"
                        .formatted(topic.getName(), partitions(topic.getPartitionsCount()));
            }
            case TOPIC_DELETED -> "topic %s deleted".formatted(change.getTopicDeleted().getName());
            case PARTITION_CHANGED -> {
                var changed = change.getPartitionChanged();
                yield "topic %s, %s"
                        .formatted(changed.getTopic(), partition(changed.getPartition()));
            }
            case BROKER_CHANGED -> broker(change.getBrokerChanged());
            case BROKER_REMOVED -> "node %d removed".formatted(change.getBrokerRemoved());
            case CONFIG_CHANGED -> config(change.getConfigChanged());
            case CONTROLLER_ACTIVATED ->
                    "controller active in term " + change.getControllerActivated().getTerm();
            case PRODUCER_IDS_ALLOCATED_UP_TO ->
                    "producer ids below %d allocated"
                            .formatted(change.getProducerIdsAllocatedUpTo());
            case FEATURE_LEVEL_CHANGED -> "feature level " + change.getFeatureLevelChanged();
            case SECURITY_CHANGED ->
                    "users, ACLs or quotas changed; 'weir cluster history' has the details";
            case CHANGE_NOT_SET -> "unknown change type: upgrade the weir binary to display it";
        };
    }

    private static String partitions(int count) {
        return count == 1 ? "1 partition" : count + " partitions";
    }

    private static String partition(PartitionDescription partition) {
        return "partition %d: leader %s, epoch %d, replicas %s, in sync %s%s"
                .formatted(
                        partition.getPartition(),
                        partition.hasLeader() ? partition.getLeader() : "none",
                        partition.getLeaderEpoch(),
                        partition.getReplicasList(),
                        partition.getIsrList(),
                        partition.getTargetReplicasCount() == 0
                                ? ""
                                : ", target replicas " + partition.getTargetReplicasList());
    }

    private static String broker(BrokerDescription broker) {
        var membership =
                switch (broker.getMembership()) {
                    case MEMBERSHIP_JOINING -> ", joining";
                    case MEMBERSHIP_DECOMMISSIONING -> ", decommissioning";
                    case MEMBERSHIP_DECOMMISSIONED -> ", decommissioned";
                    case MEMBERSHIP_ACTIVE, MEMBERSHIP_UNSPECIFIED, UNRECOGNIZED -> "";
                };
        return "node %d at %s: %s%s"
                .formatted(
                        broker.getNodeId(),
                        broker.getAddress(),
                        broker.getFenced() ? "fenced" : "serving",
                        membership);
    }

    private static String config(ScopedConfig config) {
        return config.getValue().isEmpty()
                ? "%s: %s reset to its default".formatted(config.getScope(), config.getName())
                : "%s: %s=%s".formatted(config.getScope(), config.getName(), config.getValue());
    }
}
