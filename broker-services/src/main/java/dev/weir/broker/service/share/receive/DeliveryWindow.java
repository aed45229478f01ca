// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.group.share.core.Acknowledgement;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.broker.service.share.model.ShareSession;
import dev.weir.common.TopicIdPartition;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.IntFunction;
import java.util.function.UnaryOperator;
import java.util.stream.LongStream;

/// Tracks the deliveries of one [ReceiveStream] until the client has learned the result of their
/// acknowledgements, and translates delivery ids into the offset ranges that the coordinator knows.
///
/// A delivery counts against the client's limit until the client accepts, releases or rejects it,
/// even after its lock has expired. A hung client would otherwise keep receiving records, and use
/// up their delivery attempts.
///
/// Repeated renewals and their results replace each other, so the memory is proportional to the
/// limit even if the client reads no responses. Thread-safe.
final class DeliveryWindow {

    /// The results for unknown ids that may wait to be sent, in addition to one per delivery.
    private static final int SPARE_OUTCOMES = 100;

    private static final ApiError UNKNOWN_DELIVERY =
            ApiError.of(
                    ErrorReason.INVALID_RECORD_STATE,
                    "the delivery was not sent on this stream, or is already acknowledged");

    /// Records whose locks expire together. Only those may share an acknowledgement, because the
    /// coordinator refuses a whole range if one of its locks is lost.
    ///
    /// @param firstId the first delivery id of the fetch that acquired them
    /// @param renewal identifies their last renewal; 0 if there was none
    /// @param acquiredBy see [Acknowledgement]
    private record LockGroup(
            TopicIdPartition partition,
            int deliveryCount,
            long pollSequence,
            long firstId,
            long renewal,
            Optional<ShareSessionId> acquiredBy) {

        LockGroup withRenewal(long next) {
            return new LockGroup(partition, deliveryCount, pollSequence, firstId, next, acquiredBy);
        }
    }

    private record RecordLock(LockGroup group, long offset) {

        /// Returns a copy that the coordinator refuses, because no record has its delivery count.
        RecordLock invalidated() {
            return new RecordLock(
                    new LockGroup(
                            group.partition,
                            Integer.MAX_VALUE,
                            group.pollSequence,
                            group.firstId,
                            group.renewal,
                            group.acquiredBy),
                    offset);
        }
    }

    private record Queued(RecordLock lock, DeliveryAcknowledgement decision) {

        boolean continues(Queued previous) {
            return lock.offset == previous.lock.offset + 1
                    && lock.group.equals(previous.lock.group)
                    && decision.type() == previous.decision.type()
                    && decision.delayMs() == previous.decision.delayMs()
                    && decision.reason().equals(previous.decision.reason());
        }
    }

    /// Sorts renewals first, in which order they are applied.
    private record Key(long deliveryId, boolean isRenewal) implements Comparable<Key> {
        @Override
        public int compareTo(Key other) {
            int order = Boolean.compare(other.isRenewal, isRenewal);
            return order != 0 ? order : Long.compare(deliveryId, other.deliveryId);
        }
    }

    /// The input for one fetch.
    ///
    /// @param capacity the number of records that the client can take after the acknowledgements
    record Submission(List<Acknowledgement> acknowledgements, int capacity) {}

    private final int limit;
    private final NavigableMap<Long, RecordLock> held = new TreeMap<>();
    private final NavigableMap<Key, Queued> queued = new TreeMap<>();

    /// The deliveries of each acknowledgement of the last [#submit].
    private final List<List<Queued>> submitted = new ArrayList<>();

    private final NavigableMap<Key, ReceiveUpdate.Outcome> outcomes = new TreeMap<>();
    private final Queue<ReceiveUpdate.Outcome> unknown = new ArrayDeque<>();
    private long lastId;
    private long lastRenewal;

    DeliveryWindow(int limit) {
        this.limit = limit;
    }

    /// Adds the deliveries of earlier streams, with the ids from 1. Any of their locks may have
    /// ended, so no two share an acknowledgement.
    synchronized void resume(List<Resumption.Lock> locks) {
        for (var lock : locks) {
            var group =
                    new LockGroup(
                            lock.partition(),
                            lock.deliveryCount(),
                            lock.pollSequence(),
                            ++lastId,
                            0,
                            Optional.of(lock.session()));
            held.put(lastId, new RecordLock(group, lock.offset()));
        }
    }

    /// Queues a renewal of every delivery that is held.
    synchronized void renewAll() {
        List.copyOf(held.keySet())
                .forEach(
                        id ->
                                acknowledge(
                                        DeliveryAcknowledgement.of(
                                                id, Acknowledgement.Type.RENEW)));
    }

