// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/// Tests [RaftServerShutdown] with a server whose `close` hangs or throws.
class RaftServerShutdownTest {

    @Test
    void returnsFalseWhenCloseTimesOut() {
        var never = new CountDownLatch(1);

        var isDown =
                RaftServerShutdown.stop(
                        () -> {
                            try {
                                never.await();
                            } catch (InterruptedException e) {
                                throw new IOException(e);
                            }
                        },
                        Duration.ofMillis(20));

        assertThat(isDown).isFalse();
        never.countDown();
    }

    @Test
    void returnsTrueWhenCloseThrows() {
        var isDown =
                RaftServerShutdown.stop(
                        () -> {
                            throw new IOException("the disk is gone");
                        },
                        Duration.ofMinutes(1));

        assertThat(isDown).isTrue();
    }
}
