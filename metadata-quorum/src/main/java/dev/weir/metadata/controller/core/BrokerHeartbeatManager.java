// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded;
import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded.Cause;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.image.TopicsImage;
import dev.weir.metadata.timing.core.PauseHistory;
import dev.weir.metadata.timing.core.WindowedMax;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;

/// Tracks broker liveness on the controller from heartbeats. Determines which brokers must be
/// fenced and which are unfit to lead.
///
/// ```
///                     stream opened                 stream closed
///   Disconnected ──────────────────▶ Streaming ──────────────────▶ Disconnected (probed)
///     │ probe refused, or                │ no heartbeat for the session timeout
///     │ session timeout                  ▼
///     └────────────────────────────▶ Expired: to be fenced
/// ```
///
/// A session belongs to one incarnation, and only the registered incarnation's session counts.
/// Deadlines are checked only in [#tick]. A late tick first extends all deadlines by its delay, so
/// that brokers are not fenced for a pause of the controller.
///
/// Timeouts are extended while ticks are repeatedly late, and a broker is slow only in comparison
/// with the others (ADR 0028). A silent broker whose stream is still open may be collecting
/// garbage, and gets more time the more replicas a failover would affect (ADR 0042).
///
/// A broker counts as slow only if its flushes or queued work are delayed by more than 2 s, and by
/// [#SLOW_FACTOR] times as long as on the fastest other broker.
///
/// Not thread-safe: owned by the controller. Its size is bounded by the open streams and the
/// registered brokers.
final class BrokerHeartbeatManager {

    /// A broker is slow if its work waits this many times as long as that of the fastest other one.
    static final int SLOW_FACTOR = 4;

    /// The number of replicas from which each further one extends a session by 1 ms.
    private static final int REPLICAS_WITHOUT_EXTENSION = 500;

    /// The limit of that extension. With the default timeout, it comes to Kafka's 9 s.
    private static final long MAX_REPLICA_EXTENSION_MS = 7_000;

    private record Key(int nodeId, UUID incarnation) {}

    private static final Comparator<Key> BY_NODE =
            Comparator.comparingInt(Key::nodeId).thenComparing(Key::incarnation);

    /// The state of a broker process with an open stream, or with several while it reconnects.
    private static final class StreamState {
        private int streamCount;
        private long deadlineMs;
        private long metadataOffset;

        /// Whether the deadline includes the extension for the broker's replicas. It is added once
        /// a heartbeat is overdue. The broker's last report is then out of date.
        private boolean isExtended;

        /// Whether the broker's oldest work has waited longer than the session timeout, and far
        /// longer than that of other brokers.
        private boolean isSlow;

        /// The age of the broker's oldest work in recent heartbeats.
        private final WindowedMax workAge = new WindowedMax();

        private boolean isClockUnreliable;

        /// Null before the first heartbeat.
        private @Nullable GcPressure gcPressure;

        /// Whether the broker is overloaded by garbage collection, and another broker was healthy
        /// at some time during the overload. While all are under pressure, moving leaderships would
        /// only overload the last one.
        private boolean isDemotedForGc;

        void extend(long extensionMs) {
            deadlineMs += extensionMs;
            isExtended = extensionMs > 0;
        }

        void renew(long newDeadlineMs) {
            deadlineMs = newDeadlineMs;
            isExtended = false;
        }
    }

    /// The state of a registered process that has no open stream.
    private record DisconnectedState(
            UUID incarnation, long probeId, long deadlineMs, boolean isExpired) {

        DisconnectedState withDeadline(long laterMs) {
            return new DisconnectedState(incarnation, probeId, laterMs, isExpired);
        }

        DisconnectedState expire() {
            return new DisconnectedState(incarnation, probeId, deadlineMs, true);
        }
    }

    private final ControllerSettings settings;
    private final TreeMap<Key, StreamState> streams = new TreeMap<>(BY_NODE);
    private final TreeMap<Integer, DisconnectedState> disconnectedBrokers = new TreeMap<>();
    private PauseHistory pauses;
    private long lastTickMs;
    private long lastProbeId;

