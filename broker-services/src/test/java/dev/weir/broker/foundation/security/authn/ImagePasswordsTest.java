// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.security.authn;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.admin.StubMetadataSource;
import dev.weir.metadata.controller.core.CommandOutcome;
import dev.weir.metadata.controller.core.ControllerCommand;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.record.MetadataBatch;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletionStage;

class ImagePasswordsTest {

    private static final UUID CLUSTER_ID = new UUID(1, 1);

    @Test
    void decoySaltDiffersBetweenClustersWithOneIdAndSurvivesAFailover() {
        var cluster = activate(ClusterImage.EMPTY, 1);

        assertThat(decoySalt(cluster))
                .isEqualTo(decoySalt(activate(cluster, 2)))
                .isNotEqualTo(decoySalt(activate(ClusterImage.EMPTY, 1)));
    }

    private static ClusterImage activate(ClusterImage image, long term) {
        var batch = MetadataBatch.activation(term, term, Optional.of(UUID.randomUUID()));
        return ((ApplyResult.Applied) image.apply(batch, term, image.offset() + 1)).image();
    }

    private static byte[] decoySalt(ClusterImage image) {
        var metadata =
                new StubMetadataSource(image) {
                    @Override
                    public CompletionStage<CommandOutcome> submit(
                            ControllerCommand command, Duration timeout) {
                        throw new UnsupportedOperationException();
                    }
                };
        return new StoredPasswords(new ImagePasswords(metadata, CLUSTER_ID))
                .verifier("nobody", Mechanism.SCRAM_SHA_256)
                .credential()
                .salt();
    }
}
