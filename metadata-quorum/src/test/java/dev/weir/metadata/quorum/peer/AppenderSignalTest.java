// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum.peer;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.ratis.util.AwaitForSignal;
import org.junit.jupiter.api.Test;

import java.util.concurrent.TimeUnit;

class AppenderSignalTest {

    @Test
    void signalsBeforeAWaitEndOnlyThatWait() throws InterruptedException {
        var signal = new AppenderSignal();

        signal.signal();
        signal.signal();

        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isTrue();
        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
    }

    /// [AppenderSignal] can be deleted once this test fails.
    @Test
    void ratisLosesASignalBeforeAWait() throws InterruptedException {
        var signal = new AwaitForSignal("test");

        signal.signal();

        assertThat(signal.await(1, TimeUnit.MILLISECONDS)).isFalse();
    }
}
