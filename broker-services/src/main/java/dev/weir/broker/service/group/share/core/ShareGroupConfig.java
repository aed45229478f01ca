// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group.share.core;

import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetQuery;

import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;

/// The effective settings of one share group; see [GroupConfigKeys]. Three defaults depend on the
/// protocol, because Kafka's clients expect Kafka's values. Immutable.
final class ShareGroupConfig {

    /// The value of [#deliveryLimit] if records are retried until they succeed.
    static final int NO_LIMIT = Integer.MAX_VALUE;

    /// The delivery limit of a group with a dead-letter topic. Without one, a record that has
    /// failed this often is *failing*: it is kept, retried slowly and reported.
    static final int DEFAULT_LIMIT = 5;

    /// How often a record can be returned before it is delivered alone, and then delayed. An
    /// application that closes its consumer when a record makes it throw looks like one that stops
    /// in order, and would otherwise receive the same records forever.
    private static final int ORDINARY_RETURNS = 5;

    final int deliveryLimit;
    final int lockDurationMs;
    final int maxLocks;
    final int maxPendingRecords;
    final boolean isOrdered;
    final boolean hasDeadLetterTopic;

    private final Map<String, String> overrides;

    ShareGroupConfig(Map<String, String> overrides) {
        this.overrides = overrides;
        lockDurationMs = number(GroupConfigKeys.SHARE_LOCK_DURATION_MS);
        maxLocks = number(GroupConfigKeys.SHARE_MAX_RECORD_LOCKS);
        maxPendingRecords = number(GroupConfigKeys.SHARE_MAX_PENDING_RECORDS);
        isOrdered = text(GroupConfigKeys.SHARE_ORDERING).equals("key");
        hasDeadLetterTopic = !text(GroupConfigKeys.DEAD_LETTER_TOPIC).isEmpty();
        var limit = overrides.get(GroupConfigKeys.SHARE_DELIVERY_COUNT_LIMIT.name());
        if (limit != null) {
            deliveryLimit = Integer.parseInt(limit);
        } else {
            deliveryLimit = hasDeadLetterTopic ? DEFAULT_LIMIT : NO_LIMIT;
        }
    }

    boolean isBasedOn(Map<String, String> values) {
        return overrides.equals(values);
    }

    /// Returns whether the outcome of a scan under `other` is also valid under these settings.
    boolean scansLike(ShareGroupConfig other) {
        return Stream.of(
                        GroupConfigKeys.FILTER,
                        GroupConfigKeys.SHARE_ISOLATION_LEVEL,
                        GroupConfigKeys.SHARE_ORDERING,
                        GroupConfigKeys.SHARE_AUTO_OFFSET_RESET)
                .map(ConfigKey::name)
                .allMatch(key -> Objects.equals(overrides.get(key), other.overrides.get(key)));
    }

    int sessionTimeoutMs() {
        return number(GroupConfigKeys.SHARE_SESSION_TIMEOUT_MS);
    }

    int heartbeatIntervalMs() {
        return Math.clamp(
                sessionTimeoutMs() / 3, 1, number(GroupConfigKeys.SHARE_HEARTBEAT_INTERVAL_MS));
    }

    boolean allowsRenewal() {
        return Boolean.parseBoolean(text(GroupConfigKeys.SHARE_RENEW_ENABLE));
    }

    String filter() {
        return text(GroupConfigKeys.FILTER);
    }

    /// Returns the delivery limit, or for a group without one, the number of attempts that a record
    /// gets before it is failing.
    private int ordinaryAttempts() {
        return deliveryLimit == NO_LIMIT ? DEFAULT_LIMIT : deliveryLimit;
    }

    /// Returns whether a record is delivered alone after this many failed and returned deliveries.
    /// If it crashes its consumer, it then does not use up the last attempts of other records.
    boolean isIsolatedAfter(int failures, int returns) {
        return failures >= Math.max(1, ordinaryAttempts() - 2) || returns >= ORDINARY_RETURNS;
    }

    /// Returns whether a record needs an operator after this many failed and returned deliveries,
    /// because no delivery limit will end its retries.
    boolean isFailingAfter(int failures, int returns) {
        return (deliveryLimit == NO_LIMIT && failures >= DEFAULT_LIMIT)
                || returns >= ORDINARY_RETURNS + DEFAULT_LIMIT;
    }

    /// Returns the delay after the failure of a delivery, which is counted from 1.
    int retryDelayMs(int deliveryCount, boolean isKafka) {
        if (isFailingAfter(deliveryCount, 0)) {
            return longestDelayMs();
        }
        boolean hasKafkaDefault =
                isKafka && !overrides.containsKey(GroupConfigKeys.SHARE_RETRY_BACKOFF_MS.name());
        return hasKafkaDefault ? 0 : doubledDelayMs(deliveryCount - 1);
    }

    /// Returns the delay after a record was returned, which is counted from 1.
    int returnDelayMs(int returns) {
        return returns > ORDINARY_RETURNS ? doubledDelayMs(returns - ORDINARY_RETURNS - 1) : 0;
    }

    private int doubledDelayMs(int doublings) {
        long firstMs = number(GroupConfigKeys.SHARE_RETRY_BACKOFF_MS);
        return (int) Math.min(firstMs << Math.min(doublings, 31), longestDelayMs());
    }

    private int longestDelayMs() {
        return Math.max(
                number(GroupConfigKeys.SHARE_RETRY_BACKOFF_MS),
                number(GroupConfigKeys.SHARE_RETRY_BACKOFF_MAX_MS));
    }

    IsolationLevel isolation(boolean isKafka) {
        var value = overrides.get(GroupConfigKeys.SHARE_ISOLATION_LEVEL.name());
        boolean isCommitted = value == null ? !isKafka : value.equals("read_committed");
        return isCommitted ? IsolationLevel.READ_COMMITTED : IsolationLevel.READ_UNCOMMITTED;
    }

    String offsetReset(boolean isKafka) {
        return overrides.getOrDefault(
                GroupConfigKeys.SHARE_AUTO_OFFSET_RESET.name(), isKafka ? "latest" : "earliest");
    }

    /// Returns where the group starts in a partition, or empty if the setting is invalid.
    Optional<OffsetQuery> start(boolean isKafka, long wallMs) {
        var value = offsetReset(isKafka);
        var isolation = isolation(isKafka);
        return switch (value) {
            case "earliest" -> Optional.of(new OffsetQuery.Earliest());
            case "latest" -> Optional.of(new OffsetQuery.Latest(isolation));
            default ->
                    GroupConfigKeys.parseResetDurationMs(value)
                            .map(
                                    ageMs ->
                                            new OffsetQuery.ForTimestamp(
                                                    Math.max(0, wallMs - ageMs), isolation));
        };
    }

    private String text(ConfigKey key) {
        return overrides.getOrDefault(key.name(), key.defaultText());
    }

    private int number(ConfigKey key) {
        return Integer.parseInt(text(key));
    }
}
