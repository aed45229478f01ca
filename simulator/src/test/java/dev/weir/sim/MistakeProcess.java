// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEffect;
import dev.weir.broker.cluster.lifecycle.core.LifecycleEvent;
import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.metadata.DirectoryOriginCheck;
import dev.weir.broker.foundation.metadata.ReplicaAssignmentApplier;
import dev.weir.broker.foundation.problem.NodeProblemRegistry;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.admin.retention.RetentionWarningMonitor;
import dev.weir.common.Endpoint;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.LogDirectoryConfig;
import dev.weir.log.disk.Disk;
import dev.weir.log.error.LogException;
import dev.weir.log.journal.JournalConfig;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.ReplicaFault;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.Clocks;
import dev.weir.replica.KeyHashMemory;
import dev.weir.replica.PartitionDependencies;
import dev.weir.replica.ReplicaControllerChannel;
import dev.weir.replica.core.ReplicaEffect;
import dev.weir.replica.shell.LocalPartition;
import dev.weir.replica.storage.DataDirectories;
import dev.weir.replica.storage.DataDirectory;
import dev.weir.replica.storage.DataDirectoryConfig;
import dev.weir.replica.storage.DirectoryDependencies;
import dev.weir.replica.storage.DirectoryScrubber;
import dev.weir.replica.storage.NodeStorageStartupState;
import dev.weir.replica.throttle.CatchUpThrottles;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/// One broker process in the simulation of operator mistakes ([MistakeSimulation]). It runs the
/// production code for the data directory, the broker lifecycle and the [RetentionWarningMonitor],
/// wired together as in a real `BrokerNode`.
final class MistakeProcess implements SimulationEngine.Process, ReplicaControllerChannel {
    private static final int JOURNAL_BLOCK_BYTES = 512;

    private static final LogDirectoryConfig BUDGETS =
            new LogDirectoryConfig(1 << 20, 64, 1 << 20, 256, 1 << 10, 4 << 10)
                    .withJournal(new JournalConfig(JOURNAL_BLOCK_BYTES, 4 << 10, 8));
    private static final int TICK_MS = 50;
    private static final LifecycleSettings LIFECYCLE =
            new LifecycleSettings(100, 500, TICK_MS, 300, 1_000_000, 1_000, 8);
    private static final int LAG_TIME_MS = 600;
    private static final int RETENTION_CHECK_MS = 200;
    private static final int SCRUB_INTERVAL_MS = 3_000;

    /// By node id. Parsing a configuration is slow.
    private static final Map<Integer, BrokerConfig> CONFIGS = new ConcurrentHashMap<>();

    private final MistakeCluster cluster;
    private final MistakeMachine machine;

    /// The machine replaces its disk object when the process ends.
    private final Disk disk;

    private final UUID incarnation;
    private final SimStorageThreads threads;
    private final DataDirectories data;
    private final DirectoryOriginCheck origins;
    private final NodeProblemRegistry problems = new NodeProblemRegistry();
    private final SimRemoteReader remoteReader = new SimRemoteReader();
    private final RetentionWarningMonitor monitor;
    private final BrokerLifecycle lifecycle;
    private ClusterImage received = ClusterImage.EMPTY;
    private ClusterImage applied = ClusterImage.EMPTY;
    private long registrationOffset = Long.MAX_VALUE;
    private @Nullable ReplicaAssignmentApplier applier;
    private SortedMap<TopicIdPartition, ReplicaFault> faults = new TreeMap<>();
    private boolean isLive;

    /// Opens the machine's data directory.
    MistakeProcess(MistakeCluster cluster, MistakeMachine machine) {
        this.cluster = cluster;
        this.machine = machine;
        disk = machine.disk();
        incarnation = cluster.uuid();
        threads = new SimStorageThreads(cluster.engine(), this);
        var ports =
                new PartitionDependencies(
                        new MistakeLinks(cluster, this),
                        this,
                        message -> cluster.coordinator().receive(this, message),
                        CatchUpThrottles.unlimited(),
                        _ -> {},
                        Optional.empty(),
                        new KeyHashMemory(Long.MAX_VALUE),
                        remoteReader);
        data =
                DataDirectories.open(
                        directoryConfig(machine.id()),
                        List.of(),
                        new DirectoryDependencies(
                                ports, id -> post(new LifecycleEvent.DirectoryFailed(id))),
                        (config, dependencies, _) -> openDirectory(config, dependencies));
        origins = new DirectoryOriginCheck(data.origins());
        var config = CONFIGS.computeIfAbsent(machine.id(), MistakeProcess::brokerConfig);
        monitor = new RetentionWarningMonitor(config, data, problems);
        lifecycle = new BrokerLifecycle(LIFECYCLE, registration(data.startupState()));
    }

