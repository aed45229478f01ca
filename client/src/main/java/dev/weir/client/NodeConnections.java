// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.core.AdaptiveLookupTimeout;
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

/// The nodes that a client talks to: one channel an address, opened when it is first used, and what
/// is known of who answers.
///
/// A node that broke a connection, or does not take one, counts as unreachable until a connection
/// to it comes about again; gRPC tries that with its own backoff, beside the traffic. Meanwhile
/// what is meant for it goes through a node that is not unreachable. So does what is meant for an
/// address where somebody else answers: [ClusterIdVerifier].
///
/// Any thread.
final class NodeConnections implements AutoCloseable {

    private static final long CLOSE_WAIT_MS = 2_000;

    /// Addresses beside the bootstrap ones that are kept to ask when those are gone.
    private static final int MAX_LEARNED_ADDRESSES = 64;

    /// For a node to say who it is.
    private static final long VERIFY_TIMEOUT_MS = 1_000;

    /// How often to look whether the cluster answers where somebody else, or nobody, did.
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
    private volatile List<String> knownAddresses;
    private volatile int currentIndex;
    private volatile boolean isClosed;

    /// @param connect opens a channel to an address
    /// @param isUnreachable whether a new connection to an address does not come about; may block
    NodeConnections(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isUnreachable) {
        this(config, connect, isUnreachable, new ClusterIdVerifier(config.bootstrapServers()));
        // The others are first needed in a failover, when the name service may be down too.
        for (var address : bootstrap) {
            FallbackDnsCache.system().prefetch(NodeAddress.parse(address).host());
        }
    }

    private NodeConnections(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isUnreachable,
            ClusterIdVerifier verifier) {
        this.verifier = verifier;
        this.config = config;
        this.isUnreachable = isUnreachable;
        this.bootstrap = config.bootstrapServers();
        this.routing = config.routing();
        this.connect = connect;
        this.knownAddresses = bootstrap;
    }

    /// The same nodes over other connections: begins with what is known here.
    NodeConnections withChannelFactory(Function<String, ManagedChannel> channelFactory) {
        var nodes = new NodeConnections(config, channelFactory, isUnreachable, verifier);
        nodes.knownAddresses = knownAddresses;
        nodes.currentIndex = currentIndex;
        return nodes;
    }

    PendingAttempts pendingAttempts() {
        return pendingAttempts;
    }

    /// Returns an interceptor that sets the deadline of a short metadata call, see
    /// [AdaptiveLookupTimeout].
    ClientInterceptor lookupDeadline() {
        return new LookupDeadlineInterceptor(lookupTimeout, Long.MAX_VALUE);
    }

    /// Like [#lookupDeadline()], with a deadline of at most `limit`.
    ClientInterceptor lookupDeadline(Duration limit) {
        return new LookupDeadlineInterceptor(lookupTimeout, limit.toNanos());
    }

    /// A node that can be asked anything: the same one until it fails.
    String anyAddress() {
        var all = knownAddresses;
        return all.get(currentIndex % all.size());
    }

    /// Returns a node to ask whether `leader` still leads. That is another node if one is
    /// reachable, because a leader that is partitioned from the cluster does not know that it was
    /// replaced.
    String leaderLookupAddress(String leader) {
        var defaultAddress = anyAddress();
        if (!isDirect() || !defaultAddress.equals(leader)) {
            return defaultAddress;
        }
        return knownAddresses.stream()
                .filter(address -> !address.equals(leader) && !unreachable.contains(address))
                .findFirst()
                .orElse(defaultAddress);
    }

    /// How many nodes can be tried one after the other.
    int count() {
        return knownAddresses.size();
    }

    /// Whether addresses that the cluster names are dialled.
    boolean isDirect() {
        return routing == LeaderRouting.DIRECT;
    }

    /// Where to send what is meant for a leader.
    String route(String leaderAddress) {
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
                .orElse(leaderAddress);
    }

    /// Says that a node did not take a connection, or broke it: others are asked until it is back.
    void markUnreachable(String address) {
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

    /// Handles a short call that did not reach a node or got no response. The node counts as
    /// [#markUnreachable] unless the call only waited behind other data, see [#isUnresponsive].
    void onCallFailed(String address, Throwable failure) {
        if (!isTimeout(failure) || isUnresponsive(address, failure)) {
            markUnreachable(address);
        }
    }

    /// Returns whether a call timed out on a connection that delivers nothing. On a slow link, a
    /// call can time out behind a large message although the node works.
    boolean isUnresponsive(String address, Throwable failure) {
        return isTimeout(failure) && !hasReceivedSince(address, System.nanoTime() - ACTIVE_NS);
    }

    private static boolean isTimeout(Throwable failure) {
        return Status.fromThrowable(failure).getCode() == Status.Code.DEADLINE_EXCEEDED;
    }

    private boolean hasReceivedSince(String address, long sinceNs) {
        var channel = channels.get(address);
        return channel != null && channel.hasReceivedSince(sinceNs);
    }

    /// Somebody else answers at an address.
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

    /// Says so if none of the nodes is left to ask.
    private void warnIfAllUnreachable(String last) {
        var all = knownAddresses;
        if (!isClosed && unreachable.containsAll(all)) {
            verifier.onAllUnreachable(all, last);
        }
    }

    /// Says that a node owes an answer for long. Finds out, beside the traffic, whether it takes a
    /// connection; if none comes about the ones that stand are dead too, and all calls on them fail
    /// now: the kernel would hold on to them for seconds. The same if something takes connections
    /// there that never answered, and does not now. Recently received bytes clear the suspicion: on
    /// a saturated link, the new connection waits in the same queue as the data.
    void probeAsync(String address) {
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

    /// Whether no node has ever answered at an address, and none does now. Blocks for up to the
    /// lookup timeout.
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
                verifier.warnOfMismatch(address, "nothing answers at " + address, anyAddress());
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

    /// Says that a node cannot answer now, so that the next one is asked.
    void rotateFrom(String failedAddress) {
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

    /// Has `listener` called, on a network thread, whenever a node can be reached again.
    Runnable addReachableListener(Runnable listener) {
        reachableListeners.add(listener);
        return () -> reachableListeners.remove(listener);
    }

    /// Has `listener` called when these are to close, while they still work.
    Runnable addCloseListener(Runnable listener) {
        closeListeners.add(listener);
        return () -> closeListeners.remove(listener);
    }

    ManagedChannel channel(String address) {
        if (isClosed) {
            throw new ClientException.Closed("the client is closed");
        }
        return channels.computeIfAbsent(
                address,
                to -> new NodeChannel(to, connect.apply(to), verifier, this::onClusterMismatch));
    }

    @Override
    public void close() {
        closeListeners.forEach(Runnable::run);
        isClosed = true;
        channels.values().forEach(ManagedChannel::shutdown);
        if (!awaitTermination()) {
            channels.values().forEach(ManagedChannel::shutdownNow);
            // Only when every call has heard of it may the connections' threads go.
            awaitTermination();
        }
    }

    /// @return `false`: calls are still under way after a while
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
        if (isClosed) {
            return;
        }
        var channel = channel(address);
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

    /// Finds out who takes connections at an address, before anything else is sent there.
    private void verifyCluster(String address, ManagedChannel channel) {
        MetadataServiceGrpc.newStub(channel)
                .withDeadlineAfter(VERIFY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .getServerInfo(
                        GetServerInfoRequest.getDefaultInstance(),
                        new StreamObserver<>() {
                            @Override
                            public void onNext(GetServerInfoResponse response) {
                                // The channel has seen whose answer it is.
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
