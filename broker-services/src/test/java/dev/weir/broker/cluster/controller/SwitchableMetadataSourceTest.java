// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.metadata.MetadataReplica;
import dev.weir.metadata.history.ImageLookupResult;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.quorum.QuorumStatus;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.watch.ImageListener;
import dev.weir.metadata.watch.ImagePublisher;
import dev.weir.metadata.watch.ImageSubscription;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;
import java.util.concurrent.CompletionStage;

/// Tests which metadata updates subscribers receive when a node switches to a source of cluster
/// metadata that is ahead of or behind its previous source. A node switches sources when it changes
/// from observer to voter of the metadata quorum, or back.
class SwitchableMetadataSourceTest {
    private final SwitchableMetadataSource source =
            new SwitchableMetadataSource(
                    1,
                    _ -> null,
                    _ -> null,
                    _ -> {
                        throw new UnsupportedOperationException();
                    });
    private final List<String> seen = new ArrayList<>();

    @AfterEach
    void close() {
        source.close();
    }

    @Test
    void replicaThatIsBehindPublishesNothingUntilItHasPassedTheImage() {
        var feed = new Replica();
        var member = new Replica();
        source.switchTo(feed);
        var _ = source.subscribe(new Recorder());
        feed.applyUpTo(2);

        source.switchTo(member);
        feed.applyUpTo(5);
        member.applyUpTo(3);

        assertThat(seen).containsExactly("snapshot 0", "delta 1", "delta 2", "delta 3");
    }

    @Test
    void replicaThatIsAheadPublishesSnapshotAndCompletesWaiters() {
        var member = new Replica();
        var feed = new Replica();
        source.switchTo(member);
        var _ = source.subscribe(new Recorder());
        var waiter = source.imageAtLeast(3).toCompletableFuture();
        feed.applyUpTo(3);

        source.switchTo(feed);
        feed.applyUpTo(4);

        assertThat(seen).containsExactly("snapshot 0", "snapshot 3", "delta 4");
        assertThat(waiter).isCompleted();
    }

    private final class Recorder implements ImageListener {
        @Override
        public void onSnapshot(ClusterImage image) {
            seen.add("snapshot " + image.offset());
        }

        @Override
        public void onDelta(ClusterImage image, ImageDelta delta) {
            seen.add("delta " + image.offset());
        }
    }

    /// A replica of a log in which every entry activates a controller.
    private static final class Replica implements MetadataReplica {
        private final ImagePublisher publisher = new ImagePublisher();

        void applyUpTo(long last) {
            for (long offset = publisher.image().offset() + 1; offset <= last; offset++) {
                var batch = MetadataBatch.activation(offset, offset);
                var applied = (ApplyResult.Applied) publisher.image().apply(batch, offset, offset);
                publisher.publish(applied.image(), applied.delta());
            }
        }

        @Override
        public ImageSubscription subscribe(ImageListener listener) {
            return publisher.subscribe(listener);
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
        public OptionalInt leader() {
            return OptionalInt.empty();
        }
    }
}
