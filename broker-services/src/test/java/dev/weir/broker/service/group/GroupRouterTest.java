// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.group;

import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.broker.TestRegistrations;
import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.image.ClusterImage;

import org.junit.jupiter.api.Test;

import java.util.List;

/// Tests that a request with preconditions is not sent to a coordinator that would ignore them.
class GroupRouterTest {

    @Test
    void refusesPreconditionsForACoordinatorOfThePreviousRelease() {
        var image =
                ClusterImage.EMPTY.with(
                        List.of(
                                TestRegistrations.of(1, 1, FeatureLevels.MIN_WEIR_VERSION_LEVEL),
                                TestRegistrations.of(2, 2, FeatureLevels.LEVEL_14)));

        assertThatThrownBy(() -> GroupRouter.requirePreconditions(image, 1))
                .hasMessageContaining("node 1, runs an older version");
        assertThatCode(() -> GroupRouter.requirePreconditions(image, 2)).doesNotThrowAnyException();
    }
}
