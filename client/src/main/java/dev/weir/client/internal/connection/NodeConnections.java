// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.LeaderRouting;
import dev.weir.client.internal.core.AdaptiveLookupTimeout;
import dev.weir.client.net.FallbackDnsCache;
import dev.weir.client.net.NodeAddress;

import io.grpc.ClientInterceptor;
import io.grpc.ConnectivityState;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;

import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Predicate;

/// A client's connection pool. Holds one lazily opened gRPC channel per node address, tracks which
/// nodes are reachable, and selects the node for each request.
///
/// A node that drops or does not accept a connection is unreachable until a connection succeeds
/// again; gRPC reconnects in the background with its own backoff. Meanwhile, requests for that node
/// are routed through a reachable one. The same applies to an address at which something other than
/// this cluster responds (see [ClusterIdVerifier]).
///
/// Thread-safe.
public final class NodeConnections implements AutoCloseable {

    private static final long CLOSE_WAIT_MS = 2_000;

    /// The maximum number of discovered addresses that are kept as fallbacks for the bootstrap
    /// servers.
    private static final int MAX_LEARNED_ADDRESSES = 64;

    /// The deadline of the call that verifies a node's cluster ID.
    private static final long VERIFY_TIMEOUT_MS = 1_000;

    /// The delay before verifying an address again after a cluster ID mismatch or a missing
    /// response.
    private static final long VERIFY_RETRY_MS = 5_000;

    /// A connection that delivered bytes this recently is slow or busy, but not dead.
    private static final long ACTIVE_NS = TimeUnit.MILLISECONDS.toNanos(500);

    /// How long a connection on a saturated link may be silent. Its progress is irregular, and a
    /// replacement would have to send the same data through the same queue.
    private static final long SATURATED_SILENCE_NS = TimeUnit.SECONDS.toNanos(2);

    private final ConnectionConfig config;
    private final List<String> bootstrap;
    private final LeaderRouting routing;
    private final Function<String, ManagedChannel> connect;
    private final Map<String, NodeChannel> channels = new ConcurrentHashMap<>();
    private final Set<String> unreachable = ConcurrentHashMap.newKeySet();
    private final List<Runnable> reachableListeners = new CopyOnWriteArrayList<>();
    private final List<Runnable> closeListeners = new CopyOnWriteArrayList<>();
    private final Set<String> probing = ConcurrentHashMap.newKeySet();

    /// The last time at which an address delivered bytes although it accepted no new connection.
    private final Map<String, Long> saturated = new ConcurrentHashMap<>();

    private final Predicate<String> isUnreachable;
    private final PendingAttempts pendingAttempts = new PendingAttempts();
    private final AdaptiveLookupTimeout lookupTimeout = new AdaptiveLookupTimeout();
    private final ClusterIdVerifier verifier;
    private final RecentTopicChanges recentChanges;
    private volatile List<String> knownAddresses;
    private volatile int currentIndex;
    private volatile boolean isClosed;

    /// @param connect opens a channel to an address
    /// @param isUnreachable tests whether a new connection to an address gets no response; may
    ///   block
    public NodeConnections(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isUnreachable) {
        this(
                config,
                connect,
                isUnreachable,
                new ClusterIdVerifier(config.bootstrapServers()),
                new RecentTopicChanges());
        // Resolve all bootstrap hosts now. Most are first needed during a failover, when DNS may be
        // down too.
        for (var address : bootstrap) {
            FallbackDnsCache.system().prefetch(NodeAddress.parse(address).host());
        }
    }

    private NodeConnections(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isUnreachable,
            ClusterIdVerifier verifier,
            RecentTopicChanges recentChanges) {
        this.recentChanges = recentChanges;
        this.verifier = verifier;
        this.config = config;
        this.isUnreachable = isUnreachable;
        this.bootstrap = config.bootstrapServers();
        this.routing = config.routing();
        this.connect = connect;
        this.knownAddresses = bootstrap;
    }

    /// Returns a pool with separate channels that starts with this pool's known addresses and
    /// shares its cluster ID verifier and its recent topic changes.
    public NodeConnections withChannelFactory(Function<String, ManagedChannel> channelFactory) {
        var nodes =
                new NodeConnections(config, channelFactory, isUnreachable, verifier, recentChanges);
        nodes.knownAddresses = knownAddresses;
        nodes.currentIndex = currentIndex;
        return nodes;
    }

