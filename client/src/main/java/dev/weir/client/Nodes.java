// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.client.core.LookupTimeout;
import dev.weir.client.net.LastKnownAddresses;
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
/// address where somebody else answers: [HomeCluster].
///
/// Any thread.
final class Nodes implements AutoCloseable {

    private static final long CLOSE_WAIT_MS = 2_000;

    /// Addresses beside the bootstrap ones that are kept to ask when those are gone.
    private static final int LEARNED_MAX = 64;

    /// For a node to say who it is.
    private static final long ANSWER_MS = 1_000;

    /// How often to look whether the cluster answers where somebody else, or nobody, did.
    private static final long LOOK_AGAIN_MS = 5_000;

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
    private final List<Runnable> onReachable = new CopyOnWriteArrayList<>();
    private final List<Runnable> onClosing = new CopyOnWriteArrayList<>();
    private final Set<String> suspected = ConcurrentHashMap.newKeySet();

    /// The last time at which an address delivered bytes although it accepted no new connection.
    private final Map<String, Long> saturated = new ConcurrentHashMap<>();

    private final Predicate<String> isOutOfReach;
    private final Waits waits = new Waits();
    private final LookupTimeout lookupTimeout = new LookupTimeout();
    private final HomeCluster home;
    private volatile List<String> entries;
    private volatile int current;
    private volatile boolean isClosed;

    /// @param connect opens a channel to an address
    /// @param isOutOfReach whether a new connection to an address does not come about; may block
    Nodes(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isOutOfReach) {
        this(config, connect, isOutOfReach, new HomeCluster(config.bootstrap()));
        // The others are first needed in a failover, when the name service may be down too.
        for (var address : bootstrap) {
            LastKnownAddresses.system().prefetch(NodeAddress.parse(address).host());
        }
    }

    private Nodes(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            Predicate<String> isOutOfReach,
            HomeCluster home) {
        this.home = home;
        this.config = config;
        this.isOutOfReach = isOutOfReach;
        this.bootstrap = config.bootstrap();
        this.routing = config.routing();
        this.connect = connect;
        this.entries = bootstrap;
    }

    /// The same nodes over other connections: begins with what is known here.
    Nodes over(Function<String, ManagedChannel> others) {
        var nodes = new Nodes(config, others, isOutOfReach, home);
        nodes.entries = entries;
        nodes.current = current;
        return nodes;
    }

    Waits waits() {
        return waits;
    }

    /// Returns an interceptor that sets the deadline of a short metadata call, see [LookupTimeout].
    ClientInterceptor lookupDeadline() {
        return new LookupDeadline(lookupTimeout, Long.MAX_VALUE);
    }

    /// Like [#lookupDeadline()], with a deadline of at most `limit`.
    ClientInterceptor lookupDeadline(Duration limit) {
        return new LookupDeadline(lookupTimeout, limit.toNanos());
    }

    /// A node that can be asked anything: the same one until it fails.
    String anyAddress() {
        var all = entries;
        return all.get(current % all.size());
    }

    /// Returns a node to ask whether `leader` still leads. That is another node if one is
    /// reachable, because a leader that is partitioned from the cluster does not know that it was
    /// replaced.
    String witnessOf(String leader) {
        var usual = anyAddress();
        if (!isDirect() || !usual.equals(leader)) {
            return usual;
        }
        return entries.stream()
                .filter(address -> !address.equals(leader) && !unreachable.contains(address))
                .findFirst()
                .orElse(usual);
    }

    /// How many nodes can be tried one after the other.
    int count() {
        return entries.size();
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
        learn(leaderAddress);
        if (!unreachable.contains(leaderAddress)) {
            return leaderAddress;
        }
        return entries.stream()
                .filter(address -> !unreachable.contains(address))
                .findFirst()
                .orElse(leaderAddress);
    }

    /// Says that a node did not take a connection, or broke it: others are asked until it is back.
    void failed(String address) {
        if (isClosed) {
            return;
        }
        if (unreachable.add(address)) {
            home.lost(address);
            awaitConnection(address);
        }
        next(address);
        complain(address);
    }

