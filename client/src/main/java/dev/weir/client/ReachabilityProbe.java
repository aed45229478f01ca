// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.FallbackDnsCache;
import dev.weir.client.net.NodeAddress;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.NoRouteToHostException;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.net.UnknownHostException;
import java.time.Duration;

/// Finds out whether packets to a node arrive, by a connection of its own.
final class ReachabilityProbe {

    private static final int TIMEOUT_MS = 300;

    private ReachabilityProbe() {}

    /// Blocks for up to 300 ms for each address that the host's name has; one that answers is
    /// enough, as for connections. A refused connection is an answer: the host is there, and the
    /// connections that stand hear of a process that ended by themselves.
    ///
    /// @param address `HOST:PORT`
    /// @return whether nothing came back; an address that means nothing proves nothing
    static boolean isUnreachable(String address) {
        var node = NodeAddress.parse(address);
        try {
            for (var ip :
                    FallbackDnsCache.system().resolve(node.host(), Duration.ofMillis(TIMEOUT_MS))) {
                if (!isUnreachable(new InetSocketAddress(ip, node.port()))) {
                    return false;
                }
            }
            return true;
        } catch (UnknownHostException e) {
            return false;
        }
    }

    private static boolean isUnreachable(InetSocketAddress address) {
        try (var socket = new Socket()) {
            socket.connect(address, TIMEOUT_MS);
            return false;
        } catch (SocketTimeoutException | NoRouteToHostException e) {
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
