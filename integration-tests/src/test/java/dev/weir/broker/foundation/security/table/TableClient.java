// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.table;

import com.google.protobuf.Descriptors;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;

import dev.weir.broker.kafka.RawKafkaClient;
import dev.weir.broker.kafka.protocol.KafkaApi;

import io.grpc.Attributes;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.protobuf.ProtoUtils;
import io.grpc.protobuf.StatusProto;

import org.apache.kafka.common.message.ApiMessageType;
import org.apache.kafka.common.message.ApiVersionsRequestData;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.MessageUtil;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Sends the requests of [AuthorizationTableTest] to one node, from one local address.
final class TableClient implements AutoCloseable {

    /// Everything that a node returned for a request.
    ///
    /// @param text the readable form
    /// @param bytes the serialized form, with one character per byte
    record Response(String text, String bytes) {}

    private final ManagedChannel channel;
    private final RawKafkaClient kafka;

    TableClient(int port, InetAddress from) {
        channel =
                NettyChannelBuilder.forAddress("127.0.0.1", port)
                        .usePlaintext()
                        .localSocketPicker(
                                new NettyChannelBuilder.LocalSocketPicker() {
                                    @Override
                                    public SocketAddress createSocketAddress(
                                            SocketAddress remote, Attributes attributes) {
                                        return new InetSocketAddress(from, 0);
                                    }
                                })
                        .build();
        kafka = new RawKafkaClient(port, from);
        // A node closes a connection that stays silent at first.
        var _ =
                kafka.call(
                        KafkaApi.API_VERSIONS,
                        0,
                        new ApiVersionsRequestData(),
                        new ApiVersionsResponseData());
    }

    Response send(Row row, Row.Subject subject) {
        var messages = row.request().apply(subject);
        if (row.isGrpc()) {
            return sendGrpc(row, messages, new Metadata());
        }
        // Earlier Kafka requests only prepare the connection, for example by opening a session.
        return messages.stream().map(each -> sendKafka(row, (ApiMessage) each)).toList().getLast();
    }

    private Response sendKafka(Row row, ApiMessage request) {
        var api = KafkaApi.find(request.apiKey()).orElseThrow();
        var response =
                kafka.call(
                        api,
                        row.version(),
                        request,
                        ApiMessageType.fromApiKey(api.key()).newResponse());
        var bytes = MessageUtil.toByteBufferAccessor(response, (short) row.version()).buffer();
        return new Response(
                response.toString(), StandardCharsets.ISO_8859_1.decode(bytes).toString());
    }

    Response sendGrpc(Row row, List<?> messages, Metadata headers) {
        var schema = GrpcMethods.all().get(row.api());
        var method =
                MethodDescriptor.<Message, Message>newBuilder()
                        .setFullMethodName(row.api())
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .setRequestMarshaller(marshaller(schema.getInputType()))
                        .setResponseMarshaller(marshaller(schema.getOutputType()))
                        .build();
        var call =
                channel.newCall(
                        method, CallOptions.DEFAULT.withDeadlineAfter(30, TimeUnit.SECONDS));
        var collector = new Collector(row.until());
        call.start(collector, headers);
        call.request(Integer.MAX_VALUE);
        messages.forEach(message -> call.sendMessage((Message) message));
        if (!schema.isClientStreaming()) {
            call.halfClose();
        }
        var response = collector.result.join();
        call.cancel("the response has been read", null);
        return response;
    }

    private static MethodDescriptor.Marshaller<Message> marshaller(Descriptors.Descriptor type) {
        return ProtoUtils.marshaller(DynamicMessage.getDefaultInstance(type));
    }

    /// Collects responses until one contains the expected text, or the call ends.
    private static final class Collector extends ClientCall.Listener<Message> {
        private final CompletableFuture<Response> result = new CompletableFuture<>();
        private final StringBuilder text = new StringBuilder();
        private final StringBuilder bytes = new StringBuilder();
        private final String until;

        Collector(String until) {
            this.until = until;
        }

        @Override
        public void onMessage(Message message) {
            add(message);
            if (text.indexOf(until) >= 0) {
                complete();
            }
        }

        @Override
        public void onClose(Status status, Metadata trailers) {
            if (status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
                result.completeExceptionally(
                        new AssertionError("the call timed out after: " + text));
            }
            text.append(status.getCode()).append('\n');
            add(StatusProto.fromStatusAndTrailers(status, trailers));
            complete();
        }

        private void add(Message message) {
            text.append(GrpcMethods.printer().printToString(message));
            bytes.append(message.toByteString().toString(StandardCharsets.ISO_8859_1));
        }

        private void complete() {
            result.complete(new Response(text.toString(), bytes.toString()));
        }
    }

    @Override
    public void close() {
        channel.shutdownNow();
        kafka.close();
    }
}
