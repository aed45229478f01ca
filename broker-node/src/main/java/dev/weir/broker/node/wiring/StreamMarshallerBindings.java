// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.wiring;

import dev.weir.api.v1.FetchServiceGrpc;
import dev.weir.api.v1.ProduceRequest;
import dev.weir.api.v1.ProduceServiceGrpc;
import dev.weir.broker.grpc.fetch.FetchGrpcHandler;
import dev.weir.broker.grpc.fetch.FetchResponseMarshaller;
import dev.weir.broker.grpc.produce.ProduceGrpcHandler;
import dev.weir.client.net.SingleCopyMarshaller;

import io.grpc.ServerMethodDefinition;
import io.grpc.ServerServiceDefinition;
import io.grpc.ServiceDescriptor;
import io.grpc.stub.ServerCalls;

import java.util.ArrayList;

/// Binds the produce and fetch gRPC services with custom marshallers on their streaming methods, to
/// avoid copying record batches. All other methods keep the generated marshallers.
public final class StreamMarshallerBindings {

    private StreamMarshallerBindings() {}

    static ServerServiceDefinition bind(ProduceGrpcHandler service) {
        var method = ProduceServiceGrpc.getProduceMethod();
        var requests =
                new SingleCopyMarshaller<>(method.getRequestMarshaller(), ProduceRequest.parser());
        return replace(
                service.bindService(),
                ServerMethodDefinition.create(
                        method.toBuilder(requests, method.getResponseMarshaller()).build(),
                        ServerCalls.asyncBidiStreamingCall(service::produce)));
    }

    public static ServerServiceDefinition bind(FetchGrpcHandler service) {
        var method = FetchServiceGrpc.getFetchMethod();
        var responses = new FetchResponseMarshaller(method.getResponseMarshaller());
        return replace(
                service.bindService(),
                ServerMethodDefinition.create(
                        method.toBuilder(method.getRequestMarshaller(), responses).build(),
                        ServerCalls.asyncBidiStreamingCall(service::open)));
    }

    private static ServerServiceDefinition replace(
            ServerServiceDefinition generated, ServerMethodDefinition<?, ?> replacement) {
        var name = replacement.getMethodDescriptor().getFullMethodName();
        var methods = new ArrayList<ServerMethodDefinition<?, ?>>();
        for (var method : generated.getMethods()) {
            boolean isReplaced = method.getMethodDescriptor().getFullMethodName().equals(name);
            methods.add(isReplaced ? replacement : method);
        }
        var descriptor =
                ServiceDescriptor.newBuilder(generated.getServiceDescriptor().getName())
                        .setSchemaDescriptor(
                                generated.getServiceDescriptor().getSchemaDescriptor());
        methods.forEach(method -> descriptor.addMethod(method.getMethodDescriptor()));
        var definition = ServerServiceDefinition.builder(descriptor.build());
        methods.forEach(definition::addMethod);
        return definition.build();
    }
}
