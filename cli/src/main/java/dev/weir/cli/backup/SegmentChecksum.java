// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchFormat;

import java.nio.ByteBuffer;
import java.util.zip.CRC32C;

/// The checksum of a backup segment. It is a running checksum over each batch's CRC and the header
/// fields that this CRC does not cover. Unlike a checksum of the file, it can be extended without
/// reading the file.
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
