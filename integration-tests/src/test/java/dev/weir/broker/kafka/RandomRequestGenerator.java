// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.kafka.protocol.KafkaApi;
import dev.weir.record.Compression;
import dev.weir.record.RecordBatchFormat;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.utils.internals.ByteUtils;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;

/// Generates Kafka requests for fuzz tests. The requests follow Kafka's schemas but have unusual
/// values, and about one in five is then corrupted. The same random seed produces the same
/// requests.
final class RandomRequestGenerator {

    /// A topic that the test creates, so that some requests refer to existing partitions.
    static final String TOPIC = "fuzz";

    private static final List<String> TEXTS =
            List.of(TOPIC, TOPIC, TOPIC, "", "__consumer_offsets", "no such", "\u0000/..", "x");
    private static final int HEADER_BYTES = 12;
    private static final int[] NUMBERS = {
        0, 0, 0, 1, 1, 2, -1, -2, 3, 7, 100, Integer.MAX_VALUE, Integer.MIN_VALUE
    };

    private final SplittableRandom random;
    private final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
    private final DataOutputStream out = new DataOutputStream(bytes);

    RandomRequestGenerator(SplittableRandom random) {
        this.random = random;
    }

    /// Returns a request frame, including its length prefix, in a random supported version.
    byte[] next(KafkaApi api, int correlationId) {
        int version = random.nextInt(api.minVersion(), api.maxVersion() + 1);
        bytes.reset();
        try {
            out.writeInt(0);
            var header = RequestHeaderData.SCHEMAS[api.requestHeaderVersion(version)];
            for (var field : header.fields()) {
                switch (field.def.name) {
                    case "request_api_key" -> out.writeShort(api.key());
                    case "request_api_version" -> out.writeShort(version);
                    case "correlation_id" -> out.writeInt(correlationId);
                    default -> write(field.def.name, field.def.type);
                }
            }
            write("", ApiMessageType.fromApiKey(api.key()).requestSchemas()[version]);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        var frame = bytes.toByteArray();
        ByteBuffer.wrap(frame).putInt(0, frame.length - 4);
        return random.nextInt(5) == 0 ? corrupted(frame) : frame;
    }

    private byte[] corrupted(byte[] frame) {
        var changed = frame;
        // Keep the API key, version and correlation id, which are needed to match the response.
        for (int i = random.nextInt(1, 4); i > 0 && changed.length > HEADER_BYTES; i--) {
            int at = random.nextInt(HEADER_BYTES, changed.length);
            switch (random.nextInt(4)) {
                case 0 -> changed[at] = (byte) random.nextInt();
                case 1 -> changed = Arrays.copyOf(changed, at);
                case 2 -> changed = Arrays.copyOf(changed, changed.length + random.nextInt(20));
                default -> {
                    if (changed.length >= at + 4) {
                        ByteBuffer.wrap(changed)
                                .putInt(at, NUMBERS[random.nextInt(NUMBERS.length)]);
                    }
                }
            }
        }
        if (random.nextInt(50) > 0) {
            ByteBuffer.wrap(changed).putInt(0, changed.length - 4);
        }
        return changed;
    }

    private void write(String name, Type type) throws IOException {
        switch (type) {
            case Schema schema -> {
                for (var field : schema.fields()) {
                    write(field.def.name, field.def.type);
                }
            }
            case TaggedFields _ -> writeTags();
            default -> {
                var element = type.arrayElementType();
                if (element.isPresent()) {
                    writeList(name, type.toString().startsWith("COMPACT"), element.get());
                } else {
                    writeValue(name, type.toString());
                }
            }
        }
    }

    private void writeTags() throws IOException {
        int count = random.nextInt(30) == 0 ? random.nextInt(1, 4) : 0;
        ByteUtils.writeUnsignedVarint(count, out);
        for (int tag = 0; tag < count; tag++) {
            ByteUtils.writeUnsignedVarint(tag, out);
            var value = new byte[random.nextInt(20)];
            ByteUtils.writeUnsignedVarint(value.length, out);
            out.write(value);
        }
    }

    private void writeList(String name, boolean isCompact, Type element) throws IOException {
        int count = random.nextInt(20) == 0 ? random.nextInt(200) : random.nextInt(3);
        if (isCompact) {
            ByteUtils.writeUnsignedVarint(count + 1, out);
        } else {
            out.writeInt(count);
        }
        for (int i = 0; i < count; i++) {
            write(name, element);
        }
    }

    private void writeValue(String name, String type) throws IOException {
        switch (type) {
            case "BOOLEAN", "INT8" -> out.writeByte(random.nextInt(2));
            case "INT16", "UINT16" -> out.writeShort(number(name));
            case "INT32", "UINT32" -> out.writeInt(number(name));
            case "INT64" ->
                    out.writeLong(random.nextInt(9) == 0 ? random.nextLong() : number(name));
            case "FLOAT64" -> out.writeDouble(number(name));
            case "UUID" -> {
                out.writeLong(random.nextInt(2));
                out.writeLong(random.nextInt(2));
            }
            case "STRING", "NULLABLE_STRING" -> {
                var text = TEXTS.get(random.nextInt(TEXTS.size())).getBytes(StandardCharsets.UTF_8);
                out.writeShort(text.length);
                out.write(text);
            }
            case "COMPACT_STRING", "COMPACT_NULLABLE_STRING" ->
                    writeCompact(
                            TEXTS.get(random.nextInt(TEXTS.size()))
                                    .getBytes(StandardCharsets.UTF_8));
            case "BYTES", "NULLABLE_BYTES", "RECORDS", "NULLABLE_RECORDS" -> {
                var value = records();
                out.writeInt(value.length);
                out.write(value);
            }
            case "COMPACT_BYTES",
                    "COMPACT_NULLABLE_BYTES",
                    "COMPACT_RECORDS",
                    "COMPACT_NULLABLE_RECORDS" ->
                    writeCompact(records());
            default -> throw new AssertionError("unsupported type " + type + " of field " + name);
        }
    }

    private void writeCompact(byte[] value) throws IOException {
        ByteUtils.writeUnsignedVarint(value.length + 1, out);
        out.write(value);
    }

    /// Returns a value for a numeric field. Timeouts are at most 1 ms, so that no request waits
    /// long.
    private int number(String name) {
        if (name.endsWith("_ms")) {
            return random.nextInt(2);
        }
        return random.nextInt(20) == 0 ? random.nextInt() : NUMBERS[random.nextInt(NUMBERS.length)];
    }

    private byte[] records() {
        var codecs = Compression.values();
        var batch =
                RecordRequestFactory.batch(
                        codecs[random.nextInt(codecs.length)], "a", "b".repeat(50));
        var value = Arrays.copyOf(batch.array(), batch.limit());
        switch (random.nextInt(6)) {
            case 0 -> value[random.nextInt(value.length)] = (byte) random.nextInt();
            case 1 -> {
                // Corrupt a byte after the length field, which is needed to recompute the CRC.
                int at = random.nextInt(RecordBatchFormat.MAGIC_POSITION, value.length);
                value[at] = (byte) random.nextInt();
                RecordRequestFactory.withValidCrc(ByteBuffer.wrap(value));
            }
            case 2 -> value = Arrays.copyOf(value, random.nextInt(value.length * 2));
            default -> {
                // Leave the batch valid.
            }
        }
        return value;
    }
}
