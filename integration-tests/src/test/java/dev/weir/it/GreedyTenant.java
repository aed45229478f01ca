// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import com.google.rpc.ErrorInfo;

import dev.weir.broker.kafka.RawKafkaClient;

import io.grpc.Status;
import io.grpc.protobuf.StatusProto;

import org.jspecify.annotations.Nullable;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/// Acts as an abusive user in integration tests. It takes as much of a broker resource as the nodes
/// allow, and then keeps asking for more at a steady rate. [StateLoads] and [TrafficLoads] define
/// its requests.
///
/// Only the test's thread may call the methods of this class.
final class GreedyTenant implements AutoCloseable {

    /// The outcomes of an attempt, besides the name of an error.
    static final String ACCEPTED = "accepted";

    static final String CLOSED = "closed";
    static final String DELAYED = "delayed";

    /// The outcome of a request that went to the wrong node, which is repeated without a pause.
    static final String NOT_COORDINATOR = "NOT_COORDINATOR";

    /// A write that takes this long counts as delayed.
    private static final long BLOCKED_NS = TimeUnit.SECONDS.toNanos(3);

    private static final Duration SHORT_PAUSE = Duration.ofMillis(50);
    private static final Duration RETRY_PAUSE = Duration.ofSeconds(1);

    /// Names and producer ids are never repeated, not even by the next tenant with the same user.
    private static final AtomicLong NUMBERS = new AtomicLong();

    /// One request, or a few that belong together.
    @FunctionalInterface
    interface Attempt {

        /// Asks for `size` units of a resource, and returns the outcome.
        String run(Worker worker, int size) throws IOException;
    }

    /// A way to use up a resource.
    ///
    /// @param workers the number of concurrent attempts at each node
    /// @param maxSize the size of the first attempt. A refusal halves the size and a success
    ///   doubles it, so no usable remainder is left.
    /// @param refusals the outcomes that show that the tenant has reached its limit. If there are
    ///   none, the load only holds memory.
    record Load(String name, int workers, int maxSize, Set<String> refusals, Attempt attempt) {}

    private final String user;
    private final List<Node> nodes = new ArrayList<>();
    private final List<Worker> workers = new ArrayList<>();
    private final List<Thread> threads = new ArrayList<>();
    private final Map<String, Map<String, Long>> outcomes = new ConcurrentSkipListMap<>();
    private final Set<Load> limited = ConcurrentHashMap.newKeySet();
    private final CountDownLatch stop = new CountDownLatch(1);

    /// @param spareConnections connections that exist only to reach the connection limit
    private record Node(int id, RawClient client, Queue<Runnable> spareConnections) {}

    GreedyTenant(SecureProcessCluster cluster, String user) {
        this.user = user;
        for (var node : cluster.nodes()) {
            var client = new RawClient(node, cluster.profile(user));
            nodes.add(new Node(node.id(), client, new ConcurrentLinkedQueue<>()));
        }
    }

    /// Runs loads against all nodes until the tenant is closed.
    void start(List<Load> loads) {
        for (var load : loads) {
            outcomes.put(load.name(), new ConcurrentSkipListMap<>());
            for (var node : nodes) {
                for (int i = 0; i < load.workers(); i++) {
                    var worker = new Worker(load, node);
                    workers.add(worker);
                    threads.add(Thread.ofVirtual().name(load.name()).start(worker::run));
                }
            }
        }
    }

    /// Returns the names of the started loads that no node has refused or delayed yet.
    List<String> unlimitedLoads() {
        workers.stream()
                .filter(each -> each.load.refusals().contains(DELAYED) && each.isBlocked())
                .forEach(each -> limited.add(each.load));
        return workers.stream()
                .map(each -> each.load)
                .filter(load -> !load.refusals().isEmpty() && !limited.contains(load))
                .map(Load::name)
                .distinct()
                .toList();
    }

    /// Returns the number of accepted attempts of the loads whose name ends with `suffix`.
    long acceptedAttempts(String suffix) {
        return outcomes.entrySet().stream()
                .filter(each -> each.getKey().endsWith(suffix))
                .mapToLong(each -> each.getValue().getOrDefault(ACCEPTED, 0L))
                .sum();
    }

