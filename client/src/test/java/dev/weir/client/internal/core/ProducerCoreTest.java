// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.TopicPartition;
import dev.weir.client.internal.core.ProducerEffect.Delivered;
import dev.weir.client.internal.core.ProducerEffect.Failed;
import dev.weir.client.internal.core.ProducerEffect.FindLeaders;
import dev.weir.client.internal.core.ProducerEffect.InitProducerId;
import dev.weir.client.internal.core.ProducerEffect.OpenStream;
import dev.weir.client.internal.core.ProducerEffect.Send;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/// Tests the [ProducerCore] state machine one behavior at a time. `ProducerSimulationTest` tests
/// the behaviors in combination.
class ProducerCoreTest {

    private static final TopicPartition P = new TopicPartition("t", 0);
    private static final long SECOND_NS = 1_000_000_000L;
    private static final long CREDIT_BYTES = 1_000_000;
    private static final RuntimeException CAUSE = new IllegalStateException("a cause");

    private ProducerCore<String> core =
            new ProducerCore<>(new ProducerCore.Settings(true, true, 5, 10 * SECOND_NS, 1));
    private final List<ProducerEffect<String>> effects = new ArrayList<>();
    private long nowNs = SECOND_NS;
    private long streamId;

    @BeforeEach
    void connect() {
        collect(core.onLeaders(P.topic(), Map.of(P, "node"), true, nowNs));
    }

