// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.transaction;

import dev.weir.broker.kafka.AsyncResultCollector;
import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.service.transaction.TransactionService;
import dev.weir.replica.core.transaction.ProducerIdentity;

import org.apache.kafka.common.message.WriteTxnMarkersRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData.WritableTxnMarker;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerPartitionResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerResult;
import org.apache.kafka.common.message.WriteTxnMarkersResponseData.WritableTxnMarkerTopicResult;
import org.apache.kafka.common.protocol.Errors;

import java.util.concurrent.CompletableFuture;

/// Handles `WriteTxnMarkers`, which `kafka-transactions.sh abort` sends to a partition's leader.
///
/// Kafka writes a marker to that partition alone. Weir asks the coordinator to abort the whole
/// transaction, so the request cannot break the transaction's atomicity. A request to write a
/// commit marker is always rejected.
record WriteTxnMarkersHandler(TransactionService transactions)
        implements KafkaApiHandler<WriteTxnMarkersRequestData> {

    @Override
    public void handle(WriteTxnMarkersRequestData request, KafkaCall call) {
        var _ =
                AsyncResultCollector.<WritableTxnMarker, WritableTxnMarkerResult>collectInBatches(
                                call,
                                request.markers(),
                                marker ->
                                        abort(marker, call).thenApply(code -> result(marker, code)))
                        .thenApply(new WriteTxnMarkersResponseData()::setMarkers)
                        .thenAccept(call::respond);
    }

    private CompletableFuture<Errors> abort(WritableTxnMarker marker, KafkaCall call) {
        if (marker.transactionResult()) {
            return CompletableFuture.completedFuture(Errors.INVALID_REQUEST);
        }
        return transactions
                .abortProducer(
                        new ProducerIdentity(marker.producerId(), marker.producerEpoch()),
                        call.caller())
                .thenApply(isAborted -> isAborted ? Errors.NONE : Errors.INVALID_PRODUCER_EPOCH)
                .exceptionally(WriteTxnMarkersHandler::code);
    }

    private static Errors code(Throwable failure) {
        var code = TransactionErrorMapper.ofAdmin(failure);
        return switch (code) {
            case TRANSACTIONAL_ID_NOT_FOUND -> Errors.UNKNOWN_PRODUCER_ID;
            // The admin client retries this API only after the errors of a partition leader.
            case NOT_COORDINATOR, COORDINATOR_NOT_AVAILABLE, COORDINATOR_LOAD_IN_PROGRESS ->
                    Errors.BROKER_NOT_AVAILABLE;
            default -> code;
        };
    }

    private static WritableTxnMarkerResult result(WritableTxnMarker marker, Errors code) {
        var result = new WritableTxnMarkerResult().setProducerId(marker.producerId());
        for (var topic : marker.topics()) {
            var topicResult = new WritableTxnMarkerTopicResult().setName(topic.name());
            result.topics().add(topicResult);
            for (int partition : topic.partitionIndexes()) {
                topicResult
                        .partitions()
                        .add(
                                new WritableTxnMarkerPartitionResult()
                                        .setPartitionIndex(partition)
                                        .setErrorCode(code.code()));
            }
        }
        return result;
    }
}
