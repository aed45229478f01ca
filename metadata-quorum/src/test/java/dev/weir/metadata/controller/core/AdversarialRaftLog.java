// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.controller.core.CommandOutcome.Committed;
import dev.weir.metadata.controller.core.ControllerEvent.BecameLeader;
import dev.weir.metadata.controller.core.ControllerEvent.EntryApplied;
import dev.weir.metadata.controller.core.ControllerEvent.LostLeadership;
import dev.weir.metadata.controller.core.ControllerEvent.ProposalFailed;
import dev.weir.metadata.image.ApplyResult.Applied;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.record.MetadataBatch;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;

/// Simulates several controllers on a Raft log that shows all the behavior that Raft permits,
/// chosen randomly from a seed:
///
/// - Terms advance without old leaders noticing.
/// - A new leader inherits any prefix of any node's uncommitted entries and may commit it.
/// - A proposal may be rejected while the next one is accepted, or be appended in a later term of
///   the node that made it.
/// - Outcomes are lost, and leadership losses and failures are reported late.
/// - Nodes restart from snapshots.
///
/// After every applied entry, it checks that all replicas have the same image, that a batch is
/// applied only to the image it was decided on, and that every reply matches the log.
final class AdversarialRaftLog {

    /// An entry of the Raft log.
    ///
    /// @param uid the unique ID of the decision, or 0 if the entry contains none
    /// @param decidedOn the `uid` of the last decision in the image on which this one was made
    private record Entry(long term, MetadataBatch batch, long uid, long decidedOn, Node author) {}

    private record Submission(MetadataBatch batch, long uid, long decidedOn) {}

    /// A voter and its controller.
    private final class Node {
        private ActiveController controller = newController();
        private ClusterImage image = ClusterImage.EMPTY;
        private int appliedCount;
        private long lastDecision;
        private long term;
        private boolean isReady;
        private long pendingDecision;
        private List<Entry> tail = new ArrayList<>();
        private final ArrayDeque<Submission> held = new ArrayDeque<>();
        private final ArrayDeque<ControllerEvent> delayedEvents = new ArrayDeque<>();
    }

    private static final MetadataBatch START = MetadataBatch.activation(1, 1);

    private final SplittableRandom random;
    private final List<Node> nodes = new ArrayList<>();
    private final List<Entry> committed = new ArrayList<>();
    private final List<ClusterImage> reference = new ArrayList<>(List.of(ClusterImage.EMPTY));
    private final List<Long> referenceDecisions = new ArrayList<>(List.of(0L));
    private final TreeMap<Long, ControllerCommand> commands = new TreeMap<>();
    private final int faultPeriod;
    private long lastTerm;
    private long lastUid;
    private long lastCommandId;
    private long nowMs = 1;
    private long lastProducerId = -1;

    int appliedDecisions;
    int committedReplies;
    int unknown;
    int skipped;

    AdversarialRaftLog(long seed, int nodeCount) {
        random = new SplittableRandom(seed);
        faultPeriod = 1 + random.nextInt(12);
        for (var i = 0; i < nodeCount; i++) {
            nodes.add(new Node());
        }
    }

    /// Performs one random action on a random node.
    void step() {
        var node = nodes.get(random.nextInt(nodes.size()));
        switch (random.nextInt(20)) {
            case 0 -> {
                // Depending on the seed, leaders change constantly or have time to make progress.
                if (random.nextInt(faultPeriod) == 0) {
                    depose(random.nextBoolean() ? node : nodes.getFirst());
                }
            }
            case 1 -> elect(node);
            case 2, 3, 4 -> commit(node, 1 + random.nextInt(3));
            case 5, 6, 7, 8, 9 -> apply(node);
            case 10, 11, 12 -> submit(node, random.nextInt(4 * faultPeriod) == 0);
            case 13, 14 -> deliverDelayedEvent(node);
            case 15 -> tick(node);
            case 16 -> {
                if (random.nextInt(10) == 0) {
                    restart(node);
                }
            }
            default -> command(node);
        }
    }

    /// Stops injecting faults and sends commands to the newest leader.
    ///
    /// @return whether the leader committed at least three of them
    boolean convergesWithoutFaults() {
        var leader = nodes.getFirst();
        for (var node : nodes) {
            while (!node.delayedEvents.isEmpty()) {
                deliverDelayedEvent(node);
            }
            if (node != leader) {
                depose(node);
                node.delayedEvents.forEach(event -> handle(node, event));
                node.delayedEvents.clear();
            }
        }
        if (leader.term == 0) {
            elect(leader);
        } else if (leader.term < lastTerm) {
            depose(leader);
            deliverDelayedEvent(leader);
            elect(leader);
        }
        var repliesBefore = committedReplies;
        for (var i = 0; i < 200 && committedReplies < repliesBefore + 3; i++) {
            tick(leader);
            while (!leader.held.isEmpty()) {
                submit(leader, false);
            }
            commit(leader, leader.tail.size());
            while (leader.appliedCount < committed.size()) {
                apply(leader);
            }
            while (!leader.delayedEvents.isEmpty()) {
                deliverDelayedEvent(leader);
            }
            if (leader.controller.isActive()) {
                command(leader);
            }
        }
        return committedReplies >= repliesBefore + 3;
    }

