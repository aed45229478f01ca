// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.metadata.config.TopicTieringConfig;

import java.util.ArrayList;
import java.util.List;

/// Tracks what a [TieringSimulation] may expect of each record that it has written.
final class TieringLedger {

    static final int MARKER_BYTES = 78;

    /// Nodes apply a longer retention shortly after the controller has committed it.
    private static final int APPLY_MS = 60;

    /// The guarantees for a record, weakest first.
    enum Guarantee {
        NONE,
        /// An operator can find it on a disk or in the bucket.
        KEPT,
        /// The leader serves it, until an unclean election or a rollback.
        REPLICATED,
        /// The leader serves it even after an unclean election.
        UPLOADED
    }

    enum Outcome {
        NOT_TRANSACTIONAL,
        OPEN,
        COMMITTED,
        ABORTED
    }

    /// One record.
    static final class Entry {
        final String value;
        final long timestampMs;

        /// The bytes that were sent up to and including its batch, and cannot follow it in the log.
        long sentBytes;

        /// -1 until it is acknowledged or uploaded.
        long offset = -1;

        Guarantee guarantee = Guarantee.NONE;
        Outcome outcome = Outcome.NOT_TRANSACTIONAL;

        /// Whether retention or a request has allowed its deletion at any time.
        boolean isRemovable;

        /// Whether it must no longer be served.
        boolean isDeleted;

        Entry(String value, long timestampMs) {
            this.value = value;
            this.timestampMs = timestampMs;
        }

        boolean requires(Guarantee minimum) {
            return !isRemovable && guarantee.compareTo(minimum) >= 0;
        }

        void onStored(long storedOffset, Guarantee reached) {
            offset = storedOffset;
            guarantee = reached.compareTo(guarantee) > 0 ? reached : guarantee;
        }

        @Override
        public String toString() {
            return value + " (offset " + offset + ", " + guarantee + ")";
        }
    }

    private final List<Entry> entries = new ArrayList<>();
    private long sentBytes;

    List<Entry> entries() {
        return entries;
    }

    Entry add(long timestampMs) {
        entries.add(new Entry("r" + entries.size(), timestampMs));
        return entries.getLast();
    }

    Entry entry(String value) {
        return entries.get(Integer.parseInt(value, 1, value.length(), 10));
    }

    /// Records a batch that may reach the log.
    ///
    /// @param overtakableBytes the size of the earlier batches that may be appended after it
    void onSent(List<Entry> batch, int sizeBytes, int overtakableBytes) {
        sentBytes += sizeBytes;
        batch.forEach(entry -> entry.sentBytes = sentBytes - overtakableBytes);
    }

    /// Marks the records that a total retention may delete now. The markers of two earlier
    /// transactions can follow a record, because they are written with a delay.
    void expire(TopicTieringConfig config, long wallMs) {
        for (var entry : entries) {
            entry.isRemovable |=
                    (config.retentionMs() >= 0
                                    && wallMs + APPLY_MS - entry.timestampMs > config.retentionMs())
                            || (config.retentionBytes() >= 0
                                    && sentBytes - entry.sentBytes + 2 * MARKER_BYTES
                                            >= config.retentionBytes());
        }
    }

    void weaken(Guarantee from, Guarantee to) {
        entries.stream()
                .filter(entry -> entry.guarantee == from)
                .forEach(entry -> entry.guarantee = to);
    }
}
