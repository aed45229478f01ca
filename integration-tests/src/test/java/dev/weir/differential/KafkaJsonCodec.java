// SPDX-License-Identifier: Apache-2.0
package dev.weir.differential;

import static dev.weir.differential.JsonTreeUtils.list;
import static dev.weir.differential.JsonTreeUtils.object;
import static dev.weir.differential.JsonTreeUtils.tree;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.fasterxml.jackson.databind.node.POJONode;

import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.apache.kafka.common.protocol.MessageUtil;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.jspecify.annotations.Nullable;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Map;
import java.util.TreeMap;

/// Converts between JSON trees and Kafka's wire format, using the schemas of Kafka's client
/// library. Byte fields are represented as ISO-8859-1 text, and record sets as lists of decoded
/// batches.
final class KafkaJsonCodec {

    private static final String CLIENT_ID = "differential";

    private KafkaJsonCodec() {}

    /// Returns the request frame, including its length prefix. A field that the body omits is sent
    /// as null, zero or empty. Null is sent as empty where the version does not allow null.
    static byte[] encode(GeneratedRequest request, int correlationId, SymbolTable symbols) {
        var api = request.api();
        short version = (short) request.version();
        var header =
                MessageUtil.toByteBufferAccessor(
                                new RequestHeaderData()
                                        .setRequestApiKey(api.id)
                                        .setRequestApiVersion(version)
                                        .setCorrelationId(correlationId)
                                        .setClientId(CLIENT_ID),
                                api.requestHeaderVersion(version))
                        .buffer();
        var body = (Struct) value(schema(request), request.body(), symbols);
        int size = header.remaining() + body.sizeOf();
        var frame = ByteBuffer.allocate(Integer.BYTES + size).putInt(size).put(header);
        body.writeTo(frame);
        return frame.array();
    }

    /// Produce versions 0 to 2 are advertised but have no schema any more (KAFKA-18659).
    private static Schema schema(GeneratedRequest request) {
        var type = request.api().messageType;
        return type.requestSchemas()[Math.max(request.version(), type.lowestSupportedVersion())];
    }

    /// Returns the body without the fields that the request's version does not have.
    static JsonNode sent(GeneratedRequest request) {
        return sent(schema(request), request.body());
    }

    private static JsonNode sent(Type type, JsonNode node) {
        if (type.isArray() && node.isArray()) {
            var element = type.arrayElementType().orElseThrow();
            return tree(node.valueStream().map(each -> sent(element, each)).toList());
        }
        if (!(type instanceof Schema schema) || !node.isObject()) {
            return node;
        }
        var copy = object();
        for (var field : schema.fields()) {
            if (node.has(field.def.name)) {
                copy.set(field.def.name, sent(field.def.type, node.get(field.def.name)));
            }
        }
        return copy;
    }

    private static @Nullable Object value(Type type, JsonNode symbolic, SymbolTable symbols) {
        var node = symbols.resolve(symbolic);
        boolean isAbsent = node.isNull() || node.isMissingNode();
        if (type instanceof TaggedFields) {
            return new TreeMap<Integer, Object>();
        }
        if (isAbsent && type.isNullable()) {
            return null;
        }
        if (type.isArray()) {
            var element = type.arrayElementType().orElseThrow();
            return node.valueStream().map(each -> value(element, each, symbols)).toArray();
        }
        if (type instanceof Schema schema) {
            var struct = new Struct(schema);
            for (var field : schema.fields()) {
                struct.set(field, value(field.def.type, node.path(field.def.name), symbols));
            }
            return struct;
        }
        var text = isAbsent ? "" : node.asText();
        return switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
            case "BOOLEAN" -> node.asBoolean();
            case "INT8" -> (byte) node.asLong();
            case "INT16" -> (short) node.asLong();
            case "INT32" -> (int) node.asLong();
            case "INT64" -> node.asLong();
            case "FLOAT64" -> node.asDouble();
            case "STRING" -> text;
            case "UUID" -> isAbsent ? Uuid.ZERO_UUID : Uuid.fromString(text);
            case "BYTES" -> ByteBuffer.wrap(text.getBytes(ISO_8859_1));
            case "RECORDS" ->
                    MemoryRecords.readableRecords(
                            ((GeneratedBatch) ((POJONode) node).getPojo()).encode(symbols));
            default -> throw new IllegalArgumentException("unsupported type " + type);
        };
    }

    /// Parses a response frame without its length prefix.
    ///
    /// @throws AssertionError if the correlation id is wrong or bytes are left over
    static ObjectNode decode(GeneratedRequest request, int correlationId, ByteBuffer frame) {
        short version = (short) request.version();
        var header =
                new ResponseHeaderData(
                        new ByteBufferAccessor(frame),
                        request.api().responseHeaderVersion(version));
        assertThat(header.correlationId())
                .as("correlation id of %s", request)
                .isEqualTo(correlationId);
        var body = request.api().messageType.responseSchemas()[version].read(frame);
        assertThat(frame.remaining()).as("bytes after the response to %s", request).isZero();
        return (ObjectNode) node(body);
    }

    private static JsonNode node(@Nullable Object value) {
        return switch (value) {
            case Struct struct -> fields(struct);
            case Object[] array -> tree(Arrays.stream(array).map(KafkaJsonCodec::node).toList());
            case Uuid id -> tree(id.toString());
            case ByteBuffer bytes -> text(bytes);
            case MemoryRecords records -> batches(records);
            case null, default -> tree(value);
        };
    }

    private static ObjectNode fields(Struct struct) {
        var object = object();
        for (var field : struct.schema().fields()) {
            if (field.def.type instanceof TaggedFields tagged) {
                ((Map<?, ?>) struct.get(field))
                        .forEach(
                                (tag, value) ->
                                        object.set(tagged.fields().get(tag).name, node(value)));
            } else {
                object.set(field.def.name, node(struct.get(field)));
            }
        }
        return object;
    }

    private static JsonNode text(@Nullable ByteBuffer bytes) {
        return tree(bytes == null ? null : ISO_8859_1.decode(bytes.duplicate()).toString());
    }

    /// Decodes the complete batches. Like a client, it skips a partial batch at the end.
    private static JsonNode batches(MemoryRecords records) {
        var batches = list();
        for (var batch : records.batches()) {
            var entries = list();
            for (var record : batch) {
                var headers = list();
                for (var header : record.headers()) {
                    var value = header.value() == null ? null : ByteBuffer.wrap(header.value());
                    headers.add(header.key() + "=" + text(value));
                }
                entries.add(
                        object(
                                "offset", record.offset(),
                                "timestamp", record.timestamp(),
                                "record_key", text(record.key()),
                                "record_value", text(record.value()),
                                "headers", headers.toString()));
            }
            batches.add(
                    object(
                            "offset",
                            batch.baseOffset(),
                            "last_offset",
                            batch.lastOffset(),
                            "is_valid",
                            batch.isValid(),
                            "is_transactional",
                            batch.isTransactional(),
                            "is_control",
                            batch.isControlBatch(),
                            "codec",
                            batch.compressionType().name,
                            "timestamp_type",
                            batch.timestampType().name,
                            "max_timestamp",
                            batch.maxTimestamp(),
                            "leader_epoch",
                            batch.partitionLeaderEpoch(),
                            "producer_id",
                            batch.producerId(),
                            "producer_epoch",
                            batch.producerEpoch(),
                            "base_sequence",
                            batch.baseSequence(),
                            "entries",
                            entries));
        }
        return batches;
    }
}
