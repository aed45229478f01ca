// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.schema.model.TestWorkMemory;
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

    private static final String LARGE = "{\"type\":\"int\",\"x\":[" + "{},".repeat(5_000) + "{}]}";

    @Test
    void refusedParseDelaysOnlyTheNextParseOfItsOwner() {
        var stopped = Clock.of(() -> 0, () -> 0);
        var enough = TestWorkMemory.ofHeap(1L << 30);
        var failures = new AtomicLong();
        var schema =
                new SoftParsedSchema(
                        new SchemaSource(SchemaType.AVRO, LARGE),
                        _ -> false,
                        failures::incrementAndGet);
        schema.parse(TestWorkMemory.ofHeap(1 << 20), user("alice"), stopped);
        schema.parse(enough, user("alice"), stopped);
        assertThatThrownBy(schema::parsed).hasMessageContaining("WEIR_HEAP");
        assertThat(failures).hasValue(1);

        schema.parse(enough, user("bob"), stopped);

        assertThat(schema.isAvailable()).isTrue();
    }

    @Test
    void smallHeapGivesARetriableErrorButAnInvalidSchemaDoesNot() {
        assertThatThrownBy(() -> validate(LARGE, 1 << 20))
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

    private static void validate(String schema, long heapBytes) throws InvalidDataException {
        try (var permit = TestWorkMemory.ofHeap(heapBytes).open(user("alice"))) {
            SchemaAnalyzer.parseStored(new SchemaSource(SchemaType.AVRO, schema), permit)
                    .validate(ByteBuffer.allocate(1), WorkBudget.forData(1));
        }
    }

    private static RequestContext user(String name) {
        return RequestContext.ofConnection(
                new Principal.User(name), "grpc", null, RequestContext.Source.CLIENT);
    }
}
