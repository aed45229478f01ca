// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;

/// A controller whose process ends is followed at once: its broken connection is the sign.
class LostControllerIT {

    /// Far above what the test waits: no timer can do it.
    private static final String FAR = "quorum.election.timeout.ms=60000";

    private static final Duration WAIT = Duration.ofSeconds(40);

    /// A single Raft election can fail: the vote can split, and the first candidate's log can be
    /// the shorter one. The next election is then left to the timer.
    private static final int ATTEMPTS = 3;

    @Test
    void anotherOneIsActiveBeforeAnyTimerEnds(@TempDir Path directory) throws IOException {
        boolean isElected = false;
        for (int attempt = 1; attempt <= ATTEMPTS && !isElected; attempt++) {
            isElected = killController(Files.createDirectory(directory.resolve("run" + attempt)));
        }

        assertThat(isElected).as("a new controller in one of %d attempts", ATTEMPTS).isTrue();
    }

    /// Checks that a follower starts an election, and returns whether that election succeeds.
    private static boolean killController(Path directory) throws IOException {
        try (var cluster = Cluster.start(directory, 3);
                var client = cluster.connect()) {
            // Given followers that would wait for long. They join a leader: a first election with
            // such a timer might take as long.
            int lost = restartFollowersWithLongTimer(cluster, client);

            try (var _ = Load.startInBackground(cluster, client)) {
                long before = earlyElections(cluster);
                long deadlineNs = System.nanoTime() + WAIT.toNanos();
                cluster.node(lost).kill();

                Await.until("an election", WAIT, () -> earlyElections(cluster) > before);
                Await.until(
                        "the end of the election",
                        () ->
                                System.nanoTime() - deadlineNs > 0
                                        || hasOtherController(client, lost));
                if (System.nanoTime() - deadlineNs > 0) {
                    System.out.println(
                            "The first election failed: "
                                    + cluster.nodes().stream().map(ClusterNode::logText).toList());
                    return false;
                }
                cluster.awaitServing(client);
                return true;
            }
        }
    }

    private static boolean hasOtherController(WeirClient client, int lost) {
        return client.admin().describeCluster().controllerId().orElse(lost) != lost;
    }

    private static long earlyElections(Cluster cluster) {
        return cluster.nodes().stream()
                .flatMap(node -> node.logText().lines())
                .filter(line -> line.contains("is gone: this voter stands for election"))
                .count();
    }

    /// Returns the controller, which may change between the restarts on a busy machine.
    private static int restartFollowersWithLongTimer(Cluster cluster, WeirClient client)
            throws IOException {
        var remaining = new ArrayList<>(cluster.nodes());
        while (true) {
            int controller = cluster.controller(client);
            var follower =
                    remaining.stream()
                            .filter(node -> node.id() != controller)
                            .findFirst()
                            .orElse(null);
            if (follower == null) {
                return controller;
            }
            remaining.remove(follower);
            follower.terminate();
            Files.writeString(follower.config(), FAR + "\n", StandardOpenOption.APPEND);
            cluster.restart(follower.id());
        }
    }
}
