// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.admin;

import dev.weir.broker.limits.ApiLimits;
import dev.weir.broker.metadata.AssignedOffset;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.routing.LeaderOffsets;
import dev.weir.broker.security.Access;

/// All that an administrator can change, for any door.
///
/// @param topics makes, changes and deletes topics
/// @param configs shows and changes configurations
/// @param cluster who votes, who leads, who is gone
/// @param records deletes records
/// @param salvage brings back partitions whose replicas have lost files
public record AdminRoom(
        TopicAdmin topics,
        ConfigAdmin configs,
        ClusterAdmin cluster,
        RecordDeletions records,
        SalvageService salvage) {

    /// @param followed how far this node's replicas follow the image
    /// @param configs what counts on this node
    /// @param leaders asks partitions' leaders
    public static AdminRoom of(
            MetadataSource metadata,
            AssignedOffset followed,
            Access access,
            ApiLimits limits,
            EffectiveConfigs configs,
            LeaderOffsets leaders) {
        var changes = new Changes(metadata, followed);
        return new AdminRoom(
                new TopicAdmin(metadata, access, limits, configs, changes),
                new ConfigAdmin(metadata, access, configs, changes),
                new ClusterAdmin(metadata, access, changes),
                new RecordDeletions(metadata, access, limits, configs, leaders, changes),
                new SalvageService(metadata, access, changes));
    }
}
