// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.TcpProxy;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;

class ReachabilityProbeTest {

    /// A pause of 500 ms is the shortest that makes an open connection look dead.
    @ParameterizedTest
    @CsvSource({"300, true", "400, true", "500, false", "5000, false"})
    void timeoutCountsUnlessTheProcessWasPaused(long elapsedMs, boolean isUnreachable)
            throws IOException {
        var loopback = InetAddress.getLoopbackAddress();
        try (var node = new ServerSocket(0, 1, loopback);
                var link = TcpProxy.to(node.getLocalPort())) {
            link.dropAllPackets();
            var nowNs = new AtomicLong();

            boolean result =
                    ReachabilityProbe.isUnreachable(
                            new InetSocketAddress(loopback, link.port()),
                            () -> nowNs.getAndAdd(TimeUnit.MILLISECONDS.toNanos(elapsedMs)));

            assertThat(result).isEqualTo(isUnreachable);
        }
    }
}
