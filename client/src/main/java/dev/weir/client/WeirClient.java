// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.ManagedChannel;

import java.util.Optional;
import java.util.function.Function;

/// The entry point of the Java client. It manages the connections to one cluster and creates
/// [Producer], [Transactions], [Consumer], [Reader] and [Admin] instances.
///
/// Connections are opened on first use. Consumers, readers and admin clients share them, and each
/// producer has its own. Close producers, consumers and readers before the client; otherwise a
/// producer's pending records fail.
///
/// Thread-safe.
public final class WeirClient implements AutoCloseable {

    private final ConnectionConfig config;
    private final NodeConnections nodes;

    /// The client of the readers and writers that copy one partition each.
    private final RetryingRpcClient copyRpc;

    private final AutoCloseable transport;
    private final Function<NodeConnections, ProducerConnections> producerConnections;

    WeirClient(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            AutoCloseable transport,
            Function<NodeConnections, ProducerConnections> producerConnections) {
        this.config = config;
        this.nodes = new NodeConnections(config, connect, ReachabilityProbe::isUnreachable);
        this.copyRpc =
                new RetryingRpcClient(
                        nodes, config.requestTimeout(), new LeaderAddressCache(System::nanoTime));
        this.transport = transport;
        this.producerConnections = producerConnections;
    }

    /// Creates a client. It does not contact the cluster until the first request.
    ///
    /// @throws dev.weir.client.tls.TlsException if the configured certificates cannot be read
    /// @throws ClientException.IncompatibleClasspath if a library is missing or too old
    public static WeirClient connect(ConnectionConfig config) {
        return ClasspathCheck.create(() -> connectWithNetty(config));
    }

    /// Creates a client whose gRPC channels the application supplies, for example to add
    /// interceptors or to use an in-process transport. Producers share these channels. The
    /// configuration's certificates are not used, and its credentials only on encrypted channels.
    ///
    /// @param config the connection settings
    /// @param connect opens a channel to an address; the client caches the channel and closes it
    public static WeirClient withChannelFactory(
            ConnectionConfig config, Function<String, ManagedChannel> connect) {
        return ClasspathCheck.create(
                () -> new WeirClient(config, connect, () -> {}, ProducerConnections::shared));
    }

    /// Creates a client with the default connection settings.
    ///
    /// @param bootstrapServers a comma-separated list of `HOST:PORT` addresses
    /// @throws IllegalArgumentException if the list is empty or an address is malformed
    public static WeirClient connect(String bootstrapServers) {
        return connect(ConnectionConfig.of(bootstrapServers));
    }

    /// Creates a producer with its own sender thread and, unless the client uses
    /// [#withChannelFactory], its own connections. The caller must close it.
    public Producer producer(ProducerConfig producerConfig) {
        ClasspathCheck.requireCodec(producerConfig.compression());
        return new Producer(producerConfig, config, producerConnections.apply(nodes), "");
    }

    /// Starts an instance of a transactional application with the default settings, as
    /// [#transactions(TransactionConfig)] does.
    ///
    /// @param transactionalId see [TransactionConfig#transactionalId]
    public Transactions transactions(String transactionalId) {
        return transactions(TransactionConfig.of(transactionalId));
    }

    /// Starts an instance of a transactional application. This fences earlier instances with the
    /// same transactional id, aborts their open transaction, and blocks until readers can see
    /// everything that they committed. The caller must close the result.
    ///
    /// @throws ClientException if the cluster rejects the start, or does not complete it within the
    ///   request timeout
    public Transactions transactions(TransactionConfig transactionConfig) {
        var transactions = newTransactions(transactionConfig);
        try {
            transactions.start();
            return transactions;
        } catch (RuntimeException e) {
            transactions.close();
            throw e;
        }
    }

    private Transactions newTransactions(TransactionConfig transactionConfig) {
        ClasspathCheck.requireCodec(transactionConfig.producer().compression());
        return new Transactions(transactionConfig, config, producerConnections.apply(nodes));
    }

    /// Creates a reader with no assigned partitions. The caller must close it.
    public Reader reader(ReaderConfig readerConfig) {
        return new Reader(readerConfig, FetchErrorPolicy.UNASSIGN, config, nodes);
    }

    /// Creates a consumer, which starts joining its group immediately. A background thread
    /// maintains the membership. The caller must close the consumer.
    public Consumer consumer(ConsumerConfig consumerConfig) {
        return consumer(consumerConfig, new ConsumerRebalanceListener() {});
    }

    /// Like [#consumer(ConsumerConfig)], with a listener that is notified when partitions are
    /// assigned, revoked or lost.
    public Consumer consumer(ConsumerConfig consumerConfig, ConsumerRebalanceListener listener) {
        return new Consumer(consumerConfig, listener, config, nodes, this::newTransactions);
    }

    /// Creates a writer for batches that are copied from another log and keep their offsets. The
    /// caller must close it.
    public OffsetPreservingWriter offsetPreservingWriter() {
        return new OffsetPreservingWriter(nodes, config, nodes::anyAddress);
    }

    /// Like [#offsetPreservingWriter()], but connects to the leader of `partition`, so that batches
    /// for this partition need not be forwarded.
    public OffsetPreservingWriter offsetPreservingWriter(TopicPartition partition) {
        return new OffsetPreservingWriter(nodes, config, () -> copyRpc.routeToLeader(partition));
    }

    /// Creates a reader for the stored batches of one partition. The caller must close it.
    ///
    /// @param topicId the topic's ID, as 32 hexadecimal digits
    public StoredBatchReader storedBatchReader(TopicPartition partition, String topicId) {
        return new StoredBatchReader(copyRpc, partition, topicId);
    }

    /// Returns an admin client. It shares this client's connections and does not need to be closed.
    public Admin admin() {
        return new Admin(config, nodes);
    }

    /// Returns the last error of a call, reader or consumer that is still retrying, to help
    /// diagnose a stalled client. A request without a response for over a second is also reported.
    /// Returns empty otherwise. For producers, use [Producer#lastFailure].
    public Optional<ClientException> lastFailure() {
        return nodes.pendingAttempts().anyFailure();
    }

    /// Closes all connections, and any open producers without flushing them. Calls in progress
    /// fail.
    @Override
    public void close() {
        nodes.close();
        try {
            transport.close();
        } catch (Exception e) {
            throw new IllegalStateException("failed to close the client's transport", e);
        }
    }

    private static WeirClient connectWithNetty(ConnectionConfig config) {
        var security = NettyChannelFactory.securityOf(config);
        var channels = new NettyChannelFactory(config, security, "weir-client-io");
        try {
            // An unused channel opens no connection, but it loads gRPC's transport and providers.
            channels.open(ConnectionConfig.DEFAULT_BOOTSTRAP_SERVERS).shutdownNow();
        } catch (RuntimeException | Error e) {
            channels.close();
            throw e;
        }
        return new WeirClient(
                config,
                channels::open,
                channels,
                nodes -> ProducerConnections.dedicated(config, security, nodes));
    }
}
