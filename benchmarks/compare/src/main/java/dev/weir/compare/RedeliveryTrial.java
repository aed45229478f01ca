// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.UUID;

/// Measures how soon the records of a killed gRPC worker reach another worker of its share group.
/// The group has default settings, so the time includes any retry delay that applies by default.
final class RedeliveryTrial {
    private static final String TOPIC = "redelivery";
    private static final int HELD_RECORDS = 100;
    private static final int RECORD_BYTES = 100;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

    private final BenchmarkSession session;
    private final SystemUnderTest weir;

    /// Creates and fills the topic.
    RedeliveryTrial(BenchmarkSession session, SystemUnderTest weir) {
        this.session = session;
        this.weir = weir;
        weir.createTopic(
                new SystemUnderTest.TopicSpec(
                        TOPIC,
                        1,
                        BenchmarkClusterOptions.NODES,
                        BenchmarkClusterOptions.MIN_IN_SYNC,
                        true));
        // The surviving worker shows that it is connected by accepting the additional record.
        weir.kafkaClients()
                .writeBacklog(
                        new SystemUnderTest.ThroughputWorkload(
                                TOPIC, RECORD_BYTES, HELD_RECORDS + 1));
    }

    /// Returns the milliseconds from SIGKILL until the other worker has accepted all the records.
    double measureMs() throws IOException {
        var group = "redelivery-" + UUID.randomUUID();
        var stalled = startStalledWorker(group);
        var client = WeirClientLoader.loadQueueClient(weir.bootstrap(), TOPIC);
        try (var survivor = new QueueWorkers(client, group, 1, HELD_RECORDS)) {
            WaitUtils.until("only the free record accepted", () -> survivor.accepted() == 1);
            long startNs = System.nanoTime();
            stalled.destroyForcibly();
            WaitUtils.until(
                    "the killed worker's records accepted",
                    POLL_INTERVAL,
                    () -> survivor.accepted() > HELD_RECORDS);
            return (System.nanoTime() - startNs) / 1e6;
        }
    }

    private Process startStalledWorker(String group) throws IOException {
        var command = WeirClientLoader.javaCommand("StalledWorker");
        command.addAll(List.of(weir.bootstrap(), TOPIC, group, String.valueOf(HELD_RECORDS)));
        var log = session.directory().resolve("stalled-worker.err");
        var process = session.processes().startPiped(command, Map.of(), log);
        if (process.inputReader().readLine() == null) {
            throw new ComparisonException(
                    "the worker exited before it could be killed: " + Files.readString(log));
        }
        return process;
    }
}
