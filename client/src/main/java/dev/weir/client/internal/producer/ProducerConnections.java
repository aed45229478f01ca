// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.producer;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.internal.connection.NettyChannelFactory;
import dev.weir.client.internal.connection.NodeConnections;

import io.grpc.ChannelCredentials;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/// The connections that a producer uses and the single thread that runs its sender loop.
///
/// Unless the application supplies the channels, each producer has dedicated connections and uses
/// their event loop as its sender thread. A blocking callback therefore delays only that producer.
///
/// @param client the client's shared connections
/// @param nodes the connections to send on, either dedicated or the same as `client`
/// @param executor runs the sender loop
/// @param onClose releases the resources that the producer owns; may block until connections have
///   closed
public record ProducerConnections(
        NodeConnections client,
        NodeConnections nodes,
        ScheduledExecutorService executor,
        Runnable onClose)
        implements AutoCloseable {

    private static final String THREAD_NAME = "weir-producer";

    /// Creates connections and an event loop for the exclusive use of one producer.
    public static ProducerConnections dedicated(
            ConnectionConfig config, ChannelCredentials security, NodeConnections client) {
        var channels = new NettyChannelFactory(config, security, THREAD_NAME);
        var nodes = client.withChannelFactory(channels::open);
        return new ProducerConnections(
                client,
                nodes,
                channels.executor(),
                () -> {
                    nodes.close();
                    channels.close();
                });
    }

    /// Uses the client's connections, with a separate thread for the sender loop.
    public static ProducerConnections shared(NodeConnections client) {
        var executor =
                Executors.newSingleThreadScheduledExecutor(
                        Thread.ofPlatform().name(THREAD_NAME).daemon(true).factory());
        return new ProducerConnections(client, client, executor, executor::shutdown);
    }

    @Override
    public void close() {
        onClose.run();
    }
}
