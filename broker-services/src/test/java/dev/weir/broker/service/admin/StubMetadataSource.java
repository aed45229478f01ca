// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.metadata.controller.BrokerSession;
import dev.weir.metadata.controller.ControllerGateway;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImageSubscription;
import dev.weir.metadata.watch.ImageWatch;

import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

/// A metadata source and controller gateway for tests. The test sets the image, and a subclass
/// supplies the controller's responses.
public abstract class StubMetadataSource implements MetadataSource, ControllerGateway {

    private ClusterImage image;

    protected StubMetadataSource(ClusterImage image) {
        this.image = image;
    }

    protected void setImage(ClusterImage image) {
        this.image = image;
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public ControllerGateway gateway() {
        return this;
    }

    @Override
    public BrokerSession openSession(int nodeId, UUID incarnation) {
        throw new UnsupportedOperationException();
    }

    @Override
    public CompletionStage<ClusterImage> imageAtLeast(long offset) {
        throw new UnsupportedOperationException();
    }

    @Override
    public ImageSubscription subscribe(ImageListener listener) {
        throw new UnsupportedOperationException();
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
    public QuorumStatus status() {
        throw new UnsupportedOperationException();
    }

    @Override
    public QuorumRoleAdmin roleAdmin(int nodeId) {
        throw new UnsupportedOperationException();
    }
}
