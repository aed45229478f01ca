// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import static dev.weir.metadata.codec.MetadataProtoConverter.bytes;
import static dev.weir.metadata.codec.MetadataProtoConverter.id;
import static dev.weir.metadata.codec.MetadataProtoConverter.nonNegative;
import static dev.weir.metadata.codec.MetadataProtoConverter.partitions;
import static dev.weir.metadata.codec.MetadataProtoConverter.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.codec.SecurityProtoConverter;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandRejection;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.v1.Committed;
import dev.weir.metadata.v1.CreateTopicResult;
import dev.weir.metadata.v1.DeleteAclsResult;
import dev.weir.metadata.v1.DeleteTopicResult;
import dev.weir.metadata.v1.ItemResult;
import dev.weir.metadata.v1.ItemResults;
import dev.weir.metadata.v1.NotController;
import dev.weir.metadata.v1.Outcome;
import dev.weir.metadata.v1.PartResults;
import dev.weir.metadata.v1.ProducerIdsAllocated;
import dev.weir.metadata.v1.QuorumVoters;
import dev.weir.metadata.v1.Rejected;
import dev.weir.metadata.v1.TopicPartitions;

import java.util.Arrays;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;

/// Encodes and decodes the controller's responses to commands ([CommandOutcome]) as Protocol
/// Buffers messages. Stateless.
public final class CommandOutcomeCodec {

    /// A placeholder topic id, for a partition state whose partition the caller already knows.
    private static final UUID UNNAMED = new UUID(0, 0);

    private CommandOutcomeCodec() {}

    /// Returns the encoded outcome.
    public static ByteString encode(CommandOutcome outcome) {
        return message(outcome).build().toByteString();
    }

