// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.rpc.ErrorDetailsProto;

import io.grpc.BindableService;
import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ServerCall;
import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.protobuf.ProtoFileDescriptorSupplier;
import io.grpc.protobuf.services.ProtoReflectionServiceV1;
import io.grpc.reflection.v1.ExtensionNumberResponse;
import io.grpc.reflection.v1.ServerReflectionProto;
import io.grpc.reflection.v1.ServerReflectionResponse;

import java.util.List;

/// Provides gRPC server reflection, from which tools such as `grpcurl` learn the API's types.
///
/// The gRPC library describes only the `.proto` files of the services and their imports. Error
/// details such as `google.rpc.ErrorInfo` are sent in `Any` fields, so no service imports them, and
/// tools would print them as Base64. This class adds them. An unused import in the API's own files
/// would do that too, but would give every user of `protoc` a warning.
@SuppressWarnings("deprecation") // Many tools still use v1alpha.
final class GrpcReflection {

    private GrpcReflection() {}

    /// Returns new instances of the versions v1 and v1alpha of the reflection service.
    static List<BindableService> services() {
        return List.of(
                () -> withErrorDetails(ProtoReflectionServiceV1.newInstance()),
                () ->
                        withErrorDetails(
                                io.grpc.protobuf.services.ProtoReflectionService.newInstance()));
    }

    private static ServerServiceDefinition withErrorDetails(BindableService reflection) {
        var original = reflection.bindService();
        ProtoFileDescriptorSupplier schema = GrpcReflection::schema;
        var descriptor =
                ServiceDescriptor.newBuilder(original.getServiceDescriptor().getName())
                        .setSchemaDescriptor(schema);
        original.getServiceDescriptor().getMethods().forEach(descriptor::addMethod);
        var service = ServerServiceDefinition.builder(descriptor.build());
        original.getMethods().forEach(method -> service.addMethod(withExtensionLists(method)));
        return service.build();
    }

    /// Returns a file that only imports the files to describe. The library calls this at the first
    /// reflection request.
    private static FileDescriptor schema() {
        FileDescriptor[] imports = {
            ServerReflectionProto.getDescriptor(),
            io.grpc.reflection.v1alpha.ServerReflectionProto.getDescriptor(),
            ErrorDetailsProto.getDescriptor()
        };
        var file = FileDescriptorProto.newBuilder().setName("weir/reflection_imports.proto");
        for (var imported : imports) {
            file.addDependency(imported.getName());
        }
        try {
            return FileDescriptor.buildFrom(file.build(), imports);
        } catch (DescriptorValidationException e) {
            throw new IllegalStateException("cannot build " + file.getName(), e);
        }
    }

    private static <Q, A> ServerMethodDefinition<Q, A> withExtensionLists(
            ServerMethodDefinition<Q, A> method) {
        var handler = method.getServerCallHandler();
        return method.withServerCallHandler(
                (call, headers) -> handler.startCall(new ExtensionListCall<>(call), headers));
    }

    /// Responds with an empty list when a tool requests the extensions of an error detail. The
    /// library reports a type without extensions as not found, and some tools then do not decode
    /// it.
    private static final class ExtensionListCall<Q, A> extends SimpleForwardingServerCall<Q, A> {

        ExtensionListCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        @SuppressWarnings("unchecked") // The library uses the messages of v1 for both versions.
        public void sendMessage(A message) {
            var response = (ServerReflectionResponse) message;
            var type = response.getOriginalRequest().getAllExtensionNumbersOfType();
            var details = ErrorDetailsProto.getDescriptor().getMessageTypes();
            if (details.stream().anyMatch(detail -> detail.getFullName().equals(type))) {
                var empty = ExtensionNumberResponse.newBuilder().setBaseTypeName(type);
                response = response.toBuilder().setAllExtensionNumbersResponse(empty).build();
            }
            super.sendMessage((A) response);
        }
    }
}
