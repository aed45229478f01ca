// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import com.google.protobuf.Descriptors;
import com.google.protobuf.TextFormat;
import com.google.protobuf.TypeRegistry;
import com.google.rpc.ErrorInfo;
import com.tngtech.archunit.core.importer.ClassFileImporter;

import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoServiceDescriptorSupplier;

import java.util.Map;
import java.util.TreeMap;

/// Finds all of Weir's gRPC methods by scanning the generated stubs. Tests that must cover every
/// method use this list, so that they cannot overlook a newly added one.
public final class GrpcMethods {

    private static final Map<String, Descriptors.MethodDescriptor> ALL = find();

    private GrpcMethods() {}

    /// Returns the public and internal methods by their full names.
    public static Map<String, Descriptors.MethodDescriptor> all() {
        return ALL;
    }

    /// Returns a printer that also expands the details of errors.
    static TextFormat.Printer printer() {
        return TextFormat.printer()
                .usingTypeRegistry(
                        TypeRegistry.newBuilder().add(ErrorInfo.getDescriptor()).build());
    }

    private static Map<String, Descriptors.MethodDescriptor> find() {
        var methods = new TreeMap<String, Descriptors.MethodDescriptor>();
        var stubs =
                new ClassFileImporter()
                        .withImportOption(location -> location.contains("Grpc.class"))
                        .importPackages("dev.weir.api");
        for (var stub : stubs) {
            try {
                var service =
                        (ServiceDescriptor)
                                stub.reflect().getMethod("getServiceDescriptor").invoke(null);
                var schema =
                        ((ProtoServiceDescriptorSupplier) service.getSchemaDescriptor())
                                .getServiceDescriptor();
                schema.getMethods()
                        .forEach(
                                method ->
                                        methods.put(
                                                service.getName() + "/" + method.getName(),
                                                method));
            } catch (ReflectiveOperationException e) {
                throw new AssertionError(stub.getName(), e);
            }
        }
        return methods;
    }
}
