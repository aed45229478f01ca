// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.share.core.RecordMemoryBudget;
import dev.weir.broker.service.group.share.core.SessionEnd;
import dev.weir.broker.service.group.share.core.ShareEvent;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.broker.service.group.share.core.ShareResult;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.group.share.core.ShareTask;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.config.ConfigKey;
import dev.weir.common.config.GroupConfigKeys;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// Simulates a share group for one seed. The real coordinator runs on three nodes, and repeatedly
/// fails over. Workers, their sessions, the topic and the dead-letter topic are models, and the
/// messages between them are lost, delayed and repeated.
///
/// [ShareInvariantChecker] checks the delivery guarantees. This class checks two more invariants:
///
/// - `STUCK`: after the last fault, the group finishes all records. It then delivers new ones
///   without waiting for a timeout, and a further failover brings none back. Only a group of Kafka
///   consumers may wait for an operator to acknowledge a loss.
/// - `MEMORY`: a coordinator that closes has released exactly the memory that it charged.
final class ShareSimulation extends CoordinatorSimulation {

    static final String TOPIC = "t";
    static final UUID TOPIC_ID = SimGroupMetadata.topicId(1);
    static final int MAX_BACKOFF_MS = 1_000;

    private static final String GROUP = "g";
    private static final int NODES = 3;
    private static final GroupCoordinatorSettings SETTINGS =
            new GroupCoordinatorSettings(2_000, 200, 100, 1_000_000_000L, 2_000, 100, 300);
    private static final long FAULTY_MS = 8_000;

    /// Allows for the timeouts of a lost task and of the state of dead workers. It ends halfway
    /// between two timeouts of the waiting sessions, which would hide a missed notification.
    private static final long RECOVERY_MS = 135_000;

    /// Much shorter than the timeouts of scans and waits, so that a missed notification is noticed.
    private static final long DELIVERY_MS = 5_000;

    /// The offsets log and the length of the history between two coordinators.
    private record Checkpoint(List<SimOffsetsLog.Entry> log, int historySize) {
        static final Checkpoint EMPTY = new Checkpoint(List.of(), 0);
    }

    private final ShareSimulationPlan plan;
    private final ShareCounters counters = new ShareCounters();
    private final ShareHistory history = new ShareHistory();
    private final List<SimSharePartition> partitions = new ArrayList<>();
    private final List<SimShareSession> sessions = new ArrayList<>();
    private @Nullable RecordingShard currentShard;

    /// Receives the copy tasks of the append whose effects are being delivered.
    private List<ShareTask.CopyDeadLetters> committedCopies = new ArrayList<>();

    private Checkpoint checkpoint = Checkpoint.EMPTY;
    private long deadLettersFailUntilMs;
    private long lastNumber;

    /// Runs a seed to its end, and reports the first invariant violation.
    static SimulationResult run(long seed, boolean isTracing) {
        return new ShareSimulation(seed, isTracing).run(seed);
    }

    private ShareSimulation(long seed, boolean isTracing) {
        super(seed, isTracing);
        plan = ShareSimulationPlan.random(engine);
        for (int id = 1; id <= NODES; id++) {
            nodes().add(new SimCoordinatorNode(this, id));
        }
    }

    private SimulationResult run(long seed) {
        @Nullable InvariantViolation violation = null;
        try {
            start();
            runFor(FAULTY_MS);
            engine.trace("HEAL");
            heal();
            boolean hasFinished = finishes();
            for (var branch : history.lostBranches()) {
                new ShareInvariantChecker(this, history).checkHistory(branch);
            }
            var checker = new ShareInvariantChecker(this, history);
            checker.checkHistory(history.entries());
            if (!hasFinished) {
                throw new InvariantViolation("STUCK", "records are unfinished: " + progress());
            }
            checker.checkNothingIsLost();
        } catch (InvariantViolation e) {
            violation = e;
        } catch (RuntimeException | Error e) {
            violation = new InvariantViolation("BROKEN", e.toString(), e);
        }
        var trace = new ArrayList<String>();
        engine.traceTail().forEach(trace::add);
        return new SimulationResult(
                seed,
                violation,
                engine.nowMs(),
                engine.events(),
                engine.hash(),
                counters,
                plan.toString(),
                trace);
    }

