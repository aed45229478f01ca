// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.model;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.schema.WorkBudget;

import org.junit.jupiter.api.Test;

import java.util.concurrent.Semaphore;

class SchemaMemoryPermitTest {

    @Test
    void operationHoldsOnePermitFromWhenItBecomesLargeUntilItEnds() {
        var permits = new Semaphore(2);
        long steps = SchemaMemoryPermit.LARGE_STEPS;
        try (var permit = new SchemaMemoryPermit(permits)) {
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
