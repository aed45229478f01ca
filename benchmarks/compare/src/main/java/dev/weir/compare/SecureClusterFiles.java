// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/// The output of `weir cluster init` for nodes on 127.0.0.1. Kafka's brokers and clients use the
/// same certificates as Weir's.
///
/// @param directory the directory to which the command wrote the files (`--out`)
/// @param bootstrap the client addresses of Weir's nodes
record SecureClusterFiles(Path directory, String bootstrap) {
    private static final int PORTS_PER_NODE = 5;

    /// A range of ports below those that the operating system uses for outgoing connections.
    private static final int MIN_PORT = 10_000;

    private static final int MAX_PORT = 20_000;

    /// Runs `weir cluster init` with free ports.
    static SecureClusterFiles create(
            ChildProcessManager processes,
            String binary,
            Map<String, String> environment,
            int nodes,
            Path directory) {
        int firstPort = freePorts(nodes * PORTS_PER_NODE);
        var hosts =
                IntStream.range(0, nodes)
                        .mapToObj(i -> "127.0.0.1:" + (firstPort + i * PORTS_PER_NODE))
                        .collect(Collectors.joining(","));
        processes.run(
                "weir-cluster-init",
                List.of(binary, "cluster", "init", "--hosts", hosts, "--out", directory.toString()),
                environment);
        return new SecureClusterFiles(directory, hosts);
    }

    Path nodeDirectory(int id) {
        return directory.resolve("node-" + id);
    }

    Path adminProfile() {
        return directory.resolve("admin");
    }

    /// Returns the settings of a Kafka client that authenticates with the admin's certificate.
    Path kafkaClientSettings() {
        return adminProfile().resolve("kafka.properties");
    }

    /// Returns the lines of `server.properties` that make all listeners of a Kafka node require
    /// mutual TLS.
    ///
    /// @param home receives the node's key store
    List<String> kafkaServerSettings(int id, Path home) {
        var tls = nodeDirectory(id).resolve("tls");
        var keyStore = home.resolve("keystore.pem");
        try {
            Files.writeString(
                    keyStore,
                    Files.readString(tls.resolve("tls.key"))
                            + Files.readString(tls.resolve("tls.crt")));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return List.of(
                "ssl.keystore.type=PEM",
                "ssl.keystore.location=" + keyStore,
                "ssl.truststore.type=PEM",
                "ssl.truststore.location=" + tls.resolve("ca.crt"),
                "ssl.client.auth=required");
    }

    /// Returns the first of `count` consecutive free ports.
    private static int freePorts(int count) {
        while (true) {
            int first = ThreadLocalRandom.current().nextInt(MIN_PORT, MAX_PORT);
            if (IntStream.range(first, first + count).allMatch(SecureClusterFiles::isFree)) {
                return first;
            }
        }
    }

    private static boolean isFree(int port) {
        try (var _ = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            return true;
        } catch (IOException _) {
            return false;
        }
    }
}
