// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.service.coordinator.runtime.CoordinatorEnvironment;
import dev.weir.broker.service.coordinator.runtime.CoordinatorListener;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRecordCodec;
import dev.weir.broker.service.coordinator.runtime.CoordinatorRuntime;
import dev.weir.broker.service.coordinator.runtime.CoordinatorTopic;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.group.GroupCoordinator;
import dev.weir.broker.service.group.core.GroupCoordinatorSettings;
import dev.weir.broker.service.group.core.GroupCoordinatorShard;
import dev.weir.broker.service.group.core.GroupEffect;
import dev.weir.broker.service.group.core.GroupEvent;
import dev.weir.broker.service.group.core.GroupMemoryBudget;
import dev.weir.broker.service.group.core.GroupStateRecord;
import dev.weir.broker.service.group.wire.GroupStateRecordCodec;
import dev.weir.broker.service.transaction.TransactionCoordinator;
import dev.weir.broker.service.transaction.core.TransactionEffect;
import dev.weir.broker.service.transaction.core.TransactionEvent;
import dev.weir.broker.service.transaction.core.TransactionRecord;
import dev.weir.broker.service.transaction.core.TransactionSettings;
import dev.weir.broker.service.transaction.core.TransactionShard;
import dev.weir.broker.service.transaction.core.TransactionSnapshot;
import dev.weir.broker.service.transaction.wire.TransactionRecordCodec;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.sim.CrashPolicy;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Partition;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.shell.LocalPartition;

import org.jspecify.annotations.Nullable;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/// A machine in a [TransactionSimulation], with its disk and its broker process. The broker runs
/// the production code for partitions, the transaction coordinator and the group coordinator. It
/// receives cluster metadata with a delay.
final class SimTransactionNode implements SimulationEngine.Process, CoordinatorEnvironment {

    static final CoordinatorTopic STATE_TOPIC = TransactionCoordinator.STATE_TOPIC;

    private static final int SWEEP_MS = 300;

    /// The components of one run of the process.
    private record Broker(
            SimTransactionStorage storage,
            long registrationOffset,
            CoordinatorRuntime<
                            ExceptionCheckingShard<
                                    TransactionShard,
                                    TransactionEvent,
                                    TransactionEffect,
                                    TransactionRecord>,
                            TransactionEvent,
                            TransactionEffect,
                            TransactionRecord>
                    transactions,
            CoordinatorRuntime<
                            ExceptionCheckingShard<
                                    GroupCoordinatorShard,
                                    GroupCoordinatorShard.Input,
                                    GroupEffect,
                                    GroupStateRecord>,
                            GroupCoordinatorShard.Input,
                            GroupEffect,
                            GroupStateRecord>
                    groups) {}

    /// Ignores all effects, for events without a call.
    private record NoListener<F>() implements CoordinatorListener<F> {

        @Override
        public void onEffect(F effect) {}

        @Override
        public void onNotCoordinator() {}
    }

    private final TransactionSimulation simulation;
    private final Map<TopicIdPartition, Integer> shardEpochs = new HashMap<>();
    private final SimulationEngine engine;
    private final int id;
    private final SimTransactionLinks links;
    private SimulatedDisk disk = new SimulatedDisk();

    /// The disk after a power loss during the current event, whose remainder has no effect.
    private @Nullable SimulatedDisk crashedDisk;

    private @Nullable Broker broker;
    private ClusterImage image = ClusterImage.EMPTY;
    private long runId;
    private long startCount;
    private long pausedUntilMs;
    private long metadataBlockedUntilMs;

    SimTransactionNode(TransactionSimulation simulation, int id) {
        this.simulation = simulation;
        this.engine = simulation.engine();
        this.id = id;
        this.links = new SimTransactionLinks(simulation, this);
        SimNodeStorage.format(disk, new UUID(3, 0), id, SimPartitionController.directoryId(id));
    }

    int id() {
        return id;
    }

    UUID incarnation() {
        return new UUID(id, startCount);
    }

    SimTransactionLinks links() {
        return links;
    }

    /// Returns whether the process is running and its outputs take effect.
    boolean isUp() {
        return runId > 0 && crashedDisk == null;
    }

    long monotonicMs() {
        return engine.nowMs() + id * 100_000L;
    }

    @Override
    public String toString() {
        return "node " + id;
    }

    // ---- process

    @Override
    public long runId() {
        return runId;
    }

    @Override
    public long pausedUntilMs() {
        return pausedUntilMs;
    }