    BrokerHeartbeatManager(ControllerSettings settings) {
        this.settings = settings;
        pauses = new PauseHistory(settings.tickMs(), 0);
    }

    /// Starts measuring tick delays from `nowMs`.
    void start(long nowMs) {
        pauses = new PauseHistory(settings.tickMs(), nowMs);
        lastTickMs = nowMs;
    }

    /// Discards all sessions, when quorum leadership changes.
    void clear() {
        streams.clear();
        disconnectedBrokers.clear();
    }

    void onStreamOpened(int nodeId, UUID incarnation, long nowMs) {
        var stream = streams.computeIfAbsent(new Key(nodeId, incarnation), _ -> new StreamState());
        stream.streamCount++;
        stream.renew(nowMs + settings.sessionTimeoutMs());
        var disconnected = disconnectedBrokers.get(nodeId);
        if (disconnected != null && disconnected.incarnation().equals(incarnation)) {
            disconnectedBrokers.remove(nodeId);
        }
    }

    /// Records a heartbeat. A heartbeat on a stream whose session has expired opens a new session.
    /// A heartbeat that reports that the broker's connections are stalled ends the session, because
    /// the broker's clients and followers get no responses.
    ///
    /// @return whether a session was opened or the broker's fitness to lead changed
    boolean onHeartbeat(
            ControllerEvent.HeartbeatReceived heartbeat, BrokersImage brokers, long nowMs) {
        var key = new Key(heartbeat.nodeId(), heartbeat.incarnation());
        long timeoutMs = settings.sessionTimeoutMs() + pauses.timeoutExtensionMs();
        long toleratedMs = toleratedWorkMs(heartbeat.nodeId());
        // Use three quarters of the timeout, because the stall would reach all of it by the next
        // heartbeat.
        if (heartbeat.heartbeat().networkStallMs() > Math.max(timeoutMs * 3 / 4, toleratedMs)) {
            onNetworkStalled(key, brokers, nowMs);
            return false;
        }
        var isNew = !streams.containsKey(key);
        if (isNew) {
            onStreamOpened(heartbeat.nodeId(), heartbeat.incarnation(), nowMs);
        }
        var stream = streams.get(key);
        if (stream == null) {
            throw new IllegalStateException("no session for " + key);
        }
        var wasUnfit = isUnfit(stream);
        stream.renew(nowMs + settings.sessionTimeoutMs());
        stream.metadataOffset =
                Math.max(stream.metadataOffset, heartbeat.heartbeat().metadataOffset());
        stream.workAge.record(heartbeat.heartbeat().stallMs(), lastTickMs);
        stream.isSlow = heartbeat.heartbeat().stallMs() > Math.max(timeoutMs, toleratedMs);
        stream.isClockUnreliable = heartbeat.heartbeat().isClockUnreliable();
        stream.gcPressure = heartbeat.heartbeat().gcPressure();
        stream.isDemotedForGc =
                stream.gcPressure == GcPressure.OVERLOADED
                        && (stream.isDemotedForGc || !healthyBrokers(brokers).isEmpty());
        return isNew || wasUnfit != isUnfit(stream);
    }

    /// Records a closed stream, and returns a probe to send if it was the last stream of a
    /// registered process.
    Optional<ControllerEffect> onStreamClosed(
            int nodeId, UUID incarnation, BrokersImage brokers, long nowMs) {
        var key = new Key(nodeId, incarnation);
        var stream = streams.get(key);
        if (stream == null || --stream.streamCount > 0) {
            return Optional.empty();
        }
        streams.remove(key);
        return brokers.broker(nodeId)
                .filter(broker -> broker.incarnation().equals(incarnation))
                .map(broker -> markDisconnected(broker, nowMs));
    }

