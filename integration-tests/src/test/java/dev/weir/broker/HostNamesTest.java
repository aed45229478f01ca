// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ConnectionConfig;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.testkit.FreePorts;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/// Tests host names with underscores, which are not valid in a URL, and IPv6 addresses, which need
/// brackets, in client, inter-node and quorum addresses.
@Tag("long")
class HostNamesTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final String IPV4_MAPPED_HOST = "[::ffff:127.0.0.1]";

    @TempDir private Path directory;

    @Test
    void clientsAndNodesConnectToHostsWithUnderscore() throws Exception {
        try (var first =
                TestCluster.singleNode(directory.resolve("1"), named("weir_1", Map.of()))) {
            var bootstrap = first.config().internalAdvertisedAddress().toString();
            var voter = first.config().quorumListenAddress() + ":" + UUID.randomUUID();
            var second =
                    named(
                            "weir_2",
                            Map.of(
                                    "cluster.id",
                                    first.config().clusterId().toString(),
                                    "node.id",
                                    "2",
                                    "quorum.voters",
                                    "1@" + voter,
                                    "cluster.bootstrap",
                                    bootstrap));
            try (var _ = TestCluster.singleNode(directory.resolve("2"), second)) {
                writeAndRead(first.config().advertisedAddress().toString(), 2);
            }
        }
    }

    @Test
    void votersWithUnderscoreInHostFormQuorum() {
        try (var cluster = TestCluster.builder(directory).nodes(3).voterHost("weir_3").start()) {
            assertThat(cluster.halts()).isEmpty();
        }
    }

    @ParameterizedTest
    @MethodSource("ipv6LoopbackHosts")
    void nodeWithOnlyIpv6AddressesServesClients(String host) throws Exception {
        var settings = new HashMap<String, String>();
        for (var key : new String[] {"listen", "internal.listen", "quorum.listen", "metrics"}) {
            settings.put(key + ".address", host + ":" + FreePorts.next());
        }
        settings.put("quorum.voters", "1@" + settings.get("quorum.listen.address"));
        if (host.equals(IPV4_MAPPED_HOST)) {
            // The configuration does not recognize this form as a loopback address.
            settings.put("insecure.listeners", "true");
        }
        try (var _ = TestCluster.singleNode(directory, settings)) {
            writeAndRead(settings.get("listen.address"), 1);
        }
    }

    private static Map<String, String> named(String host, Map<String, String> overrides) {
        var settings = new HashMap<>(overrides);
        for (var prefix : new String[] {"", "internal."}) {
            int port = FreePorts.next();
            settings.put(prefix + "listen.address", "127.0.0.1:" + port);
            settings.put(prefix + "advertised.address", host + ":" + port);
        }
        return settings;
    }

    private static void writeAndRead(String bootstrap, int nodes) throws Exception {
        var partition = new TopicPartition("t", 0);
        try (var client = WeirClient.connect(ConnectionConfig.of(bootstrap));
                var producer = client.producer(ProducerConfig.DEFAULT);
                var reader = client.reader(ReaderConfig.DEFAULT)) {
            var admin = client.admin();
            assertThat(
                            admin.createTopic(new NewTopic("t", 1, nodes, Map.of()), false)
                                    .getTopic()
                                    .getPartitionsList())
                    .hasSize(1);
            var receipt =
                    producer.send(ProducerRecord.ofUtf8("t", "v"))
                            .get(TIMEOUT.toSeconds(), TimeUnit.SECONDS);
            assertThat(receipt.durableReplicas()).hasSize(nodes);
            reader.assign(partition, StartPosition.EARLIEST);
            assertThat(reader.poll(TIMEOUT)).hasSize(1);
        }
    }

    /// An IPv4-mapped address has the syntax of IPv6, but also works on a machine without IPv6.
    static List<String> ipv6LoopbackHosts() {
        return hasIpv6() ? List.of("[::1]", IPV4_MAPPED_HOST) : List.of(IPV4_MAPPED_HOST);
    }

    private static boolean hasIpv6() {
        try (var _ = new ServerSocket(0, 1, InetAddress.getByName("::1"))) {
            return true;
        } catch (java.io.IOException e) {
            return false;
        }
    }
}
