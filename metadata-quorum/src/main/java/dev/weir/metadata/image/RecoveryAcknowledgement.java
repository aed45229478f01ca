// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import dev.weir.common.config.ConfigScope;
import dev.weir.metadata.record.ConfigSet;

import java.util.OptionalLong;

/// Records that an operator has acknowledged the possible data loss from `weir recover-quorum`.
/// That command rebuilds the metadata quorum from a surviving voter, whose metadata may lack recent
/// topics or leader changes. A recovery is therefore reported as a possible loss until it is
/// acknowledged.
///
/// Each recovery has a number, its [RecoveryEpoch]. The last acknowledged number is stored in the
/// cluster configuration under a reserved key, which clients can neither set nor remove. Stateless.
public final class RecoveryAcknowledgement {

    /// The reserved key; absent before the first acknowledgement.
    public static final String KEY = "acknowledged.recovery.epoch";

    private static final ConfigScope CLUSTER = new ConfigScope.Cluster();

    private RecoveryAcknowledgement() {}

    /// Returns the epoch of the last recovery, or empty if there was none or it is acknowledged.
    public static OptionalLong pendingEpoch(ClusterImage image) {
        long epoch = RecoveryEpoch.of(image.offset());
        long acknowledged =
                image.configs().explicitValue(CLUSTER, KEY).map(Long::parseLong).orElse(0L);
        return epoch > acknowledged ? OptionalLong.of(epoch) : OptionalLong.empty();
    }

    /// Returns the record that acknowledges the recoveries up to `epoch`, inclusive.
    public static ConfigSet toRecord(long epoch) {
        return new ConfigSet(CLUSTER, KEY, Long.toString(epoch));
    }
}
