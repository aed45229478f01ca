// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded;
import dev.weir.metadata.controller.core.ControllerEffect.SessionEnded.Cause;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.BrokersImage;
import dev.weir.metadata.timing.core.PauseHistory;
import dev.weir.metadata.timing.core.RecentMaximum;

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
final class BrokerSessions {

    /// A broker is slow if its work waits this many times as long as that of the fastest other one.
    static final int SLOW_FACTOR = 4;

    private record Key(int nodeId, UUID incarnation) {}

    private static final Comparator<Key> BY_NODE =
            Comparator.comparingInt(Key::nodeId).thenComparing(Key::incarnation);

    /// An open stream, or several while a broker reconnects.
    private static final class Streaming {
        private int streamCount;
        private long deadlineMs;
        private long metadataOffset;

        /// Its oldest work has waited for the session timeout, and far longer than that of the
        /// others.
        private boolean isSlow;

        /// The age of its oldest work in recent heartbeats.
        private final RecentMaximum workAge = new RecentMaximum();

        private boolean isClockDoubted;

        /// Null before the first heartbeat.
        private @Nullable GcPressure gcPressure;

        /// The broker is overloaded, and at some time during the overload another one was healthy.
        /// While all are under pressure, moving leaderships would only overload the last one.
        private boolean isDemotedForGc;
    }

    /// A registered process without a stream.
    private record Absence(UUID incarnation, long probeId, long deadlineMs, boolean isOver) {

        Absence until(long laterMs) {
            return new Absence(incarnation, probeId, laterMs, isOver);
        }

        Absence over() {
            return new Absence(incarnation, probeId, deadlineMs, true);
        }
    }

    private final ControllerSettings settings;
    private final TreeMap<Key, Streaming> streams = new TreeMap<>(BY_NODE);
    private final TreeMap<Integer, Absence> absences = new TreeMap<>();
    private PauseHistory pauses;
    private long lastTickMs;
    private long lastProbeId;

    BrokerSessions(ControllerSettings settings) {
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
        absences.clear();
    }

    void opened(int nodeId, UUID incarnation, long nowMs) {
        var stream = streams.computeIfAbsent(new Key(nodeId, incarnation), _ -> new Streaming());
        stream.streamCount++;
        stream.deadlineMs = nowMs + settings.sessionTimeoutMs();
        var absence = absences.get(nodeId);
        if (absence != null && absence.incarnation().equals(incarnation)) {
            absences.remove(nodeId);
        }
    }

    /// A heartbeat on a stream whose session had ended opens a new session. One that says that the
    /// broker receives nothing on its connections ends the session, because clients and followers
    /// of that broker get no answers.
    ///
    /// @return whether it did, or whether the broker became unfit to lead or ceased to be
    boolean heard(ControllerEvent.HeartbeatReceived heartbeat, BrokersImage brokers, long nowMs) {
        var key = new Key(heartbeat.nodeId(), heartbeat.incarnation());
        long timeoutMs = settings.sessionTimeoutMs() + pauses.timeoutExtensionMs();
        long toleratedMs = toleratedWorkMs(heartbeat.nodeId());
        // By the next heartbeat it would be the whole time.
        if (heartbeat.beat().deafMs() > Math.max(timeoutMs * 3 / 4, toleratedMs)) {
            deaf(key, brokers, nowMs);
            return false;
        }
        var isNew = !streams.containsKey(key);
        if (isNew) {
            opened(heartbeat.nodeId(), heartbeat.incarnation(), nowMs);
        }
        var stream = streams.get(key);
        if (stream == null) {
            throw new IllegalStateException("no session for " + key);
        }
        var wasUnfit = isUnfit(stream);
        stream.deadlineMs = nowMs + settings.sessionTimeoutMs();
        stream.metadataOffset = Math.max(stream.metadataOffset, heartbeat.beat().metadataOffset());
        stream.workAge.record(heartbeat.beat().oldestWorkMs(), lastTickMs);
        stream.isSlow = heartbeat.beat().oldestWorkMs() > Math.max(timeoutMs, toleratedMs);
        stream.isClockDoubted = heartbeat.beat().isClockDoubted();
        stream.gcPressure = heartbeat.beat().gcPressure();
        stream.isDemotedForGc =
                stream.gcPressure == GcPressure.OVERLOADED
                        && (stream.isDemotedForGc || !healthy(brokers).isEmpty());
        return isNew || wasUnfit != isUnfit(stream);
    }

    /// @return the probe to send, if it was the last stream of a registered process
    Optional<ControllerEffect> closed(
            int nodeId, UUID incarnation, BrokersImage brokers, long nowMs) {
        var key = new Key(nodeId, incarnation);
        var stream = streams.get(key);
        if (stream == null || --stream.streamCount > 0) {
            return Optional.empty();
        }
        streams.remove(key);
        return brokers.broker(nodeId)
                .filter(broker -> broker.incarnation().equals(incarnation))
                .map(broker -> absent(broker, nowMs));
    }

