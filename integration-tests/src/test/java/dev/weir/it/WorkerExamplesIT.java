// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.gson.JsonObject;
import com.google.gson.JsonParser;

import dev.weir.broker.TestCluster;
import dev.weir.broker.api.TestApiClient;
import dev.weir.it.ExampleProcess.Language;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.nio.file.Path;
import java.util.List;
import java.util.stream.IntStream;

/// Runs the queue workers in `examples/`, and the recipes that are built on the one in Python.
@Tag("clients")
class WorkerExamplesIT {

    private static final String TOPIC = "orders";
    private static final String DEAD_LETTERS = "orders-dead";
    private static final String REPLIES = "replies";
    private static final String GROUP = "shipping";
    private static final int JOBS_PER_STEP = 20;

    @TempDir Path directory;

    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void workerRetriesFailingJobAndRejectsMalformedOne(Language language) {
        try (var node = TestCluster.singleNode(directory)) {
            var address = node.address();
            var api = new TestApiClient(node.channel());
            api.append(
                    api.createTopic(TOPIC, 1),
                    TestApiClient.batch(job("Oslo"), "{}", "malformed", job("Rome")));
            run(
                    address,
                    "topic create %s --config errors.deadletterqueue.group.enable=true"
                            .formatted(DEAD_LETTERS));
            run(
                    address,
                    "group config %s --config errors.deadletterqueue.topic.name=%s"
                                    .formatted(GROUP, DEAD_LETTERS)
                            + " --config share.retry.backoff.ms=10");

            try (var worker = ExampleProcess.startWorker(language, "", address, TOPIC, GROUP)) {
                var letters =
                        run(
                                address,
                                "consume "
                                        + DEAD_LETTERS
                                        + " --from-beginning --max-records 2 --format %v:%h\\n");
                worker.awaitPrinted(2);

                assertThat(worker.printed())
                        .containsExactlyInAnyOrder("shipping to Oslo", "shipping to Rome");
                assertThat(letters)
                        .satisfiesExactlyInAnyOrder(
                                letter -> assertDeadLetter(letter, "{}", 5),
                                letter -> assertDeadLetter(letter, "malformed", 1));
            }
        }
    }

    private static void assertDeadLetter(String letter, String value, int deliveries) {
        assertThat(letter)
                .startsWith(value + ":")
                .contains("__dlq.errors.delivery.count=" + deliveries);
    }

    @ParameterizedTest
    @EnumSource(names = {"NODE", "PYTHON"})
    void workerContinuesWhileEachNodeRestarts(Language language) {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            cluster.createTopic(client, TOPIC, 3);
            var nodes = cluster.bootstrap();
            // A job that a restart interrupts is delivered again only when its lock expires.
            run(nodes, "group config " + GROUP + " --config share.record.lock.duration.ms=5000");
            try (var worker = ExampleProcess.startWorker(language, "", nodes, TOPIC, GROUP)) {
                assertShips(cluster, worker, 0);

                // The worker tries the nodes in this order, so each step stops the one it uses.
                for (var id = 1; id <= 3; id++) {
                    if (id == 2) {
                        cluster.node(id).kill();
                    } else {
                        cluster.node(id).terminate();
                    }
                    assertShips(cluster, worker, id);
                    cluster.restart(id);
                    cluster.awaitInSync(client, TOPIC);
                }
            }
        }
    }

    /// Produces the jobs of one step, and waits until the worker has shipped them.
    private static void assertShips(ProcessCluster cluster, ExampleProcess worker, int step) {
        var cities = IntStream.range(0, JOBS_PER_STEP).mapToObj(i -> step + "-" + i).toList();
        var jobs = String.join("\n", cities.stream().map(WorkerExamplesIT::job).toList());
        CliRunner.runWithInput(jobs.getBytes(UTF_8), cluster.withBootstrap("produce", TOPIC))
                .assertSucceeded();
        worker.awaitPrinted((step + 1) * JOBS_PER_STEP);
        assertThat(worker.printed())
                .containsAll(cities.stream().map(city -> "shipping to " + city).toList());
    }

    @Test
    void eachCallerGetsTheReplyToItsOwnRequest() {
        try (var node = TestCluster.singleNode(directory)) {
            var address = node.address();
            var api = new TestApiClient(node.channel());
            var requests = api.createTopic(TOPIC, 1);
            api.createTopic(REPLIES, 1);
            try (var first = call(address, "first");
                    var second = call(address, "second")) {

                // When the server starts after both requests, so both callers can read both replies
                awaitCluster("both requests are stored")
                        .until(() -> api.readAll(requests).getRecordsCount() == 2);
                try (var _ = ExampleProcess.startRequestReply("serve", address, TOPIC, GROUP)) {
                    first.awaitPrinted(1);
                    second.awaitPrinted(1);
                }

                assertThat(first.printed()).containsExactly("FIRST");
                assertThat(second.printed()).containsExactly("SECOND");
            }
        }
    }

    private static ExampleProcess call(String address, String text) {
        return ExampleProcess.startRequestReply("call", address, TOPIC, REPLIES, text);
    }

    @Test
    void spanOfWorkerIsChildOfSpanOfProducer() {
        try (var node = TestCluster.singleNode(directory)) {
            var address = node.address();
            new TestApiClient(node.channel()).createTopic(TOPIC, 1);
            try (var producer =
                            ExampleProcess.startTracing("produce", address, TOPIC, job("Oslo"));
                    var worker = ExampleProcess.startTracing("work", address, TOPIC, GROUP)) {
                producer.finish();
                producer.awaitPrinted(1);
                worker.awaitPrinted(2);

                var sent = lastSpan(producer).getAsJsonObject("context");
                var shipped = lastSpan(worker);
                assertThat(worker.printed().getFirst()).isEqualTo("shipping to Oslo");
                assertThat(shipped.getAsJsonObject("context").get("trace_id").getAsString())
                        .isEqualTo(sent.get("trace_id").getAsString());
                assertThat(shipped.get("parent_id").getAsString())
                        .isEqualTo(sent.get("span_id").getAsString());
            }
        }
    }

    private static JsonObject lastSpan(ExampleProcess process) {
        return JsonParser.parseString(process.printed().getLast()).getAsJsonObject();
    }

    /// Returns a job for which the workers print `shipping to CITY`.
    static String job(String city) {
        return "{\"address\": {\"city\": \"%s\"}}".formatted(city);
    }

    /// Runs a command whose arguments are separated by spaces, and returns its lines of output.
    private static List<String> run(String nodes, String command) {
        return CliRunner.run((command + " --bootstrap " + nodes).split(" ", -1))
                .assertSucceeded()
                .outText()
                .lines()
                .toList();
    }
}
