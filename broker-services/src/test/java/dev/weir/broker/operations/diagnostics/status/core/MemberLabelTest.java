// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status.core;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

/// Tests the display labels of group members.
class MemberLabelTest {

    @Test
    void labelContainsClientHostAndIdSuffix() {
        assertThat(
                        MemberLabel.of(
                                "billing-worker-2-e98b3f9a1c", "", "billing-worker-2", "/10.0.0.7"))
                .isEqualTo("billing-worker-2 (...3f9a1c) on 10.0.0.7");
        assertThat(MemberLabel.of("rdkafka-e98b3f9a1c", "pod-1", "rdkafka", ""))
                .isEqualTo("pod-1 (...3f9a1c)");
        assertThat(MemberLabel.of("e98b3f9a1c", "", "", "")).isEqualTo("...3f9a1c");
    }
}
