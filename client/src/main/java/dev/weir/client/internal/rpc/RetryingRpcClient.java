// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.rpc;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicDescription;
import dev.weir.client.ClientException;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.RetryBackoff;

import io.grpc.Channel;
import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Makes blocking unary gRPC calls, retrying with backoff and failing over to other nodes until a
/// timeout expires. Thread-safe.
public final class RetryingRpcClient {

    private static final long ATTEMPT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    private final NodeConnections nodes;
    private final Duration timeout;
    private final @Nullable LeaderAddressCache leaders;

    /// Creates a client that looks up the leader for every attempt.
    public RetryingRpcClient(NodeConnections nodes, Duration timeout) {
        this(nodes, timeout, null);
    }

    /// @param leaders the cache for leader lookups, or `null` for none
    public RetryingRpcClient(
            NodeConnections nodes, Duration timeout, @Nullable LeaderAddressCache leaders) {
        this.leaders = leaders;
        this.nodes = nodes;
        this.timeout = timeout;
    }

    public NodeConnections nodes() {
        return nodes;
    }

    public Duration timeout() {
        return timeout;
    }

    /// Sets the deadline for one attempt of a read-only call. If there are other nodes to try, it
    /// is at most 5 seconds, so that an unresponsive node cannot use up the whole timeout.
    public <S extends AbstractStub<S>> S withAttemptDeadline(S stub) {
        long ns =
                nodes.count() > 1
                        ? Math.min(timeout.toNanos(), ATTEMPT_TIMEOUT_NS)
                        : timeout.toNanos();
        return stub.withDeadlineAfter(ns, TimeUnit.NANOSECONDS);
    }

    /// Makes a read-only call, retrying until it succeeds, fails with a non-retriable error, or
    /// times out.
    public <T> T query(Function<ManagedChannel, T> call) {
        return callWithRetries(call, true);
    }

    /// Like [#query(Function)], with a stub that has the deadline of one attempt.
    public <S extends AbstractStub<S>, T> T query(
            Function<Channel, S> newStub, Function<S, T> call) {
        return query(channel -> call.apply(withAttemptDeadline(newStub.apply(channel))));
    }

    /// Finds a responsive node and sends a mutation to it. Retries only after an error response
    /// that guarantees that nothing was changed.
    public <S extends AbstractStub<S>, T> T mutate(
            Function<Channel, S> newStub, Function<S, T> call) {
        return mutate(newStub, call, false);
    }

    /// Like [#mutate], but also retries after a connection failure. The mutation must be harmless
    /// if it is applied twice.
    public <S extends AbstractStub<S>, T> T mutateIdempotently(
            Function<Channel, S> newStub, Function<S, T> call) {
        return mutate(newStub, call, true);
    }

    /// Gives each attempt the full timeout, because a mutation is not retried after a timeout.
    private <S extends AbstractStub<S>, T> T mutate(
            Function<Channel, S> newStub, Function<S, T> call, boolean retryIfNoResponse) {
        findResponsiveNode();
        return callWithRetries(
                channel ->
                        call.apply(
                                newStub.apply(channel)
                                        .withDeadlineAfter(
                                                timeout.toNanos(), TimeUnit.NANOSECONDS)),
                retryIfNoResponse);
    }

    private void findResponsiveNode() {
        query(
                MetadataServiceGrpc::newBlockingStub,
                stub -> stub.getServerInfo(GetServerInfoRequest.getDefaultInstance()));
    }

