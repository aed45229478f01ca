// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.client.AppendCondition.expectedEndOffset;
import static dev.weir.client.AppendCondition.keyUnchangedSince;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.Acks;
import dev.weir.api.v1.AppendRequest;
import dev.weir.api.v1.ConditionalRecords;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.cli.CliRunResult;
import dev.weir.client.AppendCondition;
import dev.weir.client.ClientException;
import dev.weir.client.ConditionalWriter;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Serde;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.testkit.Await;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ForwardingClientCall;
import io.grpc.ManagedChannelBuilder;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.StatusProto;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/// Tests conditional appends with gRPC stubs, the Java client and the CLI.
class ConditionalAppendTest {

    private static final Map<String, String> ENABLED = Map.of("conditional.append.enable", "true");

    @SharedCluster private static TestNode node;
    @SharedCluster private static TestCluster cluster;

    private WeirClient client;
    private String topic;
    private TopicPartition partition;
    private ConditionalWriter writer;

    @BeforeEach
    void createTopic(TestInfo test) {
        topic = "conditional-" + test.getTestMethod().orElseThrow().getName();
        partition = new TopicPartition(topic, 0);
        client = WeirClient.connect(node.address());
        client.admin().createTopic(new NewTopic(topic, 1, 1, ENABLED));
        writer = client.conditionalWriter(partition);
    }

    @AfterEach
    void closeClient() {
        client.close();
    }

    private ProducerRecord record(String key) {
        return ProducerRecord.of(topic, key.getBytes(UTF_8), new byte[100]);
    }

    private long append(AppendCondition condition, String... keys) {
        return writer.append(condition, Stream.of(keys).map(this::record).toList())
                .getLast()
                .offset();
    }

    private ClientException.Rejected rejected(
            String reason, AppendCondition condition, String... keys) {
        var error =
                catchThrowableOfType(ClientException.Rejected.class, () -> append(condition, keys));
        assertThat(error).extracting(ClientException.Rejected::reason).isEqualTo(reason);
        return error;
    }

    private AppendRequest.Builder request(ConditionalRecords.Builder conditional) {
        var request = AppendRequest.newBuilder().setPartition(0).setConditional(conditional);
        request.getTopicBuilder().setName(topic);
        request.getConditionalBuilder()
                .getRecordsBuilder()
                .addRecordsBuilder()
                .setKey(ByteString.copyFromUtf8("alice"));
        return request;
    }

    private static ConditionalRecords.Builder endsAt(long offset) {
        return ConditionalRecords.newBuilder().setExpectedEndOffset(offset);
    }

    private static ClientException.Rejected errorOf(
            Channel channel, AppendRequest.Builder request) {
        var error =
                catchThrowableOfType(
                        StatusRuntimeException.class,
                        () -> ProduceServiceGrpc.newBlockingStub(channel).append(request.build()));
        assertThat(error).as("the error of %s", request).isNotNull();
        return ClientException.Rejected.of(StatusProto.fromThrowable(error));
    }

    /// Other keys are written in between, and users take the condition for a count per key:
    /// <https://github.com/nats-io/nats-server/issues/3716>
    /// <https://github.com/nats-io/nats-server/issues/7361>
    @Test
    void onlyTheSameKeyConflicts() {
        try (var producer =
                client.producer(ProducerConfig.DEFAULT.withCompression(Compression.GZIP))) {
            producer.send(ProducerRecord.ofUtf8(topic, "no key")).join();
            producer.send(record("alice")).join();
            producer.send(ProducerRecord.of(topic, new byte[0], null)).join();
        }

        var conflict = rejected("OFFSET_MISMATCH", keyUnchangedSince(1), "bob", "alice");

        assertThat(conflict).hasMessageContainingAll("partition offset 1", "written at offset 1");
        assertThat(conflict.metadata())
                .containsEntry("read_to", "2")
                .containsEntry("conflict", "key_changed");
        rejected("OFFSET_MISMATCH", keyUnchangedSince(2), "");
        assertThat(append(keyUnchangedSince(0), "bob", "bob")).isEqualTo(4);
        assertThat(append(keyUnchangedSince(2), "alice")).isEqualTo(5);
    }

