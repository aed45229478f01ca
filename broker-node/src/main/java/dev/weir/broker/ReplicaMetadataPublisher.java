// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.foundation.metadata.DirectoryOriginCheck;
import dev.weir.broker.foundation.metadata.LatestImageDispatcher;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.watch.ImageSubscription;

import org.jspecify.annotations.Nullable;

import java.util.function.Consumer;
import java.util.function.LongFunction;

/// Applies metadata images to this node's replicas, on a dedicated thread. Images are ignored until
/// the broker has registered and [#start] has been called.
///
/// [#start] must be called once, from any thread.
final class ReplicaMetadataPublisher implements AutoCloseable {

    private final MetadataSource metadata;
    private final LongFunction<ReplicaAssignmentApplier> assignerFactory;
    private final HaltCallback halt;
    private final LatestImageDispatcher feed;
    private final ImageSubscription subscription;
    private volatile @Nullable ReplicaAssignmentApplier assigner;

    /// Subscribes to the metadata.
    ///
    /// @param assignerFactory creates the applier, given the lowest metadata offset to apply
    ReplicaMetadataPublisher(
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

    /// Starts applying images whose offset is at least `fromOffset`, unless `origins` refuses the
    /// first of them.
    ///
    /// @param onRefused receives the reason; must not block
    void start(long fromOffset, DirectoryOriginCheck origins, Consumer<String> onRefused) {
        var _ =
                metadata.imageAtLeast(fromOffset)
                        .thenAccept(
                                image -> {
                                    try {
                                        origins.refusal(image)
                                                .ifPresentOrElse(
                                                        onRefused, () -> beginApplying(fromOffset));
                                    } catch (RuntimeException e) {
                                        halt.halt("cannot start the replicas: " + e, e);
                                    }
                                });
    }

    private void beginApplying(long fromOffset) {
        assigner = assignerFactory.apply(fromOffset);
        feed.onSnapshot(metadata.image());
    }

    @Override
    public void close() {
        subscription.close();
        feed.close();
    }
}
