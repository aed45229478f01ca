// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.api.internal.v1.TransactionEnvelope;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRecordCodec;
import dev.weir.broker.service.transaction.core.ProducerInstance;
import dev.weir.broker.service.transaction.core.TransactionRecord;
import dev.weir.broker.service.transaction.core.TransactionState;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;

/// Tests the encoding of the transaction coordinator's records and messages.
class TransactionCodecsTest {

    private static final TopicIdPartition PARTITION = new TopicIdPartition(new UUID(1, 2), 3);
    private static final long PRODUCER_ID = TransactionalProducerIds.of(23, 4);
    private static final ParticipantRegistration REGISTRATION = new ParticipantRegistration(5, 6);
    private static final List<OutcomeRun> RUNS =
            List.of(
                    new OutcomeRun(PRODUCER_ID - 1, (short) 7, Short.MAX_VALUE, true, 9, false),
                    new OutcomeRun(PRODUCER_ID, (short) 1, (short) 1, false, 10, true));

    private final TransactionRecordCodec codec = new TransactionRecordCodec();

    @Test
    void everyRecordSurvivesEncoding() throws IOException {
        var participant = new TransactionRecord.ParticipantKey("id", PARTITION);
        var records =
                new ArrayList<TransactionRecord>(
                        List.of(
                                new TransactionRecord.ParticipantSaved(participant, REGISTRATION),
                                new TransactionRecord.ParticipantSaved(
                                        participant, ParticipantRegistration.NONE),
                                new TransactionRecord.ParticipantSaved(
                                        participant, new ParticipantRegistration(0, 0)),
                                new TransactionRecord.ProducerIdCount(0),
                                new TransactionRecord.ProducerIdCount(11),
                                new TransactionRecord.Removed(participant),
                                new TransactionRecord.Removed(
                                        new TransactionRecord.StateKey("id"))));
        var owned =
                new ProducerInstance(
                        identity(12),
                        13,
                        Optional.of(new UUID(14, 15)),
                        "anna",
                        16,
                        ResourceOwner.user("anna"));
        var unowned = new ProducerInstance(identity(0), 1, Optional.empty(), "", 0);
        var lastEnd = Optional.of(new TransactionState.LastEnd(identity(17), true, identity(18)));
        for (var phase : TransactionState.Phase.values()) {
            records.add(
                    new TransactionRecord.StateSaved(
                            new TransactionState(
                                    "id",
                                    identity(19),
                                    PRODUCER_ID - 1,
                                    owned,
                                    phase,
                                    20,
                                    RUNS,
                                    lastEnd,
                                    21)));
            records.add(
                    new TransactionRecord.StateSaved(
                            new TransactionState(
                                    "id",
                                    identity(0),
                                    -1,
                                    unowned,
                                    phase,
                                    0,
                                    List.of(),
                                    Optional.empty(),
                                    0)));
        }

        for (var record : records) {
            var value = codec.value(record, 22);
            var decoded =
                    codec.decode(
                            ByteBuffer.wrap(codec.key(record)),
                            value == null ? null : ByteBuffer.wrap(value));
            assertThat(decoded)
                    .isEqualTo(new CoordinatorRecordCodec.Stored<>(record, value == null ? 0 : 22));
        }
    }

    @Test
    void recordWithUnknownKeyOrValueIsRefused() {
        var key = ByteBuffer.wrap(codec.key(new TransactionRecord.ProducerIdCount(1)));

        assertThatThrownBy(() -> codec.decode(key, ByteBuffer.allocate(0)))
                .isInstanceOf(IOException.class);
        assertThatThrownBy(() -> codec.decode(ByteBuffer.allocate(0), null))
                .isInstanceOf(IOException.class);
    }

    @Test
    void everyMessageSurvivesEncoding() {
        var query =
                new TransactionMessage.Query(
                        PARTITION, PRODUCER_ID, (short) 7, REGISTRATION, "id", 8, true);
        var messages =
                new ArrayList<TransactionMessage>(
                        List.of(
                                query,
                                new TransactionMessage.QueryResponse(
                                        query,
                                        new TransactionMessage.Grant(
                                                "id", 9, OptionalLong.empty())),
                                new TransactionMessage.QueryResponse(
                                        query,
                                        new TransactionMessage.Grant("id", 9, OptionalLong.of(0))),
                                new TransactionMessage.Outcomes(PARTITION, PRODUCER_ID, RUNS),
                                new TransactionMessage.Acknowledgement(
                                        PARTITION, PRODUCER_ID, 10, REGISTRATION, true, false)));
        for (var reason : TransactionRejection.values()) {
            messages.add(
                    new TransactionMessage.QueryResponse(
                            query, new TransactionMessage.Denial(reason, true)));
        }

        assertThat(messages)
                .allSatisfy(
                        each ->
                                assertThat(
                                                TransactionMessageCodec.decode(
                                                        TransactionMessageCodec.encode(each)))
                                        .contains(each));
    }

    @Test
    void messageOfANewerVersionIsIgnored() {
        var envelope =
                TransactionEnvelope.newBuilder()
                        .setParticipant(TransactionProtos.encode(PARTITION));
        assertThat(TransactionMessageCodec.decode(envelope.build())).isEmpty();

        envelope.getQueryResponseBuilder().getDenialBuilder().setReason("FUTURE");
        assertThat(TransactionMessageCodec.decode(envelope.build())).isEmpty();
    }

    private static ProducerIdentity identity(int epoch) {
        return new ProducerIdentity(PRODUCER_ID, (short) epoch);
    }

    @Test
    void provisionalAcknowledgementConfirmsNothingToAnEarlierVersion() {
        var message =
                new TransactionMessage.Acknowledgement(
                                PARTITION, PRODUCER_ID, 10, REGISTRATION, true, false)
                        .asProvisional();

        var encoded = TransactionMessageCodec.encode(message);

        assertThat(encoded.getAcknowledgement().getSequence()).isZero();
        assertThat(encoded.getAcknowledgement().getReleased()).isFalse();
        assertThat(TransactionMessageCodec.decode(encoded)).contains(message);
    }
}
