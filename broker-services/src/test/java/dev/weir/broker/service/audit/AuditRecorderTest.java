// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import dev.weir.broker.cluster.routing.ManualScheduler;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.security.AuditEvent;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;

class AuditRecorderTest {
    private final ManualScheduler scheduler = new ManualScheduler();
    private final AuditRecorder recorder = new AuditRecorder(3);
    private final List<AuditEntry> stored = new ArrayList<>();
    private boolean isTopicAvailable = true;

    AuditRecorderTest() {
        recorder.start(
                new AuditRecorder.Writer(
                        entries -> {
                            if (!isTopicAvailable) {
                                return CompletableFuture.failedFuture(
                                        new ApiException(
                                                ApiError.of(ErrorReason.NO_LEADER, "no leader")));
                            }
                            stored.addAll(entries);
                            return CompletableFuture.completedFuture(null);
                        },
                        scheduler));
    }

    @Test
    void largestGroupChangeFitsIntoOneRecordAndIsDecoded() {
        var text = "\1".repeat(40_000);
        var extreme = OptionalLong.of(Long.MIN_VALUE);
        var offsets =
                Collections.nCopies(
                        AuditEvent.GroupChange.MAX_OFFSETS,
                        new AuditEvent.OffsetChange(Integer.MAX_VALUE, extreme, extreme));
        var change = new AuditEvent.GroupChange(text, "t".repeat(249), offsets);
        recorder.record(
                new AuditEvent(
                        AuditEvent.Type.OFFSETS_RESET,
                        text,
                        "f".repeat(45),
                        "console",
                        text,
                        "c".repeat(60),
                        Optional.of(change)));
        recorder.flush(0);

        var encoded = AuditEntryCodec.encode(stored.getFirst());

        assertThat(encoded.length).isLessThanOrEqualTo(AuditEntryCodec.MAX_BYTES);
        assertThat(AuditEntryCodec.decode(ByteBuffer.wrap(encoded))).contains(stored.getFirst());
    }

    @Test
    void identicalEventsAreCombinedAndNothingRunsAfterwards() {
        assertThat(scheduler.pendingTimers()).isZero();
        for (int i = 0; i < 5; i++) {
            recorder.record(denial("alice", "orders"));
        }
        recorder.record(denial("bob", "orders"));

        scheduler.advance(1_000);

        assertThat(stored)
                .extracting(entry -> entry.event().principal(), AuditEntry::count)
                .containsExactly(tuple("alice", 5L), tuple("bob", 1L));
        assertThat(scheduler.pendingTimers()).isZero();
    }

    @Test
    void eventsSurviveAnOutageAndAFloodDisplacesOnlyItsOwnType() {
        isTopicAvailable = false;
        recorder.record(denial("alice", "orders"));
        scheduler.advance(1_000);
        for (int i = 0; i < AuditBuffer.MAX_ENTRIES_PER_TYPE + 7; i++) {
            recorder.record(
                    new AuditEvent(
                            AuditEvent.Type.LOGIN_FAILED,
                            "",
                            "host-" + i,
                            "kafka",
                            "PLAIN",
                            "wrong password"));
        }
        recorder.record(denial("bob", "orders"));
        scheduler.advance(1_000);

        isTopicAvailable = true;
        scheduler.advance(2_000);

        assertThat(recorder.droppedEvents()).isEqualTo(7);
        assertThat(stored).hasSize(AuditBuffer.MAX_ENTRIES_PER_TYPE + 2);
        assertThat(stored.getFirst().event().principal()).isEqualTo("alice");
        assertThat(stored.getLast().event().principal()).isEqualTo("bob");
    }

    @Test
    void reportsAProblemWhileEventsAreNotStored() {
        isTopicAvailable = false;
        recorder.record(denial("alice", "orders"));
        assertThat(recorder.problem()).isEmpty();

        for (int i = 0; i < 10; i++) {
            scheduler.advance(1_000);
        }
        assertThat(recorder.problem().orElseThrow().message()).contains("NO_LEADER");

        isTopicAvailable = true;
        scheduler.advance(1_000);
        assertThat(recorder.problem()).isEmpty();
    }

    @Test
    void onePrincipalCannotFillTheLogWithDistinctDenials() {
        for (int i = 0; i < 10_000; i++) {
            recorder.record(denial("mallory", "topic-" + i));
        }
        recorder.record(denial("bob", "orders"));

        scheduler.advance(1_000);

        assertThat(stored).hasSize(AuditBuffer.MAX_DENIALS_PER_PRINCIPAL + 2);
        assertThat(stored.stream().mapToLong(AuditEntry::count).sum()).isEqualTo(10_001);
    }

    @Test
    void theLargestEntryFitsItsBoundAndIsReadBack() {
        var text = "\u0001".repeat(100_000);
        recorder.record(new AuditEvent(AuditEvent.Type.LOGIN_FAILED, text, text, text, text, text));
        recorder.flush(1_000);

        var bytes = AuditEntryCodec.encode(stored.getFirst());

        assertThat(bytes.length).isLessThan(AuditEntryCodec.MAX_BYTES - 100);
        assertThat(AuditEntryCodec.decode(ByteBuffer.wrap(bytes))).contains(stored.getFirst());
    }

    private static AuditEvent denial(String principal, String topic) {
        return new AuditEvent(
                AuditEvent.Type.DENIED,
                principal,
                "10.0.0.9",
                "grpc",
                "WRITE topic '" + topic + "'",
                "");
    }
}
