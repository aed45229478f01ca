// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;

/// Caches the batches of metadata records that this quorum voter applied most recently.
///
/// Observers (brokers that do not vote) fetch metadata from one voter, and switch to another if it
/// fails. With this cache, the new voter can send just the batches that the observer missed,
/// instead of a full copy of the metadata.
///
/// Thread-safe.
public final class RecentBatches {
    static final int MAX_BATCHES = 256;
    private static final int MAX_BYTES = 2 * MetadataBatch.MAX_BYTES;

    /// One applied batch.
    ///
    /// @param before the position of the image to which it was applied
    /// @param batch the encoded batch; read-only, and its position must not be changed
    public record Entry(
            Optional<TimelinePosition> before, long offset, long term, ByteBuffer batch) {}

    @GuardedBy("this")
    private final ArrayDeque<Entry> entries = new ArrayDeque<>();

    @GuardedBy("this")
    private int bytes;

    synchronized void add(ClusterImage before, long offset, long term, byte[] batch) {
        if (!entries.isEmpty() && entries.getLast().offset() != before.offset()) {
            // A snapshot has been installed.
            entries.clear();
            bytes = 0;
        }
        entries.add(
                new Entry(
                        before.position(),
                        offset,
                        term,
                        ByteBuffer.wrap(batch).asReadOnlyBuffer()));
        bytes += batch.length;
        while (entries.size() > MAX_BATCHES || bytes > MAX_BYTES) {
            bytes -= entries.remove().batch().capacity();
        }
    }

    /// Returns the batches that lead from exactly `from` to `to`, an image that this voter has
    /// published. Returns empty if any is missing, or if `from` is on another timeline.
    public synchronized Optional<List<Entry>> between(TimelinePosition from, ClusterImage to) {
        var start = Optional.of(from);
        if (to.position().equals(start)) {
            return Optional.of(List.of());
        }
        var found =
                entries.stream()
                        .dropWhile(entry -> !entry.before().equals(start))
                        .takeWhile(entry -> entry.offset() <= to.offset())
                        .toList();
        return found.isEmpty() || found.getLast().offset() != to.offset()
                ? Optional.empty()
                : Optional.of(found);
    }
}
