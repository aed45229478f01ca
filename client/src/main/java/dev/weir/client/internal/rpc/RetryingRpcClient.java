// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.rpc;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.TopicDescription;
import dev.weir.client.ClientException;
import dev.weir.client.RetryPolicy;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.RetryBackoff;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors;
import io.grpc.Context;
import io.grpc.Deadline;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.stub.AbstractStub;

import org.jspecify.annotations.Nullable;

import java.net.ConnectException;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Makes blocking unary gRPC calls, retrying with backoff and failing over to other nodes until a
/// timeout expires. [RetryPolicy] decides which failures are retried. Retries also end when the
/// calling thread is interrupted or its gRPC [Context] is cancelled. Thread-safe.
public final class RetryingRpcClient {

    private static final long ATTEMPT_TIMEOUT_NS = TimeUnit.SECONDS.toNanos(5);

    /// No retry starts in the last tenth of the timeout, up to this time. It would probably time
    /// out, and so replace a definite error with an unknown outcome.
    private static final long MIN_ATTEMPT_NS = TimeUnit.SECONDS.toNanos(1);

    private enum CallKind {
        READ,
        IDEMPOTENT_CHANGE,
        CHANGE
    }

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

    /// Makes a read-only call, retrying until it succeeds, fails with a non-retriable error, or
    /// times out. The channel sets the deadline of each call that has none.
    public <T> T query(Function<Channel, T> call) {
        return callWithRetries(call, CallKind.READ, newDeadline());
    }

    /// Like [#query(Function)], with a stub.
    public <S extends AbstractStub<S>, T> T query(
            Function<Channel, S> newStub, Function<S, T> call) {
        return query(newStub.andThen(call));
    }

    /// Finds a responsive node and sends a mutation to it. Retries only after an error response
    /// that guarantees that nothing was changed.
    ///
    /// @throws ClientException.OutcomeUnknown if the mutation got no response from a node
    public <S extends AbstractStub<S>, T> T mutate(
            Function<Channel, S> newStub, Function<S, T> call) {
        return change(newStub.andThen(call), CallKind.CHANGE);
    }

    /// Like [#mutate], but also retries after a transport failure. The mutation must be harmless if
    /// it is applied twice.
    public <S extends AbstractStub<S>, T> T mutateIdempotently(
            Function<Channel, S> newStub, Function<S, T> call) {
        return change(newStub.andThen(call), CallKind.IDEMPOTENT_CHANGE);
    }

    private <T> T change(Function<Channel, T> call, CallKind kind) {
        var deadline = newDeadline();
        var unused =
                callWithRetries(
                        channel ->
                                MetadataServiceGrpc.newBlockingStub(channel)
                                        .getServerInfo(GetServerInfoRequest.getDefaultInstance()),
                        CallKind.READ,
                        deadline);
        if (deadline.isExpired()) {
            throw new ClientException.Unreachable(
                    "the change was not sent, because no node responded within "
                            + timeout.toMillis()
                            + " ms",
                    null);
        }
        return callWithRetries(call, kind, deadline);
    }

    /// Fetches a topic's description in a single attempt.
    ///
    /// @param anyChannel a channel that [#query(Function)] has supplied
    public DescribeTopicResponse describeTopic(Channel anyChannel, String topic) {
        return MetadataServiceGrpc.newBlockingStub(anyChannel)
                .describeTopic(describeTopicRequest(nodes, topic));
    }

