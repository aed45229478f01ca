// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonParser;

import dev.weir.broker.rest.RestClient;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.cli.CliRunResult;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.Closeable;
import java.io.IOException;
import java.net.Socket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// Tests large schemas and large registries on a node process with a small heap.
@Tag("schemas")
class SchemaMemoryIT {

    @TempDir private Path directory;

    @Test
    void schemaThatOutgrowsTheHeapIsRetriedAndReportedUntilTheHeapIsIncreased() throws Exception {
        int fields = 12_000;
        try (var cluster = start(256)) {
            int id;
            try (var rest = connect(cluster)) {
                id = rest.register("payload-value", avro("R", fields)).id();
                rest.register("id-value", avro("R", fields)).ok();
            }
            for (var level : List.of("id", "payload")) {
                run(
                                cluster,
                                "topic create --partitions 1 --config value.schema.validation="
                                        + level
                                        + " "
                                        + level)
                        .succeeded();
            }
            restart(cluster, 64);
            var value = SchemaEnvelope.encode(id, new byte[fields]);
            try (var rest = connect(cluster);
                    var producer =
                            new KafkaProducer<>(
                                    Map.<String, Object>of(
                                            "bootstrap.servers",
                                            cluster.bootstrap(),
                                            "delivery.timeout.ms",
                                            300_000),
                                    new ByteArraySerializer(),
                                    new ByteArraySerializer());
                    Closeable _ = () -> producer.close(Duration.ZERO)) {
                producer.send(new ProducerRecord<>("id", value)).get();
                for (var schema : List.of(avro("R", fields), avro("R", 1))) {
                    var refused = rest.register("payload-value", schema);
                    assertThat(refused.status()).isEqualTo(503);
                    assertThat(refused.body()).contains("WEIR_HEAP");
                }
                var waiting = producer.send(new ProducerRecord<>("payload", value));
                await("the finding")
                        .untilAsserted(
                                () ->
                                        assertThat(run(cluster, "cluster health").out())
                                                .contains("heap for schema " + id, "WEIR_HEAP"));
                assertThat(waiting).isNotDone();
                try (var other = connect(cluster)) {
                    // Some of these coincide with a retry that has taken all that it can.
                    for (int i = 0; i < 200; i++) {
                        other.register("small-" + i, avro("Small" + i, 100)).ok();
                    }
                }

                restart(cluster, 256);

                assertThat(waiting.get().offset()).isZero();
            }
        }
    }

    @Test
    void defaultHeapComparesTheLargestSchemas() throws IOException {
        try (var cluster = start(512);
                var rest = connect(cluster)) {
            for (int i = 0; i < 2; i++) {
                rest.register("avro", avro("R", 12_000 + i)).ok();
                var properties =
                        repeat(
                                10_000 + i,
                                "'customer_field_#':{'connect.index':#,'oneOf':[{'type':'null'},{'type':'string'}]}");
                rest.register(
                                "json",
                                RestClient.schema(
                                        "JSON",
                                        "{'type':'object','additionalProperties':false,'properties':{"
                                                + properties
                                                + "}}"))
                        .ok();
            }
        }
    }

    /// A copy for each subject would exceed the heap.
    /// <https://github.com/confluentinc/schema-registry/issues/631>
    @Test
    void largeSchemaIsHeldOnceForAllItsSubjects() throws IOException {
        var schema =
                RestClient.schema(
                        "AVRO",
                        "{'type':'record','name':'R','fields':[],'doc':'"
                                + "x".repeat(80_000)
                                + "'}");
        try (var cluster = start(64);
                var rest = connect(cluster)) {
            int id = rest.register("first", schema).id();
            for (int i = 0; i < 1_000; i++) {
                assertThat(rest.register("topic-" + i, schema).id()).isEqualTo(id);
            }
        }
    }

    /// A registry with many subjects of ten small versions runs out of heap, apparently when they
    /// are listed: <https://github.com/Apicurio/apicurio-registry/issues/888>
    @Test
    void registryThatIsFilledWithSmallVersionsRefusesMoreAndListsThemAll() throws IOException {
        try (var cluster = start(64);
                var rest = connect(cluster)) {
            int count = -1;
            RestClient.Response last;
            do {
                count++;
                last = rest.register("s" + count / 10, avro("R" + count / 10, 2 + count % 10));
            } while (last.status() == 200);

            assertThat(last.body()).contains("schema.registry.max.bytes");
            assertThat(count).isGreaterThan(1_000);
            assertThat(JsonParser.parseString(rest.get("/subjects").ok()).getAsJsonArray())
                    .hasSize(Math.ceilDiv(count, 10));
            assertThat(JsonParser.parseString(rest.get("/schemas").ok()).getAsJsonArray())
                    .hasSize(count);
        }
    }

    /// All parsed versions together would exceed the budget.
    /// <https://github.com/confluentinc/schema-registry/pull/2614>
    @Test
    void transitiveCheckHoldsOneEarlierVersionAtATime() throws IOException {
        try (var cluster = start(64);
                var rest = connect(cluster)) {
            rest.call("PUT /config", "{'compatibility':'NONE'}").ok();
            for (int i = 0; i < 60; i++) {
                rest.register("s", avro("R", 600 + i)).ok();
            }
            rest.call("PUT /config", "{'compatibility':'FULL_TRANSITIVE'}").ok();

            rest.register("s", avro("R", 700)).ok();
        }
    }

    private ProcessCluster start(int heapMb) throws IOException {
        var heap = Files.writeString(directory.resolve("heap"), heapMb + "m");
        return ProcessCluster.start(
                directory,
                1,
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        return List.of(
                                "sh", "-c", "WEIR_HEAP=$(cat \"$0\") exec \"$@\"", heap.toString());
                    }
                });
    }

    private void restart(ProcessCluster cluster, int heapMb) throws IOException {
        Files.writeString(directory.resolve("heap"), heapMb + "m");
        cluster.terminateAll();
        cluster.restart(1);
    }

    /// Connects, and waits until the registry accepts changes.
    private static RestClient connect(ProcessCluster cluster) throws IOException {
        var address = URI.create("//" + cluster.bootstrap());
        var rest = new RestClient(new Socket(address.getHost(), address.getPort()));
        await("the registry")
                .until(
                        () ->
                                rest.call("PUT /config", "{'compatibility':'BACKWARD'}").status()
                                        == 200);
        return rest;
    }

    private static CliRunResult run(ProcessCluster cluster, String command) {
        return CliRunResult.of(command + " --bootstrap " + cluster.bootstrap());
    }

    private static String avro(String name, int fields) {
        return RestClient.schema(
                "AVRO",
                "{'type':'record','name':'"
                        + name
                        + "','fields':["
                        + repeat(
                                fields,
                                "{'name':'customer_field_#','type':['null','string'],'default':null}")
                        + "]}");
    }

    private static String repeat(int count, String template) {
        return IntStream.range(0, count)
                .mapToObj(i -> template.replace("#", Integer.toString(i)))
                .collect(Collectors.joining(","));
    }
}
