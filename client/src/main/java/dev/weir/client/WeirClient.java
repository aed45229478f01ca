// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.ManagedChannel;

import java.util.Optional;
import java.util.function.Function;

/// A cluster as one program sees it: connections that its consumers, readers and admin share, and
/// producers with connections of their own.
///
/// Connects when something is first asked. Any thread. Close producers, consumers and readers
/// first; what a producer has left fails otherwise.
public final class WeirClient implements AutoCloseable {

    private final ConnectionConfig config;
    private final NodeConnections nodes;
    private final AutoCloseable transport;
    private final Function<NodeConnections, ProducerConnections> producerConnections;

    WeirClient(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            AutoCloseable transport,
            Function<NodeConnections, ProducerConnections> producerConnections) {
        this.config = config;
        this.nodes = new NodeConnections(config, connect, ReachabilityProbe::isUnreachable);
        this.transport = transport;
        this.producerConnections = producerConnections;
    }

    /// A client over plaintext HTTP/2.
    public static WeirClient connect(ConnectionConfig config) {
        var channels = new NettyChannelFactory(config, "weir-client-io");
        return new WeirClient(
                config,
                channels::open,
                channels,
                nodes -> ProducerConnections.dedicated(config, nodes));
    }

    /// A client over connections that the program makes itself: with its own credentials, or within
    /// a process.
    ///
    /// @param connect opens a channel to an address, once each; the client closes it
    public static WeirClient withChannelFactory(
            ConnectionConfig config, Function<String, ManagedChannel> connect) {
        return new WeirClient(config, connect, () -> {}, ProducerConnections::shared);
    }

    /// A client for addresses `HOST:PORT[,HOST:PORT..]`.
    public static WeirClient connect(String bootstrapServers) {
        return connect(ConnectionConfig.of(bootstrapServers));
    }

    /// A new producer, with a thread and connections of its own.
    public Producer producer(ProducerConfig producerConfig) {
        return new Producer(producerConfig, config, producerConnections.apply(nodes));
    }

    /// A new reader, which reads nothing yet.
    public Reader reader(ReaderConfig readerConfig) {
        return new Reader(readerConfig, FetchErrorPolicy.UNASSIGN, config, nodes);
    }

    /// A new member of a consumer group, which begins to join. Has a thread of its own, which keeps
    /// its place in the group.
    public Consumer consumer(ConsumerConfig consumerConfig) {
        return consumer(consumerConfig, new ConsumerRebalanceListener() {});
    }

    /// The same, with somebody who is told which partitions come and go.
    public Consumer consumer(ConsumerConfig consumerConfig, ConsumerRebalanceListener listener) {
        return new Consumer(consumerConfig, listener, config, nodes);
    }

    /// A new writer of copies, for batches that have their offsets already.
    public OffsetPreservingWriter offsetPreservingWriter() {
        return new OffsetPreservingWriter(nodes, config);
    }

    /// Administration. Needs no closing.
    public Admin admin() {
        return new Admin(config, nodes);
    }

    /// Why a call, a reader or a consumer of this client waits: what its last attempt failed with,
    /// while it goes on trying. For whoever wonders; empty while all goes well. A producer has its
    /// own, [Producer#lastFailure].
    public Optional<ClientException> lastFailure() {
        return nodes.pendingAttempts().anyFailure();
    }

    /// Closes all connections. Calls under way fail.
    @Override
    public void close() {
        nodes.close();
        try {
            transport.close();
        } catch (Exception e) {
            throw new IllegalStateException("transport did not close", e);
        }
    }
}
