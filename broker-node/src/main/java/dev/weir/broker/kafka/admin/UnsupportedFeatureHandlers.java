// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.Set;

/// Handles Kafka admin APIs for features that Weir does not support, such as transactions.
/// Stateless.
///
/// Many tools call these APIs routinely and continue to work if they get a well-formed empty result
/// or error.
final class UnsupportedFeatureHandlers {

    private static final Set<String> TRANSACTION_STATES =
            Set.of(
                    "Empty",
                    "Ongoing",
                    "PrepareCommit",
                    "PrepareAbort",
                    "CompleteCommit",
                    "CompleteAbort",
                    "Dead",
                    "PrepareEpochFence");

    private UnsupportedFeatureHandlers() {}

    static void handleTransactions(ListTransactionsRequestData request, KafkaCall call) {
        var unknown =
                request.stateFilters().stream()
                        .filter(state -> !TRANSACTION_STATES.contains(state))
                        .toList();
        call.respond(new ListTransactionsResponseData().setUnknownStateFilters(unknown));
    }

    static void handleTransactions(DescribeTransactionsRequestData request, KafkaCall call) {
        var response = new DescribeTransactionsResponseData();
        for (var id : request.transactionalIds()) {
            var error = id.isEmpty() ? Errors.INVALID_REQUEST : Errors.TRANSACTIONAL_ID_NOT_FOUND;
            response.transactionStates()
                    .add(new TransactionState().setTransactionalId(id).setErrorCode(error.code()));
        }
        call.respond(response);
    }
}
