// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.common.limits.ResourceOwner;

import org.junit.jupiter.api.Test;

import java.util.stream.Stream;

class RoundRobinQueueTest {
    @Test
    void ownerWaitsForOnlyOneEntryOfAnother() {
        var queue = new RoundRobinQueue<String>();
        Stream.of("a1", "a2", "a3").forEach(entry -> queue.add(ResourceOwner.user("a"), entry));
        queue.add(ResourceOwner.user("b"), "b1");

        assertThat(Stream.generate(queue::remove).limit(4)).containsExactly("a1", "b1", "a2", "a3");
        assertThat(queue.isEmpty()).isTrue();
    }
}
