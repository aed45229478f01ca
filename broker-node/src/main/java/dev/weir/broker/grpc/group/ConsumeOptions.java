// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeStart;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.wire.GroupMembershipMessages;
import dev.weir.broker.routing.wire.IsolationLevelProtos;
import dev.weir.client.Assignor;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.IsolationLevel;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;

import java.time.Duration;

/// The validated options from the `start` request of a `Consume` stream.
///
/// @param config the configuration of the consumer that the node runs for the client
/// @param maxRecords the maximum number of records per delivery
/// @param maxDeliveries the maximum number of deliveries that the client has not yet reported as
///   processed
/// @param untilEnd whether the stream ends at the current end offsets; see [ConsumeEndOffsets]
record ConsumeOptions(ConsumerConfig config, int maxRecords, int maxDeliveries, boolean untilEnd) {

    /// The read-ahead limit of a stream, in stored bytes. A larger batch is read alone.
    static final int CREDIT_BYTES = 128 * 1024;

    private static final int DEFAULT_RECORDS = 500;
    private static final int MAX_RECORDS = 10_000;
    private static final int DEFAULT_DELIVERIES = 4;
    private static final int MAX_DELIVERIES = 1_000;

    /// Parses the request.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TOPIC_NAME`
    static ConsumeOptions of(ConsumeStart start) {
        var requested = start.getSubscription();
        GroupMembershipMessages.subscription(requested);
        GroupApiErrors.requireName(start.getGroup());
        var config =
                ConsumerConfig.builder(start.getGroup())
                        .topics(requested.getTopicsList().toArray(String[]::new))
                        .autoOffsetReset(position(start))
                        .manualCommit()
                        .assignor(assignor(requested.getAssignorValue()))
                        .rack(requested.getRack())
                        .groupInstanceId(start.getInstanceId())
                        .clientId(start.getClientId())
                        .isolationLevel(isolationLevel(start))
                        .reader(new ReaderConfig(CREDIT_BYTES, CREDIT_BYTES));
        if (start.getSkipCorrupt()) {
            config.skipCorrupt();
        }
        if (!requested.getTopicPattern().isEmpty()) {
            config.topicPattern(requested.getTopicPattern());
        }
        return new ConsumeOptions(
                config.build(),
                valueOrDefault("max_records", start.getMaxRecords(), DEFAULT_RECORDS, MAX_RECORDS),
                valueOrDefault(
                        "max_deliveries",
                        start.getMaxDeliveries(),
                        DEFAULT_DELIVERIES,
                        MAX_DELIVERIES),
                start.getUntilEnd());
    }

    private static int valueOrDefault(String field, int requested, int defaultValue, int max) {
        if (requested < 0 || requested > max) {
            throw new ApiException(ApiError.badField(field, "must be between 0 and " + max));
        }
        return requested == 0 ? defaultValue : requested;
    }

    private static StartPosition position(ConsumeStart start) {
        return switch (start.getStart().getPositionCase()) {
            case EARLIEST, POSITION_NOT_SET -> StartPosition.EARLIEST;
            case LATEST -> StartPosition.LATEST;
            case TIMESTAMP_MS -> new StartPosition.AtTimestamp(start.getStart().getTimestampMs());
            case OFFSET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "start.offset",
                                    "is not supported, because a group reads several partitions;"
                                            + " use earliest, latest or timestamp_ms"));
        };
    }

    private static IsolationLevel isolationLevel(ConsumeStart start) {
        return IsolationLevel.valueOf(
                IsolationLevelProtos.fromProto(start.getIsolationLevelValue()).name());
    }

    private static Assignor assignor(int number) {
        return Assignor.valueOf(dev.weir.broker.group.core.AssignmentStrategy.of(number).name());
    }

    /// Returns how long a revocation waits for the partition's deliveries to be processed.
    Duration revocationTimeout() {
        return config.rebalanceTimeout().multipliedBy(3).dividedBy(4);
    }
}
