// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.core;

import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// The state machine that sends a producer's batches. It decides when and to which node each batch
/// is sent, assigns sequence numbers, and handles responses, retries and timeouts.
///
/// It does no I/O: the caller reports each event with the current monotonic time and performs the
/// returned effects in order. [PartitionSendQueue] implements ordering and sequence numbers, and
/// [ProduceStreamState] tracks the flow-control credit of the single stream to each node.
///
/// A [transactional][#transactional] core gets a new identity from its caller for each transaction
/// and never requests one. A gap in a partition's sequence therefore fails its batches.
///
/// Not thread-safe.
///
/// @param <C> the type of a record's completion callback
public final class ProducerCore<C> {

    /// The maximum size of a produce request without its batch: the longest topic name plus the
    /// other fields.
    public static final int REQUEST_OVERHEAD_BYTES = 512;

    /// The settings for sending batches.
    ///
    /// @param isIdempotent whether batches carry sequence numbers
    /// @param expectsResponse `false` for `acks=none`
    /// @param maxInFlight the maximum number of unacknowledged batches per partition
    /// @param requestTimeoutNs how long to wait for a response before closing the stream
    /// @param seed the seed for backoff jitter
    public record Settings(
            boolean isIdempotent,
            boolean expectsResponse,
            int maxInFlight,
            long requestTimeoutNs,
            long seed) {}

    private final Settings settings;
    private final boolean isTransactional;
    private final Map<TopicPartition, PartitionSendQueue<C>> partitions = new LinkedHashMap<>();
    private final LeaderLookupThrottle lookups;
    private final ProducerIdManager identity;
    private final BatchCompletionHandler<C> completions;
    private final ProduceStreamManager<C> streams;
    private final List<ProducerEffect<C>> effects = new ArrayList<>();
    private final Set<PartitionSendQueue<C>> active = new LinkedHashSet<>();
    private final Map<String, TopicSize> sizes = new HashMap<>();

    /// The error that fails every batch: permanently, or until the next transaction begins.
    private @Nullable RuntimeException fatalError;

    /// A topic's current partition count.
    ///
    /// @param cause the error to report for partitions at or above that count
    private record TopicSize(int partitions, RuntimeException cause) {}

    /// Creates a core that has no leaders, streams or producer ID yet.
    public ProducerCore(Settings settings) {
        this(settings, false);
    }

    /// Creates a core that sends transactional batches, starting with [#onTransactionBegun].
    ///
    /// @param settings must be idempotent and expect responses
    public static <C> ProducerCore<C> transactional(Settings settings) {
        return new ProducerCore<>(settings, true);
    }

    private ProducerCore(Settings settings, boolean isTransactional) {
        this.settings = settings;
        this.isTransactional = isTransactional;
        this.lookups = new LeaderLookupThrottle(settings.seed());
        this.identity = new ProducerIdManager(RetryBackoff.forStreams(settings.seed()));
        this.completions = new BatchCompletionHandler<>(identity, effects);
        this.streams = new ProduceStreamManager<>(settings, identity, completions, effects);
    }

    /// Returns whether a partition's next batch may be passed to [#onBatch].
    public boolean hasCapacity(TopicPartition partition) {
        var queue = partitions.get(partition);
        return queue == null || queue.hasCapacity();
    }

    /// Returns whether a topic has pending batches. The sequence state of its partitions is kept
    /// even if it has none, because restarted sequence numbers would make new records look like
    /// duplicates.
    public boolean hasBatches(String topic) {
        return active.stream().anyMatch(queue -> queue.id.topic().equals(topic));
    }

    /// Returns whether a partition is waiting to retry or reconnect, so that [#onTick] should be
    /// called more often.
    public boolean isWaiting() {
        return active.stream()
                .anyMatch(queue -> queue.isWaiting() || streams.isClosed(queue.node()));
    }

