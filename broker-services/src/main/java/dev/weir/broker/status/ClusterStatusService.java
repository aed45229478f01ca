// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.status;

import dev.weir.broker.error.ApiException;
import dev.weir.broker.explain.core.ChangeDescription;
import dev.weir.broker.group.GroupApiErrors;
import dev.weir.broker.group.core.GroupError;
import dev.weir.broker.metadata.MetadataSource;
import dev.weir.broker.security.AccessControl;
import dev.weir.broker.security.Authorizer.Operation;
import dev.weir.broker.security.RequestContext;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// What the whole cluster is doing, for whoever may know. Any thread.
///
/// Calls throw, or fail with, an [ApiException] when they are refused.
public final class ClusterStatusService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ClusterStatusCollector collector;

    private final ResultCache<CacheKey, ChangePage> changes = new ResultCache<>();

    private record CacheKey(ChangeQuery query, long metadataOffset) {}

    /// @param collector what the nodes told
    public ClusterStatusService(
            MetadataSource metadata, AccessControl access, ClusterStatusCollector collector) {
        this.metadata = metadata;
        this.access = access;
        this.collector = collector;
    }

    /// What the nodes told.
    public ClusterStatusCollector collector() {
        return collector;
    }

    /// Names topics.
    public ClusterImage image() {
        return metadata.image();
    }

    public CompletionStage<TopicSearch.Result> topics(
            TopicSearch.Query query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return collector
                .latest()
                .thenApply(
                        clusterStatus ->
                                TopicSearch.run(
                                        query,
                                        metadata.image(),
                                        clusterStatus,
                                        name -> access.mayDescribeTopic(caller, name)));
    }

    public CompletionStage<GroupSearch.Result> groups(
            GroupSearch.Query query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return collector
                .latest()
                .thenApply(
                        clusterStatus ->
                                GroupSearch.run(
                                        query,
                                        metadata.image(),
                                        clusterStatus,
                                        collector::trend,
                                        name -> access.mayDescribeGroup(caller, name)));
    }

    /// One group.
    public CompletionStage<GroupSearch.Row> group(String name, RequestContext caller) {
        GroupApiErrors.requireName(name);
        access.requireGroup(caller, Operation.DESCRIBE, name);
        return collector
                .latest()
                .thenCompose(
                        clusterStatus ->
                                clusterStatus.groups().containsKey(name)
                                        ? CompletableFuture.completedFuture(clusterStatus)
                                        : collector.refresh())
                .thenApply(
                        clusterStatus -> {
                            var group = clusterStatus.groups().get(name);
                            if (group == null) {
                                throw new ApiException(
                                        GroupApiErrors.of(GroupError.UNKNOWN_GROUP, name));
                            }
                            return GroupSearch.row(group, metadata.image(), collector.trend(name));
                        });
    }

    /// Which changes are wanted.
    ///
    /// @param beforeOffset exclusive
    /// @param text that theirs has in it; empty: any
    /// @param untilMs wall time, inclusive
    public record ChangeQuery(
            long beforeOffset, int limit, String text, boolean userInitiatedOnly, long untilMs) {}

    /// A change of the metadata.
    public record Change(
            long offset,
            long timeMs,
            ChangeDescription description,
            Optional<MetadataChangeAuthor> author) {}

    /// @param earliestOffset the first of which anything is known
    public record ChangePage(List<Change> changes, long earliestOffset) {}

    /// What was changed, the newest first; empty where this node keeps no past: ask a voter.
    public CompletionStage<Optional<ChangePage>> changes(ChangeQuery query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var cacheKey = new CacheKey(query, metadata.image().offset());
        var cached = changes.get(cacheKey);
        if (cached.isPresent()) {
            return CompletableFuture.completedStage(cached);
        }
        var substring = SearchText.lowerCase("text", query.text);
        return metadata.readHistory(
                history ->
                        changes.put(
                                cacheKey,
                                new ChangePage(
                                        history.changes(
                                                query.beforeOffset,
                                                query.limit,
                                                change -> change(change, query, substring)),
                                        history.earliestOffset())));
    }

    private static Optional<Change> change(
            MetadataHistoryEntry change, ChangeQuery query, String substring) {
        if (change.timeMs() > query.untilMs
                || (query.userInitiatedOnly && change.batch().author().isEmpty())) {
            return Optional.empty();
        }
        return ChangeDescription.of(change)
                .filter(
                        description ->
                                description.text().toLowerCase(Locale.ROOT).contains(substring))
                .map(
                        description ->
                                new Change(
                                        change.offset(),
                                        change.timeMs(),
                                        description,
                                        change.batch().author()));
    }

    /// Node ids of those that keep the past.
    public List<Integer> voters() {
        return metadata.status().voters().stream()
                .map(voter -> voter.nodeId())
                .collect(Collectors.toList());
    }
}