    SimRemoteReader remoteReader() {
        return remoteReader;
    }

    private static DataDirectoryConfig directoryConfig(int nodeId) {
        return new DataDirectoryConfig(
                MistakeMachine.DATA,
                MistakeCluster.CLUSTER_ID,
                nodeId,
                1,
                1,
                1,
                1,
                16 << 10,
                LAG_TIME_MS,
                RETENTION_CHECK_MS,
                BUDGETS,
                new DirectoryScrubber.Rate(1 << 30, SCRUB_INTERVAL_MS));
    }

    private static BrokerConfig brokerConfig(int nodeId) {
        return BrokerConfig.of(
                Map.of(
                        "cluster.id", MistakeCluster.CLUSTER_ID.toString(),
                        "node.id", Integer.toString(nodeId),
                        "quorum.voters", nodeId + "@127.0.0.1:9403",
                        "data.dir", MistakeMachine.DATA.toString()));
    }

    private DataDirectory openDirectory(DataDirectoryConfig config, DirectoryDependencies ports) {
        var clocks = new Clocks(Clock.of(() -> cluster.storageMs() * 1_000_000, cluster::wallMs));
        return DataDirectory.open(
                config,
                new DataDirectory.Environment(disk, machine.bootId(), clocks, incarnation, ports),
                threads.executors(),
                cluster.engine().random.split()::nextLong);
    }

    private ControllerCommand.RegisterBroker registration(NodeStorageStartupState start) {
        return new ControllerCommand.RegisterBroker(
                machine.id(),
                incarnation,
                0,
                new Endpoint(machine.endpoint().host(), 9092),
                machine.endpoint(),
                Optional.empty(),
                start.directories(),
                FeatureLevels.MIN_WEIR_VERSION_LEVEL,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                start.isSameBoot(),
                start.unverified(),
                start.recentIncarnations(),
                start.stale(),
                start.offline(),
                start.tornJournals());
    }

    void start() {
        cluster.quorum().onStarted(this);
        post(new LifecycleEvent.Started());
        cluster.engine().scheduleOn(this, TICK_MS, "lifecycle", this::tick);
    }

    @Override
    public long runId() {
        return machine.disk().equals(disk) ? 1 : 0;
    }

    @Override
    public long pausedUntilMs() {
        return 0;
    }

    @Override
    public void run(Runnable task) {
        task.run();
    }

    /// Ends the process with an error.
    void halt(String reason) {
        if (runId() > 0) {
            cluster.trace(machine + " halts: " + reason);
            machine.crash();
        }
    }

    MistakeMachine machine() {
        return machine;
    }

    UUID incarnation() {
        return incarnation;
    }

    SimStorageThreads threads() {
        return threads;
    }

    DataDirectories data() {
        return data;
    }

    boolean isLive() {
        return isLive;
    }

    /// Returns whether a controller has registered this process.
    boolean isRegistered() {
        return registrationOffset != Long.MAX_VALUE;
    }

    /// Returns the last image that the process has received.
    ClusterImage received() {
        return received;
    }

    /// Returns the last image that was applied to the replicas.
    ClusterImage applied() {
        return applied;
    }

    /// Returns the position that the metadata must continue, or empty if any will do.
    Optional<TimelinePosition> position() {
        return received.position().or(origins::latestPosition);
    }

    Optional<LocalPartition> local(TopicIdPartition id) {
        return data.partitions()
                .find(id)
                .filter(LocalPartition.class::isInstance)
                .map(LocalPartition.class::cast);
    }

    /// Returns the problems that the node reports to the health check.
    List<NodeProblem> problems() {
        monitor.checkQuarantine();
        return problems.current();
    }

    void onImage(ClusterImage image) {
        received = image;
        if (image.offset() < registrationOffset) {
            return;
        }
        if (applier == null) {
            var refusal = origins.refusal(image);
            if (refusal.isPresent()) {
                cluster.counters().refusedMetadata++;
                machine.report(TimelineRelation.DIVERGED);
                halt(refusal.get());
                return;
            }
            applier =
                    new ReplicaAssignmentApplier(
                            machine.id(),
                            Map.of(),
                            data.partitions(),
                            registrationOffset,
                            this::onApplied);
            reportFileConfigs(image);
        }
        applier.apply(image);
    }

