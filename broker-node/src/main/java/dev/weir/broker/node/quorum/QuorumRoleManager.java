// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.quorum;

import dev.weir.broker.cluster.controller.ControllerChangeListener;
import dev.weir.broker.cluster.controller.FormationClient;
import dev.weir.broker.cluster.controller.ObserverMetadataReplica;
import dev.weir.broker.cluster.controller.SwitchableMetadataSource;
import dev.weir.broker.cluster.formation.ClusterFormation;
import dev.weir.broker.cluster.formation.ClusterIdChangedException;
import dev.weir.broker.cluster.formation.core.FormationState;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.broker.foundation.config.ConfigException;
import dev.weir.broker.foundation.config.IgnoredSettings;
import dev.weir.broker.foundation.metadata.QuorumRole;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.node.ComponentConfigs;
import dev.weir.broker.node.NodeDirectories;
import dev.weir.broker.service.admin.voters.VoterChangeService;
import dev.weir.common.Endpoint;
import dev.weir.common.config.ConfigKeys;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.diskspace.DiskShortage;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.quorum.VoterDirectory;
import dev.weir.metadata.quorum.peer.VoterConnections;
import dev.weir.metadata.record.QuorumVoter;

import io.grpc.ManagedChannel;
import io.micrometer.core.instrument.MeterRegistry;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.LockSupport;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Supplier;

