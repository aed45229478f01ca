// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import dev.weir.common.DeletionBoundary;
import dev.weir.common.IsrMember;
import dev.weir.common.RemoteLogState;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.ReadResult;
import dev.weir.log.journal.JournalConfig;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.replica.Clocks;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.RemoteReader;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.ReplicaLinks;
import dev.weir.replica.TransactionChannel;
import dev.weir.replica.core.AssignmentBuilder;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.partition.AlterIsrOutcome;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.partition.PartitionConfig;
import dev.weir.replica.core.replication.PushedBatches;
import dev.weir.replica.core.replication.ReplicaMessage;
import dev.weir.replica.core.replication.ReplicationLane;
import dev.weir.replica.throttle.CatchUpThrottle;
import dev.weir.replica.throttle.CatchUpThrottles;
import dev.weir.time.Clock;

import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.PriorityQueue;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;

/// Runs the replicas of one partition on several in-memory nodes, all on the test's thread. The
/// test controls message delivery, and a fake controller accepts every ISR proposal that is not
/// stale.
public final class InMemoryReplicaCluster {

    private static final int MAX_STEPS = 100_000;
    private static final long TICK_NS = 50_000_000L;

    public final TreeMap<Integer, InMemoryReplicaNode> nodes = new TreeMap<>();

    /// The delivered messages, in order.
    public final List<ReplicaMessage> delivered = new ArrayList<>();

    /// The bytes of pushes that were sent but not yet released by their link.
    public int bytesHeld;

    // The backing arrays of pushes that were sent from the heap rather than from a mapped file.
    final List<byte[]> pushedArrays = new ArrayList<>();

    /// The confirmations of leadership that replicas have requested, for the test to complete.
    final ArrayDeque<CompletableFuture<Boolean>> confirmations = new ArrayDeque<>();

    int peakBytesHeld;

    /// The number of pushes that were received but not yet released.
    int pushesHeld;

    /// The maximum size of a client's batch on nodes that are started later.
    int maxBatchBytes = PartitionContext.MAX_BATCH_BYTES;

    /// The journal of nodes that are started later.
    JournalConfig journal = JournalConfig.DISABLED;

    long wallMs = TestBatches.WALL_MS;
    int minInsync = 2;
    LogConfig logConfig = InMemoryReplicaNode.LOG_CONFIG;

    /// Whether replicas can read stored batches from each other.
    boolean servesRepairs;

    Durability durability = Durability.FSYNC;
    public int leaderId;
    int leaderEpoch;
    int uncleanEpoch;

    /// The number of replicas, counted from the highest node id, that a reassignment is adding.
    int addedReplicas;

    public int partitionEpoch;
    DeletionBoundary deletion = DeletionBoundary.NONE;
    RemoteLogState remote = RemoteLogState.NONE;
    boolean allowsLocalRetention = true;
    boolean isHeldByRecovery;
    public List<Integer> isr = new ArrayList<>();
    List<Integer> elr = List.of();

    private final TreeMap<Integer, Integer> incarnationCounts = new TreeMap<>();
    private final TreeMap<String, Link> links = new TreeMap<>();
    private final ArrayDeque<Runnable> controller = new ArrayDeque<>();
    private final List<Runnable> waiting = new ArrayList<>();
    private final TreeMap<Integer, CatchUpThrottles> throttles = new TreeMap<>();
    private final PriorityQueue<TimerTask> timers =
            new PriorityQueue<>(Comparator.comparingLong(TimerTask::dueNs));
    private long nowNs = 1_000_000_000L;

    private record TimerTask(long dueNs, Runnable task) {}

    private record InFlightMessage(
            int from, int to, ReplicationLane lane, ReplicaMessage message) {}

    /// One direction of one lane between two nodes.
    private static final class Link {
        final ArrayDeque<InFlightMessage> queue = new ArrayDeque<>();
        boolean held;
        boolean partitioned;
        boolean writable = true;
    }

