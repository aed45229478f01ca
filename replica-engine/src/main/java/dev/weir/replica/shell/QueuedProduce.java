// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.record.RecordBatch;
import dev.weir.record.TimestampType;
import dev.weir.replica.ProduceListener;
import dev.weir.replica.ProduceParams;
import dev.weir.replica.core.ProduceOutcome;
import dev.weir.replica.core.ProduceReceipt;
import dev.weir.replica.core.ProduceTicket;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.ByteBuffer;

/// One produce on its way: the bytes until they are appended, the listener until it is answered.
///
/// **Threading:** the partition's turn.
final class QueuedProduce implements ProduceTicket {

    private static final Logger LOG = LoggerFactory.getLogger(QueuedProduce.class);

    // Left once the bytes are given back: a produce may wait long for its answer, and its bytes are
    // no longer counted then.
    private @Nullable ByteBuffer batch;
    private final ProduceListener listener;
    private boolean released;
    private boolean completed;

    QueuedProduce(ProduceParams command, ProduceListener listener) {
        this.batch = command.batch();
        this.listener = listener;
    }

    ByteBuffer batch() {
        var bytes = batch;
        if (bytes == null) {
            throw new IllegalStateException("the bytes of this produce were given back");
        }
        return bytes;
    }

    /// Makes the batch a LogAppendTime batch in place. Does nothing for
    /// [ProduceReceipt#NO_TIMESTAMP].
    void stampLogAppendTime(long timeMs) {
        if (timeMs != ProduceReceipt.NO_TIMESTAMP) {
            var bytes = batch();
            RecordBatch.at(bytes, bytes.position())
                    .stampMaxTimestamp(TimestampType.LOG_APPEND_TIME, timeMs);
        }
    }

    boolean isCompleted() {
        return completed;
    }

    /// Gives the bytes back, once.
    void release() {
        if (released) {
            return;
        }
        released = true;
        batch = null;
        try {
            listener.onBatchReleased();
        } catch (RuntimeException e) {
            LOG.error("A produce listener failed", e);
        }
    }

    /// Answers, once, and gives the bytes back if nobody needed them.
    void complete(ProduceOutcome outcome) {
        if (completed) {
            throw new IllegalStateException("a produce was answered twice");
        }
        completed = true;
        try {
            listener.onOutcome(outcome);
        } catch (RuntimeException e) {
            LOG.error("A produce listener failed", e);
        }
        release();
    }
}
