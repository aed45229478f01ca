// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import dev.weir.api.v1.BrokerDescription;
import dev.weir.api.v1.ControllerActivation;
import dev.weir.api.v1.Membership;
import dev.weir.api.v1.MetadataDelta;
import dev.weir.api.v1.MetadataImage;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ScopedConfig;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicImage;
import dev.weir.api.v1.TopicListing;
import dev.weir.broker.foundation.metadata.TopicMetadata;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.catalog.BrokerMetadata;
import dev.weir.broker.service.catalog.MetadataReadService;
import dev.weir.broker.service.catalog.MetadataView;
import dev.weir.metadata.record.BrokerMembership;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.SecurityRecord;

import java.util.List;
import java.util.SortedMap;
import java.util.UUID;

/// Converts a view of the cluster metadata, its parts and its changes to protobuf messages.
public final class MetadataImageMessages {

    private static final int MAX_BROKER_ADDRESSES = 16;

    private final MetadataView view;
    private final SortedMap<Integer, BrokerMetadata> brokers;

    MetadataImageMessages(MetadataView view) {
        this.view = view;
        this.brokers = view.brokers();
    }

    MetadataImage image(UUID clusterId) {
        var message =
                MetadataImage.newBuilder()
                        .setClusterId(clusterId.toString())
                        .setFeatureLevel(view.featureLevel())
                        .setNextProducerId(view.nextProducerId())
                        .setActivation(activation());
        view.topics().forEach(topic -> message.addTopics(topic(topic)));
        brokers.values().forEach(broker -> message.addBrokers(broker(broker)));
        view.configOverrides().forEach(config -> message.addConfigs(config(config)));
        return message.build();
    }

    /// Converts the changes that led to the view.
    ///
    /// @param appliedAtMs when they were applied, in epoch milliseconds
    MetadataDelta delta(MetadataView.Changes changes, long appliedAtMs) {
        var delta = MetadataDelta.newBuilder().setAppliedAtMs(appliedAtMs);
        for (var topic : changes.deletedTopics().entrySet()) {
            delta.addChangesBuilder()
                    .getTopicDeletedBuilder()
                    .setName(topic.getValue())
                    .setId(TopicRefs.bytes(topic.getKey()));
        }
        for (var topic : changes.createdTopics()) {
            delta.addChangesBuilder().setTopicCreated(topic(topic));
        }
        for (var changed : changes.partitions()) {
            delta.addChangesBuilder()
                    .getPartitionChangedBuilder()
                    .setTopic(changed.topic().name())
                    .setTopicId(TopicRefs.bytes(changed.topic().topicId()))
                    .setPartition(partition(changed.topic(), changed.number()));
        }
        for (int nodeId : changes.brokers()) {
            var broker = brokers.get(nodeId);
            if (broker == null) {
                delta.addChangesBuilder().setBrokerRemoved(nodeId);
            } else {
                delta.addChangesBuilder().setBrokerChanged(broker(broker));
            }
        }
        if (changes.isControllerActivated()) {
            delta.addChangesBuilder().setControllerActivated(activation());
        }
        changes.configs().forEach(each -> delta.addChangesBuilder().setConfigChanged(config(each)));
        if (changes.hasAllocatedProducerIds()) {
            delta.addChangesBuilder().setProducerIdsAllocatedUpTo(view.nextProducerId());
        }
        if (changes.hasNewFeatureLevel()) {
            delta.addChangesBuilder().setFeatureLevelChanged(view.featureLevel());
        }
        if (!changes.security().isEmpty()) {
            delta.addChangesBuilder()
                    .getSecurityChangedBuilder()
                    .setUsers(changes.security().contains(SecurityRecord.Subject.USERS))
                    .setAcls(changes.security().contains(SecurityRecord.Subject.ACLS))
                    .setQuotas(changes.security().contains(SecurityRecord.Subject.QUOTAS));
        }
        return delta.build();
    }

    private ControllerActivation activation() {
        var activation = view.activation();
        return ControllerActivation.newBuilder()
                .setTerm(activation.term())
                .setActivationId(activation.activationId())
                .setLastSequence(activation.lastSequence())
                .build();
    }

