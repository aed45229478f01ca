// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.diskspace.DiskShortage;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.controller.RetryingBrokerPortProbe;
import dev.weir.metadata.controller.TcpBrokerPortProbe;
import dev.weir.metadata.controller.core.CommittedVoters;
import dev.weir.metadata.identity.DirectoryIdentity;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.log.MetadataLog;
import dev.weir.metadata.log.MetadataLogListener;
import dev.weir.metadata.log.ProposalOutcome;
import dev.weir.metadata.quorum.peer.GatedRaftTransport;
import dev.weir.metadata.quorum.peer.VoterAdmissionGate;
import dev.weir.metadata.record.QuorumVoter;

import org.apache.ratis.conf.Parameters;
import org.apache.ratis.grpc.GrpcConfigKeys;
import org.apache.ratis.proto.RaftProtos.RaftGroupIdProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftClientRequest;
import org.apache.ratis.protocol.RaftGroup;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.SnapshotManagementRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.server.storage.RaftStorage;
import org.apache.ratis.util.LifeCycle;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;

/// Implements the [MetadataLog] with an embedded Apache Ratis server. The server has one Raft
/// group, whose id is the cluster id.
///
/// Thread-safe, except that only one thread may call [#propose].
final class RatisMetadataLog implements MetadataLog, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RatisMetadataLog.class);

    private static final long SNAPSHOT_TIMEOUT_MS = 30_000;
    private static final long TRANSFER_TIMEOUT_MS = 2_000;

    private final RaftServer server;
    private final RaftServer.Division division;
    private final MetadataStateMachine stateMachine;
    private final RatisApplyThread applyThread;
    private final RaftGroupId groupId;
    private final AdaptiveElectionTimeouts timeouts;

    /// With one client id and increasing call ids, the Ratis retry cache never mistakes a new batch
    /// for a retry.
    private final ClientId clientId = ClientId.randomId();

    private final AtomicLong callId = new AtomicLong();
    private final int port;
    private volatile boolean isClosed;
    private volatile boolean isTransferDisabled;

    private RatisMetadataLog(
            RaftServer server, MetadataStateMachine stateMachine, RaftGroupId groupId, int port)
            throws IOException {
        this.server = server;
        this.division = server.getDivision(groupId);
        this.timeouts = AdaptiveElectionTimeouts.install(division);
        this.stateMachine = stateMachine;
        this.applyThread = new RatisApplyThread(division);
        this.groupId = groupId;
        this.port = port;
    }

    /// Starts the Raft server and loads the latest snapshot. Later entries are applied once a
    /// leader is known.
    ///
    /// @param directory an open directory that has passed [RaftGroupDirectory#check]
    /// @param gate opened by this method; the caller closes it
    /// @throws QuorumException.BindFailed if the listener's port is in use
    /// @throws QuorumException.Corrupt if the log or the voters file is corrupt
    /// @throws QuorumException.StartFailed if Ratis fails for another reason
    static RatisMetadataLog start(
            QuorumConfig config,
            MetadataDirectory directory,
            MetadataLogListener listener,
            VoterAdmissionGate gate,
            HaltCallback halt) {
        QuorumPortChecker.disableSystemExit();
        VoterNameResolverProvider.register();
        var port = QuorumPortChecker.check(config.listener());
        var identity = directory.identity();
        var groupId = RaftGroupId.valueOf(identity.clusterId());
        var stateMachine = new MetadataStateMachine(directory, listener, blocking(gate, halt));
        var interceptor = new RaftRpcInterceptor(identity.peerId(), gate);
        var properties =
                RatisProperties.of(
                        directory.raftPath(), config, port, startsAsSoleVoter(config, directory));
        var parameters = parameters(interceptor);
        GatedRaftTransport.install(properties, parameters, gate);
        var threads = new HaltingThreadGroup(identity.peerId(), halt);
        RaftServer server = null;
        try {
            server =
                    RaftServer.newBuilder()
                            .setServerId(RaftPeerId.valueOf(identity.peerId()))
                            .setGroup(RaftGroup.valueOf(groupId, peers(config, identity, port)))
                            .setStateMachine(stateMachine)
                            .setOption(RaftStorage.StartupOption.RECOVER)
                            .setThreadGroup(threads)
                            .setProperties(properties)
                            .setParameters(parameters)
                            .build();
            server.start();

            var log = new RatisMetadataLog(server, stateMachine, groupId, port);
            var failureDetector =
                    new LeaderFailureDetector(
                            log, new RetryingBrokerPortProbe(new TcpBrokerPortProbe()));
            interceptor.setLinkBrokenListener(failureDetector::onLinkBroken);
            interceptor.setVoteRequestListener(new OutdatedCandidateDetector(log)::onVoteRequest);
            interceptor.setSnapshotStartListener(term -> log.deleteTransfers(directory, term));
            gate.open(log.division);
            FirstElectionRetrier.start(log);
            return log;
        } catch (IOException | RuntimeException e) {
            stateMachine.markClosing();
            if (server != null) {
                RaftServerShutdown.stop(server);
            }
            throw explain(directory, e);
        }
    }

    /// A full disk does not end the process, so the member must stop responding before Ratis
    /// continues. Ratis would otherwise acknowledge resent entries that it has only in memory.
    private static HaltCallback blocking(VoterAdmissionGate gate, HaltCallback halt) {
        return new HaltCallback() {
            @Override
            public void halt(String reason, @Nullable Throwable cause) {
                if (DiskShortage.isCauseOf(cause)) {
                    gate.block();
                }
                halt.halt(reason, cause);
            }

            @Override
            public void onMemberStopped(String reason) {
                halt.onMemberStopped(reason);
            }
        };
    }

    /// Deletes earlier snapshot transfers for one that a leader of `leaderTerm` begins. Ratis
    /// rejects a deposed leader, which therefore must not disturb the transfer of its successor.
    private void deleteTransfers(MetadataDirectory directory, long leaderTerm) {
        // Ratis writes each chunk, and installs the snapshot, under this monitor.
        synchronized (division) {
            if (!isClosed && leaderTerm >= term()) {
                SnapshotInstallation.deleteTransfers(directory);
            }
        }
    }

    /// Prefers the stored voters, because the configured ones are outdated after a voter change.
    private static boolean startsAsSoleVoter(QuorumConfig config, MetadataDirectory directory) {
        int stored = RaftGroupDirectory.storedVoterCount(directory);
        return stored == 0 ? peers(config, directory.identity(), 1).size() == 1 : stored == 1;
    }

    private static Parameters parameters(RaftRpcInterceptor interceptor) {
        var parameters = new Parameters();
        GrpcConfigKeys.Server.setServicesCustomizer(parameters, interceptor);
        return parameters;
    }

    private static List<RaftPeer> peers(QuorumConfig config, DirectoryIdentity identity, int port) {
        if (config.isJoining()) {
            return List.of();
        }
        if (config.voters().isEmpty()) {
            return List.of(RaftPeerIds.peer(identity.peerId(), config.listener().host(), port));
        }
        var isVoter =
                config.voters().stream()
                        .anyMatch(voter -> voter.directoryId().equals(identity.directoryId()));
        if (!isVoter) {
            // Start with no peers. Otherwise this node would start elections before it has been
            // added.
            return List.of();
        }
        return config.voters().stream()
                .map(
                        voter ->
                                RaftPeerIds.peer(
                                        voter.nodeId() + "-" + voter.directoryId(),
                                        voter.host(),
                                        voter.port()))
                .toList();
    }

    RatisApplyThread applyThread() {
        return applyThread;
    }

    boolean isLeader() {
        return division.getInfo().isLeader();
    }

    AdaptiveElectionTimeouts timeouts() {
        return timeouts;
    }

    /// Returns this node's member of the Raft group, for tests of the behaviour of Ratis.
    RaftServer.Division division() {
        return division;
    }

    RaftPeerId peerId() {
        return server.getId();
    }

    /// Returns whether this node is in the latest Raft configuration that it knows.
    boolean isVoter() {
        return division.getRaftConf().getPeer(server.getId()) != null;
    }

    /// Returns the voters in the latest Raft configuration that this node knows.
    Collection<RaftPeer> voters() {
        return division.getRaftConf().getCurrentPeers();
    }

    /// Returns the log index of the latest Raft configuration that this node knows.
    long votersIndex() {
        return division.getRaftConf().getLogEntryIndex();
    }

    /// Returns the voters if this node is the leader and their configuration is committed.
    Optional<CommittedVoters> committedVoters() {
        var configuration = division.getRaftConf();
        if (!division.getInfo().isLeaderReady()
                || !configuration.getPreviousPeers().isEmpty()
                || configuration.getLogEntryIndex() > lastCommittedIndex()) {
            return Optional.empty();
        }
        var liveness = liveVoters();
        var voters = new TreeMap<Integer, QuorumVoter>();
        var live = new HashSet<Integer>();
        for (var peer : configuration.getCurrentPeers()) {
            var id = peer.getId();
            voters.put(RaftPeerIds.nodeId(id), RaftPeerIds.voter(peer));
            if (id.equals(peerId()) || liveness.isLive(id, timeouts.maxRpcTimeoutMs())) {
                live.add(RaftPeerIds.nodeId(id));
            }
        }
        return Optional.of(
                new CommittedVoters(
                        configuration.getLogEntryIndex(), List.copyOf(voters.values()), live));
    }

    /// Returns whether this voter is currently a follower of `leader`.
    boolean isFollowing(RaftPeerId leader) {
        var info = division.getInfo();
        return !isClosed && info.isFollower() && leader.equals(info.getLeaderId());
    }

    /// Starts an election immediately, as if `leader` had requested it.
    ///
    /// @return false if `leader` is no longer the leader of this voter's term, or Ratis rejects the
    ///   request
    boolean startElection(RaftPeerId leader) {
        var last = division.getRaftLog().getLastEntryTermIndex();
        if (last == null) {
            return false;
        }
        try {
            return server.startLeaderElection(startElectionRequest(leader, server.getId(), last))
                    .getServerReply()
                    .getSuccess();
        } catch (IOException e) {
            LOG.info("Failed to start an election: {}", e.toString());
            return false;
        }
    }

    /// Returns this voter's current Raft term.
    long term() {
        return division.getInfo().getCurrentTerm();
    }

    /// Does what the election timer would do, if this voter is a follower without a leader. The
    /// election begins with a pre-vote, so it cannot depose a leader that other voters follow.
    ///
    /// Ratis has no API for this: its own request works only in the term of the last log entry.
    ///
    /// @return whether an election was started
    boolean startPreVoteIfLeaderless() {
        // Ratis changes roles under this monitor.
        synchronized (division) {
            var info = division.getInfo();
            if (isClosed || !info.isFollower() || info.getLeaderId() != null || !isVoter()) {
                return false;
            }
            try {
                var method =
                        division.getClass().getDeclaredMethod("changeToCandidate", boolean.class);
                method.setAccessible(true);
                boolean skipPreVote = false;
                method.invoke(division, skipPreVote);
                return true;
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException("failed to start an election in Ratis", e);
            }
        }
    }

    private StartLeaderElectionRequestProto startElectionRequest(
            RaftPeerId leader, RaftPeerId candidate, TermIndex leaderLastEntry) {
        var header =
                RaftRpcRequestProto.newBuilder()
                        .setRequestorId(leader.toByteString())
                        .setReplyId(candidate.toByteString())
                        .setRaftGroupId(RaftGroupIdProto.newBuilder().setId(groupId.toByteString()))
                        .setCallId(callId.incrementAndGet());
        return StartLeaderElectionRequestProto.newBuilder()
                .setServerRequest(header)
                .setLeaderLastEntry(leaderLastEntry.toProto())
                .build();
    }

    /// Returns when each follower last responded to this leader.
    VoterLiveness liveVoters() {
        return VoterLiveness.of(division);
    }

    /// Replaces the voters if they still equal `current`. The future completes when the new
    /// configuration is committed or the change fails.
    CompletableFuture<RaftClientReply> setVoters(
            Collection<RaftPeer> current, Collection<RaftPeer> next) {
        var arguments =
                SetConfigurationRequest.Arguments.newBuilder()
                        .setServersInCurrentConf(List.copyOf(current))
                        .setServersInNewConf(List.copyOf(next))
                        .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                        .build();
        var request =
                new SetConfigurationRequest(
                        clientId, server.getId(), groupId, callId.incrementAndGet(), arguments);
        try {
            return server.setConfigurationAsync(request);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public CompletionStage<ProposalOutcome> propose(byte[] batch) {
        if (batch.length > MAX_BATCH_BYTES) {
            throw new IllegalArgumentException(
                    "a metadata batch of "
                            + batch.length
                            + " bytes exceeds the limit of "
                            + MAX_BATCH_BYTES);
        }
        if (isClosed) {
            return unknown("closed");
        }
        var request =
                RaftClientRequest.newBuilder()
                        .setClientId(clientId)
                        .setServerId(server.getId())
                        .setGroupId(groupId)
                        .setCallId(callId.incrementAndGet())
                        .setType(RaftClientRequest.writeRequestType())
                        .setMessage(MetadataStateMachine.message(batch))
                        .build();
        try {
            // Ratis reports a rejection either as a failed future or as an unsuccessful reply.
            return server.submitClientRequestAsync(request)
                    .handle((reply, failure) -> outcome(reply, failure));
        } catch (IOException e) {
            return unknown(String.valueOf(e.getMessage()));
        }
    }

    private static ProposalOutcome outcome(
            @Nullable RaftClientReply reply, @Nullable Throwable failure) {
        if (reply == null) {
            return new ProposalOutcome.Unknown(String.valueOf(failure));
        }
        if (!reply.isSuccess()) {
            return new ProposalOutcome.Unknown(String.valueOf(reply.getException()));
        }
        return reply.getMessage().getContent().equals(MetadataStateMachine.APPLIED)
                ? new ProposalOutcome.Applied(reply.getLogIndex())
                : new ProposalOutcome.Skipped(reply.getLogIndex());
    }

    private static CompletionStage<ProposalOutcome> unknown(String reason) {
        return CompletableFuture.completedFuture(new ProposalOutcome.Unknown(reason));
    }

    @Override
    public OptionalInt leaderHint() {
        var leader = division.getInfo().getLeaderId();
        return leader == null ? OptionalInt.empty() : OptionalInt.of(RaftPeerIds.nodeId(leader));
    }

    /// Returns the port that other voters connect to.
    int port() {
        return port;
    }

    /// Returns whether the current configuration has at most one voter.
    boolean isSoleVoter() {
        return division.getRaftConf().getCurrentPeers().size() <= 1;
    }

    /// Returns whether the Ratis division is running. It can close while the server and the process
    /// keep running.
    boolean isHealthy() {
        var state = division.getInfo().getLifeCycleState();
        return state == LifeCycle.State.RUNNING
                || state == LifeCycle.State.STARTING
                || state == LifeCycle.State.PAUSING
                || state == LifeCycle.State.PAUSED;
    }

    /// Passes this node's state to the detector, and returns that state if the node is a stalled
    /// leader that should step down. A sole voter never is.
    ///
    /// @param workAgeMs how long the node's oldest other work has been waiting
    /// @param toleratedMs see [LeaderStallDetector.Sample]
    Optional<LeaderStallDetector.Sample> checkForStall(
            LeaderStallDetector detector, long workAgeMs, long toleratedMs, long nowMs) {
        var info = division.getInfo();
        if (!info.isLeader() || isSoleVoter()) {
            detector.onNotLeader();
            return Optional.empty();
        }
        var log = division.getRaftLog();
        var lastIndex = lastIndex();
        long ownFlushedIndex = log.getFlushIndex();
        var doneIndex = Math.min(ownFlushedIndex, info.getLastAppliedIndex());
        long[] matchIndices = info.getFollowerMatchIndices();
        long flushedIndex =
                Math.max(
                        ownFlushedIndex,
                        matchIndices == null ? -1 : Arrays.stream(matchIndices).max().orElse(-1));
        boolean isWaitingForFollowers =
                info.isLeaderReady()
                        && ownFlushedIndex > doneIndex
                        && log.getLastCommittedIndex() <= doneIndex;
        var sample =
                new LeaderStallDetector.Sample(
                        doneIndex,
                        flushedIndex,
                        lastIndex,
                        isWaitingForFollowers,
                        workAgeMs,
                        toleratedMs);
        return detector.isStalled(sample, nowMs) ? Optional.of(sample) : Optional.empty();
    }

    /// Returns the last index in this node's log, or -1 if it is empty and there is no snapshot.
    long lastIndex() {
        return division.getRaftLog().getNextIndex() - 1;
    }

    QuorumStatus status(DirectoryIdentity identity, long offset, boolean isActiveController) {
        return QuorumStatusReader.read(division, identity, offset, isActiveController);
    }

    List<QuorumStatus.Progress> voterProgress() {
        return QuorumStatusReader.progress(division);
    }

    /// Writes a snapshot if entries have been applied since the last one, and purges the log before
    /// it.
    ///
    /// @return false if the request failed, in which case the log is kept
    boolean snapshot() {
        var request =
                SnapshotManagementRequest.newCreate(
                        clientId,
                        server.getId(),
                        groupId,
                        callId.incrementAndGet(),
                        SNAPSHOT_TIMEOUT_MS,
                        1);
        try {
            return server.snapshotManagement(request).isSuccess();
        } catch (IOException e) {
            LOG.warn("Failed to write a metadata snapshot: {}", e.getMessage());
            return false;
        }
    }

    /// Transfers leadership to another voter, trying the one that responded most recently first.
    ///
    /// @return false if this node is still the leader
    boolean transferLeadership() {
        return transferLeadership(_ -> !isTransferDisabled);
    }

    /// Makes [#transferLeadership()] and [#close] keep the leadership.
    void disableLeadershipTransfer() {
        isTransferDisabled = true;
    }

    /// Transfers leadership to one of the voters that `isEligible` accepts.
    boolean transferLeadership(Predicate<RaftPeerId> isEligible) {
        if (!division.getInfo().isLeader()) {
            return true;
        }
        var successors = liveVoters().peerIds().stream().filter(isEligible).toList();
        for (var peerId : successors) {
            if (transferTo(peerId)) {
                return true;
            }
        }
        return !division.getInfo().isLeader();
    }

    /// Tries to move leadership from this overloaded node to one of the healthy nodes. Does nothing
    /// if none of them is a voter.
    void transferLeadershipToHealthy(Set<Integer> healthyNodeIds) {
        for (var peerId : liveVoters().peerIds()) {
            int nodeId = RaftPeerIds.nodeId(peerId);
            if (healthyNodeIds.contains(nodeId)) {
                LOG.warn(
                        "Transferring the controller role to node {} because this node spends too"
                                + " much time in garbage collection pauses",
                        nodeId);
                if (transferTo(peerId) || !division.getInfo().isLeader()) {
                    return;
                }
            }
        }
    }

    /// Gives up leadership without waiting for this node's disk, unlike [#transferLeadership].
    /// Because the other voters' election timers would take seconds, asks one of them to start an
    /// election, trying the one that responded most recently first.
    void resign() {
        // Ratis takes the term of this entry for the sender's, so it must be the current one even
        // if nothing has been committed in it. A voter with a shorter log refuses.
        var required = TermIndex.valueOf(term(), lastCommittedIndex());
        for (var peerId : liveVoters().peerIds()) {
            if (requestElection(peerId, required)) {
                LOG.info(
                        "Voter {} has started an election to replace this node as the quorum"
                                + " leader",
                        peerId);
                break;
            }
        }
        stepDown();
    }

    /// Returns whether this voter's log is more up to date than one that ends with `lastEntry`.
    boolean hasEntryAfter(TermIndex lastEntry) {
        var own = division.getRaftLog().getLastEntryTermIndex();
        return own != null && own.compareTo(lastEntry) > 0;
    }

    private long lastCommittedIndex() {
        return division.getRaftLog().getLastCommittedIndex();
    }

    private boolean requestElection(RaftPeerId peerId, TermIndex required) {
        try {
            var request = startElectionRequest(server.getId(), peerId, required);
            // The RPC's own deadline is too long to wait for a voter that hangs.
            var reply = new FutureTask<>(() -> server.getServerRpc().startLeaderElection(request));
            var _ = Thread.ofVirtual().name("weir-start-election").start(reply);
            return reply.get(timeouts.maxRpcTimeoutMs(), TimeUnit.MILLISECONDS)
                    .getServerReply()
                    .getSuccess();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException e) {
            LOG.info("Failed to ask voter {} to start an election: {}", peerId, e.toString());
            return false;
        }
    }

    /// Gives up leadership without choosing a successor.
    ///
    /// @return false if this node was not the leader or the request failed
    boolean stepDown() {
        return transferTo(null);
    }

    private boolean transferTo(@Nullable RaftPeerId peerId) {
        var request =
                new TransferLeadershipRequest(
                        clientId,
                        server.getId(),
                        groupId,
                        callId.incrementAndGet(),
                        peerId,
                        TRANSFER_TIMEOUT_MS);
        try {
            return server.transferLeadershipAsync(request)
                    .get(2 * TRANSFER_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                    .isSuccess();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return true;
        } catch (IOException | ExecutionException | TimeoutException e) {
            LOG.info("Failed to transfer the quorum leadership to {}: {}", peerId, e.toString());
            return false;
        }
    }

    /// Transfers leadership, takes a snapshot and stops. Idempotent. Waits up to 15 seconds for the
    /// server to stop.
    @Override
    public void close() {
        close(RaftServerShutdown.TIMEOUT);
    }

    /// Like [#close()], but waits up to `timeout` for the server to stop.
    void close(Duration timeout) {
        if (isClosed) {
            return;
        }
        transferLeadership();
        isClosed = true;
        stateMachine.markClosing();
        RaftServerShutdown.stop(server, applyThread, timeout);
    }

    /// Describes a startup failure. It checks the log first, in order to name a corrupt file and
    /// the remedy. If the voters file parses but lists the wrong voters, Ratis fails without a
    /// message when it does not find this node in it.
    private static QuorumException explain(MetadataDirectory directory, Exception failure) {
        try {
            new RaftLogChecker(directory).requireIntactLog();
        } catch (QuorumException e) {
            return e;
        }
        var message = rootMessage(failure);
        return message.equals("null")
                ? new QuorumException.Corrupt(
                        RaftGroupDirectory.votersFile(directory),
                        "it does not list this voter",
                        "move it away and restart the node, which then reads the voters from the"
                                + " log")
                : new QuorumException.StartFailed(directory.path(), message, failure);
    }

    /// Returns the message of the root cause, on one line.
    static String rootMessage(Throwable failure) {
        var root = failure;
        while (root.getCause() != null) {
            root = root.getCause();
        }
        return String.valueOf(root.getMessage()).replaceAll("\\s+", " ");
    }

    /// The thread group for Ratis threads. It halts the node if one of them dies from an uncaught
    /// exception, because the Ratis server would otherwise keep running without that thread.
    private static final class HaltingThreadGroup extends ThreadGroup {

        private final HaltCallback halt;

        HaltingThreadGroup(String name, HaltCallback halt) {
            super(name);
            this.halt = halt;
        }

        @Override
        public void uncaughtException(Thread thread, Throwable failure) {
            halt.halt("metadata quorum thread " + thread.getName() + " died", failure);
        }
    }
}
