// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;

import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// Tracks the logs that still need post-failure recovery, because their data directory had an I/O
/// error or lost its journal before this start. Removes the directory's marker when none is left.
///
/// Thread-safe. [#begin] and [#maybeMarkVerified] must be called by one thread at a time.
final class UnverifiedLogs {
    private final LogDirectory directory;
    private final Consumer<LogException> onLogFailure;
    private final Set<TopicIdPartition> remaining = ConcurrentHashMap.newKeySet();

    /// Whether the directory was unverified at startup and has not been marked verified since.
    private volatile boolean awaitsVerification;

    UnverifiedLogs(LogDirectory directory, Consumer<LogException> onLogFailure) {
        this.directory = directory;
        this.onLogFailure = onLogFailure;
    }

    /// Returns whether the logs of the first image need the recovery. The caller must then [#add]
    /// all of them before it calls [#maybeMarkVerified].
    boolean begin() {
        awaitsVerification = directory.isUnverified();
        return awaitsVerification;
    }

    void add(TopicIdPartition id) {
        remaining.add(id);
    }

    /// Records that a log has been opened or removed.
    void remove(TopicIdPartition id) {
        remaining.remove(id);
    }

    boolean contains(TopicIdPartition id) {
        return remaining.contains(id);
    }

    int size() {
        return remaining.size();
    }

    /// Gives a lost log its own marker, because it may wait for an operator. With the directory's
    /// marker, every start would report a possible loss for all the other logs again.
    void defer(TopicIdPartition id) {
        try {
            if (remaining.contains(id)) {
                directory.markUnverified(id);
                remaining.remove(id);
            }
        } catch (LogException e) {
            onLogFailure.accept(e);
        }
    }

    /// Marks the directory verified once each log has been opened, removed or given its own marker.
    void maybeMarkVerified() {
        if (!awaitsVerification || !remaining.isEmpty()) {
            return;
        }
        try {
            directory.markVerified();
            awaitsVerification = false;
        } catch (LogException e) {
            // The next image tries again, unless the directory has failed and needs the marker.
            awaitsVerification = directory.failure().isEmpty();
            onLogFailure.accept(e);
        }
    }
}
