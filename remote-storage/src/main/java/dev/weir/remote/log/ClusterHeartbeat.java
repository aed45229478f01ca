// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.log;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.common.timeline.TimelineHistory;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.common.timeline.TimelineRelation;
import dev.weir.remote.format.HeartbeatObject;
import dev.weir.remote.store.ObjectStore;

import org.jspecify.annotations.Nullable;

import java.util.Optional;
import java.util.UUID;
import java.util.function.Supplier;

/// Keeps a cluster that runs from copied disks from changing the original's objects (ADR 0066).
///
/// The manifest of an idle partition does not show that the original still runs. The controller's
/// node therefore writes a [HeartbeatObject] regularly. A heartbeat is another cluster's if this
/// cluster's metadata lacks its position, or if it keeps changing on a timeline that has ended
/// here.
///
/// A copy that starts while the original is stopped takes over the heartbeat, and nothing shows
/// which of them is the original. The cluster without the heartbeat therefore writes a conflict
/// marker, which keeps the other one from deleting objects until an operator removes it.
///
/// Thread-safe; blocks on the store, and throws its exceptions.
public final class ClusterHeartbeat {

    /// The time between two calls of [#poll].
    public static final long INTERVAL_MS = 60_000;

    /// A new controller first reads the heartbeat this often, so that a copy does not replace it.
    private static final int POLLS_BEFORE_WRITING = 4;

    /// One change can be the last write of the previous controller.
    private static final int CHANGES_OF_RUNNING_CLUSTER = 2;

    /// A heartbeat that never changes may be from before this cluster's own rollback.
    private static final long EXPIRY_MS = 10 * 60_000;

    /// A cluster that was seen running may be restarting.
    private static final long RUNNING_EXPIRY_MS = 60 * 60_000;

    /// A node's metadata and time.
    ///
    /// @param offset the end of the metadata
    /// @param nowMs the monotonic time
    public record NodeView(TimelineHistory timelines, long offset, long wallMs, long nowMs) {

        TimelinePosition position() {
            return timelines.position(offset).orElseThrow();
        }

        boolean includes(HeartbeatObject heartbeat) {
            return timelines.relationTo(heartbeat.position(), offset) == TimelineRelation.DESCENDS;
        }

        boolean isOnTimelineOf(HeartbeatObject heartbeat) {
            return position().timelineId().equals(timelineOf(heartbeat));
        }
    }

    /// @param changes how often it has changed while the node was on another timeline. The count
    ///   restarts with each of this cluster's former controllers, because each can write late
    /// @param changedMs the monotonic time from which it expires
    private record Seen(HeartbeatObject heartbeat, int changes, long changedMs) {}

    private record MarkerRead(Optional<HeartbeatObject> marker, long readMs) {}

    private final ObjectStore store;
    private final Supplier<NodeView> views;
    private volatile MarkerRead lastMarker = new MarkerRead(Optional.empty(), Long.MIN_VALUE);

    @GuardedBy("this")
    private @Nullable Seen seen;

    @GuardedBy("this")
    private long readMs = Long.MIN_VALUE;

    @GuardedBy("this")
    private int controllerPolls;

    public ClusterHeartbeat(ObjectStore store, Supplier<NodeView> views) {
        this.store = store;
        this.views = views;
    }

    /// Reads the heartbeat. The controller's node then replaces it, or writes the conflict marker
    /// if it is another cluster's. It removes its own cluster's marker when the conflict has ended.
    public void poll(boolean isController) {
        var node = views.get();
        read(node);
        int polls = countPoll(isController);
        var own = new HeartbeatObject(node.position(), node.wallMs());
        if (isController && judge(views.get()).isPresent()) {
            store.put(markerKey(node), own.encode());
        } else if (polls > POLLS_BEFORE_WRITING) {
            store.put(key(node), own.encode());
            // A marker from this cluster's own rollback would look foreign after the next one.
            if (marker(node).filter(marker -> !isForeign(marker, node)).isPresent()) {
                store.delete(markerKey(node));
                lastMarker = new MarkerRead(Optional.empty(), node.nowMs());
            }
        }
    }

