// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.transaction.core;

import dev.weir.broker.coordinator.core.CoordinatorShard;
import dev.weir.broker.coordinator.core.CoordinatorTimestamp;
import dev.weir.broker.coordinator.core.DiskReserveShare;
import dev.weir.common.ResourceOwner;
import dev.weir.common.ResourceUsage;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.ParticipantRegistration;
import dev.weir.replica.core.TransactionMessage;
import dev.weir.replica.core.TransactionRejection;

import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/// The deterministic state machine for all transactional ids in one partition of
/// `__transaction_state`, valid for one leader epoch. It routes events to the
/// [TransactionalIdCoordinator] of their id, and indexes the ids by producer id and deadline.
///
/// The protocol follows KIP-98, KIP-360 and KIP-890, but writes only one record per transaction.
/// See `docs/internals/transactions.md`.
public final class TransactionShard
        implements CoordinatorShard<TransactionEvent, TransactionEffect, TransactionRecord> {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "transactional-ids";

    /// A transactional id, and the values under which it is currently indexed.
    private static final class Entry {
        final TransactionalIdCoordinator coordinator;
        long deadlineMs = Long.MAX_VALUE;
        long sizeBytes;
        ResourceOwner owner = ResourceOwner.UNKNOWN;
        Set<Long> producerIds = Set.of();

        Entry(TransactionalIdCoordinator coordinator) {
            this.coordinator = coordinator;
        }

        String transactionalId() {
            return coordinator.state().transactionalId();
        }
    }

    private final ShardContext context;
    private final NavigableMap<String, Entry> byTransactionalId = new TreeMap<>();
    private final Map<Long, Entry> byProducerId = new HashMap<>();
    private final SortedSet<Entry> byDeadline =
            new TreeSet<>(
                    Comparator.<Entry>comparingLong(entry -> entry.deadlineMs)
                            .thenComparing(Entry::transactionalId));

    // Used only until the log has been replayed.
    private final SortedMap<String, TransactionState> replayedStates = new TreeMap<>();
    private final SortedMap<String, ParticipantSet> replayedParticipants = new TreeMap<>();

    private long nextExpiryScanMs;

    /// @param shard the index of the partition, below [TransactionalProducerIds#SHARD_COUNT]
    public TransactionShard(int shard, TransactionSettings settings) {
        this.context = new ShardContext(shard, settings);
    }

    @Override
    public void replay(TransactionRecord record) {
        switch (record) {
            case TransactionRecord.ProducerIdCount count -> context.replay(count);
            case TransactionRecord.StateSaved(var state) ->
                    replayedStates.put(state.transactionalId(), state);
            case TransactionRecord.ParticipantSaved(var key, var registration) ->
                    replayParticipant(key, registration);
            case TransactionRecord.Removed(TransactionRecord.StateKey(var id)) ->
                    replayedStates.remove(id);
            case TransactionRecord.Removed(TransactionRecord.ParticipantKey key) ->
                    replayParticipant(key, null);
            case TransactionRecord.Removed(TransactionRecord.ProducerIdCountKey _) ->
                    throw new IllegalStateException("the producer id count has a tombstone");
        }
    }

    private void replayParticipant(
            TransactionRecord.ParticipantKey key, @Nullable ParticipantRegistration registration) {
        var id = key.transactionalId();
        var participants =
                replayedParticipants.computeIfAbsent(id, _ -> new ParticipantSet(id, context));
        participants.replay(key.partition(), registration);
        if (participants.isEmpty()) {
            replayedParticipants.remove(id);
        }
    }

    @Override
    public void onLoaded(ClusterImage image, CoordinatorTimestamp time) {
        context.setTime(time);
        nextExpiryScanMs = time.nowMs();
        replayedStates.forEach(
                (id, state) -> {
                    var participants = replayedParticipants.remove(id);
                    add(
                            TransactionalIdCoordinator.load(
                                    state,
                                    participants == null
                                            ? new ParticipantSet(id, context)
                                            : participants,
                                    context));
                });
        // Participants without a state are left only if the log has lost records.
        for (var participants : replayedParticipants.values()) {
            participants.removeAll();
            participants.writeTombstones();
        }
        replayedStates.clear();
        replayedParticipants.clear();
        onMetadataChanged(image, time);
    }

    @Override
    public void setDiskShare(DiskReserveShare share) {
        context.memory().setDiskShare(share);
    }

    @Override
    public void handle(TransactionEvent event, CoordinatorTimestamp time) {
        context.setTime(time);
        switch (event) {
            case TransactionEvent.Request request -> onRequest(request);
            case TransactionEvent.MessageReceived(TransactionMessage.Query query) -> onQuery(query);
            case TransactionEvent.MessageReceived(TransactionMessage.Acknowledgement message) -> {
                var entry = byProducerId.get(message.producerId());
                if (entry != null) {
                    update(entry, coordinator -> coordinator.onAcknowledgement(message));
                }
            }
            case TransactionEvent.DescribeProducer(long callId, long producerId) -> {
                var entry = byProducerId.get(producerId);
                context.respond(
                        callId,
                        entry == null
                                ? new TransactionResult.UnknownProducer()
                                : new TransactionResult.Described(entry.coordinator.snapshot()));
            }
        }
    }

    private void onRequest(TransactionEvent.Request request) {
        var entry = byTransactionalId.get(request.transactionalId());
        if (entry != null) {
            update(entry, coordinator -> coordinator.handle(request));
        } else if (request instanceof TransactionEvent.Describe) {
            context.respond(request.callId(), new TransactionResult.UnknownProducer());
        } else if (!(request instanceof TransactionEvent.Init init)) {
            context.respondProven(request.callId(), new TransactionResult.UnknownProducer());
        } else {
            create(init);
        }
    }

    private void create(TransactionEvent.Init init) {
        var owner = init.resourceOwner();
        long bytes =
                TransactionalIdCoordinator.baseBytes(init.transactionalId(), init.client(), owner);
        if (context.memory().admitsNewId(owner, bytes)) {
            add(TransactionalIdCoordinator.create(init, context));
        } else {
            context.respond(init.callId(), context.memory().refusal(owner, bytes));
        }
    }

    private void onQuery(TransactionMessage.Query query) {
        if (context.image().topics().partition(query.participant()).isEmpty()) {
            // The participant would be removed as deleted. It retries until the metadata arrives.
            return;
        }
        var entry = byProducerId.get(query.producerId());
        if (entry == null) {
            context.deny(query, TransactionRejection.UNKNOWN_PRODUCER, false);
        } else {
            update(entry, coordinator -> coordinator.onQuery(query));
        }
    }

    @Override
    public boolean isDisconnect(TransactionEvent event) {
        return false;
    }

    @Override
    @SuppressWarnings("ReferenceEquality") // An unchanged part of the image keeps its identity.
    public void onMetadataChanged(ClusterImage image, CoordinatorTimestamp time) {
        var before = context.image();
        context.setImage(image);
        context.setTime(time);
        if (image.topics() != before.topics()) {
            byTransactionalId
                    .values()
                    .forEach(entry -> update(entry, TransactionalIdCoordinator::onTopicsChanged));
        }
        if (image.brokers() != before.brokers()) {
            var live =
                    image.brokers().all().stream()
                            .filter(broker -> !broker.isFenced())
                            .map(BrokerState::incarnation)
                            .collect(Collectors.toSet());
            byTransactionalId
                    .values()
                    .forEach(entry -> update(entry, each -> each.onBrokersChanged(live)));
        }
    }

    @Override
    public void tick(CoordinatorTimestamp time) {
        context.setTime(time);
        while (deadlineMs() <= time.nowMs()) {
            update(byDeadline.getFirst(), TransactionalIdCoordinator::tick);
        }
        if (time.mayExpire() && time.nowMs() >= nextExpiryScanMs) {
            // Half the interval, so that a periodic tick that comes slightly early is not skipped.
            nextExpiryScanMs = time.nowMs() + context.settings().expiryScanIntervalMs() / 2;
            var expiresEarly = context.memory().expiresEarly();
            for (var entry : List.copyOf(byTransactionalId.values())) {
                deleteIfExpired(entry, expiresEarly.test(entry.owner));
            }
        }
    }

    private void deleteIfExpired(Entry entry, boolean isEarly) {
        if (!entry.coordinator.deleteIfExpired(isEarly)) {
            reindex(entry);
            return;
        }
        byTransactionalId.remove(entry.transactionalId());
        byDeadline.remove(entry);
        entry.producerIds.forEach(byProducerId::remove);
        context.memory().add(entry.owner, -entry.sizeBytes);
    }

    @Override
    public long deadlineMs() {
        return byDeadline.isEmpty() ? Long.MAX_VALUE : byDeadline.getFirst().deadlineMs;
    }

    @Override
    public Result<TransactionEffect, TransactionRecord> drain(CoordinatorTimestamp time) {
        return context.drain();
    }

    @Override
    public void close() {}

    /// Returns snapshots of all transactional ids, sorted by id.
    public List<TransactionSnapshot> snapshots() {
        return byTransactionalId.values().stream()
                .map(entry -> entry.coordinator.snapshot())
                .toList();
    }

    /// Returns the snapshots of the first `maxCount` ids after `afterId` that match `filter`.
    public List<TransactionSnapshot> snapshotsAfter(
            String afterId, int maxCount, Predicate<TransactionSnapshot> filter) {
        var found = new ArrayList<TransactionSnapshot>();
        var entries = byTransactionalId.tailMap(afterId, false).values().iterator();
        while (found.size() < maxCount && entries.hasNext()) {
            var snapshot = entries.next().coordinator.snapshot();
            if (filter.test(snapshot)) {
                found.add(snapshot);
            }
        }
        return found;
    }

    /// Returns the totals over all transactional ids.
    public TransactionStatistics statistics() {
        int openCount = 0;
        int endingCount = 0;
        long oldestOpenSinceMs = Long.MAX_VALUE;
        for (var entry : byTransactionalId.values()) {
            var openSinceMs = entry.coordinator.openSinceMs();
            openCount += openSinceMs.isPresent() ? 1 : 0;
            endingCount += entry.coordinator.state().outcomes().isEmpty() ? 0 : 1;
            oldestOpenSinceMs = Math.min(oldestOpenSinceMs, openSinceMs.orElse(Long.MAX_VALUE));
        }
        return new TransactionStatistics(
                byTransactionalId.size(),
                openCount,
                endingCount,
                oldestOpenSinceMs,
                usedBytes(),
                context.memory().refusedOwner());
    }

    /// Returns the estimated heap usage and its largest owners.
    public ResourceUsage usage() {
        return context.memory().usage();
    }

    /// Returns the estimated heap usage, in bytes.
    public long usedBytes() {
        return context.memory().usedBytes();
    }

    private void add(TransactionalIdCoordinator coordinator) {
        var entry = new Entry(coordinator);
        byTransactionalId.put(entry.transactionalId(), entry);
        reindex(entry);
    }

    private void update(Entry entry, Consumer<TransactionalIdCoordinator> change) {
        change.accept(entry.coordinator);
        reindex(entry);
    }

    private void reindex(Entry entry) {
        long deadlineMs = entry.coordinator.deadlineMs();
        if (deadlineMs != entry.deadlineMs) {
            byDeadline.remove(entry);
            entry.deadlineMs = deadlineMs;
            if (deadlineMs != Long.MAX_VALUE) {
                byDeadline.add(entry);
            }
        }
        long sizeBytes = entry.coordinator.sizeBytes();
        var owner = entry.coordinator.resourceOwner();
        if (owner.equals(entry.owner)) {
            context.memory().add(owner, sizeBytes - entry.sizeBytes);
        } else {
            context.memory().add(entry.owner, -entry.sizeBytes);
            context.memory().add(owner, sizeBytes);
            entry.owner = owner;
        }
        entry.sizeBytes = sizeBytes;

        var producerIds = entry.coordinator.state().producerIds();
        if (!producerIds.equals(entry.producerIds)) {
            entry.producerIds.forEach(byProducerId::remove);
            producerIds.forEach(producerId -> byProducerId.put(producerId, entry));
            entry.producerIds = Set.copyOf(producerIds);
        }
    }
}
