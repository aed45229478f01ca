// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryAcknowledgement;

import java.util.UUID;

/// Protects tiered records after a quorum recovery, by deciding which reads and deletions must wait
/// until an operator has acknowledged the recovery (ADR 0066).
///
/// The recovered metadata may lack uploads, a topic's tiering and even the bucket. It therefore
/// proves neither that a record has expired nor that an object is garbage. Stateless.
///
/// Two rules apply until then:
///
/// - No object is deleted, because one that is still needed could look unused.
/// - Reads below the local log start get a retriable error, because uploaded records could look
///   expired, and consumers would skip them. Any topic may have been tiered, so this applies to all
///   but the internal ones, which never are.
///
/// Two alternatives were rejected. Listing the bucket's topics makes untiered topics wait for the
/// bucket, and protects nothing if the bucket's URL was lost too. Storing the remote log's version
/// with each log's start offset would hold only the affected partitions, but replication, salvage
/// and retention would all have to carry that version.
public final class RecoveryHold {

    private RecoveryHold() {}

    /// Returns whether a topic's reads below the local log start must wait. Internal topics cannot
    /// be tiered, and their coordinators must be able to load them.
    public static boolean holdsReads(ClusterImage image, UUID topicId) {
        return isActive(image)
                && image.topics()
                        .topic(topicId)
                        .filter(topic -> !TopicNameValidator.isInternal(topic.name()))
                        .isPresent();
    }

    /// Returns the `remote.log.delete.delay.ms` in effect, which is -1 while no object may be
    /// deleted.
    public static long deleteDelayMs(ClusterImage image) {
        return isActive(image) ? -1 : RemoteStorageConfig.deleteDelayMs(image.configs());
    }

    private static boolean isActive(ClusterImage image) {
        return RecoveryAcknowledgement.pendingEpoch(image).isPresent();
    }
}
