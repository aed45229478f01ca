// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ControllerActivation;
import dev.weir.api.v1.Membership;
import dev.weir.api.v1.MetadataImage;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.PreferredReadReplica;
import dev.weir.api.v1.ScopedConfig;
import dev.weir.api.v1.TopicListing;
import dev.weir.broker.net.TopicRefs;
import dev.weir.metadata.common.ConfigScope;
import dev.weir.metadata.common.TopicNameValidator;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/// Converts the cluster metadata image and its parts (topics, partitions, brokers, configuration)
/// to protobuf messages.
public final class MetadataImageMessages {

    private static final int MAX_BROKER_ADDRESSES = 16;

    private MetadataImageMessages() {}

    static MetadataImage image(ClusterImage image, UUID clusterId) {
        var message =
                MetadataImage.newBuilder()
                        .setClusterId(clusterId.toString())
                        .setFeatureLevel(featureLevel(image))
                        .setNextProducerId(image.nextProducerId())
                        .setActivation(activation(image));
        image.topics().idByName().values().stream()
                .map(id -> image.topics().topic(id).orElseThrow())
                .forEach(topic -> message.addTopics(topic(topic, image)));
        image.brokers().all().forEach(broker -> message.addBrokers(broker(broker, image)));
        image.configs()
                .byScope()
                .forEach(
                        (scope, values) ->
                                values.forEach(
                                        (name, value) ->
                                                message.addConfigs(
                                                        config(image, scope, name, value))));
        return message.build();
    }

    static int featureLevel(ClusterImage image) {
        return image.features().getOrDefault(FeatureLevelSet.WEIR_VERSION, 0);
    }

    static ControllerActivation activation(ClusterImage image) {
        return ControllerActivation.newBuilder()
                .setTerm(image.activation().term())
                .setActivationId(image.activation().activationId())
                .setLastSequence(image.activation().lastSeq())
                .build();
    }

    static dev.weir.api.v1.TopicImage topic(TopicImage topic, ClusterImage image) {
        return dev.weir.api.v1.TopicImage.newBuilder()
                .setName(topic.name())
                .setId(TopicRefs.bytes(topic.topicId()))
                .addAllPartitions(partitions(topic.partitions(), 0, image))
                .build();
    }

    static TopicListing listing(TopicImage topic) {
        return TopicListing.newBuilder()
                .setName(topic.name())
                .setId(TopicRefs.bytes(topic.topicId()))
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(
                        topic.partitions().isEmpty()
                                ? 0
                                : topic.partitions().getFirst().replicationFactor())
                .setInternal(TopicNameValidator.isInternal(topic.name()))
                .build();
    }

    /// Converts consecutive partitions, numbering them from `first`.
    static List<PartitionDescription> partitions(
            List<PartitionState> states, int first, ClusterImage image) {
        var messages = new ArrayList<PartitionDescription>(states.size());
        for (int index = 0; index < states.size(); index++) {
            messages.add(partition(first + index, states.get(index), image).build());
        }
        return messages;
    }

    static PartitionDescription.Builder partition(
            int number, PartitionState state, ClusterImage image) {
        var message =
                PartitionDescription.newBuilder()
                        .setPartition(number)
                        .setLeaderEpoch(state.leaderEpoch())
                        .setPartitionEpoch(state.partitionEpoch())
                        .addAllReplicas(state.replicas())
                        .addAllIsr(state.isr())
                        .addAllElr(state.elr())
                        .addAllRecovering(state.recovering())
                        .setDeletedEndOffset(state.deleted().endOffset())
                        .addAllTargetReplicas(state.targetReplicas())
                        .addAllAddedReplicas(state.addedReplicas());
        state.leader()
                .ifPresent(
                        leader -> {
                            message.setLeader(leader);
                            image.brokers()
                                    .broker(leader)
                                    .ifPresent(broker -> message.setLeaderAddress(address(broker)));
                        });
        return message;
    }

    static BrokerDescription broker(BrokerState broker, ClusterImage image) {
        var registration = broker.registration();
        return BrokerDescription.newBuilder()
                .setNodeId(broker.nodeId())
                .setAddress(address(broker))
                .setRack(registration.rack().orElse(""))
                .setFenced(broker.isFenced())
                .setIncarnation(TopicRefs.bytes(broker.incarnation()))
                .addAllDirectoryIds(ids(registration.directories()))
                .setRegistration(registration.registrationNumber())
                .setMinFeatureLevel(registration.weirVersionMin())
                .setMaxFeatureLevel(registration.weirVersionMax())
                .setMembership(membership(image.brokers().membership(broker.nodeId())))
                .build();
    }

    public static Membership membership(BrokerMembership membership) {
        return switch (membership) {
            case JOINING -> Membership.MEMBERSHIP_JOINING;
            case ACTIVE -> Membership.MEMBERSHIP_ACTIVE;
            case DECOMMISSIONING -> Membership.MEMBERSHIP_DECOMMISSIONING;
            case DECOMMISSIONED -> Membership.MEMBERSHIP_DECOMMISSIONED;
        };
    }

    public static PreferredReadReplica preferredReadReplica(BrokerState broker) {
        return PreferredReadReplica.newBuilder()
                .setNodeId(broker.nodeId())
                .setAddress(address(broker))
                .build();
    }

    static ScopedConfig config(ClusterImage image, ConfigScope scope, String name, String value) {
        return ScopedConfig.newBuilder()
                .setScope(scope(image, scope))
                .setName(name)
                .setValue(value)
                .build();
    }

    private static String scope(ClusterImage image, ConfigScope scope) {
        return switch (scope) {
            case ConfigScope.Cluster() -> "cluster";
            case ConfigScope.Broker(var nodeId) -> "broker/" + nodeId;
            case ConfigScope.Group(var name) -> "group/" + name;
            case ConfigScope.Topic(var id) ->
                    "topic/" + image.topics().topic(id).map(TopicImage::name).orElse("" + id);
        };
    }

    private static List<ByteString> ids(List<UUID> ids) {
        return ids.stream().map(TopicRefs::bytes).toList();
    }

    /// Returns the client addresses of at most [#MAX_BROKER_ADDRESSES] serving brokers.
    static List<String> brokerAddresses(ClusterImage image) {
        return image.brokers().serving().stream()
                .limit(MAX_BROKER_ADDRESSES)
                .map(MetadataImageMessages::address)
                .toList();
    }

    private static String address(BrokerState broker) {
        return broker.registration().clientEndpoint().toString();
    }
}
