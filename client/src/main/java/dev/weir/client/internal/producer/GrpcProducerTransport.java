// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.InitProducerResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.TopicPartitions;
import dev.weir.client.Acks;
import dev.weir.client.ClientException;
import dev.weir.client.RetryPolicy;
import dev.weir.client.SendCallback;
import dev.weir.client.TopicPartition;
import dev.weir.client.internal.connection.GrpcErrorMapper;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.core.ProducerEffect;
import dev.weir.client.internal.core.ProducerIdAndEpoch;
import dev.weir.client.internal.rpc.ProtoConverter;
import dev.weir.client.internal.rpc.RetryingRpcClient;

import io.grpc.stub.AbstractStub;
import io.grpc.stub.ClientCallStreamObserver;
import io.grpc.stub.ClientResponseObserver;
import io.grpc.stub.StreamObserver;

import org.jspecify.annotations.Nullable;

import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/// Implements a producer's network I/O over gRPC: produce streams, leader lookups and producer ID
/// requests.
///
/// Methods run on the producer's [SenderLoop]. The gRPC observers run on the connection's event
/// loop and post their results to the sender loop.
final class GrpcProducerTransport implements SenderLoop.Transport {

    private final NodeConnections nodes;
    private final Duration requestTimeout;
    private final dev.weir.api.v1.Acks acks;
    private final String transactionalId;
    private final Listener listener;
    private final Map<Long, ProduceStreamCall> streams = new HashMap<>();
    private final LeaderEpochTracker epochs = new LeaderEpochTracker();
    private final Set<String> topics = new HashSet<>();

    /// Receives the topic metadata changes that the transport detects.
    interface Listener {

        /// Called on a network thread with the current partition count of a topic.
        void onPartitionCount(TopicPartitions topic);

        /// Returns the producer's cached partition count for a topic, or 0 if it is unknown.
        int partitionCount(String topic);

        /// Called on a network thread when a produce stream has ended, so that its node no longer
        /// pushes partition count changes.
        void onNotificationsLost();

        /// Called on the sender loop with a batch whose partition no longer exists.
        void onDisplaced(ProducerEffect.Displaced<SendCallback> displaced);

        /// Tries to remove the state of a topic that a node reported as unknown and that has no
        /// queued batches. Called on the sender loop.
        ///
        /// @return whether the producer no longer holds any state for the topic
        boolean tryRemoveTopic(String topic);
    }

    /// @param transactionalId empty if the producer is not transactional
    GrpcProducerTransport(
            NodeConnections nodes,
            Duration requestTimeout,
            Acks acks,
            String transactionalId,
            Listener listener) {
        this.transactionalId = transactionalId;
        this.nodes = nodes;
        this.requestTimeout = requestTimeout;
        this.listener = listener;
        this.acks =
                switch (acks) {
                    case ALL -> dev.weir.api.v1.Acks.ACKS_ALL;
                    case LEADER -> dev.weir.api.v1.Acks.ACKS_LEADER;
                    case NONE -> dev.weir.api.v1.Acks.ACKS_NONE;
                };
    }

    @Override
    public void send(SenderLoop loop, ProducerEffect.Send<SendCallback> send) {
        var batch = send.batch().bytes();
        var request =
                ProduceRequest.newBuilder()
                        .setRequestId(send.requestId())
                        .setTopic(ProtoConverter.topicRef(send.partition().topic()))
                        .setPartition(send.partition().partition())
                        .setAcks(acks)
                        .setTransactionalId(transactionalId)
                        .setTopicPartitions(listener.partitionCount(send.partition().topic()))
                        // No copy is needed: the array is not modified until the batch completes.
                        .setRecordBatch(UnsafeByteOperations.unsafeWrap(batch))
                        .build();
        loop.onSent(send.streamId(), send.partition(), batch.limit(), request.getSerializedSize());
        var call = streams.get(send.streamId());
        if (call != null) {
            call.send(request, send.partition());
        }
        if (acks == dev.weir.api.v1.Acks.ACKS_NONE) {
            Runnable onReceived = () -> loop.onUnackedBatchReceived(send.batch().flushEpoch());
            if (call == null) {
                onReceived.run();
            } else {
                call.creditTracker.onSent(request.getSerializedSize(), onReceived);
            }
        }
    }

