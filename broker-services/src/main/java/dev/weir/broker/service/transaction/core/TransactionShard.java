// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.DiskReserveShare;
import dev.weir.broker.service.transaction.core.TransactionalIdTable.Entry;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.common.limits.ResourceUsage;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.transaction.ParticipantRegistration;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;

import org.jspecify.annotations.Nullable;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.Spliterator;
import java.util.Spliterators;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import java.util.stream.StreamSupport;

/// The deterministic state machine for all transactional ids in one partition of
/// `__transaction_state`, valid for one leader epoch. It routes each event to the
/// [TransactionalIdCoordinator] for the event's id, and keeps those coordinators in a
/// [TransactionalIdTable].
///
/// The protocol follows KIP-98, KIP-360 and KIP-890, but writes only one record per transaction.
/// See `docs/internals/coordinators.md`.
public final class TransactionShard
        implements CoordinatorShard<TransactionEvent, TransactionEffect, TransactionRecord> {

    /// The name of this resource in a [ResourceUsage].
    public static final String RESOURCE = "transactional-ids";

    private final ShardContext context;
    private final TransactionalIdTable ids;
    private final IncrementalScan leaderScan;
    private final IncrementalScan deletedTopicScan;
    private final IncrementalScan lostStreamScan;
    private final IncrementalScan expiryScan;
    private Set<UUID> liveIncarnations = Set.of();
    private Predicate<ResourceOwner> expiresEarly = _ -> false;
    private long nextExpiryScanMs;

    /// The number of ids whose deadlines may still be handled before the next [#drain].
    private int remainingTicks = IncrementalScan.MAX_IDS_PER_APPEND;

    /// @param shard the index of the partition, below [TransactionalProducerIds#SHARD_COUNT]
    public TransactionShard(int shard, TransactionSettings settings) {
        this.context = new ShardContext(shard, settings);
        ids = new TransactionalIdTable(context);
        leaderScan =
                new IncrementalScan(
                        ids.active(),
                        _ -> true,
                        entry -> ids.update(entry, TransactionalIdCoordinator::onTopicsChanged));
        deletedTopicScan =
                new IncrementalScan(
                        ids.all(),
                        _ -> true,
                        entry -> ids.update(entry, TransactionalIdCoordinator::onTopicsDeleted));
        lostStreamScan =
                new IncrementalScan(ids.all(), Entry::hasStream, this::abortIfStreamIsLost);
        expiryScan = new IncrementalScan(ids.all(), this::mayHaveExpired, this::deleteIfExpired);
    }

    @Override
    public void replay(TransactionRecord record) {
        switch (record) {
            case TransactionRecord.ProducerIdCount count -> context.replay(count);
            case TransactionRecord.StateSaved(var state) -> replayState(state);
            case TransactionRecord.ParticipantSaved(var key, var registration) ->
                    replayParticipant(key, registration);
            case TransactionRecord.Removed(TransactionRecord.StateKey(var id)) ->
                    replayState(TransactionState.missing(id));
            case TransactionRecord.Removed(TransactionRecord.ParticipantKey key) ->
                    replayParticipant(key, null);
            case TransactionRecord.Removed(TransactionRecord.ProducerIdCountKey _) ->
                    throw new IllegalStateException("the producer id count has a tombstone");
        }
    }

    private void replayParticipant(
            TransactionRecord.ParticipantKey key, @Nullable ParticipantRegistration registration) {
        replayChange(
                key.transactionalId(),
                id -> {
                    id.participants().replay(key.partition(), registration);
                    return id;
                });
    }

    private void replayState(TransactionState state) {
        replayChange(
                state.transactionalId(),
                id -> TransactionalIdCoordinator.load(state, id.participants(), context));
    }

    private void replayChange(String name, UnaryOperator<TransactionalIdCoordinator> change) {
        var entry = ids.all().get(name);
        if (entry != null) {
            ids.replace(entry, id -> unlessBlank(change.apply(id)));
        } else {
            var blank =
                    TransactionalIdCoordinator.load(
                            TransactionState.missing(name),
                            new ParticipantSet(name, context),
                            context);
            unlessBlank(change.apply(blank)).ifPresent(ids::add);
        }
    }

    private static Optional<TransactionalIdCoordinator> unlessBlank(TransactionalIdCoordinator id) {
        return id.state().isMissing() && id.participants().isEmpty()
                ? Optional.empty()
                : Optional.of(id);
    }

    @Override
    public void onLoaded(ClusterImage image, CoordinatorTimestamp time) {
        context.setTime(time);
        nextExpiryScanMs = time.nowMs();
        List.copyOf(ids.active().values()).forEach(entry -> ids.replace(entry, this::resume));
        onMetadataChanged(image, time);
    }

    private Optional<TransactionalIdCoordinator> resume(TransactionalIdCoordinator replayed) {
        var participants = replayed.participants();
        if (replayed.state().isMissing()) {
            // Participants without a state are left only if the log has lost records.
            participants.removeAll();
            participants.writeTombstones();
            return Optional.empty();
        }
        return Optional.of(
                TransactionalIdCoordinator.load(replayed.state(), participants, context));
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
                var entry = ids.ofProducer(message.producerId());
                if (entry != null) {
                    ids.update(entry, coordinator -> coordinator.onAcknowledgement(message));
                }
            }
            case TransactionEvent.DescribeProducer(long callId, long producerId) -> {
                var entry = ids.ofProducer(producerId);
                context.respond(
                        callId,
                        entry == null
                                ? new TransactionResult.UnknownProducer()
                                : new TransactionResult.Described(ids.read(entry).snapshot()));
            }
        }
    }

    private void onRequest(TransactionEvent.Request request) {
        var entry = ids.all().get(request.transactionalId());
        if (entry != null) {
            ids.update(entry, coordinator -> coordinator.handle(request));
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
            ids.add(TransactionalIdCoordinator.create(init, context));
        } else {
            context.respond(init.callId(), context.memory().refusal(owner, bytes));
        }
    }

    private void onQuery(TransactionMessage.Query query) {
        if (context.image().topics().partition(query.participant()).isEmpty()) {
            // The participant would be removed as deleted. It retries until the metadata arrives.
            return;
        }
        var entry = ids.ofProducer(query.producerId());
        if (entry == null) {
            context.deny(query, TransactionRejection.UNKNOWN_PRODUCER, false);
        } else {
            ids.update(entry, coordinator -> coordinator.onQuery(query));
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
        if (image.topics() != before.topics() || image.brokers() != before.brokers()) {
            context.updateMemoryLimit();
        }
        if (image.topics() != before.topics()) {
            leaderScan.start();
            if (context.topics().removeDeleted(image)) {
                deletedTopicScan.start();
            }
        }
        if (image.brokers() != before.brokers()) {
            liveIncarnations =
                    image.brokers().all().stream()
                            .filter(broker -> !broker.isFenced())
                            .map(BrokerState::incarnation)
                            .collect(Collectors.toSet());
            lostStreamScan.start();
        }
    }

    private void abortIfStreamIsLost(Entry entry) {
        ids.update(entry, id -> id.onBrokersChanged(liveIncarnations));
    }

    @Override
    public void tick(CoordinatorTimestamp time) {
        context.setTime(time);
        for (var entry : ids.due(time.nowMs(), remainingTicks)) {
            remainingTicks--;
            ids.update(entry, TransactionalIdCoordinator::tick);
        }
        scans().forEach(IncrementalScan::resume);
        if (time.mayExpire() && time.nowMs() >= nextExpiryScanMs) {
            // Half the interval, so that a periodic tick that comes slightly early is not skipped.
            nextExpiryScanMs = time.nowMs() + context.settings().expiryScanIntervalMs() / 2;
            expiresEarly = context.memory().expiresEarly();
            expiryScan.start();
        }
    }

    private List<IncrementalScan> scans() {
        return List.of(leaderScan, deletedTopicScan, lostStreamScan, expiryScan);
    }

    private boolean mayHaveExpired(Entry entry) {
        var settings = context.settings();
        long idleMs = context.time().wallMs() - entry.lastUsedMs();
        return context.time().mayExpire()
                && idleMs >= settings.minExpirationMs()
                && idleMs >= settings.expirationMsOf(entry.id(), expiresEarly.test(entry.owner()));
    }

    private void deleteIfExpired(Entry entry) {
        boolean isEarly = expiresEarly.test(entry.owner());
        ids.replace(entry, id -> id.deleteIfExpired(isEarly) ? Optional.empty() : Optional.of(id));
    }

    @Override
    public long deadlineMs() {
        return scans().stream().anyMatch(IncrementalScan::isPending)
                ? context.time().nowMs()
                : ids.deadlineMs();
    }

    @Override
    public Result<TransactionEffect, TransactionRecord> drain(CoordinatorTimestamp time) {
        remainingTicks = IncrementalScan.MAX_IDS_PER_APPEND;
        scans().forEach(IncrementalScan::onDrained);
        return context.drain();
    }

    @Override
    public void close() {
        ids.clear();
    }

    /// Returns snapshots of all transactional ids, sorted by id.
    public List<TransactionSnapshot> snapshots() {
        return ids.all().values().stream().map(entry -> ids.read(entry).snapshot()).toList();
    }

    /// Returns the snapshots of the selected ids after `afterId`, sorted by id. The stream creates
    /// them on demand, and must be consumed before the next event.
    ///
    /// @param mayOmitIdle whether the caller needs only the ids with an open transaction
    public Stream<TransactionSnapshot> snapshotsAfter(
            String afterId, boolean mayOmitIdle, Predicate<String> isSelected) {
        // The stream of a view would count all its entries first.
        var entries =
                (mayOmitIdle ? ids.active() : ids.all())
                        .tailMap(afterId, false)
                        .values()
                        .iterator();
        return StreamSupport.stream(
                        Spliterators.spliteratorUnknownSize(entries, Spliterator.ORDERED), false)
                .filter(entry -> isSelected.test(entry.id()))
                .map(entry -> ids.read(entry).snapshot());
    }

    /// Returns the totals over all transactional ids.
    public TransactionStatistics statistics() {
        int openCount = 0;
        int endingCount = 0;
        long oldestOpenSinceMs = Long.MAX_VALUE;
        for (var entry : ids.active().values()) {
            var id = ids.read(entry);
            var openSinceMs = id.openSinceMs();
            openCount += openSinceMs.isPresent() ? 1 : 0;
            endingCount += id.state().outcomes().isEmpty() ? 0 : 1;
            oldestOpenSinceMs = Math.min(oldestOpenSinceMs, openSinceMs.orElse(Long.MAX_VALUE));
        }
        return new TransactionStatistics(
                ids.all().size(),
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

    @Override
    public long usedBytes() {
        return context.memory().usedBytes();
    }
}
