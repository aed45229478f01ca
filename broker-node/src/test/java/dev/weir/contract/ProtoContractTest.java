// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.stream.Stream;

/// Checks that every `.proto` file stays backward compatible, and that the names in the public API
/// follow the style guide.
///
/// `contracts/protobuf.txt` lists every field, enum value and RPC. Removing or changing a line
/// breaks existing applications, stored data or a rolling upgrade.
class ProtoContractTest {

    private static List<FileDescriptor> files;

    @BeforeAll
    static void loadFiles() throws IOException, ReflectiveOperationException {
        files = ProtoFiles.load();
    }

    @Test
    void contractIsBackwardCompatibleAndListsAllAdditions() throws IOException {
        Contract.named("protobuf.txt")
                .check(files.stream().flatMap(ProtoContractTest::lines).toList());
    }

    @Test
    void protoNamesFollowStyleGuide() {
        var violations = new ArrayList<String>();
        for (var file : files.stream().filter(ProtoContractTest::followsStyleGuide).toList()) {
            for (var service : file.getServices()) {
                violations.addAll(serviceViolations(service));
            }
            for (var type : file.getEnumTypes()) {
                violations.addAll(enumViolations(type));
            }
            for (var message : file.getMessageTypes()) {
                for (var field : message.getFields()) {
                    if (!field.getName().matches("[a-z][a-z0-9]*(_[a-z0-9]+)*")) {
                        violations.add(field.getFullName() + ": not snake_case");
                    }
                }
            }
        }

        assertThat(violations).isEmpty();
    }

    /// The other internal services share messages between their RPCs.
    private static boolean followsStyleGuide(FileDescriptor file) {
        return file.getPackage().equals("weir.v1")
                || file.getName().equals("weir/internal/v1/replication.proto");
    }

    private static List<String> serviceViolations(ServiceDescriptor service) {
        var violations = new ArrayList<String>();
        if (!service.getName().endsWith("Service")) {
            violations.add(service.getFullName() + ": a service name must end in Service");
        }
        for (var method : service.getMethods()) {
            if (!method.getInputType().getName().equals(method.getName() + "Request")
                    || !method.getOutputType().getName().equals(method.getName() + "Response")) {
                violations.add(
                        method.getFullName() + ": must have its own Request and Response messages");
            }
        }
        return violations;
    }

    private static List<String> enumViolations(EnumDescriptor type) {
        var prefix =
                type.getName().replaceAll("([a-z])([A-Z])", "$1_$2").toUpperCase(Locale.ROOT) + "_";
        return type.getValues().stream()
                .filter(value -> !value.getName().startsWith(prefix))
                .map(
                        value ->
                                type.getFullName()
                                        + "."
                                        + value.getName()
                                        + ": must start with "
                                        + prefix)
                .toList();
    }

    private static Stream<String> lines(FileDescriptor file) {
        var messages = file.getMessageTypes().stream().flatMap(ProtoContractTest::lines);
        var enums = file.getEnumTypes().stream().flatMap(ProtoContractTest::lines);
        var methods =
                file.getServices().stream()
                        .flatMap(service -> service.getMethods().stream())
                        .map(ProtoContractTest::line);
        return Stream.of(messages, enums, methods).flatMap(one -> one);
    }

    /// The nested types include the entries of maps, which hold the types of keys and values.
    private static Stream<String> lines(Descriptor message) {
        var fields = message.getFields().stream().map(ProtoContractTest::line);
        var messages = message.getNestedTypes().stream().flatMap(ProtoContractTest::lines);
        var enums = message.getEnumTypes().stream().flatMap(ProtoContractTest::lines);
        return Stream.of(fields, messages, enums).flatMap(one -> one);
    }

    private static Stream<String> lines(EnumDescriptor type) {
        return type.getValues().stream()
                .map(value -> value.getFullName() + " = " + value.getNumber());
    }

    private static String line(FieldDescriptor field) {
        var type =
                switch (field.getJavaType()) {
                    case MESSAGE -> field.getMessageType().getFullName();
                    case ENUM -> field.getEnumType().getFullName();
                    default -> field.getType().name().toLowerCase(Locale.ROOT);
                };
        var oneof = field.getRealContainingOneof();
        return "%s = %d %s%s%s"
                .formatted(
                        field.getFullName(),
                        field.getNumber(),
                        field.isRepeated() ? "repeated " : isOptional(field) ? "optional " : "",
                        type,
                        oneof == null ? "" : " in oneof " + oneof.getName());
    }

    private static boolean isOptional(FieldDescriptor field) {
        return field.hasPresence()
                && field.getRealContainingOneof() == null
                && field.getJavaType() != FieldDescriptor.JavaType.MESSAGE;
    }

    private static String line(MethodDescriptor method) {
        return "rpc %s(%s%s) returns (%s%s)"
                .formatted(
                        method.getFullName(),
                        method.isClientStreaming() ? "stream " : "",
                        method.getInputType().getFullName(),
                        method.isServerStreaming() ? "stream " : "",
                        method.getOutputType().getFullName());
    }
}
