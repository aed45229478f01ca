// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.routing;

import dev.weir.broker.error.ApiError;
import dev.weir.broker.error.ErrorReason;
import dev.weir.replica.Partition;

import java.util.function.Consumer;

/// A question that a replica of this node can answer itself.
///
/// @param <A> the answer
public abstract class LocalReplicaQuery<A> implements LeaderCall.Query<A> {

    private final Consumer<A> responseHandler;
    private final Consumer<ApiError> rejectionHandler;

    /// @param responseHandler told the answer, once
    /// @param rejectionHandler told why there is none, instead
    public LocalReplicaQuery(Consumer<A> responseHandler, Consumer<ApiError> rejectionHandler) {
        this.responseHandler = responseHandler;
        this.rejectionHandler = rejectionHandler;
    }

    /// Asks a replica here.
    ///
    /// @param onError told instead of the caller when there is no answer
    public abstract void execute(Partition replica, Consumer<ApiError> onError);

    /// The caller went away.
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