    /// Returns a line for each load, with the number of its attempts by outcome.
    String describeOutcomes() {
        return outcomes.entrySet().stream()
                .map(each -> each.getKey() + ": " + each.getValue())
                .collect(Collectors.joining("\n"));
    }

    /// Returns the reason of an error of Weir's API, or else the name of its status code.
    static String reason(com.google.rpc.Status status) {
        for (var detail : status.getDetailsList()) {
            if (detail.is(ErrorInfo.class)) {
                try {
                    return detail.unpack(ErrorInfo.class).getReason();
                } catch (IOException e) {
                    throw new UncheckedIOException(e);
                }
            }
        }
        return Status.fromCodeValue(status.getCode()).getCode().name();
    }

    /// Returns the outcome of an attempt that has thrown an exception.
    static String outcome(Throwable thrown) {
        return switch (thrown) {
            case CompletionException _, UncheckedIOException _ -> outcome(thrown.getCause());
            case SocketTimeoutException _, TimeoutException _ -> DELAYED;
            case IOException _ -> CLOSED;
            default -> {
                var status = StatusProto.fromThrowable(thrown);
                yield status == null ? thrown.toString() : reason(status);
            }
        };
    }

    /// Closes all connections. Durable state remains.
    @Override
    public void close() {
        stop.countDown();
        nodes.forEach(node -> node.client().close());
        try {
            for (var thread : threads) {
                thread.join();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError(e);
        }
    }

    /// Repeats the attempts of one load at one node, on its own thread.
    final class Worker {
        private final Load load;
        private final Node node;
        private RawClient.@Nullable Connection connection;
        private volatile boolean isWriting;
        private volatile long writeStartNs;

        private Worker(Load load, Node node) {
            this.load = load;
            this.node = node;
        }

        private void run() {
            int size = load.maxSize();
            while (stop.getCount() > 0) {
                var outcome = attempt(size);
                if (stop.getCount() == 0) {
                    return;
                }
                outcomes.get(load.name()).merge(outcome, 1L, Long::sum);
                if (outcome.equals(ACCEPTED)) {
                    size = Math.min(2 * size, load.maxSize());
                } else if (load.refusals().contains(outcome) && size > 1) {
                    size /= 2;
                    pause(SHORT_PAUSE);
                } else if (!outcome.equals(NOT_COORDINATOR)) {
                    if (load.refusals().contains(outcome)) {
                        limited.add(load);
                    }
                    pause(RETRY_PAUSE);
                }
            }
        }

        private String attempt(int size) {
            try {
                return load.attempt().run(this, size);
            } catch (IOException | RuntimeException e) {
                disconnect();
                return outcome(e);
            }
        }

        private boolean isBlocked() {
            return isWriting && System.nanoTime() - writeStartNs > BLOCKED_NS;
        }

        int nodeId() {
            return node.id();
        }

        RawClient client() {
            return node.client();
        }

        long nextNumber() {
            return NUMBERS.incrementAndGet();
        }

        /// Returns a new name with the user's prefix.
        String nextName() {
            return user + "-" + nextNumber();
        }

        /// Returns the worker's connection. A new one replaces a spare connection, so that the
        /// tenant's own connection limit does not stop its other loads.
        RawClient.Connection connection(String... applicationProtocols) throws IOException {
            if (connection == null) {
                var spare = node.spareConnections().poll();
                if (spare != null) {
                    spare.run();
                }
                connection = node.client().connect(applicationProtocols);
            }
            return connection;
        }

        RawKafkaClient kafka() throws IOException {
            return connection().kafka();
        }

        /// Leaves the worker's connection open, and uses a new one from now on.
        void abandonConnection() {
            connection = null;
        }

        void disconnect() {
            if (connection != null) {
                connection.close();
                connection = null;
            }
        }

        /// Keeps a connection until another worker needs its place.
        void addSpareConnection(Runnable close) {
            node.spareConnections().add(close);
        }

        /// Writes to the worker's connection, and blocks while the node does not read.
        void write(byte[] bytes) throws IOException {
            var out = connection().socket().getOutputStream();
            writeStartNs = System.nanoTime();
            isWriting = true;
            try {
                out.write(bytes);
            } finally {
                isWriting = false;
            }
        }

        /// Waits, unless the tenant is closed.
        void pause(Duration duration) {
            try {
                var _ = stop.await(duration.toNanos(), TimeUnit.NANOSECONDS);
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        }
    }
}
