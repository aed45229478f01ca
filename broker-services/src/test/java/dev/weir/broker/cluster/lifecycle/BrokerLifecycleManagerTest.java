// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.lifecycle;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.EmptyPartitionRegistry;
import dev.weir.broker.cluster.lifecycle.core.BrokerLifecycle;
import dev.weir.broker.cluster.lifecycle.core.LifecycleSettings;
import dev.weir.common.Endpoint;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.controller.core.GcPressure;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/// Tests that a JVM error during a controller request fails the broker's registration.
class BrokerLifecycleManagerTest {

    private static final UUID INCARNATION = new UUID(1, 1);

    @Test
    void jvmErrorFailsMembership() {
        try (var membership =
                new BrokerLifecycleManager(
                        new BrokerLifecycle(LifecycleSettings.DEFAULT, registration()),
                        new BrokerLifecycleManager.BrokerContext(
                                1,
                                INCARNATION,
                                new OutOfMemoryGateway(),
                                new EmptyPartitionRegistry(),
                                () -> 0,
                                () -> 0,
                                () -> 0,
                                () -> false,
                                () -> GcPressure.NORMAL,
                                _ -> {},
                                () -> "no quorum",
                                _ -> {}))) {
            membership.start(new ControllerRequestRelay());

            assertThatThrownBy(() -> membership.live().get(20, TimeUnit.SECONDS))
                    .hasCauseInstanceOf(RegistrationException.class)
                    .hasMessageContaining("no memory for a call");
        }
    }

    private static ControllerCommand.RegisterBroker registration() {
        return new ControllerCommand.RegisterBroker(
                1,
                INCARNATION,
                0,
                new Endpoint("a", 1),
                new Endpoint("a", 2),
                Optional.empty(),
                List.of(new UUID(2, 1)),
                1,
                FeatureLevels.MAX_WEIR_VERSION_LEVEL,
                true,
                List.of(),
                List.of(),
                List.of(),
                List.of(),
                List.of());
    }

    private static final class OutOfMemoryGateway implements ControllerGateway {
        @Override
        public CompletionStage<CommandOutcome> submit(ControllerCommand command, Duration timeout) {
            throw new OutOfMemoryError("no memory for a call");
        }

        @Override
        public BrokerSession openSession(int nodeId, UUID incarnation) {
            throw new UnsupportedOperationException();
        }
    }
}
