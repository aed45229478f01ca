// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.feature;

/// The levels of the feature `weir.version`, which determines the formats and protocols that a
/// cluster may use, like Kafka's `metadata.version`.
public final class FeatureLevels {

    /// The lowest level that this build supports.
    public static final int MIN_WEIR_VERSION_LEVEL = 1;

    /// The level from which the metadata may contain group configurations.
    public static final int GROUP_CONFIGS_LEVEL = 2;

    /// The level from which the metadata may contain `ReplicasChanged` and
    /// `BrokerMembershipChanged`.
    public static final int REASSIGNMENT_LEVEL = 3;

    /// The level from which the metadata may contain users, ACLs and quotas (`SecurityRecord`).
    public static final int SECURITY_LEVEL = 4;

    /// The level from which logs may contain transactional batches and markers. It adds no type of
    /// metadata record.
    public static final int TRANSACTIONS_LEVEL = 5;

    /// The level from which topics record their owner, and the metadata may contain blocked users,
    /// quotas for requests and connections, and the narrower administrative permissions.
    public static final int CLIENT_ISOLATION_LEVEL = 6;

    /// The level from which the metadata identifies its timeline, marks replicas with a torn tail,
    /// and records that an operator has acknowledged a loss of records. Brokers also verify a
    /// replica before it becomes the only one.
    public static final int RECOVERY_LEVEL = 7;

    /// The level from which several transactions may have a pending offset for one partition, the
    /// empty group id may have offsets, and batch, segment and index sizes have Kafka's ranges. A
    /// group may mix the classic protocol with others, and a transaction coordinator may retire
    /// participants. It adds no type of metadata record.
    public static final int KAFKA_COMPATIBILITY_LEVEL = 8;

    /// The level from which a metadata batch may be compressed, so that an atomic change can exceed
    /// `MetadataBatch.MAX_BYTES`. Registrations contain the broker's limit on replicas, which
    /// `ReplicaLimitReported` adds to earlier ones.
    public static final int GROWTH_LEVEL = 9;

    /// The level from which a consumer group may have a filter, which older nodes would ignore. It
    /// adds no type of metadata record.
    public static final int GROUP_FILTERS_LEVEL = 10;

    /// The level from which `__consumer_offsets` may contain share groups, and the metadata their
    /// settings for retries, ordering and dead letters. It adds no type of metadata record.
    public static final int SHARE_GROUPS_LEVEL = 11;

    /// The level from which the cluster may have `__weir_schemas`, and topics may validate records
    /// against schemas. It adds no type of metadata record.
    public static final int SCHEMA_REGISTRY_LEVEL = 12;

    /// The level from which topics may use tiered storage, and the metadata may contain a
    /// `RemoteLogRecord`.
    public static final int TIERED_STORAGE_LEVEL = 13;

    /// The level of every format and protocol that release 0.1.0, which ends at level 13, cannot
    /// read: manual placements, the acknowledgement of records that a group has missed, the
    /// bucket's addressing style and encryption, and inferred drafts of JSON schemas. A release
    /// adds at most one level.
    public static final int LEVEL_14 = 14;

    /// The highest level that this build supports, and the level of a new cluster.
    public static final int MAX_WEIR_VERSION_LEVEL = LEVEL_14;

    private FeatureLevels() {}
}
