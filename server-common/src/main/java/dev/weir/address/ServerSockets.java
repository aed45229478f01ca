// SPDX-License-Identifier: Apache-2.0
package dev.weir.address;

import java.io.IOException;
import java.net.BindException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/// Binds the sockets with which a program checks or chooses a port before a server listens on it.
/// Thread-safe.
public final class ServerSockets {

    private static final int MIN_RANDOM_PORT = 20_000;

    /// The start of Linux's default `ip_local_port_range`. That of other systems is higher.
    private static final int MIN_EPHEMERAL_PORT = 32_768;

    private static final int MAX_ATTEMPTS = 100;
    private static final int BACKLOG = 1;

    private ServerSockets() {}

    /// Returns a listening socket, which the caller must close.
    ///
    /// @param port 0 chooses a free port from 20,000 to 32,767. The kernel would choose an
    ///   ephemeral port, which any connection can take before the server listens on it.
    /// @throws IOException if the host is unknown or not local, or the port is in use
    public static ServerSocket bind(String host, int port) throws IOException {
        var address = InetAddress.getByName(host);
        if (port != 0) {
            return bind(address, port);
        }
        for (int attempt = 1; ; attempt++) {
            try {
                return bind(
                        address,
                        ThreadLocalRandom.current().nextInt(MIN_RANDOM_PORT, MIN_EPHEMERAL_PORT));
            } catch (BindException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }

    private static ServerSocket bind(InetAddress address, int port) throws IOException {
        var socket = new ServerSocket();
        try {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(address, port), BACKLOG);
            return socket;
        } catch (IOException e) {
            socket.close();
            throw e;
        }
    }
}
