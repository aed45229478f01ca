// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.CallOptions;
import io.grpc.InsecureChannelCredentials;
import io.grpc.InsecureServerCredentials;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Server;
import io.grpc.ServerServiceDefinition;
import io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.NettyServerBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.ServerCalls;
import io.netty.channel.ChannelOption;
import io.netty.channel.WriteBufferWaterMark;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.ByteArrayInputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;

/// Tests [LargeHttp2Frames] with a real gRPC echo server. A relay between the client and the server
/// records the frame sizes and forwards the bytes in fragments.
///
/// The parts of a large frame are kept in Netty's composite buffers, from which some Netty versions
/// have read incorrect bytes. This test must therefore pass with each new version of Netty, as well
/// as of gRPC.
@Timeout(60)
class LargeHttp2FramesTest {

    private static final MethodDescriptor<byte[], byte[]> ECHO =
            MethodDescriptor.<byte[], byte[]>newBuilder()
                    .setType(MethodDescriptor.MethodType.UNARY)
                    .setFullMethodName("Test/Echo")
                    .setRequestMarshaller(new ByteArrayMarshaller())
                    .setResponseMarshaller(new ByteArrayMarshaller())
                    .build();

    /// The size of an HTTP/2 frame header: length (3 bytes), type, flags and stream ID (4 bytes).
    private static final int HEADER_BYTES = 9;

    private static final WriteBufferWaterMark FEW_BYTES = new WriteBufferWaterMark(500, 1000);
    private static final int PREFACE_BYTES = 24;
    private static final int DATA = 0;

    private final Random random = new Random(7);

    /// The sizes of the client's DATA frames, excluding the empty frames that end a call.
    private final Queue<Integer> dataFrameBytes = new ConcurrentLinkedQueue<>();

    private Server server;
    private ServerSocket relay;
    private ManagedChannel channel;

    @BeforeEach
    void start() throws IOException {
        var loopback = new InetSocketAddress(InetAddress.getLoopbackAddress(), 0);
        server =
                NettyServerBuilder.forAddress(
                                loopback, LargeHttp2Frames.wrap(InsecureServerCredentials.create()))
                        .addService(
                                ServerServiceDefinition.builder("Test")
                                        .addMethod(
                                                ECHO,
                                                ServerCalls.asyncUnaryCall(
                                                        (bytes, observer) -> {
                                                            observer.onNext(bytes);
                                                            observer.onCompleted();
                                                        }))
                                        .build())
                        .flowControlWindow(4 << 20)
                        // A low watermark makes the connection's writability change between the
                        // parts of a frame.
                        .withChildOption(ChannelOption.WRITE_BUFFER_WATER_MARK, FEW_BYTES)
                        .build()
                        .start();
        relay = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
        Thread.ofVirtual().start(this::relay);
        channel =
                NettyChannelBuilder.forAddress(
                                (InetSocketAddress) relay.getLocalSocketAddress(),
                                LargeHttp2Frames.wrap(InsecureChannelCredentials.create()))
                        .withOption(
                                ChannelOption.WRITE_BUFFER_WATER_MARK,
                                LargeHttp2Frames.writeWaterMark())
                        .flowControlWindow(4 << 20)
                        .build();
    }

    @AfterEach
    void stop() throws Exception {
        channel.shutdownNow().awaitTermination(30, TimeUnit.SECONDS);
        server.shutdownNow().awaitTermination();
        relay.close();
    }

    @Test
    void typicalBatchFitsInOneFrame() {
        // Given a server that has announced its maximum frame size
        echo(new byte[1]);
        dataFrameBytes.clear();

        echo(new byte[256 << 10]);

        assertThat(dataFrameBytes).hasSize(1);
    }

    @Test
    void reassemblesFragmentedMessages() {
        // Given messages of many sizes, with several in flight at once
        var sent = new ArrayList<byte[]>();
        for (int i = 0; i < 200; i++) {
            var message = new byte[random.nextInt(1 << random.nextInt(1, 21))];
            random.nextBytes(message);
            sent.add(message);
        }

        var received =
                sent.stream()
                        .map(
                                message ->
                                        ClientCalls.futureUnaryCall(
                                                channel.newCall(ECHO, CallOptions.DEFAULT),
                                                message))
                        .toList();

        for (int i = 0; i < sent.size(); i++) {
            assertThat(received.get(i)).succeedsWithin(30, TimeUnit.SECONDS).isEqualTo(sent.get(i));
        }
    }

    private void echo(byte[] message) {
        assertThat(ClientCalls.blockingUnaryCall(channel, ECHO, CallOptions.DEFAULT, message))
                .isEqualTo(message);
    }

    private void relay() {
        try (var client = relay.accept();
                var node = new Socket(InetAddress.getLoopbackAddress(), server.getPort())) {
            node.setTcpNoDelay(true);
            client.setTcpNoDelay(true);
            Thread.ofVirtual().start(() -> forwardResponses(node, client));
            var from = new DataInputStream(client.getInputStream());
            var pieces = new Random(1);
            writeFragmented(from.readNBytes(PREFACE_BYTES), node.getOutputStream(), pieces);
            while (true) {
                var header = new byte[HEADER_BYTES];
                from.readFully(header);
                int bytes = (header[0] & 0xff) << 16 | (header[1] & 0xff) << 8 | header[2] & 0xff;
                if (header[3] == DATA && bytes > 0) {
                    dataFrameBytes.add(bytes);
                }
                writeFragmented(header, node.getOutputStream(), pieces);
                writeFragmented(from.readNBytes(bytes), node.getOutputStream(), pieces);
            }
        } catch (IOException _) {
            // The client or the server closed the connection.
        }
    }

    private static void forwardResponses(Socket from, Socket to) {
        var buffer = new byte[100_000];
        var pieces = new Random(2);
        try {
            for (int n = from.getInputStream().read(buffer);
                    n >= 0;
                    n = from.getInputStream().read(buffer)) {
                writeFragmented(Arrays.copyOf(buffer, n), to.getOutputStream(), pieces);
            }
        } catch (IOException _) {
            // The client or the server closed the connection.
        }
    }

    /// Writes the bytes in fragments of random size, from one byte to 128 KiB.
    private static void writeFragmented(byte[] bytes, OutputStream to, Random pieces)
            throws IOException {
        for (int at = 0; at < bytes.length; ) {
            int n = Math.min(bytes.length - at, 1 + pieces.nextInt(1 << pieces.nextInt(18)));
            to.write(bytes, at, n);
            at += n;
        }
    }

    private static final class ByteArrayMarshaller implements MethodDescriptor.Marshaller<byte[]> {

        @Override
        public InputStream stream(byte[] value) {
            return new ByteArrayInputStream(value);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                return stream.readAllBytes();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
