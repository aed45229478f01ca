// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.client.WeirClient;
import dev.weir.common.validation.TopicNameValidator;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// Tests the schema registry's REST API on node processes that are killed and paused.
@Tag("schemas")
class SchemaFailoverIT {
    private static final String TOPIC = TopicNameValidator.SCHEMAS_TOPIC;
    private static final int KILLS = Integer.getInteger("schema.kills", 20);
    private static final int NODES = 3;
    private static final int UNAVAILABLE = 503;

    /// Limits the clients' rate, so that restarting nodes get enough CPU time.
    private static final Duration REQUEST_INTERVAL = Duration.ofMillis(100);

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Map<Integer, String> namesById = new ConcurrentHashMap<>();
    private final AtomicInteger lastName = new AtomicInteger();
    private final Queue<Throwable> violations = new ConcurrentLinkedQueue<>();

    @TempDir private Path directory;
    private ProcessCluster cluster;

    @AfterEach
    void stop() {
        http.shutdownNow();
        cluster.close();
    }

    /// Two schemas get one id while the leader is paused or killed:
    /// <https://github.com/confluentinc/schema-registry/issues/858>
    @Test
    @Timeout(600)
    void idsAreUniqueAndReadableAtEveryNodeThroughKillsAndPauses() {
        cluster = ProcessCluster.start(directory, NODES);
        try (var client = cluster.connect();
                var clients = Executors.newScheduledThreadPool(NODES)) {
            for (var node : cluster.nodes()) {
                var _ =
                        clients.scheduleWithFixedDelay(
                                () -> registerAndRead(node.id()),
                                0,
                                REQUEST_INTERVAL.toMillis(),
                                TimeUnit.MILLISECONDS);
            }
            awaitRegistrations();
            for (int kill = 0; kill < KILLS; kill++) {
                cluster.awaitInSync(client, TOPIC);
                int victim =
                        kill % 4 == 3
                                ? cluster.controller(client)
                                : cluster.leader(client, TOPIC, 0);
                cluster.node(victim).kill();
                awaitRegistrations();
                cluster.restart(victim);
            }
            pauseCoordinator(client);
        }

        assertThat(violations).isEmpty();
        namesById.forEach((id, name) -> cluster.nodes().forEach(node -> awaitRead(node.id(), id)));
        System.out.printf("schemas: %d ids through %d kills%n", namesById.size(), KILLS);
    }

    /// A coordinator that resumes still takes itself for the leader, and lacks the latest schemas.
    private void pauseCoordinator(WeirClient client) {
        cluster.awaitInSync(client, TOPIC);
        var paused = cluster.node(cluster.leader(client, TOPIC, 0));
        paused.pause();
        int id =
                await("a new coordinator")
                        .until(() -> register(paused.id() % NODES + 1), Optional::isPresent)
                        .orElseThrow();
        paused.resume();
        awaitRead(paused.id(), id);
        awaitRegistrations();
    }

    @Test
    void nodeLoadsNoSchemaLibraryAndNoCoordinatorBeforeTheFirstSchema() throws IOException {
        var classes = directory.resolve("classes");
        cluster =
                ProcessCluster.start(
                        directory,
                        1,
                        new ProcessCluster.LoopbackEnvironment() {
                            @Override
                            public List<String> commandPrefix(int node) {
                                return List.of(
                                        "env", "WEIR_JVM_OPTS=-Xlog:class+init:file=" + classes);
                            }
                        });
        await("an empty list").until(() -> send(request(1, "/subjects")).isPresent());

        assertThat(usedParts(classes)).isEmpty();
        await("a registration").until(() -> register(1).isPresent());
        assertThat(usedParts(classes)).containsExactly("org/apache/avro/", "state/SchemaShard'");
    }

    private static List<String> usedParts(Path log) throws IOException {
        var initialized =
                Files.readAllLines(log).stream()
                        .filter(line -> line.contains("Initializing"))
                        .toList();
        return Stream.of(
                        "org/apache/avro/",
                        "com/squareup/wire/",
                        "com/networknt/",
                        "state/SchemaShard'")
                .filter(part -> initialized.stream().anyMatch(line -> line.contains(part)))
                .toList();
    }

    private void awaitRegistrations() {
        int count = namesById.size() + 2 * NODES;
        await("further registrations")
                .until(() -> namesById.size() >= count || !violations.isEmpty());
        assertThat(violations).isEmpty();
    }

    private void registerAndRead(int node) {
        try {
            register(node)
                    .ifPresent(
                            id -> IntStream.rangeClosed(1, NODES).forEach(each -> read(each, id)));
        } catch (AssertionError | RuntimeException e) {
            violations.add(e);
        }
    }

    /// Registers a new schema, and returns its id unless the node or the registry is unavailable.
    private Optional<Integer> register(int node) {
        int number = lastName.incrementAndGet();
        var name = "\"f" + number + "\"";
        var body = new JsonObject();
        body.addProperty(
                "schema",
                "{'type':'record','name':'R','fields':[{'name':%s,'type':'int','default':0}]}"
                        .formatted(name)
                        .replace('\'', '"'));
        var request =
                request(node, "/subjects/s" + number % 5 + "/versions")
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(body.toString()));
        var id =
                send(request)
                        .map(
                                json ->
                                        JsonParser.parseString(json)
                                                .getAsJsonObject()
                                                .get("id")
                                                .getAsInt());
        id.ifPresent(
                each ->
                        assertThat(namesById.put(each, name))
                                .as("another schema of id %d", each)
                                .isNull());
        return id;
    }

    private void awaitRead(int node, int id) {
        if (!read(node, id)) {
            await("schema " + id + " at node " + node).until(() -> read(node, id));
        }
    }

    /// Checks the schema of an id, and returns false if the node or the registry is unavailable.
    private boolean read(int node, int id) {
        var text = send(request(node, "/schemas/ids/" + id + "/schema"));
        text.ifPresent(each -> assertThat(each).contains(namesById.get(id)));
        return text.isPresent();
    }

    private HttpRequest.Builder request(int node, String path) {
        return HttpRequest.newBuilder(URI.create("http://" + cluster.node(node).address() + path))
                .timeout(Duration.ofSeconds(10));
    }

    private Optional<String> send(HttpRequest.Builder request) {
        var response =
                http.sendAsync(request.build(), HttpResponse.BodyHandlers.ofString())
                        .exceptionally(_ -> null)
                        .join();
        if (response == null || response.statusCode() == UNAVAILABLE) {
            return Optional.empty();
        }
        assertThat(response.statusCode())
                .as("%s: %s", response.uri(), response.body())
                .isEqualTo(200);
        return Optional.of(response.body());
    }
}
