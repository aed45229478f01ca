// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.List;

/// How a member of a consumer group reads. Begin with [#of] or [#builder].
///
/// @param groupId its name; members of one name share the partitions
/// @param topics names of topics to read
/// @param topicPattern topics to read beside those, also ones to come: a regular expression in
///   RE2's syntax that a whole name must match; `null`: none
/// @param autoOffsetReset where to begin in partitions where the group has committed nothing, or
///   whose committed offset is no longer there; `null`: the poll fails, and the program seeks
/// @param autoCommitInterval how often polls commit what earlier polls handed out; `null`: the
///   program commits
/// @param assignor how it would have the partitions spread
/// @param rack where it runs, for [Assignor#RACK] and to read from replicas there, as in
///   [ReaderConfig]; empty: unknown
/// @param groupInstanceId a name that is the same after a restart, unique in the group: its
///   partitions wait for it for the session timeout; empty: they go to others at once
/// @param rebalanceTimeout how long polls may stay away when partitions are to be let go; then the
///   member loses all it has
/// @param clientId what people see in the group's description
/// @param reader how it reads
public record ConsumerConfig(
        String groupId,
        List<String> topics,
        @Nullable String topicPattern,
        @Nullable StartPosition autoOffsetReset,
        @Nullable Duration autoCommitInterval,
        Assignor assignor,
        String rack,
        String groupInstanceId,
        Duration rebalanceTimeout,
        String clientId,
        ReaderConfig reader) {

    /// Refuses what cannot be joined with.
    public ConsumerConfig {
        topics = List.copyOf(topics);
        reader = rack.isEmpty() ? reader : reader.withRack(rack);
        if (groupId.isEmpty()) {
            throw new IllegalArgumentException("a consumer needs the name of a group");
        }
        if (topics.isEmpty() && topicPattern == null) {
            throw new IllegalArgumentException("group " + groupId + ": no topic and no pattern");
        }
        if (autoOffsetReset instanceof StartPosition.AtOffset) {
            throw new IllegalArgumentException(
                    "one offset is no start for several partitions; use seek");
        }
        if (autoCommitInterval != null && autoCommitInterval.toMillis() < 1) {
            throw new IllegalArgumentException("autoCommitInterval is below 1 ms");
        }
        long rebalanceTimeoutMs = rebalanceTimeout.toMillis();
        if (rebalanceTimeoutMs < 1 || rebalanceTimeoutMs > Integer.MAX_VALUE) {
            throw new IllegalArgumentException("rebalanceTimeout is not in 1 ms..24 days");
        }
    }

    /// A consumer of these topics with the defaults of [Builder].
    public static ConsumerConfig of(String groupId, String... topics) {
        return builder(groupId).topics(topics).build();
    }

    /// A consumer of a group whose topics are still to be named.
    public static Builder builder(String groupId) {
        return new Builder(groupId);
    }

    /// The settings of a consumer to be, each at its default.
    public static final class Builder {

        private final String groupId;
        private List<String> topics = List.of();
        private @Nullable String topicPattern;

        // What was written before the group first read is there to be read; and a partition that is
        // added later loses nothing between its first record and its discovery.
        private @Nullable StartPosition autoOffsetReset = StartPosition.EARLIEST;

        // Bounds what is read twice after a crash, at the cost of one small message.
        private @Nullable Duration autoCommitInterval = Duration.ofSeconds(5);

        // What moves costs most: caches, and records read twice.
        private Assignor assignor = Assignor.STICKY;

        private String rack = "";
        private String groupInstanceId = "";

        // Longer than handling one batch takes nearly everywhere. A member that is slower than this
        // holds up only those who wait for its partitions.
        private Duration rebalanceTimeout = Duration.ofSeconds(60);

        private String clientId = "";
        private ReaderConfig reader = ReaderConfig.DEFAULT;
        private boolean skipCorrupt;

        private Builder(String groupId) {
            this.groupId = groupId;
        }

        /// Reads topics of these names.
        public Builder topics(String... names) {
            topics = List.of(names);
            return this;
        }

        /// Reads all topics, also ones to come, whose whole name matches a regular expression in
        /// RE2's syntax.
        public Builder topicPattern(String pattern) {
            topicPattern = pattern;
            return this;
        }

        /// Begins there where the group has committed nothing; at the earliest offset by default,
        /// so that nothing is missed.
        public Builder autoOffsetReset(StartPosition position) {
            autoOffsetReset = position;
            return this;
        }

        /// Has polls fail where the group has committed nothing, until the program seeks.
        public Builder noAutoOffsetReset() {
            autoOffsetReset = null;
            return this;
        }

        /// Commits so often; every 5 s by default: so much is read again after a crash.
        public Builder autoCommitInterval(Duration interval) {
            autoCommitInterval = interval;
            return this;
        }

        /// Leaves committing to the program.
        public Builder manualCommit() {
            autoCommitInterval = null;
            return this;
        }

        /// Asks for another way to spread partitions; [Assignor#STICKY] by default, which moves the
        /// fewest.
        public Builder assignor(Assignor preferred) {
            assignor = preferred;
            return this;
        }

        /// Says where the program runs.
        public Builder rack(String name) {
            rack = name;
            return this;
        }

        /// Makes it a static member: after a restart it finds its partitions as they were.
        public Builder groupInstanceId(String name) {
            groupInstanceId = name;
            return this;
        }

        /// Lets polls stay away for so long while others wait for partitions; 60 s by default.
        public Builder rebalanceTimeout(Duration timeout) {
            rebalanceTimeout = timeout;
            return this;
        }

        /// Names the program for people.
        public Builder clientId(String name) {
            clientId = name;
            return this;
        }

        /// Reads with other bounds.
        public Builder reader(ReaderConfig config) {
            reader = config;
            return this;
        }

        /// Goes past batches that are damaged, and counts them: the group never gets their records.
        /// By default reading stops there.
        public Builder skipCorrupt() {
            skipCorrupt = true;
            return this;
        }

        /// The settings.
        ///
        /// @throws IllegalArgumentException if they contradict each other
        public ConsumerConfig build() {
            return new ConsumerConfig(
                    groupId,
                    topics,
                    topicPattern,
                    autoOffsetReset,
                    autoCommitInterval,
                    assignor,
                    rack,
                    groupInstanceId,
                    rebalanceTimeout,
                    clientId,
                    skipCorrupt ? reader.withSkipCorrupt(true) : reader);
        }
    }
}
