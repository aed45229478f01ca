// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// Computes the checksum of a segment file in a backup, one record batch at a time. Appending a
/// batch therefore does not require reading the file again.
///
/// Each step computes a CRC32C over the previous checksum and the batch's header, up to and
/// including its CRC field. That field already covers the rest of the batch.
final class SegmentChecksum {
    /// The checksum of a segment without batches.
    static final int INITIAL = 0;

    private SegmentChecksum() {}

    /// Returns the checksum after `batch` is appended.
    static int extend(int checksum, RecordBatch batch) {
        var crc = new CRC32C();
        crc.update(ByteBuffer.allocate(Integer.BYTES).putInt(0, checksum));
        crc.update(
                batch.buffer()
                        .slice(batch.position(), RecordBatchFormat.CRC_POSITION + Integer.BYTES));
        return (int) crc.getValue();
    }
}
