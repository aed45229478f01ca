// SPDX-License-Identifier: Apache-2.0
package dev.weir.common.validation;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/// Tests which topic names are valid and which are internal.
class TopicNameValidatorTest {

    @ParameterizedTest
    @ValueSource(strings = {"a", "Orders.2026_eu-1", "...", "__consumer_offsets", "-"})
    void acceptsValidKafkaNames(String name) {
        assertThat(TopicNameValidator.validate(name)).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "", ".", "..", "../x", "a b", "a/b", "ä", "a\n", "a\u0000", "a:b", "\u001b["
            })
    void rejectsInvalidNames(String name) {
        assertThat(TopicNameValidator.validate(name)).isPresent();
    }

    @Test
    void rejectsLongNamesWithoutEchoingThem() {
        assertThat(TopicNameValidator.validate("a".repeat(249))).isEmpty();
        assertThat(TopicNameValidator.validate("a".repeat(250)).orElseThrow())
                .contains("250")
                .doesNotContain("aaa");
    }

    @Test
    void recognizesInternalTopics() {
        assertThat(TopicNameValidator.isInternal("__consumer_offsets")).isTrue();
        assertThat(TopicNameValidator.isInternal("__debezium-heartbeat.orders")).isFalse();
    }
}
