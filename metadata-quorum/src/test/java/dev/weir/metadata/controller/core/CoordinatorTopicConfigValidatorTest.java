// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.TopicCreated;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/// Tests the validation of settings for a coordinator's internal topic, such as
/// `__consumer_offsets`. A setting must be refused only if it could make the topic lose or reject
/// the coordinator's records.
class CoordinatorTopicConfigValidatorTest {
    /// @param value empty to remove the key
    private static boolean isRefused(String topic, String key, String value) {
        var id = new UUID(1, 1);
        return CoordinatorTopicConfigValidator.validate(
                        new ConfigScope.Topic(id),
                        Map.of(key, Optional.of(value).filter(text -> !text.isEmpty())),
                        ClusterImage.EMPTY.with(List.of(new TopicCreated(id, topic))))
                .isPresent();
    }

    @Test
    void refusesOnlyWhatLosesOrRejectsTheCoordinatorsRecords() {
        for (var topic : List.of("__consumer_offsets", "__transaction_state")) {
            assertThat(isRefused(topic, "cleanup.policy", "delete")).isTrue();
            assertThat(isRefused(topic, "cleanup.policy", "compact,delete")).isTrue();
            assertThat(isRefused(topic, "cleanup.policy", "")).isTrue();
            assertThat(isRefused(topic, "max.message.bytes", "0")).isTrue();
            assertThat(isRefused(topic, "message.timestamp.before.max.ms", "0")).isTrue();
            assertThat(isRefused(topic, "cleanup.policy", "compact")).isFalse();
            assertThat(isRefused(topic, "max.message.bytes", "8000000")).isFalse();
        }
        assertThat(isRefused("orders", "cleanup.policy", "delete")).isFalse();
    }
}
