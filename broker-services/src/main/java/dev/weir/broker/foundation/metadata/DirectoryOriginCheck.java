// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.common.timeline.TimelinePosition;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;
import dev.weir.replica.storage.DirectoryOrigin;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/// Checks, before a starting node opens its replicas, that the cluster's metadata continues the
/// history of the metadata under which the replicas were written (ADR 0045).
///
/// Metadata that was restored from an older copy reuses leader epochs that the logs already
/// contain, so replicas with different records could appear to match. Older metadata is
/// nevertheless safe in two cases. First, after `weir recover-quorum`, replicas compare checksums
/// as well as epochs. Second, partitions of topics that the metadata lacks are only kept on disk,
/// not served.
///
/// @param origins for each data directory, the position in the metadata history at which the
///   directory was last used before this start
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
