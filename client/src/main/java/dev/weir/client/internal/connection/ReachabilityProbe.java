// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import dev.weir.client.net.FallbackDnsCache;
import dev.weir.client.net.NodeAddress;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.function.LongSupplier;

/// Tests whether a node's host is reachable by opening a separate TCP connection to it.
public final class ReachabilityProbe {

    private static final int TIMEOUT_MS = 300;

    /// A timeout that expires this late shows that the process was paused, for example by a garbage
    /// collection. Its open connections then look silent too, because nothing has read them.
    private static final int PAUSE_MS = 150;

    private ReachabilityProbe() {}

    /// Returns whether none of the host's IP addresses responds to a connection attempt. Blocks for
    /// up to 300 ms per IP address.
    ///
    /// A refused connection counts as a response: the host is up, so existing connections detect a
    /// terminated process without help. A name that cannot be resolved is inconclusive and returns
    /// `false`, and so does an attempt during which this process was paused.
    ///
    /// @param address `HOST:PORT`
    public static boolean isUnreachable(String address) {
        var node = NodeAddress.parse(address);
        try {
            for (var ip :
                    FallbackDnsCache.system().resolve(node.host(), Duration.ofMillis(TIMEOUT_MS))) {
                if (!isUnreachable(new InetSocketAddress(ip, node.port()), System::nanoTime)) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException e) {
            return false;
        }
    }

    static boolean isUnreachable(InetSocketAddress address, LongSupplier monotonicNs) {
        long startNs = monotonicNs.getAsLong();
        try (var socket = new Socket()) {
            socket.connect(address, TIMEOUT_MS);
            return false;
        } catch (SocketTimeoutException e) {
            return Duration.ofNanos(monotonicNs.getAsLong() - startNs).toMillis()
                    < TIMEOUT_MS + PAUSE_MS;
        } catch (NoRouteToHostException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
