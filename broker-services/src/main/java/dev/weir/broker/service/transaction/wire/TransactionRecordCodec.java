// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.api.internal.v1.TransactionEndValue;
import dev.weir.api.internal.v1.TransactionInstanceValue;
import dev.weir.api.internal.v1.TransactionKey;
import dev.weir.api.internal.v1.TransactionStateValue;
import dev.weir.api.internal.v1.TransactionValue;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRecordCodec;
import dev.weir.broker.service.transaction.core.ProducerInstance;
import dev.weir.broker.service.transaction.core.TransactionRecord;
import dev.weir.broker.service.transaction.core.TransactionState;
import dev.weir.common.limits.ResourceOwner;

import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Optional;

/// Encodes and decodes [TransactionRecord]s as the keys and values of `__transaction_state`. The
/// schema is `weir/internal/v1/transactions.proto`.
public final class TransactionRecordCodec implements CoordinatorRecordCodec<TransactionRecord> {

    @Override
    public byte[] key(TransactionRecord record) {
        var key = TransactionKey.newBuilder();
        switch (record.key()) {
            case TransactionRecord.StateKey(var id) -> key.setTransactionalId(id).setState(true);
            case TransactionRecord.ParticipantKey(var id, var partition) ->
                    key.setTransactionalId(id).setParticipant(TransactionProtos.encode(partition));
            case TransactionRecord.ProducerIdCountKey() -> key.setProducerIdCount(true);
        }
        return key.build().toByteArray();
    }

    @Override
    public byte @Nullable [] value(TransactionRecord record, long metadataOffset) {
        var value = TransactionValue.newBuilder().setMetadataOffset(metadataOffset);
        switch (record) {
            case TransactionRecord.StateSaved(var state) -> value.setState(encode(state));
            case TransactionRecord.ParticipantSaved(_, var registration) ->
                    value.setRegistration(TransactionProtos.encode(registration));
            case TransactionRecord.ProducerIdCount(long count) -> value.setProducerIdCount(count);
            case TransactionRecord.Removed _ -> {
                return null;
            }
        }
        return value.build().toByteArray();
    }

    @Override
    public Stored<TransactionRecord> decode(ByteBuffer keyBytes, @Nullable ByteBuffer valueBytes)
            throws InvalidProtocolBufferException {
        var key = key(TransactionKey.parseFrom(keyBytes.duplicate()));
        if (valueBytes == null) {
            return new Stored<>(new TransactionRecord.Removed(key), 0);
        }
        var value = TransactionValue.parseFrom(valueBytes.duplicate());
        TransactionRecord record =
                switch (key) {
                    case TransactionRecord.StateKey(var id) when value.hasState() ->
                            new TransactionRecord.StateSaved(state(id, value.getState()));
                    case TransactionRecord.ParticipantKey participant
                            when value.hasRegistration() ->
                            new TransactionRecord.ParticipantSaved(
                                    participant, TransactionProtos.decode(value.getRegistration()));
                    case TransactionRecord.ProducerIdCountKey() when value.hasProducerIdCount() ->
                            new TransactionRecord.ProducerIdCount(value.getProducerIdCount());
                    default ->
                            throw new InvalidProtocolBufferException(
                                    "the value does not match the key " + key);
                };
        return new Stored<>(record, value.getMetadataOffset());
    }

    private static TransactionRecord.Key key(TransactionKey key)
            throws InvalidProtocolBufferException {
        return switch (key.getSubjectCase()) {
            case STATE -> new TransactionRecord.StateKey(key.getTransactionalId());
            case PARTICIPANT ->
                    new TransactionRecord.ParticipantKey(
                            key.getTransactionalId(),
                            TransactionProtos.decode(key.getParticipant()));
            case PRODUCER_ID_COUNT -> new TransactionRecord.ProducerIdCountKey();
            case SUBJECT_NOT_SET ->
                    throw new InvalidProtocolBufferException("the key has an unknown subject");
        };
    }

