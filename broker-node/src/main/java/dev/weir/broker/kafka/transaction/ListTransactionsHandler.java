// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.broker.service.transaction.model.TransactionDetails;
import dev.weir.broker.service.transaction.model.TransactionFilter;
import dev.weir.broker.service.transaction.model.TransactionListMemory;
import dev.weir.regex.BoundedRegex;
import dev.weir.regex.PatternCompileResult;

import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.message.ListTransactionsResponseData.TransactionState;
import org.apache.kafka.common.protocol.Errors;
import org.jspecify.annotations.Nullable;

import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;

/// Handles `ListTransactions` (KIP-664). Clients normally ask every broker, so a node lists only
/// the transactional ids that it coordinates. A node in gateway mode is a proxy for the whole
/// cluster and the only broker that its clients see, so it lists the ids of all coordinators.
///
/// The collected ids count against the memory for responses before the filters for state, producer
/// id and pattern apply. These filters therefore do not help if the list is too large.
record ListTransactionsHandler(TransactionService transactions, boolean isGateway)
        implements KafkaApiHandler<ListTransactionsRequestData> {

    /// Bounds the product of a pattern's size and the length of all ids, and so the time to match.
    private static final long MAX_MATCH_STEPS = 1_000_000_000;

    @Override
    public void handle(ListTransactionsRequestData request, KafkaCall call) {
        var expression = request.transactionalIdPattern();
        var compiled =
                expression == null || expression.isEmpty()
                        ? null
                        : BoundedRegex.compile(expression);
        if (compiled instanceof PatternCompileResult.Rejected) {
            call.respond(errorResponse(Errors.INVALID_REGULAR_EXPRESSION));
            return;
        }
        var pattern = compiled instanceof BoundedRegex regex ? regex : null;
        var filter =
                new TransactionFilter(
                        "",
                        Integer.MAX_VALUE,
                        request.durationFilter() < 0
                                ? OptionalLong.empty()
                                : OptionalLong.of(request.durationFilter()));
        var caller = call.caller();
        var memory = new TransactionListMemory(call::tryReserve);
        var listed =
                isGateway
                        ? transactions.list(filter, caller, memory)
                        : transactions.local().list(filter, caller).thenApply(memory::reserve);
        // Off the coordinator thread, which a long list would keep from deciding transactions.
        var _ =
                listed.whenComplete(
                        (all, failure) ->
                                call.runBlocking(
                                        () ->
                                                call.respond(
                                                        failure == null
                                                                ? response(request, pattern, all)
                                                                : errorResponse(code(failure)))));
    }

    /// The admin client repeats the request at the same broker only after this code.
    private static Errors code(Throwable failure) {
        var code = TransactionErrorMapper.ofAdmin(failure);
        return code == Errors.NOT_COORDINATOR || code == Errors.COORDINATOR_NOT_AVAILABLE
                ? Errors.COORDINATOR_LOAD_IN_PROGRESS
                : code;
    }

    private static ListTransactionsResponseData response(
            ListTransactionsRequestData request,
            @Nullable BoundedRegex pattern,
            List<TransactionDetails> all) {
        long length = all.stream().mapToLong(each -> each.transactionalId().length()).sum();
        if (pattern != null && length * pattern.programSize() > MAX_MATCH_STEPS) {
            return errorResponse(Errors.INVALID_REGULAR_EXPRESSION);
        }
        var states = new HashSet<>(request.stateFilters());
        var producerIds = new HashSet<>(request.producerIdFilters());
        var response =
                new ListTransactionsResponseData()
                        .setUnknownStateFilters(
                                request.stateFilters().stream()
                                        .filter(state -> !KafkaTransactionStates.isKnown(state))
                                        .toList());
        for (var each : all) {
            var state = KafkaTransactionStates.nameOf(each.state());
            long producerId = each.identity().producerId();
            if ((states.isEmpty() || states.contains(state))
                    && (producerIds.isEmpty() || producerIds.contains(producerId))
                    && (pattern == null || pattern.matches(each.transactionalId()))) {
                response.transactionStates()
                        .add(
                                new TransactionState()
                                        .setTransactionalId(each.transactionalId())
                                        .setProducerId(producerId)
                                        .setTransactionState(state));
            }
        }
        return response;
    }

    private static ListTransactionsResponseData errorResponse(Errors error) {
        return new ListTransactionsResponseData().setErrorCode(error.code());
    }
}
