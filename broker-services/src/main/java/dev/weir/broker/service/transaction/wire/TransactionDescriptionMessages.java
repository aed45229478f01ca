// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.wire;

import dev.weir.api.v1.ListTransactionsResponse;
import dev.weir.api.v1.TransactionDescription;
import dev.weir.api.v1.TransactionState;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.replica.core.transaction.ProducerIdentity;

import java.util.Arrays;
import java.util.List;
import java.util.OptionalLong;

/// Converts [TransactionDetails] to and from the messages of the gRPC API.
public final class TransactionDescriptionMessages {

    private static final String STATE_PREFIX = "TRANSACTION_STATE_";

    private TransactionDescriptionMessages() {}

    public static TransactionDescription toMessage(TransactionDetails details) {
        var message =
                TransactionDescription.newBuilder()
                        .setTransactionalId(details.transactionalId())
                        .setState(TransactionState.valueOf(STATE_PREFIX + details.state().name()))
                        .setCoordinator(details.coordinator())
                        .setTimeoutMs(details.timeoutMs())
                        .setClient(details.client());
        message.getProducerBuilder()
                .setProducerId(details.identity().producerId())
                .setProducerEpoch(details.identity().epoch());
        details.openForMs().ifPresent(message::setOpenForMs);
        for (var participant : details.participants()) {
            message.addParticipantsBuilder()
                    .setTopic(participant.topic())
                    .setPartition(participant.partition())
                    .setUnacknowledged(participant.isUnacknowledged());
        }
        return message.build();
    }

    /// Returns the response that lists `transactions`, without a page token.
    public static ListTransactionsResponse toListMessage(List<TransactionDetails> transactions) {
        var response = ListTransactionsResponse.newBuilder();
        transactions.forEach(each -> response.addTransactions(toMessage(each)));
        return response.build();
    }

    static TransactionDetails fromMessage(TransactionDescription message) {
        var state =
                Arrays.stream(TransactionDetails.State.values())
                        .filter(
                                each ->
                                        message.getState()
                                                .name()
                                                .equals(STATE_PREFIX + each.name()))
                        .findFirst()
                        .orElse(TransactionDetails.State.IDLE);
        var producer = message.getProducer();
        return new TransactionDetails(
                message.getTransactionalId(),
                state,
                new ProducerIdentity(producer.getProducerId(), (short) producer.getProducerEpoch()),
                message.getCoordinator(),
                message.getTimeoutMs(),
                message.getClient(),
                message.hasOpenForMs()
                        ? OptionalLong.of(message.getOpenForMs())
                        : OptionalLong.empty(),
                message.getParticipantsList().stream()
                        .map(
                                each ->
                                        new TransactionDetails.Participant(
                                                each.getTopic(),
                                                each.getPartition(),
                                                each.getUnacknowledged()))
                        .toList());
    }
}