    /// Returns probes for the unfenced brokers that have not yet contacted this newly active
    /// controller.
    List<ControllerEffect> probeUnknown(BrokersImage brokers, long nowMs) {
        var probes = new ArrayList<ControllerEffect>();
        for (var broker : brokers.all()) {
            var disconnected = disconnectedBrokers.get(broker.nodeId());
            var isKnown =
                    isStreaming(broker)
                            || (disconnected != null
                                    && disconnected.incarnation().equals(broker.incarnation()));
            if (!broker.isFenced() && !isKnown) {
                probes.add(markDisconnected(broker, nowMs));
            }
        }
        return probes;
    }

    /// Expires the session if the probe's connection was refused and no stream has opened since the
    /// probe was sent.
    ///
    /// @return the resulting `SessionEnded` effect, if any
    Optional<ControllerEffect> onProbeFinished(ControllerEvent.ProbeFinished probe) {
        var disconnected = disconnectedBrokers.get(probe.nodeId());
        if (disconnected == null
                || disconnected.probeId() != probe.probeId()
                || !probe.isRefused()
                || disconnected.isExpired()) {
            return Optional.empty();
        }
        disconnectedBrokers.put(probe.nodeId(), disconnected.expire());
        return Optional.of(
                new SessionEnded(probe.nodeId(), disconnected.incarnation(), Cause.REFUSED));
    }

    /// Expires the sessions whose deadline has passed.
    ///
    /// @return a `SessionEnded` effect for each registered process whose session expired
    List<ControllerEffect> tick(BrokersImage brokers, TopicsImage topics, long nowMs) {
        var lateMs = Math.max(0, nowMs - lastTickMs - settings.tickMs());
        lastTickMs = nowMs;
        pauses.tick(nowMs);
        long pauseExtensionMs = pauses.timeoutExtensionMs();
        for (var disconnected : disconnectedBrokers.entrySet()) {
            disconnected.setValue(
                    disconnected
                            .getValue()
                            .withDeadline(disconnected.getValue().deadlineMs() + lateMs));
        }
        // Iterate over a copy, because removing a TreeMap entry can change the key that the entry
        // object holds.
        for (var entry : new TreeMap<>(streams).entrySet()) {
            var stream = entry.getValue();
            stream.deadlineMs += lateMs;
            if (nowMs > stream.deadlineMs && !stream.isExtended) {
                stream.extend(replicaExtensionMs(entry.getKey().nodeId(), topics));
            }
            if (nowMs > stream.deadlineMs + pauseExtensionMs) {
                streams.remove(entry.getKey());
                markUnresponsive(entry.getKey(), stream.deadlineMs, brokers);
            }
        }
        var ended = new ArrayList<ControllerEffect>();
        for (var entry : disconnectedBrokers.entrySet()) {
            var disconnected = entry.getValue();
            if (!disconnected.isExpired() && nowMs > disconnected.deadlineMs() + pauseExtensionMs) {
                entry.setValue(disconnected.expire());
                ended.add(
                        new SessionEnded(
                                entry.getKey(), disconnected.incarnation(), Cause.TIMED_OUT));
            }
        }
        return ended;
    }

    private static long replicaExtensionMs(int nodeId, TopicsImage topics) {
        long replicas = topics.counts().replicas().of(nodeId);
        return Math.clamp(replicas - REPLICAS_WITHOUT_EXTENSION, 0, MAX_REPLICA_EXTENSION_MS);
    }

    private void onNetworkStalled(Key process, BrokersImage brokers, long nowMs) {
        streams.remove(process);
        var disconnected = disconnectedBrokers.get(process.nodeId());
        if (disconnected == null
                || !disconnected.incarnation().equals(process.incarnation())
                || !disconnected.isExpired()) {
            markUnresponsive(process, nowMs - 1, brokers);
        }
    }

    /// Marks a process as disconnected, if it is the registered one. A leftover stream of an
    /// earlier process must not affect the current one.
    private void markUnresponsive(Key process, long deadlineMs, BrokersImage brokers) {
        brokers.broker(process.nodeId())
                .filter(broker -> broker.incarnation().equals(process.incarnation()))
                .ifPresent(
                        broker ->
                                disconnectedBrokers.put(
                                        broker.nodeId(),
                                        new DisconnectedState(
                                                broker.incarnation(), 0, deadlineMs, false)));
    }

