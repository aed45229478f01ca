// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import org.jspecify.annotations.Nullable;

import java.util.ArrayDeque;

/// The state of one epoch of one producer in a partition.
///
/// Only the partition's writer uses the first group of fields, and only the [ProducerTable] uses
/// the second.
final class ProducerEntry {
    final long producerId;
    final short epoch;
    final ArrayDeque<ProducerBatchMetadata> batches = new ArrayDeque<>(ProducerStates.MAX_BATCHES);
    long lastAppendMs;

    /// The offset of the marker that started this epoch, or -1.
    long markerOffset = -1;

    /// The wall-clock time at which the producer last wrote. Unlike [#lastAppendMs], it is an
    /// estimate from the batch's timestamp if the batch was replayed or copied later.
    long activeMs;

    boolean hasOpenTransaction;
    ProducerStateBudget.@Nullable Charge charge;

    ProducerEntry(long producerId, short epoch) {
        this.producerId = producerId;
        this.epoch = epoch;
    }
}
