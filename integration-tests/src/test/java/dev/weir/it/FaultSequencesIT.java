// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.StormFault.Kind;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.TimeUnit;

/// Fixed sequences of faults in a [Storm], most of which have broken other systems.
@Tag("faults")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class FaultSequencesIT {

    /// Long enough for several samples after [HealthCheck#GRACE].
    private static final Duration LONG = Duration.ofSeconds(20);

    private static final Duration SHORT = Duration.ofSeconds(4);

    private Storm storm;

    @BeforeEach
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory, TestInfo test)
            throws IOException {
        storm = new Storm(test.getTestMethod().orElseThrow().getName(), directory);
    }

    @AfterEach
    void stop() {
        if (storm != null) {
            storm.close();
        }
    }

    /// nats-io/nats-server#8519: writes never resumed, and the stream was reported as healthy.
    @Test
    void writesResumeWhenTheLeaderSurvivesARestartOfBothFollowers() {
        var leader = storm.leader();
        apply(StormFault.of(Kind.KILL, next(leader), next(next(leader))), LONG);
        storm.finish();
    }

    /// nats-io/nats-server#7567: replicas diverged and acknowledged records were lost.
    @Test
    void nodeThatLostPowerFormsAMajorityWithAStaleNodeWithoutLoss() {
        var crashed = storm.leader();
        var pauseStale = StormFault.of(Kind.PAUSE, next(crashed));
        var pauseCurrent = StormFault.of(Kind.PAUSE, next(next(crashed)));
        var powerLoss = StormFault.of(Kind.POWER_LOSS, crashed);

        storm.inject(pauseStale);
        storm.hold(SHORT);
        storm.awaitWrites();
        storm.inject(powerLoss);
        storm.inject(pauseCurrent);
        storm.repair(powerLoss);
        storm.repair(pauseStale);
        storm.hold(LONG);
        storm.repair(pauseCurrent);
        storm.finish();
    }

    /// Hoverbear/old-raft-rs#27: a node that could send but not receive disrupted the others.
    @Test
    void writesContinueWhileTheControllerCanSendButNotReceive() {
        var controller = storm.controller();
        var first = StormFault.of(Kind.CUT_ONE_WAY, next(controller), controller);
        var second = StormFault.of(Kind.CUT_ONE_WAY, next(next(controller)), controller);

        storm.inject(first);
        storm.inject(second);
        storm.hold(LONG);
        storm.awaitWrites();
        storm.repair(first);
        storm.repair(second);
        storm.finish();
    }

    /// The controller hears all nodes, so no node is fenced, but two of them cannot replicate.
    @Test
    void cutThatTheControllerCannotSeeLosesNothing() {
        var controller = storm.controller();
        apply(StormFault.of(Kind.CUT_LINK, next(controller), next(next(controller))), LONG);
        storm.finish();
    }

    /// The cluster is healthy throughout, and the clients need some time to reconnect.
    @Test
    void greenHealthIsAcceptedWhenOnlyTheClientsWereCutOff() {
        apply(StormFault.of(Kind.CUT_CLIENTS, 1, 2, 3), LONG);
        storm.finish();
    }

    private void apply(StormFault fault, Duration duration) {
        storm.inject(fault);
        storm.hold(duration);
        storm.repair(fault);
    }

    private static int next(int node) {
        return node % 3 + 1;
    }
}
