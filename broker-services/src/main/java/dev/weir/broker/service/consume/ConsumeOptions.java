// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.group.MemberLiveness;
import dev.weir.broker.service.group.core.GroupSubscription;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.client.Assignor;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.regex.BoundedRegex;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.time.Duration;

/// The validated options of a [ConsumeStream]. Immutable.
public final class ConsumeOptions {

    /// The read-ahead limit of a stream, in stored bytes. A larger batch is read alone.
    static final int CREDIT_BYTES = 128 * 1024;

    private static final int DEFAULT_RECORDS = 500;
    private static final int MAX_RECORDS = 10_000;
    private static final int DEFAULT_DELIVERIES = 4;
    private static final int MAX_DELIVERIES = 1_000;

    private final ConsumerConfig config;
    private final int maxRecords;
    private final int maxDeliveries;
    private final boolean untilEnd;
    private final boolean decodes;
    private final int processingTimeoutMs;

    private ConsumeOptions(Builder builder) {
        config = builder.config.build();
        maxRecords = builder.maxRecords;
        maxDeliveries = builder.maxDeliveries;
        untilEnd = builder.untilEnd;
        decodes = builder.decodes;
        processingTimeoutMs = builder.processingTimeoutMs;
    }

    /// Returns a builder with the default options.
    ///
    /// @param subscription must have a topic or a pattern, and [BoundedRegex] must have accepted
    ///   the pattern
    /// @throws ApiException `INVALID_REQUEST` if the group's name is invalid
    public static Builder builder(String group, GroupSubscription subscription) {
        GroupApiErrors.requireName(group);
        return new Builder(group, subscription);
    }

    /// Returns the configuration of the member that the node runs for the client.
    ConsumerConfig config() {
        return config;
    }

    int maxRecords() {
        return maxRecords;
    }

    int maxDeliveries() {
        return maxDeliveries;
    }

    int processingTimeoutMs() {
        return processingTimeoutMs;
    }

    boolean decodes() {
        return decodes;
    }

    boolean untilEnd() {
        return untilEnd;
    }

    /// Returns how long a revocation waits for the partition's deliveries to be processed.
    Duration revocationTimeout() {
        return config.rebalanceTimeout().multipliedBy(3).dividedBy(4);
    }

    /// Builds [ConsumeOptions]. A setter throws an [ApiException] with `INVALID_REQUEST` if its
    /// value is invalid. Not thread-safe.
    public static final class Builder {

        private static final ReaderConfig READER = new ReaderConfig(CREDIT_BYTES, CREDIT_BYTES);

        private final ConsumerConfig.Builder config;
        private int maxRecords = DEFAULT_RECORDS;
        private int maxDeliveries = DEFAULT_DELIVERIES;
        private boolean untilEnd;
        private boolean decodes;
        private int processingTimeoutMs = MemberLiveness.processingTimeoutMs(0);

        private Builder(String group, GroupSubscription subscription) {
            config =
                    ConsumerConfig.builder(group)
                            .topics(subscription.topics().toArray(String[]::new))
                            .assignor(Assignor.valueOf(subscription.assignor().name()))
                            .rack(subscription.rack())
                            .manualCommit()
                            .reader(READER);
            if (!subscription.pattern().isEmpty()) {
                config.topicPattern(subscription.pattern());
            }
        }

        /// Sets where to start in a partition for which the group has no committed offset. The
        /// default is the earliest offset. An explicit offset is invalid.
        public Builder start(StartPosition position) {
            if (position instanceof StartPosition.AtOffset) {
                throw new ApiException(
                        ApiError.badField(
                                "start.offset",
                                "is not supported, because a group reads several partitions;"
                                        + " use earliest, latest or timestamp_ms"));
            }
            config.startPosition(position);
            return this;
        }

        /// Sets whether the stream continues at the log start offset if unread records have been
        /// removed. By default, it ends with the lost range.
        public Builder skipRemoved(boolean isEnabled) {
            if (isEnabled) {
                config.autoOffsetReset(StartPosition.EARLIEST);
            }
            return this;
        }

        /// Sets the id of a static member (KIP-345). The default is empty, for a dynamic member.
        public Builder instanceId(String id) {
            config.groupInstanceId(id);
            return this;
        }

        /// Sets the client id, which selects the quotas. The default is empty.
        public Builder clientId(String id) {
            config.clientId(id);
            return this;
        }

        /// Sets the isolation level. The default is `READ_COMMITTED`.
        public Builder isolation(IsolationLevel level) {
            config.isolationLevel(dev.weir.client.IsolationLevel.valueOf(level.name()));
            return this;
        }

        /// Sets whether corrupt batches are skipped. By default, a corrupt batch ends the stream.
        public Builder skipCorrupt(boolean isEnabled) {
            config.reader(READER.withSkipCorrupt(isEnabled));
            return this;
        }

        /// Sets the maximum number of records per delivery.
        ///
        /// @param count from 1 to 10,000, or 0 for the default of 500
        public Builder maxRecords(int count) {
            maxRecords = valueOrDefault("max_records", count, DEFAULT_RECORDS, MAX_RECORDS);
            return this;
        }

        /// Sets the maximum number of deliveries that the client has not yet reported as processed.
        ///
        /// @param count from 1 to 1,000, or 0 for the default of 4
        public Builder maxDeliveries(int count) {
            maxDeliveries =
                    valueOrDefault("max_deliveries", count, DEFAULT_DELIVERIES, MAX_DELIVERIES);
            return this;
        }

        /// Sets whether the stream ends once the group has processed all records that exist when
        /// the stream starts. By default, it waits for new records.
        public Builder untilEnd(boolean isEnabled) {
            untilEnd = isEnabled;
            return this;
        }

        /// Sets whether deliveries include the JSON of the keys and values that have a schema. By
        /// default, they do not.
        public Builder decode(boolean isEnabled) {
            decodes = isEnabled;
            return this;
        }

        /// Sets how long a client without heartbeats may send nothing while a delivery is
        /// unprocessed.
        ///
        /// @param timeoutMs from one second to 24 hours, or 0 for the default of five minutes
        public Builder processingTimeoutMs(int timeoutMs) {
            processingTimeoutMs = MemberLiveness.processingTimeoutMs(timeoutMs);
            return this;
        }

        public ConsumeOptions build() {
            return new ConsumeOptions(this);
        }

        private static int valueOrDefault(String field, int requested, int defaultValue, int max) {
            if (requested < 0 || requested > max) {
                throw new ApiException(ApiError.badField(field, "must be between 0 and " + max));
            }
            return requested == 0 ? defaultValue : requested;
        }
    }
}
