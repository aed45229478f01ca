// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.replica.Partition;

import io.grpc.Channel;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;
import java.util.function.BiConsumer;
import java.util.function.Consumer;

/// A read-only request to a partition's leader, whose response completes a future. It consists of
/// two functions: one runs if this node is the leader, and the other sends the request to another
/// node. [RetryingLeaderCall] executes it.
///
/// @param local executes the request on the local replica and completes `result`, or passes an
///   error to its second argument
/// @param remote sends the request to another node
/// @param result fails with an [ApiException] if the request is rejected or no leader responds
public record LeaderQuery<A>(
        BiConsumer<Partition, Consumer<ApiError>> local,
        RemoteQuery<A> remote,
        CompletableFuture<A> result)
        implements RetryingLeaderCall.Query<A> {

    @Override
    public void executeLocal(Partition replica, RetryingLeaderCall<A> call) {
        local.accept(replica, call::onLocalRejection);
    }

    @Override
    public void executeRemote(Channel leader, StreamObserver<A> observer) {
        remote.send(leader, observer);
    }

    @Override
    public void onResponse(A response) {
        result.complete(response);
    }

    @Override
    public void onRejected(ApiError error) {
        result.completeExceptionally(new ApiException(error));
    }
}
