// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.replica.Partition;

import java.util.function.Consumer;

/// The base class of requests for a partition's leader that report their outcome through callbacks.
/// A subclass can be executed directly on a local replica, or by a [LeaderCall], which adds
/// forwarding and retries.
///
/// @param <A> the response type
public abstract class LocalReplicaQuery<A> implements LeaderCall.Query<A> {

    private final Consumer<A> responseHandler;
    private final Consumer<ApiError> rejectionHandler;

    /// Creates the query.
    ///
    /// @param responseHandler called once on success
    /// @param rejectionHandler called once on failure
    public LocalReplicaQuery(Consumer<A> responseHandler, Consumer<ApiError> rejectionHandler) {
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
    public final void executeLocal(Partition replica, LeaderCall<A> call) {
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