    @Override
    public void run(Runnable task) {
        task.run();
        if (crashedDisk != null) {
            simulation.counters().powerLosses++;
            die(crashedDisk, "loses power");
        } else {
            broker().storage()
                    .closingPartitions()
                    .forEach(simulation.checker().replicas()::recordCommitted);
            for (var partition : partitions()) {
                simulation.checker().replicas().checkAfterEvent(this, partition);
            }
        }
    }

    void start() {
        if (runId > 0) {
            return;
        }
        runId = ++startCount;
        pausedUntilMs = 0;
        metadataBlockedUntilMs = 0;
        engine.trace(this + " starts");
        var controller = simulation.controller();
        long registrationOffset = controller.register(id, incarnation());
        var storage = new SimTransactionStorage(simulation, this, disk);
        var plan = simulation.plan();
        var settings = new TransactionSettings(plan.idExpirationMs(), plan.maxEpoch(), 1 << 20);
        var groupSettings = new GroupCoordinatorSettings(600, 200, 100, plan.offsetsRetentionMs());
        broker =
                new Broker(
                        storage,
                        registrationOffset,
                        newRuntime(
                                STATE_TOPIC,
                                new TransactionRecordCodec(),
                                (partition, epoch) -> {
                                    shardEpochs.put(partition, epoch);
                                    return new TransactionShard(partition.partition(), settings);
                                },
                                this::onTransactionEffect),
                        newRuntime(
                                GroupCoordinator.OFFSETS_TOPIC,
                                new GroupStateRecordCodec(),
                                (partition, epoch) ->
                                        new GroupCoordinatorShard(
                                                groupSettings,
                                                new GroupMemoryBudget(Long.MAX_VALUE),
                                                partition,
                                                epoch),
                                this::onGroupEffect));
        engine.scheduleOn(this, engine.nextInt(30), "unfence", () -> controller.unfence(id));
    }

    private <S extends CoordinatorShard<E, F, R>, E, F extends CoordinatorShard.Effect, R>
            CoordinatorRuntime<ExceptionCheckingShard<S, E, F, R>, E, F, R> newRuntime(
                    CoordinatorTopic topic,
                    CoordinatorRecordCodec<R> codec,
                    CoordinatorRuntime.ShardFactory<S> shards,
                    Consumer<F> sender) {
        CoordinatorRuntime.ShardFactory<ExceptionCheckingShard<S, E, F, R>> checked =
                (partition, epoch) -> new ExceptionCheckingShard<>(shards.create(partition, epoch));
        return new CoordinatorRuntime<>(
                id,
                new CoordinatorRuntime.Definition<>(topic, codec, checked, sender, SWEEP_MS),
                this);
    }

    /// Kills the process, which starts again later. The page cache survives.
    void crash() {
        if (isUp()) {
            simulation.counters().crashes++;
            die(disk.restarted(), "crashes");
        }
    }

    /// Cuts the power after one of the next disk operations, which loses unflushed data.
    void losePowerSoon() {
        if (isUp()) {
            long operation = disk.operations() + 1 + engine.nextInt(20);
            var policy = CrashPolicy.random(engine.random.nextLong());
            disk.observe(
                    _ -> {
                        if (disk.operations() == operation) {
                            crashedDisk = disk.crashed(policy);
                        }
                    });
        }
    }

    private void die(SimulatedDisk remains, String how) {
        engine.trace(this + " " + how);
        disk = remains;
        crashedDisk = null;
        broker = null;
        image = ClusterImage.EMPTY;
        runId = 0;
        links.onProcessDied();
        long lastStart = startCount;
        engine.schedule(
                engine.nextInt(100),
                "fence",
                () -> {
                    if (startCount == lastStart) {
                        simulation.controller().fence(id);
                    }
                });
        engine.schedule(engine.nextInt(engine.pick(30, 400, 1_500)), "start", this::start);
    }

    /// Pauses the process, as SIGSTOP does.
    void pause(int ms) {
        pausedUntilMs = Math.max(pausedUntilMs, engine.nowMs() + ms);
    }

    /// Withholds metadata from the process for `ms` milliseconds.
    void blockMetadata(int ms) {
        metadataBlockedUntilMs = Math.max(metadataBlockedUntilMs, engine.nowMs() + ms);
        engine.scheduleOn(this, ms, "image", () -> onImage(simulation.controller().latest()));
    }

    /// Cancels a pending power loss, and starts the process if it is down.
    void heal() {
        disk.observe(_ -> {});
        start();
    }

    // ---- metadata and partitions

