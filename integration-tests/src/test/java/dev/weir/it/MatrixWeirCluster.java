// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.ProducerStates;

import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/// Runs the binary of this build for the client compatibility test, [ClientMatrixIT]. Weir has no
/// setting for the expiry of producer states, so the test makes them expire by advancing the nodes'
/// wall clock with libfaketime.
final class MatrixWeirCluster extends MatrixCluster {
    private static final Duration FIRST_JUMP = Duration.ofHours(2);

    private final Path clock = directory.resolve("clock");
    private ProcessCluster cluster;

    MatrixWeirCluster(Path directory) {
        super(directory);
    }

    @Override
    void startProcesses() throws IOException {
        setClock("+0");
        // The faketime command would not pass signals on to the node, so only its library is used.
        var library =
                ShellCommand.run("faketime", "-m", "-f", "+0", "printenv", "LD_PRELOAD").strip();
        var environment =
                new ProcessCluster.LoopbackEnvironment() {
                    @Override
                    public List<String> commandPrefix(int node) {
                        return List.of(
                                TestTools.find("env"),
                                "LD_PRELOAD=" + library,
                                "FAKETIME_TIMESTAMP_FILE=" + clock,
                                "FAKETIME_CACHE_DURATION=1",
                                "FAKETIME_DONT_FAKE_MONOTONIC=1",
                                "FAKETIME_FORCE_MONOTONIC_FIX=0",
                                "NO_FAKE_STAT=1");
                    }

                    @Override
                    public String extraConfig(int node) {
                        return COMMON_CONFIG + "advertised.address=" + advertisedAddress(node);
                    }
                };
        cluster = ProcessCluster.start(directory, NODES.size(), environment);
    }

    private void setClock(String offset) throws IOException {
        Files.move(
                Files.writeString(directory.resolve("clock.new"), offset + "\n"),
                clock,
                StandardCopyOption.ATOMIC_MOVE);
    }

    @Override
    void startProcess(int node) {
        cluster.node(node).start();
    }

    @Override
    void stopProcess(int node, boolean isKilled) {
        assertThat(cluster.node(node).isAlive()).as("node %d runs", node).isTrue();
        if (isKilled) {
            cluster.node(node).kill();
        } else {
            cluster.node(node).terminate();
        }
    }

    @Override
    void killProcesses() {
        if (cluster != null) {
            cluster.close();
        }
    }

    @Override
    int port(int node) {
        return cluster.node(node).port();
    }

    /// A node whose clock has jumped hands its partitions to those that have not noticed a jump
    /// yet. After this first jump, all clocks count as unreliable, so the second one moves no
    /// leader.
    @Override
    void prepareExpiry() throws IOException {
        setClock("+" + FIRST_JUMP.toSeconds());
        for (var node : cluster.nodes()) {
            eventually("node " + node.id() + " notices the jump")
                    .until(() -> node.logText().contains("Time-based retention is suspended"));
        }
    }

    @Override
    void expireProducers(List<TopicPartition> partitions) throws Exception {
        createTopic("clock", NODES.size(), Map.of("message.timestamp.type", "LogAppendTime"));
        long expiryMs =
                System.currentTimeMillis() + FIRST_JUMP.toMillis() + ProducerStates.EXPIRATION_MS;
        setClock("+" + FIRST_JUMP.plusHours(25).toSeconds());
        try (var producer = newProducer(Map.of("enable.idempotence", false))) {
            for (int node : NODES) {
                var probe = new ProducerRecord<>("clock", node - 1, "", "");
                eventually("the clock of node " + node + " has advanced")
                        .until(() -> producer.send(probe).get().timestamp() > expiryMs);
            }
        }
    }
}
