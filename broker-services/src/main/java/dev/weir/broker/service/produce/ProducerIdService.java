// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.produce;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ControllerErrors;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator;
import dev.weir.broker.foundation.metadata.ProducerIdAllocator.Result;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.metadata.image.ClusterImage;

import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;

/// Gives ids and epochs to idempotent producers. As in Kafka (KIP-679), the caller needs `WRITE` on
/// at least one topic, or `IDEMPOTENT_WRITE` on the cluster.
///
/// Results fail with an [ApiException]: `ACL_DENIED`, `PRODUCER_FENCED`, or a retriable error.
/// Thread-safe; never blocks.
public final class ProducerIdService {

    private final ProducerIdAllocator ids;
    private final Supplier<ClusterImage> image;
    private final AccessControl access;

    public ProducerIdService(
            ProducerIdAllocator ids, Supplier<ClusterImage> image, AccessControl access) {
        this.ids = ids;
        this.image = image;
        this.access = access;
    }

    /// Allocates a new producer id with epoch 0.
    public CompletableFuture<Result.Allocated> allocate(RequestContext caller) {
        var owner = new ProducerOwner(caller.owner());
        return execute(caller, callback -> ids.allocate(owner, callback));
    }

    /// Bumps a producer's epoch; see [ProducerIdAllocator#nextEpoch].
    public CompletableFuture<Result.Allocated> nextEpoch(
            RequestContext caller, long producerId, int lastEpoch) {
        var owner = new ProducerOwner(caller.owner());
        return execute(caller, callback -> ids.nextEpoch(owner, producerId, lastEpoch, callback));
    }

    private CompletableFuture<Result.Allocated> execute(
            RequestContext caller, Consumer<Consumer<Result>> request) {
        try {
            access.requireAnyWrite(caller, image.get());
        } catch (ApiException denied) {
            return CompletableFuture.failedFuture(denied);
        }
        var result = new CompletableFuture<Result>();
        request.accept(result::complete);
        return result.thenApply(ProducerIdService::requireAllocated);
    }

    private static Result.Allocated requireAllocated(Result result) {
        return switch (result) {
            case Result.Allocated allocated -> allocated;
            case Result.Fenced(var last) ->
                    throw new ApiException(
                            ApiError.of(
                                            ErrorReason.PRODUCER_FENCED,
                                            "the producer is fenced: another instance has epoch "
                                                    + last)
                                    .with("epoch", last));
            case Result.Failed(var outcome) ->
                    throw new ApiException(ControllerErrors.ofIdempotent(outcome));
            case Result.Busy() ->
                    throw new ApiException(
                            ApiError.of(
                                    ErrorReason.NODE_OVERLOADED,
                                    "too many requests are waiting for producer ids; retry"));
        };
    }
}
