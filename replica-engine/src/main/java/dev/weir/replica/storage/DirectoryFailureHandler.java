// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/// Handles the errors of a data directory's log operations. Corruption starts a repair. The first
/// error after the directory has failed takes all its partitions offline and notifies the node.
///
/// Thread-safe.
final class DirectoryFailureHandler {

    private static final Logger LOG = LoggerFactory.getLogger(DirectoryFailureHandler.class);

    private final LogDirectory directory;
    private final PartitionTable partitions;
    private final Runnable onCorruption;
    private final Consumer<UUID> onFailed;
    private final AtomicBoolean failed = new AtomicBoolean();
    private volatile String lastCorruption = "";

    /// @param onCorruption called whenever an operation has found corruption; must not block
    /// @param onFailed called at most once, with the directory's id
    DirectoryFailureHandler(
            LogDirectory directory,
            PartitionTable partitions,
            Runnable onCorruption,
            Consumer<UUID> onFailed) {
        this.directory = directory;
        this.partitions = partitions;
        this.onCorruption = onCorruption;
        this.onFailed = onFailed;
    }

    boolean hasFailed() {
        return failed.get();
    }

    /// Runs a task and handles its [LogException]. Returns whether the task succeeded.
    boolean runGuarded(Runnable task) {
        try {
            task.run();
            return true;
        } catch (LogException e) {
            onLogFailure(e);
            return false;
        }
    }

    void onLogFailure(LogException failure) {
        if (failure instanceof LogException.CorruptLogException) {
            var message = failure.getMessage() + "";
            if (!message.equals(lastCorruption)) {
                // Log only once, because reads keep hitting the corruption until it is repaired.
                lastCorruption = message;
                LOG.warn("Detected corruption in a log: {}", message);
            }
            onCorruption.run();
            return;
        }
        var first = directory.failure();
        if (first.isPresent() && failed.compareAndSet(false, true)) {
            var reason = first.get().getMessage() + "";
            partitions.openPartitions().forEach(partition -> partition.onDirectoryFailed(reason));
            onFailed.accept(directory.directoryId());
        } else if (first.isEmpty()) {
            LOG.warn("A log operation failed, but its data directory is still online", failure);
        }
    }
}
