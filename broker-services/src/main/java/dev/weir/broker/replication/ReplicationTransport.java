// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.replication;

import dev.weir.broker.limits.MemoryBudget;
import dev.weir.broker.metrics.ReplicationLinkMeters;
import dev.weir.broker.net.NodeChannels;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.OnDemandTask;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.core.ReplicaMessage;
import dev.weir.replica.core.ReplicationLane;

import io.grpc.ServerServiceDefinition;

import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ScheduledExecutorService;

/// All replication streams of a node: those that it opened to follow, and those that were opened to
/// follow it.
///
/// A message to a leader goes up the node's own stream to that node; one to a follower, down the
/// stream that the follower's node opened. What cannot go is lost, which is harmless: either the
/// partitions are told that the link broke, or they never had it.
///
/// **Threading:** any thread; nothing here blocks. [#close] before the channels and the listener.
public final class ReplicationTransport implements ReplicaLinks, AutoCloseable {

    private final LinkContext context;
    private final NodeChannels channels;
    private final ScheduledExecutorService timer;
    private final IncomingLinkManager incoming;
    private final Map<ReplicationStream.Peer, OutgoingLink> outgoing = new ConcurrentHashMap<>();
    private final Map<Integer, UUID> registered = new HashMap<>();
    private final OnDemandTask ticks;

    /// @param self this process
    /// @param inbox takes what comes
    /// @param channels the way to other nodes
    /// @param timer runs short tasks; an event loop will do
    public ReplicationTransport(
            NodeIdentity self,
            ReplicaInbox inbox,
            NodeChannels channels,
            ScheduledExecutorService timer,
            Resources resources) {
        this.context = new LinkContext(self, inbox, resources.budgets(), resources.meters());
        this.channels = channels;
        this.timer = timer;
        this.ticks =
                new OnDemandTask(
                        timer,
                        ReplicationStream.TICK_MS,
                        "ticks of replication streams",
                        this::hasStreams,
                        this::tick);
        this.incoming = new IncomingLinkManager(context, ticks::wake);
    }

    /// What the streams use of the node.
    ///
    /// @param budgets bytes of pushes that have come and are not written yet, for each lane: a
    ///   refill must not take the room of the in-sync replicas
    /// @param meters counts
    public record Resources(
            Map<ReplicationLane, MemoryBudget> budgets, ReplicationLinkMeters meters) {

        public Resources {
            budgets = Map.copyOf(budgets);
            if (budgets.size() != ReplicationLane.values().length) {
                throw new IllegalArgumentException("a lane has no budget");
            }
        }
    }

    /// To be served on the internal listener.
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
            // It opened before somebody waited.
            context.waiters(peer).resumeAll();
        }
        return false;
    }

    private boolean admits(ReplicationStream.Peer peer) {
        var stream = incoming.find(peer);
        return stream != null && stream.isWritable();
    }

    /// Tells what the image says of the other nodes: streams to a former process or address of one,
    /// or of a node that is gone, end.
    ///
    /// @param incarnations the registered process of each node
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
                "the node has another process");
        var address = channels.address(node);
        outgoing.forEach(
                (peer, link) -> {
                    if (peer.node() != node) {
                        return;
                    }
                    if (address.isEmpty()) {
                        link.end("the node is gone");
                    } else {
                        link.closeIfStale(address.get(), incarnation.orElse(null));
                    }
                });
    }

    /// Whether a node that this one follows was lost a moment ago, and is not there again.
    public boolean isDisconnected(int node) {
        var link = outgoing.get(new ReplicationStream.Peer(node, ReplicationLane.IN_SYNC));
        return link != null && link.isDisconnected();
    }

    @Override
    public void close() {
        context.closed().set(true);
        ticks.stop();
        outgoing.values().forEach(link -> link.end("this node stops"));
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
