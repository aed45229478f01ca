// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import dev.weir.diskspace.Ballast;
import dev.weir.metadata.HaltCallback;
import dev.weir.metadata.QuorumException;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.identity.MetadataDirectory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.peer.VoterStatusClient.Outcome;
import dev.weir.metadata.quorum.peer.core.LogDivergenceChecker;
import dev.weir.metadata.quorum.peer.core.RaftLogPosition;
import dev.weir.metadata.quorum.peer.core.RaftState;
import dev.weir.metadata.quorum.peer.core.VoterAdmission;
import dev.weir.metadata.quorum.peer.core.VoterIntegrityState;
import dev.weir.metadata.quorum.peer.core.VoterPeerStatus;
import dev.weir.metadata.v1.VoterStatusRequest;
import dev.weir.metadata.v1.VoterStatusResponse;

import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.leader.FollowerInfo;
import org.apache.ratis.thirdparty.io.grpc.Grpc;
import org.apache.ratis.thirdparty.io.grpc.Metadata;
import org.apache.ratis.thirdparty.io.grpc.ServerCall;
import org.apache.ratis.thirdparty.io.grpc.ServerServiceDefinition;
import org.apache.ratis.thirdparty.io.grpc.Status;
import org.apache.ratis.thirdparty.io.grpc.stub.ServerCalls;
import org.apache.ratis.thirdparty.io.grpc.stub.StreamObserver;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.file.Path;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongFunction;
import java.util.function.Supplier;

/// Decides which Raft messages this voter may send and accept, so that a voter with a stale disk, a
/// duplicate identity or a diverged log cannot corrupt the quorum.
///
/// It exchanges status with the other voters, passes the results to [VoterAdmission], which holds
/// the rules, and persists the resulting state. All votes, entries and snapshots are blocked until
/// [#open].
///
/// A stale voter recovers as in Viewstamped Replication: it first asks the others how far the log
/// had advanced. Unlike in that protocol, it may then vote before it has caught up, so that the
/// quorum can elect a leader even if several voters were restored from old copies. With three
/// voters, both others must respond, because the stale voter and one other cannot know whether the
/// third has newer entries.
///
/// Thread-safe. The monitor is never held during I/O or a call into Ratis.
public final class VoterAdmissionGate implements AutoCloseable {

    /// The name of the voter status gRPC service on the quorum port.
    public static final String SERVICE = "weir.metadata.v1.VoterService";

    /// The instructions for operators that accompany a report of diverged logs.
    public static final String DIVERGENCE_REMEDY =
            "Both histories are kept until you choose one with 'weir discard-history'; see"
                    + " docs/guides/recovery.md#metadata-has-diverged";

    private static final Logger LOG = LoggerFactory.getLogger(VoterAdmissionGate.class);

    /// The time after a start in which it is normal that other voters have not reached this one.
    private static final long START_PERIOD_NANOS = 15_000_000_000L;

    private final long createdAtNanos = System.nanoTime();
    private final String self;
    private final UUID clusterId;
    private final UUID start = UUID.randomUUID();
    private final Path directory;
    private final Supplier<ClusterImage> image;
    private final LongFunction<ImageLookupResult> history;
    private final HaltCallback halt;
    private final VoterIntegrityFile file;
    private final Ballast ballast;
    private final EmptyLogElectionGuard discarded;
    private final DuplicateVoterDetector duplicates;

    /// Must not be called while this object's monitor is held.
    private final VoterIntegrityWriter writer;

    private final VoterConnections connections;
    private final VoterAddressBook addresses;

    /// The Ratis state of each follower from this voter's most recent leadership.
    private final Map<String, FollowerInfo> followers = new ConcurrentHashMap<>();

    /// Held from reading the Raft state until `admission` has it, so that an older state never
    /// replaces a newer one. Acquired before this object's monitor, and never under a Ratis lock.
    private final Object refreshLock = new Object();

    private final Map<String, VoterStatusClient> callers = new HashMap<>();
    private final VoterAdmission admission;
    private volatile @Nullable LocalRaftLogReader log;
    private volatile boolean isClosed;
    private volatile boolean isBlocked;
    private volatile boolean hasLoggedStaleDisk;

    /// Whether this process has not yet seen a configuration that lists it as a voter.
    private volatile boolean isJoining = true;

