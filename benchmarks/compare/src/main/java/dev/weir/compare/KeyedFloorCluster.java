// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.load.KeyedFloorNode;

import org.apache.kafka.common.Node;

import java.io.IOException;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/// The processes and addresses of minimal servers ([KeyedFloorNode]) that follow each other.
record KeyedFloorCluster(List<Long> pids, List<Node> nodes) {

    /// Starts the servers, which end with the session.
    static KeyedFloorCluster start(BenchmarkSession session, int size) throws IOException {
        var processes = new ArrayList<Process>();
        var nodes = new ArrayList<Node>();
        var firstConnections = new ArrayList<Socket>();
        for (int id = 0; id < size; id++) {
            var command =
                    KafkaBenchmarkCluster.javaCommand("log4j2.xml", List.of("-XX:+UseParallelGC"));
            command.add(KeyedFloorNode.class.getName());
            command.add(session.directory().resolve("floor-%d.journal".formatted(id)).toString());
            var log = session.directory().resolve("floor-%d.err".formatted(id));
            var process = session.processes().startPiped(command, Map.of(), log);
            var port = process.inputReader().readLine();
            if (port == null) {
                throw new ComparisonException("a minimal server did not start: see " + log);
            }
            processes.add(process);
            nodes.add(new Node(id, "127.0.0.1", Integer.parseInt(port)));
            firstConnections.add(new Socket("127.0.0.1", Integer.parseInt(port)));
        }
        for (var node : nodes) {
            var followers =
                    nodes.stream()
                            .filter(other -> other.id() != node.id())
                            .map(other -> String.valueOf(other.port()))
                            .collect(Collectors.joining(" "));
            try (var socket = firstConnections.get(node.id())) {
                socket.getOutputStream().write(followers.getBytes(StandardCharsets.US_ASCII));
            }
        }
        return new KeyedFloorCluster(processes.stream().map(Process::pid).toList(), nodes);
    }
}
