// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;

/// What a producer sends over, and the one thread that does its work.
///
/// Where the client makes its connections itself, a producer has its own, and their thread is the
/// producer's: a callback that blocks holds up nobody else.
///
/// @param client the client's connections
/// @param nodes the producer's, or the client's
/// @param executor serves the producer's connections
/// @param onClose gives back what is the producer's own; may wait for connections to end
record ProducerConnections(
        NodeConnections client,
        NodeConnections nodes,
        ScheduledExecutorService executor,
        Runnable onClose)
        implements AutoCloseable {

    private static final String THREAD_NAME = "weir-producer";

    /// Connections of the producer's own.
    static ProducerConnections dedicated(ConnectionConfig config, NodeConnections client) {
        var channels = new NettyChannelFactory(config, THREAD_NAME);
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

    /// The client's connections, which somebody else serves.
    static ProducerConnections shared(NodeConnections client) {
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