    /// Handles a short call that did not reach a node or got no response. The node counts as
    /// [#failed] unless the call only waited behind other data, see [#isUnresponsive].
    void callFailed(String address, Throwable failure) {
        if (!isTimeout(failure) || isUnresponsive(address, failure)) {
            failed(address);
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
    private void onStranger(String address, String what) {
        if (isClosed) {
            return;
        }
        if (unreachable.add(address)) {
            awaitConnection(address);
        }
        next(address);
        home.warnOfStranger(address, what, anyAddress());
    }

    /// Says so if none of the nodes is left to ask.
    private void complain(String last) {
        var all = entries;
        if (!isClosed && unreachable.containsAll(all)) {
            home.unreachable(all, last);
        }
    }

    /// Says that a node owes an answer for long. Finds out, beside the traffic, whether it takes a
    /// connection; if none comes about the ones that stand are dead too, and all calls on them fail
    /// now: the kernel would hold on to them for seconds. The same if something takes connections
    /// there that never answered, and does not now. Recently received bytes clear the suspicion: on
    /// a saturated link, the new connection waits in the same queue as the data.
    void suspect(String address) {
        if (isClosed || !suspected.add(address)) {
            return;
        }

        var unused =
                Thread.ofVirtual()
                        .name("weir-client-suspect")
                        .start(
                                () -> {
                                    try {
                                        if ((isOutOfReach.test(address) || isDumb(address))
                                                && isSilent(address)) {
                                            giveUp(address);
                                        }
                                    } finally {
                                        suspected.remove(address);
                                    }
                                });
    }

    /// Returns whether the connection to a node that accepts no new connection is dead too.
    private boolean isSilent(String address) {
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
    private boolean isDumb(String address) {
        if (isClosed || home.isProven(address)) {
            return false;
        }
        try {
            var unused =
                    MetadataServiceGrpc.newBlockingStub(channel(address))
                            .withInterceptors(lookupDeadline())
                            .getServerInfo(GetServerInfoRequest.getDefaultInstance());
            return false;
        } catch (StatusRuntimeException e) {
            boolean isDumb = StatusMapping.toException(e) instanceof ClientException.Unreachable;
            if (isDumb && !isClosed) {
                home.warnOfStranger(address, "nothing answers at " + address, anyAddress());
            }
            return isDumb;
        }
    }

    private void giveUp(String address) {
        if (isClosed) {
            return;
        }
        unreachable.add(address);
        home.lost(address);
        var dead = channels.remove(address);
        if (dead != null) {
            dead.shutdownNow();
        }
        awaitConnection(address);
        next(address);
        complain(address);
    }

    /// Says that a node cannot answer now, so that the next one is asked.
    void next(String failedAddress) {
        var all = entries;
        int seen = current;
        if (!all.get(seen % all.size()).equals(failedAddress)) {
            return;
        }
        int next = (seen + 1) % all.size();
        for (int step = 1; step < all.size(); step++) {
            int candidate = (seen + step) % all.size();
            if (!unreachable.contains(all.get(candidate))) {
                next = candidate;
                break;
            }
        }
        current = next;
    }

    /// Has `listener` called, on a network thread, whenever a node can be reached again.
    Runnable whenReachable(Runnable listener) {
        onReachable.add(listener);
        return () -> onReachable.remove(listener);
    }

    /// Has `listener` called when these are to close, while they still work.
    Runnable whenClosing(Runnable listener) {
        onClosing.add(listener);
        return () -> onClosing.remove(listener);
    }

    ManagedChannel channel(String address) {
        if (isClosed) {
            throw new ClientException.Closed("the client is closed");
        }
        return channels.computeIfAbsent(
                address, to -> new NodeChannel(to, connect.apply(to), home, this::onStranger));
    }

    @Override
    public void close() {
        onClosing.forEach(Runnable::run);
        isClosed = true;
        channels.values().forEach(ManagedChannel::shutdown);
        if (!awaitEnd()) {
            channels.values().forEach(ManagedChannel::shutdownNow);
            // Only when every call has heard of it may the connections' threads go.
            awaitEnd();
        }
    }

    /// @return `false`: calls are still under way after a while
    private boolean awaitEnd() {
        long deadlineNs = System.nanoTime() + TimeUnit.MILLISECONDS.toNanos(CLOSE_WAIT_MS);
        try {
            for (var channel : channels.values()) {
                long leftNs = deadlineNs - System.nanoTime();
                if (!channel.awaitTermination(leftNs, TimeUnit.NANOSECONDS)) {
                    return false;
                }
            }
            return true;
        } catch (InterruptedException ignored) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private synchronized void learn(String address) {
        var known = entries;
        if (!known.contains(address) && known.size() < bootstrap.size() + LEARNED_MAX) {
            var more = new ArrayList<>(known);
            more.add(address);
            entries = List.copyOf(more);
        }
    }

    private void awaitConnection(String address) {
        if (isClosed) {
            return;
        }
        var channel = channel(address);
        var state = channel.getState(true);
        if (state == ConnectivityState.READY) {
            if (home.isTrusted(address)) {
                reached(address);
            } else {
                prove(address, channel);
            }
        } else if (state != ConnectivityState.SHUTDOWN) {
            channel.notifyWhenStateChanged(state, () -> awaitConnection(address));
        }
    }

    private void reached(String address) {
        if (!isClosed) {
            unreachable.remove(address);
            home.reached(address);
            onReachable.forEach(Runnable::run);
        }
    }

    /// Finds out who takes connections at an address, before anything else is sent there.
    private void prove(String address, ManagedChannel channel) {
        MetadataServiceGrpc.newStub(channel)
                .withDeadlineAfter(ANSWER_MS, TimeUnit.MILLISECONDS)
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
                                if (home.isTrusted(address)) {
                                    reached(address);
                                } else if (!isClosed) {
                                    CompletableFuture.delayedExecutor(
                                                    LOOK_AGAIN_MS, TimeUnit.MILLISECONDS)
                                            .execute(() -> awaitConnection(address));
                                }
                            }
                        });
    }
}
