// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.errorprone.annotations.CanIgnoreReturnValue;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestCluster;
import dev.weir.broker.api.AvroStrings;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.cli.CliRunResult;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.testkit.Await;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.TcpProxy;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.clients.producer.RecordMetadata;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.ProduceResponseData;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/// Tests schema validation with Kafka's Java producer.
@Tag("long")
class KafkaSchemaValidationTest {

    private static final List<String> NUMBERS =
            IntStream.range(0, 20).mapToObj(String::valueOf).toList();

    @SharedCluster private static TestCluster cluster;

    /// A record with a valid schema id and a truncated payload is stored:
    /// <https://github.com/redpanda-data/redpanda/issues/3306>
    /// <https://github.com/redpanda-data/redpanda/issues/11114>
    @Test
    void truncatedPayloadInCompressedBatchIsRejectedAndProducerContinues() throws Exception {
        var topic = "kafka-validated";
        var avro = AvroStrings.createTopic(cluster, topic);

        try (var producer =
                producer(
                        cluster.bootstrap(),
                        Map.of("compression.type", "zstd", "linger.ms", 60_000))) {
            var valid = producer.send(new ProducerRecord<>(topic, avro.valid("same batch")));
            var invalid = producer.send(new ProducerRecord<>(topic, avro.truncated()));
            producer.flush();
            var next = producer.send(new ProducerRecord<>(topic, avro.valid("next")));
            producer.flush();

            assertThatThrownBy(invalid::get)
                    .hasCauseInstanceOf(InvalidRecordException.class)
                    .hasMessageContaining("the value does not match schema " + avro.id());
            assertThatThrownBy(valid::get).hasMessageContaining("part of a batch");
            assertThat(next.get().offset()).isZero();
        }
    }

    @Test
    void transactionalProducerContinuesAfterAbort() {
        var topic = "kafka-validated-transaction";
        var avro = AvroStrings.createTopic(cluster, topic);

        try (var producer = producer(cluster.bootstrap(), Map.of("transactional.id", topic))) {
            producer.initTransactions();
            producer.beginTransaction();
            var _ = producer.send(new ProducerRecord<>(topic, avro.truncated()));
            assertThatThrownBy(producer::commitTransaction)
                    .hasStackTraceContaining("record 0 is invalid");
            producer.abortTransaction();
            producer.beginTransaction();
            sendNumbers(producer, topic, 0, avro);
            producer.commitTransaction();
        }

        assertThat(AvroStrings.read(cluster.channel(1), topic)).isEqualTo(NUMBERS);
    }

    @Test
    void batchesWithoutAcknowledgementAreStoredAfterTheProducerCloses() {
        var topic = "kafka-validated-unacknowledged";
        cluster.createTopic(topic, 1, AvroStrings.VALIDATED);
        cluster.awaitMetadataSync();
        // A read waits until the leader is ready. The producer would not notice a refusal.
        assertThat(AvroStrings.read(cluster.channel(1), topic)).isEmpty();
        var avro = AvroStrings.register(cluster.bootstrap(), topic + "-value");

        try (var producer = producer(cluster.bootstrap(), Map.of("acks", "0", "batch.size", 0))) {
            sendNumbers(producer, topic, 0, avro);
        }

        Await.await("all records")
                .until(() -> AvroStrings.read(cluster.channel(1), topic), NUMBERS::equals);
    }

    @Test
    void timeoutOfZeroDoesNotLimitValidationWithoutAcksAll() {
        var topic = "kafka-validated-no-timeout";
        var value = AvroStrings.createTopic(cluster, topic).valid("a");
        assertThat(AvroStrings.read(cluster.channel(1), topic)).isEmpty();
        // Too many records for one slice of validation. The last one shows that all were checked.
        var batch = new RecordBatchBuilder(Compression.ZSTD, 8 << 20);
        for (int i = 0; i <= 150_000; i++) {
            var _ = batch.tryAppend(0, null, i < 150_000 ? value : new byte[1], List.of());
        }
        var request = RecordRequestFactory.produce(1, topic, 0, batch.build()).setTimeoutMs(0);

        try (var raw = new RawKafkaClient(cluster.node(1).port())) {
            var response = raw.call(KafkaApi.PRODUCE, 9, request, new ProduceResponseData());

            var result = response.responses().iterator().next().partitionResponses().getFirst();
            assertThat(result.errorMessage()).startsWith("record 150000 is invalid");
        }
    }

