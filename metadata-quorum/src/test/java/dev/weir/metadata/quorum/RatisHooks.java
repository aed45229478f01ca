// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import org.apache.ratis.grpc.server.GrpcServicesImpl;
import org.apache.ratis.util.CodeInjectionForTesting;

import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.function.Consumer;

/// Lets a test run a callback at fixed points inside Apache Ratis, the Raft library, for example
/// just before a vote request is handled. The callback runs on the Ratis thread that reaches the
/// point.
///
/// Ratis allows only one handler for each point in the whole JVM. This class provides that handler
/// and dispatches to each test's callbacks, so that tests can run in parallel.
///
/// Thread-safe.
final class RatisHooks implements AutoCloseable {

    /// A place in the code of Ratis.
    enum Point {
        /// Before a voter handles entries or a heartbeat. The request is argument 1.
        APPEND_ENTRIES("RaftServerImpl.appendEntries"),
        /// After a voter has accepted entries or a heartbeat, but before it has flushed them.
        ENTRIES_ACCEPTED("RaftServerImpl.appendEntries.logComplete"),
        /// Before a voter handles a vote request.
        REQUEST_VOTE("RaftServerImpl.requestVote"),
        /// Before a voter handles a chunk of a snapshot.
        INSTALL_SNAPSHOT("RaftServerImpl.installSnapshot"),
        /// Before the thread that writes the log takes its first task.
        START_LOG_WORKER("SegmentedRaftLogWorker.runWorker"),
        /// Before a voter sends a request, which is argument 0.
        SEND_REQUEST(GrpcServicesImpl.GRPC_SEND_SERVER_REQUEST);

        private final String key;

        Point(String key) {
            this.key = key;
        }
    }

    /// One pass of a point.
    ///
    /// @param sender the peer id of the voter whose request is being handled, if there is one
    record Call(String sender, List<Object> arguments) {}

    private record Hook(RatisHooks owner, Point point, String peerId, Consumer<Call> action) {}

    private static final List<Hook> HOOKS = new CopyOnWriteArrayList<>();

    static {
        for (var point : Point.values()) {
            CodeInjectionForTesting.put(
                    point.key,
                    (local, remote, arguments) -> {
                        for (var hook : HOOKS) {
                            if (hook.point == point && hook.peerId.equals(String.valueOf(local))) {
                                hook.action.accept(
                                        new Call(String.valueOf(remote), Arrays.asList(arguments)));
                            }
                        }
                        return true;
                    });
        }
    }

    /// Runs `action` whenever the voter `peerId` passes `point`. The action may block or throw.
    void on(Point point, String peerId, Consumer<Call> action) {
        HOOKS.add(new Hook(this, point, peerId, action));
    }

    /// Removes the hooks of this instance.
    @Override
    public void close() {
        HOOKS.removeIf(hook -> hook.owner == this);
    }
}
