// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.rest.Http2RestClient;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/// Tests that the open REST requests of an HTTP/2 connection cannot exhaust a small heap.
@Tag("schemas")
class RestHttp2MemoryIT {

    private static final class SmallHeap extends ProcessCluster.LoopbackEnvironment {
        @Override
        public List<String> commandPrefix(int node) {
            return List.of("env", "WEIR_HEAP=64m");
        }

        @Override
        public String extraConfig(int node) {
            return "connection.calls.max=1000\n";
        }
    }

    @Test
    void unreadBodiesAreLimitedAndReleasedByAResetOrTimeout(@TempDir Path directory) {
        try (var cluster = ProcessCluster.start(directory, 1, new SmallHeap());
                var client =
                        new Http2RestClient(
                                URI.create("//" + cluster.node(1).address()).getPort())) {
            assertThat(client.checkHealth()).endsWith("grpc 0");
            var slow = client.start("PUT", "/config").send("{", false);
            int capacity = fillAndReset(client);

            await("the timeout").until(() -> slow.transcript().equals("CANCEL"));

            assertThat(capacity).isGreaterThan(10);
            assertThat(fillAndReset(client)).isGreaterThan(capacity / 2);
        }
    }

    /// Returns the number of incomplete requests after which the node has refused one.
    private static int fillAndReset(Http2RestClient client) {
        var stalled = new ArrayList<Http2RestClient.Call>();
        while (stalled.stream().noneMatch(call -> call.transcript().equals("REFUSED_STREAM"))) {
            assertThat(stalled).hasSizeLessThan(450);
            stalled.add(
                    client.start("PUT", "/config", "content-length", "200000")
                            .send(" ".repeat(60_000), false));
            assertThat(client.checkHealth()).endsWith("grpc 0");
        }
        stalled.forEach(Http2RestClient.Call::reset);
        return stalled.size();
    }
}
