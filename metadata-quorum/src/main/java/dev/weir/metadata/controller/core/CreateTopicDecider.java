// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.ManualPlacements;
import dev.weir.metadata.config.TopicReplicationConfig;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.CreateTopic;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.record.TopicCreated;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;

/// Handles [CreateTopic]: validates the name and configuration and assigns the replicas. A retry
/// with the same topic id succeeds and returns the existing topic.
final class CreateTopicDecider {

    private CreateTopicDecider() {}

    static ControllerDecision decide(CreateTopic command, DecisionContext context) {
        var nameError = validateName(command);
        if (nameError.isPresent()) {
            return ControllerDecision.reject(Code.INVALID_TOPIC_NAME, nameError.get());
        }
        var existing = context.image().topics().topic(command.name());
        if (existing.isPresent()) {
            return existing.get().topicId().equals(command.topicId())
                    ? ControllerDecision.accept(result(existing.get()))
                    : ControllerDecision.reject(
                            Code.TOPIC_EXISTS, "topic '" + command.name() + "' already exists");
        }
        var assignment = command.replicaAssignment();
        var partitions =
                command.partitions()
                        .orElse(
                                assignment.isEmpty()
                                        ? context.settings().defaultPartitions()
                                        : assignment.size());
        if (partitions < 1) {
            return ControllerDecision.reject(
                    Code.INVALID_PARTITIONS,
                    "a topic needs at least 1 partition, but " + partitions + " were requested");
        }
        var configError = validateConfigs(command, context);
        if (configError.isPresent()) {
            return ControllerDecision.reject(Code.INVALID_CONFIG, configError.get());
        }
        return assignment.isEmpty()
                ? place(command, partitions, context)
                : assign(command, partitions, context);
    }

    private static ControllerDecision assign(
            CreateTopic command, int partitions, DecisionContext context) {
        var assignment = new ExplicitAssignment(command.replicaAssignment(), 0);
        int replicationFactor =
                command.replicationFactor().orElse(command.replicaAssignment().getFirst().size());
        return assignment
                .validate(partitions, replicationFactor, context.image().brokers())
                .or(() -> validateCount(command, partitions, replicationFactor, context))
                .orElseGet(() -> create(command, assignment.place(context), context));
    }

    private static ControllerDecision place(
            CreateTopic command, int partitions, DecisionContext context) {
        var brokers = context.usableBrokers();
        var replicationFactor =
                command.replicationFactor()
                        .orElse(TopicReplicationConfig.defaultReplicationFactor(context.image()));
        var isPossible =
                replicationFactor >= 1
                        && replicationFactor <= brokers.size()
                        && DecisionContext.isActive(brokers.getFirst());
        if (command.replicationFactor().isEmpty()
                && !brokers.isEmpty()
                && replicationFactor > brokers.size()) {
            return ControllerDecision.reject(
                    Code.INVALID_REPLICATION_FACTOR,
                    "the default replication factor is %d, but only %d of the cluster's nodes can take replicas, because the others have not started yet or have no working disk; retry when they are ready, or request a lower replication factor"
                            .formatted(replicationFactor, brokers.size()));
        }
        if (!isPossible) {
            return rejectReplicationFactor("replication factor " + replicationFactor, context);
        }
        var aboveLimit = validateCount(command, partitions, replicationFactor, context);
        if (aboveLimit.isPresent()) {
            return aboveLimit.get();
        }
        var owner = command.owner();
        var states =
                new ReplicaPlacer(context.image(), brokers)
                        .placeAll(
                                partitions,
                                replicationFactor,
                                node -> ReplicaShareValidator.freeOn(node, owner, owner, context));
        return create(command, states, context);
    }

    /// The few internal topics are exempt from the limits. They are created on first use, so a full
    /// cluster could otherwise never serve groups or transactions.
    private static boolean isLimited(CreateTopic command) {
        return !command.isInternal();
    }

    private static Optional<ControllerDecision> validateCount(
            CreateTopic command, int partitions, int replicationFactor, DecisionContext context) {
        return ReplicaLimitValidator.validateCount(partitions, replicationFactor, context)
                .filter(_ -> isLimited(command));
    }

    private static ControllerDecision create(
            CreateTopic command, List<PartitionState> states, DecisionContext context) {
        var owner = command.owner();
        var rejection =
                ReplicaLimitValidator.validate(states, context)
                        .filter(_ -> isLimited(command))
                        .or(() -> ReplicaShareValidator.validate(owner, owner, states, context));
        if (rejection.isPresent()) {
            return rejection.get();
        }
        var records = new ArrayList<MetadataRecord>();
        records.add(new TopicCreated(command.topicId(), command.name(), owner));
        records.addAll(partitionRecords(command.topicId(), 0, states));
        var scope = new ConfigScope.Topic(command.topicId());
        command.configs().forEach((key, value) -> records.add(new ConfigSet(scope, key, value)));
        records.addAll(
                ManualPlacements.ofNewPartitions(
                        context.image(), command.topicId(), 0, command.replicaAssignment().size()));
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records,
                new CommandResult.TopicCreatedOrAltered(
                        command.topicId(), command.name(), 0, states));
    }

    /// Returns the rejection for a replication factor that the brokers cannot satisfy.
    ///
    /// @param requested describes the replication factor; becomes the start of the message
    static ControllerDecision rejectReplicationFactor(String requested, DecisionContext context) {
        var brokers = context.usableBrokers();
        var activeCount = brokers.stream().filter(DecisionContext::isActive).count();
        var liveSuffix = activeCount < brokers.size() ? ", " + activeCount + " of them live" : "";
        return ControllerDecision.reject(
                Code.INVALID_REPLICATION_FACTOR,
                requested
                        + " is not possible with "
                        + brokers.size()
                        + " brokers"
                        + liveSuffix
                        + leavingSuffix(context.image().brokers()));
    }

    private static String leavingSuffix(BrokersImage brokers) {
        var leaving =
                brokers.all().stream()
                        .map(BrokerState::nodeId)
                        .filter(node -> brokers.membership(node).isLeaving())
                        .map(String::valueOf)
                        .toList();
        return switch (leaving.size()) {
            case 0 -> "";
            case 1 ->
                    "; node " + leaving.getFirst() + " is being decommissioned and does not count";
            default ->
                    "; nodes "
                            + String.join(", ", leaving)
                            + " are being decommissioned and do not count";
        };
    }

    static List<PartitionCreated> partitionRecords(
            UUID topicId, int firstPartition, List<PartitionState> states) {
        var records = new ArrayList<PartitionCreated>();
        for (var state : states) {
            records.add(new PartitionCreated(topicId, firstPartition + records.size(), state));
        }
        return records;
    }

    private static CommandResult result(TopicImage topic) {
        return new CommandResult.TopicCreatedOrAltered(
                topic.topicId(), topic.name(), 0, topic.partitions());
    }

    private static Optional<String> validateName(CreateTopic command) {
        var error = TopicNameValidator.validate(command.name());
        if (error.isEmpty()
                && TopicNameValidator.isInternal(command.name())
                && !command.isInternal()) {
            return Optional.of(
                    "the name '" + command.name() + "' is reserved for an internal topic");
        }
        return error;
    }

    private static Optional<String> validateConfigs(CreateTopic command, DecisionContext context) {
        var changes = new TreeMap<String, Optional<String>>();
        command.configs().forEach((key, value) -> changes.put(key, Optional.of(value)));
        return AlterConfigsDecider.validate(
                new ConfigScope.Topic(command.topicId()), changes, context);
    }
}