    @Test
    void replacingTheClusterConfigurationKeepsTheReservedIds(@TempDir Path directory) {
        var request = new AlterConfigsRequestData();
        request.resources()
                .add(
                        new AlterConfigsRequestData.AlterConfigsResource()
                                .setResourceType(ConfigResource.Type.BROKER.id())
                                .setResourceName(""));
        try (var node = TestCluster.singleNode(directory)) {
            var command = "cluster config --bootstrap " + node.address();
            var _ = AvroStrings.register(node.address(), "reserved-value");
            CliRunResult.of(command + " --config schema.registry.max.bytes=8000001").succeeded();

            try (var raw = new RawKafkaClient(node.node().port())) {
                var response =
                        raw.call(
                                KafkaApi.ALTER_CONFIGS, 2, request, new AlterConfigsResponseData());
                assertThat(response.responses().getFirst().errorCode()).isZero();
            }

            assertThat(CliRunResult.of(command).out())
                    .containsPattern("schema\\.registry\\.reserved\\.id\\W+[1-9]")
                    .doesNotContain("8000001");
        }
    }

    @Test
    void validationFollowsAnAliasOfAnExternalRegistry(@TempDir Path directory) throws Exception {
        var avro = AvroStrings.register(cluster.bootstrap(), "kafka-alias-target");
        var command = "schema config --bootstrap " + cluster.bootstrap();
        CliRunResult.of(command + " kafka-alias-value --alias kafka-alias-target").succeeded();
        CliRunResult.of(command + " kafka-misaliased-value --alias kafka-alias-other").succeeded();
        var settings = Map.of("schema.registry.url", "http://127.0.0.1:" + cluster.node(1).port());

        try (var node = TestCluster.singleNode(directory, settings);
                var producer = producer(node.address(), Map.of())) {
            var create =
                    "topic create --config value.schema.validation=payload --bootstrap "
                            + node.address();
            CliRunResult.of(create + " kafka-alias").succeeded();
            CliRunResult.of(create + " kafka-misaliased").succeeded();
            for (int i = 0; i < 2; i++) {
                producer.send(new ProducerRecord<>("kafka-alias", avro.valid("a"))).get();
                var refused =
                        producer.send(new ProducerRecord<>("kafka-misaliased", avro.valid("a")));
                assertThatThrownBy(refused::get).hasMessageContaining("not registered");
            }
        }
    }

    /// A second cluster uses the shared one as its external registry, through a port that opens
    /// late. Its clients use a gateway, which leads one of three partitions.
    @Test
    void pipelinedBatchesStayInOrderThroughGatewayWhileRegistryIsUnavailable(
            @TempDir Path directory) throws Exception {
        int gatewayPort = FreePorts.next();
        int registryPort = FreePorts.next();
        var bootstrap = "127.0.0.1:" + gatewayPort;
        var settings =
                Map.of(
                        "kafka.advertised.address",
                        bootstrap,
                        "schema.registry.url",
                        "http://127.0.0.1:" + registryPort);
        var topic = "kafka-validated-outage";
        var avro = AvroStrings.register(cluster.bootstrap(), topic + "-value");

        try (var other = TestCluster.ofThree(directory, settings);
                var _ = TcpProxy.between(gatewayPort, other.node(1).port());
                var idempotent = producer(bootstrap, Map.of("batch.size", 0));
                var transactional =
                        producer(bootstrap, Map.of("batch.size", 0, "transactional.id", topic))) {
            other.createTopic(topic, 3, AvroStrings.VALIDATED);
            other.awaitMetadataSync();
            transactional.initTransactions();
            transactional.beginTransaction();
            var sequences = new ArrayList<List<Future<RecordMetadata>>>();
            for (var producer : List.of(idempotent, transactional)) {
                for (int partition = 0; partition < 3; partition++) {
                    sequences.add(sendNumbers(producer, topic, partition, avro));
                }
                Await.await("retries").until(() -> retries(producer) >= 6);
            }
            assertThat(sequences.stream().flatMap(List::stream)).noneMatch(Future::isDone);

            try (var _ = TcpProxy.between(registryPort, cluster.node(1).port())) {
                transactional.commitTransaction();
                idempotent.flush();
            }

            for (var sequence : sequences) {
                assertThat(sequence).map(each -> each.get().offset()).isSorted();
            }
            assertThat(AvroStrings.read(other.channel(1), topic)).hasSize(2 * NUMBERS.size());
        }
    }

    @CanIgnoreReturnValue
    private static List<Future<RecordMetadata>> sendNumbers(
            KafkaProducer<byte[], byte[]> producer, String topic, int partition, AvroStrings avro) {
        return NUMBERS.stream()
                .map(avro::valid)
                .map(value -> producer.send(new ProducerRecord<>(topic, partition, null, value)))
                .toList();
    }

    private static double retries(KafkaProducer<?, ?> producer) {
        return producer.metrics().values().stream()
                .filter(metric -> metric.metricName().name().equals("record-retry-total"))
                .mapToDouble(metric -> (double) metric.metricValue())
                .max()
                .orElse(0);
    }

    private static KafkaProducer<byte[], byte[]> producer(
            String bootstrap, Map<String, Object> settings) {
        var config = new HashMap<>(settings);
        config.put("bootstrap.servers", bootstrap);
        return new KafkaProducer<>(config, new ByteArraySerializer(), new ByteArraySerializer());
    }
}
