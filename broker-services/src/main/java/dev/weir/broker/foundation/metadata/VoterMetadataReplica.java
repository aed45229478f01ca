// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.metadata;

import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.quorum.MetadataQuorum;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.Executor;
import java.util.function.Function;

/// The [MetadataReplica] of a quorum voter, which reads from the node's own copy of the metadata
/// log.
///
/// @param quorum this node's member of the quorum
/// @param historyExecutor a bounded executor for reads of the metadata history, which take up to a
///   few hundred milliseconds
public record VoterMetadataReplica(MetadataQuorum quorum, Executor historyExecutor)
        implements MetadataReplica {
    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return quorum.subscribe(listener);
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

    @Override
    public OptionalInt leader() {
        return quorum.leaderHint();
    }

    @Override
    public List<Integer> voters() {
        return quorum.voters();
    }

    @Override
    public ControllerGateway localController() {
        return quorum.gateway();
    }
}