    /// Returns the brokers whose registered process has a live stream.
    SortedSet<Integer> liveBrokers(BrokersImage brokers) {
        var live = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            if (isStreaming(broker) && !brokers.predatesRecovery(broker)) {
                live.add(broker.nodeId());
            }
        }
        return live;
    }

    /// Returns the brokers whose registered process is known to be dead or has timed out.
    SortedSet<Integer> expiredBrokers(BrokersImage brokers) {
        var ended = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            var disconnected = disconnectedBrokers.get(broker.nodeId());
            if (disconnected != null
                    && disconnected.isExpired()
                    && disconnected.incarnation().equals(broker.incarnation())
                    && !isStreaming(broker)) {
                ended.add(broker.nodeId());
            }
        }
        return ended;
    }

    /// Returns how long the work of `nodeId` may wait before that broker is slow compared with the
    /// fastest other one, or 0 if no other one has sent a heartbeat.
    long toleratedWorkMs(int nodeId) {
        return SLOW_FACTOR
                * streams.entrySet().stream()
                        .filter(
                                entry ->
                                        entry.getKey().nodeId() != nodeId
                                                && !entry.getValue().isExtended
                                                && entry.getValue().gcPressure != null)
                        .mapToLong(entry -> entry.getValue().workAge.get(lastTickMs))
                        .min()
                        .orElse(0);
    }

    /// Returns the live brokers that should not lead, because they are slow compared with the
    /// others, have an unreliable clock, or are stuck in garbage collection.
    SortedSet<Integer> unfitBrokers(BrokersImage brokers) {
        var unfit = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            var stream = streams.get(new Key(broker.nodeId(), broker.incarnation()));
            if (stream != null && isUnfit(stream)) {
                unfit.add(broker.nodeId());
            }
        }
        return unfit;
    }

    /// Returns the brokers that should replace a controller on `nodeId`: the healthy ones if that
    /// broker is stuck in garbage collection, and otherwise none.
    SortedSet<Integer> successorsOf(int nodeId, BrokersImage brokers) {
        var stream =
                brokers.broker(nodeId)
                        .map(broker -> streams.get(new Key(nodeId, broker.incarnation())));
        return stream.isPresent() && stream.get().isDemotedForGc
                ? healthyBrokers(brokers)
                : new TreeSet<>();
    }

    /// Returns the serving brokers that are fit to lead and report normal garbage collection.
    private SortedSet<Integer> healthyBrokers(BrokersImage brokers) {
        var healthy = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            var stream = streams.get(new Key(broker.nodeId(), broker.incarnation()));
            if (stream != null
                    && !stream.isExtended
                    && stream.gcPressure == GcPressure.NORMAL
                    && !isUnfit(stream)
                    && !broker.isFenced()
                    && !broker.isShuttingDown()) {
                healthy.add(broker.nodeId());
            }
        }
        return healthy;
    }

    /// Returns the metadata offset that the broker's registered process reported as applied, or 0
    /// if unknown.
    long metadataOffset(BrokerState broker) {
        var stream = streams.get(new Key(broker.nodeId(), broker.incarnation()));
        return stream == null ? 0 : stream.metadataOffset;
    }

    private boolean isStreaming(BrokerState broker) {
        return streams.containsKey(new Key(broker.nodeId(), broker.incarnation()));
    }

    private boolean isUnfit(StreamState stream) {
        return stream.isClockUnreliable || stream.isDemotedForGc || stream.isSlow;
    }

    private ControllerEffect markDisconnected(BrokerState broker, long nowMs) {
        lastProbeId++;
        disconnectedBrokers.put(
                broker.nodeId(),
                new DisconnectedState(
                        broker.incarnation(),
                        lastProbeId,
                        nowMs + settings.sessionTimeoutMs(),
                        false));
        return new ControllerEffect.Probe(
                lastProbeId,
                broker.nodeId(),
                broker.incarnation(),
                broker.registration().internalEndpoint());
    }
}
