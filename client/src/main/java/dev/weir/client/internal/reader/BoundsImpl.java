// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.reader;

import dev.weir.client.StoredBatchReader;

/// Implements [StoredBatchReader.Bounds] as a value.
record BoundsImpl(long logStartOffset, long highWatermark, long lastStableOffset)
        implements StoredBatchReader.Bounds {

    @Override
    public String toString() {
        return "Bounds[logStartOffset=%s, highWatermark=%s, lastStableOffset=%s]"
                .formatted(logStartOffset, highWatermark, lastStableOffset);
    }
}
