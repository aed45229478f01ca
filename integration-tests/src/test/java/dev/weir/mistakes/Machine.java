// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import dev.weir.broker.BrokerNode;
import dev.weir.broker.TestNodeLauncher;
import dev.weir.broker.foundation.config.BrokerConfig;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.log.checkpoint.BootId;
import dev.weir.log.disk.Disk;
import dev.weir.log.disk.RealDisk;
import dev.weir.mistakes.model.MistakeTarget;
import dev.weir.testkit.FileTrees;

import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// A simulated machine in [OperatorMistakesTest]: the files of one node, and the node itself while
/// it runs in this JVM.
///
/// A node in the test's JVM cannot be killed, so a crash is simulated in three steps: copy the data
/// directory while the node runs, close the node, and restore the copy. This undoes the writes that
/// the node made while closing.
///
/// Writes that the node may have acknowledged must not be undone. The metadata directory, which
/// holds Raft votes and log entries, is therefore never restored. If the node stored records after
/// the copy was taken, nothing is restored, and the crash becomes a clean stop.
///
/// One thread calls the methods. If a node halts itself, its crash is simulated on a separate
/// thread.
final class Machine implements MistakeTarget {
    private static final long CLOSE_TIMEOUT_SECONDS = 60;

    /// The runbook's messages for each mismatch of the metadata.
    private static final Map<TimelineRelation, List<String>> MISMATCH_MESSAGES =
            Map.of(
                    TimelineRelation.DIVERGED,
                    List.of(
                            "the cluster metadata was rolled back",
                            "the voter has not reached metadata"),
                    TimelineRelation.OTHER_FORMATION,
                    List.of("the cluster was formed again with the same id"));

    private final int id;
    private final Path directory;
    private final Map<String, String> settings;
    private final Consumer<String> events;
    private BootId bootId = newBootId();
    private volatile NodeRun run;

    /// @param settings the node's configuration, whose `data.dir` must be `directory/data`
    Machine(int id, Path directory, Map<String, String> settings, Consumer<String> events) {
        this.id = id;
        this.directory = directory;
        this.settings = settings;
        this.events = events;
        FileTrees.unchecked(
                () -> {
                    Files.createDirectories(directory);
                    Files.write(
                            configFile(),
                            settings.entrySet().stream().map(Object::toString).toList());
                });
    }

    @Override
    public int id() {
        return id;
    }

    Path configFile() {
        return directory.resolve("weir.properties");
    }

    @Override
    public Path dataDir() {
        return directory.resolve("data");
    }

    @Override
    public Disk disk() {
        awaitStopped();
        return new RealDisk();
    }

    @Override
    public boolean hasMetadataFiles() {
        return true;
    }

    @Override
    public void deleteMetadata() {
        FileTrees.delete(metadataDir());
    }

    @Override
    public void wipe() {
        FileTrees.delete(dataDir());
    }

    String address() {
        return settings.get("listen.address");
    }

    @Override
    public boolean isRunning() {
        return run != null && !run.isStopping.get();
    }

    @Override
    public boolean isReady() {
        return isRunning() && run.isReady;
    }

    @Override
    public boolean reports(TimelineRelation mismatch) {
        return MISMATCH_MESSAGES.getOrDefault(mismatch, List.of()).stream()
                .anyMatch(this::hasReported);
    }

    /// Returns whether a text is part of a current problem of the node, or of the reason why it has
    /// exited.
    private boolean hasReported(String text) {
        if (!isRunning()) {
            return run != null && run.exitReason.contains(text);
        }
        var node = run.launched.join();
        return node != null
                && node.problems().current().stream()
                        .anyMatch(problem -> problem.message().contains(text));
    }

    /// Returns the channel to the node that was started last.
    ManagedChannel channel() {
        return run.channel;
    }

    /// Starts the node unless it runs, without waiting until it is ready. A node that refuses to
    /// start stays stopped.
    void start() {
        if (isRunning()) {
            return;
        }
        awaitStopped();
        run = new NodeRun();
        run.launch();
    }

