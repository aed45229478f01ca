// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.backup;

import dev.weir.api.v1.ConfigEntry;
import dev.weir.cli.backup.core.TieredSource;
import dev.weir.client.Admin;
import dev.weir.client.ConfigResource;
import dev.weir.common.config.TieringConfigKeys;
import dev.weir.common.timeline.TimelinePosition;
import dev.weir.remote.store.StoreLocation;

import org.jspecify.annotations.Nullable;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;

/// Reads and sets the location of a cluster's tiered storage.
record ClusterBucket(Admin admin, ClusterRetrier retrier) {

    /// Returns the location, or empty if the cluster has none.
    Optional<TieredSource> settings() {
        var values =
                retrier
                        .call(
                                "read the cluster's configuration",
                                () -> admin.describeConfigs(new ConfigResource.Cluster()))
                        .getConfigsList()
                        .stream()
                        .collect(Collectors.toMap(ConfigEntry::getName, ConfigEntry::getValue));
        var access =
                new TieredSource.Access(
                        values.getOrDefault(TieringConfigKeys.ADDRESSING_STYLE.name(), ""),
                        values.getOrDefault(TieringConfigKeys.SSE.name(), ""),
                        values.getOrDefault(TieringConfigKeys.SSE_KMS_KEY_ID.name(), ""));
        return Optional.of(
                        new TieredSource(
                                values.getOrDefault(TieringConfigKeys.URL.name(), ""),
                                values.getOrDefault(TieringConfigKeys.ENDPOINT.name(), ""),
                                values.getOrDefault(TieringConfigKeys.REGION.name(), ""),
                                access.equals(new TieredSource.Access("", "", "")) ? null : access,
                                null))
                .filter(each -> !each.url().isEmpty());
    }

    /// Returns the id with which the cluster's keys begin, or empty if it has no timeline.
    Optional<UUID> formationId() {
        return formationOf(
                retrier.call("describe the cluster", () -> admin.describeTimeline(""))
                        .getTimelinePosition());
    }

    static Optional<UUID> formationOf(@Nullable String position) {
        return Optional.ofNullable(position)
                .flatMap(TimelinePosition::parse)
                .map(TimelinePosition::formationId);
    }

    /// Sets the location, which the cluster probes.
    void set(StoreLocation location) {
        var values = new HashMap<>(Map.of(TieringConfigKeys.URL.name(), location.url()));
        if (location instanceof StoreLocation.S3 s3) {
            s3.endpoint()
                    .ifPresent(
                            each -> values.put(TieringConfigKeys.ENDPOINT.name(), each.toString()));
            s3.region().ifPresent(each -> values.put(TieringConfigKeys.REGION.name(), each));
            values.put(TieringConfigKeys.ADDRESSING_STYLE.name(), s3.options().addressingStyle());
            values.put(TieringConfigKeys.SSE.name(), s3.options().sse());
            values.put(TieringConfigKeys.SSE_KMS_KEY_ID.name(), s3.options().kmsKeyId());
            values.values().removeIf(String::isEmpty);
        }
        retrier.withRemedy("correct this, or set another location with 'weir cluster config'")
                .run(
                        "set remote.storage.url",
                        () -> admin.alterConfigs(new ConfigResource.Cluster(), values, List.of()));
    }
}
