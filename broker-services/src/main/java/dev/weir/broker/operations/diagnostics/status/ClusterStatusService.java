// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.status;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.core.Visibility;
import dev.weir.broker.operations.diagnostics.explain.core.ChangeDescription;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag;
import dev.weir.broker.operations.diagnostics.status.core.GroupLag.RecordPosition;
import dev.weir.broker.operations.diagnostics.status.core.LagTrend;
import dev.weir.broker.operations.diagnostics.status.core.NodeReport;
import dev.weir.broker.operations.diagnostics.status.model.ChangePage;
import dev.weir.broker.operations.diagnostics.status.model.ChangeQuery;
import dev.weir.broker.operations.diagnostics.status.model.ClusterChange;
import dev.weir.broker.operations.diagnostics.status.wire.ListChangesCodec;
import dev.weir.broker.service.group.core.GroupError;
import dev.weir.broker.service.group.model.GroupApiErrors;
import dev.weir.metadata.history.MetadataHistory;
import dev.weir.metadata.image.MetadataHistoryEntry;
import dev.weir.time.Clock;

import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Serves cluster-wide status queries: searches over topics, consumer groups and the history of
/// metadata changes. Thread-safe.
///
/// A rejected query throws, or completes exceptionally with, an [ApiException].
public final class ClusterStatusService {

    private final MetadataSource metadata;
    private final AccessControl access;
    private final ClusterStatusCollector collector;
    private final PeerClient peers;

    private final ResultCache<CacheKey, ChangePage> changes = new ResultCache<>();

    private record CacheKey(ChangeQuery query, long metadataOffset) {}

    public ClusterStatusService(
            MetadataSource metadata,
            AccessControl access,
            ClusterStatusCollector collector,
            PeerClient peers) {
        this.metadata = metadata;
        this.access = access;
        this.collector = collector;
        this.peers = peers;
    }

    /// The response to a ping.
    public record Liveness(int nodeId, long metadataOffset) {}

    /// Returns this node's id and metadata offset. Requires `DESCRIBE` on the cluster.
    public Liveness ping(RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return new Liveness(collector.local().nodeId(), metadata.image().offset());
    }

    /// Returns this node's report, for a collection run by another node. The caller must be
    /// authorized to describe all topics, and the groups in the report.
    ///
    /// @param maxGroupBytes see [NodeReport#withGroupsWithin]
    public CompletionStage<NodeReport> localReport(long maxGroupBytes, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        return collector
                .local()
                .report()
                .thenApply(
                        report -> {
                            var groups =
                                    report.groups().stream()
                                            .map(each -> each.summary().group())
                                            .toList();
                            access.requireDescribeAll(caller, metadata.image(), groups);
                            return report.withGroupsWithin(maxGroupBytes);
                        });
    }

    /// Returns [LocalNodeReporter#timestamps], for a collection run by another node. The caller
    /// must be authorized to describe all topics.
    public CompletionStage<List<Long>> localTimestamps(
            List<RecordPosition> positions, RequestContext caller) {
        access.requireDescribeAll(caller, metadata.image(), List.of());
        return collector.local().timestamps(positions);
    }

    /// Searches the topics that the caller may describe.
    public CompletionStage<TopicSearch.Result> topics(
            SearchQuery<TopicSearch.Filter, TopicSearch.Order> query, RequestContext caller) {
        var isVisible = access.visibility(caller).topics();
        return collector
                .latest()
                .thenApply(status -> TopicSearch.run(query, metadata.image(), status, isVisible));
    }

    /// Searches the groups that the caller may describe.
    ///
    /// @param topic if not empty, selects the groups of this topic and their lag in it
    public CompletionStage<GroupSearch.Result> groups(
            SearchQuery<GroupSearch.Filter, GroupSearch.Order> query,
            String topic,
            RequestContext caller) {
        return collector
                .latest()
                .thenApply(
                        status ->
                                new GroupSearch.Result(
                                        GroupSearch.run(query, rows(status, topic, caller)),
                                        GroupCoverage.of(status, metadata.image()).isComplete()));
    }

