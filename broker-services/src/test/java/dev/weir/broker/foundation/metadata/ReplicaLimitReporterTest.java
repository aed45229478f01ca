// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.Endpoint;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.BrokerRegistered;
import dev.weir.metadata.record.BrokerRegistration;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.record.ReplicaLimitReported;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Tests when a running node reports to the controller how many replicas it can host.
class ReplicaLimitReporterTest {
    private static final UUID PROCESS = new UUID(1, 1);

    private final ArrayDeque<Runnable> retries = new ArrayDeque<>();
    private final ReplicaLimitReporter reporter =
            new ReplicaLimitReporter(
                    new UnreachableController(),
                    new ControllerCommand.ReportReplicaLimit(1, PROCESS, 40),
                    retries::add);
    private ClusterImage image = ClusterImage.EMPTY;
    private int reports;

    @Test
    void reportsFromTheUpgradeUntilTheMetadataHasTheLimit() {
        var endpoint = new Endpoint("localhost", 9000);
        apply(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, 8));
        apply(
                new BrokerRegistered(
                        new BrokerRegistration(
                                1,
                                PROCESS,
                                1,
                                endpoint,
                                endpoint,
                                Optional.empty(),
                                List.of(new UUID(0, 1)),
                                1,
                                9)));
        assertThat(reports).isZero();

        apply(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, 9));
        reporter.onImage(image);
        assertThat(reports).isEqualTo(1);
        retries.remove().run();
        assertThat(reports).isEqualTo(2);

        apply(new ReplicaLimitReported(1, 1, 40));
        retries.remove().run();
        assertThat(reports).isEqualTo(2);
    }

    private void apply(MetadataRecord record) {
        image = image.with(List.of(record));
        reporter.onImage(image);
    }

    private final class UnreachableController implements ControllerGateway {
        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            reports++;
            return CompletableFuture.completedFuture(new CommandOutcome.Unknown("timed out"));
        }

        @Override
        public BrokerSession openSession(int nodeId, UUID incarnation) {
            throw new UnsupportedOperationException();
        }
    }
}
