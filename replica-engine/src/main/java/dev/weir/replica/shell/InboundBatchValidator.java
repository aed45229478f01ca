// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.replica.core.replication.ReplicaMessage;

/// Validates the batches that a follower receives from its leader, on the receiving thread. Checks
/// each batch's header and CRC, and that offsets and leader epochs are in order. Individual records
/// are not checked, because the leader has done that.
final class InboundBatchValidator {

    private InboundBatchValidator() {}

    /// Returns whether a message is valid. Batches may exceed this node's size limit for clients,
    /// because they may have been accepted by a node with a different limit.
    static boolean isValid(ReplicaMessage message) {
        return switch (message) {
            case ReplicaMessage.Push push -> isValid(push);
            case ReplicaMessage.Reset reset -> TruncationTask.isValid(reset);
            case ReplicaMessage.OpenSession _,
                    ReplicaMessage.Ack _,
                    ReplicaMessage.Diverged _,
                    ReplicaMessage.Rejected _ ->
                    true;
        };
    }

    private static boolean isValid(ReplicaMessage.Push push) {
        var bytes = push.batches().buffer();
        var next = push.baseOffset();
        var epoch = 0;
        for (var at = bytes.position(); at < bytes.limit(); ) {
            var check = BatchValidator.checkStored(bytes, at, PartitionContext.MAX_BATCH_BYTES);
            if (!(check instanceof BatchValidationResult.Valid(var batch))
                    || batch.baseOffset() < next
                    || batch.leaderEpoch() < epoch
                    || batch.leaderEpoch() > push.leaderEpoch()) {
                return false;
            }
            next = batch.nextOffset();
            epoch = batch.leaderEpoch();
            at += batch.sizeBytes();
        }
        return true;
    }
}
