// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.admin;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.TopicPartition;

import org.junit.jupiter.api.Test;

import java.util.OptionalLong;

/// Checks that `toString` of an offset reset is readable in a log message.
class OffsetResetImplTest {

    @Test
    void toStringShowsNoImplementationClass() {
        assertThat(
                        new OffsetResetImpl(
                                new TopicPartition("orders", 2), OptionalLong.empty(), 3, ""))
                .hasToString(
                        "OffsetReset[partition=orders-2, oldOffset=none, newOffset=3, owner=]");
    }
}
