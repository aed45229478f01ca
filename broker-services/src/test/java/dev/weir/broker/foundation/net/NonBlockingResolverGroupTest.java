// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import static org.assertj.core.api.Assertions.assertThat;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.weir.broker.TestHostResolverProvider;

import org.junit.jupiter.api.Test;

import java.net.InetSocketAddress;

/// Tests that a slow DNS lookup does not block the event loop that started it.
class NonBlockingResolverGroupTest {

    @Test
    void eventLoopKeepsRunningDuringALookup() throws Exception {
        try (var loops = EventLoops.start(1)) {
            var loop = loops.workers().next();
            var resolver = NonBlockingResolverGroup.INSTANCE.getResolver(loop);
            var name = InetSocketAddress.createUnresolved("weir-slow", 1);
            try {
                var lookup = loop.submit(() -> resolver.resolve(name)).get(60, SECONDS);
                assertThat(lookup.isDone()).isFalse();

                TestHostResolverProvider.SLOW_RESPONSE.complete(null);
                assertThat(lookup.get(60, SECONDS).getAddress().isLoopbackAddress()).isTrue();
            } finally {
                TestHostResolverProvider.SLOW_RESPONSE.complete(null);
            }
        }
    }
}
