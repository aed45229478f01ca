// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.copy;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

class TopicFilterTest {
    @Test
    void warnsAboutExclusionThatMatchesNoTopic() {
        var filter = new TopicFilter(List.of(), List.of("ordrs", "tmp-*"));

        assertThat(filter.exclusionWarnings(List.of("orders", "tmp-1")))
                .containsExactly("--exclude ordrs matches no topic: check its spelling");
    }
}
