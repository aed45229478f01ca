// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.produce.ProducerIdService;

import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Handles `InitProducerId` without a transactional id: allocates a producer id for an idempotent
/// producer.
public final class InitProducerIdHandler implements KafkaApiHandler<InitProducerIdRequestData> {

    private final ProducerIdService ids;

    public InitProducerIdHandler(ProducerIdService ids) {
        this.ids = ids;
    }

    @Override
    public void handle(InitProducerIdRequestData request, KafkaCall call) {
        if ((request.producerId() == -1) != (request.producerEpoch() == -1)) {
            call.respond(errorResponse(Errors.INVALID_REQUEST));
            return;
        }
        // As in Kafka, the id and epoch in the request only matter with a transactional id. Some
        // clients send 0 for both, which may be the identity of another producer.
        var _ =
                ids.allocate(call.caller())
                        .thenApply(
                                id ->
                                        new InitProducerIdResponseData()
                                                .setProducerId(id.producerId())
                                                .setProducerEpoch((short) id.epoch()))
                        .exceptionally(failure -> errorResponse(toError(failure)))
                        .thenAccept(call::respond);
    }

    /// Clients retry after `COORDINATOR_LOAD_IN_PROGRESS`.
    private static Errors toError(Throwable failure) {
        return Failures.toError("InitProducerId", failure).reason() == ErrorReason.ACL_DENIED
                ? Errors.CLUSTER_AUTHORIZATION_FAILED
                : Errors.COORDINATOR_LOAD_IN_PROGRESS;
    }

    private static InitProducerIdResponseData errorResponse(Errors error) {
        return new InitProducerIdResponseData()
                .setErrorCode(error.code())
                .setProducerId(-1)
                .setProducerEpoch((short) -1);
    }
}
