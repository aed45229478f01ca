// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import dev.weir.api.internal.v1.TransactionAcknowledgement;
import dev.weir.api.internal.v1.TransactionDenial;
import dev.weir.api.internal.v1.TransactionEnvelope;
import dev.weir.api.internal.v1.TransactionGrant;
import dev.weir.api.internal.v1.TransactionOutcomes;
import dev.weir.api.internal.v1.TransactionQuery;
import dev.weir.api.internal.v1.TransactionQueryResponse;
import dev.weir.common.TopicIdPartition;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import java.util.Arrays;
import java.util.Optional;
import java.util.OptionalLong;

/// Encodes and decodes the [TransactionMessage]s that travel between nodes. Stateless.
public final class TransactionMessageCodec {

    private TransactionMessageCodec() {}

    public static TransactionEnvelope encode(TransactionMessage message) {
        var envelope =
                TransactionEnvelope.newBuilder()
                        .setParticipant(TransactionProtos.encode(message.participant()))
                        .setProducerId(message.producerId());
        switch (message) {
            case TransactionMessage.Query query -> envelope.setQuery(encodeQuery(query));
            case TransactionMessage.QueryResponse response ->
                    envelope.setQueryResponse(encodeResponse(response));
            case TransactionMessage.Outcomes(_, _, var runs) -> {
                var outcomes = TransactionOutcomes.newBuilder();
                runs.forEach(run -> outcomes.addRuns(TransactionProtos.encode(run)));
                envelope.setOutcomes(outcomes);
            }
            case TransactionMessage.Acknowledgement(
                            _,
                            _,
                            long sequence,
                            var registration,
                            boolean isReleased,
                            boolean isProvisional) ->
                    envelope.setAcknowledgement(
                            TransactionAcknowledgement.newBuilder()
                                    .setSequence(isProvisional ? 0 : sequence)
                                    .setProvisionalSequence(isProvisional ? sequence : 0)
                                    .setRegistration(TransactionProtos.encode(registration))
                                    .setReleased(isReleased));
        }
        return envelope.build();
    }

    private static TransactionQuery encodeQuery(TransactionMessage.Query query) {
        return TransactionQuery.newBuilder()
                .setEpoch(query.epoch())
                .setRegistration(TransactionProtos.encode(query.registration()))
                .setTransactionalId(query.transactionalId())
                .setOpenMs(query.openMs())
                .setRequestsAbort(query.requestsAbort())
                .build();
    }

    private static TransactionQueryResponse encodeResponse(
            TransactionMessage.QueryResponse response) {
        var encoded = TransactionQueryResponse.newBuilder().setQuery(encodeQuery(response.query()));
        switch (response.verdict()) {
            case TransactionMessage.Grant(
                            var transactionalId,
                            int timeoutMs,
                            var legacySequence) -> {
                var grant =
                        TransactionGrant.newBuilder()
                                .setTransactionalId(transactionalId)
                                .setTimeoutMs(timeoutMs);
                legacySequence.ifPresent(grant::setLegacySequence);
                encoded.setGrant(grant);
            }
            case TransactionMessage.Denial(var reason, boolean isCommitted) ->
                    encoded.setDenial(
                            TransactionDenial.newBuilder()
                                    .setReason(reason.name())
                                    .setCommitted(isCommitted));
        }
        return encoded.build();
    }

    /// Returns the message, or empty if it has a part that only a newer version knows.
    public static Optional<TransactionMessage> decode(TransactionEnvelope envelope) {
        var participant = TransactionProtos.decode(envelope.getParticipant());
        long producerId = envelope.getProducerId();
        return switch (envelope.getBodyCase()) {
            case QUERY -> Optional.of(query(participant, producerId, envelope.getQuery()));
            case QUERY_RESPONSE -> {
                var query = query(participant, producerId, envelope.getQueryResponse().getQuery());
                yield verdict(envelope.getQueryResponse())
                        .map(verdict -> new TransactionMessage.QueryResponse(query, verdict));
            }
            case OUTCOMES -> {
                var runs =
                        envelope.getOutcomes().getRunsList().stream()
                                .map(TransactionProtos::decode)
                                .toList();
                yield Optional.of(new TransactionMessage.Outcomes(participant, producerId, runs));
            }
            case ACKNOWLEDGEMENT -> {
                var body = envelope.getAcknowledgement();
                boolean isProvisional = body.getProvisionalSequence() > 0;
                yield Optional.of(
                        new TransactionMessage.Acknowledgement(
                                participant,
                                producerId,
                                isProvisional ? body.getProvisionalSequence() : body.getSequence(),
                                TransactionProtos.decode(body.getRegistration()),
                                body.getReleased(),
                                isProvisional));
            }
            case BODY_NOT_SET -> Optional.empty();
        };
    }

    private static TransactionMessage.Query query(
            TopicIdPartition participant, long producerId, TransactionQuery query) {
        return new TransactionMessage.Query(
                participant,
                producerId,
                (short) query.getEpoch(),
                TransactionProtos.decode(query.getRegistration()),
                query.getTransactionalId(),
                query.getOpenMs(),
                query.getRequestsAbort());
    }

    private static Optional<TransactionMessage.Verdict> verdict(TransactionQueryResponse response) {
        return switch (response.getVerdictCase()) {
            case GRANT -> {
                var grant = response.getGrant();
                var legacySequence =
                        grant.hasLegacySequence()
                                ? OptionalLong.of(grant.getLegacySequence())
                                : OptionalLong.empty();
                yield Optional.of(
                        new TransactionMessage.Grant(
                                grant.getTransactionalId(), grant.getTimeoutMs(), legacySequence));
            }
            case DENIAL ->
                    Arrays.stream(TransactionRejection.values())
                            .filter(
                                    reason ->
                                            reason.name().equals(response.getDenial().getReason()))
                            .findFirst()
                            .map(
                                    reason ->
                                            new TransactionMessage.Denial(
                                                    reason, response.getDenial().getCommitted()));
            case VERDICT_NOT_SET -> Optional.empty();
        };
    }
}
