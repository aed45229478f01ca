// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.transaction;

import dev.weir.api.v1.Output;
import dev.weir.api.v1.TransactRequest;
import dev.weir.api.v1.TransactResponse;
import dev.weir.api.v1.TransactionCommit;
import dev.weir.api.v1.TransactionEnded;
import dev.weir.api.v1.TransactionStart;
import dev.weir.api.v1.TransactionStarted;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.net.TopicRefs;
import dev.weir.broker.grpc.produce.JsonRecordMessages;
import dev.weir.broker.grpc.produce.ProtoRecordBatchEncoder;
import dev.weir.broker.service.transaction.session.OutputRecord;
import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.broker.service.transaction.session.TransactionSession;
import dev.weir.broker.service.transaction.session.wire.TransactionOffsetsProtos;
import dev.weir.replica.core.transaction.ProducerIdentity;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.ArrayList;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Supplier;

/// Converts between the messages of the `Transact` stream and the Java types that a
/// [TransactionSession] uses.
public final class TransactMessages {

    private TransactMessages() {}

    /// Converts a request. An invalid `write` or `offsets` fails only its transaction.
    ///
    /// @throws ApiException `INVALID_REQUEST` for any other invalid request
    static SessionRequest request(TransactRequest request) {
        return switch (request.getRequestCase()) {
            case START -> start(request.getStart());
            case WRITE -> orRefused(() -> write(request.getWrite()));
            case OFFSETS ->
                    orRefused(() -> TransactionOffsetsProtos.fromProto(request.getOffsets()));
            case COMMIT -> commit(request.getCommit());
            case ABORT -> new SessionRequest.Abort();
            case REQUEST_NOT_SET ->
                    throw new ApiException(
                            ApiError.badField(
                                    "request", "must be start, write, offsets, commit or abort"));
        };
    }

    private static SessionRequest orRefused(Supplier<SessionRequest> request) {
        try {
            return request.get();
        } catch (ApiException e) {
            return new SessionRequest.Refused(e.error());
        }
    }

    private static SessionRequest start(TransactionStart start) {
        return new SessionRequest.Start(
                start.getTransactionalId(),
                start.getTimeoutMs(),
                start.hasPrevious()
                        ? Optional.of(identity("start.previous", start.getPrevious()))
                        : Optional.empty());
    }

    private static SessionRequest commit(TransactionCommit commit) {
        if (commit.getTransactionalId().isEmpty() && !commit.hasProducer()) {
            return new SessionRequest.Commit();
        }
        return new SessionRequest.RepeatCommit(
                commit.getTransactionalId(), identity("commit.producer", commit.getProducer()));
    }

    /// Converts an output without copying its records. An output without records is valid.
    ///
    /// @throws ApiException `INVALID_REQUEST` or `INVALID_TIMESTAMP`
    public static SessionRequest.Write write(Output output) {
        var set = output.getRecords();
        if (set.hasSequence()) {
            throw new ApiException(
                    ApiError.badField(
                            "records.sequence",
                            "must not be set, because the node assigns sequences"));
        }
        long nowMs = System.currentTimeMillis();
        var records = new ArrayList<OutputRecord>(set.getRecordsCount());
        for (var record : set.getRecordsList()) {
            records.add(
                    new OutputRecord(
                            ProtoRecordBatchEncoder.timestampMs(record, records.size(), nowMs),
                            record.hasKey() ? record.getKey().asReadOnlyByteBuffer() : null,
                            record.hasValue() ? record.getValue().asReadOnlyByteBuffer() : null,
                            ProtoRecordBatchEncoder.headers(record)));
        }
        return new SessionRequest.Write(
                TopicRefs.key(output.getTopic()),
                output.hasPartition() ? OptionalInt.of(output.getPartition()) : OptionalInt.empty(),
                ProtoRecordBatchEncoder.compression(set),
                records,
                JsonRecordMessages.schemas(set));
    }

    static TransactResponse started(ProducerIdentity producer) {
        var started = TransactionStarted.newBuilder().setProducer(message(producer));
        return TransactResponse.newBuilder().setStarted(started).build();
    }

    static TransactResponse ended(TransactionSession.Outcome outcome) {
        var ended = TransactionEnded.newBuilder().setCommitted(outcome.isCommitted());
        outcome.error().ifPresent(error -> ended.setError(ApiErrorMapper.toStatus(error)));
        outcome.next().ifPresent(next -> ended.setNextProducer(message(next)));
        return TransactResponse.newBuilder().setEnded(ended).build();
    }

    private static ProducerIdentity identity(
            String field, dev.weir.api.v1.ProducerIdentity message) {
        if (!TransactionalProducerIds.contains(message.getProducerId())
                || message.getProducerEpoch() < 0
                || message.getProducerEpoch() > Short.MAX_VALUE) {
            throw new ApiException(
                    ApiError.badField(
                            field,
                            "must be an identity from a TransactResponse, not producer %d with epoch %d"
                                    .formatted(
                                            message.getProducerId(), message.getProducerEpoch())));
        }
        return new ProducerIdentity(message.getProducerId(), (short) message.getProducerEpoch());
    }

    private static dev.weir.api.v1.ProducerIdentity message(ProducerIdentity producer) {
        return dev.weir.api.v1.ProducerIdentity.newBuilder()
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .build();
    }
}