    private void start() {
        metadata().start(1);
        metadata().create(TOPIC, 1);
        partitions.add(new SimSharePartition(this, new TopicIdPartition(TOPIC_ID, 0)));
        if (engine.chance(500)) {
            addPartition();
        }
        configure(GroupConfigKeys.SHARE_AUTO_OFFSET_RESET, "earliest");
        configure(
                GroupConfigKeys.SHARE_ORDERING,
                plan.ordering() == ShareSimulationPlan.Ordering.KEY ? "key" : "none");
        configure(GroupConfigKeys.DEAD_LETTER_TOPIC, plan.hasDeadLetterTopic() ? "dead" : "");
        configure(GroupConfigKeys.SHARE_LOCK_DURATION_MS, plan.lockMs());
        if (plan.explicitLimit() > 0) {
            configure(GroupConfigKeys.SHARE_DELIVERY_COUNT_LIMIT, plan.explicitLimit());
        }
        configure(GroupConfigKeys.SHARE_RETRY_BACKOFF_MS, plan.backoffMs());
        configure(GroupConfigKeys.SHARE_RETRY_BACKOFF_MAX_MS, MAX_BACKOFF_MS);
        configure(GroupConfigKeys.SHARE_MAX_RECORD_LOCKS, plan.maxLocks());
        configure(GroupConfigKeys.SHARE_MAX_PENDING_RECORDS, plan.maxPending());
        nodes().forEach(node -> metadata().register(node.id()));
        nodes().forEach(SimCoordinatorNode::start);
        // Every node must know the configuration before the first request.
        runFor(100);
        if (!plan.hasMembers()) {
            reset(partitions.getFirst(), 0);
        }
        for (int i = 0; i < plan.sessions(); i++) {
            sessions.add(openSession(null));
        }
        produce();
        new ShareFaultInjector(this).scheduleNext();
    }

    private void runFor(long durationMs) {
        long endMs = engine.nowMs() + durationMs;
        while (engine.step(endMs)) {
            // The history is checked at the end.
        }
    }

    private boolean finishes() {
        boolean isFinished = isFinishedAfter(RECOVERY_MS);
        boolean mayWait =
                plan.hasUncleanElections() && sessions.stream().allMatch(SimShareSession::isKafka);
        // No worker holds a lost record any more, so none has to be restarted.
        metadata().acknowledgeLosses();
        if (!isFinished && !(mayWait && isFinishedAfter(RECOVERY_MS))) {
            return false;
        }
        partitions.forEach(partition -> partition.append(2));
        if (!isFinishedAfter(DELIVERY_MS)) {
            return false;
        }
        log().compact();
        changeCoordinator();
        return isFinishedAfter(DELIVERY_MS);
    }

    private boolean isFinishedAfter(long durationMs) {
        runFor(durationMs);
        return partitions.size()
                == progress().stream()
                        .filter(
                                state ->
                                        state.counts().unfinished() == 0
                                                && state.nextOffset()
                                                        == partition(state.id()).endOffset())
                        .count();
    }

    private List<ShareGroupSnapshot.PartitionState> progress() {
        return currentShard == null
                ? List.of()
                : currentShard.shareGroups().stream()
                        .flatMap(group -> group.partitions().stream())
                        .toList();
    }

    private void produce() {
        if (!isFaulty()) {
            return;
        }
        var partition = randomPartition();
        if (partition.hasLeader()) {
            partition.append(engine.pick(1, 1, 3, 8));
        }
        for (var state : progress()) {
            switch (state.limit()) {
                case LOCKS -> counters.lockLimits++;
                case PENDING_RECORDS -> counters.pendingLimits++;
                case MEMORY -> counters.memoryLimits++;
                case NONE, ORDERING_CHANGE, DISK -> {}
            }
        }
        engine.schedule(engine.nextInt(600), "produce", this::produce);
    }

