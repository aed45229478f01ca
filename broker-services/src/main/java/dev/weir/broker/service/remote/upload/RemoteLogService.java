// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.service.remote.RecoveryHold;
import dev.weir.broker.service.remote.RemoteLogLeaders;
import dev.weir.common.TopicIdPartition;
import dev.weir.mailbox.NamedThreadFactory;
import dev.weir.metadata.config.RemoteStorageConfig;
import dev.weir.metadata.config.TopicTieringConfig;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.concurrent.ThreadPoolExecutor;

/// Starts a node's [RemoteLogManager] and its thread once the cluster has an object store, and
/// provides its health findings. Thread-safe; never blocks.
public final class RemoteLogService implements RemoteLogLeaders, ImageListener, AutoCloseable {

    /// The codes that [#problem] can report.
    public static final List<HealthCode> HEALTH_CODES =
            List.of(
                    HealthCode.REMOTE_LOG_CONFLICT,
                    HealthCode.REMOTE_UPLOAD_STUCK,
                    HealthCode.REMOTE_RECORDS_LOST,
                    HealthCode.REMOTE_CLEANUP_STUCK);

    private final UploadDependencies node;
    private final ScheduledThreadPoolExecutor thread =
            new ScheduledThreadPoolExecutor(
                    1,
                    new NamedThreadFactory("remote-log"),
                    new ThreadPoolExecutor.DiscardPolicy());
    private volatile @Nullable RemoteLogManager manager;

    public RemoteLogService(UploadDependencies node) {
        this.node = node;
        thread.setRemoveOnCancelPolicy(true);
    }

    @Override
    public void onSnapshot(ClusterImage image) {
        var current = manager;
        if (current == null && RemoteStorageConfig.of(image.configs()).isPresent()) {
            current = new RemoteLogManager(node, Scheduler.of(thread));
            manager = current;
        }
        if (current != null) {
            current.onSnapshot(image);
        }
    }

    @Override
    public void onDelta(ClusterImage image, ImageDelta delta) {
        var current = manager;
        if (current != null) {
            current.onDelta(image, delta);
        } else if (!delta.changedConfigs().isEmpty()) {
            onSnapshot(image);
        }
    }

    /// Returns the finding with this code, as of the last second.
    public Optional<NodeProblem> problem(HealthCode code) {
        var current = manager;
        var problems = current == null ? List.<NodeProblem>of() : current.problems();
        return problems.stream().filter(each -> each.code() == code).findFirst();
    }

    @Override
    public boolean isHeldByRecovery(TopicIdPartition id) {
        return RecoveryHold.holdsReads(node.metadata().image(), id.topicId());
    }

    @Override
    public boolean isStartOffsetKnown(TopicIdPartition id, int leaderEpoch) {
        var current = manager;
        return !TopicTieringConfig.isEnabled(node.metadata().image().configs(), id.topicId())
                || (current != null && current.isStartOffsetKnown(id, leaderEpoch));
    }

    @Override
    public boolean allowsLocalRetention(TopicIdPartition id, int leaderEpoch) {
        var current = manager;
        return current != null && current.allowsLocalRetention(id, leaderEpoch);
    }

    @Override
    public void onObjectUnreadable(TopicIdPartition id, long offset) {
        var current = manager;
        if (current != null) {
            current.onObjectUnreadable(id, offset);
        }
    }

    /// Returns the totals of the tiered partitions that this node leads.
    public TierSizes sizes() {
        var current = manager;
        return current == null ? TierSizes.ZERO : current.sizes();
    }

    /// Does not wait for requests to the store. What they write becomes an orphan.
    @Override
    public void close() {
        thread.shutdownNow();
        var current = manager;
        if (current != null) {
            current.close();
        }
    }
}