    /// Creates the gate and loads its persisted state.
    ///
    /// @param image returns this node's latest image
    /// @param history returns this node's image at an earlier offset
    /// @throws QuorumException.Io if the persisted state cannot be read
    public VoterAdmissionGate(
            MetadataDirectory directory,
            VoterConnections connections,
            Supplier<ClusterImage> image,
            LongFunction<ImageLookupResult> history,
            HaltCallback halt) {
        this.self = directory.identity().peerId();
        this.clusterId = directory.identity().clusterId();
        this.directory = directory.path();
        this.image = image;
        this.history = history;
        this.halt = halt;
        file = new VoterIntegrityFile(directory.path());
        ballast = directory.ballast();
        discarded = new EmptyLogElectionGuard(directory.path());
        this.connections = connections;
        addresses = new VoterAddressBook(connections);
        duplicates = new DuplicateVoterDetector(self, connections);
        var persisted = file.read();
        var unknown = new RaftState(0, false, RaftLogPosition.NONE, -1, new TreeMap<>());
        admission = new VoterAdmission(self, start, persisted, unknown);
        writer = new VoterIntegrityWriter(persisted, this::state, this::write);
    }

    /// Starts the checks. Call it once the Raft server has started.
    public void open(RaftServer.Division division) {
        var opened = new LocalRaftLogReader(division, image, history);
        refresh(opened);
        log = opened;
        refresh(opened);
    }

    /// Passes this voter's Raft state to `admission`, and maintains one status client for each
    /// other voter.
    private void refresh(LocalRaftLogReader local) {
        synchronized (refreshLock) {
            var state = local.state();
            discarded.onOwnLog(state.last());
            apply(local, state, local.isDurable(state.last()) && discarded.accepts(state.last()));
        }
    }

    private void apply(LocalRaftLogReader local, RaftState state, boolean isDurable) {
        boolean hasRecovered;
        synchronized (this) {
            if (state.voters().containsKey(self)) {
                isJoining = false;
            }
            boolean wasStale = admission.isStale();
            admission.onOwnState(state, isDurable);
            hasRecovered = wasStale && !admission.isStale();
            if (log != null && !isClosed) {
                updateCallers(local);
            }
        }
        if (hasRecovered) {
            LOG.info(
                    "This voter has caught up to metadata offset {} and is a full voter again",
                    state.last().index());
        }
    }

    private void updateCallers(LocalRaftLogReader local) {
        var peers = admission.peers();
        for (var peer : Map.copyOf(callers).entrySet()) {
            if (!peers.containsKey(peer.getKey())) {
                peer.getValue().close();
                callers.remove(peer.getKey());
            }
        }
        peers.forEach(
                (peer, address) -> {
                    if (!callers.containsKey(peer)) {
                        var caller =
                                new VoterStatusClient(
                                        connections,
                                        () -> addresses.inUse(peer, address),
                                        client -> exchange(local, peer, client));
                        callers.put(peer, caller);
                        caller.start();
                    }
                });
    }

    /// Handles the voters of a new Raft configuration. Does not block.
    void onPeers(Collection<RaftPeer> peers) {
        var local = log;
        for (var peer : peers) {
            var id = peer.getId().toString();
            addresses.onPeer(
                    id, peer.getAddress(), local != null && !id.equals(self) && !isCalled(id));
        }
        if (local != null) {
            var _ = Thread.ofVirtual().name("weir-voter-check").start(() -> tryRefresh(local));
        }
    }

    private synchronized boolean isCalled(String peer) {
        return callers.containsKey(peer);
    }

    /// Checks on a voter that does not respond to Raft messages, because it may have another
    /// address or have been recovered. Does not block.
    public synchronized void onSilent(String peer) {
        Optional.ofNullable(callers.get(peer))
                .ifPresent(VoterStatusClient::requestExchangeIfSettled);
    }

    /// Returns the security of this voter's connections.
    public VoterConnections connections() {
        return connections;
    }

    /// Returns the addresses at which this voter calls the others.
    public VoterAddressBook addresses() {
        return addresses;
    }

    private void tryRefresh(LocalRaftLogReader local) {
        try {
            refresh(local);
        } catch (RuntimeException e) {
            LOG.debug("Failed to read the state of a Raft server that is closing", e);
        }
    }

    void onFollower(FollowerInfo follower) {
        followers.put(follower.getId().toString(), follower);
    }

