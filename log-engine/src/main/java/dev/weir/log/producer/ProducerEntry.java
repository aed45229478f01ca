// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import java.util.ArrayList;
import java.util.List;

/// A partition's state for an idempotent or transactional producer, for one producer epoch.
/// Immutable.
///
/// @param batches the metadata of the producer's most recent batches, oldest first; must not be
///   modified
/// @param lastAppendMs the wall-clock time at which this replica applied the producer's last batch
///   or transaction marker; the original write may have been earlier
/// @param markerOffset the offset of the transaction marker that started this epoch, or -1
/// @param tag a hash of the user or client whose memory limit this entry counts against (see
///   [ProducerOwner])
/// @param isLive true if this replica applied the last batch when the producer sent it; false if it
///   replayed or copied the batch later
record ProducerEntry(
        long producerId,
        short epoch,
        List<ProducerBatchMetadata> batches,
        long lastAppendMs,
        long markerOffset,
        int tag,
        boolean isLive,
        boolean hasOpenTransaction) {

    /// Returns an entry that is charged to the tag in its id.
    static ProducerEntry of(
            long producerId,
            short epoch,
            List<ProducerBatchMetadata> batches,
            long lastAppendMs,
            long markerOffset) {
        int tag = ProducerOwner.tagOf(producerId);
        return new ProducerEntry(
                producerId, epoch, batches, lastAppendMs, markerOffset, tag, false, false);
    }

    /// Returns this entry after one more batch.
    ///
    /// @param id the batch's producer id, whose tag differs if the producer's user has changed
    ProducerEntry withBatch(long id, ProducerBatchMetadata batch, long nowMs, boolean isOpen) {
        var last = new ArrayList<ProducerBatchMetadata>(ProducerStates.MAX_BATCHES);
        for (int i = batches.size() < ProducerStates.MAX_BATCHES ? 0 : 1; i < batches.size(); i++) {
            last.add(batches.get(i));
        }
        last.add(batch);
        int newTag = id == producerId ? tag : ProducerOwner.tagOf(id);
        return new ProducerEntry(id, epoch, last, nowMs, markerOffset, newTag, isLive, isOpen);
    }

    ProducerEntry withTransaction(boolean isOpen, long appendMs) {
        return new ProducerEntry(
                producerId, epoch, batches, appendMs, markerOffset, tag, isLive, isOpen);
    }

    ProducerEntry withOrigin(int newTag, boolean isNowLive) {
        return new ProducerEntry(
                producerId,
                epoch,
                batches,
                lastAppendMs,
                markerOffset,
                newTag,
                isNowLive,
                hasOpenTransaction);
    }

    /// Returns this entry without the batches and the marker at or above `offset`.
    ProducerEntry below(long offset) {
        if (lastOffset() < offset) {
            return this;
        }
        return new ProducerEntry(
                producerId,
                epoch,
                batches.stream().filter(batch -> batch.lastOffset() < offset).toList(),
                lastAppendMs,
                markerOffset < offset ? markerOffset : -1,
                tag,
                isLive,
                hasOpenTransaction);
    }

    boolean isEmpty() {
        return batches.isEmpty() && markerOffset < 0;
    }

    /// Returns the offset of the last record, or else that of the marker.
    long lastOffset() {
        return batches.isEmpty() ? markerOffset : batches.getLast().lastOffset();
    }

    /// Returns the timestamp of the last batch if that batch was replayed or copied, and otherwise
    /// [Long#MAX_VALUE]. It suggests when the producer wrote, but proves nothing, because the
    /// client may have chosen it.
    long estimatedWriteMs() {
        return isLive || batches.isEmpty() ? Long.MAX_VALUE : batches.getLast().timestampMs();
    }
}
