// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.alone;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.plain;
import static dev.weir.replica.core.ReplicaHarness.sequenced;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.produce.BatchSummary;
import dev.weir.replica.core.produce.KeyHashes;
import dev.weir.replica.core.produce.KeyWindowBudget;
import dev.weir.replica.core.produce.ProduceCondition;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceOutcome.Conflict;
import dev.weir.replica.core.produce.ProduceOutcome.Conflict.Cause;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;

/// Tests how a leader decides the conditions of appends, and when it responds.
class ProduceConditionTest {

    private static final KeyHashes ALICE = new KeyHashes(1);
    private static final KeyHashes BOB = new KeyHashes(2);

    private final ReplicaHarness leader = ReplicaHarness.leading();

    private static ProduceCondition endsAt(long offset) {
        return new ProduceCondition(ProduceCondition.Kind.END_OFFSET, offset, null);
    }

    private static ProduceCondition since(long offset) {
        return new ProduceCondition(ProduceCondition.Kind.KEY_UNCHANGED, offset, null);
    }

    private void produce(
            String name,
            BatchSummary batch,
            @Nullable KeyHashes keys,
            @Nullable ProduceCondition condition) {
        leader.produce(
                new ReplicaEvent.Produce(
                        new ReplicaHarness.Ticket(name),
                        batch,
                        Acks.ALL,
                        OptionalInt.empty(),
                        Long.MAX_VALUE,
                        leader.wallMs,
                        OptionalLong.empty(),
                        "",
                        false,
                        condition,
                        keys));
    }

    @Test
    void unwrittenBatchConflictsButIsReportedOnlyWhenCommitted() {
        leader.holdAppends = true;
        produce("first", plain(1), ALICE, endsAt(0));
        produce("end", plain(1), BOB, endsAt(0));
        produce("key", plain(2), new KeyHashes(3, 1), since(0));
        produce("other key", plain(1), BOB, since(0));
        leader.completeAppends();
        assertThat(leader.outcomes).isEmpty();

        leader.flush();

        assertThat(leader.outcome("end")).contains(new Conflict(Cause.END_OFFSET_CHANGED, 0, 1));
        assertThat(leader.outcome("key")).contains(new Conflict(Cause.KEY_CHANGED, 0, 1));
        assertThat(leader.receipt("other key").baseOffset()).isOne();
    }

    @Test
    void deposedLeaderReportsNoConflictWithUncommittedBatch() {
        produce("first", plain(1), ALICE, null);
        produce("second", plain(1), ALICE, since(0));

        leader.image(
                assignment(OTHER, 2, 2, List.of(NODE, OTHER), List.of(OTHER)),
                PartitionConfig.DEFAULT);

        assertThat(leader.outcome("second")).containsInstanceOf(ProduceOutcome.Rejected.class);
    }

    /// A retry arrives while the original is being replicated, and is acknowledged with position 0:
    /// <https://github.com/nats-io/nats-server/pull/5827>
    @Test
    void retryOfUncommittedBatchGetsItsReceipt() {
        produce("other", plain(1), BOB, null);
        produce("first", sequenced(7, 0, 0, 1), ALICE, endsAt(1));
        produce("retry", sequenced(7, 0, 0, 1), ALICE, endsAt(1));
        assertThat(leader.outcomes).isEmpty();

        leader.flush();

        assertThat(leader.receipt("retry").baseOffset()).isOne();
        assertThat(leader.endOffset).isEqualTo(2);
    }

    /// A message that was rejected is reported as a duplicate when it is corrected and sent again:
    /// <https://github.com/nats-io/nats-server/pull/6717>
    @Test
    void conflictUsesNoSequenceNumber() {
        produce("first", sequenced(7, 0, 0, 1), ALICE, null);
        produce("conflict", sequenced(7, 0, 1, 1), ALICE, since(0));
        produce("pipelined", sequenced(7, 0, 2, 1), BOB, since(0));
        produce("corrected", sequenced(7, 0, 1, 1), ALICE, since(1));
        leader.flush();

        assertThat(leader.outcome("conflict")).containsInstanceOf(Conflict.class);
        assertThat(leader.outcome("pipelined"))
                .contains(new ProduceOutcome.OutOfOrderSequence(7, 1, 2));
        assertThat(leader.receipt("corrected").duplicate()).isFalse();
    }

