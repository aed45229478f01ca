// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.metadata;

import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// What a node's services need of the metadata, whether the node votes in the quorum or is fed by
/// it.
///
/// **Threading:** any thread; nothing here blocks.
///
/// **Invariant:** the image never goes back, for any reader.
public interface MetadataSource {

    /// The newest image of this node.
    ClusterImage image();

    /// Completes with an image whose offset is at least `offset`; at once if there is one. Later it
    /// completes on the thread that applies metadata: what hangs on it only enqueues.
    /// Exceptionally, with a `CancellationException`, when the node closes. Bound the wait.
    CompletionStage<ClusterImage> imageAtLeast(long offset);

    /// Tells `listener` the newest image, before this returns or just after, and then every change.
    ImageSubscription subscribe(ImageListener listener);

    /// Opens a watch for a far-away reader.
    ///
    /// @param fromOffset the last offset that the reader has seen; empty if none
    /// @param signal called when there is something to poll again; only enqueues
    ImageWatch watch(OptionalLong fromOffset, Runnable signal);

    /// The image as it was. Where this node does not keep it, a voter is asked.
    ///
    /// @param offset metadata offset, at least 0; between two batches it means the earlier one
    /// @return exceptionally when the past cannot be read, or nobody who keeps it answers
    CompletionStage<ImageLookupResult> imageAt(long offset);

    /// Reads the past that this node keeps, on a thread that may wait for a disk.
    ///
    /// @return empty where this node keeps none: ask a voter; exceptionally, when it cannot be read
    default <T> CompletionStage<Optional<T>> readHistory(Function<MetadataHistory, T> query) {
        return CompletableFuture.completedStage(Optional.empty());
    }

    /// What this node knows about the quorum right now; for people, nothing is decided on it.
    QuorumStatus status();

    /// Returns how much of the log each voter has, or an empty list if this node is not the leader
    /// of the quorum. Followers that have not responded in this term are missing.
    default List<QuorumStatus.Progress> voterProgress() {
        return List.of();
    }

    /// The way to the active controller, wherever it is.
    ControllerGateway gateway();
}