    public RecentTopicChanges recentChanges() {
        return recentChanges;
    }

    public PendingAttempts pendingAttempts() {
        return pendingAttempts;
    }

    /// Returns an interceptor that sets the deadline of a short metadata call, see
    /// [AdaptiveLookupTimeout].
    public ClientInterceptor lookupDeadline() {
        return new LookupDeadlineInterceptor(lookupTimeout, Long.MAX_VALUE);
    }

    /// Like [#lookupDeadline()], with a deadline of at most `limit`.
    public ClientInterceptor lookupDeadline(Duration limit) {
        return new LookupDeadlineInterceptor(lookupTimeout, limit.toNanos());
    }

    /// Returns the address to use for requests that any node can serve. It stays the same until
    /// that node fails.
    public String anyAddress() {
        var all = knownAddresses;
        return all.get(currentIndex % all.size());
    }

    /// Returns the node to query for whether `leader` is still the leader. This is a different node
    /// if one is reachable, because a leader that is partitioned from the cluster cannot detect
    /// that it was replaced.
    public String leaderLookupAddress(String leader) {
        var defaultAddress = anyAddress();
        if (!isDirect() || !defaultAddress.equals(leader)) {
            return defaultAddress;
        }
        return knownAddresses.stream()
                .filter(address -> !address.equals(leader) && !unreachable.contains(address))
                .findFirst()
                .orElse(defaultAddress);
    }

    /// Returns the number of known addresses.
    public int count() {
        return knownAddresses.size();
    }

    /// Returns whether the client connects to advertised addresses ([LeaderRouting#DIRECT]).
    public boolean isDirect() {
        return routing == LeaderRouting.DIRECT;
    }

    /// Returns the address to send a leader's requests to: the leader itself if possible, otherwise
    /// a node that forwards them.
    public String route(String leaderAddress) {
        if (routing == LeaderRouting.VIA_BOOTSTRAP) {
            return anyAddress();
        }
        addAddress(leaderAddress);
        if (!unreachable.contains(leaderAddress)) {
            return leaderAddress;
        }
        return knownAddresses.stream()
                .filter(address -> !unreachable.contains(address))
                .findFirst()
                .orElseGet(this::anyAddress);
    }

    /// Remembers brokers as fallbacks, so that the client survives the loss of a node that is both
    /// its only bootstrap server and the only leader that it uses.
    public void onBrokersDiscovered(List<String> addresses) {
        if (isDirect()) {
            addresses.forEach(this::addAddress);
        }
    }

    /// Marks a node as unreachable after a failed or broken connection. Other nodes are used until
    /// it reconnects.
    public void markUnreachable(String address) {
        if (isClosed) {
            return;
        }
        if (unreachable.add(address)) {
            verifier.invalidate(address);
            awaitConnection(address);
        }
        rotateFrom(address);
        warnIfAllUnreachable(address);
    }

    /// Selects another node for later calls if a failure is specific to the node at `address`. Must
    /// not be called for a call that the client has cancelled.
    public void onFailure(String address, ClientException failure) {
        if (failure instanceof ClientException.Unreachable) {
            markUnreachable(address);
        } else if (GrpcErrorMapper.isNodeFailure(failure)) {
            rotateFrom(address);
        }
    }

    /// Handles a short call that did not reach a node or got no response. Calls [#markUnreachable]
    /// unless the call only timed out behind other data (see [#isUnresponsive]).
    public void onCallFailed(String address, Throwable failure) {
        if (!isTimeout(failure) || isUnresponsive(address, failure)) {
            markUnreachable(address);
        }
    }

    /// Starts a [LivenessCheck] for a short call that is about to be sent to `address`.
    public LivenessCheck startLivenessCheck(String address) {
        return new LivenessCheck(
                channel(address).trackProgress(), failure -> isUnresponsive(address, failure));
    }

