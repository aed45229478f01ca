// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.core;

import dev.weir.client.TopicPartition;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/// A producer's decisions after batching: which batch goes when, on which stream, with which
/// sequence, and what an answer or its absence means.
///
/// The shell reports events, each with the time, and carries out the effects in order. At most one
/// stream a node. Order and sequences are [PartitionSendQueue]' rules, credit is
/// [ProduceStreamState]'s.
///
/// @param <C> what a record's sender is told through
public final class ProducerCore<C> {

    /// Most that a request has beside its batch: the longest topic name and the fields around it.
    public static final int REQUEST_OVERHEAD_BYTES = 512;

    /// How a producer sends.
    ///
    /// @param isIdempotent whether batches are sequenced
    /// @param expectsResponse `false`: `acks=none`
    /// @param maxInFlight unanswered batches of one partition
    /// @param requestTimeoutNs silence after which a stream is given up
    /// @param seed of the spread of delays
    public record Settings(
            boolean isIdempotent,
            boolean expectsResponse,
            int maxInFlight,
            long requestTimeoutNs,
            long seed) {}

    private final Settings settings;
    private final Map<TopicPartition, PartitionSendQueue<C>> partitions = new LinkedHashMap<>();
    private final LeaderLookupThrottle lookups;
    private final ProducerIdManager identity;
    private final BatchCompletionHandler<C> completions;
    private final ProduceStreamManager<C> streams;
    private final List<ProducerEffect<C>> effects = new ArrayList<>();
    private final Set<PartitionSendQueue<C>> active = new LinkedHashSet<>();
    private final Map<String, TopicSize> sizes = new HashMap<>();
    private @Nullable RuntimeException fatalError;

    /// @param cause what is said of partitions beyond
    private record TopicSize(int partitions, RuntimeException cause) {}

    /// A producer without partitions, streams or identity.
    public ProducerCore(Settings settings) {
        this.settings = settings;
        this.lookups = new LeaderLookupThrottle(settings.seed());
        this.identity = new ProducerIdManager(RetryBackoff.forStreams(settings.seed()));
        this.completions = new BatchCompletionHandler<>(identity, effects);
        this.streams = new ProduceStreamManager<>(settings, identity, effects);
    }

    /// Whether a partition's next batch may be brought to [#onBatch].
    public boolean hasCapacity(TopicPartition partition) {
        var queue = partitions.get(partition);
        return queue == null || queue.hasCapacity();
    }

    /// Whether a topic has batches without an answer. What is known of its partitions' sequences
    /// stays also without: begun anew, they would let new records pass for old ones.
    public boolean hasBatches(String topic) {
        return active.stream().anyMatch(queue -> queue.id.topic().equals(topic));
    }

    /// Whether time alone can bring about effects soon: something waits for a delay to pass.
    public boolean isWaiting() {
        return active.stream()
                .anyMatch(queue -> queue.isWaiting() || streams.isClosed(queue.node()));
    }

    /// Why a partition does not get on: what its last attempt, or the way to its node, failed with.
    /// `null`: nothing did since the last answer.
    public @Nullable RuntimeException lastFailure(TopicPartition partition) {
        var queue = partitions.get(partition);
        return queue == null ? null : queue.lastFailure();
    }

    /// Why a partition with batches that wait does not get on; `null`: nothing failed.
    public @Nullable RuntimeException lastFailure() {
        for (var queue : active) {
            if (queue.lastFailure() != null) {
                return queue.lastFailure();
            }
        }
        return null;
    }

    /// A batch was filled, and its partition has room for it.
    public List<ProducerEffect<C>> onBatch(
            TopicPartition partition, ProducerBatch<C> batch, long nowNs) {
        if (fatalError != null) {
            effects.add(
                    new ProducerEffect.Failed<>(
                            partition, batch, new BatchFailure.Rejected(fatalError)));
            return drainEffects();
        }
        var queue = partition(partition);
        queue.add(batch);
        active.add(queue);
        sendPending(nowNs);
        return drainEffects();
    }

    /// A node said who leads a topic's partitions.
    ///
    /// One answer is one event: taken partition by partition, each would ask again for those that
    /// come after it, and every answer to that as often again.
    ///
    /// @param leaders where to send each partition's batches; what is left out stays where it is
    /// @param isComplete whether all have; else it is asked again later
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

    /// A topic has so many partitions now. Only one that was made anew under its name can have
    /// fewer than before; what was for the others is not stored any more, or never was.
    ///
    /// @param cause what to say of partitions that are gone
    public List<ProducerEffect<C>> onPartitions(
            String topic, int count, RuntimeException cause, long nowNs) {
        sizes.put(topic, new TopicSize(count, cause));
        sendPending(nowNs);
        return drainEffects();
    }

    /// Nobody could say who leads a topic's partitions.
    ///
    /// @param rejection why there is no sense in asking again; `null`: ask again later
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

    /// A stream is open.
    ///
    /// @param creditBytes what may be sent before the first answer
    public List<ProducerEffect<C>> onStreamOpened(long streamId, long creditBytes, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            stream.onOpened(creditBytes);
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// A stream ended or could not be opened. Every request on it without an answer may have been
    /// carried out.
    public List<ProducerEffect<C>> onStreamEnded(
            long streamId, RuntimeException cause, long nowNs) {
        var stream = streams.find(streamId);
        if (stream != null) {
            onStreamLost(stream, cause, nowNs);
        }
        sendPending(nowNs);
        return drainEffects();
    }

    /// A request had less bytes than were set aside for it.
    public void onSent(long streamId, TopicPartition partition, int batchBytes, int requestBytes) {
        var stream = streams.find(streamId);
        if (stream != null) {
            stream.returnCredit((long) batchBytes + REQUEST_OVERHEAD_BYTES - requestBytes);
        }
    }

    /// A node answered, or granted credit alone.
    ///
    /// @param requestId unknown ones bring credit only
    /// @param outcome `null`: no word about a request
    /// @param creditBytes granted with it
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

    /// A producer identity was given.
    public List<ProducerEffect<C>> onIdentity(ProducerIdAndEpoch newIdentity, long nowNs) {
        identity.onSuccess(newIdentity);
        sendPending(nowNs);
        return drainEffects();
    }

    /// Handles a failed request for a producer identity. The request is repeated in either case, so
    /// the producer recovers when the cause is gone (as in Kafka since KAFKA-13668).
    ///
    /// @param rejection a non-retriable error, which fails the batches that wait for the identity
    ///   now; `null` if the error is retriable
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

    /// The producer ends: what is not answered by now fails.
    public List<ProducerEffect<C>> onClosed(RuntimeException cause) {
        fail(cause);
        streams.closeAll();
        return drainEffects();
    }

    /// Time passed.
    public List<ProducerEffect<C>> onTick(long nowNs) {
        for (var stream : streams.all()) {
            if (stream.isTimedOut(nowNs, settings.requestTimeoutNs())) {
                streams.close(stream);
                onStreamLost(
                        stream,
                        new IllegalStateException("no answer from " + stream.node()),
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
                // The leader may be another by now; until someone says so the same node is tried.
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
            } else {
                sendPending(queue, nowNs);
            }
        }
        active.removeIf(this::isDone);
    }

    private boolean isDone(PartitionSendQueue<C> queue) {
        return queue.isEmpty() && (!queue.needsIdentity() || removalCause(queue.id) != null);
    }

    /// Why a partition is none any more; `null`: it is one.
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
            // Last in line for the next credit, so that no partition takes it all.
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
    }

    private List<ProducerEffect<C>> drainEffects() {
        var drained = List.copyOf(effects);
        effects.clear();
        return drained;
    }
}
