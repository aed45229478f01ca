// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup.core;

import dev.weir.cli.copy.TopicFilter;

import org.jspecify.annotations.Nullable;

/// Says where the source cluster stores the records that `--skip-tiered-records` left out of a
/// backup, and which topics the last run selected.
///
/// @param url the cluster's `remote.storage.url`
/// @param endpoint its `remote.storage.endpoint`; may be empty
/// @param region its `remote.storage.region`; may be empty
/// @param access its further settings for the bucket; null if it has none
/// @param selection the topics that the run selected; null if its user could not see all topics
public record TieredSource(
        String url,
        String endpoint,
        String region,
        @Nullable Access access,
        @Nullable TopicFilter selection) {

    /// The values of `remote.storage.addressing.style`, `remote.storage.sse` and
    /// `remote.storage.sse.kms.key.id`, each of which may be empty.
    public record Access(String addressingStyle, String sse, String kmsKeyId) {}

    /// Returns whether the last run would have saved a topic of this name. If the backup lacks such
    /// a topic, it did not exist at that time.
    public boolean selects(String topic) {
        return selection != null && selection.test(topic);
    }

    /// Returns a copy for a run that selected other topics.
    public TieredSource withSelection(@Nullable TopicFilter other) {
        return new TieredSource(url, endpoint, region, access, other);
    }
}
