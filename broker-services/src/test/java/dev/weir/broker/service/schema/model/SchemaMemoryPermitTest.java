// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.schema.SchemaSource;
import dev.weir.schema.SchemaType;
import dev.weir.schema.WorkBudget;
import dev.weir.schema.parser.SchemaParser;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Semaphore;
import java.util.stream.Stream;

class SchemaMemoryPermitTest {
    private final SchemaWorkMemory.Limits limits = TestWorkMemory.limits(10_000_000, 3_000_000);
    private final List<ResourceOwner> oversized = new ArrayList<>();
    private final SchemaWorkMemory memory = new SchemaWorkMemory(limits, oversized::add);

    @Test
    void parseThatOutgrowsItsShareFailsWithoutBlamingTheSchema() {
        try (var permit = memory.open(user("alice"))) {
            var budget = permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS));
            assertThatThrownBy(() -> SchemaParser.parse(withObjects(100_000), budget))
                    .isInstanceOf(ApiException.class)
                    .hasMessageContainingAll("schema-work", "retry");
            assertThat(8 * budget.spentSteps()).isBetween(7_000_000L, 9_000_000L);
        }
        assertThat(limits.heap().usage("heap").usedBytes()).isZero();
        assertThat(oversized).containsExactly(ResourceOwner.user("alice"));
    }

    @Test
    void largestOperationLeavesMemoryForOthersButNoSecondOverdraft() {
        try (var first = memory.open(user("alice"));
                var second = memory.open(user("bob"))) {
            first.keep(5_000_000);
            first.keep(3_000_000);
            second.keep(1_500_000);
            assertThatThrownBy(() -> second.keep(3_000_000)).isInstanceOf(ApiException.class);
        }
    }

    @Test
    void refusedOperationHasLeftMemoryForASmallOneOfItsOwner() {
        try (var large = memory.open(user("alice"));
                var small = memory.open(user("alice"))) {
            assertThatThrownBy(() -> Stream.generate(() -> 100_000).forEach(large::keep))
                    .isInstanceOf(ApiException.class);

            assertThatCode(() -> small.keep(1_500_000)).doesNotThrowAnyException();
        }
    }

    @Test
    void smallOperationNeedsNoFreeMemory() {
        limits.work().charge(10_000_000);
        try (var permit = memory.open(user("alice"))) {
            var budget = permit.attach(new WorkBudget(WorkBudget.SCHEMA_STEPS));
            budget.spend(32_768);
            assertThatThrownBy(() -> budget.spend(1)).isInstanceOf(ApiException.class);
        }
        assertThat(oversized).isEmpty();
    }

    @Test
    void operationHoldsOnePermitFromWhenItBecomesLargeUntilItEnds() {
        var permits = new Semaphore(2);
        try (var permit = new SchemaMemoryPermit(memory, permits, user("alice"))) {
            permit.keep(SchemaWorkMemory.LARGE_BYTES);
            assertThat(permits.availablePermits()).isEqualTo(2);
            permit.attach(new WorkBudget(10)).spend(10);
            permit.attach(new WorkBudget(10)).spend(10);
            assertThat(permits.availablePermits()).isEqualTo(1);
            assertThat(limits.work().usedBytes()).isEqualTo(SchemaWorkMemory.LARGE_BYTES + 80);
        }
        assertThat(permits.availablePermits()).isEqualTo(2);
    }

    @Test
    void uncachedSchemaIsChargedOnceWhileItIsInUse() throws Exception {
        var parsed =
                SchemaParser.parse(withObjects(2_000), new WorkBudget(WorkBudget.SCHEMA_STEPS));
        var schema = new ResolvedSchema(1, parsed, Set.of());
        try (var first = memory.open(user("alice"))) {
            try (var second = memory.open(user("bob"))) {
                assertThat(second.use(schema)).isSameAs(first.use(schema));
            }
            assertThat(limits.work().usedBytes()).isEqualTo(parsed.memoryBytes());
        }
        assertThat(limits.work().usedBytes()).isZero();
    }

    private static SchemaSource withObjects(int count) {
        return new SchemaSource(
                SchemaType.AVRO, "{\"type\":\"int\",\"x\":[" + "{},".repeat(count) + "{}]}");
    }

    private static RequestContext user(String name) {
        return RequestContext.ofConnection(
                new Principal.User(name), "grpc", null, RequestContext.Source.CLIENT);
    }
}
