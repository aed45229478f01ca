// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.MetadataChange;
import dev.weir.api.v1.MetadataDelta;
import dev.weir.api.v1.PartitionChange;
import dev.weir.api.v1.ScopedConfig;
import dev.weir.api.v1.TopicListing;
import dev.weir.broker.net.TopicRefs;
import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.record.ConfigRemoved;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.ControllerActivated;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ProducerIdsAllocated;

import java.util.Optional;

/// Converts a change of the metadata image to the `MetadataDelta` protobuf message that metadata
/// watches send.
final class MetadataDeltaMessages {

    private MetadataDeltaMessages() {}

    /// Converts one delta.
    ///
    /// @param image the image after the change
    /// @param appliedAtMs when the change was applied, in epoch milliseconds
    static MetadataDelta delta(ClusterImage image, ImageDelta delta, long appliedAtMs) {
        var message = MetadataDelta.newBuilder().setAppliedAtMs(appliedAtMs);
        delta.deletedTopics()
                .forEach(
                        (id, name) ->
                                message.addChanges(
                                        change().setTopicDeleted(
                                                        TopicListing.newBuilder()
                                                                .setName(name)
                                                                .setId(TopicRefs.bytes(id)))));
        for (var id : delta.createdTopics()) {
            image.topics()
                    .topic(id)
                    .map(
                            topic ->
                                    change().setTopicCreated(
                                                    MetadataImageMessages.topic(topic, image)))
                    .ifPresent(message::addChanges);
        }
        for (var partition : delta.changedPartitions()) {
            if (!delta.createdTopics().contains(partition.topicId())) {
                partitionChange(image, partition).ifPresent(message::addChanges);
            }
        }
        for (int nodeId : delta.changedBrokers()) {
            message.addChanges(
                    image.brokers()
                            .broker(nodeId)
                            .map(
                                    b ->
                                            change().setBrokerChanged(
                                                            MetadataImageMessages.broker(b, image)))
                            .orElseGet(() -> change().setBrokerRemoved(nodeId)));
        }
        delta.records().forEach(change -> fromRecord(image, change).ifPresent(message::addChanges));
        if (delta.featuresChanged()) {
            message.addChanges(
                    change().setFeatureLevelChanged(MetadataImageMessages.featureLevel(image)));
        }
        return message.build();
    }

    private static Optional<MetadataChange.Builder> partitionChange(
            ClusterImage image, TopicIdPartition partition) {
        return image.topics()
                .topic(partition.topicId())
                .filter(topic -> partition.partition() < topic.partitions().size())
                .map(
                        topic ->
                                change().setPartitionChanged(
                                                PartitionChange.newBuilder()
                                                        .setTopic(topic.name())
                                                        .setTopicId(
                                                                TopicRefs.bytes(topic.topicId()))
                                                        .setPartition(
                                                                MetadataImageMessages.partition(
                                                                        partition.partition(),
                                                                        topic.partitions()
                                                                                .get(
                                                                                        partition
                                                                                                .partition()),
                                                                        image))));
    }

    /// Converts the metadata records whose details are not in the delta's sets of changed ids.
    private static Optional<MetadataChange.Builder> fromRecord(
            ClusterImage image, MetadataRecord change) {
        return switch (change) {
            case ConfigSet(var scope, var key, var value) ->
                    config(MetadataImageMessages.config(image, scope, key, value));
            case ConfigRemoved(var scope, var key) ->
                    config(MetadataImageMessages.config(image, scope, key, ""));
            case ControllerActivated _ ->
                    Optional.of(
                            change().setControllerActivated(
                                            MetadataImageMessages.activation(image)));
            case ProducerIdsAllocated _ ->
                    Optional.of(change().setProducerIdsAllocatedUpTo(image.nextProducerId()));
            default -> Optional.empty();
        };
    }

    private static Optional<MetadataChange.Builder> config(ScopedConfig config) {
        return Optional.of(change().setConfigChanged(config));
    }

    private static MetadataChange.Builder change() {
        return MetadataChange.newBuilder();
    }
}
