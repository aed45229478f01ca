// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatchFilter;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests that a backed-up transactional batch still matches the cluster's copy after log compaction
/// has rewritten that copy. A mismatch would make `weir backup` conclude that the cluster's log has
/// diverged from the backup.
class BatchFingerprintTest {

    private static RecordBatch transactionalBatch(int value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1_000);
        builder.tryAppend(1, new byte[1], new byte[] {(byte) value}, List.of());
        return RecordBatch.at(builder.producer(7, (short) 0, 0).transactional().build(), 0);
    }

    private static BatchFingerprint.Continuity compare(RecordBatch saved, RecordBatch found) {
        return BatchFingerprint.of(saved).compareWith(BatchFingerprint.of(found));
    }

    @Test
    void compactedCopyOfATransactionalBatchContinuesTheBackup() {
        var batch = transactionalBatch(1);
        var placeholder = RecordBatch.at(RecordBatchFilter.placeholderFor(batch), 0);

        assertThat(compare(batch, RecordBatchFilter.withoutTransactionalFlag(batch)))
                .isEqualTo(BatchFingerprint.Continuity.CONTINUES);
        assertThat(compare(placeholder, RecordBatchFilter.withoutRecords(batch)))
                .isEqualTo(BatchFingerprint.Continuity.CONTINUES);
        assertThat(compare(batch, transactionalBatch(2)))
                .isEqualTo(BatchFingerprint.Continuity.DIVERGED);
    }
}
