// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.QuorumException;

import org.apache.ratis.util.ExitUtils;

import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/// Checks that the quorum port can be bound before Ratis starts, because Ratis calls `System.exit`
/// if the port is in use.
final class QuorumPortChecker {

    private static final int BACKLOG = 1;
    private static final int MIN_RANDOM_PORT = 20_000;
    private static final int MAX_RANDOM_PORT = 32_000;
    private static final int RANDOM_PORT_ATTEMPTS = 100;

    private QuorumPortChecker() {}

    /// Makes Ratis throw instead of exiting the process. Also restores the JVM's default uncaught
    /// exception handler, which a Ratis class initializer replaces with one that exits.
    ///
    /// Synchronized, because a second voter in the process would save and restore that handler.
    static synchronized void disableSystemExit() {
        var handler = Thread.getDefaultUncaughtExceptionHandler();
        ExitUtils.disableSystemExit();
        ExitUtils.setTerminateOnUncaughtException(false);
        Thread.setDefaultUncaughtExceptionHandler(handler);
    }

    /// Returns a port that was just free: the listener's port, or a random one if that is 0.
    ///
    /// @throws QuorumException.BindFailed if the port cannot be bound
    static int check(QuorumConfig.Listener listener) {
        if (listener.port() != 0) {
            return bind(listener);
        }
        // Choose below the ephemeral port range, in which the port could be taken before Ratis
        // binds it.
        var random = ThreadLocalRandom.current();
        for (var attempt = 1; attempt < RANDOM_PORT_ATTEMPTS; attempt++) {
            try {
                var port = random.nextInt(MIN_RANDOM_PORT, MAX_RANDOM_PORT);
                return bind(new QuorumConfig.Listener(listener.host(), port));
            } catch (QuorumException.BindFailed e) {
                // Try another port.
            }
        }
        return bind(listener);
    }

    private static int bind(QuorumConfig.Listener listener) {
        try (var socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(
                    new InetSocketAddress(InetAddress.getByName(listener.host()), listener.port()),
                    BACKLOG);
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new QuorumException.BindFailed(listener.host(), listener.port(), e);
        }
    }
}