    public InMemoryReplicaCluster(int nodeCount) {
        for (var id = 1; id <= nodeCount; id++) {
            start(id, new SimulatedDisk());
        }
    }

    /// Starts a node, or restarts it with a new incarnation.
    public InMemoryReplicaNode start(int id, SimulatedDisk disk) {
        var incarnationNumber = incarnationCounts.merge(id, 1, Integer::sum);
        var node =
                new InMemoryReplicaNode(
                        id,
                        incarnationNumber,
                        disk,
                        new Clocks(Clock.of(() -> nowNs, () -> wallMs)),
                        new PartitionDependencies(
                                new InMemoryLinks(id),
                                new FakeController(id),
                                TransactionChannel.NONE,
                                throttles(id),
                                _ -> {},
                                Optional.empty(),
                                new KeyHashMemory(Long.MAX_VALUE),
                                new FakeRemoteReader()),
                        maxBatchBytes,
                        journal);
        nodes.put(id, node);
        return node;
    }

    private final class FakeRemoteReader implements RemoteReader {
        @Override
        public Result read(Request request) {
            return NONE.read(request);
        }

        @Override
        public boolean isHeldByRecovery(TopicIdPartition id) {
            return isHeldByRecovery;
        }

        @Override
        public boolean allowsLocalRetention(TopicIdPartition partition, int epoch) {
            return allowsLocalRetention;
        }
    }

    /// Returns a node's catch-up throttles, which are unlimited at first.
    CatchUpThrottles throttles(int id) {
        return throttles.computeIfAbsent(
                id, _ -> new CatchUpThrottles(newThrottle(), newThrottle()));
    }

    private CatchUpThrottle newThrottle() {
        return new CatchUpThrottle(
                Clock.of(() -> nowNs, () -> 0),
                (delay, unit, task) -> {
                    timers.add(new TimerTask(nowNs + unit.toNanos(delay), task));
                    return new CompletableFuture<>();
                });
    }

    int pendingTimers() {
        return timers.size();
    }

    public InMemoryReplicaNode node(int id) {
        return nodes.get(id);
    }

    public InMemoryReplicaNode leader() {
        return node(leaderId);
    }

    /// Elects a leader in a new leader epoch, with the given ISR.
    public void elect(int id, Integer... inSync) {
        leaderId = id;
        leaderEpoch++;
        partitionEpoch++;
        isr = new ArrayList<>(List.of(inSync));
        publish();
    }

    /// Applies the current partition state to all nodes.
    public void publish() {
        nodes.keySet().forEach(this::publishTo);
    }

    /// Applies the current partition state to one node.
    void publishTo(int id) {
        var replicas = nodes.values().stream().map(InMemoryReplicaNode::assigned).toList();
        var assignment =
                AssignmentBuilder.of(replicas)
                        .replicationFactor(replicas.size() - addedReplicas)
                        .uncleanEpoch(uncleanEpoch)
                        .leader(leaderId)
                        .epochs(leaderEpoch, partitionEpoch)
                        .isr(isr)
                        .elr(elr)
                        .deletion(deletion)
                        .remote(remote)
                        .build();
        var config =
                new PartitionConfig(
                        durability, minInsync, PartitionConfig.DEFAULT_TIMESTAMP_AFTER_MAX_MS);
        node(id).partition.applyImage(assignment, config, logConfig);
    }

    // ---- links

    private Link link(int from, int to, ReplicationLane lane) {
        return links.computeIfAbsent(from + ">" + to + " " + lane, _ -> new Link());
    }

    /// Pauses or resumes delivery on a link.
    public void hold(int from, int to, ReplicationLane lane, boolean held) {
        link(from, to, lane).held = held;
    }

    /// Delivers the messages queued on a paused link, without running anything else.
    void deliverHeld(int from, int to, ReplicationLane lane) {
        var link = link(from, to, lane);
        while (!link.queue.isEmpty()) {
            deliver(link.queue.remove(), false);
        }
    }