    private void reportFileConfigs(ClusterImage image) {
        if (TopicDefaults.unreportedBrokers(image).contains(machine.id())) {
            var report =
                    new ControllerCommand.ReportFileConfigs(
                            machine.id(),
                            cluster.plan().voterIds(),
                            new TreeMap<>(),
                            cluster.uuid());
            cluster.quorum().submit(this, report, _ -> {});
        }
    }

    private void onApplied(ClusterImage image) {
        applied = image;
        monitor.onImage(image);
        checkFaults();
        post(new LifecycleEvent.ImageApplied(image));
    }

    private void tick() {
        cluster.engine().scheduleOn(this, TICK_MS, "lifecycle", this::tick);
        checkFaults();
        step(new LifecycleEvent.Tick());
    }

    private void checkFaults() {
        var current = new TreeMap<TopicIdPartition, ReplicaFault>();
        for (var partition : data.partitions().all()) {
            partition
                    .fault()
                    .ifPresent(it -> current.put(partition.id(), ReplicaFault.valueOf(it.name())));
        }
        if (!current.equals(faults)) {
            faults = current;
            cluster.trace(machine + " reports " + current);
            post(new LifecycleEvent.FaultyReplicas(current));
        }
    }

    private void post(LifecycleEvent event) {
        cluster.engine().scheduleOn(this, 0, "membership", () -> step(event));
    }

    private void step(LifecycleEvent event) {
        try {
            lifecycle.handle(event, cluster.engine().nowMs()).forEach(this::execute);
        } catch (LogException e) {
            halt(String.valueOf(e.getMessage()));
        }
    }

    private void execute(LifecycleEffect effect) {
        switch (effect) {
            case LifecycleEffect.CallController(var callId, var command, _) ->
                    cluster.quorum()
                            .submit(
                                    this,
                                    command,
                                    result ->
                                            post(new LifecycleEvent.CallCompleted(callId, result)));
            case LifecycleEffect.MarkUnproven(var id) -> data.partitions().markUnverified(id);
            case LifecycleEffect.StartApplyingMetadata(var offset) -> {
                data.onRegistered(offset);
                registrationOffset = offset;
                cluster.engine().scheduleOn(this, 0, "image", () -> onImage(received));
            }
            case LifecycleEffect.OpenSession _, LifecycleEffect.SendHeartbeat _ ->
                    cluster.quorum().heartbeat(this);
            case LifecycleEffect.ReadLogEnds(var partitions) -> readLogEnds(partitions);
            case LifecycleEffect.CompleteIsrProposal(var id, var number, var outcome) ->
                    local(id)
                            .ifPresent(
                                    it -> threads.runNow(() -> it.onIsrResponse(number, outcome)));
            case LifecycleEffect.LivenessChanged(var live) -> isLive = live;
            case LifecycleEffect.RejectedAsDuplicate(var reason) -> {
                cluster.counters().rejectedClones++;
                halt(reason);
            }
            case LifecycleEffect.Terminate(var reason) -> halt(reason);
            case LifecycleEffect.LogWaiting _,
                    LifecycleEffect.LogDecommissioned _,
                    LifecycleEffect.LeadersMoved _ -> {}
        }
    }

    private void readLogEnds(SortedSet<TopicIdPartition> partitions) {
        var ends = new TreeMap<TopicIdPartition, ControllerCommand.LogEnd>();
        for (var id : partitions) {
            local(id)
                    .filter(partition -> partition.status().offlineReason().isEmpty())
                    .map(LocalPartition::log)
                    .map(log -> new ControllerCommand.LogEnd(log.latestEpoch(), log.logEndOffset()))
                    .ifPresent(end -> ends.put(id, end));
        }
        post(new LifecycleEvent.LogEndsRead(ends));
    }

    @Override
    public void proposeIsr(TopicIdPartition partition, ReplicaEffect.ProposeIsr proposal) {
        post(new LifecycleEvent.IsrProposed(partition, proposal));
    }

    @Override
    public void confirmFsync(TopicIdPartition partition, ReplicaEffect.ConfirmFsync confirmation) {
        post(new LifecycleEvent.FsyncCovered(partition, confirmation));
    }

    @Override
    public void reportIncompleteLeader(
            TopicIdPartition partition, ReplicaEffect.ReportIncompleteLeader kept) {
        post(new LifecycleEvent.LeaderLacksRecords(partition, kept));
    }
}
