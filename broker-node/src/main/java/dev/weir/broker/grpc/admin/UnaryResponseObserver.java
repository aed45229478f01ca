// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc.admin;

import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletableFuture;

/// Completes a future with the response or the failure of a unary call. Thread-safe.
record UnaryResponseObserver<R>(CompletableFuture<R> future) implements StreamObserver<R> {

    @Override
    public void onNext(R response) {
        future.complete(response);
    }

    @Override
    public void onError(Throwable cause) {
        future.completeExceptionally(cause);
    }

    @Override
    public void onCompleted() {
        // The response has completed the future.
    }
}
