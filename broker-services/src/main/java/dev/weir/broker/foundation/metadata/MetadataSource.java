// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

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

/// Gives a node's services access to the cluster metadata and the controller, whether the node is a
/// quorum voter or an observer, and while it changes between the two.
///
/// Thread-safe; no method blocks.
///
/// **Invariant:** no reader ever sees the image go back to a lower offset.
public interface MetadataSource {

    /// Returns this node's latest metadata image.
    ClusterImage image();

    /// Returns a stage that completes with an image whose offset is at least `offset`, immediately
    /// if there is one.
    ///
    /// Otherwise it completes on the thread that applies metadata, so dependent actions must only
    /// enqueue work. It fails with a `CancellationException` when the node closes. Callers should
    /// apply a timeout.
    CompletionStage<ClusterImage> imageAtLeast(long offset);

    /// Sends `listener` the latest image, before or just after this method returns, and then every
    /// change.
    ImageSubscription subscribe(ImageListener listener);

    /// Opens a watch on metadata changes for a remote reader.
    ///
    /// @param fromOffset the last offset that the reader has seen; empty if none
    /// @param signal called when there is more to poll; must only enqueue work
    ImageWatch watch(OptionalLong fromOffset, Runnable signal);

    /// Returns the image at a past offset. If this node does not store the history, it asks a
    /// voter.
    ///
    /// @param offset a metadata offset, at least 0; an offset between two batches selects the
    ///   earlier one
    /// @return fails if the history cannot be read or no voter responds
    CompletionStage<ImageLookupResult> imageAt(long offset);

    /// Runs `query` on this node's metadata history, on a thread that may block on disk I/O.
    ///
    /// @return empty if this node stores no history, in which case the caller must ask a voter;
    ///   fails if the history cannot be read
    default <T> CompletionStage<Optional<T>> readHistory(Function<MetadataHistory, T> query) {
        return CompletableFuture.completedStage(Optional.empty());
    }

    /// Returns this node's current view of the quorum. It is for display only and must not drive
    /// decisions.
    QuorumStatus status();

    /// Returns how much of the log each voter has, or an empty list if this node is not the leader
    /// of the quorum. Followers that have not responded in this term are missing.
    default List<QuorumStatus.Progress> voterProgress() {
        return List.of();
    }

    /// Returns the gateway that sends commands to the active controller.
    ControllerGateway gateway();

    /// Returns the interface to the quorum role of a registered node, which may be this one.
    QuorumRoleAdmin roleAdmin(int nodeId);
}
