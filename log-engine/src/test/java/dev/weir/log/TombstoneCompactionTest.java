// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.compaction.CompactionConfig;
import dev.weir.log.retention.RetentionPolicy;
import dev.weir.log.sim.SimulatedDisk;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests that a tombstone is removed, but only after the records that it deletes.
class TombstoneCompactionTest {

    /// The offset map holds 300 keys.
    private final CompactedLogFixture keyed =
            new CompactedLogFixture(
                    LogFixture.formatted(new SimulatedDisk(), Path.of("/data"))
                            .open(LogFixture.BUDGETS.withMaxOffsetMapBytes(6_400), Runnable::run));

    @BeforeEach
    void expireTombstonesAtOnce() {
        keyed.log.configure(
                new LogConfig(
                        10_000,
                        1L << 40,
                        300,
                        true,
                        RetentionPolicy.FOREVER,
                        new CompactionConfig(true, 0, 0, 1)));
    }

    @Test
    void recordIsRemovedAlthoughItsBatchGrows() throws IOException {
        appendWellCompressedBatch(2_000);
        long sizeBytes = keyed.log.sizeBytes();
        keyed.put("k1", null);

        runPasses(2);

        assertThat(keyed.log.segments().getFirst().sizeBytes()).isGreaterThan((int) sizeBytes);
        assertThat(keys()).contains("k0", "k2").doesNotContain("k1");
    }

    @Test
    void tombstoneStaysAsLongAsItsRecordCannotBeRemoved() throws IOException {
        appendWellCompressedBatch(0);
        keyed.put("k1", null);

        runPasses(4);

        assertThat(keys()).filteredOn("k1"::equals).hasSize(2);
        assertThat(keyed.log.blockingBatchOffset()).hasValue(0);
        deleteKeys("k", 64);
        runPasses(3);
        assertThat(keys()).containsOnly("filler");
        assertThat(keyed.log.blockingBatchOffset()).isEmpty();
    }

    @Test
    void expiredTombstonesThatDoNotFitIntoTheMapAreLeftForTheNextPass() {
        deleteKeys("k", 200);

        runPasses(2);
        assertThat(keys()).hasSize(51);

        runPasses(1);
        assertThat(keys()).containsOnly("filler");
    }

    @Test
    void remainingTombstonesAreRemovedWithoutNewRecords() {
        deleteKeys("k", 200);
        runPasses(2);
        assertThat(keyed.log.isCompactionCatchingUp(5_000)).isTrue();

        assertThat(keyed.compact(5_000)).isEqualTo(50);

        assertThat(keyed.log.isCompactionCatchingUp(5_000)).isFalse();
        assertThat(keyed.compact(5_000)).isEqualTo(-1);
    }

    @Test
    void batchThatKeepsTombstonesIsReportedAndCausesNoFurtherPass() throws IOException {
        appendWellCompressedBatch(0);
        keyed.put("k1", null);
        deleteKeys("other", 200);
        runPasses(1);
        keyed.put("filler", "value");
        keyed.log.sealForCompaction(5_000);
        keyed.flush();
        long end = keyed.log.durableEndOffset();
        var pass = keyed.log.beginCompaction(end, 5_000, true, () -> true, _ -> {}).orElseThrow();

        keyed.finish(pass);

        assertThat(pass.blockingBatchOffset()).hasValue(0);
        assertThat(keyed.compact(5_000)).isEqualTo(-1);
    }

    @Test
    void batchThatKeepsNoTombstoneIsNotReported() throws IOException {
        appendWellCompressedBatch(0);
        runPasses(1);
        keyed.put("k1", "newer");

        runPasses(1);

        assertThat(keys()).filteredOn("k1"::equals).hasSize(2);
        assertThat(keyed.log.blockingBatchOffset()).isEmpty();
    }

    @Test
    void reportOutlastsAPassThatKeepsAllTombstonesButNotATruncation() throws IOException {
        appendWellCompressedBatch(0);
        keyed.put("k1", null);
        runPasses(2);
        keyed.put("filler", "value");
        keyed.log.sealForCompaction(5_000);
        keyed.flush();
        long end = keyed.log.durableEndOffset();

        keyed.finish(
                keyed.log.beginCompaction(end, 5_000, false, () -> true, _ -> {}).orElseThrow());
        assertThat(keyed.log.blockingBatchOffset()).hasValue(0);

        keyed.log.truncateTo(0);
        assertThat(keyed.log.blockingBatchOffset()).isEmpty();
    }

    @Test
    void tombstoneAtATruncatedOffsetIsRemoved() {
        runPasses(5);
        keyed.log.truncateTo(0);
        deleteKeys("k", 1);

        runPasses(2);

        assertThat(keys()).containsOnly("filler");
    }

    private void deleteKeys(String prefix, int count) {
        for (int i = 0; i < count; i++) {
            keyed.put(prefix + i, null);
        }
    }

    private void runPasses(int count) {
        for (int pass = 0; pass < count; pass++) {
            keyed.put("filler", "value");
            keyed.log.sealForCompaction(5_000);
            keyed.flush();
            assertThat(keyed.compact(5_000)).isNotNegative();
        }
    }

    private List<String> keys() {
        return CompactedLogFixture.records(keyed.log).stream().map(Map.Entry::getKey).toList();
    }

    private void appendWellCompressedBatch(int uniqueBytes) throws IOException {
        keyed.log.append(WellCompressedBatch.of(uniqueBytes), 0, 0);
    }
}
