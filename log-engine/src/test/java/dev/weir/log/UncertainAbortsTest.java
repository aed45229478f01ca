// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatches;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;

/// Tests compaction of transactions that may have been aborted by mistake. If a partition loses a
/// commit marker, a later leader can abort a transaction that had in fact committed. Compaction
/// must therefore not delete the records of such a transaction. It must move them to the
/// quarantine, a place on disk where records are kept but not served.
class UncertainAbortsTest {
    private final TransactionalReplica replica = new TransactionalReplica();

    @ParameterizedTest
    @CsvSource({
        "2, 2, 0, truncated",
        "2, 5, 5, truncated",
        "2, 0, 2, presumed-uncommitted",
        "2, 0, 0, none",
        "0, 2, 2, none"
    })
    void recordsAreKeptIfALaterLeaderAbortedThemAndALossIsPossible(
            int markerEpoch, int firstCompleteEpoch, int reopenedEpoch, String reason) {
        long offset = replica.write(7, 0, 0, "uncertain");
        replica.put("plain");
        var log = replica.log;
        log.append(EndMarker.encode(7, (short) 1, false, 1_000), markerEpoch, 0);
        replica.roll();
        var pass =
                log.beginCompaction(
                                log.logEndOffset(),
                                10_000,
                                true,
                                firstCompleteEpoch,
                                reopenedEpoch,
                                () -> true,
                                _ -> {})
                        .orElseThrow();

        do {
            pass.run();
        } while (log.complete(pass));

        assertThat(pass.removedRecords()).isEqualTo(1);
        var reopened = replica.fixture.on(replica.disk.crashed(CrashPolicy.none())).open();
        var kept = new ArrayList<Long>();
        for (var entry : reopened.quarantine().list()) {
            assertThat(entry.reason().label()).isEqualTo(reason);
            var page = reopened.reader(entry).read(QuarantineReader.Cursor.START);
            assertThat(page.skipped()).isEmpty();
            RecordBatches.in(page.batches()).forEach(it -> kept.add(it.baseOffset()));
        }
        assertThat(kept).isEqualTo(reason.equals("none") ? List.of() : List.of(offset));
    }
}
