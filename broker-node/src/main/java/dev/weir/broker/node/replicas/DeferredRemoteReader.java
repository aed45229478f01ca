// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.replicas;

import dev.weir.common.TopicIdPartition;
import dev.weir.replica.RemoteReader;

/// A [RemoteReader] proxy that lets partitions be opened before the node's services exist. Reads
/// before [#setDelegate] get a retriable error.
///
/// Thread-safe.
public final class DeferredRemoteReader implements RemoteReader {

    private volatile RemoteReader delegate = NONE;

    public void setDelegate(RemoteReader reader) {
        delegate = reader;
    }

    @Override
    public Result read(Request request) {
        return delegate.read(request);
    }

    @Override
    public boolean isHeldByRecovery(TopicIdPartition partition) {
        return delegate.isHeldByRecovery(partition);
    }

    @Override
    public boolean isStartOffsetKnown(TopicIdPartition partition, int leaderEpoch) {
        return delegate.isStartOffsetKnown(partition, leaderEpoch);
    }

    @Override
    public boolean allowsLocalRetention(TopicIdPartition partition, int leaderEpoch) {
        return delegate.allowsLocalRetention(partition, leaderEpoch);
    }
}
