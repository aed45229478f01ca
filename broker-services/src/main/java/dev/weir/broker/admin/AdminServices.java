// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.AppliedOffsetTracker;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LeaderOffsetFetcher;
import dev.weir.broker.security.AccessControl;

/// All that an administrator can change, for any door.
///
/// @param topics makes, changes and deletes topics
/// @param configs shows and changes configurations
/// @param cluster who votes, who leads, who is gone
/// @param records deletes records
/// @param salvage brings back partitions whose replicas have lost files
public record AdminServices(
        TopicAdminService topics,
        ConfigAdminService configs,
        ClusterAdminService cluster,
        DeleteRecordsService records,
        SalvageService salvage) {

    /// @param appliedOffset how far this node's replicas follow the image
    /// @param configs what counts on this node
    /// @param leaderOffsets asks partitions' leaders
    public static AdminServices of(
            MetadataSource metadata,
            AppliedOffsetTracker appliedOffset,
            AccessControl access,
            ApiLimits limits,
            EffectiveConfigs configs,
            LeaderOffsetFetcher leaderOffsets) {
        var submitter = new CommandSubmitter(metadata, appliedOffset);
        return new AdminServices(
                new TopicAdminService(metadata, access, limits, configs, submitter),
                new ConfigAdminService(metadata, access, configs, submitter),
                new ClusterAdminService(metadata, access, submitter),
                new DeleteRecordsService(
                        metadata, access, limits, configs, leaderOffsets, submitter),
                new SalvageService(metadata, access, submitter));
    }
}
