// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.LocalTransactionService;
import dev.weir.broker.service.transaction.core.TransactionResult;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.concurrent.CompletableFuture;

/// Handles `EndTxn`: commits or aborts a transaction. The response is sent when the decision is
/// durable, and from version 5 on contains the producer id and epoch for the next transaction
/// (KIP-890).
record EndTxnHandler(LocalTransactionService transactions)
        implements KafkaApiHandler<EndTxnRequestData> {

    private static final int FIRST_WITH_NEXT_IDENTITY = 5;

    @Override
    public void handle(EndTxnRequestData request, KafkaCall call) {
        var identity = new ProducerIdentity(request.producerId(), request.producerEpoch());
        boolean acceptsNewEpoch = call.version() >= FIRST_WITH_NEXT_IDENTITY;
        var id = request.transactionalId();
        var ended =
                transactions.end(
                        id,
                        identity,
                        request.committed(),
                        acceptsNewEpoch,
                        LegacyConnections.of(call),
                        call.caller());
        if (acceptsNewEpoch && !request.committed()) {
            // These clients never initialize again, so this is their only way past an expired id.
            ended =
                    ended.exceptionallyCompose(
                            failure ->
                                    TransactionErrorMapper.isUnknownId(failure)
                                            ? transactions
                                                    .initExpired(
                                                            id,
                                                            identity,
                                                            call.clientId(),
                                                            call.caller())
                                                    .thenApply(
                                                            next ->
                                                                    new TransactionResult.Ended(
                                                                            false, next))
                                            : CompletableFuture.failedFuture(failure));
        }
        var _ =
                ended.thenApply(result -> response(request, identity, result, call.version()))
                        .exceptionally(
                                failure ->
                                        response(
                                                TransactionErrorMapper.ofEnd(
                                                        failure,
                                                        request.committed(),
                                                        call.version())))
                        .thenAccept(call::respond);
    }

    private static EndTxnResponseData response(
            EndTxnRequestData request,
            ProducerIdentity identity,
            TransactionResult.Ended result,
            short version) {
        if (result.isCommitted() != request.committed()) {
            return response(
                    result.isCommitted()
                            ? Errors.INVALID_TXN_STATE
                            : TransactionErrorMapper.aborted(version));
        }
        var response = response(Errors.NONE);
        // A client that is given an identity restarts its sequence numbers. With an unchanged
        // epoch, its next batches would be dropped as duplicates.
        return version < FIRST_WITH_NEXT_IDENTITY || result.next().equals(identity)
                ? response
                : response.setProducerId(result.next().producerId())
                        .setProducerEpoch(result.next().epoch());
    }

    private static EndTxnResponseData response(Errors error) {
        return new EndTxnResponseData().setErrorCode(error.code());
    }
}
