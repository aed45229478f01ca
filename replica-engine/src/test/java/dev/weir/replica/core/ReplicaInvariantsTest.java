// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core;

import static dev.weir.replica.core.ReplicaHarness.NODE;
import static dev.weir.replica.core.ReplicaHarness.OTHER;
import static dev.weir.replica.core.ReplicaHarness.assignment;
import static dev.weir.replica.core.ReplicaHarness.config;
import static dev.weir.replica.core.ReplicaHarness.directory;
import static dev.weir.replica.core.ReplicaHarness.incarnation;
import static dev.weir.replica.core.ReplicaHarness.session;

import static org.assertj.core.api.Assertions.assertThatIllegalStateException;
import static org.assertj.core.api.Assertions.assertThatNoException;

import dev.weir.log.producer.ProducerStates;
import dev.weir.replica.core.fetch.FetchDecision;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.ReplicaIdentity;
import dev.weir.replica.core.partition.ReplicaLimits;
import dev.weir.replica.core.produce.ProduceOutcome;
import dev.weir.replica.core.produce.ProduceReceipt;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.TreeSet;

/// Tests that each check of [ReplicaInvariants] detects its violation. The state machine never
/// produces these states, so the tests change a replica's context directly.
class ReplicaInvariantsTest {

    private static final List<Integer> ALL = List.of(NODE, OTHER, 3);
    private static final ReplicaHarness.Ticket TICKET = new ReplicaHarness.Ticket("a");
    private static final ReplicaEvent TICK = new ReplicaEvent.Tick();

    /// A log with nine records, of which six are flushed and four are committed.
    private static final RecoveredLogState LOG = new RecoveredLogState(0, 9, 6, 1, 4);

    private final ReplicaContext context =
            new ReplicaContext(
                    new ReplicaIdentity(NODE, incarnation(NODE), directory(NODE)),
                    LOG,
                    new FakeLogQuery(LOG, new ProducerStates(1, 0)),
                    ReplicaLimits.DEFAULT);

    private final ReplicaInvariants invariants;

    ReplicaInvariantsTest() {
        context.committed().apply(assignment(NODE, 5, 5, ALL, ALL));
        context.configure(config(Durability.FSYNC, 2));
        context.begin(0);
        invariants = new ReplicaInvariants(context);
    }

    private void assertViolated(boolean isLeading, String message) {
        assertThatIllegalStateException()
                .isThrownBy(() -> invariants.checkAfter(TICK, isLeading, false, 0))
                .withMessageContaining(message);
    }

    private void assertHoldsAfter(ReplicaEvent event) {
        assertThatNoException().isThrownBy(() -> invariants.checkAfter(event, true, false, 0));
    }

    private void emitOnly(ReplicaEffect effect) {
        context.begin(0);
        context.emit(effect);
    }

    private void applyIsr(int partitionEpoch, List<Integer> isr, List<Integer> elr) {
        context.committed().apply(new AlterIsrOutcome.Accepted(5, partitionEpoch, isr, elr));
    }

    @Test
    void detectsLowerLeaderEpoch() {
        context.committed().apply(assignment(NODE, 4, 5, ALL, ALL));

        assertViolated(true, "the leader epoch decreased from 5 to 4");
    }

    @Test
    void detectsLowerPartitionEpoch() {
        applyIsr(4, ALL, List.of());

        assertViolated(true, "the partition epoch decreased from 5 to 4");
    }

    @Test
    void highWatermarkMayDecreaseOnlyInATruncationOrReset() {
        context.highWatermark().truncateTo(3);
        assertViolated(false, "the high watermark decreased from 4 to 3");
        assertHoldsAfter(new ReplicaEvent.Truncated(3));

        context.highWatermark().reset(2);
        assertViolated(true, "the high watermark decreased from 3 to 2");
        assertHoldsAfter(new ReplicaEvent.ResetDone(2));
    }

    @Test
    void detectsLowerEndOffsets() {
        context.ends().onTruncated(5);
        assertViolated(false, "the log end offset decreased from 9 to 5");

        context.ends().onReplicated(9);
        assertViolated(false, "the durable end offset decreased from 6 to 5");
    }

