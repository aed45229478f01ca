// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.controller.core.CommandRejection.Code;
import dev.weir.metadata.controller.core.ControllerCommand.FinalizeUpgrade;
import dev.weir.metadata.record.FeatureLevelSet;
import dev.weir.metadata.record.MetadataRecord;

import java.util.ArrayList;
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
        if (image.featureLevel() < FeatureLevels.SCHEMA_REGISTRY_LEVEL
                && level >= FeatureLevels.SCHEMA_REGISTRY_LEVEL
                && image.topics().topic(TopicNameValidator.SCHEMAS_TOPIC).isPresent()) {
            return ControllerDecision.reject(
                    Code.UPGRADE_INCOMPLETE,
                    "feature level %d reserves the name %s for the schema registry; copy that topic's records to another topic, and delete it"
                            .formatted(
                                    FeatureLevels.SCHEMA_REGISTRY_LEVEL,
                                    TopicNameValidator.SCHEMAS_TOPIC));
        }
        var records = new ArrayList<MetadataRecord>();
        records.add(new FeatureLevelSet(FeatureLevelSet.WEIR_VERSION, level));
        records.addAll(MembershipDecider.onFeatureLevelRaised(image, level));
        return ControllerDecision.accept(
                command.validateOnly() ? List.of() : records, new CommandResult.Done());
    }
}
