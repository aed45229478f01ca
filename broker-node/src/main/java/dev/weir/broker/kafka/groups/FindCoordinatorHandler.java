// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka.groups;

import dev.weir.broker.group.Memberships;
import dev.weir.broker.kafka.Call;
import dev.weir.broker.kafka.Handler;
import dev.weir.broker.kafka.NodeView;

import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;
import org.apache.kafka.common.protocol.Errors;

import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Says which node coordinates a group.
public final class FindCoordinatorHandler implements Handler<FindCoordinatorRequestData> {

    private static final int FIRST_WITH_SEVERAL = 4;
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;

    private final Memberships groups;
    private final NodeView node;

    public FindCoordinatorHandler(Memberships groups, NodeView node) {
        this.groups = groups;
        this.node = node;
    }

    @Override
    public void handle(FindCoordinatorRequestData request, Call call) {
        boolean isOne = call.version() < FIRST_WITH_SEVERAL;
        var keys = isOne ? List.of(request.key()) : request.coordinatorKeys();
        var _ =
                Several.ask(call, keys, key -> find(key, request.keyType(), call), this::refused)
                        .thenAccept(
                                found ->
                                        call.answer(isOne ? single(found.getFirst()) : all(found)));
    }

    private CompletionStage<Coordinator> find(String key, byte type, Call call) {
        if (type != GROUP) {
            // There are no transactions yet; this code ends a transactional producer at once.
            return CompletableFuture.completedStage(
                    refused(
                            key,
                            type == TRANSACTION
                                    ? Errors.TRANSACTIONAL_ID_AUTHORIZATION_FAILED
                                    : Errors.INVALID_REQUEST));
        }
        return groups.coordinator(key, call.caller()).thenApply(nodeId -> found(key, nodeId));
    }

    private Coordinator found(String key, int nodeId) {
        int shown = node.shown(nodeId);
        return node.brokers().stream()
                .filter(broker -> broker.id() == shown)
                .findFirst()
                .map(
                        broker ->
                                new Coordinator()
                                        .setKey(key)
                                        .setNodeId(shown)
                                        .setHost(broker.endpoint().host())
                                        .setPort(broker.endpoint().port()))
                .orElseGet(() -> refused(key, Errors.COORDINATOR_NOT_AVAILABLE));
    }

    private Coordinator refused(String key, Errors why) {
        // To look for the coordinator anew is what the client does already.
        var error = why == Errors.NOT_COORDINATOR ? Errors.COORDINATOR_NOT_AVAILABLE : why;
        return new Coordinator()
                .setKey(key)
                .setNodeId(-1)
                .setPort(-1)
                .setErrorCode(error.code())
                .setErrorMessage(error.message());
    }

    private static FindCoordinatorResponseData all(List<Coordinator> found) {
        return new FindCoordinatorResponseData().setCoordinators(found);
    }

    private static FindCoordinatorResponseData single(Coordinator found) {
        return new FindCoordinatorResponseData()
                .setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }
}
