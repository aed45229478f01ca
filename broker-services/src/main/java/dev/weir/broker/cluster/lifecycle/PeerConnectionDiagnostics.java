// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.SocketTimeoutException;

/// Tries a TCP connection to a peer, to tell the operator why a starting node cannot reach it.
public final class PeerConnectionDiagnostics {

    private static final int TIMEOUT_MS = 1_000;

    private PeerConnectionDiagnostics() {}

    /// Returns the outcome in a few words. Blocks for the DNS lookup and at most 1 s more.
    public static String describe(String host, int port) {
        var address = new InetSocketAddress(host, port);
        if (address.isUnresolved()) {
            return "the host name cannot be resolved";
        }
        var ip = address.getAddress().getHostAddress();
        var where = ip.equals(host) ? "" : " at " + ip;
        try (var socket = new Socket()) {
            socket.connect(address, TIMEOUT_MS);
            return "accepts connections" + where;
        } catch (SocketTimeoutException e) {
            return "no response within " + TIMEOUT_MS + " ms" + where;
        } catch (IOException e) {
            return e.getMessage() + where;
        }
    }
}