    ShareHistory history() {
        return history;
    }

    ShareSimulationPlan plan() {
        return plan;
    }

    @Override
    ShareCounters counters() {
        return counters;
    }

    @Override
    SimOffsetsLog.Plan logPlan() {
        return plan.log();
    }

    List<SimSharePartition> partitions() {
        return partitions;
    }

    SimSharePartition partition(TopicIdPartition id) {
        return partitions.get(id.partition());
    }

    SimSharePartition randomPartition() {
        return partitions.get(engine.nextInt(partitions.size()));
    }

    void addPartition() {
        metadata().grow(TOPIC);
        partitions.add(
                new SimSharePartition(this, new TopicIdPartition(TOPIC_ID, partitions.size())));
    }

    /// Returns one of the running nodes.
    SimCoordinatorNode randomNode() {
        var running = nodes().stream().filter(SimCoordinatorNode::isUp).toList();
        return running.get(engine.nextInt(running.size()));
    }

    SimCoordinatorNode coordinatorIn(ClusterImage image) {
        return nodes().get(SimGroupMetadata.groupsPartition(image).leader().orElseThrow() - 1);
    }

    void changeCoordinator() {
        metadata().lead(randomNode().id());
        if (plan.losesState()) {
            checkpoint = new Checkpoint(log().copyEntries(), history.entries().size());
        }
    }

    /// Makes the group forget deliveries. Either an unclean election truncates the offsets log, or
    /// all state disappears without a trace in the metadata, as in a deletion of the group.
    void loseState() {
        // A truncation would bring back the locks of an unanswered poll, which the checker cannot
        // know. A Kafka consumer that has since received the same records may acknowledge them.
        boolean isDeletion = engine.chance(400) || endsWithUnansweredKafkaPoll(checkpoint);
        engine.trace(isDeletion ? "the group is deleted" : "the offsets log is truncated");
        if (isDeletion) {
            checkpoint = Checkpoint.EMPTY;
        }
        log().restore(checkpoint.log());
        history.rollBack(checkpoint.historySize());
        metadata().lead(randomNode().id(), !isDeletion);
        sessions.forEach(SimShareSession::joinAsNew);
    }

    private boolean endsWithUnansweredKafkaPoll(Checkpoint kept) {
        var isAnswered = new TreeMap<ShareSessionId, Boolean>();
        for (var entry : history.entries().subList(0, kept.historySize())) {
            if (entry instanceof ShareHistory.Request request
                    && request.event() instanceof ShareEvent.Poll poll) {
                isAnswered.put(poll.session(), history.responseTo(request) != null);
            }
        }
        return isAnswered.entrySet().stream()
                .anyMatch(each -> each.getKey().isKafka() && !each.getValue());
    }

    /// Often has an operator restart Kafka's consumers and acknowledge the losses soon.
    void onLossRecorded() {
        if (engine.chance(600)) {
            engine.schedule(engine.nextInt(2_000), "acknowledge", this::acknowledgeLosses);
        }
    }

    private void acknowledgeLosses() {
        if (isFaulty()) {
            for (int i = 0; i < sessions.size(); i++) {
                if (sessions.get(i).isKafka()) {
                    replaceSession(i, Optional.of(SessionEnd.STOPPED), true);
                }
            }
            metadata().acknowledgeLosses();
        }
    }

    void configure(ConfigKey key, Object value) {
        metadata().configure(GROUP, key.name(), value.toString());
    }

    void failDeadLetterTopic(int durationMs) {
        deadLettersFailUntilMs = engine.nowMs() + durationMs;
    }

    /// @param previous the session whose deliveries the worker resumes, if it uses gRPC
    private SimShareSession openSession(@Nullable SimShareSession previous) {
        var node = randomNode();
        boolean isKafka = previous == null ? engine.chance(400) : previous.isKafka();
        var id = new ShareSessionId(metadata().incarnation(node.id()), ++lastNumber, isKafka);
        var session = new SimShareSession(this, node, id);
        if (previous != null && !isKafka) {
            session.resume(previous);
        }
        session.start();
        return session;
    }

