// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.TopicIdPartition;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.List;
import java.util.Optional;

/// Tests that an offline partition does not affect a transactional producer that wrote to it
/// earlier. The producer's later transactions on other partitions must not become slower or need
/// more coordinator state. Runs in a [TransactionSimulation].
class OfflineParticipantTest {

    private static final int COMMITS = 40;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void offlineParticipantNeitherDelaysNorEnlargesLaterTransactions(boolean isLegacy) {
        SimulatorLogging.disable();
        var simulation =
                new TransactionSimulation(
                        new SimulationEngine(1, false),
                        TransactionSimulationPlan.withoutFaults(isLegacy));

        var result = simulation.run(1, () -> commitWhileOffline(simulation));

        assertThat(result.violation()).isNull();
    }

    private static void commitWhileOffline(TransactionSimulation simulation) {
        simulation.net().heal();
        simulation.runUntil(500);
        var application =
                new SimTransactionalApplication(
                        simulation, "a", SimTransactionalApplication.Role.WRITER);
        simulation.add(application);
        var offline = simulation.dataPartitions().getFirst();
        var online = simulation.dataPartitions().getLast();
        commit(simulation, application, 10, offline);
        long usualMs = commit(simulation, application, COMMITS, online);
        commit(simulation, application, 10, offline);
        simulation.finish();
        int usualBytes = simulation.checker().maxStateRecordBytes();

        simulation.controller().suspend(offline);

        assertThat(commit(simulation, application, COMMITS, online)).isLessThan(usualMs * 5 / 4);
        assertThat(commit(simulation, application, 1, online)).as("a restart").isLessThan(200);
        // Each restart adds two runs of outcomes, but its commits add none.
        assertThat(simulation.checker().maxStateRecordBytes()).isLessThan(usualBytes + 200);
        simulation.controller().resume(offline);
        simulation.finish();
    }

    /// Runs a new instance for `count` transactions, and returns how many virtual milliseconds that
    /// took.
    private static long commit(
            TransactionSimulation simulation,
            SimTransactionalApplication application,
            int count,
            TopicIdPartition partition) {
        long startMs = simulation.engine().nowMs();
        application.commit(count, List.of(partition));
        simulation.await(
                60_000,
                () ->
                        Optional.of("the application cannot commit")
                                .filter(_ -> application.isBusy()));
        return simulation.engine().nowMs() - startMs;
    }
}
