// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.schema.InvalidDataException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.time.Clock;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.concurrent.atomic.AtomicLong;

/// Tests what clients and operators see of a schema that a node cannot load or parse.
class UnavailableSchemasTest {

    @Test
    void smallHeapGivesARetriableErrorButAnInvalidSchemaDoesNot() {
        assertThatThrownBy(() -> validate("[\"null\",\"int\"]", 1))
                .hasMessageContaining("WEIR_HEAP")
                .matches(e -> SchemaFutures.hasReason(e, ErrorReason.SCHEMA_REGISTRY_UNAVAILABLE));
        assertThatThrownBy(() -> validate("{", 1_000_000)).isInstanceOf(InvalidDataException.class);
    }

    @Test
    void healthReportsOnlyFailuresThatPersist() {
        var nowMs = new AtomicLong();
        var tracker = new SchemaFailureTracker(Clock.of(() -> nowMs.get() * 1_000_000, () -> 0));
        tracker.onFailure("message", "Remedy.");
        nowMs.addAndGet(SchemaFailureTracker.MIN_DURATION_MS);
        assertThat(tracker.problem()).isEmpty();

        tracker.onFailure("message", "Remedy.");
        assertThat(tracker.problem()).isPresent();

        nowMs.addAndGet(SchemaFailureTracker.EXPIRY_MS);
        assertThat(tracker.problem()).isEmpty();
        tracker.onFailure("message", "Remedy.");
        assertThat(tracker.problem()).isEmpty();
    }

    private static void validate(String schema, long maxParseSteps) throws InvalidDataException {
        SchemaAnalyzer.parseStored(new SchemaSource(SchemaType.AVRO, schema), maxParseSteps)
                .validate(ByteBuffer.allocate(1), WorkBudget.forData(1));
    }
}