    /// A message that was accepted but never stored blocks its own retries:
    /// <https://github.com/nats-io/nats-server/pull/6415>
    @Test
    void batchThatWasNotWrittenCausesNoConflict() {
        var full = new ProduceOutcome.LogDirFull("no space");
        produce("other", plain(1), BOB, null);
        leader.holdAppends = true;
        produce("lost", sequenced(7, 0, 0, 1), ALICE, since(0));
        produce("waiting", plain(1), ALICE, since(0));
        leader.appends.clear();
        leader.step(new ReplicaEvent.AppendRejected(full));
        leader.holdAppends = false;

        produce("retry", sequenced(7, 0, 0, 1), ALICE, since(0));
        leader.flush();

        assertThat(leader.outcome("waiting")).contains(full);
        assertThat(leader.receipt("retry").baseOffset()).isOne();
    }

    @Test
    void batchWithUnknownKeysConflictsWithEveryKey() {
        produce("known", plain(1), BOB, null);
        produce("unknown", plain(1), null, null);
        produce("after", plain(1), BOB, since(2));
        produce("before", plain(1), ALICE, since(1));
        leader.flush();

        assertThat(leader.receipt("after").baseOffset()).isEqualTo(2);
        assertThat(leader.outcome("before")).contains(new Conflict(Cause.KEYS_UNKNOWN, 1, 2));
    }

    @Test
    void newLeaderReportsUnknownKeysOnlyAfterItsFollowersMatch() {
        produce("old", plain(1), BOB, null);
        leader.flush();
        var both = List.of(NODE, OTHER);
        leader.image(assignment(NODE, 2, 2, both, both), PartitionConfig.DEFAULT);

        produce("early", plain(1), ALICE, since(0));
        leader.open(OTHER, 1, 2, 1, 1);
        produce("late", plain(1), ALICE, since(0));

        assertThat(leader.outcome("early")).contains(new ProduceOutcome.ConditionUndecided());
        assertThat(leader.outcome("late")).contains(new Conflict(Cause.KEYS_UNKNOWN, 0, 1));
    }

    @Test
    void rejectsConditionsOnRecordsThatWereLost() {
        leader.image(alone(3), PartitionConfig.DEFAULT);
        produce("replacement", plain(1), BOB, null);
        var kind = ProduceCondition.Kind.END_OFFSET;

        produce("beyond", plain(1), ALICE, since(2));
        produce(
                "replaced",
                plain(1),
                ALICE,
                new ProduceCondition(kind, 1, new ProduceCondition.LastRead(0, 2)));
        produce(
                "current",
                plain(1),
                ALICE,
                new ProduceCondition(kind, 1, new ProduceCondition.LastRead(0, 3)));
        leader.flush();

        assertThat(leader.outcome("beyond")).contains(new ProduceOutcome.ConditionOutsideLog(2, 1));
        assertThat(leader.outcome("replaced"))
                .contains(new ProduceOutcome.ConditionOutsideLog(1, 1));
        assertThat(leader.receipt("current").baseOffset()).isOne();
    }

    @Test
    void holdsMemoryOnlyWhileItTracksKeys() {
        var sizes = new ArrayList<Integer>();
        leader.log.keyWindowBudget =
                (_, wanted) -> {
                    sizes.add(wanted);
                    return wanted;
                };
        produce("untracked", plain(1), null, endsAt(0));
        assertThat(sizes).isEmpty();

        produce("tracked", plain(1), ALICE, null);
        leader.step(new ReplicaEvent.Close());

        assertThat(sizes).containsExactly(KeyWindowBudget.MIN_SIZE, 0);
    }
}
