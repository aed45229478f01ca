// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.StoredBatchReader;

/// The record class that implements [StoredBatchReader.Bounds]: a partition's log start offset,
/// high watermark and last stable offset.
record BoundsImpl(long logStartOffset, long highWatermark, long lastStableOffset)
        implements StoredBatchReader.Bounds {

    @Override
    public String toString() {
        return "Bounds[logStartOffset=%s, highWatermark=%s, lastStableOffset=%s]"
                .formatted(logStartOffset, highWatermark, lastStableOffset);
    }
}
