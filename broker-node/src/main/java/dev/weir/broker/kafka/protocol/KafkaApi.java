// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.protocol;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The Kafka request types that Weir supports, with their version ranges. Each range starts at the
/// oldest version that Kafka's message classes can read, because old clients stay in use for years.
///
/// The maximum versions are set explicitly, because a newer `kafka-clients` may parse versions that
/// the handlers do not implement. The arguments are the API key, the minimum and maximum version
/// (both inclusive), and the first flexible version (with tagged fields, KIP-482), or -1 if there
/// is none.
public enum KafkaApi {
    /// Version 13, which identifies topics by id, is not supported.
    PRODUCE(0, 3, 12, 9),
    FETCH(1, 4, 18, 12),
    LIST_OFFSETS(2, 1, 11, 6),
    METADATA(3, 0, 13, 9),
    OFFSET_COMMIT(8, 2, 10, 8),
    OFFSET_FETCH(9, 1, 10, 6),
    FIND_COORDINATOR(10, 0, 6, 3),
    JOIN_GROUP(11, 0, 9, 6),
    HEARTBEAT(12, 0, 4, 4),
    LEAVE_GROUP(13, 0, 5, 4),
    SYNC_GROUP(14, 0, 5, 4),
    DESCRIBE_GROUPS(15, 0, 6, 5),
    LIST_GROUPS(16, 0, 5, 3),
    SASL_HANDSHAKE(17, 0, 1, -1),
    API_VERSIONS(18, 0, 5, 3),
    CREATE_TOPICS(19, 2, 7, 5),
    DELETE_TOPICS(20, 1, 6, 4),
    DELETE_RECORDS(21, 0, 2, 2),
    INIT_PRODUCER_ID(22, 0, 5, 2),
    OFFSET_FOR_LEADER_EPOCH(23, 2, 4, 4),
    /// Version 4 and later are used only between Kafka's brokers.
    ADD_PARTITIONS_TO_TXN(24, 0, 3, 3),
    ADD_OFFSETS_TO_TXN(25, 0, 4, 3),
    END_TXN(26, 0, 5, 3),
    WRITE_TXN_MARKERS(27, 1, 2, 1),
    /// Version 6, which identifies topics by id, is not supported.
    TXN_OFFSET_COMMIT(28, 0, 5, 3),
    DESCRIBE_ACLS(29, 1, 3, 2),
    CREATE_ACLS(30, 1, 3, 2),
    DELETE_ACLS(31, 1, 3, 2),
    DESCRIBE_CONFIGS(32, 1, 4, 4),
    ALTER_CONFIGS(33, 0, 2, 2),
    DESCRIBE_LOG_DIRS(35, 1, 5, 2),
    SASL_AUTHENTICATE(36, 0, 2, 2),
    CREATE_PARTITIONS(37, 0, 3, 2),
    /// Version 3, which adds an error message, is not supported.
    DELETE_GROUPS(42, 0, 2, 2),
    ELECT_LEADERS(43, 0, 2, 2),
    INCREMENTAL_ALTER_CONFIGS(44, 0, 1, 1),
    ALTER_PARTITION_REASSIGNMENTS(45, 0, 1, 0),
    LIST_PARTITION_REASSIGNMENTS(46, 0, 0, 0),
    OFFSET_DELETE(47, 0, 0, -1),
    DESCRIBE_CLIENT_QUOTAS(48, 0, 1, 1),
    ALTER_CLIENT_QUOTAS(49, 0, 1, 1),
    DESCRIBE_USER_SCRAM_CREDENTIALS(50, 0, 0, 0),
    ALTER_USER_SCRAM_CREDENTIALS(51, 0, 0, 0),
    DESCRIBE_QUORUM(55, 0, 2, 0),
    DESCRIBE_CLUSTER(60, 0, 2, 0),
    DESCRIBE_PRODUCERS(61, 0, 0, 0),
    UNREGISTER_BROKER(64, 0, 0, 0),
    DESCRIBE_TRANSACTIONS(65, 0, 0, 0),
    LIST_TRANSACTIONS(66, 0, 2, 0),
    CONSUMER_GROUP_HEARTBEAT(68, 0, 1, 0),
    CONSUMER_GROUP_DESCRIBE(69, 0, 1, 0),
    LIST_CONFIG_RESOURCES(74, 0, 1, 0),
    DESCRIBE_TOPIC_PARTITIONS(75, 0, 0, 0),
    SHARE_GROUP_HEARTBEAT(76, 1, 1, 0),
    SHARE_GROUP_DESCRIBE(77, 1, 1, 0),
    SHARE_FETCH(78, 1, 2, 0),
    SHARE_ACKNOWLEDGE(79, 1, 2, 0),
    DESCRIBE_SHARE_GROUP_OFFSETS(90, 0, 1, 0),
    ALTER_SHARE_GROUP_OFFSETS(91, 0, 0, 0),
    DELETE_SHARE_GROUP_OFFSETS(92, 0, 0, 0);

    private static final Map<Integer, KafkaApi> BY_KEY =
            Arrays.stream(values())
                    .collect(Collectors.toUnmodifiableMap(api -> api.key, Function.identity()));

    private final int key;
    private final int minVersion;
    private final int maxVersion;
    private final int firstFlexibleVersion;

    KafkaApi(int key, int minVersion, int maxVersion, int firstFlexibleVersion) {
        this.key = key;
        this.minVersion = minVersion;
        this.maxVersion = maxVersion;
        this.firstFlexibleVersion = firstFlexibleVersion;
    }

    /// Returns the request type with the given API key, or empty if it is not supported.
    public static Optional<KafkaApi> find(int key) {
        return Optional.ofNullable(BY_KEY.get(key));
    }

    /// Returns the API key.
    public short key() {
        return (short) key;
    }

    /// Returns the lowest supported version, inclusive.
    public short minVersion() {
        return (short) minVersion;
    }

    /// Returns the highest supported version, inclusive.
    public short maxVersion() {
        return (short) maxVersion;
    }

    /// Returns whether a request version is supported.
    public boolean supportsVersion(int version) {
        return version >= minVersion && version <= maxVersion;
    }

    /// Returns the request header version for a request version.
    public short requestHeaderVersion(int version) {
        return (short) (isFlexible(version) ? 2 : 1);
    }

    /// Returns the response header version for a request version. It is always 0 for ApiVersions,
    /// because the client does not yet know which versions the broker supports.
    public short responseHeaderVersion(int version) {
        return (short) (isFlexible(version) && this != API_VERSIONS ? 1 : 0);
    }

    private boolean isFlexible(int version) {
        return firstFlexibleVersion >= 0 && version >= firstFlexibleVersion;
    }
}