    /// Returns whether a call timed out on a connection that delivers nothing. On a slow link, a
    /// call can time out behind a large message although the node works.
    private boolean isUnresponsive(String address, Throwable failure) {
        return isTimeout(failure) && !hasReceivedSince(address, System.nanoTime() - ACTIVE_NS);
    }

    private static boolean isTimeout(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    private boolean hasReceivedSince(String address, long sinceNs) {
        var channel = channels.get(address);
        return channel != null && channel.hasReceivedSince(sinceNs);
    }

    /// Stops using an address at which something other than this cluster responds.
    private void onClusterMismatch(String address, String reason) {
        if (isClosed) {
            return;
        }
        if (unreachable.add(address)) {
            awaitConnection(address);
        }
        rotateFrom(address);
        verifier.warnOfMismatch(address, reason, anyAddress());
    }

    /// Notifies the verifier if all known nodes are unreachable.
    private void warnIfAllUnreachable(String last) {
        var all = knownAddresses;
        if (!isClosed && unreachable.containsAll(all)) {
            verifier.onAllUnreachable(all, last);
        }
    }

    /// Checks in the background whether a node with an overdue response is still reachable.
    ///
    /// If a new TCP connection gets no response, the existing connection is presumed dead and is
    /// closed, which fails its calls immediately; the kernel would take seconds to detect this. The
    /// same applies if the address accepts connections but has never responded to a request and
    /// does not respond now. Recently received bytes keep the connection open, because on a
    /// saturated link the new connection waits in the same queue as the data.
    public void probeAsync(String address) {
        if (isClosed || !probing.add(address)) {
            return;
        }

        var unused =
                Thread.ofVirtual()
                        .name("weir-client-suspect")
                        .start(
                                () -> {
                                    try {
                                        if ((isUnreachable.test(address)
                                                        || isUnverifiedAndUnresponsive(address))
                                                && isConnectionDead(address)) {
                                            disconnect(address);
                                        }
                                    } finally {
                                        probing.remove(address);
                                    }
                                });
    }

    /// Returns whether the connection to a node that accepts no new connection is dead too.
    private boolean isConnectionDead(String address) {
        long nowNs = System.nanoTime();
        var saturatedAtNs = saturated.get(address);
        boolean wasSaturated =
                saturatedAtNs != null && nowNs - saturatedAtNs < SATURATED_SILENCE_NS;
        if (hasReceivedSince(address, nowNs - ACTIVE_NS)) {
            saturated.put(address, nowNs);
            return false;
        }
        if (!wasSaturated) {
            saturated.remove(address);
        }
        return !wasSaturated;
    }

    /// Returns whether no node has ever responded at an address and none responds now. Blocks for
    /// up to the lookup timeout.
    private boolean isUnverifiedAndUnresponsive(String address) {
        if (isClosed || verifier.isVerified(address)) {
            return false;
        }
        try {
            var unused =
                    MetadataServiceGrpc.newBlockingStub(channel(address))
                            .withInterceptors(lookupDeadline())
                            .getServerInfo(GetServerInfoRequest.getDefaultInstance());
            return false;
        } catch (StatusRuntimeException e) {
            boolean isUnverifiedAndUnresponsive =
                    GrpcErrorMapper.toException(e) instanceof ClientException.Unreachable;
            if (isUnverifiedAndUnresponsive && !isClosed) {
                verifier.warnOfNoResponse(address, anyAddress());
            }
            return isUnverifiedAndUnresponsive;
        }
    }

    private void disconnect(String address) {
        if (isClosed) {
            return;
        }
        unreachable.add(address);
        verifier.invalidate(address);
        var dead = channels.remove(address);
        if (dead != null) {
            dead.shutdownNow();
        }
        awaitConnection(address);
        rotateFrom(address);
        warnIfAllUnreachable(address);
    }

    /// Moves [#anyAddress] to the next node, preferring a reachable one, if it currently returns
    /// `failedAddress`.
    public void rotateFrom(String failedAddress) {
        var all = knownAddresses;
        int startIndex = currentIndex;
        if (!all.get(startIndex % all.size()).equals(failedAddress)) {
            return;
        }
        int next = (startIndex + 1) % all.size();
        for (int step = 1; step < all.size(); step++) {
            int candidate = (startIndex + step) % all.size();
            if (!unreachable.contains(all.get(candidate))) {
                next = candidate;
                break;
            }
        }
        currentIndex = next;
    }

    /// Registers a listener that is called on a network thread whenever a node becomes reachable
    /// again. Returns an action that removes the listener.
    public Runnable addReachableListener(Runnable listener) {
        reachableListeners.add(listener);
        return () -> reachableListeners.remove(listener);
    }

    /// Registers a listener that is called at the start of [#close], while the channels still work.
    /// Returns an action that removes the listener.
    public Runnable addCloseListener(Runnable listener) {
        closeListeners.add(listener);
        return () -> closeListeners.remove(listener);
    }

    public NodeChannel channel(String address) {
        if (isClosed) {
            throw new ClientException.Closed("the client is closed");
        }
        return channels.computeIfAbsent(
                address,
                to ->
                        new NodeChannel(
                                to,
                                connect.apply(to),
                                config,
                                verifier,
                                this::onClusterMismatch,
                                this::areOthersUnreachable));
    }

    private boolean areOthersUnreachable(String address) {
        return knownAddresses.stream()
                .allMatch(other -> other.equals(address) || unreachable.contains(other));
    }

    @Override
    public void close() {
        ClientException failure = null;
        for (var listener : closeListeners) {
            try {
                listener.run();
            } catch (ClientException e) {
                if (failure == null) {
                    failure = e;
                } else {
                    failure.addSuppressed(e);
                }
            }
        }
        isClosed = true;
        channels.values().forEach(ManagedChannel::shutdown);
        if (!awaitTermination()) {
            channels.values().forEach(ManagedChannel::shutdownNow);
            // The event loop may stop only after every call has been notified of the shutdown.
            awaitTermination();
        }
        if (failure != null) {
            throw failure;
        }
    }

    /// Waits up to [#CLOSE_WAIT_MS] for all channels to terminate, and returns whether they did.
    private boolean awaitTermination() {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_WAIT_MS);
        try {
            for (var channel : channels.values()) {
                long remainingNs = deadlineNs - System.nanoTime();
                if (!channel.awaitTermination(remainingNs, TimeUnit.NANOSECONDS)) {
                    return false;
                }
            }
            return true;
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private synchronized void addAddress(String address) {
        var known = knownAddresses;
        if (!known.contains(address) && known.size() < bootstrap.size() + MAX_LEARNED_ADDRESSES) {
            var more = new ArrayList<>(known);
            more.add(address);
            knownAddresses = List.copyOf(more);
        }
    }

    private void awaitConnection(String address) {
        NodeChannel channel;
        try {
            channel = channel(address);
        } catch (ClientException.Closed e) {
            // Another thread can close the client at any time, so a prior check would not suffice.
            return;
        }
        var state = channel.getState(true);
        if (state == ConnectivityState.READY) {
            if (verifier.isTrusted(address)) {
                markReachable(address);
            } else {
                verifyCluster(address, channel);
            }
        } else if (state != ConnectivityState.SHUTDOWN) {
            channel.notifyWhenStateChanged(state, () -> awaitConnection(address));
        }
    }

    private void markReachable(String address) {
        if (!isClosed) {
            unreachable.remove(address);
            verifier.onConnected(address);
            reachableListeners.forEach(Runnable::run);
        }
    }

    /// Verifies the cluster ID at an address before any other request is sent there.
    private void verifyCluster(String address, ManagedChannel channel) {
        MetadataServiceGrpc.newStub(channel)
                .withDeadlineAfter(VERIFY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .getServerInfo(
                        GetServerInfoRequest.getDefaultInstance(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(GetServerInfoResponse response) {
                                // NodeChannel has already checked the cluster ID in the response
                                // headers.
                            }

                            @Override
                            public void onError(Throwable failure) {
                                onCompleted();
                            }

                            @Override
                            public void onCompleted() {
                                if (verifier.isTrusted(address)) {
                                    markReachable(address);
                                } else if (!isClosed) {
                                    CompletableFuture.delayedExecutor(
                                                    VERIFY_RETRY_MS, TimeUnit.MILLISECONDS)
                                            .execute(() -> awaitConnection(address));
                                }
                            }
                        });
    }
}