    /// Returns the service that the other voters call.
    public ServerServiceDefinition service() {
        return ServerServiceDefinition.builder(SERVICE)
                .addMethod(VoterStatusCodec.GET_STATUS, this::startCall)
                .addMethod(
                        VoterStatusCodec.LIST_BROKERS,
                        BrokerAddressLookup.handler(clusterId, image))
                .build();
    }

    private ServerCall.Listener<VoterStatusRequest> startCall(
            ServerCall<VoterStatusRequest, VoterStatusResponse> call, Metadata headers) {
        var from = call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        return ServerCalls.<VoterStatusRequest, VoterStatusResponse>asyncUnaryCall(
                        (request, observer) -> {
                            // A probe names no caller.
                            var refusal =
                                    request.getCaller().isEmpty()
                                            ? Optional.<Status>empty()
                                            : connections.checkSender(call, request.getCaller());
                            if (refusal.isPresent()) {
                                observer.onError(refusal.get().asException());
                                return;
                            }
                            if (request.getTarget().equals(self)) {
                                duplicates.onCalled(request.getCaller(), from);
                                addresses.onAnnounced(
                                        request.getCaller(), request.getCallerAddress());
                            }
                            respond(request, observer);
                        })
                .startCall(call, headers);
    }

    private void respond(VoterStatusRequest request, StreamObserver<VoterStatusResponse> observer) {
        VoterStatusResponse response;
        try {
            response = response(request);
        } catch (RuntimeException e) {
            var trailers =
                    request.getTarget().equals(self)
                            ? new Metadata()
                            : VoterProbe.trailers(clusterId, image.get().offset());
            observer.onError(
                    Status.UNAVAILABLE.withDescription(e.getMessage()).asException(trailers));
            return;
        }
        observer.onNext(response);
        observer.onCompleted();
    }

    private VoterStatusResponse response(VoterStatusRequest request) {
        var local = log;
        if (local == null || !request.getTarget().equals(self)) {
            throw new IllegalStateException(
                    "this is voter " + self + (local == null ? ", which is starting" : ""));
        }
        var report = local.report(request);
        VoterPeerStatus status;
        synchronized (this) {
            status = admission.status(request.getCaller(), report.state());
            var caller = callers.get(request.getCaller());
            if (caller != null) {
                caller.onCalled(request.getCallerVersion());
            }
        }
        // After this timeout the caller retries, which occupies another thread.
        writer.persist(VoterStatusClient.CALL_TIMEOUT_MS);
        var response = VoterStatusCodec.encode(status);
        report.entries().forEach(entry -> response.addEntries(VoterStatusCodec.encode(entry)));
        Optional.ofNullable(report.image())
                .map(VoterStatusCodec::encode)
                .ifPresent(response::setImage);
        if (request.getIncludeTopics()) {
            response.putAllTopics(local.topics());
        }
        return response.build();
    }

    private Outcome exchange(LocalRaftLogReader local, String peer, VoterStatusClient caller) {
        try {
            var before = state();
            compareWith(local, peer, caller, false);
            refresh(local);
            writer.persist(Long.MAX_VALUE);
            synchronized (this) {
                if (!admission.state().equals(before)) {
                    // The next call has a new version, so the voter calls back and sees the change.
                    caller.requestExchange();
                }
                notifyAll();
                return admission.isSettledWith(peer) ? Outcome.SETTLED : Outcome.UNSETTLED;
            }
        } catch (RuntimeException e) {
            LOG.debug("Failed to exchange status with voter {}", peer, e);
            tryRefresh(local);
            if (!caller.isSlow()) {
                onCallFailed(peer, caller, VoterProbe.ofFailure(e));
            }
            return Outcome.FAILED;
        }
    }

    private void onCallFailed(String peer, VoterStatusClient caller, VoterProbe.Result occupant) {
        long lastIndex;
        List<String> recorded;
        synchronized (this) {
            lastIndex = admission.lastIndex();
            recorded = admission.recordedAddresses(peer);
        }
        if (occupant.isRecoveredAfter(clusterId, lastIndex)) {
            // A voter with an empty log may only have an outdated quorum.voters. It keeps running,
            // but does not vote, because the peer never counts as called.
            if (lastIndex >= 0) {
                haltAsSuperseded(caller.calledAddress());
            }
        } else if (addresses.switchAddress(peer, caller.calledAddress(), recorded)) {
            caller.requestExchange();
        } else {
            synchronized (this) {
                admission.onUnreachable(peer);
            }
        }
    }

