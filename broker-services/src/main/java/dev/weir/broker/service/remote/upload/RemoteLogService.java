// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.upload;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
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
public final class RemoteLogService implements ImageListener, AutoCloseable {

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

    /// False until the first image has arrived.
    private volatile boolean hasNoStore;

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
        hasNoStore = current == null;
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
        return current == null
                ? Optional.empty()
                : current.problems().stream().filter(each -> each.code() == code).findFirst();
    }

    /// See [dev.weir.replica.RemoteReader#isStartOffsetKnown].
    public boolean isStartOffsetKnown(TopicIdPartition id, int leaderEpoch) {
        if (hasNoStore) {
            return true;
        }
        var current = manager;
        var image = node.metadata().image();
        if (TopicTieringConfig.isEnabled(image.configs(), id.topicId())) {
            return current != null && current.isStartOffsetKnown(id, leaderEpoch);
        }
        return !LostTieringCheck.appliesTo(image, id.topicId())
                || (current != null && current.isLostTieringRuledOut(image, id.topicId()));
    }

    /// Returns why the latest quorum recovery must not be acknowledged yet, or empty if it may be.
    /// The acknowledgement ends the protection of topics whose tiering the recovery has lost.
    public Optional<ApiError> checkRecoveryAcknowledgement() {
        return Optional.ofNullable(manager).flatMap(RemoteLogManager::checkRecoveryAcknowledgement);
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
