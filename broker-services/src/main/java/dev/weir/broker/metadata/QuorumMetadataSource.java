// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// The [MetadataSource] of a quorum voter, which reads from the node's own replica of the metadata
/// log.
///
/// @param quorum this node's member of the quorum
/// @param gateway sends commands to the active controller, on this node or another
/// @param historyExecutor a bounded executor for history reads, which take up to a few hundred
///   milliseconds
public record QuorumMetadataSource(
        MetadataQuorum quorum, ControllerGateway gateway, Executor historyExecutor)
        implements MetadataSource {

    @Override
    public ClusterImage image() {
        return quorum.image();
    }

    @Override
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        return quorum.imageAtLeast(offset);
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return quorum.subscribe(listener);
    }

    @Override
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        return quorum.watch(fromOffset, signal);
    }

    @Override
    public CompletionStage<ImageLookupResult> imageAt(long offset) {
        return CompletableFuture.supplyAsync(
                () -> quorum.history().imageAt(offset), historyExecutor);
    }

    @Override
    public <T> CompletionStage<Optional<T>> readHistory(Function<MetadataHistory, T> query) {
        return CompletableFuture.supplyAsync(
                () -> Optional.of(query.apply(quorum.history())), historyExecutor);
    }

    @Override
    public QuorumStatus status() {
        return quorum.status();
    }

    @Override
    public List<QuorumStatus.Progress> voterProgress() {
        return quorum.voterProgress();
    }
}
