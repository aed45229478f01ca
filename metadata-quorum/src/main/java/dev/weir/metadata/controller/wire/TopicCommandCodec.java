// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import static dev.weir.metadata.codec.MetadataProtoConverter.bytes;
import static dev.weir.metadata.codec.MetadataProtoConverter.id;
import static dev.weir.metadata.codec.MetadataProtoConverter.proto;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ControllerCommand.AlterReassignments.Origin;
import dev.weir.metadata.controller.core.ControllerCommand.ConfigTarget;
import dev.weir.metadata.v1.AlterConfigs;
import dev.weir.metadata.v1.AlterReassignments;
import dev.weir.metadata.v1.AlterTopic;
import dev.weir.metadata.v1.AssignedReplicas;
import dev.weir.metadata.v1.ConfigChange;
import dev.weir.metadata.v1.CreateTopic;
import dev.weir.metadata.v1.ReportFileConfigs;
import dev.weir.metadata.v1.TopicRef;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedMap;
import java.util.TreeMap;

/// Converts the controller commands for topics and configuration to and from their Protocol Buffers
/// messages.
final class TopicCommandCodec {

    private TopicCommandCodec() {}

    static CreateTopic create(ControllerCommand.CreateTopic command) {
        var message =
                CreateTopic.newBuilder()
                        .setTopicId(bytes(command.topicId()))
                        .setName(command.name())
                        .putAllConfigs(command.configs())
                        .setValidateOnly(command.validateOnly())
                        .setInternal(command.isInternal())
                        .setOwner(command.owner().encode())
                        .addAllReplicaAssignment(encodeAssignment(command.replicaAssignment()));
        command.partitions().ifPresent(message::setPartitions);
        command.replicationFactor().ifPresent(message::setReplicationFactor);
        return message.build();
    }

    static ControllerCommand create(CreateTopic message) {
        return new ControllerCommand.CreateTopic(
                id(message.getTopicId()),
                message.getName(),
                optional(message.hasPartitions(), message.getPartitions()),
                optional(message.hasReplicationFactor(), message.getReplicationFactor()),
                new TreeMap<>(message.getConfigsMap()),
                message.getValidateOnly(),
                message.getInternal(),
                decodeAssignment(message.getReplicaAssignmentList()),
                ResourceOwner.decode(message.getOwner()));
    }

    static TopicRef topic(ControllerCommand.TopicRef topic) {
        return switch (topic) {
            case ControllerCommand.TopicRef.ByName(var name) ->
                    TopicRef.newBuilder().setName(name).build();
            case ControllerCommand.TopicRef.ById(var topicId) ->
                    TopicRef.newBuilder().setId(bytes(topicId)).build();
        };
    }

    static ControllerCommand.TopicRef topic(TopicRef topic) {
        return switch (topic.getRefCase()) {
            case NAME -> new ControllerCommand.TopicRef.ByName(topic.getName());
            case ID -> new ControllerCommand.TopicRef.ById(id(topic.getId()));
            case REF_NOT_SET ->
                    throw new IllegalArgumentException(
                            "the command has neither a topic name nor a topic id");
        };
    }

    static AlterTopic alter(ControllerCommand.AlterTopic command) {
        var message =
                AlterTopic.newBuilder()
                        .setTopic(topic(command.topic()))
                        .setRequester(command.requester().encode())
                        .addAllReplicaAssignment(encodeAssignment(command.replicaAssignment()))
                        .addAllChanges(changes(command.changes()))
                        .addAllExpected(changes(command.expected()))
                        .setValidateOnly(command.validateOnly());
        command.totalPartitions().ifPresent(message::setTotalPartitions);
        return message.build();
    }

    static ControllerCommand alter(AlterTopic message) {
        return new ControllerCommand.AlterTopic(
                topic(message.getTopic()),
                optional(message.hasTotalPartitions(), message.getTotalPartitions()),
                changes(message.getChangesList()),
                message.getValidateOnly(),
                decodeAssignment(message.getReplicaAssignmentList()),
                ResourceOwner.decode(message.getRequester()),
                changes(message.getExpectedList()));
    }

    private static List<AssignedReplicas> encodeAssignment(List<List<Integer>> assignment) {
        return assignment.stream()
                .map(nodes -> AssignedReplicas.newBuilder().addAllNodeIds(nodes).build())
                .toList();
    }

