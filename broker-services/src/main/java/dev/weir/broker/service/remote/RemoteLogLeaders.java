// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote;

import dev.weir.common.TopicIdPartition;

/// The part of a node's uploads that its replicas and remote reads use. Thread-safe; never blocks.
public interface RemoteLogLeaders {

    /// See [dev.weir.replica.RemoteReader#isHeldByRecovery].
    boolean isHeldByRecovery(TopicIdPartition id);

    /// See [dev.weir.replica.RemoteReader#isStartOffsetKnown].
    boolean isStartOffsetKnown(TopicIdPartition id, int leaderEpoch);

    /// See [dev.weir.replica.RemoteReader#allowsLocalRetention].
    boolean allowsLocalRetention(TopicIdPartition id, int leaderEpoch);

    /// See [dev.weir.remote.core.RemoteLogPlanner#onObjectUnreadable].
    void onObjectUnreadable(TopicIdPartition id, long offset);
}
