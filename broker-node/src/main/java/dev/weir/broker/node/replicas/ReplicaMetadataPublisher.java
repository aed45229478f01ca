// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.metadata.DirectoryOriginCheck;
import dev.weir.broker.foundation.metadata.LatestImageDispatcher;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.watch.ImageSubscription;

import org.jspecify.annotations.Nullable;

import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Applies metadata images to this node's replicas, on a dedicated thread. Images are ignored until
/// the broker has registered and [#start] has been called.
///
/// [#start] must be called once, from any thread.
public final class ReplicaMetadataPublisher implements AutoCloseable {

    private final MetadataSource metadata;
    private final LongFunction<ReplicaAssignmentApplier> assignerFactory;
    private final HaltCallback halt;
    private final LatestImageDispatcher feed;
    private final ImageSubscription subscription;
    private volatile @Nullable ReplicaAssignmentApplier assigner;

    /// Subscribes to the metadata.
    ///
    /// @param assignerFactory creates the applier, given the lowest metadata offset to apply
    public ReplicaMetadataPublisher(
            MetadataSource metadata,
            LongFunction<ReplicaAssignmentApplier> assignerFactory,
            HaltCallback halt) {
        this.metadata = metadata;
        this.assignerFactory = assignerFactory;
        this.halt = halt;
        this.feed =
                new LatestImageDispatcher(
                        (image, scope) -> {
                            var current = assigner;
                            if (current != null) {
                                current.apply(image, scope);
                            }
                        },
                        halt::halt);
        feed.start();
        subscription = metadata.subscribe(feed);
    }

    /// Starts applying images whose offset is at least `fromOffset`, unless `origins` or
    /// `retention` refuses the first of them.
    ///
    /// @param onRefused receives the reason; must not block
    public void start(
            long fromOffset,
            DirectoryOriginCheck origins,
            FileRetentionCheck retention,
            Consumer<String> onRefused) {
        var _ =
                metadata.imageAtLeast(fromOffset)
                        .thenCompose(
                                image -> {
                                    var refusal = origins.refusal(image);
                                    return refusal.isPresent()
                                            ? CompletableFuture.completedStage(refusal)
                                            : retention.refusal(image);
                                })
                        .thenAccept(
                                refusal ->
                                        refusal.ifPresentOrElse(
                                                onRefused, () -> beginApplying(fromOffset)))
                        .whenComplete((_, failure) -> haltUnlessClosed(failure));
    }

    private void haltUnlessClosed(@Nullable Throwable failure) {
        var cause = failure == null ? null : Failures.unwrap(failure);
        if (cause != null && !(cause instanceof CancellationException)) {
            halt.halt("cannot start the replicas: " + cause, cause);
        }
    }

    private void beginApplying(long fromOffset) {
        // A queued image may predate a retention that the node has just raised.
        assigner = assignerFactory.apply(Math.max(fromOffset, metadata.image().offset()));
        feed.onSnapshot(metadata.image());
    }

    @Override
    public void close() {
        subscription.close();
        feed.close();
    }
}
