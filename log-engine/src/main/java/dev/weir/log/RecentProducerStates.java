// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import dev.weir.log.producer.ProducerStates;

import org.jspecify.annotations.Nullable;

import java.util.Optional;

/// Keeps two recent in-memory copies of a log's producer state, to speed up truncation.
///
/// Truncating a log with transactions usually removes a transaction marker, after which the
/// producer state must be rebuilt by replaying batches. With a recent copy, the replay starts near
/// the log end instead of at the start of the last segment.
///
/// The copies do not count against the node's memory limit for producer state, because they share
/// their unchanged entries with the current state (ADR 0040).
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