    /// Returns a request for a description that reflects this client's own changes of the topic.
    public static DescribeTopicRequest describeTopicRequest(NodeConnections nodes, String topic) {
        var request = DescribeTopicRequest.newBuilder().setTopic(ProtoConverter.topicRef(topic));
        nodes.recentChanges().metadataOffset(topic).ifPresent(request::setMinMetadataOffset);
        return request.build();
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
    private String leaderAddress(Channel anyChannel, TopicPartition partition) {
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
    public <T> T queryLeader(TopicPartition partition, Function<Channel, T> call) {
        var deadline = newDeadline();
        return callWithRetries(
                anyChannel -> {
                    var leader = nodes.route(leaderAddress(anyChannel, partition));
                    try {
                        return call.apply(channel(leader, CallKind.READ, deadline));
                    } catch (io.grpc.StatusRuntimeException e) {
                        if (leaders != null) {
                            leaders.remove(partition.topic());
                        }
                        var failure = GrpcErrorMapper.toException(e);
                        boolean isLagging =
                                GrpcErrorMapper.isUnknownTopic(failure)
                                        && nodes.recentChanges().contains(partition.topic());
                        throw new NodeCallException(
                                leader, isLagging ? GrpcErrorMapper.noLeader(partition) : failure);
                    }
                },
                CallKind.READ,
                deadline);
    }

    /// Attributes a failure to the leader that was called, instead of the node that served the
    /// leader lookup.
    private static final class NodeCallException extends RuntimeException {

        private static final long serialVersionUID = 1;
        private final String address;
        private final ClientException failure;

        NodeCallException(String address, ClientException failure) {
            super(failure);
            this.address = address;
            this.failure = failure;
        }
    }

    private <T> T callWithRetries(Function<Channel, T> call, CallKind kind, Deadline deadline) {
        var attemptKey = new Object();
        try {
            return callWithRetries(call, kind, deadline, attemptKey);
        } finally {
            nodes.pendingAttempts().end(attemptKey);
        }
    }

    private <T> T callWithRetries(
            Function<Channel, T> call, CallKind kind, Deadline deadline, Object attemptKey) {
        var backoff = RetryBackoff.forCalls(ThreadLocalRandom.current().nextLong());
        int untriedNodes = nodes.count() - 1;
        ClientException reported = null;
        while (true) {
            var address = nodes.anyAddress();
            ClientException failure;
            try {
                nodes.pendingAttempts().begin(attemptKey, address);
                return call.apply(channel(address, kind, deadline));
            } catch (io.grpc.StatusRuntimeException e) {
                failure = GrpcErrorMapper.toException(e);
            } catch (NodeCallException e) {
                address = e.address;
                failure = e.failure;
            }
            boolean isCancelled = isCancelledByCaller();
            if (kind != CallKind.READ && !isCancelled && mayHaveBeenApplied(failure)) {
                // The next call must not choose this node again, even if this one is not retried.
                nodes.rotateFrom(address);
            }
            if (kind == CallKind.CHANGE && mayHaveBeenApplied(failure)) {
                throw new ClientException.OutcomeUnknown(
                        "the change may or may not have been applied, because the call to "
                                + address
                                + " failed ("
                                + failure.getMessage()
                                + "): check the current state before repeating it",
                        failure);
            }
            if (!RetryPolicy.isRetriable(failure) || isCancelled) {
                if (kind != CallKind.READ && reported != null && mayHaveBeenApplied(reported)) {
                    throw afterUnansweredAttempt(reported, failure);
                }
                throw failure;
            }
            // The timeout of a read must not hide the error that caused its retries, and a
            // rejection must not hide that an earlier attempt may have applied a change.
            boolean keepsEarlier =
                    kind == CallKind.READ
                            ? deadline.isExpired()
                            : reported != null && mayHaveBeenApplied(reported);
            if (reported == null || !keepsEarlier) {
                reported = failure;
            }
            // Fail over to an untried node immediately, but back off before retrying a node.
            long delayMs =
                    GrpcErrorMapper.isNodeFailure(failure) && untriedNodes-- > 0
                            ? 0
                            : delayMs(failure, backoff);
            long neededNs =
                    TimeUnit.MILLISECONDS.toNanos(delayMs)
                            + Math.min(timeout.toNanos() / 10, MIN_ATTEMPT_NS);
            if (neededNs >= deadline.timeRemaining(TimeUnit.NANOSECONDS)) {
                throw reported;
            }
            nodes.pendingAttempts().onFailure(attemptKey, failure);
            nodes.onFailure(address, failure);
            sleep(delayMs);
            nodes.channel(nodes.anyAddress()).resetConnectBackoff();
        }
    }

    /// Returns the final error of a change that an earlier attempt may have applied. A rejection
    /// keeps its reason, because callers act on it, and because it is the result of a dry run.
    private static ClientException afterUnansweredAttempt(
            ClientException earlier, ClientException last) {
        if (!(last instanceof ClientException.Rejected rejected)) {
            earlier.addSuppressed(last);
            return earlier;
        }
        var combined =
                new ClientException.Rejected(
                        rejected.code(),
                        rejected.reason(),
                        rejected.getMessage()
                                + " (an earlier attempt got no response, and may have succeeded)",
                        rejected.metadata(),
                        rejected.retryDelay());
        combined.initCause(earlier);
        return combined;
    }

    /// Returns whether a request got no response although it may have been sent.
    public static boolean mayHaveBeenApplied(ClientException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof ConnectException) {
                return false;
            }
        }
        return failure instanceof ClientException.Unreachable;
    }

    private Deadline newDeadline() {
        return Deadline.after(timeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Returns the channel for one attempt. If there are other nodes to try, a read gets at most 5
    /// seconds, so that an unresponsive node cannot use up the whole timeout.
    private Channel channel(String address, CallKind kind, Deadline deadline) {
        var limit =
                kind == CallKind.READ && nodes.count() > 1
                        ? deadline.minimum(Deadline.after(ATTEMPT_TIMEOUT_NS, TimeUnit.NANOSECONDS))
                        : deadline;
        return ClientInterceptors.intercept(nodes.channel(address), new DefaultDeadline(limit));
    }

    private record DefaultDeadline(Deadline deadline) implements ClientInterceptor {
        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            return next.newCall(
                    method,
                    options.getDeadline() == null ? options.withDeadline(deadline) : options);
        }
    }

    private static boolean isCancelledByCaller() {
        var context = Context.current();
        var deadline = context.getDeadline();
        return Thread.currentThread().isInterrupted()
                || context.isCancelled()
                || (deadline != null && deadline.isExpired());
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