    /// Starts or ends a network partition that drops all messages between two nodes, in both
    /// directions.
    public void partition(int one, int other, boolean partitioned) {
        for (var lane : ReplicationLane.values()) {
            link(one, other, lane).partitioned = partitioned;
            link(other, one, lane).partitioned = partitioned;
            if (partitioned) {
                node(one).partition.onLinkBroken(other, lane);
                node(other).partition.onLinkBroken(one, lane);
            }
        }
    }

    /// Makes all links deliver messages normally again.
    public void heal() {
        for (var one : nodes.keySet()) {
            for (var other : nodes.keySet()) {
                for (var lane : ReplicationLane.values()) {
                    link(one, other, lane).held = false;
                    link(one, other, lane).partitioned = false;
                    setWritable(one, other, lane, true);
                }
            }
        }
    }

    public void setWritable(int from, int to, ReplicationLane lane, boolean writable) {
        link(from, to, lane).writable = writable;
        if (writable) {
            var resumed = List.copyOf(waiting);
            waiting.clear();
            resumed.forEach(Runnable::run);
        }
    }

    private final class InMemoryLinks implements ReplicaLinks {

        private final int from;

        InMemoryLinks(int from) {
            this.from = from;
        }

        @Override
        public void send(
                int toNode, ReplicationLane lane, TopicIdPartition id, ReplicaMessage message) {
            link(from, toNode, lane).queue.add(new InFlightMessage(from, toNode, lane, message));
            if (message instanceof ReplicaMessage.Push push) {
                bytesHeld += push.batches().sizeBytes();
                peakBytesHeld = Math.max(peakBytesHeld, bytesHeld);
            }
        }

        @Override
        public CompletableFuture<ByteBuffer> readFromReplica(
                int nodeId,
                TopicIdPartition id,
                long offset,
                int maxBytes,
                IsolationLevel isolation) {
            if (!servesRepairs) {
                return ReplicaLinks.super.readFromReplica(nodeId, id, offset, maxBytes, isolation);
            }
            var slice =
                    ((ReadResult.Batches)
                                    node(nodeId).log.read(offset, maxBytes, Long.MAX_VALUE, true))
                            .slice();
            var copy = ByteBuffer.allocate(slice.sizeBytes()).put(slice.buffer()).flip();
            slice.release();
            return CompletableFuture.completedFuture(copy);
        }

        @Override
        public CompletableFuture<ByteBuffer> readStoredBatches(
                int nodeId, TopicIdPartition id, long offset, int maxBytes) {
            return servesRepairs
                    ? CompletableFuture.completedFuture(
                            node(nodeId).partition.readStored(offset, maxBytes))
                    : ReplicaLinks.super.readStoredBatches(nodeId, id, offset, maxBytes);
        }

        @Override
        public boolean isWritable(int toNode, ReplicationLane lane, Runnable resume) {
            var link = link(from, toNode, lane);
            if (!link.writable) {
                waiting.add(resume);
            }
            return link.writable;
        }

        @Override
        public CompletableFuture<Boolean> confirmLeadership(
                TopicIdPartition partition, int epoch, OptionalLong receivedNs) {
            var result = new CompletableFuture<Boolean>();
            confirmations.add(result);
            return result;
        }
    }

    /// Delivers a message as a network would: the receiver gets a copy, and the sender's bytes are
    /// released.
    private void deliver(InFlightMessage inFlight, boolean lost) {
        var message = inFlight.message();
        if (message instanceof ReplicaMessage.Push push) {
            var sent = push.batches().buffer();
            if (sent.hasArray() && sent.hasRemaining()) {
                pushedArrays.add(sent.array());
            }
            var copy = ByteBuffer.allocate(push.batches().sizeBytes());
            copy.put(sent).flip();
            bytesHeld -= push.batches().sizeBytes();
            push.batches().release();
            message =
                    new ReplicaMessage.Push(
                            push.session(),
                            push.leaderEpoch(),
                            push.baseOffset(),
                            new CopiedBatches(copy),
                            push.highWatermark(),
                            push.logStart(),
                            push.isThrottled());
        }
        var to = nodes.get(inFlight.to());
        if (!lost && to != null) {
            delivered.add(message);
            to.partition.receive(inFlight.from(), inFlight.lane(), message);
        }
    }

