// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal;

import dev.weir.client.Admin;
import dev.weir.client.ClientException;
import dev.weir.client.ConditionalWriter;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.DeliveryHandler;
import dev.weir.client.OffsetPreservingWriter;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.Schemas;
import dev.weir.client.StoredBatchReader;
import dev.weir.client.TopicPartition;
import dev.weir.client.TransactionConfig;
import dev.weir.client.Transactions;
import dev.weir.client.WeirClient;
import dev.weir.client.Worker;
import dev.weir.client.WorkerConfig;
import dev.weir.client.internal.admin.DefaultAdmin;
import dev.weir.client.internal.admin.DefaultSchemas;
import dev.weir.client.internal.connection.ClasspathCheck;
import dev.weir.client.internal.connection.NodeConnections;
import dev.weir.client.internal.connection.ReachabilityProbe;
import dev.weir.client.internal.consumer.DefaultConsumer;
import dev.weir.client.internal.producer.DefaultConditionalWriter;
import dev.weir.client.internal.producer.DefaultOffsetPreservingWriter;
import dev.weir.client.internal.producer.DefaultProducer;
import dev.weir.client.internal.producer.ProducerConnections;
import dev.weir.client.internal.reader.DefaultReader;
import dev.weir.client.internal.reader.DefaultStoredBatchReader;
import dev.weir.client.internal.reader.FetchErrorPolicy;
import dev.weir.client.internal.rpc.LeaderAddressCache;
import dev.weir.client.internal.rpc.RetryingRpcClient;
import dev.weir.client.internal.transaction.DefaultTransactions;
import dev.weir.client.internal.worker.DefaultWorker;

import io.grpc.ManagedChannel;

import java.util.Optional;
import java.util.function.Function;

/// Implements [WeirClient]. It owns the shared connections and passes them to the objects that it
/// creates. Thread-safe.
final class DefaultWeirClient implements WeirClient {

    private final ConnectionConfig config;
    private final NodeConnections nodes;

    /// The client of the readers and writers that use one partition each.
    private final RetryingRpcClient partitionRpc;

    private final AutoCloseable transport;
    private final Function<NodeConnections, ProducerConnections> producerConnections;

    DefaultWeirClient(
            ConnectionConfig config,
            Function<String, ManagedChannel> connect,
            AutoCloseable transport,
            Function<NodeConnections, ProducerConnections> producerConnections) {
        this.config = config;
        this.nodes = new NodeConnections(config, connect, ReachabilityProbe::isUnreachable);
        this.partitionRpc =
                new RetryingRpcClient(
                        nodes, config.requestTimeout(), new LeaderAddressCache(System::nanoTime));
        this.transport = transport;
        this.producerConnections = producerConnections;
    }

    @Override
    public Producer producer(ProducerConfig producerConfig) {
        ClasspathCheck.requireCodec(producerConfig.compression());
        return new DefaultProducer(producerConfig, config, producerConnections.apply(nodes), "");
    }

    @Override
    public Transactions transactions(String transactionalId) {
        return transactions(TransactionConfig.of(transactionalId));
    }

    @Override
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

    private DefaultTransactions newTransactions(TransactionConfig transactionConfig) {
        ClasspathCheck.requireCodec(transactionConfig.producer().compression());
        return new DefaultTransactions(transactionConfig, config, producerConnections.apply(nodes));
    }

    @Override
    public Reader reader(ReaderConfig readerConfig) {
        return new DefaultReader(readerConfig, FetchErrorPolicy.UNASSIGN, config, nodes);
    }

    @Override
    public Consumer consumer(ConsumerConfig consumerConfig) {
        return consumer(consumerConfig, new ConsumerRebalanceListener() {});
    }

    @Override
    public Consumer consumer(ConsumerConfig consumerConfig, ConsumerRebalanceListener listener) {
        return new DefaultConsumer(consumerConfig, listener, config, nodes, this::newTransactions);
    }

    @Override
    public Worker worker(WorkerConfig workerConfig, DeliveryHandler handler) {
        return DefaultWorker.start(workerConfig, handler, nodes);
    }

    @Override
    public OffsetPreservingWriter offsetPreservingWriter() {
        return new DefaultOffsetPreservingWriter(nodes, config, nodes::anyAddress);
    }

    @Override
    public OffsetPreservingWriter offsetPreservingWriter(TopicPartition partition) {
        return new DefaultOffsetPreservingWriter(
                nodes, config, () -> partitionRpc.routeToLeader(partition));
    }

    @Override
    public ConditionalWriter conditionalWriter(TopicPartition partition) {
        return new DefaultConditionalWriter(partitionRpc, partition);
    }

    @Override
    public StoredBatchReader storedBatchReader(TopicPartition partition, String topicId) {
        return new DefaultStoredBatchReader(partitionRpc, partition, topicId);
    }

    @Override
    public Admin admin() {
        return new DefaultAdmin(config, nodes);
    }

    @Override
    public Schemas schemas() {
        return new DefaultSchemas(new RetryingRpcClient(nodes, config.requestTimeout()));
    }

    @Override
    public Optional<ClientException> lastFailure() {
        return nodes.pendingAttempts().anyFailure();
    }

    @Override
    public void close() {
        try {
            nodes.close();
        } finally {
            closeTransport();
        }
    }

    private void closeTransport() {
        try {
            transport.close();
        } catch (Exception e) {
            throw new IllegalStateException("failed to close the client's transport", e);
        }
    }
}