    /// Blocks all votes and entries, and halts the node for good (ADR 0032).
    private void haltAsSuperseded(String address) {
        synchronized (this) {
            if (isClosed || log == null) {
                return;
            }
            log = null;
        }
        try {
            SupersededMarker.write(directory, address);
        } catch (QuorumException e) {
            LOG.warn("Failed to record that this voter is superseded: {}", e.getMessage());
        }
        halt.halt(String.valueOf(new QuorumException.Superseded(directory).getMessage()), null);
    }

    private void compareWith(
            LocalRaftLogReader local, String peer, VoterStatusClient caller, boolean withTopics) {
        var follower = followers.get(peer);
        long matchIndex = follower == null ? -1 : follower.getMatchIndex();
        var probe = local.probe();
        var request =
                VoterStatusRequest.newBuilder()
                        .setCaller(self)
                        .setTarget(peer)
                        .setCallerVersion(Objects.hash(start, state()))
                        .setCallerAddress(addresses.configured(self).orElse(""))
                        .setIncludeTopics(withTopics);
        probe.addTo(request);
        var response = caller.call(request.build());
        var status = VoterStatusCodec.decode(response);
        var result =
                LogDivergenceChecker.compare(probe.samples(response), probe.term(), status.raft());
        var difference = "";
        if (result instanceof LogDivergenceChecker.Result.Diverged(var sample)) {
            if (!withTopics) {
                compareWith(local, peer, caller, true);
                return;
            }
            difference =
                    VoterAdmissionMessages.divergence(
                            self, peer, sample, local.topics(), response.getTopicsMap());
        }
        long lastIndex = status.raft().last().index();
        if (follower != null && lastIndex < matchIndex) {
            // Ratis never lowers a match index by itself, and would not resend what the follower
            // has lost (RATIS-2523). This is the only method that resets it.
            follower.setSnapshotIndex(-1);
            follower.setNextIndex(lastIndex + 1);
        }
        discarded.onPeerLog(peer, status.raft().last());
        onStatus(peer, status, result, difference);
    }

    private void onStatus(
            String peer,
            VoterPeerStatus status,
            LogDivergenceChecker.Result result,
            String difference) {
        boolean isNewlyStale;
        Optional<String> before;
        Optional<String> after;
        synchronized (this) {
            boolean wasStale = admission.isStale();
            before = admission.divergence(peer);
            admission.onStatus(peer, status, result, difference);
            after = admission.divergence(peer);
            isNewlyStale = !wasStale && admission.isStale();
            if (isNewlyStale) {
                callers.values().forEach(VoterStatusClient::requestExchange);
            }
        }
        if (isNewlyStale) {
            hasLoggedStaleDisk = true;
            LOG.warn(
                    "{} is an older copy: node {} has recorded a later start of this node. This"
                        + " voter will not rely on its own log for voting until it has caught up"
                        + " with the other voters",
                    directory,
                    VoterAdmissionMessages.nodeId(peer));
        }
        if (before.isEmpty() && after.isPresent()) {
            LOG.error("Metadata conflict: {}. {}", after.get(), DIVERGENCE_REMEDY);
        } else if (before.isPresent() && after.isEmpty()) {
            LOG.info(
                    "The metadata log of node {} no longer contradicts this node's",
                    VoterAdmissionMessages.nodeId(peer));
        }
    }

    private synchronized VoterIntegrityState state() {
        return admission.state();
    }

    private void write(VoterIntegrityState state) {
        try {
            ballast.run(() -> file.write(state));
        } catch (QuorumException e) {
            block();
            halt.halt(String.valueOf(e.getMessage()), e);
            throw e;
        }
    }

    /// Blocks all further votes, entries and snapshots, because this voter cannot make them
    /// durable.
    public void block() {
        isBlocked = true;
    }

    /// Returns whether a vote request may be sent to `peer`, or considered from `peer`.
    public boolean canVote(String peer, RequestVoteRequestProto request) {
        var local = log;
        if (local == null || isBlocked) {
            return false;
        }
        tryRefresh(local);
        var last = request.getCandidateLastEntry();
        var vote =
                new VoterAdmission.VoteRequest(
                        request.getPreVote(),
                        request.getCandidateTerm(),
                        new RaftLogPosition(last.getTerm(), last.getIndex()));
        synchronized (this) {
            return discarded.accepts(vote.last()) && admission.canVote(peer, vote);
        }
    }

