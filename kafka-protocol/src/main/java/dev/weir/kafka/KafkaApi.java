// SPDX-License-Identifier: Apache-2.0
package dev.weir.kafka;

import java.util.Arrays;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import java.util.stream.Collectors;

/// The requests that Weir knows, and in which versions it takes them. Old versions are taken as far
/// down as Kafka's own classes read them: clients live long.
///
/// A newer version of `kafka-clients` may read more than a handler answers, so each highest version
/// is a decision. The columns: number, lowest and highest version, both inclusive, and the first
/// one with tagged fields.
public enum KafkaApi {
    /// From version 12 on it would add partitions to a transaction.
    PRODUCE(0, 3, 11, 9),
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
    /// Version 5 lets a client refuse a node by its id, which one address for all nodes cannot
    /// promise.
    API_VERSIONS(18, 0, 4, 3),
    CREATE_TOPICS(19, 2, 7, 5),
    DELETE_TOPICS(20, 1, 6, 4),
    DELETE_RECORDS(21, 0, 2, 2),
    INIT_PRODUCER_ID(22, 0, 5, 2),
    OFFSET_FOR_LEADER_EPOCH(23, 2, 4, 4),
    DESCRIBE_ACLS(29, 1, 3, 2),
    DESCRIBE_CONFIGS(32, 1, 4, 4),
    ALTER_CONFIGS(33, 0, 2, 2),
    DESCRIBE_LOG_DIRS(35, 1, 5, 2),
    CREATE_PARTITIONS(37, 0, 3, 2),
    DELETE_GROUPS(42, 0, 2, 2),
    ELECT_LEADERS(43, 0, 2, 2),
    INCREMENTAL_ALTER_CONFIGS(44, 0, 1, 1),
    ALTER_PARTITION_REASSIGNMENTS(45, 0, 1, 0),
    LIST_PARTITION_REASSIGNMENTS(46, 0, 0, 0),
    OFFSET_DELETE(47, 0, 0, -1),
    DESCRIBE_CLIENT_QUOTAS(48, 0, 1, 1),
    ALTER_CLIENT_QUOTAS(49, 0, 1, 1),
    DESCRIBE_QUORUM(55, 0, 2, 0),
    DESCRIBE_CLUSTER(60, 0, 2, 0),
    DESCRIBE_PRODUCERS(61, 0, 0, 0),
    UNREGISTER_BROKER(64, 0, 0, 0),
    DESCRIBE_TRANSACTIONS(65, 0, 0, 0),
    LIST_TRANSACTIONS(66, 0, 2, 0),
    CONSUMER_GROUP_HEARTBEAT(68, 0, 1, 0),
    CONSUMER_GROUP_DESCRIBE(69, 0, 1, 0),
    LIST_CONFIG_RESOURCES(74, 0, 1, 0),
    DESCRIBE_TOPIC_PARTITIONS(75, 0, 0, 0);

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

    /// The request with this number, if Weir knows it.
    public static Optional<KafkaApi> find(int key) {
        return Optional.ofNullable(BY_KEY.get(key));
    }

    /// The number that requests name.
    public short key() {
        return (short) key;
    }

    /// Lowest version that is taken, inclusive.
    public short minVersion() {
        return (short) minVersion;
    }

    /// Highest version that is taken, inclusive.
    public short maxVersion() {
        return (short) maxVersion;
    }

    /// Whether a request of this version can be answered.
    public boolean supportsVersion(int version) {
        return version >= minVersion && version <= maxVersion;
    }

    /// Version of the header of a request.
    public short requestHeaderVersion(int version) {
        return (short) (isFlexible(version) ? 2 : 1);
    }

    /// Version of the header of an answer. Whoever asks for the versions does not know yet which
    /// one to expect.
    public short responseHeaderVersion(int version) {
        return (short) (isFlexible(version) && this != API_VERSIONS ? 1 : 0);
    }

    private boolean isFlexible(int version) {
        return firstFlexibleVersion >= 0 && version >= firstFlexibleVersion;
    }
}
