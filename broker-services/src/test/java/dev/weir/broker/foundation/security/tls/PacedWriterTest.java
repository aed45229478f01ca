// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.tls;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCertificates;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelDuplexHandler;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.ReferenceCountUtil;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.channels.ClosedChannelException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

import javax.net.ssl.SSLContext;

class PacedWriterTest {
    private final List<ChannelPromise> unsent = new ArrayList<>();
    private final ByteBuf sent = Unpooled.buffer();
    private final EmbeddedChannel channel = new EmbeddedChannel();

    /// Adds a socket that takes nothing until the test completes its writes.
    PacedWriterTest() {
        channel.pipeline()
                .addLast(
                        new ChannelDuplexHandler() {
                            @Override
                            public void write(
                                    ChannelHandlerContext ctx,
                                    Object message,
                                    ChannelPromise promise) {
                                sent.writeBytes((ByteBuf) message);
                                ReferenceCountUtil.release(message);
                                unsent.add(promise);
                            }
                        });
        channel.pipeline().addLast(new PacedWriter(channel.pipeline().firstContext()));
    }

    @Test
    void passesALargeResponseOnOnlyAsTheSocketTakesIt() {
        var bytes = new byte[4 * PacedWriter.CHUNK_BYTES];
        new Random(1).nextBytes(bytes);
        var response = Unpooled.wrappedBuffer(bytes);

        var written = channel.writeAndFlush(response);
        channel.runPendingTasks();

        assertThat(sent.readableBytes()).isEqualTo(PacedWriter.CHUNK_BYTES);
        assertThat(channel.isWritable()).isFalse();
        assertThat(response.refCnt()).isOne();
        while (!unsent.isEmpty()) {
            assertThat(written.isDone()).isFalse();
            unsent.removeFirst().setSuccess();
            channel.runPendingTasks();
        }
        assertThat(ByteBufUtil.getBytes(sent)).isEqualTo(bytes);
        assertThat(written.isSuccess()).isTrue();
        assertThat(channel.isWritable()).isTrue();
        assertThat(response.refCnt()).isZero();
    }

    /// Truncating a mapped file raises the same SIGBUS as a bad sector.
    @Test
    void unreadableMappedFileClosesTheConnectionAndReleasesTheResponse(@TempDir Path directory)
            throws IOException {
        var context = new TlsPeer(new TestCertificates().node(directory, 1)).context();
        var client = endpoint(context, true);
        var server = endpoint(context, false);
        for (int flights = 0; flights < 3; flights++) {
            transfer(client, server);
            transfer(server, client);
        }
        assertThat(server.pipeline().get(SslHandler.class).handshakeFuture().isSuccess()).isTrue();
        var path = Files.write(directory.resolve("segment"), new byte[PacedWriter.CHUNK_BYTES]);
        try (var file = FileChannel.open(path, StandardOpenOption.READ, StandardOpenOption.WRITE)) {
            var response =
                    Unpooled.wrappedBuffer(file.map(FileChannel.MapMode.READ_ONLY, 0, file.size()));
            file.truncate(64 << 10);

            var written = server.pipeline().writeAndFlush(response);

            assertThat(written.cause()).isInstanceOf(InternalError.class);
            assertThat(server.isOpen()).isFalse();
            assertThat(response.refCnt()).isZero();
        }
    }

    private static EmbeddedChannel endpoint(SSLContext context, boolean isClient) {
        var engine = context.createSSLEngine("127.0.0.1", 1);
        engine.setUseClientMode(isClient);
        var ssl = new SslHandler(engine);
        RecordBuffers.configure(ssl);
        var endpoint = new EmbeddedChannel(new ChannelDuplexHandler(), ssl);
        endpoint.pipeline().addLast(new PacedWriter(endpoint.pipeline().firstContext()));
        return endpoint;
    }

    private static void transfer(EmbeddedChannel from, EmbeddedChannel to) {
        while (from.readOutbound() instanceof ByteBuf bytes) {
            to.writeInbound(bytes);
        }
    }

    @Test
    void closeReleasesAndFailsUnsentResponses() {
        var response = Unpooled.wrappedBuffer(new byte[4 * PacedWriter.CHUNK_BYTES]);
        var written = channel.writeAndFlush(response);

        channel.close().syncUninterruptibly();

        assertThat(written.cause()).isInstanceOf(ClosedChannelException.class);
        assertThat(response.refCnt()).isZero();
    }
}