    @Override
    public void openStream(SenderLoop loop, String node, long streamId) {
        var call = new ProduceStreamCall(loop, node, streamId);
        streams.put(streamId, call);
        call.open();
    }

    @Override
    public void endStream(long streamId) {
        var call = streams.remove(streamId);
        if (call != null) {
            call.cancel();
        }
    }

    @Override
    public void probeNode(String node) {
        nodes.probeAsync(node);
        if (!nodes.leaderLookupAddress(node).equals(nodes.anyAddress())) {
            // The following leader lookups must not go to the node that is being probed.
            nodes.rotateFrom(node);
        }
    }

    @Override
    public void resendDisplaced(ProducerEffect.Displaced<SendCallback> displaced) {
        listener.onDisplaced(displaced);
    }

    @Override
    public void initProducerId(
            SenderLoop loop, ProducerEffect.InitProducerId<SendCallback> effect) {
        var request = InitProducerRequest.newBuilder();
        var last = effect.last();
        if (last != null) {
            request.setProducerId(last.producerId()).setProducerEpoch(last.producerEpoch());
        }
        var address = nodes.anyAddress();
        var stub = withDeadline(ProduceServiceGrpc.newStub(nodes.channel(address)));
        stub.initProducer(
                request.build(),
                new UnaryCallback<InitProducerResponse>() {
                    @Override
                    void onSuccess(InitProducerResponse response) {
                        var identity =
                                new ProducerIdAndEpoch(
                                        response.getProducerId(),
                                        (short) response.getProducerEpoch());
                        loop.post((core, nowNs) -> core.onIdentity(identity, nowNs));
                    }

                    @Override
                    void onFailure(ClientException failure) {
                        var rejection = fatalError(address, failure);
                        loop.post((core, nowNs) -> core.onIdentityFailed(rejection, nowNs));
                    }
                });
    }

    @Override
    public void findLeaders(SenderLoop loop, String topic) {
        topics.add(topic);
        var address = nodes.anyAddress();
        var channel = nodes.channel(address);
        channel.resetConnectBackoff();
        var request = RetryingRpcClient.describeTopicRequest(nodes, topic);
        MetadataServiceGrpc.newStub(channel)
                .withInterceptors(nodes.lookupDeadline(requestTimeout))
                .describeTopic(
                        request,
                        new UnaryCallback<DescribeTopicResponse>() {
                            @Override
                            void onSuccess(DescribeTopicResponse response) {
                                listener.onPartitionCount(ProtoConverter.partitionCount(response));
                                postLeaders(loop, response);
                            }

                            @Override
                            void onFailure(ClientException failure) {
                                var rejection = fatalError(address, failure);
                                boolean isUnknown = GrpcErrorMapper.isUnknownTopic(failure);
                                loop.post(
                                        (core, nowNs) -> {
                                            if (isUnknown && !core.hasBatches(topic)) {
                                                removeTopic(topic);
                                            }
                                            return core.onLeadersUnknown(topic, rejection, nowNs);
                                        });
                            }
                        });
    }

    /// Removes a deleted topic, so that its leaders are not looked up after every reconnect. If the
    /// topic does exist, the next send to it fetches its metadata again.
    private void removeTopic(String topic) {
        if (listener.tryRemoveTopic(topic)) {
            topics.remove(topic);
            epochs.remove(topic);
        }
    }

    /// Looks up the leaders of all topics again whenever an unreachable node becomes reachable.
    ///
    /// @return an action that removes the listener
    Runnable watchReachability(SenderLoop loop) {
        return nodes.addReachableListener(
                () ->
                        loop.post(
                                (ignored, alsoIgnored) -> {
                                    Set.copyOf(topics).forEach(topic -> findLeaders(loop, topic));
                                    return List.of();
                                }));
    }

