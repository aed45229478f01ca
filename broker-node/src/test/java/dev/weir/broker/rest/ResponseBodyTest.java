// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.rest;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.ResponseMemoryLimiter;
import dev.weir.broker.service.schema.model.SchemaService;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests that results count towards their user's memory while they wait to become a response.
class ResponseBodyTest {
    private final ResponseMemoryLimiter memory = new ResponseMemoryLimiter(1_000_000, Clock.SYSTEM);

    @Test
    void waitingResultsAreLimitedUntilTheyAreConverted() {
        var owner = ResourceOwner.user("mallory");
        var page = new SchemaService.Page<>(List.of("x".repeat(300_000)), false);
        var waiting = new ResponseBody(memory, owner);

        assertThat(waiting.reserve(page)).isSameAs(page);
        assertThatThrownBy(() -> new ResponseBody(memory, owner).reserve(page))
                .isInstanceOf(ApiException.class);

        waiting.append("[]");
        assertThat(memory.usedBytes()).isZero();
    }
}
