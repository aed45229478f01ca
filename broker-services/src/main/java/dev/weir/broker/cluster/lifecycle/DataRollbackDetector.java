// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.UUID;

/// Detects that this node started from an older copy of its data directory, such as a restored
/// backup.
///
/// That is the case if this process replaces a registration whose incarnation id the directory has
/// not recorded; the controller uses the same test (ADR 0020). The detector only reports. It does
/// not examine a registration that arrives as part of a snapshot.
///
/// The test misses a copy that was made during the node's last run, because that copy contains the
/// last registered id. As a second defence, a follower refuses to truncate below its high
/// watermark, unless an unclean election has taken place.
///
/// One gap remains. A follower saves its high watermark once per second, or every few seconds if it
/// has thousands of active partitions. If the follower crashes, it restarts with the saved value,
/// which does not protect the records that were committed after the save. If the leader is also
/// restored from a copy that lacks those records, the follower can truncate them.
///
/// If the directory's list of incarnations is unknown, because its marker was corrupt or the list
/// has overflowed, the directory counts as up to date.
///
/// Not thread-safe; images arrive one at a time.
public final class DataRollbackDetector implements ImageListener {

    private final int nodeId;
    private final UUID incarnation;
    private final List<UUID> knownIncarnations;
    private final Runnable onRollback;
    private @Nullable UUID registered;

    /// @param incarnation this process's incarnation id
    /// @param knownIncarnations the incarnation ids recorded in the directory; empty if unknown
    /// @param onRollback called at most once; must not block
    public DataRollbackDetector(
            int nodeId, UUID incarnation, List<UUID> knownIncarnations, Runnable onRollback) {
        this.nodeId = nodeId;
        this.incarnation = incarnation;
        this.knownIncarnations = List.copyOf(knownIncarnations);
        this.onRollback = onRollback;
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        registered = image.brokers().broker(nodeId).map(BrokerState::incarnation).orElse(null);
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        var replaced = registered;
        onSnapshot(image);
        // A newly formatted directory has recorded only this process.
        if (incarnation.equals(registered)
                && replaced != null
                && knownIncarnations.size() > 1
                && !knownIncarnations.contains(replaced)) {
            onRollback.run();
        }
    }
}
