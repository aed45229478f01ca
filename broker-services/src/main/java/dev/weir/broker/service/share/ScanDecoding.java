// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import dev.weir.broker.foundation.security.Principal;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.common.limits.ResourceOwner;

import java.util.function.Supplier;

/// Provides the schemas for the filter of one [PartitionScan].
///
/// The scan reports the records that it has read to a share group in a *summary*, which ends before
/// a record whose schema is not loaded. This class then loads the schema and repeats the summary.
/// If that fails, the group gets the shorter summary or an error, and so never skips a record
/// because the registry is unavailable. Not thread-safe.
final class ScanDecoding {

    /// A summary that has advanced is not repeated after this many loads, or after this time.
    private static final int MAX_LOADS = 8;

    private static final long MAX_REPEAT_MS = 1_000;

    private final SchemaDecoders decoders;
    private final SchemaDecoder decoder;
    private final String topic;

    /// @param owner the group's owner, which is charged for the lookups if it is a user
    /// @param node the node that has requested the scan
    ScanDecoding(SchemaDecoders decoders, String topic, ResourceOwner owner, RequestContext node) {
        var principal =
                owner.kind() == ResourceOwner.Kind.USER
                        ? new Principal.User(owner.name())
                        : node.principal();
        this.decoders = decoders;
        this.decoder =
                decoders.open(
                        RequestContext.ofConnection(
                                principal, node.protocol(), null, RequestContext.Source.THIS_NODE));
        this.topic = topic;
    }

    ScanSummarizer newSummarizer(ScanQuery query, long offset, RecordMatcher filter) {
        // This class limits the loads, so they do not count towards the summary's limit.
        var _ = decoder.takeSteps();
        return new ScanSummarizer(
                query,
                offset,
                filter,
                decoder,
                decoders.groupFilterScope(filter.usedParts(), topic));
    }

    /// Summarizes one read, and blocks while schemas are loaded.
    ///
    /// @param attempt summarizes the same batches each time, from `offset`
    /// @throws ApiException if the schema of the first record cannot be loaded
    ScanOutcome summarize(long offset, Supplier<ScanOutcome> attempt) {
        var lookups = decoder.lookups();
        lookups.clear();
        long startMs = BlockingSteps.nowMs();
        var outcome = attempt.get();
        for (int loads = 0; lookups.hasMissing(); loads++) {
            boolean hasAdvanced =
                    outcome instanceof ScanOutcome.Summary summary && summary.nextOffset() > offset;
            if (hasAdvanced && loads >= MAX_LOADS) {
                break;
            }
            var load = lookups.loadMissing();
            BlockingSteps.awaitAny(
                    startMs + (hasAdvanced ? MAX_REPEAT_MS : PartitionScan.TIMEOUT_MS), load);
            if (lookups.hasMissing() && hasAdvanced) {
                break;
            }
            var _ = BlockingSteps.resultNow(load);
            outcome = attempt.get();
        }
        return outcome;
    }
}