    private List<GroupSearch.Row> rows(ClusterStatus status, String topic, RequestContext caller) {
        return status.groups().values().stream()
                .filter(lag -> access.mayDescribeGroup(caller, lag.summary().group()))
                .map(lag -> row(lag, caller))
                .filter(row -> topic.isEmpty() || row.topicNames().containsValue(topic))
                .map(row -> topic.isEmpty() ? row : row.restrictedTo(topic))
                .toList();
    }

    private GroupSearch.Row row(GroupLag lag, RequestContext caller) {
        var trend = collector.trends().getOrDefault(lag.summary().group(), LagTrend.NONE);
        return GroupSearch.row(lag, metadata.image(), trend, access.visibility(caller));
    }

    /// Returns the status of one group. Fails if no coordinator reports the group.
    public CompletionStage<GroupSearch.Row> group(String name, RequestContext caller) {
        GroupApiErrors.requireNameOrEmpty(name);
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
                                throw new ApiException(notReported(name, clusterStatus));
                            }
                            return row(group, caller);
                        });
    }

    private ApiError notReported(String group, ClusterStatus status) {
        return GroupCoverage.of(status, metadata.image()).covers(group)
                ? GroupApiErrors.of(GroupError.UNKNOWN_GROUP, group)
                : ApiError.of(
                        ErrorReason.NOT_COORDINATOR,
                        "the status of group \""
                                + group
                                + "\" is unknown: its coordinator has not reported all its groups;"
                                + " retry, or run 'weir explain group'");
    }

    /// Returns the matching metadata changes that the caller may see, newest first. Only voters
    /// store the history, so other nodes ask one. Requires `DESCRIBE` on the cluster.
    public CompletionStage<ChangePage> changes(ChangeQuery query, RequestContext caller) {
        return localChanges(query, caller)
                .thenCompose(
                        page ->
                                page.map(CompletableFuture::completedFuture)
                                        .orElseGet(() -> askVoter(0, query, caller)));
    }

    /// Tries the voters in order, beginning with the one at `index`.
    private CompletableFuture<ChangePage> askVoter(
            int index, ChangeQuery query, RequestContext caller) {
        var voters = metadata.status().voters();
        if (caller.isForwarded() || index >= voters.size()) {
            var message =
                    "cannot read the metadata history: it is stored only on quorum voters, and none"
                            + " responded";
            throw new ApiException(ApiError.of(ErrorReason.NO_CONTROLLER, message));
        }
        var bounded =
                caller.withTimeout(Clock.SYSTEM.monotonicMs(), ClusterStatusCollector.TIMEOUT_MS);
        return ListChangesCodec.call(peers, voters.get(index).nodeId(), bounded, query)
                .exceptionallyCompose(_ -> askVoter(index + 1, query, caller));
    }

    private CompletionStage<Optional<ChangePage>> localChanges(
            ChangeQuery query, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        var cacheKey = new CacheKey(query, metadata.image().offset());
        var visibility = access.visibility(caller);
        var cached = changes.get(cacheKey, visibility);
        if (cached.isPresent()) {
            return CompletableFuture.completedStage(cached);
        }
        var substring = SearchQuery.lowerCase("text", query.text());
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
                        query.beforeOffset(),
                        query.limit(),
                        entry -> change(entry, query, substring, visibility)),
                history.earliestOffset());
    }

    private static Optional<ClusterChange> change(
            MetadataHistoryEntry change,
            ChangeQuery query,
            String substring,
            Visibility visibility) {
        if (change.timeMs() > query.untilMs()
                || (query.userInitiatedOnly() && change.batch().author().isEmpty())) {
            return Optional.empty();
        }
        return ChangeDescription.ifMatching(change, visibility, substring)
                .map(
                        description ->
                                new ClusterChange(
                                        change.offset(),
                                        change.timeMs(),
                                        description,
                                        change.batch().author()));
    }
}
