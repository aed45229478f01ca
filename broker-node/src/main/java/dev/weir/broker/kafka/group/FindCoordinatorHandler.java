// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.group;

import dev.weir.broker.kafka.KafkaApiHandler;
import dev.weir.broker.kafka.KafkaCall;
import dev.weir.broker.kafka.KafkaClusterView;
import dev.weir.broker.kafka.transaction.TransactionErrorMapper;
import dev.weir.broker.service.group.GroupService;
import dev.weir.broker.service.transaction.TransactionService;

import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.concurrent.CompletableFuture;

/// Handles `FindCoordinator`: returns the broker that coordinates a group or a transactional id.
record FindCoordinatorHandler(
        GroupService groups, TransactionService transactions, KafkaClusterView node)
        implements KafkaApiHandler<FindCoordinatorRequestData> {

    private static final int FIRST_WITH_BATCHING = 4;
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;

    @Override
    public void handle(FindCoordinatorRequestData request, KafkaCall call) {
        boolean isSingle = call.version() < FIRST_WITH_BATCHING;
        var keys = isSingle ? List.of(request.key()) : request.coordinatorKeys();
        MultiGroupRequests.respond(
                call,
                keys,
                key -> find(key, request.keyType(), call),
                this::errorResult,
                isSingle
                        ? found -> singleResponse(found.getFirst())
                        : new FindCoordinatorResponseData()::setCoordinators);
    }

    private CompletableFuture<Coordinator> find(String key, byte type, KafkaCall call) {
        return switch (type) {
            case GROUP ->
                    groups.findCoordinator(key, call.caller())
                            .thenApply(nodeId -> coordinator(key, nodeId));
            case TRANSACTION ->
                    transactions
                            .findCoordinator(key, call.caller())
                            .thenApply(nodeId -> coordinator(key, nodeId))
                            .exceptionally(
                                    failure ->
                                            errorResult(
                                                    key,
                                                    TransactionErrorMapper.ofFindCoordinator(
                                                            failure)));
            default -> CompletableFuture.completedFuture(errorResult(key, Errors.INVALID_REQUEST));
        };
    }

    private Coordinator coordinator(String key, int nodeId) {
        int advertisedId = node.advertisedId(nodeId);
        return node.brokers().stream()
                .filter(broker -> broker.id() == advertisedId)
                .findFirst()
                .map(
                        broker ->
                                new Coordinator()
                                        .setKey(key)
                                        .setNodeId(advertisedId)
                                        .setHost(broker.endpoint().host())
                                        .setPort(broker.endpoint().port()))
                .orElseGet(() -> errorResult(key, Errors.COORDINATOR_NOT_AVAILABLE));
    }

    private Coordinator errorResult(String key, Errors cause) {
        // NOT_COORDINATOR asks the client to look up the coordinator, which it is already doing.
        var error = cause == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_NOT_AVAILABLE : cause;
        return new Coordinator()
                .setKey(key)
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private static FindCoordinatorResponseData singleResponse(Coordinator found) {
        return new FindCoordinatorResponseData()
                .setErrorCode(found.errorCode())
                .setErrorMessage(Errors.forCode(found.errorCode()).message())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }
}
