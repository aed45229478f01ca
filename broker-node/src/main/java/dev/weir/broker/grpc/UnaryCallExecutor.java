// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.net.ApiErrorMapper;
import dev.weir.broker.foundation.security.RequestContext;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/// Runs the handlers of unary gRPC calls on a bounded thread pool and sends their results or errors
/// to the client.
///
/// @param api the service's name in metrics
public record UnaryCallExecutor(String api, Executor pool, RequestResources resources) {

    /// Runs `handler` on the pool, in the call's gRPC context, and responds with its result.
    /// Rejects the call with `NODE_OVERLOADED` if the pool's queue is full.
    public <T> void execute(
            StreamObserver<T> responseObserver,
            Function<RequestContext, CompletionStage<T>> handler) {
        var caller = CallerInterceptor.caller();
        ((ServerCallStreamObserver<T>) responseObserver).setOnCancelHandler(() -> {});
        Runnable work = () -> invoke(responseObserver, caller, handler);
        try {
            pool.execute(Context.current().wrap(() -> resources.quotas().runTimed(caller, work)));
        } catch (RejectedExecutionException full) {
            fail(responseObserver, caller, full);
        }
    }

    /// Like [#execute(StreamObserver, Function)], with a separate step that encodes the result.
    public <A, T> void execute(
            StreamObserver<T> responseObserver,
            Function<RequestContext, CompletionStage<A>> handler,
            Function<A, T> encoder) {
        execute(responseObserver, caller -> handler.apply(caller).thenApply(encoder));
    }

    private <T> void invoke(
            StreamObserver<T> responseObserver,
            RequestContext caller,
            Function<RequestContext, CompletionStage<T>> handler) {
        CompletionStage<T> stage;
        try {
            stage = handler.apply(caller);
        } catch (RuntimeException | Error e) {
            fail(responseObserver, caller, e);
            return;
        }
        stage.whenComplete(
                (response, failure) -> {
                    if (failure == null) {
                        responseObserver.onNext(response);
                        responseObserver.onCompleted();
                    } else {
                        fail(responseObserver, caller, failure);
                    }
                });
    }

    /// Ends a call with the error for `failure`; see [Failures#toError].
    public void fail(StreamObserver<?> responseObserver, RequestContext caller, Throwable failure) {
        var error = Failures.toError("the " + api + " call", failure);
        resources.meters(caller).rejected(api, error.reason().name());
        responseObserver.onError(ApiErrorMapper.toException(error));
    }
}
