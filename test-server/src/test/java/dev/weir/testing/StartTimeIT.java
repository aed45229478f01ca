// SPDX-License-Identifier: Apache-2.0
package dev.weir.testing;

import dev.weir.testkit.Latency;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;

/// Measures and reports how long a test server with one topic takes to start.
@Tag("clients")
class StartTimeIT {

    @Test
    void startsRepeatedlyBeforeAndAfterClassesAreArchived() {
        var timesMs = new ArrayList<Long>();
        for (var i = 0; i < 12; i++) {
            var startNs = System.nanoTime();
            try (var _ = WeirTestServer.builder().topic("orders", 3).start()) {
                timesMs.add((System.nanoTime() - startNs) / 1_000_000);
            }
        }
        System.out.println("start times in ms: " + timesMs);

        var archived = timesMs.stream().skip(3).sorted().toList();
        long medianMs = archived.get(archived.size() / 2);
        Latency.report("median start of the test server", Duration.ofMillis(medianMs));
    }
}
