// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics;

import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.RecoveryEpoch;

/// Creates the images of clusters that run again after a quorum recovery.
public final class Recoveries {

    private Recoveries() {}

    /// Returns the same metadata, but with a recovery that no operator has acknowledged.
    public static ClusterImage unacknowledged(ClusterImage image) {
        return new ClusterImage(
                RecoveryEpoch.nextFirstOffset(image.offset()),
                image.activation(),
                image.features(),
                image.topics(),
                image.brokers(),
                image.configs(),
                image.security(),
                image.nextProducerId());
    }
}
