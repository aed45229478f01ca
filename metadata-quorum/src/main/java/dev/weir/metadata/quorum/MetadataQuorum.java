// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.ControllerEventLoop;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.controller.RetryingBrokerPortProbe;
import dev.weir.metadata.controller.TcpBrokerPortProbe;
import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.controller.core.ConfigValidator;
import dev.weir.metadata.history.FileMetadataHistory;
import dev.weir.metadata.history.HistoryRetention;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.quorum.peer.SupersededMarker;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.quorum.peer.VoterIntegrityFile;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.time.Clock;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.SortedMap;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/// Runs this node's member of the metadata quorum, and provides access to the current cluster
/// metadata, the controller and the metadata history.
///
/// Thread-safe.
public final class MetadataQuorum implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataQuorum.class);

    private final MetadataDirectory directory;
    private final FileMetadataHistory history;
    private final ImagePublisher publisher = new ImagePublisher();
    private final RecentBatches recentBatches = new RecentBatches();
    private final ControllerEventLoop controller;
    private final VoterAdmissionGate gate;
    private final RatisMetadataLog log;
    private final QuorumMemberWatchdog monitor;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private MetadataQuorum(
            QuorumConfig config,
            ConfigValidator configValidator,
            HaltCallback halt,
            BooleanSupplier isNodeRegistered,
            MetadataDirectory directory) {
        this.directory = directory;
        var tuning = config.tuning();
        MetadataDiskReserve.refill(directory, tuning.ballastBytes());
        MetadataDiskReserve.requireRoomForRatis(directory);
        RaftGroupDirectory.makeDurable(directory);
        var limits =
                new HistoryRetention(
                        tuning.history().retentionMs(), tuning.history().retentionBytes());
        history = FileMetadataHistory.open(directory.historyPath(), limits, Clock.SYSTEM);
        history.corruption()
                .ifPresent(
                        corruption ->
                                LOG.warn(
                                        "Discarded older metadata history because of a corrupt"
                                                + " file: {}",
                                        corruption));
        controller =
                new ControllerEventLoop(
                        tuning.controller(),
                        configValidator,
                        new RetryingBrokerPortProbe(new TcpBrokerPortProbe()),
                        halt,
                        config.nodeId());
        // Read before the log starts, because entries applied afterwards could exceed the log end
        // that is checked below.
        var appliedOffset = history.latestOffset();
        try {
            gate =
                    new VoterAdmissionGate(
                            directory,
                            config.connections(),
                            publisher::image,
                            history::imageAt,
                            halt);
        } catch (RuntimeException e) {
            history.close();
            throw e;
        }
        MicrometerMetricRegistries.route(directory.identity().peerId(), config.meters());
        try {
            gate.addresses().configure(RaftPeerIds.addresses(config.voters()));
            log =
                    RatisMetadataLog.start(
                            config,
                            directory,
                            new MetadataLoader(
                                    history,
                                    recentBatches,
                                    directory.ballast(),
                                    publisher,
                                    controller),
                            gate,
                            halt);
        } catch (RuntimeException e) {
            gate.close();
            MicrometerMetricRegistries.unroute(directory.identity().peerId());
            history.close();
            throw e;
        }
        try {
            requireCompleteLog(appliedOffset, log.isSoleVoter());
        } catch (RuntimeException e) {
            log.close();
            gate.close();
            MicrometerMetricRegistries.unroute(directory.identity().peerId());
            history.close();
            throw e;
        }
        controller.setRollbackHandler(
                new RollbackHalter(directory.path(), this::voters, isNodeRegistered, halt));
        controller.start(log, new RatisVoterReconfigurer(log, tuning.maxElectionTimeoutMs()));
        monitor = QuorumMemberWatchdog.start(log, tuning.snapshots().intervalMs(), halt);
        monitor.addCheck(() -> MetadataDiskReserve.refill(directory, tuning.ballastBytes()));
        monitor.addCheck(new VoterAddressUpdater(log, gate)::check);
        watchForDuplicate(config);
    }

    /// Checks in the background whether a different voter that `quorum.voters` lists under this
    /// node id is still running.
    private void watchForDuplicate(QuorumConfig config) {
        config.voters().stream()
                .filter(voter -> voter.nodeId() == config.nodeId())
                .filter(voter -> !voter.directoryId().equals(identity().directoryId()))
                .findFirst()
                .map(
                        voter ->
                                RaftPeerIds.peer(
                                        voter.nodeId() + "-" + voter.directoryId(),
                                        voter.host(),
                                        voter.port()))
                .ifPresent(
                        peer ->
                                gate.duplicates()
                                        .watch(
                                                peer.getId().toString(),
                                                peer.getAddress(),
                                                log::isVoter));
    }

    /// Fails if the Raft log has lost entries that this node applied, because the node has then
    /// lost its votes too. With several voters, an entry can be committed and applied before it is
    /// durable locally, so a power loss can explain a short log, but not an empty one.
    private void requireCompleteLog(long appliedOffset, boolean isSoleVoter) {
        var lastIndex = log.lastIndex();
        var isLost = isSoleVoter ? lastIndex < appliedOffset : lastIndex < 0;
        if (!isLost && lastIndex < appliedOffset) {
            LOG.warn(
                    "The metadata log in {} ends at index {}, but this node had applied index {};"
                        + " the missing entries will be fetched from the leader. This is expected"
                        + " after a power loss; otherwise check the disk. Do not stop another voter"
                        + " until this one has caught up",
                    directory.path(),
                    lastIndex,
                    appliedOffset);
        }
        if (appliedOffset > 0 && isLost) {
            throw new QuorumException.WipedDirectory(
                    directory.path(),
                    "the Raft log ends at "
                            + lastIndex
                            + ", but this node had applied index "
                            + appliedOffset);
        }
    }

    /// Formats a metadata directory for a voter. The result is durable on return.
    ///
    /// @param directory an empty or missing directory
    /// @param clusterId the id shared by all nodes of the cluster
    /// @return the identity, with a new random directory id
    /// @throws dev.weir.metadata.QuorumException if the directory is not empty or cannot be written
    public static DirectoryIdentity format(Path directory, UUID clusterId, int nodeId) {
        var identity = new DirectoryIdentity(clusterId, nodeId, UUID.randomUUID());
        MetadataDirectory.format(directory, identity, RaftGroupDirectory::format);
        return identity;
    }

    /// Moves a stopped voter's Raft log, snapshots and history into a subdirectory. The voter keeps
    /// its identity, and at its next start recovers from the other voters as a stale one. Durable
    /// on return, and can be repeated after a crash.
    ///
    /// @param name the name of the new subdirectory; begins with `discarded-`
    /// @param beforeMove runs before anything is moved, while the directory is locked
    /// @throws dev.weir.metadata.QuorumException the directory is in use, is not this node's, or
    ///   cannot be written
    public static void discardLog(Path directory, int nodeId, String name, Runnable beforeMove) {
        try (var held = MetadataDirectory.open(directory, nodeId, null)) {
            beforeMove.run();
            var state = new VoterIntegrityFile(directory);
            state.write(state.read().withoutLog());
            RaftGroupDirectory.moveLog(held, directory.resolve(name));
            RaftGroupDirectory.format(directory, held.identity());
        }
    }

    /// Reads a directory's identity without locking it.
    ///
    /// @return empty if the directory is missing or not formatted
    /// @throws dev.weir.metadata.QuorumException.Corrupt if `meta.properties` is invalid
    public static Optional<DirectoryIdentity> identityOf(Path directory) {
        try {
            return Optional.of(MetadataDirectory.identityOf(directory));
        } catch (QuorumException.NotFormatted e) {
            return Optional.empty();
        }
    }

    /// Starts this node's quorum member. On return, [#image] reflects the last snapshot. Newer
    /// entries are applied once a leader is known; use [#imageAtLeast] to wait for them.
    ///
    /// @param config the configuration; its directory must be formatted
    /// @param configValidator validates dynamic configuration changes
    /// @param halt called on a fatal error
    /// @throws dev.weir.metadata.QuorumException with a one-line message for operators, if the
    ///   directory is unformatted, wiped, corrupt, locked or another node's, or the port is in use.
    ///   The process should exit, unless the cause is a [dev.weir.diskspace.DiskShortage].
    public static MetadataQuorum start(
            QuorumConfig config, ConfigValidator configValidator, HaltCallback halt) {
        return open(config, configValidator, halt, () -> true);
    }

    private static MetadataQuorum open(
            QuorumConfig config,
            ConfigValidator configValidator,
            HaltCallback halt,
            BooleanSupplier isNodeRegistered) {
        var directory =
                MetadataDirectory.open(config.directory(), config.nodeId(), config.clusterId());
        try {
            SupersededMarker.requireAbsent(directory.path());
            RecoveryStaging.requireNotPending(directory.path());
            RollbackMarker.requireAbsent(directory.path());
            RaftGroupDirectory.check(directory);
            new RaftLogChecker(directory).repairSnapshots();
            return new MetadataQuorum(config, configValidator, halt, isNodeRegistered, directory);
        } catch (RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    /// Starts a member that can leave the quorum while its node keeps running.
    ///
    /// @param onStopped called instead of `halt`, possibly several times, once Ratis has stopped
    ///   the member. Ratis does so when the voter was removed, but also after a failure. Must not
    ///   block.
    /// @param isNodeRegistered whether a controller has registered this node's process. Until then,
    ///   this member's controller checks the metadata for a rollback before its first change (ADR
    ///   0045). Must not block.
    /// @see #start(QuorumConfig, ConfigValidator, HaltCallback)
    public static MetadataQuorum start(
            QuorumConfig config,
            ConfigValidator configValidator,
            HaltCallback halt,
            Consumer<String> onStopped,
            BooleanSupplier isNodeRegistered) {
        return open(
                config,
                configValidator,
                new HaltCallback() {
                    @Override
                    public void halt(String reason, @Nullable Throwable cause) {
                        halt.halt(reason, cause);
                    }

                    @Override
                    public void onMemberStopped(String reason) {
                        onStopped.accept(reason);
                    }
                },
                isNodeRegistered);
    }

    /// Checks that a member could listen at `listener` now.
    ///
    /// @throws QuorumException.BindFailed if the port cannot be bound
    public static void checkListener(QuorumConfig.Listener listener) {
        var _ = QuorumPortChecker.check(listener);
    }

    /// Returns the identity of this node's metadata directory.
    public DirectoryIdentity identity() {
        return directory.identity();
    }

    /// Returns the port that other voters connect to, which is useful if port 0 was configured.
    public int port() {
        return log.port();
    }

    /// Returns this node's latest image. Its offset never decreases.
    public ClusterImage image() {
        return publisher.image();
    }

    /// Returns a stage that completes with an image whose offset is at least `offset`
    /// (`min_metadata_offset`). It completes immediately if this node has such an image, and
    /// otherwise on the apply thread. It fails with a `CancellationException` if the node closes.
    /// Use `orTimeout` to bound the wait.
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        return publisher.imageAtLeast(offset);
    }

    /// Subscribes `listener`, which receives the latest image before or shortly after this method
    /// returns, and then every change.
    public ImageSubscription subscribe(ImageListener listener) {
        return publisher.subscribe(listener);
    }

    /// Opens a pollable stream of metadata changes for a remote reader.
    ///
    /// @param fromOffset the last offset that the reader has seen. The first event is withheld
    ///   until this node's image has reached it, so a resumed watch never goes backwards.
    /// @param signal called when [ImageWatch#poll] may have an event after returning none. It runs
    ///   on the apply thread, so it must only enqueue work.
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        return publisher.watch(fromOffset, signal);
    }

    /// Returns the log, for tests that propose batches which a controller would not.
    MetadataLog log() {
        return log;
    }

    /// Gives up quorum leadership, which triggers an election.
    ///
    /// @return false if this node was not the leader
    boolean stepDown() {
        return log.stepDown();
    }

    /// Returns whether this node is a voter in its own view of the configuration. A node whose
    /// directory is not listed waits, with an empty image, until the leader adds it.
    public boolean isVoter() {
        return log.isVoter();
    }

    /// Transfers quorum leadership to another live, up-to-date voter. Blocks until the transfer
    /// succeeds or fails, for at most a few seconds.
    ///
    /// @return whether this node is not the leader afterwards
    public boolean transferLeadership() {
        return log.transferLeadership();
    }

    /// Makes [#transferLeadership] and [#close] keep the leadership. Use it if all voters stop at
    /// once, because each attempt to transfer to a stopping voter waits for a timeout.
    public void disableLeadershipTransfer() {
        log.disableLeadershipTransfer();
    }

    /// Enables stall detection: as leader, this node steps down if its other work is stalled, or if
    /// its heartbeats report that it is overloaded by garbage collection.
    ///
    /// @param workAgeMs how long the node's oldest other work has been waiting; called by one
    ///   thread
    /// @param networkStallMs how long the threads that receive heartbeats have been blocked; called
    ///   on the controller thread
    public void setStallSuppliers(LongSupplier workAgeMs, LongSupplier networkStallMs) {
        monitor.setWorkAgeSuppliers(workAgeMs, controller::toleratedWorkMs);
        monitor.setSuccessorSupplier(controller::successors);
        controller.setNetworkStallSupplier(networkStallMs);
    }

    /// Sets how the controller finds out whether a registered process still runs when another one
    /// claims its node id or address.
    public void setIdentityProbe(IdentityProbe probe) {
        controller.setIdentityProbe(probe);
    }

    /// Reports that an observer has asked this voter for the metadata. The node halts if such calls
    /// prove that its metadata was rolled back (ADR 0045). Does not block.
    ///
    /// @param position the latest metadata that the observer has applied, if it knows
    public void onObserverCall(int nodeId, Optional<TimelinePosition> position) {
        controller.onObserverCall(nodeId, position);
    }

    /// Returns the registration that this node's controller last rejected as a duplicate.
    public Optional<RejectedRegistration> lastRejection() {
        return controller.lastRejection();
    }

    /// Returns whether this node is the active controller. Does not block.
    public boolean isActiveController() {
        return controller.isActive();
    }

    /// Returns the interface for submitting commands to this node's controller.
    public ControllerGateway gateway() {
        return controller;
    }

    /// Returns the node id of the last known quorum leader, or empty if there is none. The value
    /// may be out of date.
    public OptionalInt leaderHint() {
        return log.leaderHint();
    }

    /// Returns the node ids of the voters in this node's view of the configuration.
    public List<Integer> voters() {
        return log.voters().stream().map(voter -> RaftPeerIds.nodeId(voter.getId())).toList();
    }

    /// Returns the log index of this node's view of the configuration.
    public long votersIndex() {
        return log.votersIndex();
    }

    /// Returns the voters, or empty if this node is not the leader or a change is in progress.
    public Optional<CommittedVoters> committedVoters() {
        return log.committedVoters();
    }

    /// Returns whether a running voter has this node's id, or that has not been ruled out yet.
    public boolean mayBeDuplicate() {
        return gate.duplicates().mayBeDuplicate();
    }

    /// Returns the address at which this node calls a voter, as `host:port`. It differs from the
    /// recorded one while `quorum.voters` overrides it.
    public String addressInUse(QuorumStatus.VoterStatus voter) {
        return gate.addresses().inUse(voter.nodeId() + "-" + voter.directoryId(), voter.address());
    }

    /// Returns whether this process and another voter have reached each other at their quorum
    /// addresses. Until then, they cannot form a majority together. Does not block.
    public boolean isConfirmedBy(QuorumStatus.VoterStatus voter) {
        return gate.isConfirmedBy(voter.nodeId() + "-" + voter.directoryId());
    }

    /// Returns this node's current view of the quorum.
    public QuorumStatus status() {
        return log.status(directory.identity(), image().offset(), controller.isActive());
    }

    /// Returns the progress of the leader and of each follower that has responded in this term, or
    /// an empty list if this node is not the leader. Thread-safe.
    public List<QuorumStatus.Progress> voterProgress() {
        return log.voterProgress();
    }

    /// Returns a one-line explanation for operators if this voter is blocked from taking part in
    /// the quorum: its disk is stale, it is not at its quorum address, its log has diverged, no
    /// voter has a log, or a running voter has its node id. Does not block.
    public Optional<String> admissionBlocker() {
        return gate.blocker();
    }

    /// Returns a line for an operator if a running voter has this node's id and another directory.
    public Optional<String> duplicateBlocker() {
        return gate.duplicates().blocker();
    }

    /// Returns the host of a running process that has this voter's node id and another directory.
    public Optional<String> duplicateHost() {
        return gate.duplicates().duplicateHost();
    }

    /// Returns whether this voter's disk is known to be an older copy and has not caught up yet.
    public boolean isStale() {
        return gate.isStale();
    }

    /// Returns whether this process has logged that its disk is an older copy.
    public boolean hasLoggedStaleDisk() {
        return gate.hasLoggedStaleDisk();
    }

    /// Returns a description of the divergence for each voter whose metadata log contradicts this
    /// node's, by node id. An entry survives restarts, until one of the two logs is discarded or
    /// the voter is removed.
    public SortedMap<Integer, String> divergences() {
        return gate.divergences();
    }

    /// Returns the latest applied batches.
    public RecentBatches recentBatches() {
        return recentBatches;
    }

    /// Returns the metadata history.
    public MetadataHistory history() {
        return history;
    }

    /// Transfers leadership, takes a snapshot and stops. Idempotent. Blocks until shutdown is
    /// complete.
    @Override
    public void close() {
        if (!isClosed.compareAndSet(false, true)) {
            return;
        }
        monitor.close();
        log.close();
        gate.close();
        controller.close();
        publisher.close();
        history.close();
        MicrometerMetricRegistries.unroute(directory.identity().peerId());
        directory.close();
    }
}
