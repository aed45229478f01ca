// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.config.ManualPlacements;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.AlterTopic;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionState;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Handles the [AlterTopic] command, which adds partitions to a topic and changes its
/// configuration. The partition count cannot decrease.
final class AlterTopicDecider {

    private AlterTopicDecider() {}

    static ControllerDecision decide(AlterTopic command, DecisionContext context) {
        var topic = TopicRefResolver.find(command.topic(), context.image());
        return topic.isEmpty()
                ? TopicRefResolver.rejectUnknown(command.topic())
                : decide(command, topic.get(), context);
    }

    private static ControllerDecision decide(
            AlterTopic command, TopicImage topic, DecisionContext context) {
        var count = topic.partitions().size();
        var total = command.totalPartitions().orElse(count);
        if (total < count) {
            return ControllerDecision.reject(
                    Code.INVALID_PARTITIONS,
                    "cannot reduce the partition count from " + count + " to " + total);
        }
        var scope = new ConfigScope.Topic(topic.topicId());
        var error = AlterConfigsDecider.validate(scope, command.changes(), context);
        if (error.isPresent()) {
            return ControllerDecision.reject(Code.INVALID_CONFIG, error.get());
        }
        var stale =
                SettingPrecondition.check(
                        scope, command.expected(), command.changes(), context.image());
        if (stale.isPresent()) {
            return stale.get();
        }
        var replicationFactor = topic.partitions().getFirst().finalReplicas().size();
        var tooMany =
                ReplicaLimitValidator.validateCount(total - count, replicationFactor, context);
        if (tooMany.isPresent()) {
            return tooMany.get();
        }
        List<PartitionState> added = List.of();
        if (!command.replicaAssignment().isEmpty()) {
            var assignment = new ExplicitAssignment(command.replicaAssignment(), count);
            var rejection =
                    assignment.validate(
                            total - count, replicationFactor, context.image().brokers());
            if (rejection.isPresent()) {
                return rejection.get();
            }
            added = assignment.place(context);
        } else if (total > count) {
            var brokers = context.usableBrokers();
            if (replicationFactor > brokers.size()
                    || !DecisionContext.isActive(brokers.getFirst())) {
                return CreateTopicDecider.rejectReplicationFactor(
                        "the topic's replication factor " + replicationFactor, context);
            }
            var placer = new ReplicaPlacer(context.image(), brokers, topic.partitions());
            added =
                    placer.placeAll(
                            total - count,
                            replicationFactor,
                            node ->
                                    ReplicaShareValidator.freeOn(
                                            node, command.requester(), topic.owner(), context));
        }
        var aboveLimit = validateLimits(command, topic, added, context);
        if (aboveLimit.isPresent()) {
            return aboveLimit.get();
        }
        var records =
                new ArrayList<MetadataRecord>(
                        AlterConfigsDecider.records(scope, command.changes(), context));
        var altered = context.image().with(records).topics().topic(topic.topicId()).orElseThrow();
        var remoteLog = RemoteLogRemoval.initialState(altered);
        added =
                added.stream()
                        .map(state -> state.toBuilder().remoteLog(remoteLog).build())
                        .toList();
        records.addAll(CreateTopicDecider.partitionRecords(topic.topicId(), count, added));
        records.addAll(
                ManualPlacements.ofNewPartitions(
                        context.image(),
                        topic.topicId(),
                        count,
                        command.replicaAssignment().size()));
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records,
                new CommandResult.TopicCreatedOrAltered(
                        topic.topicId(), topic.name(), count, added));
    }

    private static Optional<ControllerDecision> validateLimits(
            AlterTopic command,
            TopicImage topic,
            List<PartitionState> added,
            DecisionContext context) {
        return ReplicaLimitValidator.validate(added, context)
                .or(
                        () ->
                                ReplicaShareValidator.validate(
                                        command.requester(), topic.owner(), added, context));
    }
}
