// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume;

import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.limits.memory.MemoryBudget;
import dev.weir.broker.foundation.limits.quota.Throttle;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.fetch.filter.FilterSpec;
import dev.weir.broker.service.fetch.filter.RecordMatcher;
import dev.weir.broker.service.schema.decode.DecodeScope;
import dev.weir.broker.service.schema.decode.DecodedParts;
import dev.weir.broker.service.schema.decode.SchemaDecoder;
import dev.weir.broker.service.schema.decode.SchemaDecoders;
import dev.weir.record.Record;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/// Applies a consumer group's filter to the records that one [ConsumeStream] is about to deliver,
/// and decodes them with their schemas as far as the filter and the client need it.
///
/// The group commits past every record that is left out, and never reads it again. A record is
/// therefore left out only if it is known not to match. One that the filter cannot evaluate is
/// delivered and marked. While a record's schema cannot be loaded, the stream waits before it.
///
/// The stream's virtual thread waits while a thread pool does the work. Virtual threads are not
/// preempted, so an expensive filter would otherwise delay the streams of all other groups. The
/// pool also limits how many streams decompress records at once, and thus the memory for that.
///
/// Not thread-safe.
final class ConsumeFilter implements AutoCloseable {

    /// The cost after which a stream gives up the pool's thread, and handles its other events.
    static final long MAX_STEPS_PER_DELIVERY = 4_000_000;

    /// The records to deliver, and the offsets of those among them that were not evaluated.
    record Selection(
            ConsumeBatchBuffer.DeliveryChunk chunk,
            List<Long> undecodableOffsets,
            List<Long> tooExpensiveOffsets) {}

    private final String expression;
    private final Executor threads;
    private final Throttle byteQuota;
    private final Throttle timeQuota;
    private final SchemaDecoders decoders;
    private final SchemaDecoder decoder;
    private final DecodeScope deliveryScope;

    /// Null if the group has no filter and nothing is decoded, and before [#compile].
    private @Nullable RecordMatcher matcher;

    /// @param expression empty to select all records
    /// @param byteQuota is charged for the records that are left out, which the node has also read
    /// @param timeQuota is charged for the evaluation; closed with this filter
    /// @param decodes whether deliveries include the JSON
    ConsumeFilter(
            String expression,
            Executor threads,
            Throttle byteQuota,
            Throttle timeQuota,
            SchemaDecoders decoders,
            RequestContext caller,
            boolean decodes) {
        this.expression = expression;
        this.threads = threads;
        this.byteQuota = byteQuota;
        this.timeQuota = timeQuota;
        this.decoders = decoders;
        this.decoder = decoders.open(caller);
        this.deliveryScope = decodes ? DecodeScope.ALL : DecodeScope.NONE;
    }

    String expression() {
        return expression;
    }

    /// Compiles the expression. Blocks, and must precede the other work.
    ///
    /// @param memory is charged for the compiled filter until [#close]
    /// @throws ApiException `INVALID_REQUEST` if this node's version does not accept it, or
    ///   `NODE_OVERLOADED` if it does not fit into `memory`
    void compile(MemoryBudget memory) {
        if (!expression.isEmpty()) {
            var spec = new FilterSpec(FilterSpec.Mode.EXPRESSION, expression);
            matcher = callOnPool(() -> RecordMatcher.compile(spec, memory));
        } else if (deliveryScope.equals(DecodeScope.ALL)) {
            matcher = RecordMatcher.compile(FilterSpec.NONE);
        }
    }

    /// Returns whether the client's quota allows more evaluation, and no schema is missing.
    ///
    /// @param onResume called on any thread when that may have changed
    boolean tryAdmit(Runnable onResume) {
        return matcher == null
                || (timeQuota.tryAdmit(onResume) && decoder.lookups().tryResolve(onResume));
    }

    /// Discards the schema lookups, which apply only to the records that were buffered before them.
    void clearSchemaLookups() {
        decoder.lookups().clear();
    }

    /// Takes the next delivery from `buffer`; see [ConsumeBatchBuffer#next(int)]. Blocks if the
    /// group has a filter, records are decoded, or a batch is compressed.
    ///
    /// @param isEnding tells whether the stream is ending; called on the pool's thread
    /// @return empty if the stream began to end while it waited for that thread
    Optional<Selection> next(ConsumeBatchBuffer buffer, int maxRecords, BooleanSupplier isEnding) {
        if (matcher == null) {
            var chunk =
                    buffer.hasCompressedBatch()
                            ? callOnPool(() -> buffer.next(maxRecords))
                            : buffer.next(maxRecords);
            return Optional.of(new Selection(chunk, List.of(), List.of()));
        }
        var selector = new MatchSelector(matcher, buffer.nextTopic());
        try {
            return callOnPool(
                    () -> {
                        if (isEnding.getAsBoolean()) {
                            return Optional.empty();
                        }
                        var chunk = buffer.next(maxRecords, selector);
                        // The last record that was tested may not have fitted.
                        selector.undecodable.removeIf(offset -> offset >= chunk.nextOffset());
                        selector.tooExpensive.removeIf(offset -> offset >= chunk.nextOffset());
                        return Optional.of(
                                new Selection(chunk, selector.undecodable, selector.tooExpensive));
                    });
        } finally {
            byteQuota.charge(selector.skippedBytes);
        }
    }

    private <T> T callOnPool(Supplier<T> work) {
        Executor timed = task -> threads.execute(() -> timeQuota.runTimed(task));
        try {
            return CompletableFuture.supplyAsync(work, timed).join();
        } catch (CompletionException e) {
            throw e.getCause() instanceof RuntimeException cause ? cause : e;
        }
    }

    private final class MatchSelector implements ConsumeBatchBuffer.Selector {
        private final RecordMatcher matcher;
        private final DecodeScope filterScope;
        private final List<Long> undecodable = new ArrayList<>();
        private final List<Long> tooExpensive = new ArrayList<>();
        private long skippedBytes;
        private long steps;

        /// The result for the last record that was ready.
        private @Nullable DecodedParts selected;

        MatchSelector(RecordMatcher matcher, String topic) {
            this.matcher = matcher;
            this.filterScope = decoders.groupFilterScope(matcher.usedParts(), topic);
        }

        @Override
        public boolean isReady(Record record) {
            return steps < MAX_STEPS_PER_DELIVERY
                    && decoder.isReady(record, filterScope)
                    && decoder.isReady(record, deliveryScope)
                    && tryEvaluate(record);
        }

        /// Returns false if memory is short. The stream then waits as it does for a schema.
        private boolean tryEvaluate(Record record) {
            try {
                selected = accepts(record) ? decoder.decode(record, deliveryScope) : null;
                return true;
            } catch (ApiException e) {
                if (!decoder.lookups().hasMissing()) {
                    throw e;
                }
                return false;
            } finally {
                steps += decoder.takeSteps();
            }
        }

        @Override
        public @Nullable DecodedParts select(Record record) {
            return selected;
        }

        private boolean accepts(Record record) {
            var evaluation = matcher.evaluateForGroup(record, decoder.decode(record, filterScope));
            steps += evaluation.steps();
            switch (evaluation.decision()) {
                case SKIP -> {
                    skippedBytes += RecordMatcher.sizeBytes(record);
                    return false;
                }
                case WRONG_TYPE, UNDECODABLE -> undecodable.add(record.offset());
                case TOO_EXPENSIVE -> tooExpensive.add(record.offset());
                case DELIVER -> {}
            }
            return true;
        }
    }

    @Override
    public void close() {
        timeQuota.close();
        if (matcher != null) {
            matcher.release();
        }
    }
}
