// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import dev.weir.record.RecordBatch;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// Computes a running checksum over the batches of a segment. Unlike the CRC of each batch, it also
/// detects corrupt offsets and leader epochs, and lost or misplaced batches.
///
/// Each step is a CRC-32C of the previous value and the batch's CRC, base offset and leader epoch.
/// Two segments with the same value at a position have the same batches below it.
///
/// Not thread-safe.
public final class ChainedChecksum {

    private static final int LINK_BYTES = 3 * Integer.BYTES + Long.BYTES;

    private final CRC32C crc = new CRC32C();
    private final ByteBuffer link = ByteBuffer.allocate(LINK_BYTES);

    /// Returns the checksum after `batch`.
    ///
    /// @param previous the checksum of the preceding batches, or 0 if there are none
    public int next(int previous, RecordBatch batch) {
        link.clear();
        link.putInt(previous).putInt(batch.crc()).putLong(batch.baseOffset());
        link.putInt(batch.leaderEpoch());
        crc.reset();
        crc.update(link.array(), 0, LINK_BYTES);
        return (int) crc.getValue();
    }
}
