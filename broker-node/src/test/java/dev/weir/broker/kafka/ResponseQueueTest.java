// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.embedded.EmbeddedChannel;

import org.junit.jupiter.api.Test;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;

/// Tests the order in which [ResponseQueue] writes responses, on an embedded Netty channel.
class ResponseQueueTest {

    private final ResponseQueue responses = new ResponseQueue();

    /// If a connection becomes writable again during a write, it starts the next request, which may
    /// complete immediately.
    @Test
    void responseCompletedDuringWriteIsSentAfterIt() {
        var first = responses.add();
        var second = responses.add();
        var counts = new ArrayList<Integer>();
        var channel = new EmbeddedChannel();
        channel.pipeline()
                .addLast(
                        new ChannelOutboundHandlerAdapter() {
                            @Override
                            public void write(
                                    ChannelHandlerContext ctx, Object part, ChannelPromise done) {
                                var _ = ctx.write(part, done);
                                counts.add(responses.size());
                                if (counts.size() == 1) {
                                    responses.complete(
                                            end(channel), second, parts("c", "d"), () -> {});
                                }
                            }
                        },
                        new ChannelOutboundHandlerAdapter());

        responses.complete(end(channel), first, parts("a", "b"), () -> {});

        var written = new StringBuilder();
        for (ByteBuf part = channel.readOutbound(); part != null; part = channel.readOutbound()) {
            written.append(part.toString(StandardCharsets.US_ASCII));
            part.release();
        }
        assertThat(written).hasToString("abcd");
        assertThat(counts).containsExactly(2, 2, 1, 1);
        assertThat(responses.size()).isZero();
    }

    private static ChannelHandlerContext end(EmbeddedChannel channel) {
        return channel.pipeline().lastContext();
    }

    private static List<ByteBuf> parts(String... parts) {
        return List.of(parts).stream()
                .map(part -> Unpooled.copiedBuffer(part, StandardCharsets.US_ASCII))
                .toList();
    }
}