    /// Invalidates the earlier deliveries of the offsets that a fetch has acquired again. After an
    /// unclean election, such an offset can have another record with the same delivery count, which
    /// a late acknowledgement must not finish.
    synchronized void invalidateReacquired(List<ShareSession.Delivery> fetched) {
        var acquired = new HashMap<TopicIdPartition, Set<Long>>();
        for (var delivery : fetched) {
            var offsets = acquired.computeIfAbsent(delivery.partition(), _ -> new HashSet<>());
            for (var range : delivery.ranges()) {
                LongStream.rangeClosed(range.firstOffset(), range.lastOffset())
                        .forEach(offsets::add);
            }
        }
        UnaryOperator<RecordLock> check =
                lock ->
                        acquired.getOrDefault(lock.group.partition, Set.of()).contains(lock.offset)
                                ? lock.invalidated()
                                : lock;
        held.replaceAll((_, lock) -> check.apply(lock));
        queued.replaceAll((_, each) -> new Queued(check.apply(each.lock), each.decision));
    }

    /// Assigns delivery ids to the records of one fetch.
    synchronized List<ReceiveUpdate.Delivery> add(
            ShareSessionId session, List<AcquiredRecords.Entry> records) {
        var deliveries = new ArrayList<ReceiveUpdate.Delivery>(records.size());
        long firstId = lastId + 1;
        for (var entry : records) {
            var group =
                    new LockGroup(
                            entry.partition(),
                            entry.deliveryCount(),
                            entry.pollSequence(),
                            firstId,
                            0,
                            Optional.empty());
            held.put(++lastId, new RecordLock(group, entry.record().offset()));
            deliveries.add(
                    new ReceiveUpdate.Delivery(
                            lastId,
                            entry.topic(),
                            entry.record(),
                            new Resumption.Lock(
                                    session,
                                    entry.pollSequence(),
                                    entry.partition(),
                                    entry.record().offset(),
                                    entry.deliveryCount()),
                            entry.isUndecided()));
        }
        return deliveries;
    }

    /// Queues an acknowledgement for the next fetch, or fails it if its delivery is not held.
    ///
    /// @throws ApiException `INVALID_REQUEST` if too many such failures wait to be sent
    synchronized void acknowledge(DeliveryAcknowledgement decision) {
        long id = decision.deliveryId();
        var lock = decision.isRenewal() ? held.get(id) : held.remove(id);
        if (lock != null) {
            queued.put(new Key(id, decision.isRenewal()), new Queued(lock, decision));
        } else if (unknown.size() < limit + SPARE_OUTCOMES) {
            unknown.add(new ReceiveUpdate.Outcome(id, decision.isRenewal(), UNKNOWN_DELIVERY));
        } else {
            throw new ApiException(
                    ApiError.badField(
                            "delivery_id",
                            "is unknown in too many acknowledgements; acknowledge each delivery"
                                    + " once, on its own stream"));
        }
    }

    /// Returns the highest id up to which all deliveries are accepted, released or rejected.
    synchronized long acknowledgedId() {
        return held.isEmpty() ? lastId : held.firstKey() - 1;
    }

    synchronized boolean hasQueued() {
        return !queued.isEmpty();
    }

    /// Removes the queued acknowledgements. Call [#complete] before submitting further ones.
    synchronized Submission submit() {
        for (var next : queued.values()) {
            if (submitted.isEmpty() || !next.continues(submitted.getLast().getLast())) {
                submitted.add(new ArrayList<>(1));
            }
            submitted.getLast().add(next);
            if (next.decision.isRenewal()) {
                var group = next.lock.group.withRenewal(lastRenewal + submitted.size());
                held.replace(next.decision.deliveryId(), new RecordLock(group, next.lock.offset));
            }
        }
        queued.clear();
        lastRenewal += submitted.size();
        return new Submission(
                submitted.stream().map(DeliveryWindow::merge).toList(),
                Math.max(0, limit - held.size()));
    }

    private static Acknowledgement merge(List<Queued> run) {
        var first = run.getFirst();
        return new Acknowledgement(
                first.lock.group.partition,
                first.lock.offset,
                run.getLast().lock.offset,
                first.decision.type(),
                first.lock.group.deliveryCount,
                first.decision.delayMs(),
                first.decision.reason(),
                first.lock.group.pollSequence,
                first.lock.group.acquiredBy);
    }

    /// Records the results of the submitted acknowledgements.
    ///
    /// @param errors returns the error of the acknowledgement at an index, if it has failed
    synchronized void complete(IntFunction<Optional<ApiError>> errors) {
        for (int i = 0; i < submitted.size(); i++) {
            var error = errors.apply(i).orElse(null);
            for (var each : submitted.get(i)) {
                var key = new Key(each.decision.deliveryId(), each.decision.isRenewal());
                outcomes.put(key, new ReceiveUpdate.Outcome(key.deliveryId, key.isRenewal, error));
            }
        }
        submitted.clear();
    }

    /// Drops the submitted acknowledgements without a result.
    synchronized void discardSubmitted() {
        submitted.clear();
    }

    synchronized boolean hasOutcomes() {
        return !outcomes.isEmpty() || !unknown.isEmpty();
    }

    /// Removes and returns up to `maxCount` results.
    synchronized List<ReceiveUpdate.Outcome> takeOutcomes(int maxCount) {
        var taken = new ArrayList<ReceiveUpdate.Outcome>();
        while (taken.size() < maxCount && hasOutcomes()) {
            taken.add(
                    outcomes.isEmpty()
                            ? unknown.remove()
                            : outcomes.sequencedValues().removeFirst());
        }
        return taken;
    }
}
