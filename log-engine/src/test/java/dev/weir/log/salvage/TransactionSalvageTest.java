// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.salvage;

import static dev.weir.log.LogFixture.PARTITION;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.TransactionalReplica;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests what happens to transactions when a log loses a segment and is rebuilt from the remaining
/// ones (*salvaged*). The lost segment holds some of the transactions' records or markers.
class TransactionSalvageTest {

    private final TransactionalReplica replica = new TransactionalReplica();

    private void salvageWithoutSegment(int index) {
        var lost = replica.log.segments().get(index).file();
        replica.log.close();
        replica.directory.close();
        replica.disk.delete(lost);
        try (var directory = replica.fixture.open()) {
            var scans = directory.scanIntact(PARTITION, 0, () -> {});
            var source = new SalvagePlan.Source(0, true, true, scans.getFirst().summary());
            var plan = SalvagePlan.of(List.of(source)).orElseThrow();
            LogRebuilder.RemoteReader none =
                    range -> {
                        throw new AssertionError(range);
                    };
            directory.install(
                    PARTITION,
                    directory.stage(PARTITION, plan, scans, none, TransactionalReplica.CONFIG),
                    0);
        }
        replica.open();
    }

    @Test
    void transactionWhoseAbortMarkerIsLostIsNotCommittedByTheNextMarker() {
        long plain = replica.put("a");
        replica.write(1, 0, 0, "legacy");
        replica.write(2, 0, 0, "new");
        replica.roll();
        replica.abort(1, 0);
        replica.abort(2, 1);
        replica.roll();
        long legacy = replica.write(1, 0, 1, "legacy");
        long current = replica.write(2, 1, 0, "new");
        replica.commit(1, 0);
        replica.commit(2, 2);
        replica.roll();

        salvageWithoutSegment(1);

        assertThat(replica.committed()).containsExactly(plain, legacy, current);
    }

    @Test
    void transactionThatContinuesAfterTheLossKeepsItsRecordsAndOutcome() {
        long before = replica.write(1, 0, 0, "a");
        replica.write(2, 0, 0, "b");
        replica.roll();
        replica.write(1, 0, 1, "a");
        replica.roll();
        long after = replica.write(1, 0, 2, "a");
        replica.commit(1, 1);
        replica.abort(2, 1);
        replica.roll();

        salvageWithoutSegment(1);

        assertThat(replica.committed()).containsExactly(before, after);
    }

    @Test
    void lostEndLeavesNoTransactionOpen() {
        replica.write(1, 0, 0, "a");
        long plain = replica.put("b");
        replica.roll();
        replica.abort(1, 1);
        replica.roll();

        salvageWithoutSegment(1);

        assertThat(replica.log.producers().openTransactions()).isEmpty();
        assertThat(replica.committed()).containsExactly(plain);
    }
}