    /// Brokers that nobody has heard of yet are probed: the controller is new.
    List<ControllerEffect> probeUnknown(BrokersImage brokers, long nowMs) {
        var probes = new ArrayList<ControllerEffect>();
        for (var broker : brokers.all()) {
            var absence = absences.get(broker.nodeId());
            var isKnown =
                    isStreaming(broker)
                            || (absence != null
                                    && absence.incarnation().equals(broker.incarnation()));
            if (!broker.isFenced() && !isKnown) {
                probes.add(absent(broker, nowMs));
            }
        }
        return probes;
    }

    /// Counts only while no stream has come since the probe was sent.
    ///
    /// @return the session that the answer ended, if it did
    Optional<ControllerEffect> probed(ControllerEvent.ProbeFinished probe) {
        var absence = absences.get(probe.nodeId());
        if (absence == null
                || absence.probeId() != probe.probeId()
                || !probe.isRefused()
                || absence.isOver()) {
            return Optional.empty();
        }
        absences.put(probe.nodeId(), absence.over());
        return Optional.of(new SessionEnded(probe.nodeId(), absence.incarnation(), Cause.REFUSED));
    }

    /// Ends the sessions whose time is up.
    ///
    /// @return those of registered processes that ended
    List<ControllerEffect> tick(BrokersImage brokers, long nowMs) {
        var lateMs = Math.max(0, nowMs - lastTickMs - settings.tickMs());
        lastTickMs = nowMs;
        pauses.tick(nowMs);
        long extensionMs = pauses.timeoutExtensionMs();
        for (var absence : absences.entrySet()) {
            absence.setValue(absence.getValue().until(absence.getValue().deadlineMs() + lateMs));
        }
        // Of a copy: an entry of the map itself may show another's key once its own is removed.
        for (var entry : new TreeMap<>(streams).entrySet()) {
            var stream = entry.getValue();
            stream.deadlineMs += lateMs;
            if (nowMs > stream.deadlineMs + extensionMs) {
                streams.remove(entry.getKey());
                silent(entry.getKey(), stream.deadlineMs, brokers);
            }
        }
        var ended = new ArrayList<ControllerEffect>();
        for (var entry : absences.entrySet()) {
            var absence = entry.getValue();
            if (!absence.isOver() && nowMs > absence.deadlineMs() + extensionMs) {
                entry.setValue(absence.over());
                ended.add(new SessionEnded(entry.getKey(), absence.incarnation(), Cause.SILENT));
            }
        }
        return ended;
    }

    private void deaf(Key process, BrokersImage brokers, long nowMs) {
        streams.remove(process);
        var absence = absences.get(process.nodeId());
        if (absence == null
                || !absence.incarnation().equals(process.incarnation())
                || !absence.isOver()) {
            silent(process, nowMs - 1, brokers);
        }
    }

    /// A stream that hangs on from an earlier process says nothing of the one registered now.
    private void silent(Key process, long deadlineMs, BrokersImage brokers) {
        brokers.broker(process.nodeId())
                .filter(broker -> broker.incarnation().equals(process.incarnation()))
                .ifPresent(
                        broker ->
                                absences.put(
                                        broker.nodeId(),
                                        new Absence(broker.incarnation(), 0, deadlineMs, false)));
    }

    /// Brokers whose registered process has a live stream.
    SortedSet<Integer> live(BrokersImage brokers) {
        var live = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            if (isStreaming(broker)) {
                live.add(broker.nodeId());
            }
        }
        return live;
    }

    /// Brokers whose registered process is known to be gone, or was silent for too long.
    SortedSet<Integer> ended(BrokersImage brokers) {
        var ended = new TreeSet<Integer>();
        for (var broker : brokers.all()) {
            var absence = absences.get(broker.nodeId());
            if (absence != null
                    && absence.isOver()
                    && absence.incarnation().equals(broker.incarnation())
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
    SortedSet<Integer> unfit(BrokersImage brokers) {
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
                ? healthy(brokers)
                : new TreeSet<>();
    }

    /// Returns the serving brokers that are fit to lead and report normal garbage collection.
    private SortedSet<Integer> healthy(BrokersImage brokers) {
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

    private boolean isUnfit(Streaming stream) {
        return stream.isClockDoubted || stream.isDemotedForGc || stream.isSlow;
    }

    private ControllerEffect absent(BrokerState broker, long nowMs) {
        lastProbeId++;
        absences.put(
                broker.nodeId(),
                new Absence(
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
