// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.broker.api.TestApiClient.topic;
import static dev.weir.it.GreedyTenant.ACCEPTED;
import static dev.weir.it.GreedyTenant.CLOSED;
import static dev.weir.it.GreedyTenant.DELAYED;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.FetchRequest;
import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.api.v1.SecurityServiceGrpc;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscribe;
import dev.weir.api.v1.WhoAmIRequest;
import dev.weir.broker.api.TestApiClient;
import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.it.GreedyTenant.Load;

import io.grpc.MethodDescriptor;

import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/// Network workloads for [GreedyTenant], a test user that takes as many resources as the nodes
/// allow. The workloads tie up memory and connections, for example by leaving requests unfinished
/// or responses unread.
final class TrafficLoads {

    private static final int BACKLOG_PARTITIONS = 3;
    private static final int BACKLOG_BYTES = 6_000_000;
    private static final int RECORD_BYTES = 500_000;
    private static final int KAFKA_REQUEST_BYTES = 8_000_000;
    private static final int GRPC_MESSAGE_BYTES = 4_000_000;

    /// The time after which a connection that only holds memory is replaced, because the node may
    /// have closed it.
    private static final Duration HOLD = Duration.ofSeconds(20);

    /// The time between the large requests or responses that a node must process in full.
    private static final Duration LARGE_PAUSE = Duration.ofSeconds(3);

    private TrafficLoads() {}

    /// Creates a topic for [#unreadKafkaFetches] and [#unreadFetchStreams].
    static void createBacklog(SecureProcessCluster cluster, String topic) {
        cluster.createTopic(topic, BACKLOG_PARTITIONS);
        var value = new byte[RECORD_BYTES];
        new Random(1).nextBytes(value);
        try (var producer = cluster.admin().producer(ProducerConfig.DEFAULT)) {
            for (int i = 0; i < BACKLOG_PARTITIONS * BACKLOG_BYTES / RECORD_BYTES; i++) {
                var record = ProducerRecord.of(topic, null, value);
                producer.send(record.withPartition(i % BACKLOG_PARTITIONS)).join();
            }
        }
    }

    /// Returns the first `count` bytes of a Kafka request, including its length.
    static byte[] requestStart(KafkaApi api, int sizeBytes, int count) {
        return ByteBuffer.allocate(count).putInt(sizeBytes).putShort(api.key()).array();
    }

    /// Sends only the length and the API key.
    static Load announcedKafkaRequests(KafkaApi api, int sizeBytes) {
        var start = requestStart(api, sizeBytes, 6);
        return unfinishedRequests("announced " + api + " requests", Set.of(), start);
    }

    /// Sends all but the last four bytes.
    static Load partialKafkaRequests(KafkaApi api) {
        var start = requestStart(api, KAFKA_REQUEST_BYTES, KAFKA_REQUEST_BYTES);
        return unfinishedRequests("partial " + api + " requests", Set.of(DELAYED, CLOSED), start);
    }

    private static Load unfinishedRequests(String name, Set<String> refusals, byte[] start) {
        return new Load(
                name,
                5,
                1,
                refusals,
                (worker, _) -> {
                    worker.write(start);
                    var socket = worker.connection().socket();
                    socket.setSoTimeout(0);
                    var _ = socket.getInputStream().read();
                    worker.disconnect();
                    return CLOSED;
                });
    }

    /// Sends complete requests, whose batch is too large for the topic and so takes no disk space.
    static Load largeKafkaRequests(String topic) {
        var batch = TestApiClient.batch("x".repeat(2_000_000));
        var request = RecordRequestFactory.produce(-1, topic, 0, batch);
        var frame = RawKafkaClient.frame(KafkaApi.PRODUCE, 9, 0, request);
        return new Load(
                "large PRODUCE requests",
                1,
                1,
                Set.of(DELAYED, CLOSED),
                (worker, _) -> {
                    worker.write(frame);
                    var in = new DataInputStream(worker.connection().socket().getInputStream());
                    in.skipNBytes(in.readInt());
                    worker.pause(LARGE_PAUSE);
                    return ACCEPTED;
                });
    }

    /// Like [#largeKafkaRequests].
    static Load largeGrpcRequests(String topic) {
        var batch = TestApiClient.batch("x".repeat(2_000_000));
        var request =
                AppendRequest.newBuilder()
                        .setTopic(topic(topic))
                        .setPartition(0)
                        .setRecordBatch(ByteString.copyFrom(batch))
                        .build();
        return new Load(
                "large Append requests",
                1,
                1,
                Set.of(),
                (worker, _) -> {
                    worker.pause(LARGE_PAUSE);
                    worker.client().callOnce(ProduceServiceGrpc.getAppendMethod(), request);
                    return ACCEPTED;
                });
    }

    /// Sends only the length of a message.
    static Load announcedGrpcMessages(MethodDescriptor<?, ?> method) {
        return new Load(
                "announced " + method.getBareMethodName() + " messages",
                1,
                1,
                Set.of(),
                (worker, _) -> {
                    var grpc = new RawGrpcConnection(worker.connection("h2").socket());
                    for (int i = 0; i < 50; i++) {
                        var _ = grpc.startMessage(method, GRPC_MESSAGE_BYTES, 0);
                    }
                    grpc.awaitEndOfCall();
                    worker.disconnect();
                    return CLOSED;
                });
    }

