// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.model;

import dev.weir.common.TopicIdPartition;
import dev.weir.log.LogConfig;
import dev.weir.log.retention.RetentionPolicy;

import java.util.Optional;

/// A request to a partition's leader to estimate how many records stricter retention or compaction
/// settings would delete.
///
/// @param retention the limits that become stricter; the others are unlimited
/// @param compacts whether additional records become subject to compaction
/// @param deletesRemoteLog whether tiering is disabled
public record RetentionImpactQuery(
        TopicIdPartition partition,
        RetentionPolicy retention,
        boolean compacts,
        boolean deletesRemoteLog) {

    /// Returns the query for a change of settings, or empty if they become no stricter.
    public static Optional<RetentionImpactQuery> of(
            TopicIdPartition partition,
            LogConfig before,
            LogConfig after,
            boolean deletesRemoteLog) {
        var retention =
                new RetentionPolicy(
                        ifStricter(before.retention().ageMs(), after.retention().ageMs()),
                        ifStricter(before.retention().bytes(), after.retention().bytes()));
        boolean compacts =
                after.compaction().isEnabled()
                        && (!before.compaction().isEnabled()
                                || after.compaction().minLagMs() < before.compaction().minLagMs());
        return retention.equals(RetentionPolicy.FOREVER) && !compacts && !deletesRemoteLog
                ? Optional.empty()
                : Optional.of(
                        new RetentionImpactQuery(partition, retention, compacts, deletesRemoteLog));
    }

    private static long ifStricter(long before, long after) {
        return before < 0 || after < before ? after : -1;
    }
}