    /// An expected sequence of 0 is ignored: <https://github.com/nats-io/nats-server/pull/3038>
    @Test
    void offsetZeroIsCheckedThroughEveryNode() {
        cluster.createTopic(topic, 1, ENABLED);
        cluster.awaitMetadataSync();
        long end = 0;
        for (int id : cluster.runningIds()) {
            var channel = cluster.channel(id);
            var stored =
                    ProduceServiceGrpc.newBlockingStub(channel)
                            .append(request(endsAt(end)).build());
            assertThat(stored.getPositions(0).getOffset()).isEqualTo(end);
            end++;

            assertThat(errorOf(channel, request(endsAt(0))).metadata())
                    .containsEntry("conflict", "end_offset_changed")
                    .containsEntry("read_to", Long.toString(end));
            assertThat(
                            errorOf(
                                            channel,
                                            request(
                                                    ConditionalRecords.newBuilder()
                                                            .setKeyUnchangedSince(0)))
                                    .metadata())
                    .containsEntry("conflict", "key_changed");
            var replaced = endsAt(end);
            replaced.getLastReadBuilder().setLeaderEpoch(1_000);
            assertThat(errorOf(channel, request(replaced)).reason())
                    .isEqualTo("OFFSET_OUT_OF_RANGE");
        }
    }

    /// An older node skips the field that it does not know.
    @Test
    void requestWithoutItsConditionHasNoRecords() {
        var seenByOlderNode = request(endsAt(0)).clearConditional();

        assertThat(errorOf(node.channel(), seenByOlderNode))
                .hasMessageContaining("payload must be");
    }

    @Test
    void rejectsConditionsThatItCannotCheck() {
        var keyless = request(ConditionalRecords.newBuilder().setKeyUnchangedSince(0));
        keyless.getConditionalBuilder().getRecordsBuilder().addRecordsBuilder();
        var transactional = request(endsAt(0)).setTransactionalId(topic);
        var batch = new RecordBatchBuilder(Compression.NONE, 1_000, new byte[1_000]);
        assertThat(batch.tryAppend(0, null, ByteBuffer.allocate(1), List.of())).isTrue();
        transactional.getConditionalBuilder().setRecordBatch(ByteString.copyFrom(batch.build()));

        Map.of(
                        "must be expected_end_offset",
                        request(ConditionalRecords.newBuilder()),
                        "0 or more",
                        request(endsAt(-1)),
                        "partition must be set",
                        request(endsAt(0)).clearPartition(),
                        "acks=all",
                        request(endsAt(0)).setAcks(Acks.ACKS_LEADER),
                        "a transaction",
                        transactional,
                        "a key in every record",
                        keyless)
                .forEach(
                        (text, request) ->
                                assertThat(errorOf(node.channel(), request))
                                        .hasMessageContaining(text));
        assertThat(append(expectedEndOffset(0), "alice")).isZero();
    }

    @Test
    void writerDoesNotFollowARecreatedTopic() {
        client.admin().deleteTopic(topic);
        client.admin().createTopic(NewTopic.of(topic, 1));

        rejected("UNKNOWN_TOPIC_ID", expectedEndOffset(0), "alice");

        writer = client.conditionalWriter(partition);
        assertThat(rejected("INVALID_REQUEST", keyUnchangedSince(0), "alice"))
                .hasMessageContaining("conditional.append.enable");
        assertThat(append(expectedEndOffset(0), "alice")).isZero();
    }

    @Test
    void deletedRecordsStillConflict() {
        append(expectedEndOffset(0), "alice");
        client.admin().deleteRecords(Map.of(partition, StartPosition.LATEST));

        rejected("OFFSET_MISMATCH", expectedEndOffset(0), "bob");
        rejected("OFFSET_MISMATCH", keyUnchangedSince(0), "alice");
    }

    @Test
    @Tag("long")
    void transactionChangesItsKeysAndItsMarkerOnlyTheEnd() {
        try (var transactions = client.transactions(topic);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            transactions.run(transaction -> transaction.send(record("alice")));
            reader.assign(partition, StartPosition.EARLIEST);
            Await.await("the reader passes the marker")
                    .until(
                            () -> {
                                reader.poll(Duration.ofMillis(10));
                                return reader.position(partition).orElse(0) == 2;
                            });
        }

        rejected("OFFSET_MISMATCH", keyUnchangedSince(0), "alice");
        rejected("OFFSET_MISMATCH", expectedEndOffset(1), "bob");
        assertThat(append(expectedEndOffset(2), "bob")).isEqualTo(2);
        assertThat(append(keyUnchangedSince(1), "alice")).isEqualTo(3);
    }

