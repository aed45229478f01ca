// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded;
import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded.Cause;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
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

/// Who is live, as this controller hears it.
///
/// ```
///               stream opened                    closed
///   Absent ──────────────────────▶ Streaming ──────────────▶ Absent (probed)
///     │ probe refused, or              │ silent for the session timeout
///     │ session timeout                ▼
///     └──────────────────────────▶ Ended: to be fenced
/// ```
///
/// A session belongs to one incarnation; only that of the registered one counts. Deadlines are
/// looked at in [#tick] alone, and a tick that comes late adds its lateness to all of them first: a
/// controller that stood still has not listened, and judges nobody for that.
///
/// Timeouts are extended while ticks are repeatedly late, and a broker is slow only in comparison
/// with the others (ADR 0028).
///
/// Owned by the controller. Bounded by the streams that are open and the brokers registered.
final class BrokerHeartbeatManager {

    /// A broker is slow if its work waits this many times as long as that of the fastest other one.
    static final int SLOW_FACTOR = 4;

    private record Key(int nodeId, UUID incarnation) {}

    private static final Comparator<Key> BY_NODE =
            Comparator.comparingInt(Key::nodeId).thenComparing(Key::incarnation);

    /// An open stream, or several while a broker reconnects.
    private static final class StreamState {
        private int streamCount;
        private long deadlineMs;
        private long metadataOffset;

        /// Its oldest work has waited for the session timeout, and far longer than that of the
        /// others.
        private boolean isSlow;

        /// The age of its oldest work in recent heartbeats.
        private final WindowedMax workAge = new WindowedMax();

        private boolean isClockUnreliable;

        /// Null before the first heartbeat.
        private @Nullable GcPressure gcPressure;

        /// The broker is overloaded, and at some time during the overload another one was healthy.
        /// While all are under pressure, moving leaderships would only overload the last one.
        private boolean isDemotedForGc;
    }

    /// A registered process without a stream.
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

    /// The timer starts here; lateness is counted from now on.
    void start(long nowMs) {
        pauses = new PauseHistory(settings.tickMs(), nowMs);
        lastTickMs = nowMs;
    }

    /// Forgets everything: this node no longer leads.
    void clear() {
        streams.clear();
        disconnectedBrokers.clear();
    }

    void onStreamOpened(int nodeId, UUID incarnation, long nowMs) {
        var stream = streams.computeIfAbsent(new Key(nodeId, incarnation), _ -> new StreamState());
        stream.streamCount++;
        stream.deadlineMs = nowMs + settings.sessionTimeoutMs();
        var disconnected = disconnectedBrokers.get(nodeId);
        if (disconnected != null && disconnected.incarnation().equals(incarnation)) {
            disconnectedBrokers.remove(nodeId);
        }
    }

    /// A heartbeat on a stream whose session had ended opens a new session. One that says that the
    /// broker receives nothing on its connections ends the session, because clients and followers
    /// of that broker get no answers.
    ///
    /// @return whether it did, or whether the broker became unfit to lead or ceased to be
    boolean onHeartbeat(
            ControllerEvent.HeartbeatReceived heartbeat, BrokersImage brokers, long nowMs) {
        var key = new Key(heartbeat.nodeId(), heartbeat.incarnation());
        long timeoutMs = settings.sessionTimeoutMs() + pauses.timeoutExtensionMs();
        long toleratedMs = toleratedWorkMs(heartbeat.nodeId());
        // By the next heartbeat it would be the whole time.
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
        stream.deadlineMs = nowMs + settings.sessionTimeoutMs();
        stream.metadataOffset =
                Math.max(stream.metadataOffset, heartbeat.heartbeat().metadataOffset());
        stream.workAge.record(heartbeat.heartbeat().oldestWorkMs(), lastTickMs);
        stream.isSlow = heartbeat.heartbeat().oldestWorkMs() > Math.max(timeoutMs, toleratedMs);
        stream.isClockUnreliable = heartbeat.heartbeat().isClockUnreliable();
        stream.gcPressure = heartbeat.heartbeat().gcPressure();
        stream.isDemotedForGc =
                stream.gcPressure == GcPressure.OVERLOADED
                        && (stream.isDemotedForGc || !healthyBrokers(brokers).isEmpty());
        return isNew || wasUnfit != isUnfit(stream);
    }

    /// @return the probe to send, if it was the last stream of a registered process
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

    /// Brokers that nobody has heard of yet are probed: the controller is new.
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

    /// Counts only while no stream has come since the probe was sent.
    ///
    /// @return the session that the answer ended, if it did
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

    /// Ends the sessions whose time is up.
    ///
    /// @return those of registered processes that ended
    List<ControllerEffect> tick(BrokersImage brokers, long nowMs) {
        var lateMs = Math.max(0, nowMs - lastTickMs - settings.tickMs());
        lastTickMs = nowMs;
        pauses.tick(nowMs);
        long extensionMs = pauses.timeoutExtensionMs();
        for (var disconnected : disconnectedBrokers.entrySet()) {
            disconnected.setValue(
                    disconnected
                            .getValue()
                            .withDeadline(disconnected.getValue().deadlineMs() + lateMs));
        }
        // Of a copy: an entry of the map itself may show another's key once its own is removed.
        for (var entry : new TreeMap<>(streams).entrySet()) {
            var stream = entry.getValue();
            stream.deadlineMs += lateMs;
            if (nowMs > stream.deadlineMs + extensionMs) {
                streams.remove(entry.getKey());
                markUnresponsive(entry.getKey(), stream.deadlineMs, brokers);
            }
        }
        var ended = new ArrayList<ControllerEffect>();
        for (var entry : disconnectedBrokers.entrySet()) {
            var disconnected = entry.getValue();
            if (!disconnected.isExpired() && nowMs > disconnected.deadlineMs() + extensionMs) {
                entry.setValue(disconnected.expire());
                ended.add(
                        new SessionEnded(
                                entry.getKey(), disconnected.incarnation(), Cause.TIMED_OUT));
            }
        }
        return ended;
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

    /// A stream that hangs on from an earlier process says nothing of the one registered now.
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

    /// Brokers whose registered process has a live stream.
    SortedSet<Integer> liveBrokers(BrokersImage brokers) {
        var live = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            if (isStreaming(broker)) {
                live.add(broker.nodeId());
            }
        }
        return live;
    }

    /// Brokers whose registered process is known to be gone, or was silent for too long.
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
                                                && entry.getValue().gcPressure != null)
                        .mapToLong(entry -> entry.getValue().workAge.get(lastTickMs))
                        .min()
                        .orElse(0);
    }

    /// Live brokers that should not lead: slow compared with the others, with a clock that cannot
    /// be right, or stuck in garbage collection.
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
                    && stream.gcPressure == GcPressure.NORMAL
                    && !isUnfit(stream)
                    && !broker.isFenced()
                    && !broker.isShuttingDown()) {
                healthy.add(broker.nodeId());
            }
        }
        return healthy;
    }

    /// Offset of the image that the registered process of a broker said it acts on; 0 if unknown.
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
