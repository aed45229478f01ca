// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.record.BatchValidationResult;
import dev.weir.record.BatchValidator;
import dev.weir.replica.core.ReplicaMessage;

/// The check of what other replicas send, on the thread that received it: header and CRC of every
/// batch, and that they follow each other. Records are not walked; the leader did that.
final class InboundBatchValidator {

    private InboundBatchValidator() {}

    /// Batches may be larger than this node takes from clients: what the partition has was taken by
    /// nodes that are, or were, set otherwise.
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