    @Test
    void detectsLeaderOutsideIsr() {
        applyIsr(6, List.of(OTHER, 3), List.of());

        assertViolated(true, "the leader is not in the ISR");
    }

    @Test
    void detectsCommitOfRecordsThatLeaderHasNotFlushed() {
        context.highWatermark().raiseTo(6);
        assertHoldsAfter(TICK);

        context.highWatermark().raiseTo(7);
        assertViolated(true, "beyond the leader's own durable records: 7");
    }

    @Test
    void detectsCommitWhileIsrIsTooSmall() {
        context.highWatermark().raiseTo(5);

        applyIsr(6, List.of(NODE), List.of());
        assertViolated(true, "while the ISR was below its minimum size");
        applyIsr(7, List.of(NODE, OTHER), List.of(3));
        assertViolated(true, "while the ISR was below its minimum size");
    }

    @Test
    void detectsPendingProduceOnFollower() {
        assertThatIllegalStateException()
                .isThrownBy(() -> invariants.checkAfter(TICK, false, true, 0))
                .withMessageContaining("a produce request is pending");
    }

    @ParameterizedTest
    @CsvSource({"LEADER, 8, 9", "REPLICATED, 8, 8", "FSYNC, 8, 6", "FSYNC, 4, 4"})
    void detectsReceiptThatOverstatesDurability(
            Durability durability, long highWatermark, int reachedOffset) {
        context.highWatermark().raiseTo(highWatermark);
        emitOnly(accepted(durability, reachedOffset));
        assertHoldsAfter(
                new ReplicaEvent.ImageChanged(assignment(NODE, 5, 5, ALL, ALL), context.config()));

        emitOnly(accepted(durability, reachedOffset + 1));
        assertViolated(true, "lacks the durability in its receipt");
    }

    private static ReplicaEffect accepted(Durability durability, int endOffset) {
        var receipt = new ProduceReceipt(0, endOffset, 5, durability, ALL, ALL, false, -1);
        return new ReplicaEffect.CompleteProduce(TICKET, new ProduceOutcome.Accepted(receipt));
    }

    @Test
    void detectsReadBeyondHighWatermark() {
        emitOnly(new ReplicaEffect.CompleteFetch(TICKET, new FetchDecision.Read(4)));
        assertHoldsAfter(TICK);

        emitOnly(new ReplicaEffect.CompleteFetch(TICKET, new FetchDecision.Read(5)));
        assertViolated(false, "a fetch may read beyond the high watermark: 5");
    }

    @Test
    void detectsLeaderEffectOnFollower() {
        for (var effect :
                List.<ReplicaEffect>of(
                        new ReplicaEffect.Append(TICKET, 9, 5, -1),
                        new ReplicaEffect.AppendMarker(
                                new ProducerIdentity(7, (short) 1), true, 9, 5),
                        new ReplicaEffect.StartPush(
                                OTHER, session(OTHER, 1), ReplicationLane.IN_SYNC, 0),
                        new ReplicaEffect.ProposeIsr(1, 5, 5, List.of()),
                        new ReplicaEffect.ConfirmFsync(5, 5, new TreeSet<>()))) {
            emitOnly(effect);
            assertViolated(false, "acts as the leader");
        }
    }

    @Test
    void detectsFollowerEffectOnLeader() {
        var empty = ByteBuffer.allocate(0);
        for (var effect :
                List.<ReplicaEffect>of(
                        new ReplicaEffect.AppendReplicated(PushedBatches.NONE, 9),
                        new ReplicaEffect.TruncateTo(6),
                        new ReplicaEffect.ResetTo(
                                new ReplicaMessage.Reset(session(NODE, 1), 5, 20, empty, empty)))) {
            emitOnly(effect);
            assertViolated(true, "acts as a follower");
        }
    }

    @Test
    void detectsHighWatermarkBeyondLogEnd() {
        assertThatIllegalStateException()
                .isThrownBy(() -> context.ends().check(10))
                .withMessageContaining("the high watermark exceeds the log end offset");
    }

    @Test
    void detectsEmptyIsr() {
        assertThatIllegalStateException()
                .isThrownBy(() -> context.highWatermark().advance(List.of(), Durability.FSYNC))
                .withMessageContaining("the ISR is empty");
    }
}
