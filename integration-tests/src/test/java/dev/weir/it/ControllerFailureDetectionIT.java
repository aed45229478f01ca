// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import dev.weir.client.AdminResults;
import dev.weir.client.NewTopic;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Map;

/// Tests that a new controller is elected as soon as the active controller's process exits. The
/// voters must detect the broken connection, because their election timeout is too long to fire.
@Tag("long")
class ControllerFailureDetectionIT {

    /// Longer than [#TIMEOUT], so the election timer cannot make the tests pass.
    private static final String LONG_ELECTION_TIMEOUT = "quorum.election.timeout.ms=60000";

    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    @Test
    void electsNewControllerBeforeElectionTimeout(@TempDir Path directory) throws IOException {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            // Given followers with a long election timeout. It is set only after a leader exists,
            // because the first election could otherwise take that long.
            int oldController = restartFollowersWithLongTimer(cluster, client);

            try (var _ = VerifiableWorkload.startInBackground(cluster, client)) {
                cluster.node(oldController).kill();

                awaitCluster("a new controller")
                        .atMost(TIMEOUT)
                        .until(() -> hasOtherController(client, oldController));
                cluster.awaitServing(client);
            }
        }
    }

    @Test
    void retriesFailedElectionBeforeTimerExpires(@TempDir Path directory) throws IOException {
        try (var cluster = ProcessCluster.start(directory, 3);
                var client = cluster.connect()) {
            int oldController = restartFollowersWithLongTimer(cluster, client);
            // This voter misses entries, so it cannot win an election after its restart.
            var lagging = cluster.node(oldController % 3 + 1);
            lagging.terminate();
            client.admin().createTopic(new NewTopic("missed", 1, 1, Map.of()), false);
            long before = earlyElections(cluster);

            // The first election fails, because only one voter is running.
            cluster.node(oldController).kill();
            awaitCluster("an election")
                    .atMost(TIMEOUT)
                    .until(() -> earlyElections(cluster) > before);
            lagging.start();

            awaitCluster("a new controller")
                    .atMost(TIMEOUT)
                    .until(() -> hasOtherController(client, oldController));
        }
    }

    private static boolean hasOtherController(WeirClient client, int oldController) {
        return AdminResults.controllerId(client.admin().describeCluster()).orElse(oldController)
                != oldController;
    }

    private static long earlyElections(ProcessCluster cluster) {
        return cluster.nodes().stream()
                .flatMap(node -> node.logText().lines())
                .filter(line -> line.contains("has exited; starting an election"))
                .count();
    }

    /// Restarts each follower with the long election timeout. Returns the active controller, which
    /// may change between the restarts on a busy machine.
    private static int restartFollowersWithLongTimer(ProcessCluster cluster, WeirClient client)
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
            Files.writeString(
                    follower.config(), LONG_ELECTION_TIMEOUT + "\n", StandardOpenOption.APPEND);
            cluster.restart(follower.id());
        }
    }
}