    @Test
    void firstBatchInitsProducerIdThenOpensStreamThenSends() {
        submit(batch(2));
        assertThat(effects).singleElement().isEqualTo(new InitProducerId<>(null));

        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 0), nowNs));
        assertThat(opened()).hasSize(1);
        assertThat(sends()).isEmpty();

        collect(core.onStreamOpened(1, CREDIT_BYTES, nowNs));
        var sent = RecordBatch.at(sends().getFirst().batch().bytes(), 0);
        assertThat(sent.producerId()).isEqualTo(9);
        assertThat(sent.baseSequence()).isZero();
    }

    @Test
    void sequenceAdvancesByRecordCount() {
        open();
        submit(batch(3));
        submit(batch(1));
        submit(batch(4));

        assertThat(sequences(sends())).containsExactly(1, 4, 5);
    }

    @Test
    void limitsWindowToFiveFromOldestUnacknowledgedBatch() {
        open();
        for (int i = 0; i < 5; i++) {
            submit(batch(1));
        }
        assertThat(core.hasCapacity(P)).isFalse();
        var sends = sends();
        respond(sends.get(1), accepted(1));
        respond(sends.get(4), accepted(4));
        assertThat(core.hasCapacity(P)).as("the first batch is still in flight").isFalse();

        respond(sends.get(0), accepted(0));

        assertThat(core.hasCapacity(P)).isTrue();
    }

    @Test
    void retriesInOrderAfterInFlightBatchesReturn() {
        open();
        submit(batch(1));
        submit(batch(1));
        var sends = sends();
        respond(sends.get(0), new ProduceAttemptResult.Retry(false, false, 0, CAUSE));
        advanceSeconds(1);
        assertThat(sends()).as("the second batch is still in flight").isEmpty();
        assertThat(core.hasCapacity(P)).isFalse();

        respond(sends.get(1), new ProduceAttemptResult.OutOfSequence(CAUSE));
        advanceSeconds(1);

        assertThat(sequences(sends())).containsExactly(1, 2);
    }

    @Test
    void resendsWithSameSequencesAfterStreamLoss() {
        open();
        submit(batch(2));
        submit(batch(1));
        sends();
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        assertThat(lookups()).hasSize(1);
        assertThat(opened()).as("the producer backs off before reconnecting").isEmpty();

        advanceSeconds(1);
        collect(core.onStreamOpened(opened().getFirst().streamId(), CREDIT_BYTES, nowNs));

        assertThat(sequences(sends())).containsExactly(1, 3);
    }

    @Test
    void withoutIdempotenceRetriesOnlyBatchesThatWereNotStored() {
        core = new ProducerCore<>(new ProducerCore.Settings(false, true, 5, 10 * SECOND_NS, 1));
        connect();
        for (int i = 0; i < 3; i++) {
            submit(batch(1));
        }
        reopen();
        var sends = sends();

        respond(sends.get(0), new ProduceAttemptResult.Retry(false, false, 0, CAUSE));
        respond(sends.get(1), new ProduceAttemptResult.Retry(true, false, 0, CAUSE));
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        advanceSeconds(1);
        reopen();

        var unknown = new BatchFailure.OutcomeUnknown(CAUSE);
        assertThat(failed())
                .containsExactly(
                        new Failed<>(P, sends.get(1).batch(), unknown),
                        new Failed<>(P, sends.get(2).batch(), unknown));
        assertThat(sends()).extracting(Send::batch).containsExactly(sends.get(0).batch());
    }

    @Test
    void limitsBytesInFlightAfterStreamLossUntilAResponseIsOverdue() {
        open();
        for (int i = 0; i < 4; i++) {
            submit(batch(1, 200_000));
        }
        assertThat(sends()).hasSize(4);

        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        advanceSeconds(1);
        reopen();
        assertThat(sequences(sends())).containsExactly(1, 2);

        advanceSeconds(1);
        assertThat(sequences(sends())).containsExactly(3, 4);
    }

    @Test
    void ignoresResponsesFromLostStream() {
        open();
        submit(batch(1));
        var send = sends().getFirst();
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));

        collect(core.onResponse(send.streamId(), send.requestId(), accepted(0), 100, nowNs));

        assertThat(delivered()).isEmpty();
    }

    @Test
    void bumpsEpochAndResetsSequenceOnOutOfSequence() {
        open();
        submit(batch(1));
        respond(sends().getFirst(), accepted(0));
        submit(batch(2));

        respond(sends().getFirst(), new ProduceAttemptResult.OutOfSequence(CAUSE));
        assertThat(identities())
                .containsExactly(new InitProducerId<>(new ProducerIdAndEpoch(9, (short) 0)));
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 1), nowNs));
        advanceSeconds(1);

        var again = RecordBatch.at(sends().getFirst().batch().bytes(), 0);
        assertThat(again.producerEpoch()).isEqualTo((short) 1);
        assertThat(again.baseSequence()).isZero();
        assertThat(again.computeCrc()).isEqualTo(again.crc());
    }

    @Test
    void doesNotResendPossiblyStoredBatchUnderNewEpoch() {
        open();
        submit(batch(1));
        respond(sends().getFirst(), accepted(0));
        submit(batch(1));
        sends();
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        advanceSeconds(1);
        reopen();

        respond(sends().getFirst(), new ProduceAttemptResult.OutOfSequence(CAUSE));

        assertThat(failed())
                .singleElement()
                .satisfies(
                        failed ->
                                assertThat(failed.failure())
                                        .isEqualTo(new BatchFailure.OutcomeUnknown(CAUSE)));
    }

    /// The batch may be on a replica that later becomes the leader. The simulator found a case in
    /// which it was stored twice.
    @Test
    void doesNotResendPossiblyStoredBatchAfterSequenceGap() {
        open();
        submit(batch(1));
        submit(batch(1));
        var sends = sends();
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        advanceSeconds(1);
        reopen();
        sends = sends();
        respond(sends.get(0), new ProduceAttemptResult.Rejected(CAUSE));

        respond(sends.get(1), new ProduceAttemptResult.OutOfSequence(CAUSE));

        assertThat(failed())
                .extracting(failed -> (Object) failed.failure())
                .containsExactly(
                        new BatchFailure.OutcomeUnknown(CAUSE),
                        new BatchFailure.OutcomeUnknown(CAUSE));
        assertThat(identities()).hasSize(1);
    }

    @Test
    void rejectedBatchForcesEpochBump() {
        open();
        submit(batch(1));
        submit(batch(1));
        var sends = sends();
        respond(sends.get(0), new ProduceAttemptResult.Rejected(CAUSE));
        assertThat(failed()).hasSize(1);
        assertThat(identities()).as("the second batch is still in flight").isEmpty();

        respond(sends.get(1), new ProduceAttemptResult.OutOfSequence(CAUSE));

        assertThat(identities()).hasSize(1);
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 1), nowNs));
        advanceSeconds(1);
        assertThat(sequences(sends())).containsExactly(0);
    }

    @Test
    void skipsEpochWhoseResponseWasLost() {
        open();
        submit(batch(1));
        respond(sends().getFirst(), new ProduceAttemptResult.Rejected(CAUSE));
        identities();
        collect(core.onIdentityFailed(null, nowNs));
        advanceSeconds(1);
        assertThat(identities())
                .containsExactly(new InitProducerId<>(new ProducerIdAndEpoch(9, (short) 0)));

        collect(core.onIdentityFailed(CAUSE, nowNs));
        advanceSeconds(1);

        assertThat(identities())
                .containsExactly(new InitProducerId<>(new ProducerIdAndEpoch(9, (short) 1)));
    }

    /// A request for a producer id is rejected once, and the producer has to be recreated
    /// (KAFKA-13668).
    @Test
    void rejectedProducerIdFailsWaitingBatchesButNotLaterOnes() {
        submit(batch(1));
        identities();
        collect(core.onIdentityFailed(CAUSE, nowNs));
        assertThat(failed()).hasSize(1);

        advanceSeconds(1);
        submit(batch(1));
        assertThat(identities()).containsExactly(new InitProducerId<>(null));
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 0), nowNs));
        collect(core.onStreamOpened(1, CREDIT_BYTES, nowNs));

        assertThat(failed()).isEmpty();
        assertThat(sequences(sends())).containsExactly(0);
    }

    @Test
    void recoversAfterEpochBumpAndNewIdAreRejected() {
        open();
        submit(batch(1));
        respond(sends().getFirst(), new ProduceAttemptResult.Rejected(CAUSE));
        for (int i = 0; i < 3; i++) {
            assertThat(identities()).hasSize(1);
            collect(core.onIdentityFailed(CAUSE, nowNs));
            advanceSeconds(1);
        }
        failed();

        submit(batch(1));
        collect(core.onIdentity(new ProducerIdAndEpoch(10, (short) 0), nowNs));

        assertThat(failed()).isEmpty();
        assertThat(sequences(sends())).containsExactly(0);
    }

    @Test
    void lastFailureReportsProducerIdRejection() {
        var rejection = new IllegalStateException("not authorized");
        open();
        submit(batch(1));
        respond(sends().getFirst(), new ProduceAttemptResult.Rejected(CAUSE));
        for (int i = 0; i < 3; i++) {
            collect(core.onIdentityFailed(rejection, nowNs));
            advanceSeconds(1);
        }

        assertThat(core.lastFailure(P)).isSameAs(rejection);
    }

    @Test
    void neverSendsBeyondCredit() {
        submit(batch(1));
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 0), nowNs));
        int oneRequest = batch(1).sizeBytes() + ProducerCore.REQUEST_OVERHEAD_BYTES;
        collect(core.onStreamOpened(1, oneRequest, nowNs));
        submit(batch(1));
        List<Send<String>> first = sends();
        assertThat(first).hasSize(1);

        collect(core.onResponse(1, -1, null, oneRequest - 1, nowNs));
        assertThat(sends()).isEmpty();
        collect(core.onResponse(1, -1, null, 1, nowNs));

        assertThat(sends()).hasSize(1);
    }

    @Test
    void reservesCreditForLargeBatch() {
        var other = new TopicPartition(P.topic(), P.partition() + 1);
        collect(core.onLeaders(P.topic(), Map.of(P, "node", other, "node"), true, nowNs));
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 0), nowNs));
        var large =
                new ProducerBatch<String>(
                        Compression.NONE, new byte[2 << 20], nowNs, nowNs + SECOND_NS, 0);
        assertThat(large.tryAppend(1, null, new byte[2_000_000], List.of(), "")).isTrue();
        collect(core.onBatch(other, batch(1), nowNs));
        collect(
                core.onStreamOpened(
                        1, large.sizeBytes() + ProducerCore.REQUEST_OVERHEAD_BYTES, nowNs));
        int usedBytes =
                sends().getFirst().batch().sizeBytes() + ProducerCore.REQUEST_OVERHEAD_BYTES;

        submit(large);
        collect(core.onBatch(other, batch(1), nowNs));
        collect(core.onBatch(other, batch(1), nowNs));
        effects.clear();
        collect(core.onResponse(1, -1, null, 2L * usedBytes, nowNs));

        assertThat(sends()).extracting(Send::batch).containsExactly(large);
    }

    @Test
    void expiredBatchFailsOnceAndIgnoresLateResponse() {
        open();
        submit(batch(1));
        var send = sends().getFirst();
        advanceSeconds(6);
        assertThat(failed())
                .singleElement()
                .satisfies(
                        failed ->
                                assertThat(failed.failure())
                                        .isEqualTo(new BatchFailure.TimedOut(true, null)));

        advanceSeconds(1);
        respond(send, accepted(0));

        assertThat(failed()).isEmpty();
        assertThat(delivered()).isEmpty();
        submit(batch(1));
        assertThat(sequences(sends())).as("it was stored, so there is no gap").containsExactly(2);
    }

    /// An application that is waiting for delivery can learn the cause, such as a full disk, before
    /// the delivery timeout.
    @Test
    void lastFailureIsKeptUntilSuccess() {
        open();
        submit(batch(1));
        assertThat(core.lastFailure()).isNull();

        respond(sends().getFirst(), new ProduceAttemptResult.Retry(false, false, 0, CAUSE));
        assertThat(core.lastFailure()).isSameAs(CAUSE);

        advanceSeconds(1);
        respond(sends().getFirst(), accepted(0));
        assertThat(core.lastFailure(P)).isNull();
    }

    @Test
    void lastFailureReportsStreamErrorForUnsentBatch() {
        open();
        collect(core.onStreamEnded(streamId, CAUSE, nowNs));
        advanceSeconds(1);
        submit(batch(1));
        advanceSeconds(1);
        collect(core.onStreamEnded(opened().getLast().streamId(), CAUSE, nowNs));

        assertThat(core.lastFailure()).isSameAs(CAUSE);
    }

    @Test
    void closesStreamAfterRequestTimeout() {
        open();
        submit(batch(1));
        advanceSeconds(11);

        assertThat(ended()).hasSize(1);
    }

    @Test
    void throttleNoticeRestartsRequestTimeout() {
        open();
        submit(batch(1));
        long streamId = sends().getFirst().streamId();
        advanceSeconds(9);

        collect(core.onThrottled(streamId, nowNs));
        advanceSeconds(9);
        assertThat(ended()).isEmpty();
        advanceSeconds(2);

        assertThat(ended()).hasSize(1);
    }

    @Test
    void switchesToNewLeaderAfterNotLeaderError() {
        open();
        submit(batch(1));
        respond(sends().getFirst(), new ProduceAttemptResult.Retry(false, true, 0, CAUSE));
        assertThat(lookups()).hasSize(1);
        advanceSeconds(1);
        assertThat(sends()).isEmpty();

        collect(core.onLeaders(P.topic(), Map.of(P, "other"), true, nowNs));

        assertThat(opened())
                .singleElement()
                .satisfies(open -> assertThat(open.node()).isEqualTo("other"));
    }

    @Test
    void probesSlowNodeOncePerInterval() {
        open();
        submit(batch(1));
        var sent = sends().getFirst();

        advanceMs(200);
        assertThat(probes()).isEmpty();
        advanceMs(200);
        advanceMs(50);
        assertThat(probes()).hasSize(1);
        advanceMs(300);
        assertThat(probes()).hasSize(1);

        respond(sent, accepted(1));
        advanceMs(1_000);
        assertThat(probes()).isEmpty();
    }

    @Test
    void oneLookupResolvesAllPartitionsOfTopic() {
        var other = new TopicPartition(P.topic(), 1);
        open();
        collect(core.onLeaders(P.topic(), Map.of(P, "node", other, "node"), true, nowNs));
        submit(batch(1));
        collect(core.onBatch(other, batch(1), nowNs));
        sends().forEach(
                        send ->
                                respond(
                                        send,
                                        new ProduceAttemptResult.Retry(false, true, 0, CAUSE)));
        assertThat(lookups()).hasSize(1);
        effects.clear();

        collect(core.onLeaders(P.topic(), Map.of(P, "node", other, "node"), true, nowNs));

        assertThat(lookups()).isEmpty();
    }

    /// Assigns a producer ID, opens a stream and delivers one record, so that the next sequence
    /// number is 1.
    private void open() {
        collect(core.onIdentity(new ProducerIdAndEpoch(9, (short) 0), nowNs));
        submit(batch(1));
        reopen();
        respond(sends().getFirst(), accepted(0));
        effects.clear();
    }

    private void reopen() {
        streamId = opened().getLast().streamId();
        collect(core.onStreamOpened(streamId, CREDIT_BYTES, nowNs));
    }

    private void submit(ProducerBatch<String> batch) {
        collect(core.onBatch(P, batch, nowNs));
    }

    private void respond(Send<String> send, ProduceAttemptResult outcome) {
        collect(core.onResponse(send.streamId(), send.requestId(), outcome, 0, nowNs));
    }

    private void advanceSeconds(int seconds) {
        nowNs += seconds * SECOND_NS;
        collect(core.onTick(nowNs));
    }

    private void advanceMs(long ms) {
        nowNs += ms * 1_000_000;
        collect(core.onTick(nowNs));
    }

    private void collect(List<ProducerEffect<String>> more) {
        for (var effect : more) {
            if (effect instanceof Send<String> send) {
                int bytes = send.batch().sizeBytes();
                core.onSent(
                        send.streamId(),
                        send.partition(),
                        bytes,
                        bytes + ProducerCore.REQUEST_OVERHEAD_BYTES);
            }
        }
        effects.addAll(more);
    }

    private List<Send<String>> sends() {
        return drainEffects(Send.class);
    }

    private List<OpenStream<String>> opened() {
        return drainEffects(OpenStream.class);
    }

    private List<Failed<String>> failed() {
        return drainEffects(Failed.class);
    }

    private List<InitProducerId<String>> identities() {
        return drainEffects(InitProducerId.class);
    }

    private List<FindLeaders<String>> lookups() {
        return drainEffects(FindLeaders.class);
    }

    private List<Delivered<String>> delivered() {
        return drainEffects(Delivered.class);
    }

    private List<ProducerEffect.ProbeNode<String>> probes() {
        return drainEffects(ProducerEffect.ProbeNode.class);
    }

    private List<ProducerEffect.CloseStream<String>> ended() {
        return drainEffects(ProducerEffect.CloseStream.class);
    }

    /// Removes and returns the collected effects of the given type.
    @SuppressWarnings("unchecked")
    private <E extends ProducerEffect<?>> List<E> drainEffects(Class<?> kind) {
        var found = (List<E>) effects.stream().filter(kind::isInstance).toList();
        effects.removeIf(kind::isInstance);
        return found;
    }

    private static List<Integer> sequences(List<Send<String>> sends) {
        return sends.stream()
                .map(send -> RecordBatch.at(send.batch().bytes(), 0).baseSequence())
                .toList();
    }

    private static ProduceAttemptResult accepted(long baseOffset) {
        return new ProduceAttemptResult.Accepted(
                new ProduceAck(baseOffset, 0, 3, List.of(1), List.of(1), -1));
    }

    private ProducerBatch<String> batch(int records) {
        return batch(records, 10);
    }

    private ProducerBatch<String> batch(int records, int valueBytes) {
        int batchBytes = Math.max(4_096, 2 * valueBytes);
        var accumulator =
                new PartitionAccumulator<String>(
                        new PartitionAccumulator.Settings(
                                Compression.NONE, batchBytes, 0, 5 * SECOND_NS));
        for (int i = 0; i < records; i++) {
            while (!accumulator.tryAppend(1, null, new byte[valueBytes], List.of(), "")) {
                accumulator.offerBuffer(new byte[batchBytes], valueBytes + 90, nowNs, 0);
            }
        }
        return accumulator.poll(nowNs, true);
    }
}
