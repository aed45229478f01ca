// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.group;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.group.core.GroupEffect;
import dev.weir.broker.group.core.GroupEvent;

import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.LongFunction;

/// Sends a request to the group coordinator on this node and returns the response as a future. It
/// neither forwards nor retries, so it suits clients that find the coordinator themselves.
///
/// @param router provides the coordinator and the latest metadata image
record LocalCoordinatorClient(GroupRouter router) {

    /// @param event creates the event from the call id
    /// @param resultMapper converts the response; called on the coordinator thread
    /// @return fails with an [ApiException]: the coordinator's rejection, or `NOT_COORDINATOR`
    <A> CompletableFuture<A> call(
            String group, LongFunction<GroupEvent> event, Function<GroupEffect, A> resultMapper) {
        long callId = router.coordinator().nextCallId();
        return call(group, callId, event.apply(callId), resultMapper);
    }

    <A> CompletableFuture<A> call(
            String group, long callId, GroupEvent event, Function<GroupEffect, A> resultMapper) {
        var result = new CompletableFuture<A>();
        router.coordinator()
                .submit(
                        group,
                        callId,
                        event,
                        new CoordinatorResponseListener() {

                            @Override
                            public void onEffect(GroupEffect effect) {
                                if (effect instanceof GroupEffect.StatusResponse(_, var rejection)
                                        && rejection.isPresent()) {
                                    result.completeExceptionally(
                                            new ApiException(
                                                    GroupApiErrors.of(rejection.get(), group)));
                                } else {
                                    result.complete(resultMapper.apply(effect));
                                }
                            }

                            @Override
                            public void onNotCoordinator() {
                                result.completeExceptionally(
                                        new ApiException(
                                                GroupApiErrors.notCoordinator(
                                                        group, router.metadata().image())));
                            }
                        });
        return result;
    }
}
