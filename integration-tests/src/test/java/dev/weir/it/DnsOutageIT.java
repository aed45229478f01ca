// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.it.ClusterAwait.awaitCluster;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.ThreadLocalRandom;

/// Tests that voters that address each other by host name can elect a controller while DNS is down.
/// Each node runs in a mount namespace with the test's hosts file and `resolv.conf`.
@Tag("failure-detection")
@Order(1)
class DnsOutageIT {

    private static final String LOCAL_HOSTS = "127.0.0.1 localhost\n";

    @TempDir Path directory;

    /// @param queriesTimeOut whether queries time out, instead of failing at once
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void controllerFailsOverDuringAnOutage(boolean queriesTimeOut) throws IOException {
        var server = "127.53.53." + ThreadLocalRandom.current().nextInt(1, 255);
        var names = "127.0.0.1 w1.test w2.test w3.test\n";
        var hosts = Files.writeString(directory.resolve("hosts"), LOCAL_HOSTS + names);
        Files.writeString(
                directory.resolve("resolv.conf"),
                "nameserver " + server + "\noptions timeout:5 attempts:1\n");
        try (var cluster = ProcessCluster.start(directory, 3, new HostnameEnvironment());
                var client = cluster.connect();
                var _ =
                        queriesTimeOut
                                ? new DatagramSocket(new InetSocketAddress(server, 53))
                                : null) {
            cluster.createTopic(client, "t", 3);

            Files.writeString(hosts, LOCAL_HOSTS);
            awaitCluster("every node fails to resolve every name")
                    .atMost(Duration.ofMinutes(2))
                    .until(() -> cluster.nodes().stream().allMatch(DnsOutageIT::hasLoggedOutage));
            cluster.node(cluster.controller(client)).kill();

            cluster.awaitServing(client);
            try (var load = VerifiableWorkload.start("t", 3, cluster.connection())) {
                load.awaitMore(100);
                load.stopAndVerify();
            }
        }
    }

    private static boolean hasLoggedOutage(ClusterNodeProcess node) {
        var log = node.logText();
        return List.of(1, 2, 3).stream().allMatch(id -> log.contains("Cannot resolve w" + id));
    }

    private final class HostnameEnvironment extends ProcessCluster.LoopbackEnvironment {

        @Override
        public List<String> commandPrefix(int node) {
            var script =
                    "mount --bind \"$0/hosts\" /etc/hosts && mount --bind \"$0/resolv.conf\""
                            + " /etc/resolv.conf && exec \"$@\"";
            return List.of("unshare", "--mount", "sh", "-c", script, directory.toString());
        }

        @Override
        public String peerName(int node) {
            return "w" + node + ".test";
        }
    }
}
