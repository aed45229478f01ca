// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.SchemaConfigKeys;

import org.junit.jupiter.api.Test;

import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/// Tests that the controller never grants two reservations of the same schema id.
class SchemaRegistryConfigTest {

    @Test
    void reservationMustFollowThePreviousOneEvenInTheSameBatch() {
        var image = ControllerFixtures.live(1);
        var parts =
                Stream.of(100, 100, 199, 50, 200)
                        .<ControllerCommand>map(id -> SchemaRegistryConfig.reservation(id, -1))
                        .toList();

        var decision =
                ControllerFixtures.accepted(
                        CombinedCommandDecider.decide(
                                parts, Optional.empty(), ControllerFixtures.allLive(image)));

        assertThat(((CommandResult.PartResults) decision.result()).results())
                .extracting(each -> each instanceof CommandResult.Done)
                .containsExactly(true, false, false, false, true);
        var reserved = image.with(decision.records());
        assertThat(SchemaRegistryConfig.reservedId(reserved)).isEqualTo(200);
        assertThat(
                        SchemaRegistryConfig.validate(
                                Map.of(SchemaConfigKeys.RESERVED_ID.name(), Optional.empty()),
                                reserved))
                .isPresent();
    }
}
