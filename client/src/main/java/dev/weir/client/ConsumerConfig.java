// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;

/// The settings of a [Consumer]: its group, subscription, starting position and commit behaviour.
/// Immutable. Create it with [#of] or [#builder].
///
/// @param groupId the consumer group, whose members share the partitions; must not be empty
/// @param topics the names of the subscribed topics
/// @param topicPattern a regular expression in RE2 syntax that subscribes to all existing and
///   future topics whose whole name matches, in addition to `topics`; `null` for none
/// @param startPosition where to start if the group has no committed offset; must not be an
///   explicit offset. If `null`, the poll fails and the application must seek.
/// @param autoOffsetReset where to resume if the offset is out of range; must not be an explicit
///   offset. If `null`, polls fail when unread records have been removed; see [RemovedRecords].
/// @param autoCommitInterval how often polls commit the records that earlier polls returned, at
///   least 1 ms; `null` disables automatic commits
/// @param assignor the assignment strategy that this member requests
/// @param rack the consumer's rack, used by [Assignor#RACK] and for fetching from a replica in that
///   rack (see [ReaderConfig]); empty if unknown
/// @param groupInstanceId the id of a static member (KIP-345), which must be unique in the group
///   and stable across restarts. A static member keeps its partitions for the session timeout after
///   it stops. Empty for a dynamic member, whose partitions are reassigned immediately.
/// @param rebalanceTimeout how long the member may take to poll and release revoked partitions
///   before it loses all of its partitions; from 1 ms to `Integer.MAX_VALUE` ms
/// @param clientId a label that is shown in the group's description; may be empty
/// @param reader the fetch settings
/// @param appliedFilter see [Builder#appliedFilter]; empty for none
public record ConsumerConfig(
        String groupId,
        List<String> topics,
        @Nullable String topicPattern,
        @Nullable StartPosition startPosition,
        @Nullable StartPosition autoOffsetReset,
        @Nullable Duration autoCommitInterval,
        Assignor assignor,
        String rack,
        String groupInstanceId,
        Duration rebalanceTimeout,
        String clientId,
        ReaderConfig reader,
        String appliedFilter) {

    /// Validates the settings.
    ///
    /// @throws IllegalArgumentException if there is neither a topic nor a pattern, or a value is
    ///   invalid
    public ConsumerConfig {
        topics = List.copyOf(topics);
        reader = rack.isEmpty() ? reader : reader.withRack(rack);
        if (groupId.isEmpty()) {
            throw new IllegalArgumentException("groupId must not be empty");
        }
        if (topics.isEmpty() && topicPattern == null) {
            throw new IllegalArgumentException(
                    "the consumer of group "
                            + groupId
                            + " needs at least one topic or a topic pattern");
        }
        if (startPosition instanceof StartPosition.AtOffset
                || autoOffsetReset instanceof StartPosition.AtOffset) {
            throw new IllegalArgumentException(
                    "startPosition or autoOffsetReset cannot be an explicit offset, because it"
                            + " applies to all partitions; use seek instead");
        }
        if (autoCommitInterval != null && autoCommitInterval.toMillis() < 1) {
            throw new IllegalArgumentException(
                    "autoCommitInterval must be at least 1 ms, but is " + autoCommitInterval);
        }
        long rebalanceTimeoutMs = rebalanceTimeout.toMillis();
        if (rebalanceTimeoutMs < 1 || rebalanceTimeoutMs > Integer.MAX_VALUE) {
            throw new IllegalArgumentException(
                    "rebalanceTimeout must be between 1 ms and 24 days, but is "
                            + rebalanceTimeout);
        }
    }

    /// Returns a configuration that subscribes to these topics, with the defaults of [Builder].
    ///
    /// @throws IllegalArgumentException if `groupId` is empty or no topic is given
    public static ConsumerConfig of(String groupId, String... topics) {
        return builder(groupId).topics(topics).build();
    }

    /// Returns a builder for a member of this group. Set the topics or a topic pattern before
    /// building.
    public static Builder builder(String groupId) {
        return new Builder(groupId);
    }

    /// Returns a copy with another [declared filter][Builder#appliedFilter].
    public ConsumerConfig withAppliedFilter(String expression) {
        return new ConsumerConfig(
                groupId,
                topics,
                topicPattern,
                startPosition,
                autoOffsetReset,
                autoCommitInterval,
                assignor,
                rack,
                groupInstanceId,
                rebalanceTimeout,
                clientId,
                reader,
                expression);
    }

    /// Builds a [ConsumerConfig], starting from the default settings. Not thread-safe.
    public static final class Builder {

        private final String groupId;
        private List<String> topics = List.of();
        private @Nullable String topicPattern;

        // A new group reads the existing records, and misses none in a partition that is written to
        // before the group discovers it.
        private @Nullable StartPosition defaultStart = StartPosition.EARLIEST;

        private @Nullable StartPosition startPosition;
        private @Nullable StartPosition autoOffsetReset;

        // Limits the redelivery after a crash, at the cost of one small message per interval.
        private @Nullable Duration autoCommitInterval = Duration.ofSeconds(5);

        // Moving partitions is the main cost of a rebalance, because it causes cache misses and
        // redelivery.
        private Assignor assignor = Assignor.STICKY;

        private String rack = "";
        private String groupInstanceId = "";

        // Longer than almost any application needs for one batch. A slower member delays only the
        // members that wait for its partitions.
        private Duration rebalanceTimeout = Duration.ofSeconds(60);

        private String clientId = "";
        private String appliedFilter = "";
        private ReaderConfig reader = ReaderConfig.DEFAULT;
        private boolean skipCorrupt;
        private @Nullable IsolationLevel isolationLevel;

        private Builder(String groupId) {
            this.groupId = groupId;
        }

        /// Sets the topics to subscribe to, replacing any that were set before.
        public Builder topics(String... names) {
            topics = List.of(names);
            return this;
        }

        /// Also subscribes to all existing and future topics whose whole name matches a regular
        /// expression in RE2 syntax.
        public Builder topicPattern(String pattern) {
            topicPattern = pattern;
            return this;
        }

        /// Sets where to start if the group has no committed offset. The default is the value of
        /// [#autoOffsetReset], or else [StartPosition#EARLIEST].
        ///
        /// @param position any position except an explicit offset
        public Builder startPosition(StartPosition position) {
            startPosition = position;
            return this;
        }

        /// Sets where to resume if the offset is out of range, and the default of [#startPosition],
        /// like Kafka's `auto.offset.reset`. **The consumer then skips records** that were removed
        /// before it read them, and only logs a warning. By default, polls fail with the lost
        /// range; see [RemovedRecords].
        ///
        /// @param position any position except an explicit offset
        public Builder autoOffsetReset(StartPosition position) {
            defaultStart = position;
            autoOffsetReset = position;
            return this;
        }

        /// Makes polls fail, until the application seeks, if the group has no committed offset or
        /// the offset is out of range. This is like Kafka's `auto.offset.reset=none`.
        public Builder noAutoOffsetReset() {
            defaultStart = null;
            startPosition = null;
            autoOffsetReset = null;
            return this;
        }

        /// Sets the interval of automatic commits, which limits how much is redelivered after a
        /// crash. The default is 5 seconds and the minimum is 1 ms.
        public Builder autoCommitInterval(Duration interval) {
            autoCommitInterval = interval;
            return this;
        }

        /// Disables automatic commits. The application must call [Consumer#commitSync()] or
        /// [Consumer#commitAsync()], and cannot use [Consumer#run].
        public Builder manualCommit() {
            autoCommitInterval = null;
            return this;
        }

        /// Sets the assignment strategy that this member requests. The default is
        /// [Assignor#STICKY], which moves the fewest partitions.
        public Builder assignor(Assignor preferred) {
            assignor = preferred;
            return this;
        }

        /// Sets the consumer's rack, for [Assignor#RACK] and for fetching from a replica in the
        /// same rack (KIP-392). It overrides the rack in the [ReaderConfig]. There is none by
        /// default.
        public Builder rack(String name) {
            rack = name;
            return this;
        }

        /// Makes the consumer a static member (KIP-345), which keeps its partitions if it restarts
        /// within the session timeout. The id must be unique in the group.
        public Builder groupInstanceId(String name) {
            groupInstanceId = name;
            return this;
        }

        /// Sets how long the consumer may take to poll and release revoked partitions before it
        /// loses all of its partitions. The default is 60 seconds.
        public Builder rebalanceTimeout(Duration timeout) {
            rebalanceTimeout = timeout;
            return this;
        }

        /// Sets a label that is shown in the group's description. The default is empty.
        public Builder clientId(String name) {
            clientId = name;
            return this;
        }

        /// Sets the fetch settings. The default is [ReaderConfig#DEFAULT].
        public Builder reader(ReaderConfig config) {
            reader = config;
            return this;
        }

        /// Skips corrupt batches and counts them in [Consumer#skippedBatches]. The group never
        /// receives their records. By default, polls fail at a corrupt batch.
        public Builder skipCorrupt() {
            skipCorrupt = true;
            return this;
        }

        /// Sets whether the records of open and aborted transactions are delivered. It overrides
        /// the level of the reader configuration, whose default is `READ_COMMITTED`.
        public Builder isolationLevel(IsolationLevel level) {
            isolationLevel = level;
            return this;
        }

        /// Declares that the application itself applies the group's filter. **The consumer does not
        /// filter**: polls return all records. They fail with `GROUP_FILTER_MISMATCH` as soon as
        /// the declared filter differs from the group's. The default is empty, for a group without
        /// one.
        ///
        /// @param expression the value of `filter` that [Admin#describeConfigs] returns for the
        ///   group
        public Builder appliedFilter(String expression) {
            appliedFilter = expression;
            return this;
        }

        /// Returns the configuration.
        ///
        /// @throws IllegalArgumentException if there is neither a topic nor a pattern, or a value
        ///   is invalid
        public ConsumerConfig build() {
            var isolated =
                    isolationLevel == null ? reader : reader.withIsolationLevel(isolationLevel);
            return new ConsumerConfig(
                    groupId,
                    topics,
                    topicPattern,
                    startPosition == null ? defaultStart : startPosition,
                    autoOffsetReset,
                    autoCommitInterval,
                    assignor,
                    rack,
                    groupInstanceId,
                    rebalanceTimeout,
                    clientId,
                    skipCorrupt ? isolated.withSkipCorrupt(true) : isolated,
                    appliedFilter);
        }
    }
}
