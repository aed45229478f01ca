// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.broker.foundation.metadata.MetadataReplica;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import io.grpc.Channel;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;
import java.util.function.IntFunction;

/// Gives a node continuous access to the cluster metadata while it changes between voter and
/// observer. A voter reads its own Raft log, and an observer receives updates from a voter. This
/// class switches between those two kinds of [MetadataReplica] without interrupting subscriptions,
/// watches, commands in flight or the heartbeat session.
///
/// Thread-safe. Images are published on the current replica's thread, or on the thread that
/// performs a switch.
public final class SwitchableMetadataSource implements MetadataSource, AutoCloseable {
    private final ImagePublisher publisher = new ImagePublisher();
    private final RemoteControllerGateway gateway;
    private final IntFunction<QuorumRoleAdmin> roleAdmins;

    /// Serializes publishing. Acquired after the lock of a replica's own publisher.
    private final Object publishLock = new Object();

    private volatile @Nullable MetadataReplica replica;
    private @Nullable ImageSubscription subscription;

    /// Creates the source. Call [#switchTo] before it is used.
    ///
    /// @param commandChannels see [ControllerLocator]
    /// @param heartbeatChannels see [ControllerLocator]
    public SwitchableMetadataSource(
            int nodeId,
            IntFunction<@Nullable Channel> commandChannels,
            IntFunction<@Nullable Channel> heartbeatChannels,
            IntFunction<QuorumRoleAdmin> roleAdmins) {
        this.roleAdmins = roleAdmins;
        gateway =
                new RemoteControllerGateway(
                        new ControllerLocator(
                                nodeId,
                                () -> replica().localController(),
                                () -> replica().leader(),
                                () -> replica().voters(),
                                commandChannels,
                                heartbeatChannels,
                                publisher::imageAtLeast));
        var _ = publisher.subscribe(new ControllerChangeListener(gateway::onPossibleLeaderChange));
    }

    /// Reads from `next` from now on. If it is behind, the image stays as it is until `next` has
    /// passed it.
    public synchronized void switchTo(MetadataReplica next) {
        var previous = subscription;
        subscription = next.subscribe(new Forwarder());
        replica = next;
        if (previous != null) {
            previous.close();
        }
        gateway.onPossibleLeaderChange();
    }

    /// Makes the heartbeat session check its target immediately. Does not block.
    public void onPossibleLeaderChange() {
        gateway.onPossibleLeaderChange();
    }

    /// Returns the address and reason of the latest refusal to send metadata to this node, such as
    /// a wrong cluster id. Empty on a voter.
    public Optional<String> feedRefusal() {
        return replica instanceof ObserverMetadataReplica observer
                ? observer.refusal()
                : Optional.empty();
    }

    /// Returns why this node refuses the metadata that it has found (ADR 0045). Empty on a voter.
    public Optional<String> timelineMismatch() {
        return replica instanceof ObserverMetadataReplica observer
                ? observer.mismatch()
                : Optional.empty();
    }

    private MetadataReplica replica() {
        return Objects.requireNonNull(replica, "the metadata source has no replica yet");
    }

    @Override
    public ClusterImage image() {
        return publisher.image();
    }

    @Override
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        return publisher.imageAtLeast(offset);
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return publisher.subscribe(listener);
    }

    @Override
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        return publisher.watch(fromOffset, signal);
    }

    @Override
    public CompletionStage<ImageLookupResult> imageAt(long offset) {
        return replica().imageAt(offset);
    }

    @Override
    public <T> CompletionStage<Optional<T>> readHistory(Function<MetadataHistory, T> query) {
        return replica().readHistory(query);
    }

    @Override
    public QuorumStatus status() {
        return replica().status();
    }

    @Override
    public List<QuorumStatus.Progress> voterProgress() {
        return replica().voterProgress();
    }

    @Override
    public ControllerGateway gateway() {
        return gateway;
    }

    @Override
    public QuorumRoleAdmin roleAdmin(int nodeId) {
        return roleAdmins.apply(nodeId);
    }

    /// Stops sending commands and heartbeats, and ends all watches. Does not close the replica.
    @Override
    public synchronized void close() {
        gateway.close();
        if (subscription != null) {
            subscription.close();
        }
        publisher.close();
    }

    /// Publishes those images of one replica that are newer than the node's.
    private final class Forwarder implements ImageListener {
        /// The offset of the replica's previous image, to which its next delta applies.
        private long previousOffset;

        @Override
        public void onSnapshot(ClusterImage image) {
            synchronized (publishLock) {
                if (image.offset() > publisher.image().offset()) {
                    publisher.publish(image);
                }
                previousOffset = image.offset();
            }
        }

        @Override
        public void onDelta(ClusterImage image, ImageDelta delta) {
            synchronized (publishLock) {
                if (previousOffset == publisher.image().offset()) {
                    publisher.publish(image, delta);
                    previousOffset = image.offset();
                } else {
                    onSnapshot(image);
                }
            }
        }
    }
}
