// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import java.util.List;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/// A stub [MetadataSource] whose image never changes, as on a node that has lost contact with the
/// quorum.
public record FrozenMetadataSource(ClusterImage image) implements MetadataSource {

    @Override
    public QuorumStatus status() {
        return new QuorumStatus(
                new UUID(0, 0),
                1,
                new UUID(0, 0),
                QuorumStatus.Role.CANDIDATE,
                OptionalInt.empty(),
                1,
                1,
                1,
                1,
                false,
                true,
                List.of());
    }

    @Override
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        return () -> {};
    }

    @Override
    public ImageWatch watch(OptionalLong fromOffset, Runnable signal) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<ImageLookupResult> imageAt(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ControllerGateway gateway() {
        throw new UnsupportedOperationException();
    }

    @Override
    public QuorumRoleAdmin roleAdmin(int nodeId) {
        throw new UnsupportedOperationException();
    }
}