    /// The receiver's copy of pushed batches. Fails if it is used after release or released twice.
    private final class CopiedBatches implements PushedBatches {

        private final ByteBuffer bytes;
        private boolean released;

        CopiedBatches(ByteBuffer bytes) {
            this.bytes = bytes;
            pushesHeld++;
        }

        @Override
        public ByteBuffer buffer() {
            if (released) {
                throw new AssertionError("bytes used after their release");
            }
            return bytes;
        }

        @Override
        public int sizeBytes() {
            return bytes.remaining();
        }

        @Override
        public void release() {
            if (released) {
                throw new AssertionError("bytes released twice");
            }
            released = true;
            pushesHeld--;
        }
    }

    // ---- controller

    private final class FakeController implements ReplicaControllerChannel {

        private final int from;

        FakeController(int from) {
            this.from = from;
        }

        @Override
        public void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {
            var proposer = node(from).partition;
            controller.add(() -> decide(proposal, proposer));
        }

        private void decide(ReplicaEffect.ProposeIsr proposal, LocalPartition proposer) {
            var hasStaleIncarnation =
                    proposal.isr().stream()
                            .anyMatch(m -> !m.incarnation().equals(node(m.nodeId()).incarnation));
            if (hasStaleIncarnation
                    || proposal.leaderEpoch() != leaderEpoch
                    || proposal.partitionEpoch() != partitionEpoch) {
                proposer.onIsrResponse(
                        proposal.proposalNumber(),
                        new AlterIsrOutcome.Rejected(
                                hasStaleIncarnation, proposal.partitionEpoch()));
                return;
            }
            partitionEpoch++;
            isr = new ArrayList<>(proposal.isr().stream().map(IsrMember::nodeId).toList());
            proposer.onIsrResponse(
                    proposal.proposalNumber(),
                    new AlterIsrOutcome.Accepted(leaderEpoch, partitionEpoch, isr, List.of()));
            publish();
        }

        @Override
        public void confirmFsync(
                TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {}

        @Override
        public void reportIncompleteLeader(
                TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader report) {
            throw new IllegalStateException("a leader lacks committed records: " + report);
        }
    }

    // ---- running

    /// Runs tasks and delivers messages until only paused ones remain.
    void settle() {
        for (var steps = 0; runOne(); steps++) {
            if (steps > MAX_STEPS) {
                throw new AssertionError("the cluster is still busy after " + MAX_STEPS + " steps");
            }
        }
    }

    /// Runs at most `steps` pending tasks or deliveries.
    public void runSome(int steps) {
        for (var i = 0; i < steps && runOne(); i++) {}
    }

    private boolean runOne() {
        for (var node : nodes.values()) {
            if (node.runOne()) {
                return true;
            }
        }
        if (!controller.isEmpty()) {
            controller.remove().run();
            return true;
        }
        for (var link : List.copyOf(links.values())) {
            if (!link.held && !link.queue.isEmpty()) {
                deliver(link.queue.remove(), link.partitioned);
                return true;
            }
        }
        return false;
    }

    /// Advances the clock by 50 ms and ticks every partition, without running queued tasks.
    public void tick() {
        tickAt(nowNs + TICK_NS);
    }

    private void tickAt(long timeNs) {
        nowNs = timeNs;
        nodes.values().forEach(node -> node.partition.tick());
    }

    /// Advances the clock in ticks of 50 ms, running all pending work after each.
    public void advanceTime(long ms) {
        for (var passed = 0L; passed < ms; passed += 50) {
            long tickNs = nowNs + TICK_NS;
            while (!timers.isEmpty() && timers.element().dueNs() <= tickNs) {
                var timer = timers.remove();
                nowNs = Math.max(nowNs, timer.dueNs());
                timer.task().run();
                settle();
            }
            tickAt(tickNs);
            settle();
        }
    }
}