    private TopicImage topic(TopicMetadata topic) {
        var message =
                TopicImage.newBuilder()
                        .setName(topic.name())
                        .setId(TopicRefs.bytes(topic.topicId()));
        for (int number = 0; number < topic.partitions().size(); number++) {
            message.addPartitions(partition(topic, number));
        }
        return message.build();
    }

    /// Describes a topic with its configuration, and with the log start offset and high watermark
    /// of the partitions that this node leads.
    TopicDescription.Builder description(TopicMetadata topic, MetadataReadService metadata) {
        var message =
                TopicDescription.newBuilder()
                        .setName(topic.name())
                        .setId(TopicRefs.bytes(topic.topicId()))
                        .setInternal(topic.isInternal())
                        .addAllConfigs(ConfigMessages.entries(view.configs(topic)));
        for (int number = 0; number < topic.partitions().size(); number++) {
            var partition = partition(topic, number);
            metadata.localBounds(topic, number)
                    .ifPresent(
                            bounds ->
                                    partition
                                            .setLogStartOffset(bounds.logStartOffset())
                                            .setHighWatermark(bounds.highWatermark()));
            message.addPartitions(partition);
        }
        return message;
    }

    static TopicListing listing(TopicMetadata topic) {
        return TopicListing.newBuilder()
                .setName(topic.name())
                .setId(TopicRefs.bytes(topic.topicId()))
                .setPartitions(topic.partitions().size())
                .setReplicationFactor(topic.replicationFactor())
                .setInternal(topic.isInternal())
                .build();
    }

    private PartitionDescription.Builder partition(TopicMetadata topic, int number) {
        var state = topic.partitions().get(number);
        var message = partition(number, state);
        var leader = brokers.get(state.leader().orElse(-1));
        return leader == null ? message : message.setLeaderAddress(address(leader));
    }

    /// Converts a partition, without the address of its leader.
    static PartitionDescription.Builder partition(int number, PartitionState state) {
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
        state.leader().ifPresent(message::setLeader);
        var remote = state.remoteLog();
        if (remote.version() > 0) {
            message.getRemoteLogBuilder()
                    .setStartOffset(remote.startOffset())
                    .setEndOffset(remote.endOffset())
                    .setSizeBytes(remote.sizeBytes())
                    .setVersion(remote.version());
        }
        return message;
    }

    static BrokerDescription.Builder broker(BrokerMetadata broker) {
        var registration = broker.registration();
        return BrokerDescription.newBuilder()
                .setNodeId(broker.nodeId())
                .setAddress(address(broker))
                .setRack(registration.rack().orElse(""))
                .setFenced(broker.isFenced())
                .setIncarnation(TopicRefs.bytes(registration.incarnation()))
                .addAllDirectoryIds(
                        registration.directories().stream().map(TopicRefs::bytes).toList())
                .setRegistration(registration.registrationNumber())
                .setMinFeatureLevel(registration.weirVersionMin())
                .setMaxFeatureLevel(registration.weirVersionMax())
                .setMembership(membership(broker.membership()));
    }

    public static Membership membership(BrokerMembership membership) {
        return switch (membership) {
            case JOINING -> Membership.MEMBERSHIP_JOINING;
            case ACTIVE -> Membership.MEMBERSHIP_ACTIVE;
            case DECOMMISSIONING -> Membership.MEMBERSHIP_DECOMMISSIONING;
            case DECOMMISSIONED -> Membership.MEMBERSHIP_DECOMMISSIONED;
        };
    }

    private static ScopedConfig config(MetadataView.ConfigOverride config) {
        return ScopedConfig.newBuilder()
                .setScope(config.scope())
                .setName(config.name())
                .setValue(config.value())
                .build();
    }

    /// Returns the client addresses of at most [#MAX_BROKER_ADDRESSES] serving brokers.
    List<String> brokerAddresses() {
        return brokers.values().stream()
                .filter(BrokerMetadata::isServing)
                .limit(MAX_BROKER_ADDRESSES)
                .map(MetadataImageMessages::address)
                .toList();
    }

    private static String address(BrokerMetadata broker) {
        return broker.registration().clientEndpoint().toString();
    }
}
