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

/// A question that a room answers itself where its node leads, and that goes to another node
/// otherwise.
///
/// @param local asks this node's replica and completes the answer; given who hears instead that it
///   cannot be had here
/// @param remote asks another node
/// @param result fails with an [ApiException] when nobody answers
public record LeaderQuery<A>(
        BiConsumer<Partition, Consumer<ApiError>> local,
        RemoteQuery<A> remote,
        CompletableFuture<A> result)
        implements LeaderCall.Query<A> {

    @Override
    public void executeLocal(Partition replica, LeaderCall<A> call) {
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