    /// @param end empty if the session's last poll is lost
    void replaceSession(int index, Optional<SessionEnd> end, boolean resumes) {
        sessions.set(index, openSession(resumes ? sessions.get(index) : null)).close(end);
    }

    void replaceSessionsOf(SimCoordinatorNode crashed) {
        sessions.replaceAll(
                session ->
                        session.node().equals(crashed)
                                ? openSession(engine.chance(600) ? session : null)
                                : session);
    }

    /// Resets a partition's offset, and repeats that until it is confirmed.
    void reset(SimSharePartition partition, long offset) {
        var node = coordinatorIn(metadata().latest());
        var event = new ShareEvent.ResetOffsets(new TreeMap<>(Map.of(partition.id(), offset)));
        var results = new ArrayList<ShareResult>();
        if (node.isUp()
                && node.pausedUntilMs() <= engine.nowMs()
                && node.image().topics().partition(partition.id()).isPresent()) {
            submit(node, event, result -> result.ifPresent(results::add));
        }
        engine.schedule(
                500,
                "reset",
                () -> {
                    if (results.isEmpty()) {
                        reset(partition, offset);
                    }
                });
    }

    /// Returns whether a message or a read fails.
    boolean isUnlucky() {
        return isFaulty() && engine.chance(plan.lossPerMille());
    }

    /// Sends a request to the node that the sender considers the coordinator.
    ///
    /// @param callback called any number of times, with an empty value for an error
    void call(
            SimCoordinatorNode sender, ShareEvent event, Consumer<Optional<ShareResult>> callback) {
        if (sender.image().offset() > 0) {
            var node = coordinatorIn(sender.image());
            long runId = sender.runId();
            send(
                    node,
                    node.runId(),
                    () ->
                            submit(
                                    node,
                                    event,
                                    result -> send(sender, runId, () -> callback.accept(result))));
        }
    }

    /// Sends a message to one run of a node.
    private void send(SimCoordinatorNode node, long runId, Runnable onArrival) {
        if (node.runId() == runId && !isUnlucky()) {
            do {
                engine.scheduleOn(
                        node,
                        1 + engine.nextInt(isUnlucky() ? 2_000 : plan.delayMs()),
                        "message",
                        onArrival);
            } while (isUnlucky());
        }
    }

    private void submit(
            SimCoordinatorNode node, ShareEvent event, Consumer<Optional<ShareResult>> callback) {
        long callId = ++lastNumber;
        node.submit(
                GROUP,
                callId,
                new GroupEvent.Share(callId, event),
                new CoordinatorListener<>() {
                    @Override
                    public void onEffect(GroupEffect response) {
                        trace("response", response);
                        history.onResponse(response);
                        callback.accept(
                                response instanceof GroupEffect.ShareReply(_, var result)
                                        ? Optional.of(result)
                                        : Optional.empty());
                    }

                    @Override
                    public void onNotCoordinator() {
                        callback.accept(Optional.empty());
                    }
                });
    }

    @Override
    void onEffectWithoutCall(SimCoordinatorNode node, GroupEffect effect) {
        trace("task", effect);
        long runId = node.runId();
        Consumer<ShareEvent> report =
                outcome -> send(node, runId, () -> submit(node, outcome, _ -> {}));
        switch (((GroupEffect.RunShareTask) effect).task()) {
            case ShareTask.Scan scan ->
                    partition(scan.query().partition())
                            .scan(
                                    scan.query(),
                                    outcome ->
                                            report.accept(new ShareEvent.Scanned(scan, outcome)));
            case ShareTask.CopyDeadLetters task -> {
                committedCopies.add(task);
                send(node, runId, () -> report.accept(copy(task)));
            }
            case ShareTask.ReportLoss(_, var id) -> {
                counters.reportedLosses++;
                send(node, runId, partition(id)::recordLoss);
            }
        }
    }