    private static ActiveController newController() {
        return new ActiveController(
                ControllerSettings.DEFAULT, ConfigKeys::validate, UUID::randomUUID);
    }

    /// Elects `node` with a random prefix of any node's uncommitted entries. The old leader is not
    /// notified.
    private void elect(Node node) {
        if (node.term != 0) {
            return;
        }
        var source = nodes.get(random.nextInt(nodes.size()));
        var taken = source.tail.isEmpty() ? 0 : random.nextInt(source.tail.size() + 1);
        node.tail = new ArrayList<>(source.tail.subList(0, taken));
        node.term = ++lastTerm;
        node.isReady = false;
        node.tail.add(new Entry(node.term, START, 0, 0, node));
    }

    private void depose(Node node) {
        if (node.term != 0) {
            node.term = 0;
            node.isReady = false;
            node.delayedEvents.add(new LostLeadership());
        }
    }

    private void submit(Node node, boolean isRejected) {
        var submission = node.held.poll();
        if (submission == null) {
            return;
        }
        if (isRejected || !node.isReady) {
            node.delayedEvents.add(
                    new ProposalFailed(
                            submission.batch().activationId(), submission.batch().seq(), "no"));
            return;
        }
        var isDead = !committed.isEmpty() && committed.getLast().term() > node.term;
        if (!isDead) {
            node.tail.add(
                    new Entry(
                            node.term,
                            submission.batch(),
                            submission.uid(),
                            submission.decidedOn(),
                            node));
        }
    }

    /// Commits up to `count` entries. Only the newest leader can commit, and only up to an entry of
    /// its own term.
    private void commit(Node node, int count) {
        var end = Math.min(count, node.tail.size());
        if (node.term == 0
                || node.term != lastTerm
                || end == 0
                || node.tail.get(end - 1).term() != node.term) {
            return;
        }
        for (var entry : node.tail.subList(0, end)) {
            committed.add(entry);
            advanceReference(entry);
        }
        node.tail = new ArrayList<>(node.tail.subList(end, node.tail.size()));
        for (var other : nodes) {
            if (other != node) {
                other.tail.clear();
            }
        }
    }

    private void advanceReference(Entry entry) {
        var before = reference.getLast();
        var lastDecision = referenceDecisions.getLast();
        if (!isStart(entry)
                && before.apply(entry.batch(), entry.term(), committed.size())
                        instanceof Applied(var next, _)) {
            if (entry.uid() != 0 && entry.decidedOn() != lastDecision) {
                throw new AssertionError(
                        "decision "
                                + entry.uid()
                                + " was made on "
                                + entry.decidedOn()
                                + " and applied on "
                                + lastDecision);
            }
            reference.add(next);
            referenceDecisions.add(entry.uid() == 0 ? lastDecision : entry.uid());
            appliedDecisions += entry.uid() == 0 ? 0 : 1;
        } else {
            skipped += isStart(entry) ? 0 : 1;
            reference.add(before);
            referenceDecisions.add(lastDecision);
        }
    }

    /// Returns whether `entry` is a new leader's no-op entry, which the state machine does not see.
    private static boolean isStart(Entry entry) {
        return entry.batch() == START;
    }

    private void apply(Node node) {
        if (node.appliedCount >= committed.size()) {
            return;
        }
        if (node.term != 0 && committed.get(node.appliedCount).term() > node.term) {
            // A node can see an entry of a later term only as a follower.
            depose(node);
        }
        var entry = committed.get(node.appliedCount++);
        var index = (long) node.appliedCount;
        if (isStart(entry)) {
            if (entry.term() == node.term) {
                node.isReady = true;
                // Events of an earlier leadership are delivered before the new one starts.
                while (!node.delayedEvents.isEmpty()) {
                    deliverDelayedEvent(node);
                }
                handle(node, new BecameLeader(node.term, node.image));
            }
            return;
        }
        var result = node.image.apply(entry.batch(), entry.term(), index);
        if (result instanceof Applied(var next, _)) {
            node.image = next;
            node.lastDecision = entry.uid() == 0 ? node.lastDecision : entry.uid();
        }
        if (!node.image.equals(reference.get(node.appliedCount))) {
            throw new AssertionError("replicas differ after index " + index);
        }
        handle(node, new EntryApplied(entry.term(), index, entry.batch(), result));
    }

