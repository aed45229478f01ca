// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.controller.core;

import dev.weir.common.config.ConfigScope;
import dev.weir.common.limits.FairShare;
import dev.weir.common.validation.TopicNameValidator;
import dev.weir.metadata.config.TopicDefaults;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.TopicImage;
import dev.weir.metadata.record.ConfigSet;
import dev.weir.metadata.record.MetadataRecord;

import java.util.List;
import java.util.Optional;

/// Keeps one user from using up the memory for topic configurations. This memory is limited because
/// every node holds the configuration of every topic in the cluster.
///
/// The size of a topic's configuration is charged to the user who created the topic. A change is
/// rejected if it would take that user over the per-user limit that [FairShare] computes. Topics
/// that no user created are counted together, as if they belonged to one user. Changes to internal
/// topics are never rejected.
final class TopicConfigShareValidator {

    private TopicConfigShareValidator() {}

    /// Returns `decision`, or a rejection if the configuration in its records does not fit.
    static ControllerDecision validate(ControllerDecision decision, DecisionContext context) {
        return decision instanceof ControllerDecision.Accept(var records, _)
                ? validate(records, context).orElse(decision)
                : decision;
    }

    private static Optional<ControllerDecision> validate(
            List<MetadataRecord> records, DecisionContext context) {
        for (var record : records) {
            // A command configures only one topic. An owner's share must not block a reassignment.
            if (record instanceof ConfigSet(ConfigScope.Topic(var topicId), var key, _)
                    && !TopicDefaults.isReserved(key)) {
                var after = context.image().with(records);
                return validate(after.topics().topic(topicId).orElseThrow(), after, context);
            }
        }
        return Optional.empty();
    }

    private static Optional<ControllerDecision> validate(
            TopicImage topic, ClusterImage after, DecisionContext context) {
        var before = context.image().topics().counts().configBytes();
        long growthBytes =
                after.topics().counts().configBytes().of(topic.payer()) - before.of(topic.payer());
        if (growthBytes <= 0 || TopicNameValidator.isInternal(topic.name())) {
            return Optional.empty();
        }
        var share = new FairShare(context.topicLimits().configBytes());
        before.byKey().forEach(share::add);
        if (share.admits(topic.payer(), growthBytes)) {
            return Optional.empty();
        }
        return Optional.of(
                ControllerDecision.reject(
                        CommandRejection.Code.INVALID_CONFIG,
                        "%d more bytes of topic configuration do not fit into memory: %s; remove unused topics or configuration keys, or increase WEIR_HEAP on all nodes"
                                .formatted(growthBytes, share.describe(topic.payer(), "bytes"))));
    }
}
