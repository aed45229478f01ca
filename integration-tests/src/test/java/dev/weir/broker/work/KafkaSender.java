// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.work;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.util.concurrent.Callable;

/// Sends raw Kafka requests one at a time, and reconnects when the node closes the connection.
final class KafkaSender implements AutoCloseable {

    private static final int TIMEOUT_MS = 120_000;

    private final Callable<Socket> connector;
    private Socket socket;

    KafkaSender(Callable<Socket> connector) {
        this.connector = connector;
    }

    /// Returns true when the response has arrived, or false when the connection is closed.
    boolean send(byte[] frame) throws Exception {
        // The node may have closed an open connection because of the previous request.
        if (socket != null && exchange(frame)) {
            return true;
        }
        socket = connector.call();
        socket.setSoTimeout(TIMEOUT_MS);
        socket.setTcpNoDelay(true);
        return exchange(frame);
    }

    private boolean exchange(byte[] frame) throws IOException {
        try {
            socket.getOutputStream().write(frame);
            var in = new DataInputStream(socket.getInputStream());
            in.readFully(new byte[in.readInt()]);
            return true;
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException _) {
            close();
            return false;
        }
    }

    /// Sends bytes and the end of the stream on a new connection, and waits until the node closes
    /// it. The node has then read as much as it ever will.
    static void sendAndHangUp(Socket connection, byte[] bytes) throws IOException {
        try (connection) {
            connection.setSoTimeout(TIMEOUT_MS);
            connection.setTcpNoDelay(true);
            connection.getOutputStream().write(bytes);
            connection.shutdownOutput();
            connection.getInputStream().transferTo(OutputStream.nullOutputStream());
        } catch (SocketTimeoutException e) {
            throw e;
        } catch (IOException _) {
            // The node has closed the connection first.
        }
    }

    @Override
    public void close() throws IOException {
        if (socket != null) {
            socket.close();
            socket = null;
        }
    }
}
