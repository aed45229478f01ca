// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.audit;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.problem.core.HealthCode;
import dev.weir.broker.foundation.problem.core.NodeProblem;
import dev.weir.broker.foundation.security.AuditEvent;
import dev.weir.broker.foundation.security.AuditLog;
import dev.weir.time.Clock;
import dev.weir.time.Scheduler;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.stream.Stream;

/// Implements [AuditLog]: writes a node's audit events, such as logins and denied requests, in the
/// background.
///
/// Events are collected for [#DELAY_MS] and then written as a batch, one batch at a time. A failed
/// write is retried until it succeeds, so an event can be stored twice. Client requests never wait
/// for these writes: if the [AuditBuffer] is full, new events are dropped and counted.
///
/// It does nothing while there are no events. Thread-safe.
public final class AuditRecorder implements AuditLog {
    private static final Logger LOG = LoggerFactory.getLogger(AuditRecorder.class);
    private static final long DELAY_MS = 1_000;

    /// The number of consecutive failures after which a warning is logged. The first ones are
    /// normal while nodes start or a leader changes.
    private static final int FAILURES_BEFORE_WARNING = 10;

    /// How long writes must have been failing to be a problem if each failure takes a timeout.
    private static final long FAILING_MS_BEFORE_PROBLEM = 15_000;

    /// The destination of the entries, and the timer that delays writes.
    public record Writer(
            Function<List<AuditEntry>, CompletionStage<Void>> append, Scheduler scheduler) {}

    private final AuditBuffer buffer;
    private final LongAdder dropped = new LongAdder();
    private @Nullable Writer writer;

    /// The entries that have left the buffer and are not stored yet.
    private List<AuditEntry> batch = List.of();

    private boolean isScheduled;
    private boolean isWriting;
    private int failures;
    private long batchTakenAtMs;
    private String lastFailure = "";

    public AuditRecorder(int nodeId) {
        buffer = new AuditBuffer(nodeId);
    }

    /// Starts writing, including the events that were recorded earlier.
    public synchronized void start(Writer destination) {
        writer = destination;
        schedule(DELAY_MS);
    }

    @Override
    public synchronized void record(AuditEvent event) {
        if (!buffer.add(event, System.currentTimeMillis())) {
            dropped.increment();
        }
        schedule(DELAY_MS);
    }

    /// Returns the number of events that were dropped because the buffer was full.
    public long droppedEvents() {
        return dropped.sum();
    }

    /// Returns a problem while the events cannot be stored.
    public synchronized Optional<NodeProblem> problem() {
        if (failures == 0
                || (failures < FAILURES_BEFORE_WARNING
                        && Clock.SYSTEM.monotonicMs() - batchTakenAtMs
                                < FAILING_MS_BEFORE_PROBLEM)) {
            return Optional.empty();
        }
        return Optional.of(
                new NodeProblem(
                        HealthCode.AUDIT_LOG_FAILING,
                        "its events are not being stored in the audit log (" + lastFailure + ")",
                        "Run 'weir explain partition %s 0', and check that topic's configuration. The node keeps a limited number of events until then."
                                .formatted(AuditTopic.NAME)));
    }

    /// Writes the waiting entries now, and blocks until they are stored or `timeoutMs` has passed.
    public void flush(long timeoutMs) {
        write();
        synchronized (this) {
            long deadlineMs = Clock.SYSTEM.monotonicMs() + timeoutMs;
            try {
                while (isPending() && writer != null && Clock.SYSTEM.monotonicMs() < deadlineMs) {
                    wait(Math.max(1, deadlineMs - Clock.SYSTEM.monotonicMs()));
                }
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /// Stops writing. Entries that are not stored yet go to the node's log instead.
    public synchronized void close() {
        writer = null;
        Stream.concat(batch.stream(), buffer.take(Integer.MAX_VALUE).stream())
                .forEach(
                        entry ->
                                LOG.warn(
                                        "Audit entry not stored before shutdown: {}",
                                        new String(
                                                AuditEntryCodec.encode(entry),
                                                StandardCharsets.UTF_8)));
    }

    private boolean isPending() {
        return !batch.isEmpty() || buffer.size() > 0;
    }

    private void schedule(long delayMs) {
        if (writer != null && isPending() && !isScheduled && !isWriting) {
            isScheduled = true;
            var _ = writer.scheduler().schedule(delayMs, this::write);
        }
    }

    private void write() {
        Writer destination;
        List<AuditEntry> entries;
        synchronized (this) {
            isScheduled = false;
            destination = writer;
            if (destination == null || isWriting || !isPending()) {
                return;
            }
            if (batch.isEmpty()) {
                batch = buffer.take(AuditTopic.MAX_BATCH_ENTRIES);
                batchTakenAtMs = Clock.SYSTEM.monotonicMs();
            }
            entries = batch;
            isWriting = true;
        }
        var _ =
                CompletableFuture.completedFuture(entries)
                        .thenCompose(destination.append())
                        .whenComplete((_, failure) -> onWritten(failure));
    }

    private synchronized void onWritten(@Nullable Throwable failure) {
        isWriting = false;
        if (failure == null) {
            boolean wasFull = batch.size() == AuditTopic.MAX_BATCH_ENTRIES;
            batch = List.of();
            failures = 0;
            notifyAll();
            schedule(wasFull ? 0 : DELAY_MS);
            return;
        }
        lastFailure =
                Failures.unwrap(failure) instanceof ApiException rejection
                        ? rejection.error().reason().name()
                        : "see the node's log";
        if (++failures == FAILURES_BEFORE_WARNING) {
            LOG.warn(
                    "Cannot write the audit log, and will keep trying: {}. Run 'weir explain"
                            + " partition {} 0'",
                    Failures.toError("writing the audit log", failure).message(),
                    AuditTopic.NAME);
        }
        schedule(DELAY_MS);
    }
}
