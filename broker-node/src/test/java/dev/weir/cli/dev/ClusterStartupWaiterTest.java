// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.dev;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/// Tests the progress messages of [ClusterStartupWaiter], with a manual clock.
class ClusterStartupWaiterTest {

    @Test
    void waitsForMinutesAndReportsProgressAtMostEvery15Seconds() {
        var err = new StringWriter();
        var clockNs = new AtomicLong();
        var seconds = Stream.of(1, 15, 20, 600, 601).iterator();

        new ClusterStartupWaiter(new PrintWriter(err), clockNs::get)
                .await(
                        () -> {
                            clockNs.set(Duration.ofSeconds(seconds.next()).toNanos());
                            return Optional.of("node 2 is slow").filter(_ -> seconds.hasNext());
                        });

        assertThat(err.toString().lines())
                .containsExactly(
                        "waiting: after 15 s, node 2 is slow; stop with Ctrl-C",
                        "waiting: after 600 s, node 2 is slow; stop with Ctrl-C");
    }
}