    private static TransactionStateValue encode(TransactionState state) {
        var value =
                TransactionStateValue.newBuilder()
                        .setIdentity(TransactionProtos.encode(state.identity()))
                        .setPreviousProducerId(state.previousProducerId())
                        .setInstance(encode(state.instance()))
                        .setPhase(encode(state.phase()))
                        .setDecisionCount(state.decisionCount())
                        .setLastUsedMs(state.lastUsedMs());
        state.outcomes().forEach(run -> value.addOutcomes(TransactionProtos.encode(run)));
        state.lastEnd().ifPresent(end -> value.setLastEnd(encode(end)));
        return value.build();
    }

    private static TransactionEndValue encode(TransactionState.LastEnd end) {
        return TransactionEndValue.newBuilder()
                .setIdentity(TransactionProtos.encode(end.identity()))
                .setCommitted(end.isCommitted())
                .setNext(TransactionProtos.encode(end.next()))
                .build();
    }

    private static TransactionInstanceValue encode(ProducerInstance instance) {
        return TransactionInstanceValue.newBuilder()
                .setFirstIdentity(TransactionProtos.encode(instance.firstIdentity()))
                .setTimeoutMs(instance.timeoutMs())
                .setOwner(instance.owner().map(TopicRefs::bytes).orElse(ByteString.EMPTY))
                .setClient(instance.client())
                .setStartedMs(instance.startedMs())
                .setResourceOwner(instance.resourceOwner().encode())
                .build();
    }

    private static TransactionStateValue.Phase encode(TransactionState.Phase phase) {
        return switch (phase) {
            case UNUSED -> TransactionStateValue.Phase.PHASE_UNUSED;
            case EPOCH_PER_TRANSACTION -> TransactionStateValue.Phase.PHASE_EPOCH_PER_TRANSACTION;
            case LEGACY_IDLE -> TransactionStateValue.Phase.PHASE_LEGACY_IDLE;
            case LEGACY_OPEN -> TransactionStateValue.Phase.PHASE_LEGACY_OPEN;
            case LEGACY_ABORTED -> TransactionStateValue.Phase.PHASE_LEGACY_ABORTED;
        };
    }

    private static TransactionState state(String transactionalId, TransactionStateValue value)
            throws InvalidProtocolBufferException {
        return new TransactionState(
                transactionalId,
                TransactionProtos.decode(value.getIdentity()),
                value.getPreviousProducerId(),
                instance(value.getInstance()),
                phase(value),
                value.getDecisionCount(),
                value.getOutcomesList().stream().map(TransactionProtos::decode).toList(),
                value.hasLastEnd() ? Optional.of(lastEnd(value.getLastEnd())) : Optional.empty(),
                value.getLastUsedMs());
    }

    private static TransactionState.LastEnd lastEnd(TransactionEndValue end) {
        return new TransactionState.LastEnd(
                TransactionProtos.decode(end.getIdentity()),
                end.getCommitted(),
                TransactionProtos.decode(end.getNext()));
    }

    private static ProducerInstance instance(TransactionInstanceValue value) {
        return new ProducerInstance(
                TransactionProtos.decode(value.getFirstIdentity()),
                value.getTimeoutMs(),
                value.getOwner().isEmpty()
                        ? Optional.empty()
                        : Optional.of(TopicRefs.id(value.getOwner())),
                value.getClient(),
                value.getStartedMs(),
                ResourceOwner.decode(value.getResourceOwner()));
    }

    private static TransactionState.Phase phase(TransactionStateValue value)
            throws InvalidProtocolBufferException {
        return switch (value.getPhase()) {
            case PHASE_UNUSED -> TransactionState.Phase.UNUSED;
            case PHASE_EPOCH_PER_TRANSACTION -> TransactionState.Phase.EPOCH_PER_TRANSACTION;
            case PHASE_LEGACY_IDLE -> TransactionState.Phase.LEGACY_IDLE;
            case PHASE_LEGACY_OPEN -> TransactionState.Phase.LEGACY_OPEN;
            case PHASE_LEGACY_ABORTED -> TransactionState.Phase.LEGACY_ABORTED;
            case PHASE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new InvalidProtocolBufferException(
                            "unknown phase " + value.getPhaseValue());
        };
    }
}
