// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ApiException;
import dev.weir.broker.error.ErrorReason;
import dev.weir.broker.error.InternalErrors;
import dev.weir.broker.metrics.RequestMeters;
import dev.weir.broker.net.ApiErrorMapper;
import dev.weir.broker.security.RequestContext;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;

import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Function;

/// Runs the handlers of unary gRPC calls on a bounded thread pool and sends their results or errors
/// to the client.
///
/// @param api the service's name in metrics
public record UnaryCallExecutor(String api, Executor pool, RequestMeters meters) {

    /// Runs `handler` on the pool, in the call's gRPC context, and responds with its result.
    /// Rejects the call with `NODE_OVERLOADED` if the pool's queue is full.
    public <T> void execute(
            StreamObserver<T> responseObserver,
            Function<RequestContext, CompletionStage<T>> handler) {
        var caller = CallerInterceptor.caller();
        ((ServerCallStreamObserver<T>) responseObserver).setOnCancelHandler(() -> {});
        try {
            pool.execute(Context.current().wrap(() -> invoke(responseObserver, caller, handler)));
        } catch (RejectedExecutionException full) {
            reject(responseObserver, overloaded());
        }
    }

    private static ApiError overloaded() {
        return ApiError.of(ErrorReason.NODE_OVERLOADED, "too many concurrent requests; retry");
    }

    public void reject(StreamObserver<?> responseObserver, ApiError error) {
        meters.rejected(api, error.reason().name());
        responseObserver.onError(ApiErrorMapper.toException(error));
    }

    private <T> void invoke(
            StreamObserver<T> responseObserver,
            RequestContext caller,
            Function<RequestContext, CompletionStage<T>> handler) {
        CompletionStage<T> stage;
        try {
            stage = handler.apply(caller);
        } catch (RuntimeException | Error e) {
            fail(responseObserver, e);
            return;
        }
        stage.whenComplete(
                (response, failure) -> {
                    if (failure == null) {
                        responseObserver.onNext(response);
                        responseObserver.onCompleted();
                    } else {
                        fail(responseObserver, failure);
                    }
                });
    }

    /// Returns the cause of `failure` without its `CompletionException` wrappers.
    public static Throwable unwrap(Throwable failure) {
        Throwable cause = failure;
        while (cause instanceof CompletionException && cause.getCause() != null) {
            cause = cause.getCause();
        }
        return cause;
    }

    private void fail(StreamObserver<?> responseObserver, Throwable failure) {
        var cause = unwrap(failure);
        if (cause instanceof ApiException rejection) {
            reject(responseObserver, rejection.error());
        } else if (cause instanceof RejectedExecutionException) {
            reject(responseObserver, overloaded());
        } else {
            reject(responseObserver, InternalErrors.logAndConvert("the " + api + " call", cause));
        }
    }
}
