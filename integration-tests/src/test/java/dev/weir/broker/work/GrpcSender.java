// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.google.protobuf.Descriptors;

import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Sends serialized messages to gRPC methods, one call at a time.
record GrpcSender(ManagedChannel channel) {

    private static final int DATA = 0;
    private static final int HEADERS = 1;
    private static final int SETTINGS = 4;
    private static final int END_HEADERS = 4;

    /// Writes bytes unchanged, and does not read responses.
    private static final MethodDescriptor.Marshaller<byte[]> BYTES =
            new MethodDescriptor.Marshaller<>() {
                @Override
                public InputStream stream(byte[] value) {
                    return new ByteArrayInputStream(value);
                }

                @Override
                public byte[] parse(InputStream stream) {
                    return new byte[0];
                }
            };

    /// Sends one message, and waits for the end of the call or for the first event of a watch.
    Status.Code send(Descriptors.MethodDescriptor method, byte[] message, boolean isCompressed) {
        var descriptor =
                MethodDescriptor.newBuilder(BYTES, BYTES)
                        .setFullMethodName(GrpcCases.fullName(method))
                        .setType(MethodDescriptor.MethodType.BIDI_STREAMING)
                        .build();
        var options = CallOptions.DEFAULT.withDeadlineAfter(60, TimeUnit.SECONDS);
        var call =
                channel.newCall(
                        descriptor, isCompressed ? options.withCompression("gzip") : options);
        var result = new CompletableFuture<Status.Code>();
        call.start(
                new ClientCall.Listener<>() {
                    @Override
                    public void onMessage(byte[] response) {
                        if (method.isServerStreaming() && !method.isClientStreaming()) {
                            result.complete(Status.Code.OK);
                        }
                    }

                    @Override
                    public void onClose(Status status, Metadata trailers) {
                        result.complete(status.getCode());
                    }
                },
                new Metadata());
        call.request(Integer.MAX_VALUE);
        call.sendMessage(message);
        call.halfClose();
        var code = result.join();
        call.cancel("the response has been read", null);
        // The node may have closed the connection, and the next call must still reach it.
        channel.resetConnectBackoff();
        return code;
    }

    /// Returns the bytes of an HTTP/2 connection that calls each method, announces a message of 1
    /// MiB and sends only its start.
    static byte[] unfinishedCalls(List<Descriptors.MethodDescriptor> methods) {
        var out = new ByteArrayOutputStream();
        out.writeBytes("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(US_ASCII));
        writeFrame(out, SETTINGS, 0, 0, new byte[0]);
        int stream = 1;
        for (var method : methods) {
            var headers = new ByteArrayOutputStream();
            writeHeader(headers, ":method", "POST");
            writeHeader(headers, ":scheme", "https");
            writeHeader(headers, ":path", "/" + GrpcCases.fullName(method));
            writeHeader(headers, ":authority", "localhost");
            writeHeader(headers, "content-type", "application/grpc");
            writeHeader(headers, "te", "trailers");
            writeFrame(out, HEADERS, END_HEADERS, stream, headers.toByteArray());
            writeFrame(out, DATA, 0, stream, ByteBuffer.allocate(1_000).putInt(1, 1 << 20).array());
            stream += 2;
        }
        return out.toByteArray();
    }

    /// Writes an HPACK literal whose name and value are shorter than 127 bytes.
    private static void writeHeader(ByteArrayOutputStream out, String name, String value) {
        out.write(0);
        for (var text : List.of(name, value)) {
            out.write(text.length());
            out.writeBytes(text.getBytes(US_ASCII));
        }
    }

    private static void writeFrame(
            ByteArrayOutputStream out, int type, int flags, int stream, byte[] payload) {
        var header = ByteBuffer.allocate(9).putInt(payload.length << 8 | type).put((byte) flags);
        out.writeBytes(header.putInt(stream).array());
        out.writeBytes(payload);
    }
}
