// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.admin;

import dev.weir.broker.kafka.KafkaCall;

import org.apache.kafka.common.message.AlterClientQuotasRequestData;
import org.apache.kafka.common.message.AlterClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeClientQuotasRequestData;
import org.apache.kafka.common.message.DescribeClientQuotasResponseData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData;
import org.apache.kafka.common.message.DescribeTransactionsResponseData.TransactionState;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.ListTransactionsResponseData;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.Set;

/// Handles Kafka admin APIs for features that Weir does not support, such as transactions and
/// quotas. Stateless.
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

    static void handleQuotas(DescribeClientQuotasRequestData request, KafkaCall call) {
        call.respond(
                new DescribeClientQuotasResponseData().setErrorMessage(null).setEntries(List.of()));
    }

    static void handleQuotas(AlterClientQuotasRequestData request, KafkaCall call) {
        var response = new AlterClientQuotasResponseData();
        for (var entry : request.entries()) {
            var result =
                    new AlterClientQuotasResponseData.EntryData()
                            .setErrorCode(Errors.INVALID_REQUEST.code())
                            .setErrorMessage("Weir does not support client quotas");
            for (var part : entry.entity()) {
                var entity = new AlterClientQuotasResponseData.EntityData();
                result.entity()
                        .add(
                                entity.setEntityType(part.entityType())
                                        .setEntityName(part.entityName()));
            }
            response.entries().add(result);
        }
        call.respond(response);
    }
}
