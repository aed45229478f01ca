// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.replica.storage.DirectoryOrigin;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Keeps a starting node from opening its replicas if the cluster's metadata has been rolled back
/// since they were written, for example by restoring an old copy (ADR 0045).
///
/// After a rollback, the controller would assign leader epochs that the logs already contain.
/// Replicas compare their logs by epoch and offset, so different records could appear to match.
///
/// A data directory is accepted despite a rollback in two cases:
///
/// - The operator has since run `weir recover-quorum`. Replicas then compare checksums as well as
///   epochs.
/// - None of the directory's topics exists in the metadata. Their files stay on disk, but are not
///   served.
///
/// @param origins for each data directory, its topics and the position that the metadata log had
///   reached when the directory was last used
public record DirectoryOriginCheck(List<DirectoryOrigin> origins) {

    public DirectoryOriginCheck {
        origins = List.copyOf(origins);
    }

    /// Returns the latest position under which any directory was used.
    public Optional<TimelinePosition> latestPosition() {
        return origins.stream()
                .map(DirectoryOrigin::position)
                .max(Comparator.comparingLong(TimelinePosition::offset));
    }

    /// Returns why the node must not open its replicas, in one line.
    ///
    /// @param image at least as new as this process's registration, so that it cannot be lagging
    public Optional<String> refusal(ClusterImage image) {
        return origins.stream()
                .filter(origin -> mayReuseEpochs(image, origin))
                .findFirst()
                .map(
                        origin ->
                                "cannot open the replicas in "
                                        + origin.path()
                                        + ": "
                                        + TimelineMessages.rolledBack(origin.position()));
    }

    private static boolean mayReuseEpochs(ClusterImage image, DirectoryOrigin origin) {
        return switch (image.relationTo(origin.position())) {
            case DESCENDS, UNKNOWN -> false;
            // Two formations share topics if a rollback went back to before the first timeline.
            case BEHIND, DIVERGED, OTHER_FORMATION ->
                    !RecoveryEpoch.isRecoveredSince(origin.position().offset(), image.offset())
                            && origin.topicIds().stream()
                                    .anyMatch(id -> image.topics().topic(id).isPresent());
        };
    }
}
