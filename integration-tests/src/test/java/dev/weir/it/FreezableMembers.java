// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import java.io.IOException;
import java.io.OutputStream;
import java.util.List;

/// A process with four kinds of group members on each [ProxyRoute], which [ProxiesIT] freezes with
/// one signal. Each member has its own group.
final class FreezableMembers {

    static final String TOPIC = "frozen";
    static final String CLIENT = "frozen-client";
    static final String STUB = "frozen-stub";
    static final String STUB_WITH_HEARTBEATS = "frozen-stub-with-heartbeats";
    static final List<String> GROUPS = List.of(CLIENT, STUB, STUB_WITH_HEARTBEATS);
    static final String SHARE_GROUP = "frozen-worker";

    private FreezableMembers() {}

    /// @param arguments the stub's `processing_timeout_ms`, followed by the routes
    public static void main(String[] arguments) throws IOException {
        for (int i = 1; i < arguments.length; i++) {
            var clients = new RouteClients(ProxyRoute.parse(arguments[i]));
            clients.startConsumer(TOPIC, CLIENT, _ -> {});
            clients.startWorker(TOPIC, SHARE_GROUP, _ -> {});
            var stubs = new StubReaders(clients);
            stubs.consume(TOPIC, STUB, Integer.parseInt(arguments[0]), _ -> {});
            stubs.transformWithHeartbeats(TOPIC, STUB_WITH_HEARTBEATS, value -> value);
        }
        // The input ends when the test's JVM exits.
        System.in.transferTo(OutputStream.nullOutputStream());
    }
}
