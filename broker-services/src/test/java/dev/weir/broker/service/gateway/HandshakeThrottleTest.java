// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.channel.embedded.EmbeddedChannel;
import io.netty.handler.ssl.SslHandshakeCompletionEvent;

import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

class HandshakeThrottleTest {
    private final HandshakeThrottle throttle =
            new HandshakeThrottle(_ -> new ChannelInboundHandlerAdapter());

    private final List<ChannelFuture> running =
            Stream.generate(() -> connect(2)).limit(HandshakeThrottle.MAX_HANDSHAKES).toList();

    @Test
    void connectionBeyondTheLimitWaitsUntilAHandshakeWithItsNodeEnds() {
        var waiting = List.of(connect(2), connect(2), connect(2));
        assertThat(running).allMatch(HandshakeThrottleTest::isConnected);
        assertThat(isConnected(connect(3))).isTrue();
        assertThat(waiting).noneMatch(HandshakeThrottleTest::isConnected);

        var first = running.getFirst().channel();
        first.pipeline().fireUserEventTriggered(SslHandshakeCompletionEvent.SUCCESS);
        first.close().syncUninterruptibly();
        assertThat(waiting)
                .map(HandshakeThrottleTest::isConnected)
                .containsExactly(true, false, false);

        running.getLast().channel().close().syncUninterruptibly();
        assertThat(waiting)
                .map(HandshakeThrottleTest::isConnected)
                .containsExactly(true, true, false);
    }

    @Test
    void connectionThatWaitsTooLongFailsAndGivesUpItsTurn() {
        var late = connect(2);
        var next = connect(2);

        var channel = (EmbeddedChannel) late.channel();
        channel.advanceTimeBy(HandshakeThrottle.MAX_WAIT_MS, TimeUnit.MILLISECONDS);
        channel.runPendingTasks();
        running.getFirst().channel().close().syncUninterruptibly();

        assertThat(late.cause()).isNotNull();
        assertThat(isConnected(next)).isTrue();
    }

    private ChannelFuture connect(int nodeId) {
        var channel = new EmbeddedChannel(throttle.newHandler(OptionalInt.of(nodeId)));
        channel.freezeTime();
        return channel.connect(new InetSocketAddress(1));
    }

    private static boolean isConnected(ChannelFuture connecting) {
        ((EmbeddedChannel) connecting.channel()).runPendingTasks();
        return connecting.isSuccess();
    }
}
