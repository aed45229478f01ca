// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.kafka.RecordRequestFactory;
import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.record.Compression;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.protocol.types.NullableSchema;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;

/// Generates large Kafka requests for [RequestWorkTest] from an API's schema. The requests are
/// serialized with their length prefix.
///
/// A [RequestShape] is one way of making a request large, such as filling a list with names that
/// have the same hash code. Each applicable shape is tried on each list in the schema. The
/// remaining fields are set so that the request passes validation, changes little state and does
/// not wait on the broker.
final class KafkaCases {

    /// The index of a value that is outside the list that grows.
    private static final int OUTSIDE = -1;

    private static final int FIRST_UNKNOWN_TAG = 100;
    private static final Set<String> NAMES = Set.of("name", "topic", "topic_name", "resource_name");

    /// Gives each request a new group, because a repeated subscription is less work than a new one.
    private static final AtomicInteger GROUPS = new AtomicInteger();

    /// One batch for each codec, starting with an uncompressed one.
    private static final List<byte[]> BATCHES =
            Stream.of(Compression.values()).map(KafkaCases::batch).toList();

    private final KafkaApi api;
    private final RequestShape shape;
    private final int count;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    private KafkaCases(KafkaApi api, RequestShape shape, int count) {
        this.api = api;
        this.shape = shape;
        this.count = count;
    }

    /// Returns the cases of the latest version, and of the latest one without topic ids. There is
    /// at least one.
    static List<GeneratedCase> of(KafkaApi api) {
        var cases = new ArrayList<>(of(api, api.maxVersion()));
        int version = api.maxVersion();
        while (version >= api.minVersion() && hasType(schema(api, version), "UUID")) {
            version--;
        }
        if (version >= api.minVersion() && version < api.maxVersion()) {
            cases.addAll(of(api, version));
        }
        cases.add(create(api, api.maxVersion(), List.of(), RequestShape.UNKNOWN_FIELDS));
        return cases;
    }

    private static List<GeneratedCase> of(KafkaApi api, int version) {
        var cases = new ArrayList<GeneratedCase>();
        addLists(api, version, schema(api, version), List.of(), cases);
        return cases;
    }

    private static void addLists(
            KafkaApi api, int version, Schema schema, List<String> parent, List<GeneratedCase> to) {
        for (var field : schema.fields()) {
            var element = field.def.type.arrayElementType().orElse(null);
            if (element == null) {
                continue;
            }
            var path = Stream.concat(parent.stream(), Stream.of(field.def.name)).toList();
            to.add(create(api, version, path, RequestShape.EQUAL));
            to.add(create(api, version, path, RequestShape.COLLIDING));
            to.add(create(api, version, path, RequestShape.DISTINCT));
            if (!parent.isEmpty()) {
                to.add(create(api, version, path, RequestShape.LONG_NAMES));
                if (hasType(element, "RECORDS")) {
                    to.add(create(api, version, path, RequestShape.COMPRESSED));
                }
            }
            if (element instanceof Schema nested) {
                addLists(api, version, nested, path, to);
            }
        }
    }

    private static GeneratedCase create(
            KafkaApi api, int version, List<String> path, RequestShape shape) {
        return new GeneratedCase(
                api + " v" + version,
                path,
                shape,
                count -> new KafkaCases(api, shape, count).frame(version, path));
    }

    private static Schema schema(KafkaApi api, int version) {
        return ApiMessageType.fromApiKey(api.key()).requestSchemas()[version];
    }

    private static boolean hasType(Type type, String suffix) {
        if (type instanceof Schema schema) {
            return Stream.of(schema.fields()).anyMatch(field -> hasType(field.def.type, suffix));
        }
        return type.arrayElementType()
                .map(element -> hasType(element, suffix))
                .orElseGet(() -> type.toString().endsWith(suffix));
    }

    private static byte[] batch(Compression codec) {
        var batch = RecordRequestFactory.batch(codec, codec.ordinal() == 0 ? "" : "x".repeat(999));
        return Arrays.copyOf(batch.array(), batch.limit());
    }