    /// Returns whether entries or a snapshot may be accepted from the leader of a term, on a stream
    /// that [#admitsLeader] has admitted. Does not block.
    synchronized boolean canFollow(String leader, long term) {
        return log != null && !isBlocked && admission.canFollow(leader, term);
    }

    /// Compares this voter's log with the leader's, before the first message of a stream or a term.
    /// Blocks for one round trip, and for a few seconds at most.
    ///
    /// Entries are normally accepted only after the leader has persisted this process's start id,
    /// so that every leader that relies on this process can later recognize an older copy of its
    /// disk. There are two exceptions: this voter is still joining the quorum, or does not know the
    /// leader's address.
    boolean admitsLeader(String leader, long term) {
        if (!canFollow(leader, term)) {
            return false;
        }
        VoterStatusClient caller;
        synchronized (this) {
            caller = callers.get(leader);
        }
        // The address of a leader that is not yet in this voter's configuration is unknown.
        return (caller == null || isChecked(leader, caller) || isJoining)
                && canFollow(leader, term);
    }

    /// Starts another log comparison with a leader that has passed the checks before. Does not
    /// block.
    ///
    /// @return empty if the leader has not passed them
    synchronized Optional<CompletableFuture<Outcome>> recheck(String leader, long term) {
        return Optional.ofNullable(callers.get(leader))
                .filter(_ -> admission.isConfirmedBy(leader) && canFollow(leader, term))
                .map(VoterStatusClient::exchangeSoon);
    }

    private boolean isChecked(String leader, VoterStatusClient caller) {
        long timeoutNs = TimeUnit.MILLISECONDS.toNanos(VoterStatusClient.CALL_TIMEOUT_MS);
        long deadlineNs = System.nanoTime() + timeoutNs;
        try {
            if (caller.exchangeSoon().get(timeoutNs, TimeUnit.NANOSECONDS) == Outcome.FAILED) {
                return false;
            }
            synchronized (this) {
                while (!admission.isConfirmedBy(leader)) {
                    long remainingNs = deadlineNs - System.nanoTime();
                    if (remainingNs <= 0 || isClosed) {
                        return false;
                    }
                    TimeUnit.NANOSECONDS.timedWait(this, remainingNs);
                }
            }
            return true;
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return false;
        } catch (ExecutionException | TimeoutException _) {
            return false;
        }
    }

    /// See [VoterAdmission#isConfirmedBy].
    public synchronized boolean isConfirmedBy(String peer) {
        return admission.isConfirmedBy(peer);
    }

    synchronized boolean isRecovering(String peer) {
        return admission.isRecovering(peer);
    }

    /// Returns whether this voter's disk is known to be stale and has not caught up.
    public synchronized boolean isStale() {
        return admission.isStale();
    }

    /// Returns whether this process has logged that its disk is an older copy.
    public boolean hasLoggedStaleDisk() {
        return hasLoggedStaleDisk;
    }

    /// Returns a description of the divergence for each voter whose log contradicts this voter's,
    /// by node id.
    public synchronized SortedMap<Integer, String> divergences() {
        var divergences = new TreeMap<Integer, String>();
        for (var peer : callers.keySet()) {
            admission
                    .divergence(peer)
                    .ifPresent(
                            found -> divergences.put(VoterAdmissionMessages.nodeId(peer), found));
        }
        return divergences;
    }

    /// Returns a one-line explanation if the checks keep this voter from taking part in the quorum.
    public synchronized Optional<String> blocker() {
        return divergences().values().stream()
                .findFirst()
                .map(found -> found + ". " + DIVERGENCE_REMEDY)
                .or(duplicates::blocker)
                .or(() -> discarded.blocker(callers.keySet()))
                .or(() -> admission.blocker().map(this::describeBlocker));
    }

    private String describeBlocker(VoterAdmission.Blocker blocker) {
        return VoterAdmissionMessages.blocker(
                blocker, System.nanoTime() - createdAtNanos < START_PERIOD_NANOS);
    }

    /// Returns the detector of other processes with this node id.
    public DuplicateVoterDetector duplicates() {
        return duplicates;
    }

    /// Stops all status calls. Nothing is written to the directory after this returns. Idempotent.
    @Override
    public void close() {
        isClosed = true;
        duplicates.close();
        writer.close();
        synchronized (this) {
            callers.values().forEach(VoterStatusClient::close);
            notifyAll();
        }
    }
}
