// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import org.junit.jupiter.api.Test;

import java.util.concurrent.Semaphore;

class SchemaMemoryPermitTest {

    @Test
    void parseThatOutgrowsTheFreeHeapFailsWithoutBlamingTheSchema() {
        var permits = new Semaphore(1);
        var source =
                new SchemaSource(
                        SchemaType.AVRO,
                        "{\"type\":\"int\",\"x\":[" + "{},".repeat(100_000) + "{}]}");
        try (var permit = new SchemaMemoryPermit(permits, bytes -> bytes < 6_000_000)) {
            var budget = permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS));

            assertThatThrownBy(() -> SchemaParser.parse(source, budget))
                    .isInstanceOf(ApiException.class)
                    .hasMessageContainingAll("free heap", "retry");
            assertThat(budget.spentSteps()).isBetween(SchemaMemoryPermit.LARGE_STEPS + 1, 750_000L);
        }
        assertThat(permits.availablePermits()).isEqualTo(1);
    }

    @Test
    void operationHoldsOnePermitFromWhenItBecomesLargeUntilItEnds() {
        var permits = new Semaphore(2);
        long steps = SchemaMemoryPermit.LARGE_STEPS;
        try (var permit = new SchemaMemoryPermit(permits, _ -> true)) {
            var budget = permit.attach(new WorkBudget(2 * steps));
            budget.spend(steps);
            assertThat(permits.availablePermits()).isEqualTo(2);

            budget.spend(1);
            permit.attach(new WorkBudget(2 * steps)).spend(2 * steps);
            assertThat(permits.availablePermits()).isEqualTo(1);
            assertThatThrownBy(() -> budget.spend(steps))
                    .isInstanceOf(WorkBudget.ExceededException.class);
        }
        assertThat(permits.availablePermits()).isEqualTo(2);
    }
}
