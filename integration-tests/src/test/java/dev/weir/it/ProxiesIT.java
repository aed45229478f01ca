// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import dev.weir.api.v1.MetadataServiceGrpc;
import dev.weir.api.v1.WatchMetadataRequest;
import dev.weir.broker.TestCertificates;
import dev.weir.broker.foundation.security.TestAcls;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;
import dev.weir.testkit.Latency;

import io.grpc.Channel;

import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.function.Executable;
import org.junit.jupiter.api.function.ThrowingConsumer;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedDeque;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.UnaryOperator;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests gRPC clients behind nginx, HAProxy and Traefik, each with and without TLS to the nodes.
///
/// Most events are long waits, so all six routes share one cluster and experience each event
/// together. Each test is one event. After it, the [RouteWorkload] of every route must continue
/// without a lost or duplicated record. The events that can break streams come last, because
/// workers hold one delivery throughout the others.
@Tag("proxies")
@Isolated
@Timeout(value = 12, unit = TimeUnit.MINUTES)
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class ProxiesIT {

    private static final String LONG_TOPIC = "long";
    private static final String LONG_CLIENT = "long-client";
    private static final String LONG_STUB = "long-stub";
    private static final String LONG_WORKER = "long-worker";

    private static final int BULK_RECORDS = 200;
    private static final int BULK_RECORD_BYTES = 500_000;

    /// Covers the node's timer, the commit of a removal and the test's polling.
    private static final Duration REMOVAL_TOLERANCE = Duration.ofSeconds(3);

    private final Deque<AutoCloseable> resources = new ConcurrentLinkedDeque<>();
    private final List<ReverseProxy> proxies = new ArrayList<>();
    private final List<ProxyRoute> routes = new ArrayList<>();
    private final List<RouteWorkload> workloads = new ArrayList<>();
    private final AtomicInteger longDeliveries = new AtomicInteger();
    private final CompletableFuture<String> longResult = new CompletableFuture<>();
    private List<RouteClients> longWorkers;
    private long longDeliveryStartNs;
    private Path directory;
    private ProcessCluster cluster;
    private WeirClient direct;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        this.directory = directory;
        var authority = new TestCertificates();
        startCluster(authority);
        var addresses = cluster.nodes().stream().map(node -> node.address()).toList();
        for (var kind : ReverseProxy.Kind.values()) {
            var proxy = closeLater(new ReverseProxy(kind, directory, addresses, authority));
            proxies.add(proxy);
            routes.addAll(proxy.routes());
        }
        var topics = new ArrayList<>(RouteWorkload.BILLING_GROUPS);
        topics.addAll(
                List.of(
                        RouteWorkload.ORDERS,
                        FreezableMembers.TOPIC,
                        LONG_TOPIC,
                        LONG_CLIENT,
                        LONG_STUB));
        createTopics(topics, 3);
        Concurrently.forEach(proxies, ReverseProxy::awaitForwarding);
        // Starting the examples of all routes at once would starve the nodes.
        for (var route : routes) {
            var workload = closeLater(new RouteWorkload(route));
            workloads.add(workload);
            workload.start();
            workload.write();
            workload.verify(direct, 0);
        }
        startLongDeliveries();
    }

    /// Starts nodes that accept clients both with and without TLS.
    private void startCluster(TestCertificates authority) throws Exception {
        for (int node = 1; node <= 3; node++) {
            authority.node(directory.resolve("node-" + node + "/tls"), node);
        }
        var environment =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        // See SecureProcessCluster for the purpose of the session.
                        return List.of("setsid", "env", "WEIR_HEAP=512m");
                    }

                    @Override
                    public String extraConfig(int node) {
                        return """
                        tls.dir=tls
                        insecure.listeners=true
                        insecure.peer.connections=true
                        client.tls.prefer.http2=true
                        console.address=127.0.0.1:%d
                        """
                                        .formatted(FreePorts.next())
                                + ProxyTimeouts.nodeConfig();
                    }
                };
        cluster = closeLater(ProcessCluster.start(directory, 3, environment));
        direct = closeLater(cluster.connect());
        direct.admin().security().createUser(ProxyRoute.USER, ProxyRoute.PASSWORD);
        var acls =
                Stream.of("TOPIC *", "GROUP *", "TRANSACTIONAL_ID *", "CLUSTER")
                        .map(
                                resource ->
                                        TestAcls.binding(
                                                ProxyRoute.USER + " ALLOW ALL " + resource));
        try (var kafka = Admin.create(Map.of("bootstrap.servers", cluster.bootstrap()))) {
            kafka.createAcls(acls.toList()).all().get();
        }
    }

    private void startLongDeliveries() {
        UnaryOperator<String> handler =
                _ -> {
                    longDeliveries.incrementAndGet();
                    return longResult.join();
                };
        longWorkers = connectToEachRoute();
        for (var worker : longWorkers) {
            worker.startTransformer(LONG_TOPIC, LONG_CLIENT, handler);
            worker.startWorker(
                    LONG_TOPIC,
                    LONG_WORKER,
                    value -> {
                        var _ = handler.apply(value);
                    });
            new StubReaders(worker).transformWithHeartbeats(LONG_TOPIC, LONG_STUB, handler);
        }
        writeDirectly(LONG_TOPIC);
        await("all workers have their delivery")
                .until(() -> longDeliveries.get() >= 3 * routes.size());
        longDeliveryStartNs = System.nanoTime();
    }

    @AfterAll
    void stop() {
        longResult.complete("stopped");
        assertAll(resources.stream().map(resource -> resource::close));
    }

    @Test
    @Order(1)
    void idleStreamsStayOpen() throws Throwable {
        assertNoStreamEnds(() -> Thread.sleep(ProxyTimeouts.PAUSE));
    }

    @Test
    @Order(2)
    void streamsOfSlowHandlersStayOpen() throws Throwable {
        assertNoStreamEnds(
                () -> {
                    var release = new CompletableFuture<Boolean>();
                    try {
                        Concurrently.forEach(
                                workloads, workload -> workload.blockHandlersUntil(release));
                        Thread.sleep(ProxyTimeouts.PAUSE);
                    } finally {
                        release.complete(true);
                    }
                });
    }

    @Test
    @Order(3)
    void frozenMembersAreRemovedAndTheirGroupsContinue() {
        var timeouts = new TreeMap<String, Duration>();
        var arguments =
                new ArrayList<>(List.of(String.valueOf(ProxyTimeouts.processingTimeoutMs())));
        for (var route : routes) {
            arguments.add(route.toArgument());
            timeouts.put(route.qualify(FreezableMembers.SHARE_GROUP), ProxyTimeouts.SESSION);
            timeouts.put(route.qualify(FreezableMembers.CLIENT), ProxyTimeouts.SESSION);
            timeouts.put(
                    route.qualify(FreezableMembers.STUB_WITH_HEARTBEATS), ProxyTimeouts.SESSION);
            timeouts.put(route.qualify(FreezableMembers.STUB), ProxyTimeouts.PROCESSING);
        }
        // The examples have the default timeout, so a shortened run resumes them before it expires.
        if (ProxyTimeouts.ARE_DEFAULTS) {
            workloads.stream()
                    .flatMap(RouteWorkload::exampleGroups)
                    .forEach(group -> timeouts.put(group, ProxyTimeouts.PROCESSING));
        }
        var examples = workloads.stream().flatMap(RouteWorkload::exampleProcesses).toList();
        try (var members =
                new JavaProcess(
                        FreezableMembers.class,
                        directory.resolve("members.log"),
                        arguments.toArray(String[]::new))) {
            awaitCluster("all members have joined")
                    .pollInterval(Duration.ofMillis(500))
                    .failFast(members::assertAlive)
                    .until(() -> timeouts.keySet().stream().allMatch(this::hasJoined));
            signal("-STOP", examples);
            Concurrently.forEach(workloads, RouteWorkload::write);
            signal("-STOP", List.of(members.handle()));
            long frozenNs = System.nanoTime();
            writeDirectly(FreezableMembers.TOPIC);

            assertRemovedWithin(timeouts, frozenNs);
            Concurrently.forEach(routes, this::assertSuccessorsCommit);
        } finally {
            signal("-CONT", examples);
        }
        assertWorkloadsContinue();
    }

    private boolean hasJoined(String group) {
        if (group.endsWith(FreezableMembers.SHARE_GROUP)) {
            // The group starts in a partition only after the worker was told that it has joined.
            return direct
                    .admin()
                    .shareGroups()
                    .describeWithoutBacklog(group)
                    .getPartitionsList()
                    .stream()
                    .anyMatch(partition -> partition.hasStartOffset());
        }
        return direct.admin().describeGroup(group).getPartitionsList().stream()
                .anyMatch(partition -> !partition.getOwner().isEmpty());
    }

    private void assertRemovedWithin(Map<String, Duration> timeouts, long frozenNs) {
        var removals = new TreeMap<String, Duration>();
        awaitCluster("all frozen members are removed")
                .atMost(Collections.max(timeouts.values()).plus(ProxyTimeouts.SESSION))
                .pollInterval(Duration.ofMillis(200))
                .untilAsserted(
                        () -> {
                            var emptyGroups = new HashSet<>(timeouts.keySet());
                            direct.admin().listGroups().getGroupsList().stream()
                                    .filter(group -> group.getMembers() > 0)
                                    .forEach(group -> emptyGroups.remove(group.getGroup()));
                            direct.admin().shareGroups().list().getGroupsList().stream()
                                    .filter(group -> group.getMembers() > 0)
                                    .forEach(group -> emptyGroups.remove(group.getGroup()));
                            emptyGroups.forEach(
                                    group -> removals.putIfAbsent(group, since(frozenNs)));
                            assertThat(removals).containsOnlyKeys(timeouts.keySet());
                        });
        removals.forEach((group, time) -> Latency.report("removal of " + group, time));
        assertThat(timeouts)
                .allSatisfy(
                        (group, timeout) ->
                                assertThat(removals.get(group))
                                        .isLessThan(timeout.plus(REMOVAL_TOLERANCE)));
    }

    private void assertSuccessorsCommit(ProxyRoute route) {
        try (var successors = new RouteClients(route)) {
            successors.startWorker(FreezableMembers.TOPIC, FreezableMembers.SHARE_GROUP, _ -> {});
            for (var group : FreezableMembers.GROUPS) {
                var received = new CopyOnWriteArrayList<String>();
                new StubReaders(successors)
                        .consume(FreezableMembers.TOPIC, group, 0, received::add);
                awaitFirstCommit(successors, group);
                assertThat(received).hasSize(1);
            }
            awaitFirstAccept(successors, FreezableMembers.SHARE_GROUP);
        }
    }

    /// Traefik ends a bidirectional stream after 60 s, although it carries messages:
    /// <https://github.com/traefik/traefik/issues/10652>
    @Test
    @Order(4)
    void workersWithHeartbeatsCommitALongDeliveryOnce() throws InterruptedException {
        Thread.sleep(ProxyTimeouts.LONG_DELIVERY.minus(since(longDeliveryStartNs)));
        Latency.reportSince("processing of the long delivery", longDeliveryStartNs);
        longResult.complete("done");

        Concurrently.forEach(
                longWorkers,
                worker -> {
                    awaitFirstAccept(worker, LONG_WORKER);
                    for (var group : List.of(LONG_CLIENT, LONG_STUB)) {
                        awaitFirstCommit(worker, group);
                        var results = worker.route().qualify(group);
                        await("one result in " + results)
                                .untilAsserted(
                                        () ->
                                                assertThat(
                                                                RouteWorkload.committedValues(
                                                                                direct, results)
                                                                        .values())
                                                        .containsExactly("done"));
                    }
                });
        assertThat(longDeliveries).as("calls of the handlers").hasValue(3 * routes.size());
        longWorkers.forEach(RouteClients::close);
    }

    /// Calls of a Python client fail while nginx reloads:
    /// <https://github.com/grpc/grpc/issues/24069>
    @Test
    @Order(5)
    void streamsStayOpenWhileProxiesReload() throws Throwable {
        var errorsBefore = workloads.stream().flatMap(RouteWorkload::retriedErrorsOfStubs).toList();

        whileWriting(() -> Concurrently.forEach(proxies, ReverseProxy::reload));

        assertWorkloadsContinue();
        // The access logs cannot show this, because grpc-js ends its own streams after a GOAWAY.
        assertThat(workloads.stream().flatMap(RouteWorkload::retriedErrorsOfStubs))
                .isEqualTo(errorsBefore);
    }

    @Test
    @Order(6)
    void oneStreamCarries100MegabytesInEachDirection() {
        createTopics(List.of("bulk"), 1);
        var applications = connectToEachRoute();
        try {
            Concurrently.forEach(applications, ProxiesIT::transferBulk);
            assertWorkloadsContinue();
        } finally {
            applications.forEach(RouteClients::close);
            routes.forEach(route -> direct.admin().deleteTopic(route.qualify("bulk")));
        }
    }

    private static void transferBulk(RouteClients clients) throws Exception {
        var numbers = IntStream.range(0, BULK_RECORDS).mapToObj(String::valueOf).toList();
        var received = new CopyOnWriteArrayList<String>();
        new StubReaders(clients)
                .consume(
                        "bulk",
                        "bulk",
                        0,
                        value -> received.add(value.substring(BULK_RECORD_BYTES)));
        var writer = new StubWriters(clients, "bulk");
        var padding = " ".repeat(BULK_RECORD_BYTES);
        long startNs = System.nanoTime();
        for (var number : numbers) {
            writer.produce(padding + number);
        }
        await("all records are received")
                .failFast(clients::assertNoFailure)
                .until(() -> received.size() >= BULK_RECORDS);
        Latency.reportSince("100 MB in each direction through " + clients, startNs);
        assertThat(received).isEqualTo(numbers);
        assertThat(clients.retriedErrors()).as("broken streams").isEmpty();
    }

    @Test
    @Order(7)
    void nginxIngressSlowsDownAClientThatKeepsReopeningStreams() throws Throwable {
        var route = proxies.get(ReverseProxy.Kind.NGINX.ordinal()).routes().getLast();
        var channel = route.newIngressChannel();
        resources.push(channel::shutdownNow);
        long startNs = System.nanoTime();

        Concurrently.forEach(Collections.nCopies(25, channel), each -> reopenWatch(each, 4));

        assertThat(since(startNs))
                .as("100 streams: 20 at once, and then 10 per second")
                .isGreaterThan(Duration.ofSeconds(7));
        assertWorkloadsContinue();
    }

    private static void reopenWatch(Channel channel, int times) throws Exception {
        for (int i = 0; i < times; i++) {
            var watch =
                    MetadataServiceGrpc.newBlockingV2Stub(channel)
                            .watchMetadata(WatchMetadataRequest.getDefaultInstance());
            assertThat(watch.read()).isNotNull();
            watch.cancel("the test reopens the stream", null);
        }
    }

    @Test
    @Order(8)
    void clientsContinueAfterNginxAndHaproxyAreKilled() throws Throwable {
        // A starting Traefik responds with 404, which gRPC reports as the permanent UNIMPLEMENTED.
        var killed =
                proxies.stream()
                        .filter(proxy -> proxy.kind() != ReverseProxy.Kind.TRAEFIK)
                        .toList();

        whileWriting(() -> Concurrently.forEach(killed, ReverseProxy::killAndRestart));

        assertWorkloadsContinue();
    }

    @Test
    @Order(9)
    void clientsContinueAfterANodeIsKilled() throws Throwable {
        var endedBefore = endedStreams();

        whileWriting(
                () -> {
                    cluster.node(cluster.controller(direct)).kill();
                    cluster.awaitServing(direct);
                });

        assertWorkloadsContinue();
        for (var proxy : proxies) {
            assertThat(proxy.endedStreams())
                    .as("the access log shows the broken streams")
                    .anyMatch(line -> !endedBefore.contains(line));
        }
    }

    /// Clients hide a broken stream by opening another, so this checks the proxies' access logs.
    private void assertNoStreamEnds(Executable event) throws Throwable {
        try (var replacedJoins = new ReplacedJoins()) {
            var endedBefore = endedStreams();
            event.execute();
            assertWorkloadsContinue();
            var ended = endedStreams().stream().filter(line -> !endedBefore.contains(line));
            assertThat(replacedJoins.removeFrom(ended.toList())).isEmpty();
        }
    }

    private List<String> endedStreams() throws IOException {
        var lines = new ArrayList<String>();
        for (var proxy : proxies) {
            lines.addAll(proxy.endedStreams());
        }
        return lines;
    }

    private void whileWriting(Executable event) throws Throwable {
        var rounds = new AtomicInteger();
        var isOver = new AtomicBoolean();
        ThrowingConsumer<RouteWorkload> writeUntilOver =
                workload -> {
                    while (!isOver.get()) {
                        workload.write();
                        rounds.incrementAndGet();
                    }
                };
        var writing =
                CompletableFuture.runAsync(
                        () -> Concurrently.forEach(workloads, writeUntilOver),
                        Thread.ofPlatform().daemon()::start);
        try {
            await("writes are in progress").until(() -> rounds.get() >= workloads.size());
            event.execute();
        } finally {
            isOver.set(true);
        }
        writing.join();
    }

    private void assertWorkloadsContinue() {
        // A new topic is a change that the metadata watches must report.
        long metadataOffset =
                direct.admin()
                        .createTopic(new NewTopic("watched-" + UUID.randomUUID(), 1, 1, Map.of()))
                        .getMetadataOffset();
        for (var workload : workloads) {
            workload.write();
            workload.verify(direct, metadataOffset);
        }
    }

    private void awaitFirstCommit(RouteClients clients, String group) {
        var name = clients.route().qualify(group);
        awaitCluster(name + " commits")
                .failFast(clients::assertNoFailure)
                .until(() -> RouteWorkload.committedOffset(direct, name) == 1);
    }

    private void awaitFirstAccept(RouteClients clients, String shareGroup) {
        var name = clients.route().qualify(shareGroup);
        awaitCluster(name + " accepts")
                .failFast(clients::assertNoFailure)
                .until(() -> RouteWorkload.shareStartOffset(direct, name) == 1);
    }

    /// Creates the topics for each route, and waits until all nodes know them.
    private void createTopics(List<String> topics, int replicationFactor) {
        for (var topic : topics) {
            Concurrently.forEach(
                    routes,
                    route ->
                            direct.admin()
                                    .createTopic(
                                            new NewTopic(
                                                    route.qualify(topic),
                                                    1,
                                                    replicationFactor,
                                                    Map.of())));
        }
        cluster.createTopic(direct, "after-" + topics.getLast(), 1);
    }

    /// Writes one record to the topic of each route.
    private void writeDirectly(String topic) {
        try (var producer = direct.producer(ProducerConfig.DEFAULT)) {
            Concurrently.forEach(
                    routes,
                    route ->
                            producer.send(ProducerRecord.ofUtf8(route.qualify(topic), "task"))
                                    .join());
        }
    }

    private List<RouteClients> connectToEachRoute() {
        return routes.stream().map(route -> closeLater(new RouteClients(route))).toList();
    }

    private <T extends AutoCloseable> T closeLater(T resource) {
        resources.push(resource);
        return resource;
    }

    private static void signal(String signal, List<ProcessHandle> processes) {
        var pids = processes.stream().map(process -> String.valueOf(process.pid()));
        ShellCommand.run(Stream.concat(Stream.of("kill", signal), pids).toArray(String[]::new));
    }

    private static Duration since(long startNs) {
        return Duration.ofNanos(System.nanoTime() - startNs);
    }
}