    /// Schedules the delivery of a metadata image.
    void deliverImage(ClusterImage next) {
        int maxMs = simulation.isFaulty(300) ? simulation.plan().imageMs() : 5;
        engine.scheduleOn(this, 1 + engine.nextInt(maxMs), "image", () -> onImage(next));
    }

    private void onImage(ClusterImage next) {
        boolean isNew =
                next.offset() > image.offset() && next.offset() >= broker().registrationOffset();
        if (isNew && engine.nowMs() >= metadataBlockedUntilMs) {
            image = next;
            broker().storage().apply(next);
            broker().transactions().onSnapshot(next);
            broker().groups().onSnapshot(next);
        }
    }

    /// Returns a partition's leader according to this node's metadata.
    OptionalInt leaderOf(TopicIdPartition partition) {
        var state = image.topics().partition(partition);
        return state.isPresent() ? state.get().leader() : OptionalInt.empty();
    }

    Collection<LocalPartition> partitions() {
        return broker == null ? List.of() : broker.storage().partitions();
    }

    Optional<LocalPartition> local(TopicIdPartition partition) {
        return broker == null ? Optional.empty() : broker.storage().local(partition);
    }

    private Broker broker() {
        return Objects.requireNonNull(broker);
    }

    // ---- coordinators

    @Override
    public void schedule(long delayMs, Runnable task) {
        engine.scheduleOn(this, delayMs, "coordinator task", task);
    }

    @Override
    public CoordinatorTimestamp now() {
        return new CoordinatorTimestamp(monotonicMs(), simulation.wallMs());
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public Optional<Partition> replica(TopicIdPartition partition) {
        return local(partition).map(replica -> replica);
    }

    /// Returns the leader epoch of this node's latest shard of a `__transaction_state` partition.
    int shardEpoch(TopicIdPartition partition) {
        return shardEpochs.getOrDefault(partition, -1);
    }

    /// Passes a client's request to the transaction coordinator.
    void submit(TransactionEvent.Request request, CoordinatorListener<TransactionEffect> listener) {
        broker().transactions()
                .submitWhenLoaded(
                        ResourceOwner.SYSTEM,
                        _ -> simulation.shardOf(request.transactionalId()),
                        request.callId(),
                        request,
                        listener);
    }

    /// Passes a client's event to the group coordinator.
    void submit(
            String group,
            long callId,
            GroupEvent event,
            CoordinatorListener<GroupEffect> listener) {
        broker().groups()
                .submit(
                        _ -> TransactionSimulation.GROUPS_PARTITION,
                        callId,
                        new GroupCoordinatorShard.Input(group, event),
                        listener);
    }

    /// Passes a message to its coordinator or participant.
    ///
    /// @param partition the partition whose leader it is for
    void receive(TopicIdPartition partition, TransactionMessage message) {
        long noCall = CoordinatorShard.Effect.NO_CALL;
        switch (message) {
            case TransactionMessage.ToCoordinator it ->
                    broker().transactions()
                            .submit(
                                    _ -> partition,
                                    noCall,
                                    new TransactionEvent.MessageReceived(it),
                                    new NoListener<>());
            case TransactionMessage.ToParticipant it
                    when partition.equals(TransactionSimulation.GROUPS_PARTITION) ->
                    broker().groups()
                            .submit(
                                    _ -> partition,
                                    noCall,
                                    GroupCoordinatorShard.Input.of(it),
                                    new NoListener<>());
            case TransactionMessage.ToParticipant it ->
                    local(partition).ifPresent(replica -> replica.onTransactionMessage(it));
        }
    }

    private void onTransactionEffect(TransactionEffect effect) {
        switch (effect) {
            case TransactionEffect.Send(var message) -> links.send(message);
            case TransactionEffect.Decided decided -> simulation.checker().onDecided(decided);
            case TransactionEffect.Response _ ->
                    throw new InvariantViolation("BROKEN", effect + " has no recipient");
        }
    }

    private void onGroupEffect(GroupEffect effect) {
        if (!(effect instanceof GroupEffect.SendMessage(var message))) {
            throw new InvariantViolation("BROKEN", effect + " has no recipient");
        }
        if (message instanceof TransactionMessage.Acknowledgement acknowledgement) {
            simulation.checker().onGroupsAcknowledge(acknowledgement);
        }
        links.send(message);
    }

    /// Returns the transactional ids that this node coordinates, or empty while it loads them. The
    /// future completes in the node's next event.
    CompletableFuture<Optional<List<TransactionSnapshot>>> transactionalIds() {
        return broker().transactions().readAll(checked -> checked.shard().snapshots());
    }
}
