// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.ControllerEventLoop;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.RejectedRegistration;
import dev.weir.metadata.controller.RetryingBrokerProbe;
import dev.weir.metadata.controller.TcpBrokerProbe;
import dev.weir.metadata.controller.core.ConfigValidator;
import dev.weir.metadata.history.FileMetadataHistory;
import dev.weir.metadata.history.HistoryRetention;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.quorum.peer.VoterStateFile;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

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
import java.util.function.LongSupplier;

/// One node's part in the metadata quorum: the log, the image, the controller, the history.
///
/// **Threading:** any thread.
public final class MetadataQuorum implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MetadataQuorum.class);

    private final MetadataDirectory directory;
    private final FileMetadataHistory history;
    private final ImagePublisher publisher = new ImagePublisher();
    private final ControllerEventLoop controller;
    private final VoterAdmissionGate gate;
    private final RatisMetadataLog log;
    private final QuorumHealthMonitor monitor;
    private final AtomicBoolean isClosed = new AtomicBoolean();

    private MetadataQuorum(
            QuorumConfig config,
            ConfigValidator configValidator,
            HaltCallback halt,
            MetadataDirectory directory) {
        this.directory = directory;
        var tuning = config.tuning();
        var reserve =
                MetadataDiskReserve.reserve(
                        directory.path(),
                        tuning.minFreeDiskBytes(),
                        MetadataDiskReserve.usableBytesOf(directory.path()));
        var limits =
                new HistoryRetention(
                        tuning.history().retentionMs(), tuning.history().retentionBytes());
        history =
                FileMetadataHistory.open(
                        directory.historyPath(), limits, System::currentTimeMillis);
        history.corruption()
                .ifPresent(
                        corruption ->
                                LOG.warn(
                                        "the history of the metadata begins after a damaged file:"
                                                + " {}",
                                        corruption));
        controller =
                new ControllerEventLoop(
                        tuning.controller(),
                        configValidator,
                        new RetryingBrokerProbe(new TcpBrokerProbe()),
                        halt,
                        config.nodeId());
        // Before the start, which may apply more than its log held when we look.
        var appliedOffset = history.latestOffset();
        MicrometerMetricRegistries.route(directory.identity().peerId(), config.meters());
        try {
            gate = new VoterAdmissionGate(directory, publisher::image, history::imageAt, halt);
            log =
                    RatisMetadataLog.start(
                            config,
                            directory,
                            new MetadataLoader(history, publisher, controller),
                            gate,
                            halt);
        } catch (RuntimeException e) {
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
        controller.start(log, new RatisVoterSet(log, tuning.maxElectionTimeoutMs()));
        monitor = QuorumHealthMonitor.start(log, reserve, tuning.snapshots().intervalMs(), halt);
        watchForDuplicate(config);
    }

    /// Finds out whether the voter that `quorum.voters` lists under this node id is still running.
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

    /// What was applied here was in this node's log. A log that lost it has lost its votes as well.
    /// Among several voters an entry may be committed, and applied, before it is durable here, so
    /// that a power loss may take it; an empty log is not explained by that.
    private void requireCompleteLog(long appliedOffset, boolean isSoleVoter) {
        var lastIndex = log.lastIndex();
        var isLost = isSoleVoter ? lastIndex < appliedOffset : lastIndex < 0;
        if (!isLost && lastIndex < appliedOffset) {
            LOG.warn(
                    "the metadata log in {} ends at {}, and {} was applied here: what is missing"
                            + " comes from the leader. After a power loss that is usual; otherwise"
                            + " look at the disk, and do not stop another voter before this one has"
                            + " caught up",
                    directory.path(),
                    lastIndex,
                    appliedOffset);
        }
        if (appliedOffset > 0 && isLost) {
            throw new QuorumException.WipedDirectory(
                    directory.path(),
                    "the Raft log ends at "
                            + lastIndex
                            + ", but "
                            + appliedOffset
                            + " was applied here");
        }
    }

    /// Makes an empty directory a voter's. Durable on return.
    ///
    /// @param directory empty or missing
    /// @param clusterId the same on every node of the cluster
    /// @return the identity, with a fresh directory id
    /// @throws dev.weir.metadata.QuorumException the directory holds something, or the disk refused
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
            var state = new VoterStateFile(directory);
            state.write(state.read().withoutLog());
            RaftGroupDirectory.moveLog(held, directory.resolve(name));
            RaftGroupDirectory.format(directory, held.identity());
        }
    }

    /// Reads whose directory it is, without locking it.
    ///
    /// @return empty if it is not formatted, or not even there
    /// @throws dev.weir.metadata.QuorumException.Corrupt it cannot be told
    public static Optional<DirectoryIdentity> identityOf(Path directory) {
        try {
            return Optional.of(MetadataDirectory.identityOf(directory));
        } catch (QuorumException.NotFormatted e) {
            return Optional.empty();
        }
    }

    /// Starts the node's part. On return [#image] is the one of the last snapshot; newer entries
    /// follow once a leader is known, which [#imageAtLeast] and the gateway's answers show.
    ///
    /// @param config what to start; the directory must be formatted
    /// @param configValidator the configuration keys that exist
    /// @param halt called when this node must not go on
    /// @throws dev.weir.metadata.QuorumException one line for an operator: not formatted, wiped,
    ///   foreign, locked, port taken, damaged. The process should end
    public static MetadataQuorum start(
            QuorumConfig config, ConfigValidator configValidator, HaltCallback halt) {
        var directory =
                MetadataDirectory.open(config.directory(), config.nodeId(), config.clusterId());
        try {
            RaftGroupDirectory.check(directory);
            return new MetadataQuorum(config, configValidator, halt, directory);
        } catch (RuntimeException e) {
            directory.close();
            throw e;
        }
    }

    /// Whose directory this is.
    public DirectoryIdentity identity() {
        return directory.identity();
    }

    /// The port that other voters connect to; useful when the configuration said 0.
    public int port() {
        return log.port();
    }

    /// The newest image of this node. Never goes back.
    public ClusterImage image() {
        return publisher.image();
    }

    /// Completes with an image whose offset is at least `offset` (`min_metadata_offset`), at once
    /// if this node has one. Completes on the apply thread otherwise; exceptionally, with a
    /// `CancellationException`, when the node closes. Bound the wait with `orTimeout`.
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        return publisher.imageAtLeast(offset);
    }

    /// Tells `listener` the newest image, before this returns or just after, and then every change.
    public ImageSubscription subscribe(ImageListener listener) {
        return publisher.subscribe(listener);
    }

    /// Opens a watch for a far-away reader.
    ///
    /// @param fromOffset the last offset that the reader has seen: the first event comes when this
    ///   node's image is at least that new, so that a resumed watch never goes back
    /// @param signal called when [ImageWatch#poll] may have something after it had nothing; on the
    ///   apply thread, so it only enqueues
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        return publisher.watch(fromOffset, signal);
    }

    /// The log itself, for tests that propose what no controller would.
    MetadataLog log() {
        return log;
    }

    /// Gives up leadership, for whatever reason an operator or a test has; an election follows.
    ///
    /// @return false if this node did not lead
    boolean stepDown() {
        return log.stepDown();
    }

    /// Whether this node votes, as far as it knows. One whose directory its configuration does not
    /// list waits until a leader adds it: until then its image is empty.
    public boolean isVoter() {
        return log.isVoter();
    }

    /// Hands leadership to another voter that is up to date and alive, and blocks until that is
    /// done or did not work, seconds at most.
    ///
    /// @return false if this node still leads; true if it does not, or never did
    public boolean transferLeadership() {
        return log.transferLeadership();
    }

    /// Lets a leader whose node does not get done with its other work make way for another voter.
    /// So does one whose heartbeats report that it is stuck in garbage collection.
    ///
    /// @param workAgeMs how long the oldest of that work has been waiting; asked by one thread
    /// @param networkStallMs how long the threads that bring heartbeats have been standing still;
    ///   asked by the controller's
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

    /// Returns the registration that this node's controller last rejected as a duplicate.
    public Optional<RejectedRegistration> lastRejection() {
        return controller.lastRejection();
    }

    /// The way to the controller.
    public ControllerGateway gateway() {
        return controller;
    }

    /// The leader that this node believes in; empty while it knows none. May be out of date.
    public OptionalInt leaderHint() {
        return log.leaderHint();
    }

    /// Ids of the nodes that vote, as far as this node knows.
    public List<Integer> voters() {
        return log.voters().stream().map(voter -> RaftPeerIds.nodeId(voter.getId())).toList();
    }

    /// What this node knows about the quorum right now.
    public QuorumStatus status() {
        return log.status(directory.identity(), image().offset(), controller.isActive());
    }

    /// Returns the progress of the leader and of each follower that has responded in this term, or
    /// an empty list if this node is not the leader. Thread-safe.
    public List<QuorumStatus.Progress> voterProgress() {
        return log.voterProgress();
    }

    /// Returns why the checks against the other voters keep this one from taking part, in one line
    /// for an operator: its disk is stale, it is not at its quorum address, its log has diverged,
    /// no voter has a log, or a running voter has its node id. Does not block.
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

    /// Returns what differs, by the node id of each voter whose metadata log contradicts this
    /// node's. An entry survives restarts, until one of the two histories is discarded or the voter
    /// is removed.
    public SortedMap<Integer, String> divergences() {
        return gate.divergences();
    }

    /// The past.
    public MetadataHistory history() {
        return history;
    }

    /// Hands leadership over, snapshots, stops. Idempotent; blocks until everything is down.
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
