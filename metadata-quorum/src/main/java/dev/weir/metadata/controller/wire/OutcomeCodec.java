// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.wire;

import static dev.weir.metadata.codec.ProtoValues.bytes;
import static dev.weir.metadata.codec.ProtoValues.id;
import static dev.weir.metadata.codec.ProtoValues.natural;
import static dev.weir.metadata.codec.ProtoValues.partitions;
import static dev.weir.metadata.codec.ProtoValues.proto;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.common.TopicIdPartition;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.ProtoValues;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.CommandResult;
import dev.weir.metadata.controller.core.Refusal;
import dev.weir.metadata.record.PartitionCreated;
import dev.weir.metadata.record.PartitionState;
import dev.weir.metadata.v1.Committed;
import dev.weir.metadata.v1.CreateTopicResult;
import dev.weir.metadata.v1.DeleteTopicResult;
import dev.weir.metadata.v1.NotController;
import dev.weir.metadata.v1.Outcome;
import dev.weir.metadata.v1.ProducerIdsAllocated;
import dev.weir.metadata.v1.QuorumVoters;
import dev.weir.metadata.v1.Rejected;
import dev.weir.metadata.v1.TopicPartitions;

import java.util.Arrays;
import java.util.Collection;
import java.util.OptionalInt;
import java.util.UUID;

/// How commands ended, to bytes and back.
public final class OutcomeCodec {

    /// For a state whose partition the caller knows.
    private static final UUID UNNAMED = new UUID(0, 0);

    private OutcomeCodec() {}

    /// The outcome's bytes.
    public static ByteString encode(CommandOutcome outcome) {
        return message(outcome).build().toByteString();
    }

