// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.kafka;

import dev.weir.broker.config.HostPort;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;

/// Forwards TCP connections from one loopback port to another, like `ssh -L` or `kubectl
/// port-forward`.
final class PortForwarder implements AutoCloseable {

    private final ServerSocket listener;
    private final int target;

    private PortForwarder(ServerSocket listener, int target) {
        this.listener = listener;
        this.target = target;
    }

    /// Starts forwarding.
    ///
    /// @param address the loopback address to listen on, as `HOST:PORT`
    /// @param target the loopback port to forward to
    static PortForwarder open(String address, int target) throws IOException {
        int port = HostPort.parse(address).port();
        var forward =
                new PortForwarder(
                        new ServerSocket(port, 50, InetAddress.getLoopbackAddress()), target);
        Thread.startVirtualThread(forward::accept);
        return forward;
    }

    private void accept() {
        try {
            while (true) {
                var from = listener.accept();
                var to = new Socket(InetAddress.getLoopbackAddress(), target);
                Thread.startVirtualThread(() -> copy(from, to));
                Thread.startVirtualThread(() -> copy(to, from));
            }
        } catch (IOException closed) {
            // The test has closed the listener.
        }
    }

    private static void copy(Socket from, Socket to) {
        try (from;
                to) {
            from.getInputStream().transferTo(to.getOutputStream());
        } catch (IOException gone) {
            // One side has closed the connection.
        }
    }

    @Override
    public void close() throws IOException {
        listener.close();
    }
}
