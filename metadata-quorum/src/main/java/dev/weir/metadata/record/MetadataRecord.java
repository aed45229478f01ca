// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.record;

/// A single change to the cluster metadata, as stored in the metadata log.
///
/// The active controller makes all decisions, and other nodes only apply the records. Each type has
/// a stable id and a version (see [dev.weir.metadata.codec.MetadataRecordType]). A node that reads
/// an unknown type or version halts.
public sealed interface MetadataRecord
        permits ControllerActivated,
                FeatureLevelSet,
                TopicCreated,
                TopicDeleted,
                PartitionCreated,
                PartitionChanged,
                ReplicaDirectoryChanged,
                ConfigSet,
                ConfigRemoved,
                BrokerRegistered,
                ReplicaLimitReported,
                BrokerFenced,
                BrokerUnfenced,
                BrokerShutdownStarted,
                BrokerRemoved,
                DirectoryFailed,
                DirectoryRestored,
                ProducerIdsAllocated,
                RecordsDeleted,
                LossAcknowledged,
                ReplicasChanged,
                BrokerMembershipChanged,
                RemoteLogRecord,
                SecurityRecord {}
