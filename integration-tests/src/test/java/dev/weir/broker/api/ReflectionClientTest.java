// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.DescriptorValidationException;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Descriptors.MethodDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;

import dev.weir.broker.SharedCluster;
import dev.weir.broker.TestNode;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.reflection.v1.ServerReflectionGrpc;
import io.grpc.reflection.v1.ServerReflectionRequest;
import io.grpc.reflection.v1.ServerReflectionResponse;
import io.grpc.reflection.v1.ServiceResponse;
import io.grpc.stub.ClientCalls;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/// Tests a client without generated code, which discovers the API through gRPC server reflection
/// and builds its requests from JSON.
class ReflectionClientTest {

    private static final List<String> ERROR_DETAILS =
            List.of(
                    "google.rpc.ErrorInfo",
                    "google.rpc.RetryInfo",
                    "google.rpc.BadRequest",
                    "google.rpc.QuotaFailure");

    @SharedCluster private static TestNode node;

    @Test
    void appendsAndReadsUsingOnlyReflectionAndJson() throws Exception {
        var client = new ReflectionClient(node.channel(), "v1");
        var value =
                Base64.getEncoder().encodeToString("h\u00e9llo".getBytes(StandardCharsets.UTF_8));

        assertThat(client.services())
                .contains(
                        "weir.v1.ProduceService",
                        "weir.v1.FetchService",
                        "weir.v1.MetadataService",
                        "weir.v1.AdminService",
                        "grpc.health.v1.Health");
        client.call("weir.v1.AdminService", "CreateTopic", "{name: 'greetings', partitions: 1}");
        var appended =
                client.call(
                        "weir.v1.ProduceService",
                        "Append",
                        "{topic: {name: 'greetings'}, records: {records: [{value: '%s'}]}}"
                                .formatted(value));
        var read =
                client.call(
                        "weir.v1.FetchService",
                        "Read",
                        "{topic: {name: 'greetings'}, start: {earliest: true}}");

        assertThat(appended).contains("\"durability\":\"DURABILITY_FSYNC\"");
        assertThat(read).contains("\"value\":\"" + value + "\"");
    }

    /// Covers https://github.com/fullstorydev/grpcurl/issues/547.
    @ParameterizedTest
    @ValueSource(strings = {"v1", "v1alpha"})
    void describesErrorDetailsAndEveryListedService(String version) {
        var client = new ReflectionClient(node.channel(), version);

        for (var symbol :
                Stream.concat(ERROR_DETAILS.stream(), client.services().stream()).toList()) {
            var response =
                    client.query(
                            ServerReflectionRequest.newBuilder().setFileContainingSymbol(symbol));
            assertThat(response.hasFileDescriptorResponse()).as(symbol).isTrue();
        }
    }

    /// Covers https://github.com/connectrpc/grpcreflect-go/issues/51.
    @ParameterizedTest
    @ValueSource(strings = {"v1", "v1alpha"})
    void listsNoExtensionsForErrorDetailsInsteadOfFailing(String version) {
        var client = new ReflectionClient(node.channel(), version);
        var request = ServerReflectionRequest.newBuilder();

        for (var type : ERROR_DETAILS) {
            var response = client.query(request.setAllExtensionNumbersOfType(type));
            assertThat(response.getAllExtensionNumbersResponse().getBaseTypeName()).isEqualTo(type);
        }
        var unknown = client.query(request.setAllExtensionNumbersOfType("google.rpc.Missing"));
        assertThat(unknown.hasErrorResponse()).isTrue();
    }

    private static final class ReflectionClient {

        private final Channel channel;
        private final String version;
        private final Map<String, FileDescriptorProto> protos = new HashMap<>();

        ReflectionClient(Channel channel, String version) {
            this.version = version;
            this.channel = channel;
        }

        List<String> services() {
            return query(ServerReflectionRequest.newBuilder().setListServices(""))
                    .getListServicesResponse()
                    .getServiceList()
                    .stream()
                    .map(ServiceResponse::getName)
                    .toList();
        }

        String call(String service, String method, String json) throws Exception {
            var descriptor = method(service, method);
            var request = DynamicMessage.newBuilder(descriptor.getInputType());
            JsonFormat.parser().merge(json, request);
            var grpcMethod =
                    io.grpc.MethodDescriptor.<DynamicMessage, DynamicMessage>newBuilder()
                            .setType(MethodType.UNARY)
                            .setFullMethodName(
                                    io.grpc.MethodDescriptor.generateFullMethodName(
                                            service, method))
                            .setRequestMarshaller(
                                    ProtoUtils.marshaller(
                                            DynamicMessage.getDefaultInstance(
                                                    descriptor.getInputType())))
                            .setResponseMarshaller(
                                    ProtoUtils.marshaller(
                                            DynamicMessage.getDefaultInstance(
                                                    descriptor.getOutputType())))
                            .build();
            var response =
                    ClientCalls.blockingUnaryCall(
                            channel, grpcMethod, CallOptions.DEFAULT, request.build());
            return JsonFormat.printer().omittingInsignificantWhitespace().print(response);
        }

        private MethodDescriptor method(String service, String method) throws Exception {
            var files =
                    query(ServerReflectionRequest.newBuilder().setFileContainingSymbol(service))
                            .getFileDescriptorResponse();
            for (var bytes : files.getFileDescriptorProtoList()) {
                register(bytes);
            }
            for (var proto : protos.values()) {
                for (var candidate : proto.getServiceList()) {
                    if (service.equals(proto.getPackage() + "." + candidate.getName())) {
                        return build(proto.getName())
                                .findServiceByName(candidate.getName())
                                .findMethodByName(method);
                    }
                }
            }
            throw new AssertionError("no service " + service);
        }

        private FileDescriptor build(String name)
                throws DescriptorValidationException, InvalidProtocolBufferException {
            var proto = protos.get(name);
            if (proto == null) {
                var response = query(ServerReflectionRequest.newBuilder().setFileByFilename(name));
                for (var bytes :
                        response.getFileDescriptorResponse().getFileDescriptorProtoList()) {
                    register(bytes);
                }
                proto = protos.get(name);
            }
            var dependencies = new FileDescriptor[proto.getDependencyCount()];
            for (int at = 0; at < dependencies.length; at++) {
                dependencies[at] = build(proto.getDependency(at));
            }
            return FileDescriptor.buildFrom(proto, dependencies);
        }

        private void register(ByteString bytes) throws InvalidProtocolBufferException {
            var proto = FileDescriptorProto.parseFrom(bytes);
            protos.put(proto.getName(), proto);
        }

        private ServerReflectionResponse query(ServerReflectionRequest.Builder request) {
            // Both versions have the same messages.
            var name = "grpc.reflection." + version + ".ServerReflection/ServerReflectionInfo";
            var method =
                    ServerReflectionGrpc.getServerReflectionInfoMethod().toBuilder()
                            .setFullMethodName(name)
                            .build();
            var call = channel.newCall(method, CallOptions.DEFAULT);
            var stream =
                    RecordedStream.<ServerReflectionRequest, ServerReflectionResponse>open(
                            responses -> ClientCalls.asyncBidiStreamingCall(call, responses));
            stream.send(request.build());
            var response = stream.next();
            stream.complete();
            return response;
        }
    }
}