    /// Returns why this node must not change any object, or empty if it may. Reads the heartbeat
    /// unless that was done recently.
    public Optional<String> findOtherCluster() {
        var node = views.get();
        if (isOutdated(node)) {
            read(node);
        }
        return judge(views.get());
    }

    /// Returns why this node must not delete any object, or empty if it may. Reads the conflict
    /// marker at most once per [#INTERVAL_MS].
    public Optional<String> findConflictMarker() {
        var node = views.get();
        return marker(node)
                .filter(marker -> isForeign(marker, node))
                .map(
                        _ ->
                                "another cluster has written %s, and may need the objects"
                                        .formatted(markerKey(node)));
    }

    private Optional<HeartbeatObject> marker(NodeView node) {
        var last = lastMarker;
        if (last.readMs() <= node.nowMs() - INTERVAL_MS) {
            last = new MarkerRead(get(node, markerKey(node)), node.nowMs());
            lastMarker = last;
        }
        return last.marker();
    }

    /// A cluster writes a marker after its own rollback too. One from an ancestor of this metadata
    /// therefore counts only while its writer may still be running on a timeline that has ended.
    private static boolean isForeign(HeartbeatObject marker, NodeView node) {
        var relation = node.timelines().relationTo(marker.position(), node.offset());
        return relation == TimelineRelation.DIVERGED
                || relation == TimelineRelation.BEHIND
                || (!node.isOnTimelineOf(marker) && node.wallMs() - marker.writtenMs() < EXPIRY_MS);
    }

    private synchronized int countPoll(boolean isController) {
        controllerPolls = isController ? controllerPolls + 1 : 0;
        return controllerPolls;
    }

    private synchronized boolean isOutdated(NodeView node) {
        return readMs < node.nowMs() - 2 * INTERVAL_MS;
    }

    private void read(NodeView node) {
        onRead(node, get(node, key(node)).orElse(null));
    }

    private Optional<HeartbeatObject> get(NodeView node, String key) {
        UUID formationId = node.position().formationId();
        return PartitionObjects.ifIntact(
                () ->
                        HeartbeatObject.decode(
                                formationId, store.get(key, HeartbeatObject.MAX_BYTES)));
    }

    private synchronized void onRead(NodeView node, @Nullable HeartbeatObject heartbeat) {
        long nowMs = node.nowMs();
        if (nowMs <= readMs) {
            return;
        }
        var last = seen;
        if (heartbeat == null) {
            seen = null;
        } else if (last == null) {
            seen =
                    new Seen(
                            heartbeat,
                            0,
                            nowMs
                                    - Math.clamp(
                                            node.wallMs() - heartbeat.writtenMs(), 0, EXPIRY_MS));
        } else if (!heartbeat.equals(last.heartbeat())) {
            boolean isOwn =
                    node.isOnTimelineOf(heartbeat)
                            || (node.includes(heartbeat)
                                    && !timelineOf(heartbeat).equals(timelineOf(last.heartbeat())));
            seen = new Seen(heartbeat, isOwn ? 0 : last.changes() + 1, nowMs);
        } else if (isOutdated(node)) {
            // No cluster can write during an outage of the store, so that time does not count.
            seen = new Seen(heartbeat, last.changes(), last.changedMs() + nowMs - readMs);
        }
        readMs = nowMs;
    }

    private synchronized Optional<String> judge(NodeView node) {
        var last = seen;
        if (last == null) {
            return Optional.empty();
        }
        boolean isRunning =
                last.changes() >= CHANGES_OF_RUNNING_CLUSTER
                        && !node.isOnTimelineOf(last.heartbeat());
        long expiryMs = isRunning ? RUNNING_EXPIRY_MS : EXPIRY_MS;
        return (isRunning || !node.includes(last.heartbeat()))
                        && readMs - last.changedMs() < expiryMs
                ? Optional.of(
                        "a cluster with other metadata has written %s in the last %d minutes"
                                .formatted(key(node), expiryMs / 60_000))
                : Optional.empty();
    }

    private static UUID timelineOf(HeartbeatObject heartbeat) {
        return heartbeat.position().timelineId();
    }

    private static String markerKey(NodeView node) {
        return HeartbeatObject.conflictKey(node.position().formationId());
    }

    private static String key(NodeView node) {
        return HeartbeatObject.key(node.position().formationId());
    }
}
