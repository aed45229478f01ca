// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import dev.weir.metadata.UnknownRecordException;

/// The types of metadata records, with the stable ids that identify them in the log.
///
/// Ids are never reused. A change to how a record is applied needs a new number here and a higher
/// feature level, so that no node receives a record that it cannot read.
public enum MetadataRecordType {
    CONTROLLER_ACTIVATED(1),
    FEATURE_LEVEL_SET(2),
    TOPIC_CREATED(3),
    TOPIC_DELETED(4),
    PARTITION_CREATED(5),
    PARTITION_CHANGED(6),
    REPLICA_DIRECTORY_CHANGED(7),
    CONFIG_SET(8),
    CONFIG_REMOVED(9),
    BROKER_REGISTERED(10),
    BROKER_FENCED(11),
    BROKER_UNFENCED(12),
    BROKER_SHUTDOWN_STARTED(13),
    BROKER_REMOVED(14),
    DIRECTORY_FAILED(15),
    DIRECTORY_RESTORED(16),
    PRODUCER_IDS_ALLOCATED(17),
    RECORDS_DELETED(18),
    REPLICAS_CHANGED(19),
    BROKER_MEMBERSHIP_CHANGED(20),
    CREDENTIAL_SET(21),
    CREDENTIAL_REMOVED(22),
    ACL_CREATED(23),
    ACL_DELETED(24),
    QUOTA_SET(25),
    QUOTA_REMOVED(26),
    USER_BLOCKED(27),
    USER_UNBLOCKED(28),
    LOSS_ACKNOWLEDGED(29),
    REPLICA_LIMIT_REPORTED(30),
    REMOTE_LOG_CHANGED(31),
    REMOTE_LOG_TOMBSTONE(32),
    REMOTE_LOG_TOMBSTONE_REMOVED(33);

    /// The version of every record type so far.
    static final int VERSION = 0;

    private static final MetadataRecordType[] BY_ID = new MetadataRecordType[values().length + 1];

    static {
        for (var type : values()) {
            BY_ID[type.id] = type;
        }
    }

    private final int id;

    MetadataRecordType(int id) {
        this.id = id;
    }

    int id() {
        return id;
    }

    /// Returns the type with the given id and version.
    ///
    /// @throws UnknownRecordException if this build has no such type or version
    static MetadataRecordType of(int id, int version) {
        if (id <= 0 || id >= BY_ID.length || version != VERSION) {
            throw new UnknownRecordException(id, version);
        }
        return BY_ID[id];
    }
}
