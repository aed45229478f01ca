// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.metadata.LatestImageDispatcher;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.metadata.ReplicaAssignmentApplier;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.watch.ImageSubscription;

import org.jspecify.annotations.Nullable;

import java.util.function.LongFunction;

/// The images' way to the replicas: shut until the registration counts.
///
/// **Threading:** [#start] once, by any thread; images arrive on a thread of their own.
final class ReplicaMetadataPublisher implements AutoCloseable {

    private final MetadataSource metadata;
    private final LongFunction<ReplicaAssignmentApplier> assignerFactory;
    private final LatestImageDispatcher feed;
    private final ImageSubscription subscription;
    private volatile @Nullable ReplicaAssignmentApplier assigner;

    /// @param assignerFactory makes the follower, given the offset below which images are not
    ///   followed
    ReplicaMetadataPublisher(
            MetadataSource metadata,
            LongFunction<ReplicaAssignmentApplier> assignerFactory,
            HaltCallback halt) {
        this.metadata = metadata;
        this.assignerFactory = assignerFactory;
        this.feed =
                new LatestImageDispatcher(
                        image -> {
                            var current = assigner;
                            if (current != null) {
                                current.apply(image);
                            }
                        },
                        halt::halt);
        feed.start();
        subscription = metadata.subscribe(feed);
    }

    /// From now on replicas follow images at least this new.
    void start(long fromOffset) {
        assigner = assignerFactory.apply(fromOffset);
        feed.onSnapshot(metadata.image());
    }

    @Override
    public void close() {
        subscription.close();
        feed.close();
    }
}
