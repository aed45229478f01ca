// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import com.google.rpc.Code;
import com.google.rpc.Status;

import dev.weir.client.ClientException;
import dev.weir.client.ErrorReasons;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TopicPartition;

import io.grpc.protobuf.StatusProto;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;

/// Converts gRPC errors to [ClientException]s and classifies them by their cause.
public final class GrpcErrorMapper {

    private GrpcErrorMapper() {}

    /// Converts an exception that a stub has thrown or a stream observer has received.
    public static ClientException toException(Throwable failure) {
        if (failure instanceof ClientException known) {
            return known;
        }
        var transport = io.grpc.Status.fromThrowable(failure);
        if (transport.getCause() instanceof ClientException local) {
            return local;
        }
        var status = StatusProto.fromThrowable(failure);
        if (status != null && status.getDetailsCount() > 0) {
            return toException(status);
        }
        var classpathError = ClasspathCheck.causeOf(transport);
        if (classpathError != null) {
            return new ClientException.IncompatibleClasspath(classpathError);
        }
        if (RetryPolicy.isTransportFailure(transport)) {
            return new ClientException.Unreachable(describe(transport), failure);
        }
        var code = transport.getCode();
        return new ClientException.Rejected(
                code, code.name(), describe(transport), Map.of(), Optional.empty());
    }

    /// Describes a transport failure. For an I/O error, gRPC's own description is only "io
    /// exception"; the address and the cause are in the exception. For an HTTP error, only the
    /// first line is kept, because the others contain the proxy's headers and its HTML page.
    private static String describe(io.grpc.Status status) {
        var error = ClasspathCheck.localError(status);
        if (error != null) {
            return "the call failed in this JVM: " + error;
        }
        var cause = status.getCause();
        var isGeneric = "io exception".equals(status.getDescription());
        var text =
                isGeneric && cause != null && cause.getMessage() != null
                        ? cause.getMessage()
                        : status.getDescription();
        return status.getCode() + (text == null ? "" : ": " + text.lines().findFirst().orElse(""));
    }

    /// Converts the status of one request, as embedded in a response.
    public static ClientException.Rejected toException(Status status) {
        return ClientException.Rejected.of(status);
    }

    /// Returns whether the client and the node cannot authenticate each other until the
    /// certificates or credentials of one of them are corrected.
    public static boolean isAuthenticationFailure(ClientException failure) {
        return failure instanceof ClientException.HandshakeFailed
                || failure.reason().equals(ErrorReasons.UNAUTHENTICATED);
    }

    /// Returns the delay that the node requested before a retry, in milliseconds, or 0.
    public static long retryDelayMs(ClientException failure) {
        return failure instanceof ClientException.Rejected rejected
                ? rejected.retryDelay().map(Duration::toMillis).orElse(0L)
                : 0;
    }

    /// Returns whether the failure is specific to the node that was called, so that another node
    /// should be tried.
    public static boolean isNodeFailure(ClientException failure) {
        return failure instanceof ClientException.Unreachable
                || failure.reason().equals(ErrorReasons.NODE_STOPPING)
                || failure.reason().equals(ErrorReasons.NODE_NOT_READY)
                || failure.reason().equals(ErrorReasons.UNAVAILABLE);
    }

    /// Returns whether the node does not know the topic, by name or by id. Applications use only
    /// names, but the client uses the id where a recreated topic must not match.
    public static boolean isUnknownTopic(ClientException failure) {
        return failure.reason().equals(ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION)
                || failure.reason().equals(ErrorReasons.UNKNOWN_TOPIC_ID);
    }

    /// Returns whether the node rejected a fetch because a stored batch is corrupt.
    public static boolean isCorruptBatch(ClientException.Rejected failure) {
        return failure.reason().equals(ErrorReasons.STORED_BATCH_CORRUPT);
    }

    /// Converts a broker's report of a corrupt batch to the exception that the reader throws for
    /// corruption that it detects itself.
    public static ClientException.CorruptBatch toCorruptBatch(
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

    /// Returns the error that the server would return for a partition that does not exist.
    public static ClientException.Rejected unknownPartition(String topic, String partition) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION,
                "topic " + topic + " has no partition " + partition,
                Map.of("topic", topic, "partition", partition),
                Optional.empty());
    }

    /// Returns the error for a topic that was deleted while it was being read.
    public static ClientException.Rejected deletedTopic(String topic, boolean isRecreated) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION,
                isRecreated
                        ? "topic "
                                + topic
                                + " was deleted and recreated while it was being read; assign it"
                                + " again to read the new topic"
                        : "topic " + topic + " was deleted while it was being read",
                Map.of("topic", topic),
                Optional.empty());
    }

    /// Returns the error for records addressed to partitions that a recreated topic no longer has.
    public static ClientException.Rejected removedPartitions(String topic, int count) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.NOT_FOUND,
                ErrorReasons.UNKNOWN_TOPIC_OR_PARTITION,
                "topic "
                        + topic
                        + " was deleted and recreated, and now has only partitions 0 to "
                        + (count - 1),
                Map.of("topic", topic),
                Optional.empty());
    }

    /// Returns the error that the server would return for a partition without a leader.
    public static ClientException.Rejected noLeader(TopicPartition partition) {
        return new ClientException.Rejected(
                io.grpc.Status.Code.UNAVAILABLE,
                ErrorReasons.NO_LEADER,
                partition + " has no leader",
                Map.of(
                        "topic",
                        partition.topic(),
                        "partition",
                        String.valueOf(partition.partition())),
                Optional.empty());
    }

    public static boolean isOk(Status status) {
        return status.getCode() == Code.OK_VALUE;
    }
}
