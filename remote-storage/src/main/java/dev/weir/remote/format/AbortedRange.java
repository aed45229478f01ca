// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

/// The offsets in which a producer's transactional batches are aborted.
///
/// @param firstOffset the base offset of the transaction's first batch
/// @param markerOffset the offset of the abort marker, which can lie beyond the remote log
public record AbortedRange(long producerId, long firstOffset, long markerOffset) {

    static final int BYTES = 24;
}
