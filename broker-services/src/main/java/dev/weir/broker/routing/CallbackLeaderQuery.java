// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.replica.Partition;

import java.util.function.Consumer;

/// The base class of read-only requests to a partition's leader that report their result through
/// callbacks. Such a request can run directly on this node's replica, or through a
/// [RetryingLeaderCall], which forwards it to the leader's node and retries it.
///
/// @param <A> the response type
public abstract class CallbackLeaderQuery<A> implements RetryingLeaderCall.Query<A> {

    private final Consumer<A> responseHandler;
    private final Consumer<ApiError> rejectionHandler;

    /// Creates the query.
    ///
    /// @param responseHandler called once on success
    /// @param rejectionHandler called once on failure
    public CallbackLeaderQuery(Consumer<A> responseHandler, Consumer<ApiError> rejectionHandler) {
        this.responseHandler = responseHandler;
        this.rejectionHandler = rejectionHandler;
    }

    /// Executes the request on a local replica.
    ///
    /// @param onError called instead of the handlers if the replica rejects the request
    public abstract void execute(Partition replica, Consumer<ApiError> onError);

    /// Called when the client cancels the request. Does nothing by default.
    public void cancel() {}

    @Override
    public final void executeLocal(Partition replica, RetryingLeaderCall<A> call) {
        execute(
                replica,
                error -> {
                    if (error.reason() == ErrorReason.NODE_STOPPING) {
                        onRejected(error);
                    } else {
                        call.onLocalRejection(error);
                    }
                });
    }

    @Override
    public final void onResponse(A response) {
        responseHandler.accept(response);
    }

    @Override
    public final void onRejected(ApiError error) {
        rejectionHandler.accept(error);
    }
}
