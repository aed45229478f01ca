// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.record.RecordBatch;
import dev.weir.record.RecordKeyReader;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.KeyWindowBudget;

import org.jspecify.annotations.Nullable;

import java.util.zip.CRC32C;

/// Hashes the keys of a produced batch for conditional appends. Stateless.
final class BatchKeyHasher {

    private BatchKeyHasher() {}

    /// Reads, and if necessary decompresses, the records of a validated batch.
    ///
    /// @return null if the batch has more offsets than a leader keeps hashes for
    static @Nullable KeyHashes hash(RecordBatch batch) {
        if (batch.lastOffsetDelta() >= KeyWindowBudget.MAX_SIZE) {
            return null;
        }
        var hashes = new int[batch.lastOffsetDelta() + 1];
        // Not murmur2, because the keys of one partition have related murmur2 hashes.
        var crc = new CRC32C();
        try (var keys = new RecordKeyReader(batch)) {
            while (keys.advance()) {
                crc.reset();
                crc.update(keys.buffer().slice(keys.keyPosition(), keys.keyBytes()));
                int hash = (int) crc.getValue();
                hashes[(int) (keys.offset() - batch.baseOffset())] =
                        hash == KeyHashes.NO_KEY ? 1 : hash;
            }
        }
        return new KeyHashes(hashes);
    }
}
