// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;

/// Measures the start of a server with one topic. It needs an idle machine.
@Tag("manual")
class StartTimeIT {

    @Test
    void startsWithinTwoSecondsOnceClassesAreArchived() {
        var timesMs = new ArrayList<Long>();
        for (var i = 0; i < 12; i++) {
            var startNs = System.nanoTime();
            try (var _ = WeirTestServer.builder().topic("orders", 3).start()) {
                timesMs.add((System.nanoTime() - startNs) / 1_000_000);
            }
        }
        System.out.println("start times in ms: " + timesMs);

        var archived = timesMs.stream().skip(3).sorted().toList();
        assertThat(archived.get(archived.size() / 2)).isLessThan(2_000);
    }
}
