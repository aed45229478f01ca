// SPDX-License-Identifier: Apache-2.0
package dev.weir.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.Descriptors.EnumDescriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.Descriptors.ServiceDescriptor;

import dev.weir.api.internal.v1.ReplicationProto;
import dev.weir.api.v1.Admin;
import dev.weir.api.v1.ClusterStatus;
import dev.weir.api.v1.Common;
import dev.weir.api.v1.Explain;
import dev.weir.api.v1.Fetch;
import dev.weir.api.v1.Group;
import dev.weir.api.v1.Metadata;
import dev.weir.api.v1.Produce;
import dev.weir.api.v1.ReassignmentOuterClass;
import dev.weir.api.v1.Security;
import dev.weir.api.v1.TransactionProto;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.TreeSet;
import java.util.stream.Stream;

/// Checks that the `weir.v1` API stays backward compatible and that all proto names follow the
/// style guide.
///
/// `contract.txt` lists every field, enum value and RPC, one per line. Removing or changing a line
/// breaks existing applications. `./mvnw test -pl api-proto -Dcontract.update=true` adds new lines
/// to the file.
///
/// `weir.internal.v1` is used only between nodes, which exchange the protocol version when they
/// connect. It is checked for style but is not listed in the contract.
class ProtoContractTest {

    private static final Path CONTRACT_FILE = Path.of("src/test/resources/contract.txt");

    private static final List<FileDescriptor> FILES =
            List.of(
                    Common.getDescriptor(),
                    Produce.getDescriptor(),
                    Fetch.getDescriptor(),
                    Metadata.getDescriptor(),
                    Admin.getDescriptor(),
                    Group.getDescriptor(),
                    Explain.getDescriptor(),
                    ClusterStatus.getDescriptor(),
                    ReassignmentOuterClass.getDescriptor(),
                    Security.getDescriptor(),
                    TransactionProto.getDescriptor());

    private static final List<FileDescriptor> INTERNAL_FILES =
            List.of(ReplicationProto.getDescriptor());

    @Test
    void contractIsBackwardCompatibleAndListsAllAdditions() throws IOException {
        // Given
        var listed = new TreeSet<>(Files.readAllLines(CONTRACT_FILE, StandardCharsets.UTF_8));

        // When
        var actual = new TreeSet<>(FILES.stream().flatMap(ProtoContractTest::lines).toList());

        // Then
        assertThat(actual).as("contract lines that were removed or changed").containsAll(listed);
        if (Boolean.getBoolean("contract.update")) {
            Files.write(CONTRACT_FILE, actual, StandardCharsets.UTF_8);
        } else {
            assertThat(listed)
                    .as("additions to list with -Dcontract.update=true")
                    .isEqualTo(actual);
        }
    }

    @Test
    void protoNamesFollowStyleGuide() {
        var violations = new ArrayList<String>();
        for (var file : Stream.concat(FILES.stream(), INTERNAL_FILES.stream()).toList()) {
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
        var fields =
                file.getMessageTypes().stream()
                        .flatMap(message -> message.getFields().stream())
                        .map(ProtoContractTest::line);
        var values =
                file.getEnumTypes().stream()
                        .flatMap(type -> type.getValues().stream())
                        .map(value -> value.getFullName() + " = " + value.getNumber());
        var methods =
                file.getServices().stream()
                        .flatMap(service -> service.getMethods().stream())
                        .map(ProtoContractTest::line);
        return Stream.of(fields, values, methods).flatMap(one -> one);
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
