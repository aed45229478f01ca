// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerStates;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Keeps two recent copies of the producer state of a log with transactions. Most truncations of
/// such a log remove a marker and need a replay, which can then start near the log end instead of
/// at the last segment's base offset.
///
/// Used by the log's writer, except that any thread may call [#truncateTo].
final class RecentProducerStates {

    /// The number of appended bytes between copies.
    static final long INTERVAL_BYTES = 32 << 20;

    private @Nullable ProducerStates older;
    private @Nullable ProducerStates newer;
    private long appendedBytes;

    void onAppend(ProducerStates current, int bytes) {
        appendedBytes += bytes;
        if (appendedBytes >= INTERVAL_BYTES) {
            appendedBytes = 0;
            add(current.copy());
        }
    }

    private synchronized void add(ProducerStates copy) {
        older = newer == null ? older : newer;
        newer = copy;
    }

    /// Discards the copies that reflect batches at or above `endOffset`.
    synchronized void truncateTo(long endOffset) {
        newer = newer != null && newer.mapEndOffset() <= endOffset ? newer : null;
        older = older != null && older.mapEndOffset() <= endOffset ? older : null;
    }

    /// Returns the most recent copy, which the caller must not modify.
    synchronized Optional<ProducerStates> latest() {
        return Optional.ofNullable(newer == null ? older : newer);
    }
}
