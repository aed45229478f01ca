// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.replication;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.metrics.ReplicationLinkMeters;
import dev.weir.broker.foundation.net.NodeChannels;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.IdleAwarePeriodicTask;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;

import io.grpc.ServerServiceDefinition;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/// Carries replication messages between this node and the others. It manages the streams that this
/// node opens to leaders and those that followers open to it.
///
/// Streams are always opened by the follower's node and carry messages in both directions. A
/// message that cannot be sent is dropped. This is safe, because the partition is either notified
/// that the link broke or never had the link.
///
/// Thread-safe; never blocks. Call [#close] before closing the channels and the listener.
public final class ReplicationTransport implements ReplicaLinks, AutoCloseable {

    private final LinkContext context;
    private final NodeChannels channels;
    private final ScheduledExecutorService timer;
    private final IncomingLinkManager incoming;
    private final Map<ReplicationStream.Peer, OutgoingLink> outgoing = new ConcurrentHashMap<>();
    private final Map<Integer, UUID> registered = new HashMap<>();
    private final IdleAwarePeriodicTask ticks;

    /// Creates a transport without streams.
    ///
    /// @param inbox receives incoming messages
    /// @param channels opens connections to other nodes
    /// @param timer runs only short tasks, so it may be an event loop
    public ReplicationTransport(
            NodeIdentity self,
            ReplicaInbox inbox,
            NodeChannels channels,
            ScheduledExecutorService timer,
            Resources resources) {
        this.context = new LinkContext(self, inbox, resources);
        this.channels = channels;
        this.timer = timer;
        this.ticks =
                new IdleAwarePeriodicTask(
                        timer,
                        ReplicationStream.TICK_MS,
                        "liveness checks of replication streams",
                        this::hasStreams,
                        this::tick);
        this.incoming = new IncomingLinkManager(context, ticks::wake);
    }

    /// The memory budgets, metrics and metadata that all streams share.
    ///
    /// @param budgets limits the bytes that have been received but not yet written. Each lane has
    ///   its own budget, so that replicas that are catching up cannot starve in-sync replicas
    /// @param isFenced whether the controller has fenced a node; must be thread-safe
    /// @param timeoutExtensionMs see [dev.weir.replica.Clocks#timeoutExtensionMs]; must be
    ///   thread-safe
    public record Resources(
            Map<ReplicationLane, MemoryBudget> budgets,
            ReplicationLinkMeters meters,
            IntPredicate isFenced,
            LongSupplier timeoutExtensionMs) {

        public Resources {
            budgets = Map.copyOf(budgets);
            if (budgets.size() != ReplicationLane.values().length) {
                throw new IllegalArgumentException(
                        "every replication lane must have a memory budget");
            }
        }
    }

    /// Returns the gRPC service to register on the internal listener.
    public ServerServiceDefinition service() {
        return incoming.service();
    }

    @Override
    public void send(
            int toNode, ReplicationLane lane, TopicIdPartition partition, ReplicaMessage message) {
        var entry = new PartitionMessage(partition, message);
        var peer = new ReplicationStream.Peer(toNode, lane);
        switch (message) {
            case ReplicaMessage.ToLeader _ -> outgoing(peer).send(entry);
            case ReplicaMessage.ToFollower _ -> {
                var stream = incoming.find(peer);
                if (stream == null) {
                    entry.release();
                } else {
                    stream.send(entry);
                }
            }
        }
    }

    @Override
    public boolean isWritable(int toNode, ReplicationLane lane, Runnable resume) {
        var peer = new ReplicationStream.Peer(toNode, lane);
        if (admits(peer)) {
            return true;
        }
        context.waiters(peer).await(resume);
        if (admits(peer)) {
            // The stream became writable before the waiter was registered.
            context.waiters(peer).resumeAll();
        }
        return false;
    }

    private boolean admits(ReplicationStream.Peer peer) {
        var stream = incoming.find(peer);
        return stream != null && stream.isWritable();
    }

    /// Applies a change of broker registrations: ends the streams with nodes that restarted,
    /// changed their address or were removed.
    ///
    /// @param incarnations the registered incarnation id of each node, by node id
    public void updateIncarnations(Map<Integer, UUID> incarnations) {
        var changed = new HashMap<Integer, Optional<UUID>>();
        synchronized (registered) {
            for (var known : registered.keySet()) {
                if (!incarnations.containsKey(known)) {
                    changed.put(known, Optional.empty());
                }
            }
            incarnations.forEach(
                    (node, incarnation) -> {
                        if (!incarnation.equals(registered.get(node))) {
                            changed.put(node, Optional.of(incarnation));
                        }
                    });
            registered.clear();
            registered.putAll(incarnations);
        }
        changed.forEach(this::closeStaleStreams);
    }

    private void closeStaleStreams(int node, Optional<UUID> incarnation) {
        incoming.closeIf(
                stream ->
                        stream.peer().node() == node
                                && !Optional.ofNullable(stream.peerIncarnation())
                                        .equals(incarnation),
                "the peer restarted or is no longer registered");
        var address = channels.address(node);
        outgoing.forEach(
                (peer, link) -> {
                    if (peer.node() != node) {
                        return;
                    }
                    if (address.isEmpty()) {
                        link.end("the peer is no longer registered");
                    } else {
                        link.closeIfStale(address.get(), incarnation.orElse(null));
                    }
                });
    }

    /// Returns whether this node's in-sync stream to the leader `node` is silent, or recently
    /// failed and has not been reestablished.
    public boolean isDisconnected(int node) {
        var link = outgoing.get(new ReplicationStream.Peer(node, ReplicationLane.IN_SYNC));
        return link != null && link.isDisconnected();
    }

    @Override
    public void close() {
        context.closed().set(true);
        ticks.stop();
        outgoing.values().forEach(link -> link.end("this node is shutting down"));
        incoming.close();
    }

    private OutgoingLink outgoing(ReplicationStream.Peer peer) {
        var link = outgoing.get(peer);
        if (link != null) {
            return link;
        }
        var opened =
                outgoing.computeIfAbsent(
                        peer, key -> new OutgoingLink(key, context, channels, timer));
        ticks.wake();
        return opened;
    }

    private boolean hasStreams() {
        return !outgoing.isEmpty() || incoming.hasStreams();
    }

    private void tick() {
        outgoing.values().forEach(OutgoingLink::tick);
        incoming.tick();
    }
}