    /// Posts the address to use for each partition of a described topic to the producer core.
    /// Partitions whose leader epoch is lower than the highest known epoch are left out.
    void postLeaders(SenderLoop loop, DescribeTopicResponse response) {
        nodes.onBrokersDiscovered(response.getBrokerAddressesList());
        var topic = response.getTopic();
        var leaders = new LinkedHashMap<TopicPartition, String>();
        boolean allLeadersKnown = true;
        for (var partition : topic.getPartitionsList()) {
            var id = new TopicPartition(topic.getName(), partition.getPartition());
            boolean isCurrentEpoch =
                    epochs.updateFromMetadata(
                            topic.getName(),
                            topic.getId(),
                            partition.getPartition(),
                            partition.getLeaderEpoch());
            boolean hasLeader = !partition.getLeaderAddress().isEmpty();
            allLeadersKnown &= isCurrentEpoch && hasLeader;
            if (isCurrentEpoch) {
                // Without a leader, send to any node. It sees the election as it happens, so it can
                // forward sooner than this client could retry.
                var leader = partition.getLeaderAddress();
                leaders.put(id, hasLeader ? nodes.route(leader) : nodes.anyAddress());
            }
        }
        boolean isComplete = allLeadersKnown;
        loop.post((core, nowNs) -> core.onLeaders(topic.getName(), leaders, isComplete, nowNs));
    }

    private @Nullable RuntimeException fatalError(String address, ClientException failure) {
        if (failure instanceof ClientException.Unreachable) {
            nodes.onCallFailed(address, failure);
        } else if (GrpcErrorMapper.isNodeFailure(failure)) {
            nodes.rotateFrom(address);
        }
        return RetryPolicy.isRetriable(failure) ? null : failure;
    }

    private <S extends AbstractStub<S>> S withDeadline(S stub) {
        return stub.withDeadlineAfter(requestTimeout.toNanos(), TimeUnit.NANOSECONDS);
    }

    /// Reports the result of a unary call as either a response or a [ClientException]. It waits for
    /// the status, because a proxy can lose the trailers that follow a response.
    private abstract static class UnaryCallback<T> implements StreamObserver<T> {

        private @Nullable T received;

        abstract void onSuccess(T response);

        abstract void onFailure(ClientException failure);

        @Override
        public void onNext(T value) {
            received = value;
        }

        @Override
        public void onError(Throwable t) {
            onFailure(GrpcErrorMapper.toException(t));
        }

        @Override
        public void onCompleted() {
            if (received == null) {
                onFailure(
                        new ClientException.Unreachable("the call ended without a response", null));
            } else {
                onSuccess(received);
            }
        }
    }

