// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.testkit.FreePorts;

import org.apache.kafka.connect.cli.ConnectDistributed;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.net.ConnectException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpRequest.BodyPublishers;
import java.net.http.HttpResponse.BodyHandlers;
import java.nio.file.Files;
import java.nio.file.Path;

/// Runs a Spring application and a Kafka Connect worker on a secure cluster, with only the ACLs and
/// settings of `docs/guides/frameworks.md`.
@Tag("tools")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class FrameworksGuideIT {

    private static final Path ROOT = Path.of("..");

    private static final String APPLICATION =
            """
            package com.example;

            import org.springframework.beans.factory.annotation.Autowired;
            import org.springframework.boot.SpringApplication;
            import org.springframework.boot.autoconfigure.SpringBootApplication;
            import org.springframework.kafka.annotation.KafkaListener;
            import org.springframework.kafka.annotation.RetryableTopic;
            import org.springframework.kafka.core.KafkaTemplate;

            @SpringBootApplication
            public class Billing {
                @Autowired KafkaTemplate<String, String> kafka;

                public static void main(String[] args) {
                    SpringApplication.run(Billing.class, args);
                }

                @RetryableTopic
                @KafkaListener(topics = "orders", groupId = "billing")
                void bill(String order) {
                    if (order.equals("bad")) {
                        throw new IllegalArgumentException(order);
                    }
                    kafka.send("invoices", "invoice for " + order);
                }
            }
            """;

    private Path directory;
    private SecureProcessCluster cluster;

    @BeforeAll
    void startCluster(@TempDir Path home) throws IOException {
        directory = home;
        cluster = new SecureProcessCluster(directory.resolve("cluster"), "");
        cluster.createTopic("orders", 1);
        var orders = Files.writeString(directory.resolve("orders"), "tea\nbad\n");
        weir("produce orders " + orders).assertSucceeded();
    }

    @AfterAll
    void stopCluster() {
        cluster.close();
    }

    @Test
    void springApplicationUsesItsRetryAndDeadLetterTopics() throws Exception {
        var home = directory.resolve("spring");
        var pom = Files.readString(ROOT.resolve("examples/spring-boot/pom.xml"));
        try (var project = new DownstreamProject(home)) {
            // Keeps the example's version of Spring Boot, without its dependencies on Weir.
            project.write(
                    "pom.xml",
                    pom.replaceAll("(?s)<dependency>\\s*<groupId>dev.weir<.*?</dependency>", ""));
            project.write("src/main/java/com/example/Billing.java", APPLICATION);
            project.write("src/main/resources/application.properties", follow("Spring", "billing"));
            var build =
                    project.maven(
                            "compile", "dependency:copy-dependencies", "-DincludeScope=runtime");
            assertThat(build.exitCode()).as(build.outText()).isZero();
        }
        var log = home.resolve("log");
        var application =
                new ProcessBuilder(
                                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                                "-Xmx256m",
                                "-XX:TieredStopAtLevel=1",
                                "-cp",
                                "target/classes:target/dependency/*",
                                "com.example.Billing")
                        .directory(home.toFile())
                        .redirectErrorStream(true)
                        .redirectOutput(log.toFile())
                        .start();
        try {
            awaitCluster("one order is billed, and the other is a dead letter")
                    .untilAsserted(
                            () ->
                                    assertThat(consume("invoices") + consume("orders-dlt"))
                                            .as(Files.readString(log))
                                            .isEqualTo("invoice for tea\nbad\n"));
        } finally {
            application.destroyForcibly().onExit().join();
        }
    }

    /// The sink's orders are not JSON, so they go to its dead-letter topic.
    @Test
    void connectWorkerRunsSourceAndSinkWithDeadLetterTopic() throws Exception {
        var rest = "127.0.0.1:" + FreePorts.next();
        var settings =
                follow("Kafka Connect", "connect").replace("127.0.0.1:8083", rest)
                        + "plugin.discovery=service_load\nexactly.once.source.support=enabled\n";
        var config = Files.writeString(directory.resolve("worker.properties"), settings);
        var log = directory.resolve("connect.log");
        try (var worker = new JavaProcess(ConnectDistributed.class, log, config.toString())) {
            putConnector(
                    worker,
                    "http://" + rest + "/connectors/shop/config",
                    """
                    {"connector.class": "dev.weir.it.FileConnectors$Source", "file": "%s",
                     "topic": "shop.lines", "topic.creation.default.partitions": "6",
                     "topic.creation.default.replication.factor": "3"}
                    """
                            .formatted(directory.resolve("orders")));
            putConnector(
                    worker,
                    "http://" + rest + "/connectors/archive/config",
                    """
                    {"connector.class": "dev.weir.it.FileConnectors$Sink", "file": "%s",
                     "topics": "orders", "errors.tolerance": "all",
                     "errors.deadletterqueue.topic.name": "connect-archive-dlq"}
                    """
                            .formatted(directory.resolve("archive")));

            awaitCluster("both connectors have written the orders")
                    .untilAsserted(
                            () -> {
                                assertThat(consume("shop.lines"))
                                        .as(worker::output)
                                        .contains("tea", "bad");
                                assertThat(consume("connect-archive-dlq"))
                                        .as(worker::output)
                                        .contains("tea", "bad");
                            });
        }
    }

    /// Runs the `weir topic` and `weir acl` commands of a section of the guide, and returns its
    /// properties with the addresses and the profile of this cluster.
    private String follow(String heading, String user) throws IOException {
        var page = Files.readString(ROOT.resolve("docs/guides/frameworks.md"));
        int start = page.indexOf("\n## " + heading + "\n");
        var section = page.substring(start, page.indexOf("\n## ", start + 1));
        section.lines()
                .filter(line -> line.startsWith("weir topic ") || line.startsWith("weir acl "))
                .map(line -> line.substring("weir ".length()).replace("'", ""))
                .forEach(line -> weir(line).assertSucceeded());
        // Every node has the ACLs once it knows a later topic.
        cluster.createTopic("after-acls-of-" + user, 1);
        var profile = cluster.profile(user);
        var bootstrap = (String) cluster.kafkaConfig(profile).get("bootstrap.servers");
        return DownstreamProject.codeBlock(section, "properties")
                .replace("10.0.0.1:9400,10.0.0.2:9400,10.0.0.3:9400", bootstrap)
                .replace("/etc/" + user, profile.toString());
    }

    /// Repeats the request while the worker starts or rebalances.
    private static void putConnector(JavaProcess worker, String url, String json) {
        var request =
                HttpRequest.newBuilder(URI.create(url))
                        .header("Content-Type", "application/json")
                        .PUT(BodyPublishers.ofString(json))
                        .build();
        try (var http = HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build()) {
            awaitCluster("the worker accepts " + url)
                    .ignoreExceptionsInstanceOf(ConnectException.class)
                    .untilAsserted(
                            () -> {
                                worker.assertAlive();
                                var response = http.send(request, BodyHandlers.ofString());
                                assertThat(response.statusCode())
                                        .as(response.body())
                                        .isIn(200, 201);
                            });
        }
    }

    /// Returns the values of a topic as lines, or nothing if the topic does not exist yet.
    private String consume(String topic) {
        return weir("consume " + topic + " --from-beginning --until-end").outText();
    }

    private CliRunner.Result weir(String line) {
        return cluster.run(cluster.adminProfile(), line);
    }
}
