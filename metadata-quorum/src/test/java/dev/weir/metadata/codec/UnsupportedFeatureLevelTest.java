// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.UnsupportedFeatureLevelException;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.v1.Batch;

import org.junit.jupiter.api.Test;

/// Tests how this build decodes metadata that a newer version has written.
class UnsupportedFeatureLevelTest {
    @Test
    void batchReportsTheLevelInsteadOfTheUnknownRecordsThatFollowIt() {
        int level = FeatureLevels.MAX_WEIR_VERSION_LEVEL + 1;
        var raise =
                MetadataRecordCodec.encode(
                        new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level));
        var batch =
                Batch.newBuilder()
                        .setActivationId(1)
                        .addRecords(raise)
                        .addRecords(raise.toBuilder().setType(999))
                        .build();

        assertThatThrownBy(() -> MetadataBatchCodec.decode(batch.toByteArray()))
                .isInstanceOf(UnsupportedFeatureLevelException.class)
                .hasMessageEndingWith("install a version that supports level " + level);
    }
}
