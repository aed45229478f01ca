// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.explain.core;

import dev.weir.common.config.ConfigKeys;
import dev.weir.common.text.DisplayText;
import dev.weir.metadata.config.ConfigResolver;

import java.util.Optional;
import java.util.UUID;

/// Decides whether retention will soon remove the oldest record that a group has not finished,
/// which is when that record has used three quarters of its topic's retention. Immutable.
///
/// @param retentionMs the topic's `retention.ms`; negative if records do not expire by age
/// @param retentionBytes the topic's `retention.bytes`; negative if there is no such limit
public record RetentionOutlook(long retentionMs, long retentionBytes) {

    private static final double WARNING_RATIO = 0.75;

    /// Returns the outlook for a topic. One that is only compacted has no retention.
    public static RetentionOutlook of(ConfigResolver configs, UUID topicId) {
        var policy = configs.forTopic(ConfigKeys.CLEANUP_POLICY, topicId, 1).value();
        return policy.contains(ConfigKeys.DELETE)
                ? new RetentionOutlook(
                        configs.forTopic(ConfigKeys.RETENTION_MS, topicId, 1).number(),
                        configs.forTopic(ConfigKeys.RETENTION_BYTES, topicId, 1).number())
                : new RetentionOutlook(-1, -1);
    }

    /// Returns why the record is at risk, as a clause, or empty if it is not.
    ///
    /// @param ageMs the age of the record; 0 if unknown
    /// @param backlogBytes the size of the log from the record to its end; 0 if unknown
    public Optional<String> warning(long ageMs, long backlogBytes) {
        if (retentionMs >= 0 && ageMs > WARNING_RATIO * retentionMs) {
            var oldest = "the oldest is " + DisplayText.duration(ageMs) + " old and ";
            return Optional.of(
                    oldest
                            + (ageMs < retentionMs
                                    ? "can expire in " + DisplayText.duration(retentionMs - ageMs)
                                    : "can expire at any time")
                            + " under retention.ms");
        }
        if (retentionBytes >= 0 && backlogBytes > WARNING_RATIO * retentionBytes) {
            return Optional.of(
                    "they take about %s, and retention.bytes keeps %s"
                            .formatted(
                                    DisplayText.bytes(backlogBytes),
                                    DisplayText.bytes(retentionBytes)));
        }
        return Optional.empty();
    }
}
