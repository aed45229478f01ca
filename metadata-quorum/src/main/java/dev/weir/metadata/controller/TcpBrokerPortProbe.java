// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import dev.weir.common.Endpoint;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.util.Locale;

/// A [BrokerPortProbe] that makes one TCP connection attempt, with a timeout of 500 ms.
public final class TcpBrokerPortProbe implements BrokerPortProbe {

    private static final int TIMEOUT_MS = 500;

    @Override
    public boolean isRefused(Endpoint endpoint) {
        try (var socket = new Socket()) {
            socket.connect(new InetSocketAddress(endpoint.host(), endpoint.port()), TIMEOUT_MS);
            return false;
        } catch (ConnectException e) {
            // ConnectException is also thrown for "timed out" and "no route", which are
            // inconclusive.
            var message = String.valueOf(e.getMessage()).toLowerCase(Locale.ROOT);
            return message.contains("refused");
        } catch (IOException | IllegalArgumentException e) {
            return false;
        }
    }
}
