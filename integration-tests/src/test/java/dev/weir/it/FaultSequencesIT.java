// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.it.ChaosFault.Kind;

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

/// Runs fixed sequences of faults in a [ChaosHarness]. Most of them have caused failures in other
/// systems.
@Tag("chaos")
@Timeout(value = 30, unit = TimeUnit.MINUTES)
class FaultSequencesIT {

    /// Long enough for several samples after [FalseHealthDetector#GRACE_PERIOD].
    private static final Duration LONG = Duration.ofSeconds(20);

    private static final Duration SHORT = Duration.ofSeconds(4);

    private ChaosHarness harness;

    @BeforeEach
    @Timeout(value = 30, unit = TimeUnit.MINUTES)
    void start(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory, TestInfo test)
            throws IOException {
        harness = new ChaosHarness(test.getTestMethod().orElseThrow().getName(), directory);
    }

    @AfterEach
    void stop() {
        if (harness != null) {
            harness.close();
        }
    }

    /// nats-io/nats-server#8519: writes never resumed, and the stream was reported as healthy.
    /// <https://github.com/nats-io/nats-server/issues/8519>
    @Test
    void writesResumeWhenTheLeaderSurvivesARestartOfBothFollowers() {
        var leader = harness.leader();
        apply(ChaosFault.of(Kind.KILL, next(leader), next(next(leader))), LONG);
        harness.finish();
    }

    /// nats-io/nats-server#7567: replicas diverged and acknowledged records were lost.
    /// <https://github.com/nats-io/nats-server/issues/7567>
    @Test
    void nodeThatLostPowerFormsAMajorityWithAStaleNodeWithoutLoss() {
        var crashed = harness.leader();
        var pauseStale = ChaosFault.of(Kind.PAUSE, next(crashed));
        var pauseCurrent = ChaosFault.of(Kind.PAUSE, next(next(crashed)));
        var powerLoss = ChaosFault.of(Kind.POWER_LOSS, crashed);

        harness.inject(pauseStale);
        harness.hold(SHORT);
        harness.awaitWrites();
        harness.inject(powerLoss);
        harness.inject(pauseCurrent);
        harness.repair(powerLoss);
        harness.repair(pauseStale);
        harness.hold(LONG);
        harness.repair(pauseCurrent);
        harness.finish();
    }

    /// Hoverbear/old-raft-rs#27: a node that could send but not receive disrupted the others.
    /// <https://github.com/Hoverbear/old-raft-rs/issues/27>
    @Test
    void writesContinueWhileTheControllerCanSendButNotReceive() {
        var controller = harness.controller();
        var first = ChaosFault.of(Kind.PARTITION_ONE_WAY, next(controller), controller);
        var second = ChaosFault.of(Kind.PARTITION_ONE_WAY, next(next(controller)), controller);

        harness.inject(first);
        harness.inject(second);
        harness.hold(LONG);
        harness.awaitWrites();
        harness.repair(first);
        harness.repair(second);
        harness.finish();
    }

    /// The controller receives heartbeats from all nodes, so no node is fenced, but two of them
    /// cannot replicate from each other.
    @Test
    void networkPartitionInvisibleToControllerLosesNoRecords() {
        var controller = harness.controller();
        apply(ChaosFault.of(Kind.PARTITION_LINK, next(controller), next(next(controller))), LONG);
        harness.finish();
    }

    /// The cluster is healthy throughout, and the clients need some time to reconnect.
    @Test
    void greenHealthIsAcceptedWhenOnlyClientsWerePartitioned() {
        apply(ChaosFault.of(Kind.PARTITION_CLIENTS, 1, 2, 3), LONG);
        harness.finish();
    }

    private void apply(ChaosFault fault, Duration duration) {
        harness.inject(fault);
        harness.hold(duration);
        harness.repair(fault);
    }

    private static int next(int node) {
        return node % 3 + 1;
    }
}