    private ShareEvent copy(ShareTask.CopyDeadLetters task) {
        var copied = new ArrayList<Long>();
        if (task.leaderEpoch() != partition(task.partition()).epoch()) {
            return new ShareEvent.DeadLettersCopied(task, copied, "the leader has changed");
        }
        for (var letter : task.letters()) {
            if (engine.nowMs() < deadLettersFailUntilMs || isUnlucky()) {
                counters.failedCopies++;
                return new ShareEvent.DeadLettersCopied(task, copied, "the topic is offline");
            }
            var item = partition(task.partition()).read(letter.offset());
            if (item != null) {
                item.deadLetterAtMs = Math.min(item.deadLetterAtMs, engine.nowMs());
            }
            counters.deadLetters++;
            copied.add(letter.offset());
            if (engine.chance(200)) {
                break; // The attempt has reached its limit in bytes.
            }
        }
        return new ShareEvent.DeadLettersCopied(task, copied, "");
    }

    @Override
    void onCommitted(GroupStateRecord record, boolean isLast) {
        trace("committed", record);
        // Faults at random times would rarely fall between the batches of one append.
        if (isLast && isFaulty() && engine.chance(10)) {
            engine.schedule(0, "fault", this::changeCoordinator);
        }
    }

    private void trace(String label, Object value) {
        if (engine.isTracing()) {
            engine.trace(label + " " + value);
        }
    }

    @Override
    ObservedGroupShard newShard(int leaderEpoch) {
        var records = new RecordMemoryBudget(plan.memoryBytes() / 3);
        return new RecordingShard(leaderEpoch, new GroupMemoryBudget(plan.memoryBytes(), records));
    }

    /// Adds the inputs of a coordinator to the history.
    private final class RecordingShard extends ObservedGroupShard {
        private final int leaderEpoch;
        private final GroupMemoryBudget memory;
        private List<ShareTask.CopyDeadLetters> drainedCopies = new ArrayList<>();

        RecordingShard(int leaderEpoch, GroupMemoryBudget memory) {
            super(SETTINGS, memory, SimGroupMetadata.GROUPS);
            this.leaderEpoch = leaderEpoch;
            this.memory = memory;
        }

        private boolean isCurrent() {
            return log().isCurrentEpoch(leaderEpoch);
        }

        @Override
        void afterLoad() {
            trace("a coordinator starts in epoch", leaderEpoch);
            counters.coordinators++;
            if (isCurrent()) {
                currentShard = this;
            }
        }

        @Override
        void afterMetadata(ClusterImage image) {
            if (isCurrent()) {
                history.add(
                        new ShareHistory.Unfenced(
                                image.brokers().all().stream()
                                        .filter(broker -> !broker.isFenced())
                                        .map(BrokerState::incarnation)
                                        .collect(Collectors.toSet()),
                                engine.nowMs()));
            }
        }

        @Override
        void afterEvent(GroupEvent event) {
            trace(isCurrent() ? "request" : "request to a deposed coordinator", event);
            var call = (GroupEvent.Share) event;
            if (isCurrent()) {
                history.add(new ShareHistory.Request(call.callId(), call.event(), engine.nowMs()));
            } else if (call.event() instanceof ShareEvent.Poll poll) {
                history.addDeposed(call.callId(), poll);
            }
        }

        @Override
        void afterDrain(List<GroupStateRecord> records) {
            drainedCopies = new ArrayList<>();
            if (isCurrent()) {
                history.add(new ShareHistory.Drained(drainedCopies, engine.nowMs()));
            }
        }

        @Override
        void beforeEffects(List<GroupStateRecord> records) {
            committedCopies = drainedCopies;
        }

        @Override
        void afterClose() {
            if (memory.usedBytes() != 0) {
                throw new InvariantViolation(
                        "MEMORY", "a closed coordinator holds " + memory.usedBytes() + " bytes");
            }
        }
    }
}
