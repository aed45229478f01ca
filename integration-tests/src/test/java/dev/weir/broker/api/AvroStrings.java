// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import dev.weir.api.v1.RegisterSchemaRequest;
import dev.weir.api.v1.SchemaType;
import dev.weir.broker.TestCluster;
import dev.weir.broker.service.schema.model.SchemaEnvelope;
import dev.weir.client.WeirClient;

import io.grpc.Channel;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.Map;

/// Registers Avro's `string` schema, and writes and reads short ASCII values that use it.
///
/// @param id the id of the schema
public record AvroStrings(int id) {

    /// The topic settings that validate whole values.
    public static final Map<String, String> VALIDATED =
            Map.of("value.schema.validation", "payload");

    private static final int PREFIX_AND_LENGTH_BYTES = 6;

    public static AvroStrings register(String bootstrap, String subject) {
        var request = RegisterSchemaRequest.newBuilder().setSubject(subject);
        request.getDefinitionBuilder().setType(SchemaType.SCHEMA_TYPE_AVRO).setText("\"string\"");
        try (var client = WeirClient.connect(bootstrap)) {
            return new AvroStrings(
                    client.schemas().registerSchema(request.build()).getVersion().getId());
        }
    }

    /// Creates a topic with one partition that accepts only such values.
    public static AvroStrings createTopic(TestCluster cluster, String topic) {
        cluster.createTopic(topic, 1, VALIDATED);
        cluster.awaitMetadataSync();
        return register(cluster.bootstrap(), topic + "-value");
    }

    /// Returns the committed values of a topic's first partition.
    public static List<String> read(Channel channel, String topic) {
        var records =
                new TestApiClient(channel).readAll(TestApiClient.topic(topic)).getRecordsList();
        return records.stream()
                .map(each -> each.getValue().substring(PREFIX_AND_LENGTH_BYTES).toStringUtf8())
                .toList();
    }

    public byte[] valid(String text) {
        var payload = (char) (2 * text.length()) + text;
        return SchemaEnvelope.encode(id, payload.getBytes(StandardCharsets.US_ASCII));
    }

    /// Returns a value with a valid id that ends within its string.
    public byte[] truncated() {
        return Arrays.copyOf(valid("truncated"), PREFIX_AND_LENGTH_BYTES + 1);
    }
}
