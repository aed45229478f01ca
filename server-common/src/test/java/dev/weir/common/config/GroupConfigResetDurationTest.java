// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.config;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.time.Duration;

/// Compares the parser of `by_duration:` values with the JDK's, which Kafka uses.
class GroupConfigResetDurationTest {

    @ParameterizedTest
    @ValueSource(strings = {"P7D", "PT1H", "PT90M", "PT0.25S", "P1DT2H3M4.5S"})
    void parsesLikeTheJdk(String duration) {
        assertThat(GroupConfigKeys.parseResetDurationMs("by_duration:" + duration))
                .contains(Duration.parse(duration).toMillis());
    }

    @ParameterizedTest
    @ValueSource(strings = {"P", "PT", "P1DT", "P1M", "PT1.5H", "PT1S1M"})
    void rejectsInvalidDuration(String duration) {
        assertThat(GroupConfigKeys.parseResetDurationMs("by_duration:" + duration)).isEmpty();
    }
}
