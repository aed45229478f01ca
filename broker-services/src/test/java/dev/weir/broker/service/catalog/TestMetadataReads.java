// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.catalog;

import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer;
import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.watch.ImageWatch;
import dev.weir.metadata.watch.ImageWatchEvent;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Creates a [MetadataReadService] over fixed metadata.
public final class TestMetadataReads {

    private TestMetadataReads() {}

    /// @param image the latest image, and that of every past offset
    /// @param events the events that watches deliver
    public static MetadataReadService of(
            ClusterImage image, Authorizer authorizer, ImageWatchEvent... events) {
        var queue = new ArrayDeque<>(List.of(events));
        var source =
                new StubMetadataSource(image) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        throw new UnsupportedOperationException();
                    }

                    @Override
                    public CompletionStage<ImageLookupResult> imageAt(long offset) {
                        return CompletableFuture.completedStage(new ImageLookupResult.Found(image));
                    }

                    @Override
                    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
                        return new ImageWatch() {
                            @Override
                            public Optional<ImageWatchEvent> poll() {
                                return Optional.ofNullable(queue.poll());
                            }

                            @Override
                            public void close() {}
                        };
                    }
                };
        return new MetadataReadService(source, new AccessControl(authorizer), null, null, 1_000);
    }
}
