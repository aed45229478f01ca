// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.storage;

import dev.weir.common.TopicIdPartition;
import dev.weir.common.timeline.TimelineHistory;
import dev.weir.log.LogDirectory;
import dev.weir.log.error.LogException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.stream.Collectors;

/// Keeps a data directory's [MetadataOriginMarker] up to date as metadata is applied, and reads it
/// at startup. The writes run in the background, so that they delay no image.
///
/// If the node crashes before a write, the directory keeps an earlier position. It then cannot
/// detect a rollback that undoes only the changes after that position.
///
/// Thread-safe.
final class OriginRecorder {

    private static final Logger LOG = LoggerFactory.getLogger(OriginRecorder.class);

    private final LogDirectory directory;
    private final StrayPartitionTracker strays;
    private final Executor background;

    /// The timelines and the offset of an image.
    private record AppliedImage(TimelineHistory timelines, long offset) {}

    private volatile AppliedImage applied = new AppliedImage(TimelineHistory.NONE, 0);

    /// Accessed only by the tasks of `background`.
    private Optional<List<OrphanedPartition>> reportedOrphans = Optional.empty();

    /// @param background runs one task at a time, and handles its [LogException]
    OriginRecorder(LogDirectory directory, StrayPartitionTracker strays, Executor background) {
        this.directory = directory;
        this.strays = strays;
        this.background = background;
    }

    /// Records that the partitions reflect an image, and starts to write the marker if it has
    /// changed.
    ///
    /// @param onRecorded runs after that if [StrayPartitionTracker#orphans] has changed, and the
    ///   first time
    void onImageApplied(TimelineHistory timelines, long offset, Runnable onRecorded) {
        applied = new AppliedImage(timelines, offset);
        if (strays.isOriginOutdated(timelines)) {
            background.execute(() -> record(onRecorded));
        }
    }

    private void record(Runnable onRecorded) {
        try {
            // The latest image, so that one write covers a burst of changes.
            var latest = applied;
            strays.recordOrigin(latest.timelines(), latest.offset());
        } catch (LogException.DiskFullException e) {
            LOG.debug(
                    "No disk space to write the metadata-origin file; retrying at"
                            + " the next metadata change",
                    e);
        } finally {
            if (haveOrphansChanged()) {
                onRecorded.run();
            }
        }
    }

    private boolean haveOrphansChanged() {
        var previous = reportedOrphans;
        reportedOrphans = Optional.of(strays.orphans());
        return !reportedOrphans.equals(previous);
    }

    /// See [DataDirectory#origin].
    ///
    /// @throws LogException if the disk fails
    Optional<DirectoryOrigin> read() {
        return MetadataOriginMarker.read(directory).flatMap(this::origin);
    }

    private Optional<DirectoryOrigin> origin(MetadataOriginMarker stored) {
        var topicIds =
                directory.partitions().stream()
                        .filter(id -> !stored.orphans().contains(id))
                        .map(TopicIdPartition::topicId)
                        .collect(Collectors.toSet());
        return stored.position()
                .filter(_ -> !topicIds.isEmpty())
                .map(position -> new DirectoryOrigin(directory.path(), position, topicIds));
    }
}
