// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import dev.weir.metadata.timing.PauseDetector;
import dev.weir.metadata.timing.core.ElectionBackoff;

import org.apache.ratis.server.DivisionProperties;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.JvmPauseMonitor;
import org.apache.ratis.util.TimeDuration;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.reflect.Field;
import java.util.concurrent.TimeUnit;

/// Lengthens the Raft election timeout on a slow machine, where the fixed timeouts of Ratis (the
/// Raft library) would cause needless elections. It also replaces the way Ratis reacts to process
/// pauses (ADR 0028). Ratis has no API for either, so both use reflection.
///
/// Only the upper bound changes. Ratis derives the heartbeat interval from the lower bound, so
/// voters need not agree on anything, and Raft's safety does not depend on timeouts.
///
/// Thread-safe, except that only one thread may call [#update].
final class AdaptiveElectionTimeouts implements DivisionProperties {

    private static final Logger LOG = LoggerFactory.getLogger(AdaptiveElectionTimeouts.class);

    /// Ratis also uses the upper bound as the interval of the leader's check for a majority, so it
    /// must not grow without limit. A longer pause of the leader costs one election.
    private static final long MAX_PAUSE_MS = 60_000;

    private final RaftServer.Division division;
    private final DivisionProperties configured;
    private final TimeDuration firstElectionMax;
    private final PauseDetector pauses = PauseDetector.instance();
    private final ElectionBackoff backoff;
    private volatile long electionExtensionMs;

    private AdaptiveElectionTimeouts(RaftServer.Division division) {
        this.division = division;
        configured = division.properties();
        firstElectionMax =
                RaftServerConfigKeys.Rpc.firstElectionTimeoutMax(
                        division.getRaftServer().getProperties());
        backoff =
                new ElectionBackoff(
                        configured.minRpcTimeoutMs(), division.getInfo().getCurrentTerm());
    }

    /// Installs the timeouts in a started server. If a new version of Ratis renames the fields, its
    /// default behaviour stays in effect and `RatisMetadataLogTest` fails.
    static AdaptiveElectionTimeouts install(RaftServer.Division division) {
        var timeouts = new AdaptiveElectionTimeouts(division);
        var server = division.getRaftServer();
        try {
            // The monitor deposes the leader after a pause of seconds, even if all voters were
            // paused together, and closes the server after a pause of minutes.
            ((JvmPauseMonitor) field(server, "pauseMonitor").get(server)).stop();
            field(division, "divisionProperties").set(division, timeouts);
        } catch (ReflectiveOperationException | RuntimeException e) {
            LOG.warn("Election timeouts will not adapt to a slow machine: {}", e.toString());
        }
        return timeouts;
    }

    private static Field field(Object owner, String name) throws NoSuchFieldException {
        var field = owner.getClass().getDeclaredField(name);
        field.setAccessible(true);
        return field;
    }

    /// Returns whether Ratis reads its timeouts from this object.
    boolean isInstalled() {
        return division.properties() instanceof AdaptiveElectionTimeouts;
    }

    /// Samples the state of this voter. Call it several times per election timeout while there is
    /// no leader.
    ///
    /// @param workAgeMs how long this node's oldest flush or task has been waiting
    void update(long workAgeMs) {
        var info = division.getInfo();
        boolean hasLeader = info.getLeaderId() != null;
        electionExtensionMs =
                backoff.update(info.getCurrentTerm(), hasLeader, workAgeMs, pauses.runningMs());
        if (!hasLeader) {
            // Until its first leader, Ratis reads separate, short timeouts for every election.
            RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(
                    division.getRaftServer().getProperties(),
                    firstElectionMax.add(
                            electionExtensionMs + pauses.timeoutExtensionMs(),
                            TimeUnit.MILLISECONDS));
        }
    }

    /// Returns how much longer than configured an election may take now, in milliseconds.
    long electionExtensionMs() {
        return electionExtensionMs;
    }

    @Override
    public TimeDuration maxRpcTimeout() {
        var info = division.getInfo();
        long extensionMs = pauses.timeoutExtensionMs();
        if (info.isLeader()) {
            // The leader could not receive responses while it was paused. A follower needs no such
            // extension, because Ratis restarts an election timer that fires late.
            extensionMs +=
                    Math.min(MAX_PAUSE_MS, pauses.recentPausesMs(configured.maxRpcTimeoutMs()));
        }
        if (!info.isFollower() || info.getLeaderId() == null) {
            extensionMs += electionExtensionMs;
        }
        return configured.maxRpcTimeout().add(extensionMs, TimeUnit.MILLISECONDS);
    }

    @Override
    public TimeDuration minRpcTimeout() {
        return configured.minRpcTimeout();
    }

    @Override
    public TimeDuration rpcSleepTime() {
        return configured.rpcSleepTime();
    }

    @Override
    public TimeDuration rpcSlownessTimeout() {
        return configured.rpcSlownessTimeout();
    }
}