    @Test
    void lostResponsesCauseNeitherConflictsNorLostRecords() {
        var faults = new ResponseReplacer();
        try (var lossy =
                WeirClient.withChannelFactory(
                        ConnectionConfig.of(node.address()),
                        address ->
                                ManagedChannelBuilder.forTarget(address)
                                        .usePlaintext()
                                        .intercept(faults)
                                        .build())) {
            writer = lossy.conditionalWriter(partition);
            faults.statuses.add(Status.UNAVAILABLE);
            assertThat(append(expectedEndOffset(0), "retried")).isZero();

            faults.statuses.add(Status.UNAVAILABLE);
            rejected("OFFSET_MISMATCH", expectedEndOffset(0), "conflict");

            faults.statuses.addAll(List.of(Status.UNAVAILABLE, Status.PERMISSION_DENIED));
            assertThatThrownBy(() -> append(expectedEndOffset(1), "unknown"))
                    .isInstanceOf(ClientException.OutcomeUnknown.class);
            assertThat(append(expectedEndOffset(2), "next")).isEqualTo(2);
        }
    }

    @Test
    void commandStoresAllOfItsInputOrNothing(@TempDir Path directory) throws IOException {
        var file = Files.writeString(directory.resolve("events"), "alice:1\nbob:2\n");
        var command =
                "produce %s %s --key-separator : --verbose --bootstrap %s "
                        .formatted(topic, file, node.address());

        var first = CliRunResult.of(command + "--expected-end-offset 0");
        var conflict = CliRunResult.of(command + "--key-unchanged-since 1");
        var second = CliRunResult.of(command + "--key-unchanged-since 2");

        assertThat(first.succeeded().lines()).containsExactly("0 0", "0 1");
        assertThat(conflict.exitCode()).isOne();
        assertThat(conflict.err()).contains("written at offset 1", "OFFSET_MISMATCH");
        assertThat(second.succeeded().lines()).containsExactly("0 2", "0 3");
    }

    @Test
    @Tag("long")
    void eventStoreExampleNeverOverdrawsAnAccount(@TempDir Path directory) throws Exception {
        var events = new TypedTopic<>(topic, Serde.STRING, Serde.STRING);
        writer.append(
                expectedEndOffset(0),
                List.of(events.record("alice", "100"), events.record("bob", "500")));
        var output = directory.resolve("output");

        var example =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "--enable-native-access=ALL-UNNAMED",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                System.getProperty("java.class.path"),
                                "../examples/java-client/Accounts.java",
                                node.address(),
                                topic,
                                "alice",
                                "-40",
                                "-40",
                                "-40")
                        .redirectErrorStream(true)
                        .redirectOutput(output.toFile())
                        .start();
        try {
            assertThat(example.waitFor(3, TimeUnit.MINUTES)).isTrue();
        } finally {
            example.destroyForcibly();
        }

        assertThat(Files.readAllLines(output))
                .contains("booked -40", "balance 20")
                .containsOnlyOnce("refused -40");
    }

    /// Replaces the statuses of the next `Append` calls, after the node has processed them.
    private static final class ResponseReplacer implements ClientInterceptor {
        final Queue<Status> statuses = new ConcurrentLinkedQueue<>();

        @Override
        public <Q, R> ClientCall<Q, R> interceptCall(
                MethodDescriptor<Q, R> method, CallOptions options, Channel next) {
            var call = next.newCall(method, options);
            var replacement = "Append".equals(method.getBareMethodName()) ? statuses.poll() : null;
            if (replacement == null) {
                return call;
            }
            return new ForwardingClientCall.SimpleForwardingClientCall<Q, R>(call) {
                @Override
                public void start(Listener<R> listener, Metadata headers) {
                    super.start(
                            new Listener<R>() {
                                @Override
                                public void onClose(Status status, Metadata trailers) {
                                    listener.onClose(replacement, new Metadata());
                                }
                            },
                            headers);
                }
            };
        }
    }
}
