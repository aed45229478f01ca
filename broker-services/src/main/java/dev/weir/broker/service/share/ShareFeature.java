// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.common.feature.FeatureLevels;

/// Decides whether the cluster serves share groups. That requires a feature level at which every
/// node can read their stored state. Thread-safe.
public record ShareFeature(MetadataSource metadata) {

    boolean isEnabled() {
        return metadata.image().featureLevel() >= FeatureLevels.SHARE_GROUPS_LEVEL;
    }

    /// Throws `FEATURE_LEVEL_TOO_LOW` unless share groups are enabled. A forwarded request gets the
    /// retriable `NOT_COORDINATOR`, because its sender has a change that this node still lacks.
    void require(RequestContext caller) {
        if (isEnabled()) {
            return;
        }
        var message =
                "share groups need feature level "
                        + FeatureLevels.SHARE_GROUPS_LEVEL
                        + ", but the cluster has level "
                        + metadata.image().featureLevel()
                        + "; upgrade all nodes, and run 'weir cluster upgrade --finalize'";
        var reason =
                caller.isForwarded()
                        ? ErrorReason.NOT_COORDINATOR
                        : ErrorReason.FEATURE_LEVEL_TOO_LOW;
        throw new ApiException(ApiError.of(reason, message));
    }
}
