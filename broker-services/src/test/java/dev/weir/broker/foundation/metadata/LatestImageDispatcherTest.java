// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;

/// Tests that [LatestImageDispatcher] reports errors that its consumer throws.
class LatestImageDispatcherTest {

    @Test
    void reportsErrorThrownByConsumer() {
        var reported = new CompletableFuture<Throwable>();
        var error = new OutOfMemoryError("no memory for the image");
        try (var dispatcher =
                new LatestImageDispatcher(
                        (_, _) -> {
                            throw error;
                        },
                        (_, cause) -> reported.complete(cause))) {
            dispatcher.start();

            dispatcher.onSnapshot(ClusterImage.EMPTY);

            assertThat(reported.orTimeout(20, TimeUnit.SECONDS).join()).isSameAs(error);
        }
    }
}