    private static List<List<Integer>> decodeAssignment(List<AssignedReplicas> assignment) {
        return assignment.stream().map(replicas -> List.copyOf(replicas.getNodeIdsList())).toList();
    }

    static AlterConfigs configs(ControllerCommand.AlterConfigs command) {
        var message =
                AlterConfigs.newBuilder()
                        .addAllChanges(changes(command.changes()))
                        .addAllExpected(changes(command.expected()))
                        .setValidateOnly(command.validateOnly());
        return switch (command.target()) {
            case ConfigTarget.OfScope(var scope) -> message.setScope(proto(scope)).build();
            case ConfigTarget.OfTopic(var name) -> message.setTopicName(name).build();
        };
    }

    static ControllerCommand configs(AlterConfigs message) {
        var target =
                switch (message.getTargetCase()) {
                    case SCOPE ->
                            new ConfigTarget.OfScope(
                                    MetadataProtoConverter.scope(message.getScope()));
                    case TOPIC_NAME -> new ConfigTarget.OfTopic(message.getTopicName());
                    case TARGET_NOT_SET ->
                            throw new IllegalArgumentException(
                                    "the command does not specify which resource to configure");
                };
        return new ControllerCommand.AlterConfigs(
                target,
                changes(message.getChangesList()),
                message.getValidateOnly(),
                changes(message.getExpectedList()));
    }

    static AlterReassignments reassignments(ControllerCommand.AlterReassignments command) {
        var message = AlterReassignments.newBuilder().setValidateOnly(command.validateOnly());
        if (command.origin() != Origin.OTHER) {
            message.setManual(command.origin() == Origin.MANUAL);
        }
        command.targets()
                .forEach(
                        (partition, replicas) ->
                                message.addTargetsBuilder()
                                        .setPartition(proto(partition))
                                        .addAllReplicas(replicas));
        return message.build();
    }

    static ControllerCommand reassignments(AlterReassignments message) {
        var targets = new TreeMap<TopicIdPartition, List<Integer>>();
        for (var target : message.getTargetsList()) {
            targets.put(
                    MetadataProtoConverter.partition(target.getPartition()),
                    List.copyOf(target.getReplicasList()));
        }
        var origin = message.getManual() ? Origin.MANUAL : Origin.BALANCE;
        return new ControllerCommand.AlterReassignments(
                targets, message.getValidateOnly(), message.hasManual() ? origin : Origin.OTHER);
    }

    static ReportFileConfigs fileConfigs(ControllerCommand.ReportFileConfigs command) {
        return ReportFileConfigs.newBuilder()
                .setNodeId(command.nodeId())
                .addAllVoters(command.voters())
                .putAllConfigs(command.configs())
                .setMetadataId(MetadataProtoConverter.bytes(command.metadataId()))
                .build();
    }

    static ControllerCommand fileConfigs(ReportFileConfigs message) {
        return new ControllerCommand.ReportFileConfigs(
                MetadataProtoConverter.node(message.getNodeId()),
                message.getVotersList().stream().map(MetadataProtoConverter::node).toList(),
                new TreeMap<>(message.getConfigsMap()),
                MetadataProtoConverter.id(message.getMetadataId()));
    }

    private static List<ConfigChange> changes(SortedMap<String, Optional<String>> changes) {
        return changes.entrySet().stream()
                .map(
                        entry -> {
                            var change = ConfigChange.newBuilder().setKey(entry.getKey());
                            entry.getValue().ifPresent(change::setValue);
                            return change.build();
                        })
                .toList();
    }

    private static SortedMap<String, Optional<String>> changes(List<ConfigChange> changes) {
        var byKey = new TreeMap<String, Optional<String>>();
        for (var change : changes) {
            var value =
                    change.hasValue() ? Optional.of(change.getValue()) : Optional.<String>empty();
            if (byKey.put(change.getKey(), value) != null) {
                throw new IllegalArgumentException(
                        "the command changes the configuration key '"
                                + change.getKey()
                                + "' more than once");
            }
        }
        return byKey;
    }

    private static OptionalInt optional(boolean isPresent, int value) {
        return isPresent ? OptionalInt.of(value) : OptionalInt.empty();
    }
}
