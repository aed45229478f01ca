// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.Await;

import org.awaitility.core.ConditionFactory;
import org.junit.jupiter.api.function.ThrowingConsumer;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/// Runs every kind of gRPC client through one [ProxyRoute]: stubs of all six streams, Weir's client
/// and the examples. All writers write to the route's topic `orders`, and each reader reads all of
/// it in a group of its own. The clients stay connected, and are idle between calls.
///
/// Not thread-safe.
final class RouteWorkload implements AutoCloseable {

    static final String ORDERS = "orders";

    /// The groups that write one invoice for each order, each to the topic with its name.
    static final List<String> BILLING_GROUPS =
            List.of("bill-client", "bill-stub", "bill-PYTHON", "bill-NODE");

    private static final String SHARE_GROUP = "workers";
    private static final String INVOICE = "invoice for ";

    /// More than the capacity of a pipe and of its reader's buffers.
    private static final int PIPE_FILLING_BYTES = 200_000;

    private final ProxyRoute route;
    private final RouteClients clients;
    private final Map<String, ThrowingConsumer<String>> writers = new TreeMap<>();
    private final Map<String, Supplier<Collection<String>>> receivedByGroup = new TreeMap<>();
    private final Map<String, ExampleProcess> examples = new TreeMap<>();
    private final List<Runnable> closeActions = new ArrayList<>();
    private final Set<String> written = ConcurrentHashMap.newKeySet();
    private final AtomicLong stubMetadataOffset = new AtomicLong();
    private final AtomicLong clientMetadataOffset = new AtomicLong();
    private volatile CompletableFuture<?> handlerRelease = CompletableFuture.completedFuture(true);
    private int round;

    RouteWorkload(ProxyRoute route) {
        this.route = route;
        clients = new RouteClients(route);
    }

    void start() throws Exception {
        startStubs();
        startClient();
        startExamples();
    }

    private void startStubs() throws Exception {
        var stubs = new StubWriters(clients, ORDERS);
        writers.put("stub-produce", stubs::produce);
        writers.put("stub-transact", stubs::transact);
        var readers = new StubReaders(clients);
        readers.consume(ORDERS, "stub", 0, handler("stub"));
        readers.transformWithHeartbeats(ORDERS, "bill-stub", this::invoice);
        var position = new AtomicLong();
        readers.fetch(ORDERS, position);
        readers.join(ORDERS, "join", position);
        readers.watch(stubMetadataOffset);
    }

    private void startClient() {
        var topic = route.qualify(ORDERS);
        var producer = clients.client().producer(ProducerConfig.DEFAULT);
        closeActions.add(producer::close);
        writers.put(
                "client-produce",
                value -> producer.send(ProducerRecord.ofUtf8(topic, value)).join());
        var transactions = clients.client().transactions(route.qualify("client"));
        closeActions.add(transactions::close);
        writers.put(
                "client-transact",
                value -> transactions.run(tx -> tx.send(ProducerRecord.ofUtf8(topic, value))));
        clients.startConsumer(ORDERS, "client", handler("client"));
        clients.startWorker(ORDERS, SHARE_GROUP, handler(SHARE_GROUP));
        clients.startTransformer(ORDERS, "bill-client", this::invoice);
        clients.start(
                () -> {
                    try (var watch = clients.client().admin().watchMetadata(OptionalLong.empty())) {
                        while (!Thread.currentThread().isInterrupted()) {
                            watch.next(Await.TIMEOUT)
                                    .ifPresent(
                                            update ->
                                                    clientMetadataOffset.set(
                                                            update.getMetadataOffset()));
                        }
                    }
                });
    }

    private void startExamples() {
        var address = route.stubAddress();
        var topic = route.qualify(ORDERS);
        for (var language : ExampleProcess.Language.values()) {
            var producer = ExampleProcess.start(language, "", "produce", address, topic);
            examples.put("produce-" + language, producer);
            writers.put("example-" + language, value -> producer.write(List.of(value)));

            var group = "consume-" + language;
            var consumer =
                    ExampleProcess.start(
                            language, "", "consume", address, topic, route.qualify(group));
            examples.put(group, consumer);
            receivedByGroup.put(group, consumer::printed);

            var billing = "bill-" + language;
            if (BILLING_GROUPS.contains(billing)) {
                var name = route.qualify(billing);
                examples.put(
                        billing,
                        ExampleProcess.startPayments(language, "bill", address, topic, name, name));
            }
        }
    }

    private Consumer<String> handler(String group) {
        Set<String> received = ConcurrentHashMap.newKeySet();
        receivedByGroup.put(group, () -> received);
        return value -> {
            handlerRelease.join();
            received.add(value);
        };
    }

    private String invoice(String order) {
        handlerRelease.join();
        return INVOICE + order;
    }

    /// Writes one order with each writer, in parallel. Waits for all writers but the examples.
    void write() {
        round++;
        Concurrently.forEach(
                writers.entrySet(),
                writer -> {
                    var order = writer.getKey() + " " + round;
                    written.add(order);
                    writer.getValue().accept(order);
                });
    }

