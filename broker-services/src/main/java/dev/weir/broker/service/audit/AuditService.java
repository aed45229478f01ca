// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.request.RequestResources;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.foundation.security.RequestedTopic;
import dev.weir.broker.service.fetch.FetchService;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.model.ReadTarget;
import dev.weir.broker.service.fetch.model.SearchQuery;
import dev.weir.broker.service.fetch.model.TimeRange;
import dev.weir.replica.core.fetch.IsolationLevel;

import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/// Searches the audit log. Thread-safe; never blocks.
public final class AuditService {
    private final MetadataSource metadata;
    private final AccessControl access;
    private final FetchService fetch;
    private final RequestResources resources;

    /// One page of entries, most recently written first.
    ///
    /// @param nextBeforeOffset the offset with which the search continues; empty on the last page
    public record Page(List<AuditEntry> entries, OptionalLong nextBeforeOffset) {}

    public AuditService(
            MetadataSource metadata,
            AccessControl access,
            FetchService fetch,
            RequestResources resources) {
        this.metadata = metadata;
        this.access = access;
        this.fetch = fetch;
        this.resources = resources;
    }

    /// Returns the entries that match; see [SearchQuery] for the parameters. It requires `READ` on
    /// the audit topic, because the entries name users and topics that the caller may not see
    /// otherwise.
    ///
    /// @throws ApiException `ACL_DENIED` or `INVALID_REQUEST`
    public CompletionStage<Page> list(
            RequestContext caller, String filter, long beforeOffset, long sinceMs, int maxEntries) {
        access.requireTopic(caller, Operation.READ, AuditTopic.NAME);
        if (filter.contains("==") || filter.contains("!=")) {
            throw new ApiException(
                    ApiError.badField(
                            "filter",
                            "takes only words; to compare fields, run 'weir consume "
                                    + AuditTopic.NAME
                                    + " --from-beginning --filter EXPRESSION'"));
        }
        var query =
                new SearchQuery(
                        new FilterSpec(FilterSpec.Mode.WORDS, filter),
                        0,
                        beforeOffset,
                        new TimeRange(sinceMs, Long.MAX_VALUE),
                        /* isOldestFirst= */ false,
                        maxEntries,
                        AuditEntryCodec.MAX_BYTES,
                        IsolationLevel.READ_COMMITTED,
                        false);
        if (metadata.image().topics().topic(AuditTopic.NAME).isEmpty()) {
            return CompletableFuture.completedFuture(new Page(List.of(), OptionalLong.empty()));
        }
        var target =
                new ReadTarget(new RequestedTopic.ByName(AuditTopic.NAME), 0, OptionalInt.empty());
        var memory = resources.memory(caller).fetch().lease(caller.owner());
        return CompletableFuture.completedFuture(target)
                .thenCompose(partition -> fetch.search(caller, partition, query, memory))
                .thenApply(AuditService::page)
                .whenComplete((_, _) -> memory.close());
    }

    private static Page page(SearchQuery.Result result) {
        var entries =
                result.records().stream()
                        .flatMap(
                                found ->
                                        Optional.ofNullable(found.record().value())
                                                .flatMap(AuditEntryCodec::decode)
                                                .stream())
                        .toList();
        return new Page(
                entries,
                result.isEnded()
                        ? OptionalLong.empty()
                        : OptionalLong.of(result.nextBeforeOffset()));
    }
}
