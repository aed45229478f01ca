// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.FinalizeUpgrade;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;

import java.util.List;

/// Handles the controller command that completes a rolling upgrade ([FinalizeUpgrade]). It raises
/// the cluster's feature level (like Kafka's `metadata.version`) if all brokers support the new
/// level. This includes brokers that are down, because they must be able to read the metadata when
/// they restart.
final class FinalizeUpgradeDecider {

    private FinalizeUpgradeDecider() {}

    static ControllerDecision decide(FinalizeUpgrade command, DecisionContext context) {
        var image = context.image();
        int level = command.level();
        if (level == image.featureLevel()) {
            return ControllerDecision.accept(new CommandResult.Done());
        }
        if (level < image.featureLevel() || level > FeatureLevels.MAX_WEIR_VERSION_LEVEL) {
            return ControllerDecision.reject(
                    Code.UNSUPPORTED_VERSION,
                    "cannot set feature level %d: the level is %d and cannot be lowered, and the controller supports at most %d"
                            .formatted(
                                    level,
                                    image.featureLevel(),
                                    FeatureLevels.MAX_WEIR_VERSION_LEVEL));
        }
        var unsupported = FeatureGate.requireSupport(image, level);
        if (unsupported.isPresent()) {
            return new ControllerDecision.Reject(unsupported.get());
        }
        List<MetadataRecord> records =
                List.of(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level));
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records, new CommandResult.Done());
    }
}