    /// Fetches a topic's description in a single attempt.
    ///
    /// @param anyChannel a channel to any node
    public DescribeTopicResponse describeTopic(ManagedChannel anyChannel, String topic) {
        var request =
                DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(topic)).build();
        return withAttemptDeadline(MetadataServiceGrpc.newBlockingStub(anyChannel))
                .describeTopic(request);
    }

    /// Returns the address of a partition's leader from a topic description, or an empty string if
    /// it has no leader.
    ///
    /// @throws ClientException if the partition does not exist
    public static String leaderAddress(TopicDescription topic, TopicPartition partition) {
        return findPartition(topic, partition.partition())
                .orElseThrow(
                        () ->
                                GrpcErrorMapper.unknownPartition(
                                        partition.topic(), String.valueOf(partition.partition())))
                .getLeaderAddress();
    }

    /// Finds a partition in a topic description, in constant time if it lists them all in order.
    public static Optional<PartitionDescription> findPartition(TopicDescription topic, int index) {
        var all = topic.getPartitionsList();
        if (index >= 0 && index < all.size() && all.get(index).getPartition() == index) {
            return Optional.of(all.get(index));
        }
        return all.stream().filter(each -> each.getPartition() == index).findFirst();
    }

    /// Looks up the address of a partition's leader.
    ///
    /// @param anyChannel a channel to any node
    /// @throws ClientException if the partition does not exist
    /// @throws io.grpc.StatusRuntimeException `UNAVAILABLE` if the partition has no leader
    public String leaderAddress(ManagedChannel anyChannel, TopicPartition partition) {
        var cached = leaders == null ? Optional.<String>empty() : leaders.get(partition);
        if (cached.isPresent()) {
            return cached.get();
        }
        var topic = describeTopic(anyChannel, partition.topic()).getTopic();
        if (leaders != null) {
            leaders.put(topic);
        }
        var address = leaderAddress(topic, partition);
        if (address.isEmpty()) {
            throw Status.UNAVAILABLE
                    .withDescription(partition + " has no leader")
                    .asRuntimeException();
        }
        return address;
    }

    /// Returns the address of a partition's leader, or of a node that forwards to it. Retries like
    /// [#query].
    public String routeToLeader(TopicPartition partition) {
        return query(anyChannel -> nodes.route(leaderAddress(anyChannel, partition)));
    }

    /// Like [#query], but calls the partition's leader, or a node that forwards to it. The leader
    /// is looked up for each attempt, unless it is cached. A failure removes it from the cache.
    public <T> T queryLeader(TopicPartition partition, Function<ManagedChannel, T> call) {
        return query(
                anyChannel -> {
                    var leader = nodes.route(leaderAddress(anyChannel, partition));
                    try {
                        return call.apply(nodes.channel(leader));
                    } catch (io.grpc.StatusRuntimeException e) {
                        if (leaders != null) {
                            leaders.remove(partition.topic());
                        }
                        throw new NodeCallException(leader, e);
                    }
                });
    }

    /// Attributes a failure to the leader that was called, instead of the node that served the
    /// leader lookup.
    private static final class NodeCallException extends RuntimeException {

        private static final long serialVersionUID = 1;
        private final String address;
        private final io.grpc.StatusRuntimeException failure;

        NodeCallException(String address, io.grpc.StatusRuntimeException failure) {
            super(failure);
            this.address = address;
            this.failure = failure;
        }
    }

    private <T> T callWithRetries(Function<ManagedChannel, T> call, boolean retryIfNoResponse) {
        var attemptKey = new Object();
        try {
            return callWithRetries(call, retryIfNoResponse, attemptKey);
        } finally {
            nodes.pendingAttempts().end(attemptKey);
        }
    }

    private <T> T callWithRetries(
            Function<ManagedChannel, T> call, boolean retryIfNoResponse, Object attemptKey) {
        var backoff = RetryBackoff.forCalls(ThreadLocalRandom.current().nextLong());
        long startNs = System.nanoTime();
        int untriedNodes = nodes.count() - 1;
        while (true) {
            var address = nodes.anyAddress();
            try {
                nodes.pendingAttempts().begin(attemptKey, address);
                return call.apply(nodes.channel(address));
            } catch (io.grpc.StatusRuntimeException | NodeCallException e) {
                if (e instanceof NodeCallException nodeFailure) {
                    address = nodeFailure.address;
                }
                var failure =
                        GrpcErrorMapper.toException(
                                e instanceof NodeCallException nodeFailure
                                        ? nodeFailure.failure
                                        : e);
                boolean isUnreachable = failure instanceof ClientException.Unreachable;
                boolean isNodeFailure = GrpcErrorMapper.isNodeFailure(failure);
                // Fail over to an untried node immediately, but back off before retrying a node.
                long delayMs = isNodeFailure && untriedNodes-- > 0 ? 0 : delayMs(failure, backoff);
                boolean canRetry =
                        isUnreachable ? retryIfNoResponse : GrpcErrorMapper.isRetriable(failure);
                long remainingNs = timeout.toNanos() - (System.nanoTime() - startNs);
                if (!canRetry || TimeUnit.MILLISECONDS.toNanos(delayMs) >= remainingNs) {
                    throw failure;
                }
                nodes.pendingAttempts().onFailure(attemptKey, failure);
                if (isUnreachable) {
                    nodes.markUnreachable(address);
                } else if (isNodeFailure) {
                    nodes.rotateFrom(address);
                }
                sleep(delayMs);
                nodes.channel(nodes.anyAddress()).resetConnectBackoff();
            }
        }
    }

    private static long delayMs(ClientException failure, RetryBackoff backoff) {
        long delayMs = backoff.nextDelayMs();
        return failure instanceof ClientException.Rejected rejected
                ? rejected.retryDelay().map(Duration::toMillis).orElse(delayMs)
                : delayMs;
    }

    private static void sleep(long delayMs) {
        try {
            Thread.sleep(delayMs);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ClientException.Unreachable("interrupted", e);
        }
    }
}
