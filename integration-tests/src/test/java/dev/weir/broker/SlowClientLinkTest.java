// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.LeaderRouting;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.WeirClient;
import dev.weir.client.net.LargeHttp2Frames;
import dev.weir.client.net.NodeAddress;
import dev.weir.testkit.TcpProxy;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.function.Function;

/// Tests the Java client over a throttled link on which one record takes several seconds. The
/// client's liveness probes and any new connections are queued behind that record.
///
/// The link runs in this JVM, so the garbage collections of other tests would lengthen its stalls.
@Isolated
@Tag("services")
class SlowClientLinkTest {

    private static final int RECORD_BYTES = 500_000;
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    /// At this rate, one record takes 2 s.
    private static final int SLOW_BYTES_PER_S = 250_000;

    /// At this rate, one record takes 15 s, which exceeds the keepalive interval of 10 s plus its
    /// timeout.
    private static final int VERY_SLOW_BYTES_PER_S = 33_000;

    @TempDir private static Path directory;
    private static TestNode node;
    private static WeirClient direct;

    private final String topic = "t" + UUID.randomUUID();
    private final TcpProxy link = TcpProxy.withDeepQueueTo(node.node().port());
    private final WeirClient client = connect(link.address());

    @BeforeAll
    static void startNode() {
        // The node's keepalive timeout is this session timeout minus 11 s.
        node = TestCluster.singleNode(directory, Map.of("group.session.timeout.ms", "13000"));
        direct = connect("127.0.0.1:" + node.node().port());
    }

    @AfterAll
    static void stopNode() {
        direct.close();
        node.close();
    }

    SlowClientLinkTest() {
        direct.admin().createTopic(NewTopic.of(topic, 1), false);
    }

    @AfterEach
    void disconnect() throws IOException {
        client.close();
        link.close();
    }

    @Test
    void producerKeepsConnectionDuringSlowUpload() throws IOException {
        upload(SLOW_BYTES_PER_S);
    }

    @Test
    void producerKeepsConnectionWhenSlowUploadStalls() throws IOException {
        link.stallAfter(RECORD_BYTES * 3 / 4, Duration.ofMillis(900));

        upload(SLOW_BYTES_PER_S);
    }

    @Test
    void readerKeepsConnectionDuringSlowDownload() throws IOException {
        download(SLOW_BYTES_PER_S);
    }

    @Test
    void keepaliveToleratesUploadLongerThanItsTimeout() throws IOException {
        upload(VERY_SLOW_BYTES_PER_S);
    }

    /// A large message on a slow link delays the keepalive ping beyond its timeout
    /// (grpc/grpc#22963).
    @Test
    void keepaliveToleratesDownloadLongerThanItsTimeout() throws IOException {
        download(VERY_SLOW_BYTES_PER_S);
    }

    @Test
    void groupMemberKeepsItsStreamDuringSlowDownload() {
        downloadAsMember(() -> {});
    }

    @Test
    void groupMemberKeepsItsStreamWhenSlowDownloadStallsAtProbeDeadline() {
        var probes = new AtomicInteger();

        downloadAsMember(
                () -> {
                    if (probes.getAndIncrement() == 0) {
                        link.pauseAfter(Duration.ofMillis(400), Duration.ofMillis(900));
                    }
                });

        assertThat(probes).hasPositiveValue();
    }

    /// @param onProbe called when the member probes its node
    private void downloadAsMember(Runnable onProbe) {
        var calls = new ConcurrentLinkedQueue<String>();
        Consumer<String> onCall =
                method -> {
                    calls.add(method);
                    // The reader sends the same call from the polling thread.
                    if (method.equals("GetServerInfo")
                            && Thread.currentThread().getName().equals("weir-consumer")) {
                        onProbe.run();
                    }
                };
        try (var member =
                        WeirClient.withChannelFactory(
                                config(link.address()), to -> recording(to, onCall));
                var consumer = member.consumer(ConsumerConfig.of(topic, topic))) {
            write(1);
            assertThat(next(consumer::poll).offset()).isZero();
            // The member probes its node after 2 s without a message, and waits 1 s.
            link.limit(RECORD_BYTES / 4);

            write(RECORD_BYTES);

            assertThat(next(consumer::poll).offset()).isEqualTo(1);
            consumer.commitSync();
            assertThat(calls).containsOnlyOnce("Join");
        }
    }

    private void upload(int bytesPerSecond) throws IOException {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            assertThat(producer.send(record(1))).succeedsWithin(TIMEOUT);
            saturate(bytesPerSecond);

            var stored = producer.send(record(RECORD_BYTES));

            assertThat(stored).succeedsWithin(TIMEOUT);
        }
    }

    private void download(int bytesPerSecond) throws IOException {
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            reader.assign(topic, StartPosition.EARLIEST);
            write(1);
            assertThat(next(reader::poll).offset()).isZero();
            saturate(bytesPerSecond);

            write(RECORD_BYTES);

            assertThat(next(reader::poll).offset()).isEqualTo(1);
        }
    }

    /// Throttles the link and blocks new connections, so a client that closes its connection cannot
    /// reconnect.
    private void saturate(int bytesPerSecond) throws IOException {
        link.limit(bytesPerSecond);
        link.delayNewConnections();
    }

    private void write(int bytes) {
        try (var producer = direct.producer(ProducerConfig.DEFAULT)) {
            assertThat(producer.send(record(bytes))).succeedsWithin(TIMEOUT);
        }
    }

    private ProducerRecord record(int bytes) {
        return ProducerRecord.of(topic, null, new byte[bytes]);
    }

    private static ConsumerRecord next(Function<Duration, List<ConsumerRecord>> poll) {
        return await("a record")
                .atMost(TIMEOUT)
                .until(() -> poll.apply(Duration.ofMillis(100)), records -> !records.isEmpty())
                .getFirst();
    }

    private static WeirClient connect(String address) {
        return WeirClient.connect(config(address));
    }

    private static ConnectionConfig config(String address) {
        return ConnectionConfig.of(address).withRouting(LeaderRouting.VIA_BOOTSTRAP);
    }

    /// Opens a channel that passes the name of each called method to `onCall`.
    private static ManagedChannel recording(String address, Consumer<String> onCall) {
        return NodeAddress.parse(address)
                .channelBuilder(LargeHttp2Frames.wrap(InsecureChannelCredentials.create()))
                .intercept(
                        new ClientInterceptor() {
                            @Override
                            public <Q, R> ClientCall<Q, R> interceptCall(
                                    MethodDescriptor<Q, R> method,
                                    CallOptions options,
                                    Channel next) {
                                onCall.accept(method.getBareMethodName());
                                return next.newCall(method, options);
                            }
                        })
                .build();
    }
}
