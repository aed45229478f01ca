// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.AcquiredRange;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareDemand;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareLimits;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.common.TopicIdPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/// Models a worker of a share group together with its session on the node that it is connected to.
/// The session has one poll in flight, and retries it with a new sequence number. While faults are
/// injected, the worker also releases, rejects and renews records, and outlasts its locks.
final class SimShareSession {

    private static final int TIMEOUT_MS = 400;
    private static final int HEARTBEAT_MS = 10_000;

    /// An acknowledgement that the worker will send.
    ///
    /// @param sequence the poll that acquired the records
    /// @param leaderEpoch the epoch in which they were read
    private record Decision(
            long dueMs, long sequence, int leaderEpoch, Acknowledgement acknowledgement) {

        boolean isReplacedBy(ShareResult.Acquisition acquisition, AcquiredRange range) {
            return leaderEpoch != acquisition.leaderEpoch()
                    && acknowledgement.partition().equals(acquisition.partition())
                    && acknowledgement.firstOffset() <= range.lastOffset()
                    && acknowledgement.lastOffset() >= range.firstOffset();
        }
    }

    private final ShareSimulation simulation;
    private final SimulationEngine engine;
    private final SimCoordinatorNode node;
    private final ShareSessionId id;
    private final int window;
    private final int maxBytes;
    private final List<Decision> decisions = new ArrayList<>();

    /// The decisions of the poll in flight.
    private List<Decision> unanswered = List.of();

    /// The worker's last session that had started. Present until this one has resumed its locks.
    private Optional<ShareSessionId> predecessor = Optional.empty();

    private Optional<SessionEnd> end = Optional.empty();
    private long sequence;
    private long receivedSequence;
    private int memberEpoch;
    private boolean isClosed;
    private @Nullable SimStalledWorker stall;

    /// Rises whenever the session stops waiting, which invalidates earlier responses and timers.
    private long step;

