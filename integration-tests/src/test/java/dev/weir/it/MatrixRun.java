// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.MatrixCell.Event;
import dev.weir.it.MatrixCell.Result;
import dev.weir.testkit.Await;

import org.assertj.core.api.ThrowingConsumer;

import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorCompletionService;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;

/// Runs test cases of [ClientMatrixIT] on either Weir or Kafka, and collects their results. Not
/// thread-safe.
final class MatrixRun {

    /// The events of a phase run at the same time, because each concerns only its own client.
    /// Reconnecting has its own phase, because its rounds are the longest, and would exceed their
    /// time beside others. The idle time comes last, because it leaves the nodes' clocks advanced.
    private static final List<Set<Event>> PHASES =
            List.of(
                    Set.of(Event.RECREATE, Event.ADD_PARTITIONS),
                    Set.of(Event.RECONNECT),
                    Set.of(Event.KILL),
                    Set.of(Event.ROLLING_RESTART),
                    Set.of(Event.IDLE));

    private final Function<Path, MatrixCluster> newCluster;
    private final Map<MatrixCell, List<Result>> results = new HashMap<>();
    private final Map<String, String> versions = new HashMap<>();

    MatrixRun(Function<Path, MatrixCluster> newCluster) {
        this.newCluster = newCluster;
    }

    /// Returns the results of all runs of a cell.
    List<Result> results(MatrixCell cell) {
        return results.get(cell);
    }

    /// Returns the version that a client's library reported.
    String version(String client) {
        return versions.get(client);
    }

    /// Runs the cells on a new cluster. A cell gets one application for each time that it is
    /// listed.
    void run(Path directory, List<MatrixCell> cells) throws Exception {
        try (var cluster = newCluster.apply(directory)) {
            cluster.start();
            for (var events : PHASES) {
                var phase = cells.stream().filter(cell -> events.contains(cell.event())).toList();
                if (!phase.isEmpty()) {
                    runPhase(cluster, phase);
                }
            }
        }
    }

    /// Uses new drivers, because a client that has stopped may keep its process busy.
    private void runPhase(MatrixCluster cluster, List<MatrixCell> cells) throws Exception {
        var drivers = new HashMap<String, MatrixDriver>();
        var applications = new ArrayList<MatrixApplication>();
        var threads = Executors.newCachedThreadPool();
        var event = cells.getFirst().event();
        if (event == Event.IDLE) {
            cluster.prepareExpiry();
        } else {
            cluster.electPreferredLeaders();
        }
        try {
            for (var client : cells.stream().map(MatrixCell::client).distinct().toList()) {
                drivers.put(
                        client,
                        new MatrixDriver(
                                MatrixDriver.commands().get(client),
                                cluster.bootstrap(),
                                cluster.directory.resolve(client + ".log")));
            }
            for (var entry : drivers.entrySet()) {
                versions.put(
                        entry.getKey(),
                        entry.getValue().call("library", "version", Await.TIMEOUT).getFirst());
            }
            for (var cell : cells) {
                var topic =
                        "%s-%s-%s-%03d"
                                .formatted(
                                        cell.event(),
                                        cell.client(),
                                        cell.role(),
                                        applications.size());
                applications.add(
                        new MatrixApplication(cell, cluster, drivers.get(cell.client()), topic));
            }
            forAll(threads, applications, MatrixApplication::start);
            report(cluster, cells.size() + " applications have started");
            var futures = runEvent(cluster, event, applications, threads);
            for (int i = 0; i < cells.size(); i++) {
                var result = futures.get(i).get();
                results.computeIfAbsent(cells.get(i), _ -> new ArrayList<>()).add(result);
                report(cluster, cells.get(i) + " " + result);
            }
        } finally {
            threads.shutdownNow();
            drivers.values().forEach(MatrixDriver::close);
            threads.close();
            for (var application : applications) {
                application.close();
            }
        }
        if (event == Event.KILL) {
            cluster.restart(MatrixCluster.FIRST_NODE);
        }
    }

    private static List<Future<Result>> runEvent(
            MatrixCluster cluster,
            Event event,
            List<MatrixApplication> applications,
            ExecutorService threads)
            throws Exception {
        if (event.stopsNodes()) {
            forAll(threads, applications, MatrixApplication::openTransaction);
        }
        if (event == Event.KILL) {
            cluster.stop(MatrixCluster.FIRST_NODE, true);
        } else if (event == Event.IDLE) {
            cluster.expireProducers(
                    applications.stream().flatMap(each -> each.partitions().stream()).toList());
        }
        var isOver = new AtomicBoolean(event != Event.ROLLING_RESTART);
        var futures =
                applications.stream()
                        .map(each -> threads.submit(() -> each.run(isOver::get)))
                        .toList();
        if (event == Event.ROLLING_RESTART) {
            for (int node : MatrixCluster.NODES) {
                cluster.stop(node, false);
                cluster.restart(node);
            }
            isOver.set(true);
        }
        return futures;
    }

    /// Runs an action for all items concurrently. The first failure interrupts the others.
    static <T> void forAll(ExecutorService threads, List<T> items, ThrowingConsumer<T> action)
            throws ExecutionException, InterruptedException {
        var completions = new ExecutorCompletionService<T>(threads);
        var futures =
                items.stream()
                        .map(item -> completions.submit(() -> action.accept(item), item))
                        .toList();
        try {
            for (var _ : items) {
                completions.take().get();
            }
        } finally {
            futures.forEach(future -> future.cancel(true));
        }
    }

    private static void report(MatrixCluster cluster, String message) {
        IO.println(
                "%tT %s: %s"
                        .formatted(
                                System.currentTimeMillis(),
                                cluster.directory.getFileName(),
                                message));
    }
}
