// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.migrate;

import dev.weir.client.TopicPartition;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.record.Record;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/// Finds out whether the source of a migration uses a schema registry. Weir's registry starts at id
/// 1, so without the source's schemas, it would decode copied records with unrelated ones. Not
/// thread-safe.
final class SourceSchemaDetector {

    /// The default topics of Confluent's registry and Karapace, of Apicurio, and of Weir.
    private static final List<String> REGISTRY_TOPICS =
            List.of("_schemas", "kafkasql-journal", TopicNameValidator.SCHEMAS_TOPIC);

    /// The headers in which Confluent's serializers can send the schema's GUID.
    private static final Set<String> SCHEMA_HEADERS =
            Set.of("__key_schema_id", "__value_schema_id");

    private static final int SAMPLED_OFFSETS = 20;

    /// Confluent's wire format starts with a zero byte and a schema id of four bytes.
    private static final int PREFIX_BYTES = 5;

    /// Registries assign ids in sequence, so a higher number is unlikely to be one.
    private static final int MAX_LIKELY_ID = 1 << 24;

    private final SourceClusterClient source;

    SourceSchemaDetector(SourceClusterClient source) {
        this.source = source;
    }

    /// Describes the first sign of schemas, or returns empty if there is none. The registry's topic
    /// may be hidden or elsewhere, so the last records of one partition of each topic are read too.
    Optional<String> find(List<TopicMigrationPlan> topics) {
        var listed = source.withRetries(source::refresh).topics();
        for (var name : REGISTRY_TOPICS) {
            if (listed.find(name) != null && source.bounds(new TopicPartition(name, 0)).end() > 0) {
                return Optional.of("it has the topic " + name);
            }
        }
        for (var topic : topics) {
            if (!topic.omittedValidation().isEmpty()) {
                return Optional.of(topic.name() + " has settings for schema validation");
            }
            if (listed.find(topic.name()) != null && hasSchemaIds(lastRecords(topic))) {
                return Optional.of("the records of " + topic.name() + " seem to have schema ids");
            }
        }
        return Optional.empty();
    }

    private List<Record> lastRecords(TopicMigrationPlan topic) {
        var records = new ArrayList<Record>();
        for (int i = 0; i < topic.partitions() && records.isEmpty(); i++) {
            var partition = new TopicPartition(topic.name(), i);
            var bounds = source.bounds(partition);
            long from = Math.max(bounds.start(), bounds.end() - SAMPLED_OFFSETS);
            try (var cursor = new SourceRecordCursor(source, partition, from, bounds.end())) {
                for (var record = cursor.peek(); record != null; record = cursor.peek()) {
                    records.add(record);
                    cursor.remove();
                }
            }
        }
        return records;
    }

    /// Returns whether a record has a schema header, or all keys or all values have a schema id.
    private static boolean hasSchemaIds(List<Record> records) {
        return records.stream()
                        .flatMap(record -> record.headers().stream())
                        .anyMatch(header -> SCHEMA_HEADERS.contains(header.key()))
                || allHaveSchemaId(records, record -> Stream.ofNullable(record.key()))
                || allHaveSchemaId(records, record -> Stream.ofNullable(record.value()));
    }

    private static boolean allHaveSchemaId(
            List<Record> records, Function<Record, Stream<ByteBuffer>> part) {
        var parts = records.stream().flatMap(part).toList();
        return !parts.isEmpty() && parts.stream().allMatch(SourceSchemaDetector::hasSchemaId);
    }

    private static boolean hasSchemaId(ByteBuffer bytes) {
        if (bytes.remaining() < PREFIX_BYTES || bytes.get(bytes.position()) != 0) {
            return false;
        }
        int id = bytes.getInt(bytes.position() + 1);
        return id > 0 && id < MAX_LIKELY_ID;
    }
}