    /// Writes orders whose handlers block until `release` completes. An example that prints orders
    /// blocks because nothing reads its output.
    void blockHandlersUntil(CompletableFuture<?> release) throws Throwable {
        handlerRelease = release;
        examples.values().forEach(example -> example.holdOutputUntil(release));
        write();
        written.add("padded");
        Objects.requireNonNull(writers.get("stub-produce"))
                .accept("padded" + " ".repeat(PIPE_FILLING_BYTES));
    }

    Stream<String> retriedErrorsOfStubs() {
        return clients.retriedErrors().stream();
    }

    Stream<ProcessHandle> exampleProcesses() {
        return examples.values().stream().map(ExampleProcess::handle);
    }

    /// Returns the full names of the groups whose member is an example.
    Stream<String> exampleGroups() {
        return consumerGroups().filter(examples::containsKey).map(route::qualify);
    }

    private Stream<String> consumerGroups() {
        return Stream.of(receivedByGroup.keySet(), BILLING_GROUPS, List.of("join"))
                .flatMap(Collection::stream)
                .filter(group -> !group.equals(SHARE_GROUP));
    }

    /// Waits until every group has received and committed every order, and both watches have
    /// reached an offset. Then checks the stored orders and invoices.
    ///
    /// @param direct a client that does not use the proxy
    void verify(WeirClient direct, long metadataOffset) {
        receivedByGroup.forEach(
                (group, received) ->
                        awaitClients(group + " receives all orders")
                                .untilAsserted(
                                        () ->
                                                assertThat(
                                                                received.get().stream()
                                                                        .map(String::strip))
                                                        .containsAll(written)));
        awaitClients("the stub's watch advances")
                .until(() -> stubMetadataOffset.get() >= metadataOffset);
        awaitClients("the client's watch advances")
                .until(() -> clientMetadataOffset.get() >= metadataOffset);
        awaitClients("all orders are committed and billed")
                .untilAsserted(() -> assertStored(direct));
    }

    private void assertStored(WeirClient direct) {
        var orders = committedValues(direct, route.qualify(ORDERS));
        assertThat(orders.values()).containsExactlyInAnyOrderElementsOf(written);
        for (var group : consumerGroups().map(route::qualify).toList()) {
            assertThat(committedOffset(direct, group))
                    .as("offset of %s", group)
                    .isGreaterThan(orders.lastKey());
        }
        assertThat(shareStartOffset(direct, route.qualify(SHARE_GROUP)))
                .as("finished by the workers")
                .isGreaterThan(orders.lastKey());
        var invoices = orders.values().stream().map(order -> INVOICE + order).toList();
        for (var group : BILLING_GROUPS) {
            assertThat(committedValues(direct, route.qualify(group)).values())
                    .as(group)
                    .containsExactlyElementsOf(invoices);
        }
    }

    private ConditionFactory awaitClients(String description) {
        return awaitCluster(route.name() + ": " + description)
                .pollInterval(Duration.ofMillis(300))
                .failFast(this::assertRunning);
    }

    private void assertRunning() {
        clients.assertNoFailure();
        examples.forEach(
                (name, example) ->
                        assertThat(example.handle().isAlive())
                                .as("%s is running", route.qualify(name))
                                .isTrue());
    }

    /// Returns the offset of a group that reads one partition, or 0 if it has none.
    static long committedOffset(WeirClient client, String group) {
        var offsets = client.admin().listGroupOffsets(group, List.of()).getOffsetsList();
        return offsets.isEmpty() ? 0 : offsets.getFirst().getOffset();
    }

    /// Returns the start offset of a share group that reads one partition.
    static long shareStartOffset(WeirClient client, String group) {
        return client.admin()
                .shareGroups()
                .describeWithoutBacklog(group)
                .getPartitions(0)
                .getStartOffset();
    }

    /// Returns the values of a topic with one partition by offset, without their padding.
    static NavigableMap<Long, String> committedValues(WeirClient client, String topic) {
        var values = new TreeMap<Long, String>();
        var partition = new TopicPartition(topic, 0);
        try (var reader = client.reader(ReaderConfig.DEFAULT)) {
            long end = reader.endOffset(partition);
            reader.assign(partition, StartPosition.EARLIEST);
            Await.repeatUntil(
                    "the end of " + topic,
                    Await.TIMEOUT,
                    () -> reader.position(partition).orElse(0) >= end,
                    () ->
                            reader.poll(Duration.ofMillis(20))
                                    .forEach(
                                            record ->
                                                    values.put(
                                                            record.offset(),
                                                            RouteClients.value(record).strip())));
        }
        return values;
    }

    @Override
    public String toString() {
        return route.name();
    }

    @Override
    public void close() {
        examples.values().forEach(ExampleProcess::kill);
        closeActions.forEach(Runnable::run);
        clients.close();
    }
}