    private void deliverDelayedEvent(Node node) {
        var event = node.delayedEvents.poll();
        if (event != null) {
            handle(node, event);
        }
    }

    private void tick(Node node) {
        nowMs += ControllerSettings.DEFAULT.tickMs();
        handle(node, new ControllerEvent.Tick());
    }

    private void restart(Node node) {
        depose(node);
        node.delayedEvents.clear();
        node.held.clear();
        node.controller = newController();
        node.tail.clear();
        node.appliedCount = random.nextInt(node.appliedCount + 1);
        node.image = throughSnapshot(reference.get(node.appliedCount));
        node.lastDecision = referenceDecisions.get(node.appliedCount);
    }

    private static ClusterImage throughSnapshot(ClusterImage image) {
        try {
            var out = new ByteArrayOutputStream();
            ImageSnapshotCodec.write(image, out);
            return ImageSnapshotCodec.read(new ByteArrayInputStream(out.toByteArray()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void command(Node node) {
        var id = ++lastCommandId;
        var nodeId = 1 + random.nextInt(3);
        var command =
                random.nextInt(3) == 0
                        ? new ControllerCommand.AllocateProducerIds(
                                nodeId, ControllerFixtures.incarnation(nodeId))
                        : ControllerFixtures.register(
                                nodeId,
                                random.nextBoolean()
                                        ? ControllerFixtures.incarnation(nodeId)
                                        : new UUID(400, id),
                                random.nextInt(4) == 0 ? 1 : registrationOf(node, nodeId),
                                true,
                                ControllerFixtures.directory(nodeId));
        commands.put(id, command);
        handle(node, new ControllerEvent.CommandReceived(id, command));
    }

    private static long registrationOf(Node node, int nodeId) {
        return node.image
                .brokers()
                .broker(nodeId)
                .map(broker -> broker.registration().registrationNumber())
                .orElse(0L);
    }

    private void handle(Node node, ControllerEvent event) {
        var probeIds = new ArrayList<Long>();
        for (var effect : node.controller.handle(event, nowMs)) {
            switch (effect) {
                case ControllerEffect.Propose propose -> hold(node, propose);
                case ControllerEffect.Activated _ -> node.pendingDecision = node.lastDecision;
                case ControllerEffect.Reply(var id, var outcome) -> onReply(node, id, outcome);
                case ControllerEffect.Identify(var probeId, _) -> probeIds.add(probeId);
                case ControllerEffect.Deactivated _,
                        ControllerEffect.RegistrationRejected _,
                        ControllerEffect.Probe _,
                        ControllerEffect.SessionEnded _ -> {}
            }
        }
        for (long probeId : probeIds) {
            handle(
                    node,
                    new ControllerEvent.IdentifyFinished(probeId, new IdentityProbeResult.None()));
        }
    }

    private void hold(Node node, ControllerEffect.Propose propose) {
        var batch = MetadataBatchCodec.decode(propose.encoded());
        if (batch.isActivation()) {
            node.held.add(new Submission(batch, 0, 0));
        } else {
            node.held.add(new Submission(batch, ++lastUid, node.pendingDecision));
            node.pendingDecision = lastUid;
        }
    }

    /// Checks that a command gets only one reply, and that a committed result is visible in the log
    /// at the offset in the reply.
    private void onReply(Node node, long commandId, CommandOutcome outcome) {
        if (commands.remove(commandId) == null) {
            throw new AssertionError("command " + commandId + " got two replies");
        }
        switch (outcome) {
            case Committed(var result, var offset) -> {
                committedReplies++;
                if (offset > node.appliedCount) {
                    throw new AssertionError(
                            "replied with offset " + offset + " before it was applied");
                }
                check(result, reference.get((int) offset), offset);
            }
            case CommandOutcome.Unknown _ -> unknown++;
            case CommandOutcome.Rejected _, CommandOutcome.NotController _ -> {}
        }
    }

    private void check(CommandResult result, ClusterImage image, long offset) {
        if (result instanceof CommandResult.ProducerIds(var first, var count)) {
            if (first <= lastProducerId || image.nextProducerId() != first + count) {
                throw new AssertionError("producer IDs from " + first + " were allocated twice");
            }
            lastProducerId = first;
        } else if (result instanceof CommandResult.Registered(var number)) {
            var isRegistered =
                    image.brokers().all().stream()
                            .anyMatch(b -> b.registration().registrationNumber() == number);
            if (!isRegistered) {
                throw new AssertionError(
                        "registration " + number + " is not in the image at offset " + offset);
            }
        } else {
            throw new AssertionError("unexpected result " + result);
        }
    }
}
