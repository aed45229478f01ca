// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.core.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.record.RecordBatchFormat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.stream.IntStream;

/// Tests [TransactionParticipant], a partition's side of the transaction protocol. The test acts as
/// the transaction coordinator, and delays, repeats or omits the coordinator's messages.
class TransactionParticipantTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 1), 0);
    private static final long PID = 7;
    private static final String ID = "app";
    private static final int TIMEOUT_MS = 3_000;
    private static final TransactionMessage.Grant GRANT =
            new TransactionMessage.Grant(ID, TIMEOUT_MS, OptionalLong.empty());

    /// The calls that store or reject something, such as `write a` and `commit 4`. An end names the
    /// producer's next epoch.
    private final List<String> calls = new ArrayList<>();

    private final List<TransactionMessage.Query> queries = new ArrayList<>();
    private final List<TransactionMessage.Acknowledgement> acknowledgements = new ArrayList<>();
    private final TransactionParticipant<String> participant =
            new TransactionParticipant<>(PARTITION, 1, new RecordingHost());
    private ProducerOwner writer = new ProducerOwner(ResourceOwner.SYSTEM);
    private long nowMs;

    private final class RecordingHost implements TransactionParticipant.Host<String> {
        @Override
        public ProducerOwner writerOf(String write) {
            return writer;
        }

        @Override
        public boolean write(String write) {
            return calls.add("write " + write);
        }

        @Override
        public void reject(String write, TransactionRejection reason) {
            calls.add(reason + " " + write);
        }

        @Override
        public void end(ProducerIdentity next, boolean isCommitted) {
            calls.add((isCommitted ? "commit " : "abort ") + next.epoch());
        }

        @Override
        public void send(TransactionMessage.Query query) {
            queries.add(query);
        }

        @Override
        public void sendWhenCommitted(
                TransactionMessage.Acknowledgement acknowledgement, List<OutcomeRun> runs) {
            acknowledgements.add(acknowledgement);
        }
    }

    private void write(String name, int epoch) {
        write(name, ID, PID, epoch);
    }

    private void write(String name, String transactionalId, long producerId, int epoch) {
        var identity = new ProducerIdentity(producerId, (short) epoch);
        participant.onWrite(name, transactionalId, identity, nowMs);
    }

    private void respond(TransactionMessage.Query query, TransactionMessage.Verdict verdict) {
        participant.onMessage(new TransactionMessage.QueryResponse(query, verdict), nowMs);
    }

    private void respond(TransactionMessage.Verdict verdict) {
        respond(queries.getLast(), verdict);
    }

    private static TransactionMessage.Denial denial(TransactionRejection reason) {
        return new TransactionMessage.Denial(reason, false);
    }

    private static TransactionMessage.Grant legacyGrant(long sequence) {
        return new TransactionMessage.Grant(ID, TIMEOUT_MS, OptionalLong.of(sequence));
    }

    private void deliver(long currentProducerId, OutcomeRun run) {
        participant.onMessage(
                new TransactionMessage.Outcomes(PARTITION, currentProducerId, List.of(run)), nowMs);
    }

    private static OutcomeRun run(int firstEpoch, int lastEpoch, boolean isCommitted) {
        return new OutcomeRun(PID, (short) firstEpoch, (short) lastEpoch, isCommitted, 1, false);
    }

    private void commit(int epoch) {
        deliver(PID, run(epoch, epoch, true));
    }

    private void commitLegacy(int epoch, long sequence) {
        deliver(PID, new OutcomeRun(PID, (short) epoch, (short) epoch, true, sequence, true));
    }

    private void tick(long laterMs) {
        nowMs += laterMs;
        participant.tick(nowMs);
    }

    /// Opens a transaction in epoch 3.
    private void open(TransactionMessage.Grant grant) {
        write("first", 3);
        respond(grant);
        assertThat(calls).containsExactly("write first");
        calls.clear();
    }

    /// Continues a transaction in epoch 3 that an earlier leader has opened.
    private void recover() {
        participant.recover(List.of(new ProducerIdentity(PID, (short) 3)), nowMs);
    }

    // ---- writes

    @Test
    void grantAdmitsOnlyItsOwnTransactionalIdAndEpoch() {
        open(GRANT);

        write("same", 3);
        write("old", 2);
        write("foreign", "other", PID, 3);
        write("next", 4);

        assertThat(calls)
                .containsExactly("write same", "EPOCH_ENDED old", "UNKNOWN_PRODUCER foreign");
    }

    @Test
    void writeOfNextTransactionWaitsForTheOutcomeOfThePreviousOne() {
        open(GRANT);
        write("next", 4);
        write("later", 5);
        tick(100);
        assertThat(queries.getLast().isOpen()).isTrue();

        commit(3);

        assertThat(calls).containsExactly("commit 4", "write next");
    }

    @Test
    void rejectsAllWaitingWritesWhenTheFirstExpires() {
        write("a", 3);
        tick(4_999);
        write("b", 3);
        assertThat(calls).isEmpty();
        assertThat(participant.deadlineMs()).isEqualTo(5_000);

        tick(1);
        respond(GRANT);

        assertThat(calls).containsExactly("PENDING a", "PENDING b");
        assertThat(participant.isActive()).isFalse();
    }

    @Test
    void denialRejectsOnlyTheWritesThatItConcerns() {
        write("a", 3);
        write("foreign", "other", PID, 3);
        write("next", 4);

        respond(denial(TransactionRejection.NOT_OPEN));

        assertThat(calls).containsExactly("NOT_OPEN a");
        assertThat(participant.takeWaiting()).containsExactly("foreign", "next");
    }

    @Test
    void denialOfALaterEpochKeepsTheGrant() {
        open(GRANT);
        commit(3);
        write("ahead", 6);
        tick(100);

        respond(denial(TransactionRejection.UNKNOWN_PRODUCER));
        write("next", 4);

        assertThat(calls).containsExactly("commit 4", "UNKNOWN_PRODUCER ahead", "write next");
    }

    @Test
    void limitsWaitingWritesOfAProducer() {
        IntStream.rangeClosed(1, 17).forEach(i -> write("w" + i, 3));

        assertThat(calls).containsExactly("OVERLOADED w17");
    }

    @Test
    void limitsActiveProducersButServesTheExistingOnes() {
        for (int id = 0; id < TransactionParticipant.MAX_ACTIVE_PRODUCERS; id++) {
            write("waiting", ID, id, 3);
        }

        write("existing", ID, 0, 3);
        write("new", ID, TransactionParticipant.MAX_ACTIVE_PRODUCERS, 3);

        assertThat(calls).containsExactly("OVERLOADED new");
    }

    @Test
    void ownerOfManyOpenTransactionsIsRefusedBeforeOthersAlsoAfterAnElection() {
        var heavy = new ProducerOwner(ResourceOwner.user("heavy"));
        var open =
                IntStream.range(0, TransactionParticipant.MAX_ACTIVE_PRODUCERS * 4 / 5 - 1)
                        .mapToObj(
                                i ->
                                        heavy.transactionalId(
                                                RecordBatchFormat.FIRST_TRANSACTIONAL_PRODUCER_ID
                                                        + i))
                        .map(id -> new ProducerIdentity(id, (short) 3))
                        .toList();
        participant.recover(open, nowMs);

        writer = heavy;
        write("last", ID, 1, 3);
        write("excess", ID, 2, 3);
        writer = new ProducerOwner(ResourceOwner.user("light"));
        write("light", ID, 3, 3);
        assertThat(participant.takeWaiting()).containsExactly("last", "light");
        writer = heavy;
        write("after the release", ID, 2, 3);

        assertThat(calls).containsExactly("OVERLOADED excess");
    }

    @Test
    void keepsTheGrantsOfOnlyTheLatestIdleProducers() {
        for (long id = 0; id <= 1_000; id++) {
            write("first", ID, id, 3);
            respond(GRANT);
            deliver(id, new OutcomeRun(id, (short) 3, (short) 3, true, 1, false));
        }
        calls.clear();

        write("oldest", ID, 0, 4);
        write("second", ID, 1, 4);

        assertThat(calls).containsExactly("write second");
    }

    // ---- queries

    @Test
    void pollsOpenTransactionAndRequestsAbortAtItsTimeout() {
        open(GRANT);
        queries.clear();

        for (int i = 0; i < 31; i++) {
            tick(100);
        }

        assertThat(queries)
                .extracting(query -> query.openMs() + " " + query.requestsAbort())
                .containsExactly("200 false", "1200 false", "2200 false", "3000 true", "3100 true");
    }

    @Test
    void requestsAbortOnceAndOnlyOfAnOpenTransaction() {
        participant.requestAbort(PID, nowMs);
        write("first", 3);
        participant.requestAbort(PID, nowMs);
        respond(GRANT);

        participant.requestAbort(PID, nowMs);
        participant.requestAbort(PID, nowMs);

        assertThat(queries)
                .extracting(TransactionMessage.Query::requestsAbort)
                .containsExactly(false, true);
    }

    @Test
    void denialThatMayBeOlderThanTheGrantOnlyCausesANewQuery() {
        open(GRANT);
        var first = queries.getLast();

        respond(first, denial(TransactionRejection.NOT_OPEN));
        respond(first, denial(TransactionRejection.NOT_OPEN));
        assertThat(calls).isEmpty();
        assertThat(queries.getLast().registration()).isGreaterThan(first.registration());

        respond(denial(TransactionRejection.NOT_OPEN));
        assertThat(calls).containsExactly("abort 3");
    }

    @Test
    void ignoresResponseAboutAnEpochThatHasEnded() {
        open(GRANT);
        commit(3);

        respond(GRANT);
        write("late", 3);

        assertThat(calls).containsExactly("commit 4", "EPOCH_ENDED late");
    }

    @Test
    void responseAboutAnotherEpochDoesNotAffectTheOpenTransaction() {
        recover();
        var query = queries.getLast();
        var other =
                new TransactionMessage.Query(
                        PARTITION, PID, (short) 4, query.registration(), "", 0, false);
        write("next", 4);

        respond(other, GRANT);
        respond(other, denial(TransactionRejection.EPOCH_ENDED));

        assertThat(calls).isEmpty();
        assertThat(participant.isRecovering()).isTrue();
    }

    @Test
    void describesOpenTransactionWithWhatTheCoordinatorHasConfirmed() {
        var identity = new ProducerIdentity(PID, (short) 3);
        write("lost", 3);
        assertThat(participant.describe(PID, 50)).isEmpty();

        recover();
        assertThat(calls).containsExactly("PENDING lost");
        assertThat(participant.describe(PID, 50))
                .contains(new BlockingTransaction(identity, "", 50, OptionalInt.empty()));

        respond(GRANT);
        assertThat(participant.takeWaiting()).isEmpty();
        assertThat(participant.describe(PID, 50))
                .contains(new BlockingTransaction(identity, ID, 50, OptionalInt.of(TIMEOUT_MS)));
    }

    // ---- outcomes

    @Test
    void outcomeOfAnotherEpochDoesNotEndTheOpenTransaction() {
        open(GRANT);

        commit(4);
        assertThat(acknowledgements).as("only a query can tell how epoch 3 ended").isEmpty();
        commit(2);

        assertThat(acknowledgements).hasSize(1);
        assertThat(calls).isEmpty();
    }

    @Test
    void repeatedOutcomeWritesOneMarkerAndKeepsTheGrant() {
        open(GRANT);

        commit(3);
        commit(3);
        write("next", 4);

        assertThat(calls).containsExactly("commit 4", "write next");
        assertThat(acknowledgements)
                .extracting(TransactionMessage.Acknowledgement::isReleased)
                .containsExactly(false, false);
    }

    @ParameterizedTest
    @CsvSource({
        // current producer id, first epoch, last epoch, is committed
        "7, 4, 4, false",
        "8, 4, 4, true",
        "7, 5, 5, true",
        "7, 4, 103, true",
    })
    void grantEndsWithAbortNewProducerIdMissedOutcomeOrDisuse(
            long producerId, int firstEpoch, int lastEpoch, boolean isCommitted) {
        open(GRANT);
        commit(3);

        deliver(producerId, run(firstEpoch, lastEpoch, isCommitted));
        write("next", lastEpoch + 1);

        assertThat(calls).containsExactly("commit 4");
        assertThat(queries.getLast().epoch()).isEqualTo((short) (lastEpoch + 1));
        assertThat(acknowledgements.getLast().isReleased()).isTrue();
    }

    @Test
    void legacyOutcomeEndsOnlyTheTransactionOfItsGrant() {
        open(legacyGrant(5));

        commitLegacy(2, 3);
        commitLegacy(3, 4);
        assertThat(calls).isEmpty();

        commitLegacy(3, 5);
        write("next", 3);
        assertThat(calls).containsExactly("commit 3");
    }

    @Test
    void legacyOutcomeWithoutAGrantIsLeftToAQuery() {
        recover();

        commitLegacy(3, 5);
        assertThat(acknowledgements).isEmpty();
        commitLegacy(2, 4);

        assertThat(acknowledgements).hasSize(1);
        assertThat(calls).isEmpty();
    }
}
