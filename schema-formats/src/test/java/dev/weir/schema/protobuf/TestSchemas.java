// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;

import dev.weir.schema.InvalidSchemaException;
import dev.weir.schema.ParsedSchema;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;

import java.io.IOException;
import java.math.BigInteger;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Random;

/// Creates schemas, payloads and random messages for tests.
final class TestSchemas {
    private TestSchemas() {}

    static WorkBudget budget() {
        return new WorkBudget(WorkBudget.SCHEMA_STEPS);
    }

    static ParsedSchema schema(String text, SchemaSource.Dependency... references)
            throws InvalidSchemaException {
        return ProtobufSchema.parse(
                new SchemaSource(SchemaType.PROTOBUF, text, List.of(references)), budget());
    }

    static ParsedSchema proto3(String body, SchemaSource.Dependency... references)
            throws InvalidSchemaException {
        return schema("syntax = \"proto3\";\n" + body, references);
    }

    static String resource(String path) throws IOException {
        try (var in = requireNonNull(TestSchemas.class.getResourceAsStream("/" + path))) {
            return new String(in.readAllBytes(), UTF_8);
        }
    }

    /// Loads a schema as a client does that asks for `format=serialized`.
    static FileDescriptor descriptorOf(ParsedSchema schema) throws Exception {
        var file =
                FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serializedText()));
        return FileDescriptor.buildFrom(
                file,
                file.getDependencyList().stream()
                        .map(name -> requireNonNull(BuiltInFiles.find(name)))
                        .toArray(FileDescriptor[]::new));
    }

    static ByteBuffer payload(int... bytes) {
        var buffer = ByteBuffer.allocateDirect(bytes.length + 3).position(3);
        Arrays.stream(bytes).forEach(value -> buffer.put((byte) value));
        return buffer.position(3).asReadOnlyBuffer();
    }

    /// Returns the payload for a message of the file's first type.
    static ByteBuffer payload(byte[] message) {
        return ByteBuffer.allocate(message.length + 1).put((byte) 0).put(message).flip();
    }

    static DynamicMessage randomMessage(Descriptor type, Random random, int depth) {
        var message = DynamicMessage.newBuilder(type);
        if (type.getFullName().equals("google.protobuf.Value")) {
            message.setField(type.findFieldByName("bool_value"), true);
        }
        for (var field : type.getFields()) {
            if (!field.isRequired()
                    && !type.getOptions().getMapEntry()
                    && (depth > 4 || random.nextInt(3) == 0)) {
                continue;
            }
            if (field.isRepeated()) {
                for (int i = field.isMapField() ? 1 : random.nextInt(3); i > 0; i--) {
                    message.addRepeatedField(field, randomValue(field, random, depth));
                }
            } else {
                message.setField(field, randomValue(field, random, depth));
            }
        }
        return message.build();
    }

    private static Object randomValue(FieldDescriptor field, Random random, int depth) {
        boolean wellKnown = field.getFile().getPackage().equals("google.protobuf");
        long bits =
                wellKnown ? random.nextInt(1_000_000_000) : random.nextLong() >> random.nextInt(64);
        return switch (field.getJavaType()) {
            case INT -> Integer.valueOf((int) bits);
            case LONG -> Long.valueOf(bits);
            case FLOAT -> Float.valueOf(bits / (float) random.nextInt(7));
            case DOUBLE -> Double.valueOf(bits / 7.0);
            case BOOLEAN -> random.nextBoolean();
            case STRING -> List.of("", "plain ASCII text", "é€😀", "\"\\\n").get(random.nextInt(4));
            case BYTE_STRING -> ByteString.copyFrom(BigInteger.valueOf(bits).toByteArray());
            case ENUM -> {
                var values = field.getEnumType().getValues();
                yield field.getEnumType()
                        .findValueByNumber(values.get(random.nextInt(values.size())).getNumber());
            }
            case MESSAGE -> randomMessage(field.getMessageType(), random, depth + 1);
        };
    }
}