    /// One produce stream to a node. It is opened after `GetServerInfo` has returned the initial
    /// flow-control credit, which also shows that the node is reachable.
    private final class ProduceStreamCall
            implements ClientResponseObserver<ProduceRequest, ProduceResponse> {

        private final SenderLoop loop;
        private final String node;
        private final long streamId;
        private final Map<Long, TopicPartition> inFlight = new ConcurrentHashMap<>();

        /// Uses returned credit to detect that the node has received an `acks=none` batch.
        private final CreditReturnTracker creditTracker = new CreditReturnTracker();

        private volatile @Nullable ClientCallStreamObserver<ProduceRequest> requests;
        private volatile boolean isCancelled;

        ProduceStreamCall(SenderLoop loop, String node, long streamId) {
            this.loop = loop;
            this.node = node;
            this.streamId = streamId;
        }

        void open() {
            var channel = nodes.channel(node);
            channel.resetConnectBackoff();
            MetadataServiceGrpc.newStub(channel)
                    .withInterceptors(nodes.lookupDeadline(requestTimeout))
                    .getServerInfo(
                            GetServerInfoRequest.getDefaultInstance(),
                            new UnaryCallback<GetServerInfoResponse>() {
                                @Override
                                void onSuccess(GetServerInfoResponse info) {
                                    long creditBytes =
                                            info.getLimits().getInitialProduceCreditBytes();
                                    if (!isCancelled) {
                                        var unused =
                                                ProduceServiceGrpc.newStub(channel)
                                                        .produce(ProduceStreamCall.this);
                                        loop.post(
                                                (core, nowNs) ->
                                                        core.onStreamOpened(
                                                                streamId, creditBytes, nowNs));
                                    }
                                }

                                @Override
                                void onFailure(ClientException failure) {
                                    onEnded(failure);
                                }
                            });
        }

        void send(ProduceRequest request, TopicPartition partition) {
            var stream = requests;
            if (stream != null) {
                if (acks != dev.weir.api.v1.Acks.ACKS_NONE) {
                    inFlight.put(request.getRequestId(), partition);
                }
                stream.onNext(request);
            }
        }

        void cancel() {
            isCancelled = true;
            creditTracker.close();
            var stream = requests;
            if (stream != null) {
                stream.cancel("cancelled by the client", null);
            }
        }

        @Override
        public void beforeStart(ClientCallStreamObserver<ProduceRequest> requestStream) {
            requests = requestStream;
        }

        @Override
        public void onNext(ProduceResponse response) {
            if (response.hasTopicPartitions()) {
                listener.onPartitionCount(response.getTopicPartitions());
            }
            if (response.getThrottleTimeMs() > 0) {
                loop.post((core, nowNs) -> core.onThrottled(streamId, nowNs));
            }
            creditTracker.onCreditReturned(response.getCreditBytes());
            boolean isAboutRequest = response.hasError() || response.getReceiptsCount() > 0;
            var partition = inFlight.remove(response.getRequestId());
            var outcome = isAboutRequest ? ProduceResponseParser.parse(response) : null;
            if (partition != null && outcome != null) {
                ProduceResponseParser.wrongLeaderEpoch(outcome)
                        .ifPresent(
                                epoch ->
                                        epochs.updateFromError(
                                                partition.topic(), partition.partition(), epoch));
            }
            loop.post(
                    (core, nowNs) ->
                            core.onResponse(
                                    streamId,
                                    response.getRequestId(),
                                    outcome,
                                    response.getCreditBytes(),
                                    nowNs));
        }

        @Override
        public void onError(Throwable t) {
            onEnded(GrpcErrorMapper.toException(t));
        }

        @Override
        public void onCompleted() {
            onEnded(
                    new ClientException.Unreachable(
                            node + " closed the produce stream",
                            new IllegalStateException("ended")));
        }

        private void onEnded(ClientException failure) {
            listener.onNotificationsLost();
            creditTracker.close();
            if (failure instanceof ClientException.IncompatibleClasspath) {
                loop.close(failure);
            } else if (failure instanceof ClientException.Unreachable) {
                nodes.markUnreachable(node);
            }
            loop.post(
                    (core, nowNs) -> {
                        streams.remove(streamId);
                        return GrpcErrorMapper.isAuthenticationFailure(failure)
                                ? core.onStreamRejected(streamId, failure, nowNs)
                                : core.onStreamEnded(streamId, failure, nowNs);
                    });
        }
    }

    /// Tracks the highest leader epoch that a producer has seen for each partition, so that stale
    /// metadata from a lagging node cannot send it back to a former leader.
    ///
    /// Thread-safe.
    private static final class LeaderEpochTracker {

        /// The epochs of one topic. The ID is stored because a re-created topic starts at epoch 0
        /// again.
        private record TopicEpochs(ByteString id, Map<Integer, Integer> highestEpochs) {}

        private final Map<String, TopicEpochs> topics = new HashMap<>();

        /// Records a leader epoch from a topic description.
        ///
        /// @return whether the epoch is current, that is, no higher epoch is known
        synchronized boolean updateFromMetadata(
                String topic, ByteString topicId, int partition, int epoch) {
            var known = topics.get(topic);
            if (known == null || !known.id.equals(topicId)) {
                known = new TopicEpochs(topicId, new HashMap<>());
                topics.put(topic, known);
            }
            return known.highestEpochs.merge(partition, epoch, Math::max) == epoch;
        }

        /// Removes the epochs of a topic that appears to have been deleted.
        synchronized void remove(String topic) {
            topics.remove(topic);
        }

        /// Records a leader epoch that a node reported in an error response.
        synchronized void updateFromError(String topic, int partition, int epoch) {
            var known = topics.get(topic);
            if (known != null) {
                known.highestEpochs.merge(partition, epoch, Math::max);
            }
        }
    }
}
