// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.LocalTransactionService;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.Optional;

/// Handles `InitProducerId` with a transactional id: aborts the id's open transaction, and returns
/// the producer id and epoch for the next transaction.
///
/// @param idempotent handles the requests without a transactional id
record InitTransactionsHandler(
        LocalTransactionService transactions, KafkaApiHandler<InitProducerIdRequestData> idempotent)
        implements KafkaApiHandler<InitProducerIdRequestData> {

    @Override
    public void handle(InitProducerIdRequestData request, KafkaCall call) {
        if (request.transactionalId() == null) {
            idempotent.handle(request, call);
            return;
        }
        var response =
                new InitProducerIdResponseData().setProducerId(-1).setProducerEpoch((short) -1);
        if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
            call.respond(response.setErrorCode(Errors.INVALID_REQUEST.code()));
            return;
        }
        var previous =
                request.producerId() == -1
                        ? Optional.<ProducerIdentity>empty()
                        : Optional.of(
                                new ProducerIdentity(
                                        request.producerId(), request.producerEpoch()));
        var _ =
                transactions
                        .init(
                                request.transactionalId(),
                                request.transactionTimeoutMs(),
                                previous,
                                Optional.empty(),
                                call.clientId(),
                                call.caller())
                        .thenApply(
                                identity ->
                                        response.setProducerId(identity.producerId())
                                                .setProducerEpoch(identity.epoch()))
                        .exceptionally(
                                failure ->
                                        response.setErrorCode(
                                                TransactionErrorMapper.ofInit(
                                                                failure, call.version())
                                                        .code()))
                        .thenAccept(call::respond);
    }
}
