// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.log.producer.AbortedChunk;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.sim.CrashPolicy;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Tests a log with so many aborted transactions that its index moves to files.
class AbortedChunkFilesTest {

    private static final int TRANSACTIONS = 2 * AbortedChunk.TRANSACTIONS + 10;

    private final TransactionalReplica replica =
            new TransactionalReplica(new LogConfig(100_000, 1L << 40, 4_096));
    private final List<AbortedTransaction> expected = new ArrayList<>();

    /// Aborts many short transactions, and then one that began before all of them.
    AbortedChunkFilesTest() {
        long outer = replica.write(2, 0, 0, "a");
        for (int i = 0; i < TRANSACTIONS; i++) {
            expected.add(
                    new AbortedTransaction(
                            1, replica.write(1, i, 0, "a"), replica.abort(1, i + 1)));
        }
        expected.add(new AbortedTransaction(2, outer, replica.abort(2, 1)));
        replica.flush();
    }

    @Test
    void indexSurvivesRestartsTruncationAndTheLossOfItsFiles() {
        assertThat(replica.files(".aborted")).hasSize(2);
        assertThat(replica.log.abortedIndex().chunks()).allMatch(AbortedChunk::isStored);
        assertThat(replica.log.abortedTransactions(1, 2))
                .containsExactly(expected.getFirst(), expected.getLast());
        assertThat(replica.log.abortedIndex().mayBlock(1)).isTrue();
        assertThat(replica.log.abortedIndex().mayBlock(expected.getLast().markerOffset()))
                .isFalse();

        replica.reopenWithout();
        assertThat(replica.aborted()).isEqualTo(expected);
        replica.reopenWithout(".aborted");
        assertThat(replica.aborted()).isEqualTo(expected);

        int kept = AbortedChunk.TRANSACTIONS + 5;
        replica.log.truncateTo(expected.get(kept).markerOffset());
        replica.crash(CrashPolicy.none());
        assertThat(replica.aborted()).isEqualTo(expected.subList(0, kept));
    }

    @Test
    void corruptFileFailsReadsOfItsRangeUntilTheNextRecovery() {
        replica.reopenWithout();
        replica.files(".aborted").forEach(file -> replica.disk.corrupt(file, 100, 1));

        assertThatThrownBy(() -> replica.log.abortedTransactions(1, 2))
                .isInstanceOf(LogException.CorruptLogException.class);
        replica.reopenWithout();
        assertThat(replica.aborted()).isEqualTo(expected);
    }

    @Test
    void filesBelowTheLogStartAreDeletedWithTheNextSnapshot() {
        replica.log.advanceLogStart(replica.log.segments().getLast().baseOffset());
        replica.checkpointLogStart();

        replica.reopenWithout();

        assertThat(replica.files(".aborted")).hasSize(1);
        assertThat(replica.committed()).isEmpty();
    }
}
