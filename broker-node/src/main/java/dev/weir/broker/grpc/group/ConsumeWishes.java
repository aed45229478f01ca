// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.group;

import dev.weir.api.v1.ConsumeStart;
import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.client.Assignor;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;

import java.time.Duration;

/// What the caller of a `Consume` stream asks for.
///
/// @param config of the member that works for it
/// @param recordsMax records in one delivery
/// @param deliveriesMax deliveries that may be unprocessed
record ConsumeWishes(ConsumerConfig config, int recordsMax, int deliveriesMax) {

    /// What a stream may have read ahead, in bytes as stored; one larger batch comes alone.
    static final int CREDIT_BYTES = 128 * 1024;

    private static final int RECORDS = 500;
    private static final int RECORDS_MAX = 10_000;
    private static final int DELIVERIES = 4;
    private static final int DELIVERIES_MAX = 1_000;

    /// @throws ApiException `INVALID_REQUEST`
    static ConsumeWishes of(ConsumeStart start) {
        var wanted = start.getSubscription();
        GroupMessages.subscription(wanted);
        var config =
                ConsumerConfig.builder(GroupMessages.group(start.getGroup()))
                        .topics(wanted.getTopicsList().toArray(String[]::new))
                        .start(position(start))
                        .manualCommit()
                        .assignor(assignor(wanted.getAssignorValue()))
                        .rack(wanted.getRack())
                        .instanceId(start.getInstanceId())
                        .clientId(start.getClientId())
                        .reader(new ReaderConfig(CREDIT_BYTES, CREDIT_BYTES));
        if (start.getSkipCorrupt()) {
            config.skipCorrupt();
        }
        if (!wanted.getTopicPattern().isEmpty()) {
            config.topicPattern(wanted.getTopicPattern());
        }
        return new ConsumeWishes(
                config.build(),
                within("max_records", start.getMaxRecords(), RECORDS, RECORDS_MAX),
                within("max_deliveries", start.getMaxDeliveries(), DELIVERIES, DELIVERIES_MAX));
    }

    private static int within(String field, int wanted, int otherwise, int most) {
        if (wanted < 0 || wanted > most) {
            throw new ApiException(ApiError.badField(field, "must be 0 to " + most));
        }
        return wanted == 0 ? otherwise : wanted;
    }

    private static StartPosition position(ConsumeStart start) {
        return switch (start.getStart().getPositionCase()) {
            case EARLIEST, POSITION_NOT_SET -> StartPosition.EARLIEST;
            case LATEST -> StartPosition.LATEST;
            case TIMESTAMP_MS -> new StartPosition.AtTimestamp(start.getStart().getTimestampMs());
            case OFFSET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "start.offset", "is no start for several partitions"));
        };
    }

    private static Assignor assignor(int number) {
        return Assignor.valueOf(dev.weir.broker.group.core.Assignor.of(number).name());
    }

    /// How long a partition that is to go waits for its deliveries.
    Duration patience() {
        return config.rebalanceTimeout().multipliedBy(3).dividedBy(4);
    }
}
