// SPDX-License-Identifier: Apache-2.0
package dev.weir.schema.protobuf;

import static dev.weir.schema.protobuf.TestSchemas.descriptorOf;
import static dev.weir.schema.protobuf.TestSchemas.schema;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.Objects.requireNonNull;

import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorSet;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.ExtensionRegistry;
import com.google.protobuf.TextFormat;

import dev.weir.schema.SchemaSource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Base64;
import java.util.List;

/// Compares descriptors with those of protoc, which the build copies to `target/tools`.
class ProtocComparisonTest {
    @Test
    void agreesOnProto3(@TempDir Path directory) throws Exception {
        compare(directory, "protobuf/order.proto");
    }

    @Test
    void agreesOnGroupsDefaultsExtensionsAndCustomOptions(@TempDir Path directory)
            throws Exception {
        compare(directory, "protobuf/legacy.proto");
    }

    @Test
    @Tag("long")
    void agreesWithGeneratedCodeOfBuiltInFiles() throws Exception {
        for (String name :
                List.of(
                        "protobuf/descriptor",
                        "protobuf/api",
                        "protobuf/struct",
                        "protobuf/type",
                        "type/datetime",
                        "type/color")) {
            String path = "google/" + name + ".proto";
            var generated = requireNonNull(BuiltInFiles.find(path)).toProto();
            var parsed = schema(TestSchemas.resource(path));
            var ours = descriptorOf(parsed);
            assertThat(describe(ours.toProto(), ours))
                    .isEqualTo(describe(generated.toBuilder().setName("default").build(), ours));
            assertThat(schema(base64(generated)).normalizedText())
                    .isEqualTo(parsed.normalizedText());
        }
    }

    @Test
    void acceptsDescriptorProtoAsReference() throws Exception {
        String text = TestSchemas.resource("protobuf/legacy.proto");
        var reference =
                new SchemaSource.Dependency(
                        "google/protobuf/descriptor.proto",
                        base64(DescriptorProtos.getDescriptor().toProto()));
        assertThat(schema(text, reference).serializedText())
                .isEqualTo(schema(text).serializedText());
    }

    private static void compare(Path directory, String resource) throws Exception {
        String text = TestSchemas.resource(resource);
        var parsed = schema(text);
        var ours = descriptorOf(parsed);
        var imports = FileDescriptorSet.newBuilder();
        ours.getDependencies().forEach(file -> imports.addFile(file.toProto()));
        Files.write(directory.resolve("imports"), imports.build().toByteArray());

        var expected = protoc(directory, text);
        assertThat(describe(ours.toProto(), ours)).isEqualTo(describe(expected, ours));
        assertThat(describe(protoc(directory, parsed.canonicalText()), ours))
                .isEqualTo(describe(expected, ours));
        assertThat(schema(parsed.canonicalText()).canonicalText())
                .isEqualTo(parsed.canonicalText());
        var normalized = protoc(directory, parsed.normalizedText());
        assertThat(positions(normalized)).isEqualTo(positions(expected));
        // Like Go's generated code, protoc's output has every json_name. Python's has only custom
        // ones.
        for (String form :
                List.of(
                        base64(expected),
                        base64(normalized),
                        parsed.serializedText(),
                        parsed.normalizedText(),
                        schema(base64(expected)).canonicalText())) {
            assertThat(schema(form).normalizedText()).isEqualTo(parsed.normalizedText());
        }
    }

    private static List<String> positions(FileDescriptorProto file) {
        return file.getMessageType(0).getNestedTypeList().stream()
                .map(type -> type.getOptions().getMapEntry() ? "entry" : type.getName())
                .toList();
    }

    /// Prints a descriptor with its custom options decoded, and without derived JSON names.
    private static String describe(FileDescriptorProto file, FileDescriptor declarations)
            throws IOException {
        var registry = ExtensionRegistry.newInstance();
        for (var extension : declarations.getExtensions()) {
            if (extension.getType() == FieldDescriptor.Type.MESSAGE) {
                registry.add(
                        extension, DynamicMessage.getDefaultInstance(extension.getMessageType()));
            } else {
                registry.add(extension);
            }
        }
        return TextFormat.printer()
                .printToString(FileDescriptorProto.parseFrom(file.toByteString(), registry))
                .replaceAll(" *json_name: \"[a-z].*\n", "");
    }

    private static FileDescriptorProto protoc(Path directory, String text) throws Exception {
        Path program = Path.of("target/tools/protoc").toAbsolutePath();
        assertThat(program.toFile().setExecutable(true)).as("%s exists", program).isTrue();
        Files.writeString(directory.resolve("default"), text);
        var process =
                new ProcessBuilder(
                                program.toString(),
                                "-I.",
                                "--descriptor_set_in=imports",
                                "-oout",
                                "default")
                        .directory(directory.toFile())
                        .redirectErrorStream(true)
                        .start();
        String output = new String(process.getInputStream().readAllBytes(), UTF_8);
        assertThat(process.waitFor()).as("%s%s", output, text).isZero();
        return FileDescriptorSet.parseFrom(Files.readAllBytes(directory.resolve("out"))).getFile(0);
    }

    private static String base64(FileDescriptorProto file) {
        return Base64.getEncoder().encodeToString(file.toByteArray());
    }
}
