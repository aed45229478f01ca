// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.disk.WritePriority;
import dev.weir.log.producer.ProducerStates;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatches;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.function.Predicate;

/// Decides which appends may still be written when a disk is full except for the space that the
/// node keeps in reserve. Stateless.
final class AppendPriorityPolicy {

    private AppendPriorityPolicy() {}

    /// Returns the priority that the batches have at a follower. See [WritePriority#atLeader].
    static WritePriority of(List<ByteBuffer> buffers, LogConfig config) {
        return anyMatch(buffers, batch -> !batch.isControl())
                ? config.priority()
                : WritePriority.MARKER;
    }

    /// Returns the priority at a follower that the partition needs to reach its minimum ISR. No
    /// marker can be committed until that follower has copied the records before it.
    static WritePriority ofNeededFollower(
            List<ByteBuffer> buffers,
            LogConfig config,
            ProducerStates producers,
            long highWatermark) {
        var priority = of(buffers, config);
        boolean blocksTransaction =
                producers.stableOffset(highWatermark) < highWatermark
                        || !producers.openTransactions().isEmpty()
                        || anyMatch(buffers, RecordBatch::isTransactional);
        return priority == WritePriority.NORMAL && blocksTransaction
                ? WritePriority.COPY
                : priority;
    }

    private static boolean anyMatch(List<ByteBuffer> buffers, Predicate<RecordBatch> test) {
        for (var buffer : buffers) {
            for (var batch : RecordBatches.in(buffer)) {
                if (test.test(batch)) {
                    return true;
                }
            }
        }
        return false;
    }
}
