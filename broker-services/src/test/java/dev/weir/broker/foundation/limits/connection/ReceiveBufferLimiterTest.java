// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.connection;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.net.EventLoops;
import dev.weir.common.limits.ResourceOwner;

import io.netty.bootstrap.ServerBootstrap;
import io.netty.buffer.ByteBuf;
import io.netty.channel.AdaptiveRecvByteBufAllocator;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/// Tests that a node reads less from a client's sockets as the client's memory budget fills, so
/// that the bytes stay in the kernel.
@Timeout(60)
class ReceiveBufferLimiterTest {

    private static final int READ_BYTES = 256 << 10;
    private static final int CONNECTIONS = 200;

    /// Has space for twelve large reads.
    private final MemoryBudget budget =
            new MemoryBudget(4 << 20).forOwner(ResourceOwner.user("alice"));

    private final List<Boolean> fits = new CopyOnWriteArrayList<>();

    @Test
    void manyPausedConnectionsFitTheShare() throws IOException {
        var sockets = new ArrayList<Socket>();
        try (var loops = EventLoops.start(1)) {
            var address = listen(loops);
            for (int i = 0; i < CONNECTIONS; i++) {
                sockets.add(new Socket(address.getAddress(), address.getPort()));
                sockets.getLast().getOutputStream().write(new byte[8 << 10]);
            }

            await("all connections are paused").until(() -> fits.size() == CONNECTIONS);

            assertThat(fits).containsOnly(true);
            assertThat(budget.usedBytes()).isGreaterThan(READ_BYTES + CONNECTIONS * 4_000);
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
        assertThat(budget.usedBytes()).isZero();
    }

    private InetSocketAddress listen(EventLoops loops) {
        var server =
                new ServerBootstrap()
                        .group(loops.acceptor(), loops.workers())
                        .channel(loops.serverChannelType())
                        .childOption(
                                ChannelOption.RECVBUF_ALLOCATOR,
                                new AdaptiveRecvByteBufAllocator(64, READ_BYTES, READ_BYTES))
                        .childHandler(
                                new ChannelInitializer<Channel>() {
                                    @Override
                                    protected void initChannel(Channel channel) {
                                        channel.pipeline().addLast(new PausingHandler(channel));
                                    }
                                })
                        .bind(InetAddress.getLoopbackAddress(), 0)
                        .syncUninterruptibly();
        return (InetSocketAddress) server.channel().localAddress();
    }

    /// Charges the buffer of the first read, and stops reading.
    private final class PausingHandler extends ChannelInboundHandlerAdapter {

        private final ReceiveBufferLimiter limiter;

        PausingHandler(Channel channel) {
            limiter = ReceiveBufferLimiter.install(channel, () -> budget, () -> 0);
        }

        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            var bytes = (ByteBuf) message;
            ctx.channel().config().setAutoRead(false);
            fits.add(limiter.update(bytes.capacity()));
            bytes.release();
        }
    }
}
