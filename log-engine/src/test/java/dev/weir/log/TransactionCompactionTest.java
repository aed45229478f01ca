// SPDX-License-Identifier: Apache-2.0
package dev.weir.log;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.SequenceCheck;
import dev.weir.log.sim.CrashPolicy;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

/// Tests the compaction of logs with transactions, and the replication of such compacted logs.
class TransactionCompactionTest {

    private final TransactionalReplica leader = new TransactionalReplica();

    @Test
    void abortedRecordIsRemovedAndDoesNotReplaceTheCommittedOne() {
        long committed = leader.write(1, 0, 0, "a");
        leader.commit(1, 1);
        long aborted = leader.write(1, 1, 0, "a");
        leader.abort(1, 2);

        leader.compact();

        assertThat(leader.committed()).containsExactly(committed);
        assertThat(leader.batches(0)).noneMatch(batch -> batch.baseOffset() == aborted);
        assertThat(leader.aborted()).isEmpty();
    }

    @Test
    void compactionStopsBeforeATransactionWithoutAReplicatedMarker() {
        long committed = leader.put("a");
        leader.roll();
        leader.write(1, 0, 0, "a");
        leader.compact();
        long marker = leader.commit(1, 1);
        leader.roll();
        leader.compact(marker, Integer.MAX_VALUE);

        leader.log.truncateTo(marker);
        leader.abort(1, 1);

        assertThat(leader.committed()).containsExactly(committed);
    }

    @Test
    void transactionsKeepTheirOutcomesAcrossGroupsOfSegments() {
        var expected = new ArrayList<Long>();
        for (int i = 0; i < 12; i++) {
            expected.add(leader.write(1, 0, i, "k" + i));
            leader.write(2, 0, i, "k" + i);
        }
        leader.commit(1, 1);
        leader.abort(2, 1);

        leader.compact();

        assertThat(leader.log.segments().size()).isGreaterThan(2);
        assertThat(leader.committed()).isEqualTo(expected);
        leader.reopenWithout(".producers");
        assertThat(leader.committed()).isEqualTo(expected);
    }

    /// A compaction pass ends early, and the aborted records in the rest of its segment become
    /// visible (KAFKA-13727).
    @Test
    void passThatEndsEarlyKeepsTheAbortedTransactionsOfTheRest() {
        var small = new TransactionalReplica(TransactionalReplica.CONFIG, 256);
        var expected = new ArrayList<Long>();
        for (int i = 0; i < 30; i++) {
            expected.add(small.put("k" + i));
            small.write(1, i, 0, "k" + i);
            small.abort(1, i + 1);
        }

        small.compact();

        assertThat(small.aborted().size()).isBetween(1, 29);
        assertThat(small.committed()).isEqualTo(expected);
        small.reopenWithout();
        assertThat(small.committed()).isEqualTo(expected);
    }

    /// A compacted changelog gets many small transactions, and their markers pile up and slow down
    /// a replica that catches up (KAFKA-10702).
    @Test
    void changelogOfManyTransactionsShrinksToItsKeysAndLastMarker() {
        int transactions = 600;
        for (int epoch = 0; epoch < transactions; epoch++) {
            leader.write(1, epoch, 0, "k" + epoch % 5);
            leader.commit(1, epoch + 1);
            if (epoch % 10 == 9) {
                leader.compact();
            }
        }
        var follower = new TransactionalReplica();
        follower.follow(leader);

        // Of 1,200 batches, only those at the ends of the last segments remain besides the keys.
        assertThat(leader.batches(0).size()).isLessThan(20);
        assertThat(follower.committed()).hasSize(5).isEqualTo(leader.committed());
        assertThat(follower.log.checkSequence(1, (short) 1, 0, 1, 0))
                .isEqualTo(new SequenceCheck.FencedEpoch((short) transactions));
    }

    @Test
    void committedRecordsNeedNoMarkerAfterCompaction() {
        long first = leader.write(1, 0, 0, "a");
        long marker = leader.commit(1, 1);
        leader.compact();
        var follower = new TransactionalReplica();

        follower.follow(leader, marker, Integer.MAX_VALUE);

        assertThat(follower.committed()).containsExactly(first);
    }

    /// Compaction removes an abort marker in favor of a later one, and a replica then takes the
    /// aborted records as committed (redpanda-data/redpanda 15672).
    @Test
    void followerThatMissedARemovedMarkerStillLearnsTheOutcome() {
        var follower = new TransactionalReplica();
        leader.put("x");
        leader.write(1, 0, 0, "aborted");
        long committed = leader.write(2, 0, 0, "committed");
        follower.follow(leader);
        var removed = List.of(leader.abort(1, 0), leader.commit(2, 0));
        leader.write(1, 0, 1, "aborted");
        leader.abort(1, 0);
        leader.commit(2, 0);
        // Both producers continue with the opposite outcome.
        long later = leader.write(1, 0, 2, "later");
        leader.commit(1, 0);
        leader.write(2, 0, 1, "aborted");
        leader.abort(2, 0);
        leader.compact();
        assertThat(leader.batches(0)).noneMatch(batch -> removed.contains(batch.baseOffset()));

        follower.follow(leader);

        assertThat(follower.committed()).containsExactly(0L, committed, later);
        follower.compact();
        follower.reopenWithout(".producers");
        assertThat(follower.committed()).containsExactly(0L, committed, later);
    }

    @Test
    void compactionWaitsUntilAnAdvancedLogStartIsDurable() {
        leader.write(1, 0, 0, "a");
        long start = leader.abort(1, 1) + 1;
        leader.roll();
        leader.log.advanceLogStart(start);
        leader.write(1, 1, 0, "b");
        // The state is now rebuilt from the new log start, without the aborted transaction.
        leader.log.truncateTo(start);

        leader.compact();
        leader.crash(CrashPolicy.all());

        assertThat(leader.log.logStartOffset()).isZero();
        assertThat(leader.committed()).isEmpty();
    }
}