    /// Decodes an outcome. Fields added by newer versions are ignored.
    ///
    /// @throws IllegalArgumentException if the bytes are not a valid outcome in this version
    public static CommandOutcome decode(ByteString bytes) {
        try {
            return outcome(Outcome.parseFrom(bytes));
        } catch (InvalidProtocolBufferException | MalformedMetadataException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private static Outcome.Builder message(CommandOutcome outcome) {
        var message = Outcome.newBuilder();
        return switch (outcome) {
            case CommandOutcome.Committed(var result, var offset) ->
                    message.setCommitted(message(result).setMetadataOffset(offset));
            case CommandOutcome.Rejected(var rejection, var offset) ->
                    message.setRejected(rejected(rejection).setMetadataOffset(offset));
            case CommandOutcome.NotController(var hint) -> {
                var notController = NotController.newBuilder();
                hint.ifPresent(notController::setLeaderHint);
                yield message.setNotController(notController);
            }
            case CommandOutcome.Unknown(var reason) -> message.setUnknown(reason);
        };
    }

    private static CommandOutcome outcome(Outcome message) {
        return switch (message.getOutcomeCase()) {
            case COMMITTED -> {
                var committed = message.getCommitted();
                yield new CommandOutcome.Committed(
                        result(committed),
                        nonNegative(committed.getMetadataOffset(), "metadata offset"));
            }
            case REJECTED -> {
                var rejected = message.getRejected();
                yield new CommandOutcome.Rejected(
                        rejection(rejected),
                        nonNegative(rejected.getMetadataOffset(), "metadata offset"));
            }
            case NOT_CONTROLLER -> {
                var notController = message.getNotController();
                yield new CommandOutcome.NotController(
                        notController.hasLeaderHint()
                                ? OptionalInt.of(notController.getLeaderHint())
                                : OptionalInt.empty());
            }
            case UNKNOWN -> new CommandOutcome.Unknown(message.getUnknown());
            case OUTCOME_NOT_SET ->
                    throw new IllegalArgumentException(
                            "the controller's response has no outcome that this version supports");
        };
    }

    private static Rejected.Builder rejected(CommandRejection rejection) {
        return Rejected.newBuilder()
                .setCode(rejection.code().name())
                .setMessage(rejection.message());
    }

    private static CommandRejection rejection(Rejected message) {
        return new CommandRejection(code(message.getCode()), message.getMessage());
    }

    private static ItemResult item(Optional<CommandRejection> rejection) {
        var message = ItemResult.newBuilder();
        rejection.map(CommandOutcomeCodec::rejected).ifPresent(message::setRejected);
        return message.build();
    }

    /// Parses a rejection code, mapping an unknown code from a newer controller to
    /// `UNSUPPORTED_VERSION`. The command still changed nothing, and the message gives the reason.
    private static CommandRejection.Code code(String name) {
        return Arrays.stream(CommandRejection.Code.values())
                .filter(code -> code.name().equals(name))
                .findFirst()
                .orElse(CommandRejection.Code.UNSUPPORTED_VERSION);
    }

    private static Committed.Builder message(CommandResult result) {
        var message = Committed.newBuilder();
        return switch (result) {
            case CommandResult.Done _ -> message.setDone(true);
            case CommandResult.PartResults(var results) -> message.setPartResults(parts(results));
            case CommandResult.PartRejected(var rejection) ->
                    message.setPartRejected(rejected(rejection));
            case CommandResult.TopicCreatedOrAltered topic ->
                    message.setTopicCreated(topicResult(topic));
            case CommandResult.TopicRemoved(var topicId, var name) ->
                    message.setTopicDeleted(
                            DeleteTopicResult.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .setName(name));
            case CommandResult.CurrentRegistration(var number, var failed) ->
                    message.setCurrentRegistration(number)
                            // Without it, a broker of release 0.1.0 omits its limit.
                            .setAcceptsReplicaLimit(true)
                            .addAllFailedDirectoryIds(
                                    failed.stream().map(id -> bytes(id)).toList());
            case CommandResult.Registered(var number) -> message.setRegistered(number);
            case CommandResult.ShutdownProgress(var remaining) ->
                    message.setShutdownProgress(remaining);
            case CommandResult.ProducerIds(var first, var count) ->
                    message.setProducerIds(
                            ProducerIdsAllocated.newBuilder()
                                    .setFirstProducerId(first)
                                    .setCount(count));
            case CommandResult.PartitionUpdated(var state) ->
                    message.setPartitionState(proto(new PartitionCreated(UNNAMED, 0, state)));
            case CommandResult.LeadersElected(var changed) ->
                    message.setElected(topicPartitions(changed));
            case CommandResult.Deleted(var partitions, var earlier) ->
                    message.setDeleted(topicPartitions(partitions))
                            .addAllEarlierDeletions(CommandCodec.encodeDeletions(earlier));
            case CommandResult.ItemResults(var rejections) ->
                    message.setItemResults(
                            ItemResults.newBuilder()
                                    .addAllItems(
                                            rejections.stream()
                                                    .map(CommandOutcomeCodec::item)
                                                    .toList()));
            case CommandResult.AclsDeleted(var acls, var hasMore) ->
                    message.setAclsDeleted(
                            DeleteAclsResult.newBuilder()
                                    .addAllAcls(
                                            acls.stream()
                                                    .map(SecurityProtoConverter::proto)
                                                    .toList())
                                    .setHasMore(hasMore));
            case CommandResult.VotersUpdated(var voters) ->
                    message.setCurrentVoters(
                            QuorumVoters.newBuilder()
                                    .addAllVoters(
                                            voters.stream()
                                                    .map(MetadataProtoConverter::proto)
                                                    .toList()));
        };
    }

    private static CommandResult result(Committed message) {
        return switch (message.getResultCase()) {
            case DONE -> new CommandResult.Done();
            case PART_RESULTS -> parts(message.getPartResults());
            case PART_REJECTED ->
                    new CommandResult.PartRejected(rejection(message.getPartRejected()));
            case TOPIC_CREATED -> topicResult(message.getTopicCreated());
            case TOPIC_DELETED ->
                    new CommandResult.TopicRemoved(
                            id(message.getTopicDeleted().getTopicId()),
                            message.getTopicDeleted().getName());
            case CURRENT_REGISTRATION ->
                    new CommandResult.CurrentRegistration(
                            message.getCurrentRegistration(),
                            message.getFailedDirectoryIdsList().stream()
                                    .map(MetadataProtoConverter::id)
                                    .toList());
            case REGISTERED -> new CommandResult.Registered(message.getRegistered());
            case SHUTDOWN_PROGRESS ->
                    new CommandResult.ShutdownProgress(message.getShutdownProgress());
            case PRODUCER_IDS ->
                    new CommandResult.ProducerIds(
                            nonNegative(
                                    message.getProducerIds().getFirstProducerId(), "producer id"),
                            nonNegative(message.getProducerIds().getCount(), "count"));
            case PARTITION_STATE ->
                    new CommandResult.PartitionUpdated(state(message.getPartitionState()));
            case ELECTED ->
                    new CommandResult.LeadersElected(
                            partitions(message.getElected().getPartitionsList()));
            case DELETED ->
                    new CommandResult.Deleted(
                            partitions(message.getDeleted().getPartitionsList()),
                            CommandCodec.decodeDeletions(message.getEarlierDeletionsList()));
            case CURRENT_VOTERS ->
                    new CommandResult.VotersUpdated(
                            message.getCurrentVoters().getVotersList().stream()
                                    .map(MetadataProtoConverter::voter)
                                    .toList());
            case ITEM_RESULTS ->
                    new CommandResult.ItemResults(
                            message.getItemResults().getItemsList().stream()
                                    .map(
                                            item ->
                                                    item.hasRejected()
                                                            ? Optional.of(
                                                                    rejection(item.getRejected()))
                                                            : Optional.<CommandRejection>empty())
                                    .toList());
            case ACLS_DELETED ->
                    new CommandResult.AclsDeleted(
                            message.getAclsDeleted().getAclsList().stream()
                                    .map(SecurityProtoConverter::acl)
                                    .toList(),
                            message.getAclsDeleted().getHasMore());
            case RESULT_NOT_SET ->
                    throw new IllegalArgumentException(
                            "the controller's response has no result that this version supports");
        };
    }

    private static PartResults.Builder parts(List<CommandResult> results) {
        var message = PartResults.newBuilder();
        results.forEach(result -> message.addResults(message(result)));
        return message;
    }

    private static CommandResult parts(PartResults message) {
        return new CommandResult.PartResults(
                message.getResultsList().stream().map(CommandOutcomeCodec::result).toList());
    }

    private static CreateTopicResult topicResult(CommandResult.TopicCreatedOrAltered topic) {
        var message =
                CreateTopicResult.newBuilder()
                        .setTopicId(bytes(topic.topicId()))
                        .setName(topic.name())
                        .setFirstPartition(topic.firstPartition());
        int partition = topic.firstPartition();
        for (var state : topic.partitions()) {
            message.addPartitions(proto(new PartitionCreated(topic.topicId(), partition++, state)));
        }
        return message.build();
    }

    private static CommandResult topicResult(CreateTopicResult message) {
        return new CommandResult.TopicCreatedOrAltered(
                id(message.getTopicId()),
                message.getName(),
                nonNegative(message.getFirstPartition(), "partition"),
                message.getPartitionsList().stream().map(CommandOutcomeCodec::state).toList());
    }

    private static PartitionState state(dev.weir.metadata.v1.PartitionCreated message) {
        return MetadataProtoConverter.record(message).state();
    }

    private static TopicPartitions topicPartitions(Collection<TopicIdPartition> partitions) {
        return TopicPartitions.newBuilder().addAllPartitions(proto(partitions)).build();
    }
}
