// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import com.google.protobuf.Any;
import com.google.protobuf.ByteString;
import com.google.rpc.ErrorInfo;
import com.google.rpc.RetryInfo;

import dev.weir.api.v1.DescribeTopicRequest;
import dev.weir.api.v1.DescribeTopicResponse;
import dev.weir.api.v1.GetServerInfoRequest;
import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.InitProducerRequest;
import dev.weir.api.v1.InitProducerResponse;
import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.PartitionDescription;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceResponse;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.Receipt;
import dev.weir.api.v1.ServerLimits;
import dev.weir.api.v1.TopicDescription;
import dev.weir.api.v1.TopicRef;
import dev.weir.record.RecordBatch;
import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;

import io.grpc.Server;
import io.grpc.Status;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.protobuf.StatusProto;
import io.grpc.stub.StreamObserver;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Function;
import java.util.stream.IntStream;

/// A scriptable fake node that serves the gRPC API on a loopback port. Its in-memory logs survive
/// [#kill] and [#start], and a test can choose how each produce request is handled.
final class FakeNode implements AutoCloseable {

    /// How to handle a produce request.
    enum Reaction {
        ACCEPT,
        /// Appends the batch, then breaks the stream without responding.
        APPEND_THEN_DISCONNECT,
        /// Breaks the stream without appending the batch.
        DISCONNECT,
        /// Never responds.
        IGNORE,
        /// Responds with `NOT_ENOUGH_REPLICAS` and a retry delay.
        RETRIABLE_ERROR,
        /// Responds with `CORRUPT_BATCH`.
        FATAL_ERROR,
        /// Responds with `NOT_LEADER` and the epoch in [FakeNode#leaderEpoch].
        NOT_LEADER
    }

    /// The producer fields and partition of a received produce request.
    record ReceivedRequest(long producerId, int epoch, int baseSequence, int partition) {}

    final Map<String, List<FakePartition>> topics = new ConcurrentHashMap<>();
    final Queue<ReceivedRequest> received = new ConcurrentLinkedQueue<>();
    final AtomicInteger overruns = new AtomicInteger();

    /// Errors for the next `InitProducer` calls, one per call.
    final Queue<Throwable> initProducerFailures = new ConcurrentLinkedQueue<>();

    final AtomicLong nextProducerId = new AtomicLong(1_000);
    final AtomicInteger nextEpoch = new AtomicInteger();
    final FakeFetchService fetch = new FakeFetchService(this);
    final FakeTransactionCoordinator transactions;
    volatile Function<ProduceRequest, Reaction> reaction = _ -> Reaction.ACCEPT;

    /// The leader address in topic descriptions, or empty for this node's address.
    volatile String leaderAddress = "";

    volatile int leaderEpoch;
    volatile boolean hasLeader = true;
    volatile boolean ignoresProbes;
    final AtomicInteger describeCalls = new AtomicInteger();
    final AtomicInteger serverInfoCalls = new AtomicInteger();
    final Queue<String> describedNames = new ConcurrentLinkedQueue<>();
    volatile long creditBytes = 4L * 1024 * 1024;
    private volatile Server server;

    /// Not chosen by the kernel, which could give it to another socket during a restart.
    private final int port = FreePorts.next();

    private final FakeGroupCoordinator group;

    FakeNode() throws IOException {
        this(new FakeGroupCoordinator());
    }

    /// Creates and starts a node that serves the given group coordinator.
    FakeNode(FakeGroupCoordinator group) throws IOException {
        this.group = group;
        this.transactions = new FakeTransactionCoordinator(group);
        start();
    }

    /// Starts the server, and retries if the kernel has not released its port yet.
    void start() {
        Await.await("port " + port)
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(this::listen);
    }

    private void listen() throws IOException {
        server =
                NettyServerBuilder.forAddress(
                                new InetSocketAddress(InetAddress.getLoopbackAddress(), port))
                        .addService(new FakeMetadataService())
                        .addService(new FakeProduceService())
                        .addService(fetch)
                        .addService(group)
                        .addService(transactions)
                        .build()
                        .start();
    }

