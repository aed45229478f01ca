// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.rpc.Code;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;
import com.google.rpc.Status;

import io.grpc.protobuf.StatusProto;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// The one place where statuses become exceptions.
final class GrpcErrorMapper {

    private static final String DOMAIN = "weir";
    private static final int MAX_CAUSE_DEPTH = 16;
    private static final String UNKNOWN_TOPIC = "UNKNOWN_TOPIC_OR_PARTITION";

    private GrpcErrorMapper() {}

    /// @param failure as a stub throws it or a stream observer gets it
    static ClientException toException(Throwable failure) {
        if (failure instanceof ClientException known) {
            return known;
        }
        var linkageError = linkageError(failure);
        if (linkageError != null) {
            return new ClientException.IncompatibleClasspath(linkageError);
        }
        var status = StatusProto.fromThrowable(failure);
        var code = io.grpc.Status.fromThrowable(failure).getCode();
        if (status != null && status.getDetailsCount() > 0) {
            return toException(status);
        }
        return switch (code) {
            // A node's own INTERNAL has details. Without them it is a stream that broke in transit.
            case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, UNKNOWN, INTERNAL ->
                    new ClientException.Unreachable(
                            code + ": " + io.grpc.Status.fromThrowable(failure).getDescription(),
                            failure);
            default ->
                    new ClientException.Rejected(
                            code,
                            code.name(),
                            String.valueOf(failure.getMessage()),
                            Map.of(),
                            Optional.empty());
        };
    }

    /// What a failure goes back to if a class is missing, or is there in a version that does not
    /// fit: no attempt can ever pass.
    static @Nullable LinkageError linkageError(@Nullable Throwable failure) {
        var cause = failure;
        for (int i = 0; cause != null && i < MAX_CAUSE_DEPTH; i++) {
            if (cause instanceof LinkageError error) {
                return error;
            }
            cause = cause.getCause();
        }
        return null;
    }

    /// @param status of one request, as answers carry it
    static ClientException.Rejected toException(Status status) {
        var code = io.grpc.Status.fromCodeValue(status.getCode()).getCode();
        var reason = code.name();
        Map<String, String> metadata = Map.of();
        Optional<Duration> retryDelay = Optional.empty();
        try {
            for (var detail : status.getDetailsList()) {
                if (detail.is(ErrorInfo.class)) {
                    var info = detail.unpack(ErrorInfo.class);
                    if (info.getDomain().equals(DOMAIN)) {
                        reason = info.getReason();
                        metadata = info.getMetadataMap();
                    }
                } else if (detail.is(RetryInfo.class)) {
                    var delay = detail.unpack(RetryInfo.class).getRetryDelay();
                    retryDelay =
                            Optional.of(Duration.ofSeconds(delay.getSeconds(), delay.getNanos()));
                }
            }
        } catch (InvalidProtocolBufferException e) {
            // A detail that cannot be read leaves the code and the message, which stand by
            // themselves.
            metadata = Map.of();
        }
        return new ClientException.Rejected(
                code, reason, status.getMessage(), metadata, retryDelay);
    }

    /// Whether the request itself was refused, or the node or the moment was wrong.
    static boolean isRetriable(ClientException failure) {
        return switch (failure) {
            case ClientException.Unreachable ignored -> true;
            case ClientException.Rejected rejected ->
                    rejected.retryDelay().isPresent()
                            || rejected.code() == io.grpc.Status.Code.UNAVAILABLE
                            || rejected.code() == io.grpc.Status.Code.DEADLINE_EXCEEDED
                            || rejected.reason().equals("NOT_LEADER")
                            || rejected.reason().equals("FENCED_LEADER_EPOCH")
                            || rejected.reason().equals("OUTCOME_UNKNOWN");
            case ClientException.DeliveryTimeout ignored -> false;
            case ClientException.OutcomeUnknown ignored -> false;
            case ClientException.BufferExhausted ignored -> false;
            case ClientException.RecordTooLarge ignored -> false;
            case ClientException.CorruptBatch ignored -> false;
            case ClientException.NoOffsetForPartition ignored -> false;
            case ClientException.IncompatibleClasspath ignored -> false;
            case ClientException.Closed ignored -> false;
        };
    }

    /// Whether the node that answered, or did not, is the problem: another one may answer.
    static boolean isNodeFailure(ClientException failure) {
        return failure instanceof ClientException.Unreachable
                || failure.reason().equals("NODE_STOPPING")
                || failure.reason().equals("NODE_NOT_READY")
                || failure.reason().equals("UNAVAILABLE");
    }

    /// Whether a node does not know the topic that was asked for. By its id it is asked for where
    /// another one of its name must not answer; programs only ever name names.
    static boolean isUnknownTopic(ClientException failure) {
        return failure.reason().equals(UNKNOWN_TOPIC)
                || failure.reason().equals("UNKNOWN_TOPIC_ID");
    }

    /// Whether a node does not serve a batch because its bytes are damaged.
    static boolean isCorruptBatch(ClientException.Rejected failure) {
        return failure.reason().equals("STORED_BATCH_CORRUPT");
    }

    /// The same as the reader says it of a batch that it cannot read itself.
    static ClientException.CorruptBatch toCorruptBatch(
            TopicPartition partition, ClientException.Rejected failure) {
        var metadata = failure.metadata();
        return new ClientException.CorruptBatch(
                partition,
                parseLong(metadata.get("offset")).orElse(0),
                parseLong(metadata.get("next_offset")),
                metadata.getOrDefault("corruption", String.valueOf(failure.getMessage())),
                failure);
    }

    private static OptionalLong parseLong(@Nullable String text) {
        try {
            return text == null ? OptionalLong.empty() : OptionalLong.of(Long.parseLong(text));
        } catch (NumberFormatException ignored) {
            return OptionalLong.empty();
        }
    }

    /// What the server would say of a partition that is not there.
    static ClientException.Rejected unknownPartition(String topic, String partition) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                UNKNOWN_TOPIC,
                "topic " + topic + " has no partition " + partition,
                Map.of("topic", topic, "partition", partition),
                Optional.empty());
    }

    /// A topic was read, and is no more.
    static ClientException.Rejected deletedTopic(String topic, boolean isRecreated) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                UNKNOWN_TOPIC,
                isRecreated
                        ? "topic "
                                + topic
                                + " was deleted and made again while it was read; begin anew to"
                                + " read the new one"
                        : "topic " + topic + " was deleted while it was read",
                Map.of("topic", topic),
                Optional.empty());
    }

    /// What becomes of records for partitions that a topic does not have any more.
    static ClientException.Rejected removedPartitions(String topic, int count) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                UNKNOWN_TOPIC,
                "topic "
                        + topic
                        + " was deleted and made again, and has the partitions 0 to "
                        + (count - 1)
                        + " now",
                Map.of("topic", topic),
                Optional.empty());
    }

    /// What the server says of a partition that nobody leads now.
    static ClientException.Rejected noLeader(TopicPartition partition) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.UNAVAILABLE,
                "NO_LEADER",
                partition + " has no leader",
                Map.of(
                        "topic",
                        partition.topic(),
                        "partition",
                        String.valueOf(partition.partition())),
                Optional.empty());
    }

    static boolean isOk(Status status) {
        return status.getCode() == Code.OK_VALUE;
    }
}