    SimShareSession(ShareSimulation simulation, SimCoordinatorNode node, ShareSessionId id) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.node = node;
        this.id = id;
        this.window = engine.pick(1, 4, 10, 30);
        this.maxBytes = engine.pick(250, 1 << 20, 1 << 20);
    }

    SimCoordinatorNode node() {
        return node;
    }

    boolean isKafka() {
        return id.isKafka();
    }

    /// Takes over the worker's decisions from its previous session. Must precede [#start].
    void resume(SimShareSession previous) {
        predecessor = Optional.of(previous.predecessor.orElse(previous.id));
        for (var each :
                Stream.concat(previous.unanswered.stream(), previous.decisions.stream()).toList()) {
            var old = each.acknowledgement();
            if (isFromWorker(old.type())) {
                var resumed =
                        resumed(
                                old,
                                old.firstOffset(),
                                old.lastOffset(),
                                old.type(),
                                old.acquiredBy().orElse(previous.id));
                simulation.history().addReadEpoch(resumed, each.leaderEpoch());
                decisions.add(
                        new Decision(each.dueMs(), each.sequence(), each.leaderEpoch(), resumed));
            }
        }
    }

    private static Acknowledgement resumed(
            Acknowledgement old,
            long firstOffset,
            long lastOffset,
            Acknowledgement.Type type,
            ShareSessionId acquiredBy) {
        return new Acknowledgement(
                old.partition(),
                firstOffset,
                lastOffset,
                type,
                old.deliveryCount(),
                old.delayMs(),
                old.reason(),
                old.pollSequence(),
                Optional.of(acquiredBy));
    }

    /// Returns one renewal for each resumed record, because any of their locks may have ended.
    private List<Acknowledgement> renewals() {
        var renewals = new ArrayList<Acknowledgement>();
        for (var decision : decisions) {
            var old = decision.acknowledgement();
            for (long offset = old.firstOffset(); offset <= old.lastOffset(); offset++) {
                renewals.add(
                        resumed(
                                old,
                                offset,
                                offset,
                                Acknowledgement.Type.RENEW,
                                old.acquiredBy().orElseThrow()));
            }
        }
        return renewals;
    }

    private static boolean isFromWorker(Acknowledgement.Type type) {
        return type != Acknowledgement.Type.UNDELIVERED && type != Acknowledgement.Type.GAP;
    }

    void start() {
        if (simulation.plan().hasMembers()) {
            heartbeat();
        }
        after(predecessor.isPresent() ? engine.pick(50, 50, 700, 2_000) : 50, () -> fetch(false));
    }

    /// Ends the session. Without a last poll, its locks remain until they expire.
    void close(Optional<SessionEnd> cause) {
        isClosed = true;
        end = cause;
        step++;
        if (cause.isPresent()) {
            var due = predecessor.isPresent() ? List.<Acknowledgement>of() : takeDue();
            predecessor = Optional.empty();
            poll(due);
            simulation.call(node, heartbeatOf(-1), _ -> {});
        }
    }

    /// Joins again without first being told that the group has forgotten the member.
    void joinAsNew() {
        memberEpoch = 0;
        engine.scheduleOn(node, 150, "join", () -> simulation.call(node, heartbeatOf(0), _ -> {}));
    }

    private String memberId() {
        return "m" + id.number();
    }

    private ShareEvent heartbeatOf(int epoch) {
        return new ShareEvent.Heartbeat(
                memberId(),
                epoch,
                "client",
                "host",
                "",
                Optional.of(new TreeSet<>(Set.of(ShareSimulation.TOPIC))));
    }

    private void heartbeat() {
        if (!isClosed) {
            simulation.call(
                    node,
                    heartbeatOf(memberEpoch),
                    result ->
                            memberEpoch =
                                    result.orElse(null) instanceof ShareResult.Membership member
                                            ? member.epoch()
                                            : 0);
            engine.scheduleOn(
                    node,
                    memberEpoch == 0 ? TIMEOUT_MS : HEARTBEAT_MS,
                    "heartbeat",
                    this::heartbeat);
        }
    }

    private void fetch(boolean wasEmpty) {
        if (predecessor.isPresent()) {
            poll(renewals());
            return;
        }
        var due = takeDue();
        boolean hasCapacity = hasCapacity();
        if (!due.isEmpty() || (hasCapacity && !wasEmpty)) {
            poll(due);
            return;
        }
        long waitMs = simulation.isFaulty() ? 2_000 : ShareLimits.MAX_WAIT_MS;
        if (hasCapacity) {
            call(
                    new ShareEvent.Await(id, demand(), (int) waitMs),
                    result -> fetch(!((ShareResult.Awaited) result).hasRecords()),
                    () -> fetch(false));
        }
        waitMs += TIMEOUT_MS;
        for (var decision : decisions) {
            waitMs = Math.min(waitMs, decision.dueMs() - engine.nowMs());
        }
        after(waitMs, () -> fetch(true));
    }

    /// Returns whether the worker processes one response after the other, and prefetches only one.
    /// That is how Kafka's consumers send late acknowledgements after an unclean election.
    private boolean isSequential() {
        return id.isKafka() && simulation.plan().hasUncleanElections();
    }

    private boolean hasCapacity() {
        return decisions.size() < window
                && (!isSequential()
                        || decisions.stream().map(Decision::sequence).distinct().count() < 2);
    }

    private List<Acknowledgement> takeDue() {
        Predicate<Decision> isDue = decision -> decision.dueMs() <= engine.nowMs();
        unanswered = decisions.stream().filter(isDue).toList();
        decisions.removeIf(isDue);
        return unanswered.stream().map(Decision::acknowledgement).toList();
    }

    private ShareDemand demand() {
        if (isClosed || predecessor.isPresent() || !hasCapacity()) {
            return ShareDemand.NONE;
        }
        var topics = new TreeSet<UUID>();
        var partitions = new TreeSet<TopicIdPartition>();
        if (id.isKafka()) {
            simulation.partitions().forEach(partition -> partitions.add(partition.id()));
        } else {
            topics.add(ShareSimulation.TOPIC_ID);
        }
        return new ShareDemand(
                topics, partitions, window - decisions.size(), maxBytes, id.isKafka());
    }

    private void poll(List<Acknowledgement> acknowledgements) {
        var abandoned = new TreeSet<TopicIdPartition>();
        if (id.isKafka() && simulation.isFaulty() && engine.chance(20)) {
            abandoned.add(simulation.randomPartition().id());
        }
        var poll =
                new ShareEvent.Poll(
                        id,
                        memberId(),
                        ++sequence,
                        receivedSequence,
                        acknowledgements,
                        abandoned,
                        demand(),
                        predecessor,
                        end);
        // A real session eventually gives up its acknowledgements too.
        Runnable retry =
                () ->
                        poll(
                                simulation.isFaulty() && predecessor.isEmpty() && engine.chance(50)
                                        ? List.of()
                                        : acknowledgements);
        call(poll, result -> onPolled((ShareResult.Polled) result), retry);
        after(TIMEOUT_MS, retry);
    }

    private void onPolled(ShareResult.Polled polled) {
        if (!isClosed) {
            receivedSequence = sequence;
            boolean hasResumed = predecessor.isPresent();
            predecessor = Optional.empty();
            unanswered = List.of();
            for (var acquisition : polled.acquired()) {
                acquisition.ranges().forEach(range -> read(acquisition, range));
            }
            fetch(polled.acquired().isEmpty() && !hasResumed);
        }
    }

    /// Reads acquired records from the log, and passes them to the worker in parts of random
    /// length.
    private void read(ShareResult.Acquisition acquisition, AcquiredRange range) {
        if (!id.isKafka()) {
            // A gRPC stream invalidates its earlier deliveries of these offsets.
            decisions.removeIf(decision -> decision.isReplacedBy(acquisition, range));
        }
        var log = simulation.partition(acquisition.partition());
        if (log.epoch() != acquisition.leaderEpoch() || simulation.isUnlucky()) {
            decide(0, log.id(), range, Acknowledgement.Type.UNDELIVERED, engine.pick(0, 500));
            return;
        }
        if (stall != null && stall.isActive()) {
            stall.onReceived(log.id(), range)
                    .ifPresent(
                            late ->
                                    decisions.add(
                                            new Decision(
                                                    engine.nowMs(), sequence, log.epoch(), late)));
            return;
        }
        if (tryReplaceWhileProcessing(log, range)) {
            return;
        }
        long first = range.firstOffset();
        for (long last = first; last <= range.lastOffset(); last++) {
            boolean isGap = log.read(last) == null;
            if (last == range.lastOffset()
                    || isGap != (log.read(last + 1) == null)
                    || engine.chance(400)) {
                var part =
                        new AcquiredRange(
                                first, last, id.isKafka() && !isGap ? 0 : range.deliveryCount());
                if (isGap) {
                    simulation.counters().gaps++;
                    decide(0, log.id(), part, Acknowledgement.Type.GAP);
                } else {
                    process(log.id(), part);
                }
                first = last + 1;
            }
        }
    }

    /// Sometimes works slowly on a record that an unclean election replaces meanwhile. Faults at
    /// random times would rarely let the worker prefetch the replacement before it acknowledges.
    private boolean tryReplaceWhileProcessing(SimSharePartition log, AcquiredRange range) {
        long offset = range.firstOffset();
        long lostOffsets = log.endOffset() - offset;
        if (!isSequential()
                || !simulation.isFaulty()
                || !decisions.isEmpty()
                || log.read(offset) == null
                || lostOffsets > 200
                || !engine.chance(150)) {
            return false;
        }
        if (simulation.plan().losesState() && engine.chance(500)) {
            stall = new SimStalledWorker(simulation, log, offset);
            return true;
        }
        decide(800, log.id(), new AcquiredRange(offset, offset, 0), Acknowledgement.Type.ACCEPT);
        engine.schedule(0, "elect", () -> log.electUncleanly((int) lostOffsets));
        if (engine.chance(500)) {
            engine.schedule(300, "fault", simulation::changeCoordinator);
        }
        return true;
    }

    private void process(TopicIdPartition partition, AcquiredRange range) {
        int workMs = simulation.isFaulty() ? engine.pick(0, 0, 20, 150) : 0;
        int lockMs = simulation.plan().lockMs();
        // Failures at random would rarely hit one record five times.
        if (simulation.isFaulty()
                && simulation.plan().isFailingAfter(5)
                && range.firstOffset() % 5 == 0) {
            decide(workMs, partition, range, Acknowledgement.Type.RELEASE);
            return;
        }
        if (!simulation.isFaulty() || !engine.chance(simulation.plan().failurePerMille())) {
            decide(workMs, partition, range, Acknowledgement.Type.ACCEPT);
            return;
        }
        switch (engine.nextInt(8)) {
            case 0 -> decide(workMs, partition, range, Acknowledgement.Type.REJECT);
            case 1 ->
                    decide(
                            lockMs + engine.nextInt(500),
                            partition,
                            range,
                            Acknowledgement.Type.ACCEPT);
            case 2 -> {
                decide(lockMs / 2, partition, range, Acknowledgement.Type.RENEW);
                decide(lockMs + 200, partition, range, Acknowledgement.Type.ACCEPT);
            }
            case 3 ->
                    decide(
                            workMs,
                            partition,
                            range,
                            Acknowledgement.Type.RELEASE,
                            engine.pick(0, 100, 1_500));
            case 4 -> {
                // The worker never acknowledges these records.
            }
            default -> decide(workMs, partition, range, Acknowledgement.Type.RELEASE);
        }
    }

    private void decide(
            int afterMs,
            TopicIdPartition partition,
            AcquiredRange range,
            Acknowledgement.Type type) {
        decide(afterMs, partition, range, type, Acknowledgement.DEFAULT_DELAY);
    }

    private void decide(
            int afterMs,
            TopicIdPartition partition,
            AcquiredRange range,
            Acknowledgement.Type type,
            int delayMs) {
        var reason = type == Acknowledgement.Type.REJECT ? "rejected by " + memberId() : "";
        var acknowledgement =
                new Acknowledgement(
                        partition,
                        range.firstOffset(),
                        range.lastOffset(),
                        type,
                        range.deliveryCount(),
                        delayMs,
                        reason,
                        id.isKafka() ? 0 : sequence);
        int leaderEpoch = simulation.partition(partition).epoch();
        long dueMs = engine.nowMs() + afterMs;
        if (isFromWorker(type) && isSequential()) {
            dueMs =
                    decisions.stream()
                            .filter(earlier -> earlier.sequence() < sequence)
                            .mapToLong(Decision::dueMs)
                            .reduce(dueMs, Math::max);
        }
        if (isFromWorker(type)) {
            simulation.history().addReadEpoch(acknowledgement, leaderEpoch);
        }
        decisions.add(new Decision(dueMs, sequence, leaderEpoch, acknowledgement));
    }

    private void call(ShareEvent event, Consumer<ShareResult> onResult, Runnable retry) {
        long inStep = step;
        simulation.call(
                node,
                event,
                result ->
                        endStep(
                                inStep,
                                () -> result.ifPresentOrElse(onResult, () -> after(100, retry))));
    }

    private void after(long delayMs, Runnable next) {
        long inStep = step;
        engine.scheduleOn(node, delayMs, "session timer", () -> endStep(inStep, next));
    }

    private void endStep(long inStep, Runnable next) {
        if (step == inStep) {
            step++;
            next.run();
        }
    }
}