    /// The outcome that `bytes` hold. What a newer controller tells besides is left out.
    ///
    /// @throws IllegalArgumentException they are no outcome that this version knows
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
            case CommandOutcome.Refused(var refusal, var offset) ->
                    message.setRejected(
                            Rejected.newBuilder()
                                    .setCode(refusal.code().name())
                                    .setMessage(refusal.message())
                                    .setMetadataOffset(offset));
            case CommandOutcome.NotController(var hint) -> {
                var elsewhere = NotController.newBuilder();
                hint.ifPresent(elsewhere::setLeaderHint);
                yield message.setNotController(elsewhere);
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
                        natural(committed.getMetadataOffset(), "metadata offset"));
            }
            case REJECTED -> {
                var refused = message.getRejected();
                yield new CommandOutcome.Refused(
                        new Refusal(code(refused.getCode()), refused.getMessage()),
                        natural(refused.getMetadataOffset(), "metadata offset"));
            }
            case NOT_CONTROLLER -> {
                var elsewhere = message.getNotController();
                yield new CommandOutcome.NotController(
                        elsewhere.hasLeaderHint()
                                ? OptionalInt.of(elsewhere.getLeaderHint())
                                : OptionalInt.empty());
            }
            case UNKNOWN -> new CommandOutcome.Unknown(message.getUnknown());
            case OUTCOME_NOT_SET -> throw new IllegalArgumentException("no outcome");
        };
    }

    /// A newer controller may refuse for a reason that this version has no code for. That nothing
    /// changed is certain all the same, and the message says why.
    private static Refusal.Code code(String name) {
        return Arrays.stream(Refusal.Code.values())
                .filter(code -> code.name().equals(name))
                .findFirst()
                .orElse(Refusal.Code.UNSUPPORTED_VERSION);
    }

    private static Committed.Builder message(CommandResult result) {
        var message = Committed.newBuilder();
        return switch (result) {
            case CommandResult.Done _ -> message.setDone(true);
            case CommandResult.TopicMade made -> message.setTopicCreated(made(made));
            case CommandResult.TopicGone(var topicId, var name) ->
                    message.setTopicDeleted(
                            DeleteTopicResult.newBuilder()
                                    .setTopicId(bytes(topicId))
                                    .setName(name));
            case CommandResult.CurrentRegistration(var number, var failed) ->
                    message.setCurrentRegistration(number)
                            .addAllFailedDirectoryIds(
                                    failed.stream().map(id -> bytes(id)).toList());
            case CommandResult.Registered(var number) -> message.setRegistered(number);
            case CommandResult.ShutdownProgress(var left) -> message.setShutdownProgress(left);
            case CommandResult.ProducerIds(var first, var count) ->
                    message.setProducerIds(
                            ProducerIdsAllocated.newBuilder()
                                    .setFirstProducerId(first)
                                    .setCount(count));
            case CommandResult.PartitionNow(var state) ->
                    message.setPartitionState(proto(new PartitionCreated(UNNAMED, 0, state)));
            case CommandResult.Elected(var changed) -> message.setElected(named(changed));
            case CommandResult.Deleted(var partitions) -> message.setDeleted(named(partitions));
            case CommandResult.VotersNow(var voters) ->
                    message.setCurrentVoters(
                            QuorumVoters.newBuilder()
                                    .addAllVoters(
                                            voters.stream().map(ProtoValues::proto).toList()));
        };
    }

    private static CommandResult result(Committed message) {
        return switch (message.getResultCase()) {
            case DONE -> new CommandResult.Done();
            case TOPIC_CREATED -> made(message.getTopicCreated());
            case TOPIC_DELETED ->
                    new CommandResult.TopicGone(
                            id(message.getTopicDeleted().getTopicId()),
                            message.getTopicDeleted().getName());
            case CURRENT_REGISTRATION ->
                    new CommandResult.CurrentRegistration(
                            message.getCurrentRegistration(),
                            message.getFailedDirectoryIdsList().stream()
                                    .map(ProtoValues::id)
                                    .toList());
            case REGISTERED -> new CommandResult.Registered(message.getRegistered());
            case SHUTDOWN_PROGRESS ->
                    new CommandResult.ShutdownProgress(message.getShutdownProgress());
            case PRODUCER_IDS ->
                    new CommandResult.ProducerIds(
                            natural(message.getProducerIds().getFirstProducerId(), "producer id"),
                            natural(message.getProducerIds().getCount(), "count"));
            case PARTITION_STATE ->
                    new CommandResult.PartitionNow(state(message.getPartitionState()));
            case ELECTED ->
                    new CommandResult.Elected(partitions(message.getElected().getPartitionsList()));
            case DELETED ->
                    new CommandResult.Deleted(partitions(message.getDeleted().getPartitionsList()));
            case CURRENT_VOTERS ->
                    new CommandResult.VotersNow(
                            message.getCurrentVoters().getVotersList().stream()
                                    .map(ProtoValues::voter)
                                    .toList());
            case RESULT_NOT_SET -> throw new IllegalArgumentException("no result");
        };
    }

    private static CreateTopicResult made(CommandResult.TopicMade made) {
        var message =
                CreateTopicResult.newBuilder()
                        .setTopicId(bytes(made.topicId()))
                        .setName(made.name())
                        .setFirstPartition(made.firstPartition());
        int partition = made.firstPartition();
        for (var state : made.partitions()) {
            message.addPartitions(proto(new PartitionCreated(made.topicId(), partition++, state)));
        }
        return message.build();
    }

    private static CommandResult made(CreateTopicResult message) {
        return new CommandResult.TopicMade(
                id(message.getTopicId()),
                message.getName(),
                natural(message.getFirstPartition(), "partition"),
                message.getPartitionsList().stream().map(OutcomeCodec::state).toList());
    }

    private static PartitionState state(dev.weir.metadata.v1.PartitionCreated message) {
        return ProtoValues.record(message).state();
    }

    private static TopicPartitions named(Collection<TopicIdPartition> partitions) {
        return TopicPartitions.newBuilder().addAllPartitions(proto(partitions)).build();
    }
}