    /// Begins a crash, which [#awaitStopped] completes. Does nothing to a stopped node.
    void beginCrash(boolean isPowerCut) {
        if (run != null) {
            run.crash(isPowerCut);
        }
        if (isPowerCut) {
            bootId = newBootId();
        }
    }

    /// Returns the number of writes of records since the start, or 0 if the node is stopped.
    long recordWrites() {
        return isRunning() ? run.disk.recordWrites() : 0;
    }

    /// Returns when the files of a node that is not running no longer change.
    void awaitStopped() {
        if (run != null && !isRunning()) {
            run.stopped.orTimeout(CLOSE_TIMEOUT_SECONDS, TimeUnit.SECONDS).join();
        }
    }

    /// Copies the data directory, including the metadata, as a file system snapshot does.
    void copyTo(Path target) {
        if (isRunning()) {
            var _ = run.disk.copy(dataDir(), target, _ -> true, false);
        } else {
            awaitStopped();
            FileTrees.copy(dataDir(), target);
        }
    }

    @Override
    public String toString() {
        return String.valueOf(directory.getFileName());
    }

    private static BootId newBootId() {
        return new BootId(UUID.randomUUID().toString());
    }

    /// The node from one start until it has stopped.
    private final class NodeRun {
        final CrashableDisk disk = new CrashableDisk();
        final ManagedChannel channel =
                Grpc.newChannelBuilder(address(), InsecureChannelCredentials.create()).build();
        final AtomicBoolean isStopping = new AtomicBoolean();
        final CompletableFuture<Void> stopped = new CompletableFuture<>();

        /// Completes with null if the node refuses to start.
        final CompletableFuture<BrokerNode> launched = new CompletableFuture<>();

        volatile boolean isReady;
        volatile String exitReason = "";

        void launch() {
            try {
                var node =
                        TestNodeLauncher.launch(
                                BrokerConfig.of(settings),
                                disk,
                                bootId,
                                (reason, _) -> exit("halts: " + reason));
                launched.complete(node);
                var _ = Thread.ofVirtual().start(() -> awaitReady(node));
            } catch (RuntimeException e) {
                launched.complete(null);
                exit("does not start: " + e.getMessage());
            }
        }

        private void awaitReady(BrokerNode node) {
            try {
                node.awaitReady();
                isReady = true;
            } catch (RuntimeException e) {
                exit("does not join: " + e.getMessage());
            }
        }

        private void exit(String reason) {
            if (!isStopping.get()) {
                events.accept("node " + id + " " + reason);
                exitReason = reason;
                crash(false);
            }
        }

        void crash(boolean isPowerCut) {
            if (!isStopping.compareAndSet(false, true)) {
                return;
            }
            var copy = directory.resolve("crash");
            try {
                long writes =
                        disk.copy(
                                dataDir(),
                                copy,
                                path -> !path.startsWith(metadataDir()),
                                isPowerCut);
                var _ =
                        stopped.completeAsync(
                                () -> close(copy, writes),
                                Thread.ofPlatform().name("crash-" + id)::start);
            } catch (RuntimeException e) {
                stopped.completeExceptionally(e);
            }
        }

        private Void close(Path copy, long copiedWrites) {
            channel.shutdownNow();
            var node = launched.join();
            try {
                if (node != null) {
                    TestNodeLauncher.closeWithoutTransfers(node);
                }
            } catch (RuntimeException e) {
                // A crashed process would not have run the code that failed.
                events.accept("node " + id + " fails to close: " + e);
            }
            if (disk.recordWrites() != copiedWrites) {
                events.accept("node " + id + " stops cleanly, because it was storing records");
                FileTrees.delete(copy);
                return null;
            }

            FileTrees.move(metadataDir(), copy.resolve("metadata"));
            FileTrees.delete(dataDir());
            FileTrees.move(copy, dataDir());
            return null;
        }
    }
}
