// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.records;

import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.metadata.ProducerIds;
import dev.weir.broker.metadata.ProducerIds.Answer;

import org.apache.kafka.common.message.InitProducerIdRequestData;
import org.apache.kafka.common.message.InitProducerIdResponseData;
import org.apache.kafka.common.protocol.Errors;

/// Gives producers the id that their sequences go with.
public final class InitProducerIdHandler implements Handler<InitProducerIdRequestData> {

    private final ProducerIds ids;

    public InitProducerIdHandler(ProducerIds ids) {
        this.ids = ids;
    }

    @Override
    public void handle(InitProducerIdRequestData request, Call call) {
        if ("".equals(request.transactionalId())
                || (request.producerId() == -1) != (request.producerEpoch() == -1)) {
            call.answer(refused(Errors.INVALID_REQUEST));
            return;
        }
        if (request.transactionalId() != null) {
            // No error of this request says that there are no transactions; this one ends the
            // producer at once.
            call.answer(refused(Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED));
            return;
        }
        // As in Kafka, the id and epoch in the request only matter with a transactional id. Some
        // clients send 0 for both, which may be the identity of another producer.
        ids.fresh(answer -> call.answer(answer(answer)));
    }

    private static InitProducerIdResponseData answer(Answer answer) {
        return switch (answer) {
            case Answer.Given(long producerId, int epoch) ->
                    new InitProducerIdResponseData()
                            .setProducerId(producerId)
                            .setProducerEpoch((short) epoch);
            case Answer.Fenced _ -> throw new IllegalStateException("a new producer id is fenced");
            // Clients ask again.
            case Answer.Failed _, Answer.Busy _ -> refused(Errors.COORDINATOR_LOAD_IN_PROGRESS);
        };
    }

    private static InitProducerIdResponseData refused(Errors error) {
        return new InitProducerIdResponseData()
                .setErrorCode(error.code())
                .setProducerId(-1)
                .setProducerEpoch((short) -1);
    }
}
