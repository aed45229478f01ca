// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Serde;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import io.grpc.Channel;
import io.grpc.ClientInterceptors;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import io.grpc.StatusException;
import io.grpc.stub.MetadataUtils;

import org.junit.jupiter.api.function.Executable;

import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/// Holds the connections of one application to a [ProxyRoute], and the threads that use them:
/// Weir's client, and a channel for generated stubs. Thread-safe.
final class RouteClients implements AutoCloseable {

    /// The trailer that distinguishes the errors of a node from those of a proxy.
    static final Metadata.Key<String> REASON = header("weir-reason");

    private static final Set<Status.Code> RETRIABLE_FROM_NODE =
            Set.of(Status.Code.UNAVAILABLE, Status.Code.ABORTED, Status.Code.DEADLINE_EXCEEDED);
    private static final Set<Status.Code> RETRIABLE_FROM_PROXY =
            Set.of(
                    Status.Code.UNAVAILABLE,
                    Status.Code.CANCELLED,
                    Status.Code.INTERNAL,
                    Status.Code.UNKNOWN,
                    Status.Code.DEADLINE_EXCEEDED);
    private static final Duration RETRY_BACKOFF = Duration.ofMillis(200);

    private final ProxyRoute route;
    private final ManagedChannel channel;
    private final WeirClient client;
    private final List<Thread> threads = new CopyOnWriteArrayList<>();
    private final List<String> retriedErrors = new CopyOnWriteArrayList<>();
    private final List<Throwable> failures = new CopyOnWriteArrayList<>();

    RouteClients(ProxyRoute route) {
        this.route = route;
        channel =
                Grpc.newChannelBuilder(route.stubAddress(), InsecureChannelCredentials.create())
                        .build();
        client = WeirClient.connect(route.connection());
    }

    ProxyRoute route() {
        return route;
    }

    WeirClient client() {
        return client;
    }

    Channel channel() {
        return channel;
    }

    /// Returns a channel whose streams request keepalive messages.
    Channel keepaliveChannel() {
        var headers = new Metadata();
        headers.put(header("weir-keepalive"), "true");
        return ClientInterceptors.intercept(
                channel, MetadataUtils.newAttachHeadersInterceptor(headers));
    }

    /// Runs a task on its own thread until [#close]. [#assertNoFailure] reports if it fails.
    void start(Executable task) {
        threads.add(
                Thread.ofPlatform()
                        .daemon()
                        .name(route.name())
                        .start(
                                () -> {
                                    try {
                                        task.execute();
                                    } catch (Throwable e) {
                                        failures.add(e);
                                    }
                                }));
    }

    /// Starts a member of Weir's client that passes each value to the handler.
    void startConsumer(String topic, String group, Consumer<String> handler) {
        start(
                () -> {
                    try (var consumer =
                            client.consumer(
                                    ConsumerConfig.builder(route.qualify(group))
                                            .topics(route.qualify(topic))
                                            .autoCommitInterval(Duration.ofSeconds(1))
                                            .build())) {
                        consumer.run(
                                records -> records.forEach(each -> handler.accept(value(each))), 1);
                    }
                });
    }

    /// Starts a member of Weir's client that writes one result for each value, exactly once, to the
    /// topic with the name of its group.
    void startTransformer(String topic, String group, UnaryOperator<String> function) {
        var output = route.qualify(group);
        Function<ConsumerRecord, ProducerRecord> transform =
                record -> ProducerRecord.ofUtf8(output, function.apply(value(record)));
        start(
                () -> {
                    try (var consumer =
                            client.consumer(ConsumerConfig.of(output, route.qualify(topic)))) {
                        consumer.transform(records -> records.stream().map(transform).toList(), 1);
                    }
                });
    }

    /// Starts a worker of a share group that passes each value to the handler.
    void startWorker(String topic, String group, Consumer<String> handler) {
        var config =
                WorkerConfig.of(route.qualify(group), route.qualify(topic)).withConcurrency(16);
        var worker = client.worker(config, delivery -> handler.accept(value(delivery.record())));
        start(() -> worker.terminated().get());
    }

    static String value(ConsumerRecord record) {
        return Objects.requireNonNull(
                new TypedTopic<>(record.partition().topic(), Serde.STRING, Serde.STRING)
                        .value(record));
    }

    /// Repeats a stub's call for as long as it fails with a status that `errors.md` calls
    /// retriable.
    <T> T retry(Callable<T> call) throws Exception {
        while (true) {
            try {
                return call.call();
            } catch (StatusException e) {
                var trailers = e.getTrailers();
                boolean isFromNode = trailers != null && trailers.containsKey(REASON);
                var retriable = isFromNode ? RETRIABLE_FROM_NODE : RETRIABLE_FROM_PROXY;
                if (channel.isShutdown() || !retriable.contains(e.getStatus().getCode())) {
                    throw e;
                }
                retriedErrors.add(route.name() + ": " + e.getMessage());
                Thread.sleep(RETRY_BACKOFF);
                channel.resetConnectBackoff();
            }
        }
    }

    /// Returns the errors after which a stub has repeated a call so far.
    List<String> retriedErrors() {
        return List.copyOf(retriedErrors);
    }

    private static Metadata.Key<String> header(String name) {
        return Metadata.Key.of(name, Metadata.ASCII_STRING_MARSHALLER);
    }

    void assertNoFailure() {
        assertThat(failures).as("failures of the clients of %s", route.name()).isEmpty();
    }

    @Override
    public String toString() {
        return route.name();
    }

    @Override
    public void close() {
        channel.shutdownNow();
        threads.forEach(Thread::interrupt);
        client.close();
    }
}