    /// Stops the server and closes all connections immediately.
    void kill() {
        try {
            server.shutdownNow().awaitTermination();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
    }

    @Override
    public void close() {
        kill();
    }

    int port() {
        return port;
    }

    String address() {
        return "127.0.0.1:" + port;
    }

    void createTopic(String name, int partitions) {
        topics.put(
                name, IntStream.range(0, partitions).mapToObj(_ -> new FakePartition()).toList());
    }

    FakePartition partition(String topic, int partition) {
        return topics.get(topic).get(partition);
    }

    static com.google.rpc.Status status(Status.Code code, String reason, long retryDelayMs) {
        var status =
                com.google.rpc.Status.newBuilder()
                        .setCode(code.value())
                        .setMessage(reason + ", says the fake")
                        .addDetails(
                                Any.pack(
                                        ErrorInfo.newBuilder()
                                                .setDomain("weir")
                                                .setReason(reason)
                                                .putMetadata("who", "fake")
                                                .build()));
        if (retryDelayMs > 0) {
            status.addDetails(
                    Any.pack(
                            RetryInfo.newBuilder()
                                    .setRetryDelay(
                                            com.google.protobuf.Duration.newBuilder()
                                                    .setNanos((int) retryDelayMs * 1_000_000))
                                    .build()));
        }
        return status.build();
    }

    static com.google.rpc.Status notLeader(int epoch) {
        return com.google.rpc.Status.newBuilder()
                .setCode(Status.Code.FAILED_PRECONDITION.value())
                .setMessage("not the leader, says the fake")
                .addDetails(
                        Any.pack(
                                ErrorInfo.newBuilder()
                                        .setDomain("weir")
                                        .setReason("NOT_LEADER")
                                        .putMetadata("epoch", String.valueOf(epoch))
                                        .build()))
                .build();
    }

    private static PartitionDescription highWatermark(FakePartition partition) {
        return PartitionDescription.newBuilder().setHighWatermark(partition.endOffset()).build();
    }

    private final class FakeMetadataService extends MetadataServiceGrpc.MetadataServiceImplBase {

        @Override
        public void getServerInfo(
                GetServerInfoRequest request, StreamObserver<GetServerInfoResponse> observer) {
            serverInfoCalls.incrementAndGet();
            if (ignoresProbes) {
                return;
            }
            observer.onNext(
                    GetServerInfoResponse.newBuilder()
                            .setClusterId("fake")
                            .setLimits(
                                    ServerLimits.newBuilder()
                                            .setInitialProduceCreditBytes(creditBytes))
                            .build());
            observer.onCompleted();
        }

        @Override
        public void describeTopic(
                DescribeTopicRequest request, StreamObserver<DescribeTopicResponse> observer) {
            describeCalls.incrementAndGet();
            var name = request.getTopic().getName();
            describedNames.add(name);
            var partitions = topics.get(name);
            if (partitions == null) {
                observer.onError(
                        StatusProto.toStatusRuntimeException(
                                status(Status.Code.NOT_FOUND, "UNKNOWN_TOPIC_OR_PARTITION", 0)));
                return;
            }
            var topic = TopicDescription.newBuilder().setName(name).setId(topicId(name));
            for (int i = 0; i < partitions.size(); i++) {
                topic.addPartitions(
                        PartitionDescription.newBuilder()
                                .setPartition(i)
                                .setLeader(1)
                                .setLeaderAddress(
                                        !hasLeader
                                                ? ""
                                                : leaderAddress.isEmpty()
                                                        ? address()
                                                        : leaderAddress)
                                .setLeaderEpoch(leaderEpoch)
                                .addReplicas(1)
                                .addIsr(1)
                                // A node reports high watermarks only for the partitions that it
                                // leads.
                                .mergeFrom(
                                        leaderAddress.isEmpty()
                                                ? highWatermark(partitions.get(i))
                                                : PartitionDescription.getDefaultInstance()));
            }
            observer.onNext(
                    DescribeTopicResponse.newBuilder()
                            .setTopic(topic)
                            .setMetadataOffset(7)
                            .build());
            observer.onCompleted();
        }
    }

    /// Returns a topic ID from which [#name] can recover the topic's name.
    static ByteString topicId(String name) {
        return ByteString.copyFromUtf8("%-16s".formatted(name));
    }

    static String name(TopicRef topic) {
        return topic.hasId() ? topic.getId().toStringUtf8().strip() : topic.getName();
    }

    private final class FakeProduceService extends ProduceServiceGrpc.ProduceServiceImplBase {

        @Override
        public void initProducer(
                InitProducerRequest request, StreamObserver<InitProducerResponse> observer) {
            var failure = initProducerFailures.poll();
            if (failure != null) {
                observer.onError(failure);
                return;
            }
            var response =
                    request.hasProducerId()
                            ? InitProducerResponse.newBuilder()
                                    .setProducerId(request.getProducerId())
                                    .setProducerEpoch(nextEpoch.incrementAndGet())
                            : InitProducerResponse.newBuilder()
                                    .setProducerId(nextProducerId.getAndIncrement());
            observer.onNext(response.build());
            observer.onCompleted();
        }

        @Override
        public StreamObserver<ProduceRequest> produce(StreamObserver<ProduceResponse> responses) {
            return new StreamObserver<>() {
                private long remainingCredit = creditBytes;
                private boolean isDisconnected;

                @Override
                public void onNext(ProduceRequest request) {
                    if (isDisconnected) {
                        return;
                    }
                    remainingCredit -= request.getSerializedSize();
                    if (remainingCredit < 0) {
                        overruns.incrementAndGet();
                    }
                    var batch = RecordBatch.at(request.getRecordBatch().asReadOnlyByteBuffer(), 0);
                    received.add(
                            new ReceivedRequest(
                                    batch.producerId(),
                                    batch.producerEpoch(),
                                    batch.baseSequence(),
                                    request.getPartition()));
                    var reaction = FakeNode.this.reaction.apply(request);
                    switch (reaction) {
                        case ACCEPT -> append(request, true);
                        case APPEND_THEN_DISCONNECT -> {
                            append(request, false);
                            disconnect();
                        }
                        case DISCONNECT -> disconnect();
                        case IGNORE -> {}
                        case RETRIABLE_ERROR ->
                                reject(
                                        request,
                                        status(Status.Code.UNAVAILABLE, "NOT_ENOUGH_REPLICAS", 5));
                        case NOT_LEADER -> reject(request, notLeader(leaderEpoch));
                        case FATAL_ERROR ->
                                reject(
                                        request,
                                        status(Status.Code.INVALID_ARGUMENT, "CORRUPT_BATCH", 0));
                    }
                }

                private void disconnect() {
                    isDisconnected = true;
                    responses.onError(
                            Status.UNAVAILABLE.withDescription("cut").asRuntimeException());
                }

                private void append(ProduceRequest request, boolean shouldRespond) {
                    try {
                        var appended =
                                partition(request.getTopic().getName(), request.getPartition())
                                        .append(request.getRecordBatch().toByteArray());
                        var receipt =
                                Receipt.newBuilder()
                                        .setBaseOffset(appended.baseOffset())
                                        .setDuplicate(appended.isDuplicate())
                                        .setDurabilityValue(3)
                                        .addReplicas(1)
                                        .addDurableReplicas(1);
                        if (shouldRespond) {
                            respond(request, ProduceResponse.newBuilder().addReceipts(receipt));
                        }
                    } catch (FakePartition.RejectedException e) {
                        reject(request, status(Status.Code.FAILED_PRECONDITION, e.getMessage(), 0));
                    }
                }

                private void reject(ProduceRequest request, com.google.rpc.Status error) {
                    respond(request, ProduceResponse.newBuilder().setError(error));
                }

                private void respond(ProduceRequest request, ProduceResponse.Builder response) {
                    int credit = request.getSerializedSize();
                    remainingCredit += credit;
                    boolean isSilent =
                            request.getAcks() == dev.weir.api.v1.Acks.ACKS_NONE
                                    && !response.hasError();
                    responses.onNext(
                            isSilent
                                    ? ProduceResponse.newBuilder().setCreditBytes(credit).build()
                                    : response.setRequestId(request.getRequestId())
                                            .setCreditBytes(credit)
                                            .build());
                }

                @Override
                public void onError(Throwable t) {
                    isDisconnected = true;
                }

                @Override
                public void onCompleted() {
                    responses.onCompleted();
                }
            };
        }
    }
}
