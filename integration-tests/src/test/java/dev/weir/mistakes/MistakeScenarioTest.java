// SPDX-License-Identifier: Apache-2.0
package dev.weir.mistakes;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class MistakeScenarioTest {

    @Test
    void printedScenarioCanBeRecorded() {
        for (long seed = 1; seed <= 100; seed++) {
            var scenario = MistakeScenario.generate(seed);

            assertThat(MistakeScenario.parse(scenario.toString())).isEqualTo(scenario);
        }
    }

    @Test
    void recordedScenariosHaveDistinctSeeds() {
        assertThat(MistakeScenario.recorded())
                .map(MistakeScenario::seed)
                .isNotEmpty()
                .doesNotHaveDuplicates();
    }
}