    private byte[] frame(int version, List<String> path) {
        try {
            out.writeInt(0);
            out.writeShort(api.key());
            out.writeShort(version);
            out.writeInt(0);
            out.writeUTF("generated");
            if (api.requestHeaderVersion(version) > 1) {
                writeTags(0);
            }
            writeStruct(schema(api, version), path, OUTSIDE, false);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return ByteBuffer.wrap(bytes.toByteArray()).putInt(bytes.size() - Integer.BYTES).array();
    }

    /// Writes the fields of a request or of a list's element.
    ///
    /// @param path leads from here to the list that grows; empty if that is elsewhere
    /// @param index the position in that list of the element that is being written, or [#OUTSIDE]
    /// @param isKeyed whether this is an element of that list, whose first field is its key
    private void writeStruct(Schema schema, List<String> path, int index, boolean isKeyed)
            throws IOException {
        for (var field : schema.fields()) {
            var name = field.def.name;
            var type = field.def.type;
            if (type instanceof TaggedFields) {
                writeTags(shape == RequestShape.UNKNOWN_FIELDS ? count : 0);
            } else if (type.isArray()) {
                writeList(name, type, path, index);
            } else {
                write(name, type, List.of(), index, isKeyed && field == schema.get(0));
            }
        }
    }

    private void writeList(String name, Type type, List<String> path, int index)
            throws IOException {
        boolean isOnPath = !path.isEmpty() && path.getFirst().equals(name);
        boolean grows = isOnPath && path.size() == 1;
        int length = grows ? count : (isOnPath || index != OUTSIDE ? 1 : 0);
        writeLength(type, length, Integer.BYTES);
        var rest = isOnPath ? path.subList(1, path.size()) : List.<String>of();
        for (int i = 0; i < length; i++) {
            write(name, type.arrayElementType().orElseThrow(), rest, grows ? i : index, grows);
        }
    }

    /// Writes one value. Only a number that is a key varies, so that the pairs of a colliding name
    /// and a partition collide too.
    private void write(String name, Type type, List<String> path, int index, boolean isKey)
            throws IOException {
        if (type instanceof NullableSchema) {
            out.writeByte(-1);
            return;
        }
        if (type instanceof Schema schema) {
            writeStruct(schema, path, index, isKey);
            return;
        }
        int number = isKey ? shape.number(index) : number(name);
        switch (type.toString().replace("COMPACT_", "").replace("NULLABLE_", "")) {
            case "BOOLEAN" -> out.writeBoolean(name.equals("validate_only"));
            case "INT8" -> out.writeByte(number(name));
            case "INT16", "UINT16" -> out.writeShort(number(name));
            case "INT32", "UINT32" -> out.writeInt(number);
            case "INT64" -> out.writeLong(number);
            case "FLOAT64" -> out.writeDouble(1);
            case "UUID" -> writeUuid(index);
            case "STRING" -> writeText(name, type, index);
            case "BYTES" -> writeLength(type, 0, Integer.BYTES);
            case "RECORDS" -> {
                var batch =
                        BATCHES.get(shape == RequestShape.COMPRESSED ? index % BATCHES.size() : 0);
                writeLength(type, batch.length, Integer.BYTES);
                out.write(batch);
            }
            default -> throw new AssertionError("unsupported type " + type + " of field " + name);
        }
    }

    private int number(String name) {
        return switch (name) {
            case "acks", "max_records" -> 1;
            // Only ShareFetch may open a session.
            case "share_session_epoch" -> api == KafkaApi.SHARE_FETCH ? 0 : 1;
            // A topic.
            case "resource_type" -> 2;
            case "num_partitions",
                    "replication_factor",
                    "replica_id",
                    "session_epoch",
                    "current_leader_epoch",
                    "generation_id_or_member_epoch" ->
                    -1;
            default -> name.endsWith("timeout_ms") ? 30_000 : 0;
        };
    }

    private void writeUuid(int index) throws IOException {
        long low = index == OUTSIDE || shape == RequestShape.EQUAL ? 0 : index + 1;
        // The hash code combines the two halves by exclusive or.
        out.writeLong(shape == RequestShape.COLLIDING ? low : 0);
        out.writeLong(low);
    }

    private void writeText(String name, Type type, int index) throws IOException {
        boolean isRequired = NAMES.contains(name) || api.name().contains("SHARE");
        if (index == OUTSIDE && type.isNullable() && !isRequired) {
            writeLength(type, -1, Short.BYTES);
            return;
        }
        var text = (index == OUTSIDE ? text(name) : shape.text(index)).getBytes(UTF_8);
        writeLength(type, text.length, Short.BYTES);
        out.write(text);
    }

    private String text(String name) {
        if (shape == RequestShape.LONG_NAMES && NAMES.contains(name)) {
            return "n".repeat(Math.min(3 * count, Short.MAX_VALUE));
        }
        return switch (name) {
            case "group_id" -> "group-" + GROUPS.incrementAndGet();
            // Only in these APIs does a new member choose its id.
            case "member_id" ->
                    api == KafkaApi.CONSUMER_GROUP_HEARTBEAT || api.name().contains("SHARE")
                            ? "member"
                            : "";
            default -> RequestShape.TOPIC;
        };
    }

    private void writeLength(Type type, int length, int fixedBytes) throws IOException {
        if (type.toString().startsWith("COMPACT")) {
            ByteUtils.writeUnsignedVarint(length + 1, out);
        } else if (fixedBytes == Short.BYTES) {
            out.writeShort(length);
        } else {
            out.writeInt(length);
        }
    }

    private void writeTags(int tags) throws IOException {
        ByteUtils.writeUnsignedVarint(tags, out);
        for (int i = 0; i < tags; i++) {
            ByteUtils.writeUnsignedVarint(FIRST_UNKNOWN_TAG + i, out);
            ByteUtils.writeUnsignedVarint(0, out);
        }
    }
}
