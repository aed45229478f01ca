// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.api.AvroStrings;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.cli.CliRunResult;
import dev.weir.record.Record;

import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.ByteArraySerializer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/// Tests that a node follows the aliases of an external registry, which is another cluster.
@Tag("long")
class ExternalAliasesTest {
    @SharedCluster private static TestNode registry;

    @Test
    void recordNameSubjectsAndGroupFiltersFollowAnAlias(@TempDir Path directory) throws Exception {
        var schema =
                TestSchemaCaller.avro(
                        "{'type':'record','name':'R','fields':[{'name':'s','type':'string'}]}");
        var avro =
                new AvroStrings(
                        TestSchemaCaller.of(registry.node(), "alice")
                                .register("external-target", schema));
        for (var suffix : List.of("-R", "-value")) {
            run(registry, "schema config --alias external-target external-same" + suffix);
            run(registry, "schema config --alias external-unrelated external-other" + suffix);
        }
        try (var node =
                        TestCluster.singleNode(
                                directory,
                                Map.of("schema.registry.url", "http://" + registry.address()));
                var producer =
                        new KafkaProducer<>(
                                Map.<String, Object>of("bootstrap.servers", node.address()),
                                new ByteArraySerializer(),
                                new ByteArraySerializer())) {
            for (var topic : List.of("external-same", "external-other")) {
                run(
                        node,
                        "topic create --config value.schema.validation=id --config"
                                + " value.subject.name.strategy=topic_record "
                                + topic);
            }
            var value = avro.valid("a");

            // The second round uses the cache.
            for (int i = 0; i < 2; i++) {
                producer.send(new ProducerRecord<>("external-same", value)).get();
                var refused = producer.send(new ProducerRecord<>("external-other", value));
                assertThatThrownBy(refused::get).hasMessageContaining("not registered");
                assertThat(decodeForGroupFilter(node, "external-same", value)).contains("\"a\"");
                assertThat(decodeForGroupFilter(node, "external-other", value)).isNull();
            }
        }
    }

    private static String decodeForGroupFilter(TestNode node, String topic, byte[] value) {
        var decoder =
                new SchemaDecoders(node.node().schemas().resolver())
                        .open(TestSchemaCaller.of(node.node(), "alice").context());
        var record = new Record(0, 0, null, ByteBuffer.wrap(value), List.of());
        var scope = new DecodeScope(false, true, topic);
        while (!decoder.isReady(record, scope)) {
            decoder.lookups().loadMissing().join();
        }
        return decoder.decode(record, scope).value().json();
    }

    private static void run(TestNode node, String command) {
        CliRunResult.of(command + " --bootstrap " + node.address()).succeeded();
    }
}
