// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/// A node's copy of the cluster metadata. A voter of the metadata quorum keeps the metadata in its
/// Raft log. An observer (a non-voting node) receives the metadata from a voter.
///
/// The rest of the node reads this copy through a [MetadataSource]. See that interface for the
/// documentation of the methods that are not described here.
///
/// Thread-safe; no method blocks.
public interface MetadataReplica {
    ImageSubscription subscribe(ImageListener listener);

    CompletionStage<ImageLookupResult> imageAt(long offset);

    default <T> CompletionStage<Optional<T>> readHistory(Function<MetadataHistory, T> query) {
        return CompletableFuture.completedStage(Optional.empty());
    }

    QuorumStatus status();

    default List<QuorumStatus.Progress> voterProgress() {
        return List.of();
    }

    /// Returns the last known quorum leader.
    OptionalInt leader();

    /// Returns the voters to try while no leader is known.
    default List<Integer> voters() {
        return List.of();
    }

    /// Returns the controller in this process, or null on an observer.
    default @Nullable ControllerGateway localController() {
        return null;
    }
}
