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
import dev.weir.broker.security.core.Visibility;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.metadata.record.MetadataChangeAuthor;

import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.stream.Collectors;

/// Serves cluster-wide status queries: searches over topics, consumer groups and the history of
/// metadata changes. Thread-safe.
///
/// A rejected query throws, or completes exceptionally with, an [ApiException].
public final class ClusterStatusService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ClusterStatusCollector collector;

    private final ResultCache<CacheKey, ChangePage> changes = new ResultCache<>();

    private record CacheKey(ChangeQuery query, long metadataOffset) {}

    public ClusterStatusService(
            MetadataSource metadata, AccessControl access, ClusterStatusCollector collector) {
        this.metadata = metadata;
        this.access = access;
        this.collector = collector;
    }

    public ClusterStatusCollector collector() {
        return collector;
    }

    /// Searches the topics that the caller may describe. Requires `DESCRIBE` on the cluster.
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

    /// Searches the groups that the caller may describe. Requires `DESCRIBE` on the cluster.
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
                                        access.visibility(caller)));
    }

    /// Returns the status of one group. Fails if no coordinator reports the group.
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
                            return GroupSearch.row(
                                    group,
                                    metadata.image(),
                                    collector.trend(name),
                                    access.visibility(caller));
                        });
    }

    /// A filter on the history of metadata changes.
    ///
    /// @param beforeOffset the upper bound of the metadata offset, exclusive
    /// @param text a case-insensitive substring of the description; empty matches all
    /// @param untilMs the upper bound of the change's time, inclusive, in epoch milliseconds
    public record ChangeQuery(
            long beforeOffset, int limit, String text, boolean userInitiatedOnly, long untilMs) {}

    /// One entry of the metadata history.
    public record Change(
            long offset,
            long timeMs,
            ChangeDescription description,
            Optional<MetadataChangeAuthor> author) {}

    /// A page of metadata changes.
    ///
    /// @param earliestOffset the earliest metadata offset that the history retains
    public record ChangePage(List<Change> changes, long earliestOffset) {}

    /// Returns the matching metadata changes, newest first. The result is empty if this node stores
    /// no history; the caller must then query one of the [#voters].
    public CompletionStage<Optional<ChangePage>> changes(ChangeQuery query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var cacheKey = new CacheKey(query, metadata.image().offset());
        var visibility = access.visibility(caller);
        var cached = changes.get(cacheKey, visibility);
        if (cached.isPresent()) {
            return CompletableFuture.completedStage(cached);
        }
        var substring = SearchTextValidator.lowerCase("text", query.text);
        return metadata.readHistory(
                history ->
                        changes.compute(
                                cacheKey,
                                visibility,
                                visible -> page(history, query, substring, visible)));
    }

    private static ChangePage page(
            MetadataHistory history, ChangeQuery query, String substring, Visibility visibility) {
        return new ChangePage(
                history.changes(
                        query.beforeOffset,
                        query.limit,
                        entry -> change(entry, query, substring, visibility)),
                history.earliestOffset());
    }

    private static Optional<Change> change(
            MetadataHistoryEntry change,
            ChangeQuery query,
            String substring,
            Visibility visibility) {
        if (change.timeMs() > query.untilMs
                || (query.userInitiatedOnly && change.batch().author().isEmpty())) {
            return Optional.empty();
        }
        return ChangeDescription.of(change, visibility)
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

    /// Returns the node ids of the quorum voters, which store the metadata history.
    public List<Integer> voters() {
        return metadata.status().voters().stream()
                .map(voter -> voter.nodeId())
                .collect(Collectors.toList());
    }
}
