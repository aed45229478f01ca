// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share;

import static dev.weir.broker.service.schema.decode.InMemorySchemas.batch;
import static dev.weir.broker.service.schema.decode.InMemorySchemas.number;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.group.share.core.LogVersion;
import dev.weir.broker.service.group.share.core.ScanOutcome;
import dev.weir.broker.service.group.share.core.ScanQuery;
import dev.weir.broker.service.schema.decode.InMemorySchemas;
import dev.weir.common.TopicIdPartition;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.record.RecordBatches;
import dev.weir.replica.core.fetch.IsolationLevel;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Optional;
import java.util.UUID;

/// Tests the scan of a share group whose filter needs schemas.
class ScanDecodingTest {

    private static final String FILTER = "value.n == 1";
    private static final byte[] PLAIN = "{\"n\":2}".getBytes(UTF_8);

    private final InMemorySchemas schemas = new InMemorySchemas();

    ScanDecodingTest() {
        schemas.register(1, "t-value", InMemorySchemas.NUMBER);
        schemas.register(2, "other-value", InMemorySchemas.NUMBER);
    }

    @Test
    void selectsMatchesAndRecordsWithSchemasOfOtherSubjects() {
        var summary = scan(0, batch(number(1, 2), number(1, 1), PLAIN, number(2, 2)));

        assertThat(summary.runs()).extracting(ScanOutcome.Run::firstOffset).containsExactly(1L, 3L);
        assertThat(summary.nextOffset()).isEqualTo(4);
    }

    @Test
    void selectsTombstonesAndWrongTypesButNotRecordsWithoutTheField() {
        var absent = "{}".getBytes(UTF_8);
        var summary = scan(0, batch(null, absent, "{\"n\":\"1\"}".getBytes(UTF_8), absent));

        assertThat(summary.runs()).extracting(ScanOutcome.Run::firstOffset).containsExactly(0L, 2L);
        assertThat(summary.runs()).extracting(ScanOutcome.Run::count).containsOnly(1);
    }

    @Test
    void unavailableRegistryEndsTheSummaryBeforeTheRecordAndThenFailsTheScan() {
        schemas.isAvailable = false;
        var batch = batch(PLAIN, number(1, 1));

        assertThat(scan(0, batch).nextOffset()).isOne();
        assertThatThrownBy(() -> scan(1, batch)).hasMessageContaining("registry is down");
    }

    private ScanOutcome.Summary scan(long offset, ByteBuffer batches) {
        var query =
                new ScanQuery(
                        new TopicIdPartition(new UUID(1, 1), 0),
                        Optional.empty(),
                        offset,
                        0,
                        LogVersion.inEpoch(0),
                        100,
                        0,
                        IsolationLevel.READ_UNCOMMITTED,
                        false,
                        FILTER);
        var filter = RecordMatcher.compile(new FilterSpec(FilterSpec.Mode.EXPRESSION, FILTER));
        var decoding =
                new ScanDecoding(
                        schemas.decoders(), "t", ResourceOwner.SYSTEM, RequestContext.ofNode(1));
        return (ScanOutcome.Summary)
                decoding.summarize(
                        offset,
                        () ->
                                decoding.newSummarizer(query, offset, filter)
                                        .summarize(RecordBatches.in(batches), 0, query.log()));
    }
}
