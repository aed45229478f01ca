// SPDX-License-Identifier: Apache-2.0
package dev.weir.benchmarks;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.stream.Stream;

/// A formatted single-node cluster in a temporary directory, which benchmarks start as a child
/// process.
///
/// @param binary the path of the `weir` binary
/// @param bootstrap the node's client address
record SingleNodeCluster(Path binary, Path directory, String bootstrap) implements AutoCloseable {

    /// Formats a new directory for a node on free ports of 127.0.0.1.
    static SingleNodeCluster format(Path binary) throws Exception {
        var directory = Files.createTempDirectory("weir-node");
        var ports = freePorts(3);
        var node = new SingleNodeCluster(binary, directory, "127.0.0.1:" + ports.getFirst());
        Files.write(
                node.config(),
                List.of(
                        "node.id=1",
                        "data.dir=" + directory.resolve("data"),
                        "listen.address=" + node.bootstrap,
                        "quorum.listen.address=127.0.0.1:" + ports.get(1),
                        "internal.listen.address=127.0.0.1:" + ports.get(2),
                        "logging.level=error"));
        var format = node.run("format", "--config", node.config().toString(), "--new-cluster");
        var voter = "voter ";
        var entry =
                lines(format)
                        .filter(line -> line.startsWith(voter))
                        .findFirst()
                        .orElseThrow(() -> new IOException("weir format failed"));
        Files.writeString(
                node.config(),
                "quorum.voters=" + entry.substring(voter.length()) + "\n",
                StandardOpenOption.APPEND);
        format.waitFor();
        return node;
    }

    /// Starts the server. It prints its first line on standard output when it is ready.
    Process start() throws IOException {
        return run("server", "--config", config().toString());
    }

    /// Returns the lines of a process's standard output as a lazy stream.
    static Stream<String> lines(Process process) {
        return new BufferedReader(
                        new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))
                .lines();
    }

    /// Removes the directory. The node must have exited.
    @Override
    public void close() throws IOException {
        try (var files = Files.walk(directory)) {
            for (var file : files.sorted(Collections.reverseOrder()).toList()) {
                Files.delete(file);
            }
        }
    }

    private Path config() {
        return directory.resolve("weir.properties");
    }

    private Process run(String... arguments) throws IOException {
        var command = new ArrayList<>(List.of(binary.toString()));
        command.addAll(Arrays.asList(arguments));
        return new ProcessBuilder(command)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .redirectInput(Path.of("/dev/null").toFile())
                .start();
    }

    private static List<Integer> freePorts(int count) throws IOException {
        var sockets = new ArrayList<ServerSocket>();
        try {
            for (var i = 0; i < count; i++) {
                sockets.add(new ServerSocket(0));
            }
            return sockets.stream().map(ServerSocket::getLocalPort).toList();
        } finally {
            for (var socket : sockets) {
                socket.close();
            }
        }
    }
}
