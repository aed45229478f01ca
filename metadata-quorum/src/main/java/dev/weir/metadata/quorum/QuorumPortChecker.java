// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.address.ServerSockets;
import dev.weir.metadata.QuorumException;

import org.apache.ratis.util.ExitUtils;

import java.io.IOException;

/// Checks that the quorum port can be bound before Ratis starts, because Ratis calls `System.exit`
/// if the port is in use.
final class QuorumPortChecker {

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
        try (var socket = ServerSockets.bind(listener.host(), listener.port())) {
            return socket.getLocalPort();
        } catch (IOException e) {
            throw new QuorumException.BindFailed(listener.host(), listener.port(), e);
        }
    }
}