    /// Returns a partition's last send or connection error since its last acknowledgement, or
    /// `null` if there is none.
    public @Nullable RuntimeException lastFailure(TopicPartition partition) {
        var queue = partitions.get(partition);
        return queue == null ? null : queue.lastFailure();
    }

    /// Returns the last error of an arbitrary partition with pending batches, or `null` if there is
    /// none.
    public @Nullable RuntimeException lastFailure() {
        for (var queue : active) {
            if (queue.lastFailure() != null) {
                return queue.lastFailure();
            }
        }
        return null;
    }

    /// Accepts a batch for sending. The partition must have capacity ([#hasCapacity]).
    public List<ProducerEffect<C>> onBatch(
            TopicPartition partition, ProducerBatch<C> batch, long nowNs) {
        if (fatalError != null) {
            effects.add(
                    new ProducerEffect.Failed<>(
                            partition, batch, new BatchFailure.Rejected(fatalError)));
            return drainEffects();
        }
        if (isTransactional) {
            batch.markTransactional();
        }
        var queue = partition(partition);
        queue.add(batch);
        active.add(queue);
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles the result of a leader lookup.
    ///
    /// The whole response must be one event. Applied partition by partition, each step would
    /// trigger another lookup for the remaining partitions, and the lookups would multiply.
    ///
    /// @param leaders the node to send each partition's batches to; omitted partitions keep their
    ///   current node
    /// @param isComplete whether all partitions have a known leader; if not, the lookup is retried
    ///   later
    public List<ProducerEffect<C>> onLeaders(
            String topic, Map<TopicPartition, String> leaders, boolean isComplete, long nowNs) {
        if (isComplete) {
            lookups.onSuccess(topic, nowNs);
        } else {
            lookups.onFailure(topic, nowNs);
        }
        leaders.forEach((partition, node) -> partition(partition).setLeader(node));
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a changed partition count. The count decreases only if the topic was re-created, in
    /// which case no batch sent to a removed partition is stored any longer.
    ///
    /// @param cause the error to report for the removed partitions
    public List<ProducerEffect<C>> onPartitions(
            String topic, int count, RuntimeException cause, long nowNs) {
        sizes.put(topic, new TopicSize(count, cause));
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a failed leader lookup.
    ///
    /// @param rejection a non-retriable error, which fails the batches of partitions without a
    ///   known leader; `null` if the error is retriable
    public List<ProducerEffect<C>> onLeadersUnknown(
            String topic, @Nullable RuntimeException rejection, long nowNs) {
        lookups.onFailure(topic, nowNs);
        if (rejection != null) {
            for (var queue : List.copyOf(active)) {
                if (queue.id.topic().equals(topic) && queue.node() == null) {
                    completions.failAll(queue, rejection);
                }
            }
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a stream that has opened.
    ///
    /// @param creditBytes the initial flow-control credit
    public List<ProducerEffect<C>> onStreamOpened(long streamId, long creditBytes, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            stream.onOpened(creditBytes);
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a stream that ended or could not be opened. Its in-flight batches count as possibly
    /// stored, and are retried if the producer is idempotent.
    public List<ProducerEffect<C>> onStreamEnded(
            long streamId, RuntimeException cause, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            onStreamLost(stream, cause, nowNs);
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Like [#onStreamEnded], for an error that a retry cannot correct, such as invalid
    /// credentials. It fails the pending batches for the stream's node. Later batches open a new
    /// stream.
    public List<ProducerEffect<C>> onStreamRejected(
            long streamId, RuntimeException cause, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            onStreamLost(stream, cause, nowNs);
            for (var queue : List.copyOf(active)) {
                if (stream.node().equals(queue.node())) {
                    completions.failAll(queue, cause);
                }
            }
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Returns the part of a request's reserved credit that exceeds its actual size.
    public void onSent(long streamId, TopicPartition partition, int batchBytes, int requestBytes) {
        var stream = streams.find(streamId);
        if (stream != null) {
            stream.returnCredit((long) batchBytes + REQUEST_OVERHEAD_BYTES - requestBytes);
        }
    }

    /// Handles a produce response, which may carry only credit.
    ///
    /// @param requestId the request that it responds to; if it is unknown, only the credit is used
    /// @param outcome the result of the request, or `null` if the response has none
    /// @param creditBytes the credit that the response grants
    public List<ProducerEffect<C>> onResponse(
            long streamId,
            long requestId,
            @Nullable ProduceAttemptResult outcome,
            long creditBytes,
            long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null && stream.isOpen()) {
            stream.returnCredit(creditBytes);
            var request = stream.onResponse(requestId);
            if (request != null && outcome != null) {
                var fatalCause =
                        completions.resolve(request.partition(), request.entry(), outcome, nowNs);
                if (fatalCause != null) {
                    fail(fatalCause);
                }
            }
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a node's notice that it delays a stream because of a quota, by restarting the
    /// stream's request timeout.
    public List<ProducerEffect<C>> onThrottled(long streamId, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            stream.onThrottled(nowNs);
        }
        return drainEffects();
    }

    /// Handles a newly assigned producer ID or epoch.
    public List<ProducerEffect<C>> onIdentity(ProducerIdAndEpoch newIdentity, long nowNs) {
        identity.onSuccess(newIdentity);
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a failed request for a producer ID or epoch. The request is retried in either case,
    /// so the producer recovers when the cause is gone (as in Kafka since KAFKA-13668).
    ///
    /// @param rejection a non-retriable error, which fails the batches that are currently waiting
    ///   for the ID; `null` if the error is retriable
    public List<ProducerEffect<C>> onIdentityFailed(
            @Nullable RuntimeException rejection, long nowNs) {
        identity.onFailure(rejection == null, nowNs);
        if (rejection != null && !identity.tryFallback()) {
            for (var queue : List.copyOf(active)) {
                if (lacksIdentity(queue)) {
                    completions.failAll(queue, rejection);
                    // Records that have not left the accumulator expire with this cause.
                    queue.recordFailure(rejection);
                }
            }
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// Begins a transaction. Its batches carry `newIdentity` and start at sequence number 0 in each
    /// partition. Every batch of the previous transaction must have been delivered or failed.
    public List<ProducerEffect<C>> onTransactionBegun(ProducerIdAndEpoch newIdentity, long nowNs) {
        fatalError = null;
        return onIdentity(newIdentity, nowNs);
    }

    /// Fails the pending batches of the current transaction, and all further batches until the next
    /// one begins. Requests in flight are not awaited: the abort covers those that are stored.
    public List<ProducerEffect<C>> onTransactionFailed(RuntimeException cause) {
        fail(cause);
        return drainEffects();
    }

    /// Fails all pending batches and closes all streams.
    public List<ProducerEffect<C>> onClosed(RuntimeException cause) {
        fail(cause);
        streams.closeAll();
        return drainEffects();
    }

    /// Runs the timers: request timeouts, delivery timeouts, node probes and retries.
    public List<ProducerEffect<C>> onTick(long nowNs) {
        for (var stream : streams.all()) {
            if (stream.isTimedOut(nowNs, settings.requestTimeoutNs())) {
                streams.close(stream);
                onStreamLost(
                        stream,
                        new IllegalStateException("no response from " + stream.node()),
                        nowNs);
            } else {
                streams.checkOverdue(stream, nowNs).forEach(topic -> refreshLeaders(topic, nowNs));
            }
        }
        for (var queue : List.copyOf(active)) {
            for (var entry : queue.expired(nowNs)) {
                boolean isUnknown = entry.isInFlight || entry.isMaybeStored;
                effects.add(
                        new ProducerEffect.Failed<>(
                                queue.id,
                                entry.batch,
                                new BatchFailure.TimedOut(
                                        isUnknown,
                                        entry.lastCause == null
                                                ? queue.lastFailure()
                                                : entry.lastCause)));
                queue.abandon(entry);
            }
        }
        sendPending(nowNs);
        return drainEffects();
    }

    private void onStreamLost(ProduceStreamState<C> stream, RuntimeException cause, long nowNs) {
        var affected = streams.onStreamLost(stream, cause, nowNs);
        for (var queue : active) {
            if (affected.contains(queue) || stream.node().equals(queue.node())) {
                // The leader may have changed. Keep retrying the same node until a lookup reports
                // another.
                queue.recordFailure(cause);
                requestLeaders(queue.id.topic(), nowNs);
            }
        }
    }

    private void sendPending(long nowNs) {
        streams.beginRound();
        active.removeIf(this::isDone);
        for (var queue : List.copyOf(active)) {
            var removalCause = removalCause(queue.id);
            if (fatalError != null) {
                completions.failAll(queue, fatalError);
            } else if (removalCause != null) {
                completions.displaceAll(queue, removalCause);
            } else if (isTransactional && lacksIdentity(queue)) {
                fail(queue.gapCause());
            } else {
                sendPending(queue, nowNs);
            }
        }
        active.removeIf(this::isDone);
    }

    private boolean isDone(PartitionSendQueue<C> queue) {
        return queue.isEmpty() && (!queue.needsIdentity() || removalCause(queue.id) != null);
    }

    /// Returns the error for a partition that no longer exists, or `null` if it exists.
    private @Nullable RuntimeException removalCause(TopicPartition id) {
        var size = sizes.get(id.topic());
        return size == null || id.partition() < size.partitions ? null : size.cause;
    }

    private void sendPending(PartitionSendQueue<C> queue, long nowNs) {
        if (!hasIdentity(queue, nowNs)) {
            return;
        }
        var node = queue.node();
        if (node == null || lookups.isUnresolved(queue.id.topic())) {
            requestLeaders(queue.id.topic(), nowNs);
        }
        if (node != null && streams.sendReady(queue, node, nowNs)) {
            // Move to the end of the order, so that one partition cannot take all the credit.
            active.remove(queue);
            active.add(queue);
        }
    }

    private boolean hasIdentity(PartitionSendQueue<C> queue, long nowNs) {
        if (!settings.isIdempotent()) {
            return true;
        }
        var current = identity.current();
        if (current == null || lacksIdentity(queue)) {
            if (identity.tryBeginRequest(nowNs)) {
                effects.add(new ProducerEffect.InitProducerId<>(identity.predecessor()));
            }
            return false;
        }
        if (queue.needsIdentity()) {
            queue.resetSequence(current);
        }
        return true;
    }

    private boolean lacksIdentity(PartitionSendQueue<C> queue) {
        var current = identity.current();
        return current == null || (queue.needsIdentity() && current.equals(queue.identity()));
    }

    private void requestLeaders(String topic, long nowNs) {
        if (lookups.tryBeginLookup(topic, nowNs)) {
            effects.add(new ProducerEffect.FindLeaders<>(topic));
        }
    }

    private void refreshLeaders(String topic, long nowNs) {
        if (lookups.tryBeginRefresh(topic, nowNs)) {
            effects.add(new ProducerEffect.FindLeaders<>(topic));
        }
    }

    private PartitionSendQueue<C> partition(TopicPartition partition) {
        return partitions.computeIfAbsent(
                partition,
                id ->
                        new PartitionSendQueue<>(
                                id,
                                settings.maxInFlight(),
                                RetryBackoff.forStreams(settings.seed() + partitions.size())));
    }

    private void fail(RuntimeException cause) {
        fatalError = cause;
        for (var queue : List.copyOf(active)) {
            completions.failAll(queue, cause);
        }
        if (isTransactional) {
            streams.all().forEach(ProduceStreamState::abandonAll);
            partitions.values().forEach(PartitionSendQueue::clear);
        }
    }

    private List<ProducerEffect<C>> drainEffects() {
        var drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }
}