/// Switches a running node between the roles of voter and observer in the metadata quorum,
/// following the voter set in the Raft configuration (ADR 0031).
///
/// A voter runs a local Raft server, called its *member* in this class, and normally reads the
/// metadata from it. Other nodes subscribe to a *feed*, a stream of metadata updates from a voter.
///
/// | State of the node | Local Raft server | Source of metadata |
/// |---|---|---|
/// | Has not found its cluster yet (ADR 0038) | none | none |
/// | Observer | none | feed |
/// | Waiting to be added to the voter set | running | feed |
/// | Voter | running | local Raft server |
/// | Voter, [suspended][VoterSuspension] because its disk is full | none | feed |
/// | Voter, catching up after a suspension | running | feed |
///
/// An unneeded Raft server is harmless, but stopping a needed one can cost the quorum its majority.
/// The server is therefore stopped in only two cases: it cannot write to its disk, or the leader
/// reports a newer committed voter set without this node.
///
/// Thread-safe. After [#start], the role changes only on the manager's own thread.
final class QuorumRoleManager implements QuorumRoleAdmin, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(QuorumRoleManager.class);
    private static final long CHECK_MS = 1_000;
    private static final long POLL_MS = 10;

    /// How long a removed voter keeps reading from its member while it opens a feed.
    private static final long FEED_TIMEOUT_MS = 2_000;

    /// How long the leader has to confirm the removal of a member that Ratis has stopped. Otherwise
    /// Ratis is taken to have failed.
    private static final long CONFIRM_TIMEOUT_MS = 10_000;

    private static final long STOP_TIMEOUT_MS = 30_000;
    private static final int MAX_QUEUED_REQUESTS = 32;

    private final BrokerConfig config;
    private final SwitchableMetadataSource source;
    private final Optional<TimelinePosition> storedPosition;
    private final BooleanSupplier hasAssignedReplicas;
    private final Function<Endpoint, ManagedChannel> channelFactory;
    private final VoterConnections voterConnections;
    private final MeterRegistry meters;
    private final HaltCallback halt;
    private final VoterDirectory directory;
    private final QuorumFinder finder;
    private final ClusterFormation formation;
    private final LostVoterReplacer replacer;
    private final VoterSuspension suspension;
    private final CompletableFuture<Void> startFailure = new CompletableFuture<>();
    private final ScheduledThreadPoolExecutor thread =
            new ScheduledThreadPoolExecutor(1, new NamedThreadFactory("quorum-role"));
    private final List<Consumer<MetadataQuorum>> memberSettings = new CopyOnWriteArrayList<>();
    private final AtomicBoolean isCheckQueued = new AtomicBoolean();

    private volatile @Nullable VoterMetadataAccess member;
    private volatile @Nullable ObserverMetadataReplica observer;
    private volatile Runnable spaceReclaimer = () -> {};

    /// The reason for which Ratis has stopped the current member; null while it runs.
    private volatile @Nullable String stopReason;

    private volatile boolean isNodeRegistered;

    /// The node's metadata offset when the current member was started.
    private long offsetAtMemberStart;

    private boolean hasLoggedReplacedDisk;

    /// @param storedPosition the position under which the data directories were last used
    /// @param hasAssignedReplicas returns whether the node has applied an image to its replicas
    /// @param channelFactory opens a new channel to an internal listener
    QuorumRoleManager(
            BrokerConfig config,
            SwitchableMetadataSource source,
            Optional<TimelinePosition> storedPosition,
            BooleanSupplier hasAssignedReplicas,
            Function<Endpoint, ManagedChannel> channelFactory,
            VoterConnections voterConnections,
            MeterRegistry meters,
            HaltCallback halt) {
        this.config = config;
        this.source = source;
        this.storedPosition = storedPosition;
        this.hasAssignedReplicas = hasAssignedReplicas;
        this.channelFactory = channelFactory;
        this.voterConnections = voterConnections;
        this.meters = meters;
        this.halt = halt;
        directory = new VoterDirectory(config.metadataDir());
        finder = new QuorumFinder(config, channelFactory, voterConnections);
        formation =
                new ClusterFormation(
                        config,
                        new NodeDirectories(config)::hasClusterData,
                        new FormationClient(channelFactory)::describe);
        replacer = new LostVoterReplacer(config.nodeId());
        suspension = new VoterSuspension(config.metadataDir());
    }

    /// Takes the role that the metadata directory records, or the configured one if it records
    /// none.
    void start() {
        if (directory.runsMember(!config.isObserver() || formation.isInitialVoter())) {
            startMemberOrSuspend();
        }
        var started = member;
        if (started != null && started.quorum().isVoter()) {
            source.switchTo(started.replica());
        } else {
            source.switchTo(startObserver());
            checkSoon();
        }
        var _ =
                thread.scheduleWithFixedDelay(
                        this::checkSafely, CHECK_MS, CHECK_MS, TimeUnit.MILLISECONDS);
    }

    /// Returns the node's quorum member, if it runs one.
    Optional<VoterMetadataAccess> member() {
        return Optional.ofNullable(member);
    }

    /// Returns the node's progress in finding or forming its cluster.
    ClusterFormation formation() {
        return formation;
    }

    /// Returns a future that fails if the node can neither form nor join its cluster. It never
    /// completes normally.
    CompletableFuture<?> startFailure() {
        return startFailure;
    }

    /// See [LostVoterReplacer#enable].
    void enableVoterReplacement(VoterChangeService voterChanges) {
        replacer.enable(voterChanges);
    }

    /// Sets the task that runs every few seconds while the voter stays suspended. It must not
    /// block.
    void setSpaceReclaimer(Runnable reclaimer) {
        spaceReclaimer = reclaimer;
    }

    /// Returns the problem of a voter that is suspended because its disk is full. Does not block.
    Optional<NodeProblem> suspension() {
        return suspension.problem();
    }

    /// Returns the reason why the quorum cannot rely on this node while another one is stopped.
    /// Does not block.
    Optional<String> readinessFailure() {
        if (suspension.isActive()) {
            return suspension().map(NodeProblem::message);
        }
        var status = source.status();
        if (status.leaderId().isEmpty()) {
            return Optional.of("the metadata quorum has no leader");
        }
        // An observer remembers the last leader that it was told of, even without a connection.
        var feed = observer;
        if (feed != null && !feed.isReceiving()) {
            return Optional.of("the node receives no metadata from a voter that knows a leader");
        }
        if (isListedWithOtherDirectory(status, Optional.of(status.directoryId()))
                || replacer.isReplacing()) {
            return Optional.of("the node has not taken its place as a voter yet");
        }
        return member().flatMap(VoterMetadataAccess::readinessFailure);
    }

    /// Records that a controller has registered this process.
    void onRegistered() {
        isNodeRegistered = true;
        if (formation.state() instanceof FormationState.Formed formed) {
            var first = formed.initialVoters().stream().map(QuorumVoter::nodeId).toList();
            var current =
                    source.status().voters().stream()
                            .map(QuorumStatus.VoterStatus::nodeId)
                            .toList();
            IgnoredSettings.ofInitialNodes(config, first, current)
                    .ifPresent(ignored -> LOG.warn("{}", ignored.message()));
        }
    }

    /// Applies `setting` to the current member and to every later one.
    void configureMembers(Consumer<MetadataQuorum> setting) {
        memberSettings.add(setting);
        member().ifPresent(running -> setting.accept(running.quorum()));
    }

    private void startMemberOrSuspend() {
        try {
            startMember();
            suspension.end();
        } catch (QuorumException e) {
            if (!DiskShortage.isCauseOf(e)) {
                throw e;
            }
            suspension.begin();
            spaceReclaimer.run();
        }
    }

    /// Closes a member that has run out of disk space. Its files stay as they are.
    private void suspend() {
        suspension.begin();
        var failed = member;
        if (failed != null) {
            var _ = readFromFeed();
            member = null;
            failed.quorum().disableLeadershipTransfer();
            failed.close();
        }
        stopReason = null;
    }

    private VoterMetadataAccess startMember() {
        boolean hasQuorum = !config.bootstrapAddresses().isEmpty() || directory.wasEverRemoved();
        var quorum =
                MetadataQuorum.start(
                        ComponentConfigs.quorum(
                                config.withQuorumVoters(formation.quorumVoters()),
                                voterConnections,
                                meters,
                                hasQuorum),
                        ConfigKeys::validate,
                        suspension.intercept(halt, this::checkSoon),
                        this::onMemberStopped,
                        () -> isNodeRegistered);
        var started = new VoterMetadataAccess(config, quorum);
        offsetAtMemberStart = source.image().offset();
        member = started;
        // Applied after the member is visible, so that it cannot miss a setting that is added
        // meanwhile.
        memberSettings.forEach(setting -> setting.accept(quorum));
        // A new voter can become the controller at once, and must then read from its own member.
        var _ = quorum.subscribe(new ControllerChangeListener(this::checkSoonIfObserving));
        return started;
    }

    private ObserverMetadataReplica startObserver() {
        var started =
                new ObserverMetadataReplica(
                        config.clusterId(),
                        config.nodeId(),
                        source::image,
                        storedPosition,
                        hasAssignedReplicas,
                        this::feedAddresses,
                        channelFactory,
                        source::onPossibleLeaderChange);
        observer = started;
        started.start(halt);
        return started;
    }

    /// Returns no address while another process may be running as the voter with this node id, so
    /// that this one neither registers nor is rejected for good (ADR 0025).
    private List<Endpoint> feedAddresses() {
        if (!formation.isFormed()) {
            // The node must not register while it still reports that it has never belonged to a
            // cluster.
            return List.of();
        }
        return member().filter(running -> running.quorum().mayBeDuplicate()).isPresent()
                ? List.of()
                : finder.addresses();
    }

    private void onMemberStopped(String reason) {
        stopReason = reason;
        checkSoon();
    }

    private void checkSoonIfObserving() {
        if (observer != null) {
            checkSoon();
        }
    }

    private void checkSoon() {
        if (isCheckQueued.compareAndSet(false, true)) {
            try {
                thread.execute(this::checkSafely);
            } catch (RejectedExecutionException e) {
                LOG.debug("Not checking the quorum role because the node is shutting down", e);
            }
        }
    }

    private void checkSafely() {
        isCheckQueued.set(false);
        try {
            check();
        } catch (RuntimeException | Error e) {
            if (!thread.isShutdown()) {
                halt.halt("failed to update this node's role in the metadata quorum", e);
            }
        }
    }

    /// Looks for the cluster once, and starts the member if this node is an initial voter.
    private void form() {
        try {
            formation.poll();
            if (formation.isInitialVoter()) {
                startMemberOrSuspend();
            }
        } catch (ConfigException | QuorumException | ClusterIdChangedException e) {
            startFailure.completeExceptionally(e);
        }
    }

    private void check() {
        if (!formation.isFormed() && !startFailure.isDone()) {
            form();
        }
        if (!formation.isFormed() || startFailure.isDone()) {
            return;
        }
        if (suspension.takeRequest()) {
            suspend();
        }
        if (suspension.isActive() && suspension.mayResume()) {
            suspension.onResumeAttempt();
            startMemberOrSuspend();
        }
        finder.remember(source);
        var running = member;
        var reason = stopReason;
        if (running != null && reason != null) {
            handleStop(running, reason);
        } else if (running != null && running.quorum().isVoter()) {
            readFromMemberIfCaughtUp(running);
            if (running.quorum().leaderHint().isEmpty()) {
                leaveIfRemoved(running);
            }
        } else if (readFromFeed().isReceiving()) {
            checkForLostDirectory();
        } else if (finder.findLeader().isEmpty()) {
            finder.askConfiguredVoters();
        }
    }

    /// Keeps the feed until the member has caught up, because it may lack the space to do so. The
    /// target is fixed, so that a stream of changes cannot postpone the switch.
    private void readFromMemberIfCaughtUp(VoterMetadataAccess voter) {
        var previous = observer;
        if (previous != null && voter.quorum().image().offset() >= offsetAtMemberStart) {
            source.switchTo(voter.replica());
            observer = null;
            previous.close();
            LOG.info("This node is now a voter of the metadata quorum");
        }
    }

    private ObserverMetadataReplica readFromFeed() {
        var current = observer;
        if (current != null) {
            return current;
        }
        var started = startObserver();
        // Until the first response, an observer knows neither the leader nor the voters.
        var _ = await(started::isReceiving, FEED_TIMEOUT_MS, POLL_MS);
        source.switchTo(started);
        return started;
    }

    /// Halts the node unless a lack of space or a removal explains why Ratis has stopped the
    /// member.
    private void handleStop(VoterMetadataAccess stopped, String reason) {
        boolean isExplained =
                await(
                        () -> suspension.isRequested() || isRemoved(stopped.quorum()),
                        CONFIRM_TIMEOUT_MS,
                        CHECK_MS / 10);
        if (suspension.takeRequest()) {
            suspend();
        } else if (isExplained) {
            leave(stopped);
        } else if (!thread.isShutdown()) {
            halt.halt(reason, null);
        }
    }

    private void leaveIfRemoved(VoterMetadataAccess running) {
        // A member that is waiting to be added is not in the leader's configuration either.
        if (running.quorum().isVoter() && isRemoved(running.quorum())) {
            leave(running);
        }
    }

    private boolean isRemoved(MetadataQuorum quorum) {
        if (!quorum.divergences().isEmpty()) {
            return false;
        }
        var ownMetadata = TopicDefaults.metadataId(quorum.image());
        return finder.findLeader()
                .filter(leader -> ownMetadata.isEmpty() || ownMetadata.equals(leader.metadataId()))
                .flatMap(QuorumRole::committed)
                .filter(committed -> committed.index() >= quorum.votersIndex())
                // A voter from before a recovery must halt instead (ADR 0032).
                .filter(
                        committed ->
                                RecoveryEpoch.of(committed.index())
                                        == RecoveryEpoch.of(quorum.votersIndex()))
                .filter(committed -> !committed.contains(quorum.identity().directoryId()))
                .isPresent();
    }

    private void leave(VoterMetadataAccess removed) {
        // Recorded first, because the feed may halt the node, which must then start as an observer.
        recordRemoval();
        var _ = readFromFeed();
        member = null;
        removed.close();
        stopReason = null;
        LOG.info("This node was removed from the metadata quorum and continues as an observer");
    }

    private void recordRemoval() {
        try {
            directory.markRemoved();
        } catch (QuorumException e) {
            if (!DiskShortage.isCauseOf(e)) {
                throw e;
            }
            // The member that starts when there is space leaves again.
            suspension.begin();
        }
    }

    private boolean isListedWithOtherDirectory(QuorumStatus status, Optional<UUID> ownId) {
        return status.voters().stream()
                .filter(voter -> voter.nodeId() == config.nodeId())
                .anyMatch(voter -> !ownId.equals(Optional.of(voter.directoryId())));
    }

    private void checkForLostDirectory() {
        if (suspension.isActive()) {
            return;
        }
        var ownId = member().map(running -> running.quorum().identity().directoryId());
        if (!isListedWithOtherDirectory(source.status(), ownId)) {
            return;
        }
        if (!config.initialNodes().isEmpty()) {
            replacer.request();
        } else if (!hasLoggedReplacedDisk) {
            hasLoggedReplacedDisk = true;
            LOG.warn(
                    "The quorum lists this node with another metadata directory, so it runs as an"
                        + " observer and the quorum lacks a voter. To make it a voter again, run:"
                        + " weir cluster replace-voter {}",
                    config.nodeId());
        }
    }

    /// Polls `condition` until it holds, the timeout expires or the node shuts down.
    private boolean await(BooleanSupplier condition, long timeoutMs, long pollMs) {
        long endNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(timeoutMs);
        while (!condition.getAsBoolean()) {
            if (thread.isShutdown() || System.nanoTime() - endNs > 0) {
                return false;
            }
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(pollMs));
        }
        return true;
    }

    @Override
    public CompletableFuture<QuorumRole> describe() {
        var quorum = member().map(VoterMetadataAccess::quorum);
        var image = source.image();
        return CompletableFuture.completedFuture(
                new QuorumRole(
                        config.nodeId(),
                        quorum.map(running -> running.identity().directoryId()),
                        config.quorumAdvertisedAddress().toEndpoint(),
                        source.status().voters().stream()
                                .flatMap(
                                        voter ->
                                                NodeMetadataAccess.address(image, voter.nodeId())
                                                        .stream())
                                .toList(),
                        quorum.flatMap(MetadataQuorum::committedVoters),
                        TopicDefaults.metadataId(image),
                        config.startsOwnQuorum(),
                        suspension.isActive()));
    }

    @Override
    public CompletableFuture<UUID> prepare(List<QuorumVoter> voters, boolean validateOnly) {
        return submit(
                () -> {
                    // The node may not have noticed yet that it was removed earlier.
                    refreshNow();
                    try {
                        return prepareNow(voters, validateOnly);
                    } catch (QuorumException e) {
                        throw new RefusedException(String.valueOf(e.getMessage()));
                    }
                });
    }

    private UUID prepareNow(List<QuorumVoter> voters, boolean validateOnly) {
        if (!formation.isFormed()) {
            throw new RefusedException("it has not found the cluster yet; check its log");
        }
        if (suspension.isActive()) {
            throw new RefusedException("its metadata disk is full; free up space first");
        }
        VoterCandidateCheck.requireReachable(voters);
        var running = member;
        if (running == null) {
            var directoryId = VoterCandidateCheck.requireStartable(config);
            if (validateOnly) {
                return directoryId;
            }
            directory.renew(config.nodeId(), config.clusterId());
            running = startMember();
        }

        return running.quorum().identity().directoryId();
    }

    @Override
    public CompletableFuture<?> refresh() {
        return submit(
                () -> {
                    refreshNow();
                    return true;
                });
    }

    private void refreshNow() {
        checkSafely();
        member().ifPresent(this::leaveIfRemoved);
    }

    private <T> CompletableFuture<T> submit(Supplier<T> request) {
        return thread.getQueue().size() > MAX_QUEUED_REQUESTS || thread.isShutdown()
                ? CompletableFuture.failedFuture(
                        new RejectedExecutionException("the node is busy or stopping"))
                : CompletableFuture.supplyAsync(request, thread);
    }

    /// Waits for a role change that is in progress, and prevents further ones.
    void stopChanging() {
        thread.shutdown();
        finder.cancel();
        try {
            if (!thread.awaitTermination(STOP_TIMEOUT_MS, TimeUnit.MILLISECONDS)) {
                LOG.warn("A change of this node's quorum role did not finish before the shutdown");
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /// Stops the feed and the member. Call [#stopChanging] first.
    @Override
    public void close() {
        if (source.image().offset() > 0) {
            finder.remember(source);
        }
        Optional.ofNullable(observer).ifPresent(ObserverMetadataReplica::close);
        member().ifPresent(VoterMetadataAccess::close);
    }
}