    /// Starts calls and sends most of their first message, until the node ends or delays one.
    static Load partialGrpcMessages(MethodDescriptor<?, ?> method) {
        return new Load(
                "partial " + method.getBareMethodName() + " messages",
                1,
                1,
                Set.of(DELAYED, CLOSED),
                (worker, _) -> {
                    var connection = worker.connection("h2");
                    var grpc = new RawGrpcConnection(connection.socket());
                    connection.socket().setSoTimeout(10_000);
                    int heldCalls = 0;
                    var outcome = CLOSED;
                    try {
                        while (grpc.startMessage(method, GRPC_MESSAGE_BYTES, 1_500_000)) {
                            heldCalls++;
                        }
                    } catch (SocketTimeoutException _) {
                        outcome = DELAYED;
                    }
                    if (heldCalls > 1) {
                        worker.abandonConnection();
                        Thread.startVirtualThread(() -> holdUntilClosed(grpc, connection));
                    } else {
                        worker.disconnect();
                    }
                    worker.pause(LARGE_PAUSE);
                    return outcome;
                });
    }

    private static void holdUntilClosed(RawGrpcConnection grpc, RawClient.Connection connection) {
        try (connection) {
            connection.socket().setSoTimeout(0);
            grpc.awaitClose();
        } catch (IOException _) {
            // The tenant has closed the connection.
        }
    }

    /// Requests responses of several megabytes without records, and reads only their length.
    static Load unreadKafkaResponses(String topic) {
        var resource =
                new DescribeConfigsResource()
                        .setResourceType((byte) 2)
                        .setResourceName(topic)
                        .setConfigurationKeys(null);
        var request =
                new DescribeConfigsRequestData()
                        .setIncludeDocumentation(true)
                        .setIncludeSynonyms(true)
                        .setResources(Collections.nCopies(700, resource));
        var frame = RawKafkaClient.frame(KafkaApi.DESCRIBE_CONFIGS, 4, 0, request);
        return new Load(
                "unread DESCRIBE_CONFIGS responses",
                1,
                1,
                Set.of(DELAYED, CLOSED),
                (worker, _) -> {
                    worker.write(frame);
                    if (worker.connection().socket().getInputStream().read() < 0) {
                        worker.disconnect();
                        worker.pause(LARGE_PAUSE);
                        return CLOSED;
                    }
                    worker.abandonConnection();
                    return ACCEPTED;
                });
    }

    static Load unreadKafkaFetches(String backlog) {
        var request = RecordRequestFactory.fetch(backlog, 0, 0).setMaxBytes(BACKLOG_BYTES);
        var partition = new FetchPartition().setPartitionMaxBytes(BACKLOG_BYTES);
        request.topics()
                .getFirst()
                .setPartitions(
                        IntStream.range(0, BACKLOG_PARTITIONS)
                                .mapToObj(i -> partition.duplicate().setPartition(i))
                                .toList());
        var frame = RawKafkaClient.frame(KafkaApi.FETCH, 12, 0, request);
        return new Load(
                "unread FETCH responses",
                10,
                1,
                Set.of(),
                (worker, _) -> {
                    worker.write(frame);
                    worker.pause(HOLD);
                    worker.disconnect();
                    return ACCEPTED;
                });
    }

    /// Grants credit on streams that it does not read. Some subscriptions are forwarded.
    static Load unreadFetchStreams(String backlog) {
        return new Load(
                "unread Fetch streams",
                10,
                1,
                Set.of(),
                (worker, _) -> {
                    var subscribe =
                            Subscribe.newBuilder()
                                    .setTopic(topic(backlog))
                                    .setPartition((int) (worker.nextNumber() % BACKLOG_PARTITIONS))
                                    .setStart(StartPosition.newBuilder().setEarliest(true));
                    var requests =
                            List.of(
                                    FetchRequest.newBuilder().setSubscribe(subscribe).build(),
                                    FetchRequest.newBuilder().setGrantBytes(BACKLOG_BYTES).build());
                    try (var _ =
                            worker.client().call(FetchServiceGrpc.getFetchMethod(), requests, 0)) {
                        worker.pause(HOLD);
                    }
                    return ACCEPTED;
                });
    }

    /// A connection counts as accepted unless the node closes it at once, because the tenant's
    /// other loads may delay its request.
    static Load kafkaConnections() {
        var frame = RawKafkaClient.frame(KafkaApi.API_VERSIONS, 0, 0, new ApiVersionsRequestData());
        return new Load(
                "connections, Kafka",
                2,
                1,
                Set.of(CLOSED),
                (worker, _) -> {
                    var connection = worker.client().connect();
                    if (isClosedAfter(connection.socket(), frame)) {
                        connection.close();
                        return CLOSED;
                    }
                    worker.addSpareConnection(connection::close);
                    return ACCEPTED;
                });
    }

    private static boolean isClosedAfter(Socket socket, byte[] request) {
        try {
            socket.getOutputStream().write(request);
            socket.setSoTimeout(250);
            return socket.getInputStream().read() < 0;
        } catch (SocketTimeoutException _) {
            return false;
        } catch (IOException _) {
            return true;
        }
    }

    static Load grpcConnections() {
        return new Load(
                "connections, gRPC",
                1,
                1,
                Set.of("NODE_OVERLOADED"),
                (worker, _) -> {
                    var channel = worker.client().newChannel();
                    try {
                        var _ =
                                SecurityServiceGrpc.newBlockingStub(channel)
                                        .withDeadlineAfter(20, TimeUnit.SECONDS)
                                        .whoAmI(WhoAmIRequest.getDefaultInstance());
                    } catch (RuntimeException e) {
                        channel.shutdownNow();
                        throw e;
                    }
                    worker.addSpareConnection(channel::shutdownNow);
                    return ACCEPTED;
                });
    }
}
