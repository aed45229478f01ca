// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import io.grpc.ManagedChannel;

import java.util.Optional;
import java.util.ServiceConfigurationError;
import java.util.function.BiFunction;
import java.util.function.Function;

/// The entry point of the Java client. It manages the connections to one cluster and creates
/// [Producer], [Transactions], [Consumer], [Worker], [Reader] and [Admin] instances.
///
/// Connections are opened on first use. Consumers, readers and admin clients share them, and each
/// producer has its own. Close producers, consumers and readers before the client; otherwise a
/// producer's pending records fail.
///
/// Thread-safe.
///
/// Transient errors are retried until a timeout expires, with no limit on the number of attempts.
/// The first delay is 10 to 50 ms, and later ones grow exponentially to at most about one second.
/// These delays are not configurable. A stream that gets no keepalive message from its node for two
/// intervals is treated as broken.
///
/// A JVM with few cores can deadlock if some virtual threads load classes while others search the
/// class path. An application that starts on many virtual threads can avoid that with
/// `-Djdk.virtualThreadScheduler.parallelism=64`.
public interface WeirClient extends AutoCloseable {

    /// Creates a client. It does not contact the cluster until the first request.
    ///
    /// @throws dev.weir.client.tls.TlsException if the configured certificates cannot be read
    /// @throws ClientException.IncompatibleClasspath if a library is missing or too old
    static WeirClient connect(ConnectionConfig config) {
        return create(config, Optional.empty());
    }

    /// Creates a client whose gRPC channels the application supplies, for example to add
    /// interceptors or to use an in-process transport. Producers share these channels. The
    /// configuration's certificates are not used, and its credentials only on encrypted channels.
    ///
    /// @param config the connection settings
    /// @param connect opens a channel to an address; the client caches the channel and closes it
    static WeirClient withChannelFactory(
            ConnectionConfig config, Function<String, ManagedChannel> connect) {
        return create(config, Optional.of(connect));
    }

    /// Creates a client with the default connection settings.
    ///
    /// @param bootstrapServers a comma-separated list of `HOST:PORT` addresses
    /// @throws IllegalArgumentException if the list is empty or an address is malformed
    static WeirClient connect(String bootstrapServers) {
        return connect(ConnectionConfig.of(bootstrapServers));
    }

    /// Creates a producer with its own sender thread and, unless the client uses
    /// [#withChannelFactory], its own connections. The caller must close it.
    Producer producer(ProducerConfig producerConfig);

    /// Starts an instance of a transactional application with the default settings, as
    /// [#transactions(TransactionConfig)] does.
    ///
    /// @param transactionalId see [TransactionConfig#transactionalId]
    Transactions transactions(String transactionalId);

    /// Starts an instance of a transactional application. This fences earlier instances with the
    /// same transactional id, aborts their open transaction, and blocks until readers can see
    /// everything that they committed. The caller must close the result.
    ///
    /// @throws ClientException if the cluster rejects the start, or does not complete it within the
    ///   request timeout
    Transactions transactions(TransactionConfig transactionConfig);

    /// Creates a reader with no assigned partitions. The caller must close it.
    Reader reader(ReaderConfig readerConfig);

    /// Creates a consumer, which starts joining its group immediately. A background thread
    /// maintains the membership. The caller must close the consumer.
    Consumer consumer(ConsumerConfig consumerConfig);

    /// Like [#consumer(ConsumerConfig)], with a listener that is notified when partitions are
    /// assigned, revoked or lost.
    Consumer consumer(ConsumerConfig consumerConfig, ConsumerRebalanceListener listener);

    /// Starts a worker, which joins a share group and passes its records to `handler`. Does not
    /// block; [Worker#terminated] reports a failure. The caller must close the worker.
    Worker worker(WorkerConfig workerConfig, DeliveryHandler handler);

    /// Creates a writer for batches that are copied from another log and keep their offsets. The
    /// caller must close it.
    OffsetPreservingWriter offsetPreservingWriter();

    /// Like [#offsetPreservingWriter()], but connects to the leader of `partition`, so that batches
    /// for this partition need not be forwarded.
    OffsetPreservingWriter offsetPreservingWriter(TopicPartition partition);

    /// Creates a writer for conditional appends to a partition. Blocks while it looks up the topic.
    ///
    /// @throws ClientException if the topic does not exist, or the lookup times out
    ConditionalWriter conditionalWriter(TopicPartition partition);

    /// Creates a reader for the stored batches of one partition. The caller must close it.
    ///
    /// @param topicId the topic's ID, as 32 hexadecimal digits
    StoredBatchReader storedBatchReader(TopicPartition partition, String topicId);

    /// Returns an admin client. It shares this client's connections and does not need to be closed.
    Admin admin();

    /// Returns a client for the schema registry. It shares this client's connections and does not
    /// need to be closed.
    Schemas schemas();

    /// Returns the last error of a call, reader or consumer that is still retrying, to help
    /// diagnose a stalled client. A request without a response for over a second is also reported.
    /// Returns empty otherwise. For producers, use [Producer#lastFailure].
    Optional<ClientException> lastFailure();

    /// Closes any open producers as [Producer#close()] does, and then all connections. Calls in
    /// progress fail.
    ///
    /// @throws ClientException.UndeliveredRecords if records of such a producer were not delivered.
    ///   The client is closed nevertheless.
    @Override
    void close();

    /// The implementation depends on this package, so it is loaded by name. Unlike a service file,
    /// a string literal is rewritten by default when a shaded jar relocates the client.
    @SuppressWarnings("unchecked") // ClientFactory declares these type arguments.
    private static WeirClient create(
            ConnectionConfig config, Optional<Function<String, ManagedChannel>> connect) {
        try {
            var type = Class.forName("dev.weir.client.internal.ClientFactory");
            var factory =
                    (BiFunction<
                                    ConnectionConfig,
                                    Optional<Function<String, ManagedChannel>>,
                                    WeirClient>)
                            type.getConstructor().newInstance();
            return factory.apply(config, connect);
        } catch (ReflectiveOperationException | LinkageError | ServiceConfigurationError e) {
            throw new ClientException.IncompatibleClasspath(e);
        }
    }
}
