// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.transaction.core;

import dev.weir.broker.service.coordinator.runtime.core.CoordinatorShard;
import dev.weir.broker.service.coordinator.runtime.core.CoordinatorTimestamp;
import dev.weir.broker.service.coordinator.runtime.core.ReferencedTopics;
import dev.weir.common.limits.ResourceOwner;
import dev.weir.log.producer.ProducerOwner;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.replica.core.transaction.TransactionMessage;
import dev.weir.replica.core.transaction.TransactionRejection;
import dev.weir.replica.core.transaction.TransactionalProducerIds;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.SequencedMap;

/// The transaction coordinator's state that is common to all transactional ids in one *shard*, a
/// partition of `__transaction_state`. It holds the cluster metadata, the current time, the
/// producer id counter and the memory usage. It also buffers the records to write and the responses
/// to send.
///
/// Not thread-safe: used only on the coordinator thread.
final class ShardContext {
    /// Bounds the messages that accumulate while the shard cannot commit. The protocol repeats
    /// those that are dropped.
    static final int MAX_WAITING_EFFECTS = 20_000;

    private record Output(List<TransactionRecord> records, List<TransactionEffect> effects)
            implements CoordinatorShard.Result<TransactionEffect, TransactionRecord> {
        @Override
        public List<TransactionEffect> onCommitted(CoordinatorTimestamp time) {
            return effects;
        }
    }

    private final int shard;
    private final TransactionSettings settings;
    private final ShardMemory memory;
    private final ReferencedTopics topics = new ReferencedTopics();
    private final SequencedMap<TransactionRecord.Key, TransactionRecord> records =
            new LinkedHashMap<>();
    private List<TransactionEffect> effects = new ArrayList<>();
    private boolean needsProof;
    private ClusterImage image = ClusterImage.EMPTY;
    private CoordinatorTimestamp time = new CoordinatorTimestamp(0, 0);
    private long producerIdCount;

    ShardContext(int shard, TransactionSettings settings) {
        this.shard = shard;
        this.settings = settings;
        this.memory = new ShardMemory(settings.shardLimit());
    }

    TransactionSettings settings() {
        return settings;
    }

    ClusterImage image() {
        return image;
    }

    void setImage(ClusterImage current) {
        image = current;
    }

    void updateMemoryLimit() {
        memory.updateLimit(shard, image);
    }

    CoordinatorTimestamp time() {
        return time;
    }

    void setTime(CoordinatorTimestamp current) {
        time = current;
    }

    void replay(TransactionRecord.ProducerIdCount record) {
        producerIdCount = record.count();
    }

    /// @param owner the owner to which partitions charge the producer's state
    long newProducerId(ResourceOwner owner) {
        long producerId =
                new ProducerOwner(owner)
                        .transactionalId(TransactionalProducerIds.of(shard, producerIdCount++));
        // First, so that no prefix of the records contains an id that could be assigned again.
        var record = new TransactionRecord.ProducerIdCount(producerIdCount);
        records.putFirst(record.key(), record);
        return producerId;
    }

    /// Returns the topics of the participants.
    ReferencedTopics topics() {
        return topics;
    }

    ShardMemory memory() {
        return memory;
    }

    /// Queues a record. Only the last one for each key is written.
    void write(TransactionRecord record) {
        records.putLast(record.key(), record);
    }

    void emit(TransactionEffect effect) {
        if (effects.size() < MAX_WAITING_EFFECTS || !(effect instanceof TransactionEffect.Send)) {
            effects.add(effect);
        }
    }

    void respond(long callId, TransactionResult result) {
        emit(new TransactionEffect.Response(callId, result));
    }

    /// Ensures that the next effects follow a commit even if nothing has changed. A coordinator
    /// that has been replaced cannot commit, so it cannot respond from outdated state.
    void proveLeadership() {
        needsProof = true;
    }

    /// Responds without a change, after [#proveLeadership].
    void respondProven(long callId, TransactionResult result) {
        proveLeadership();
        respond(callId, result);
    }

    /// Denies a query, after [#proveLeadership].
    void deny(TransactionMessage.Query query, TransactionRejection reason, boolean isCommitted) {
        proveLeadership();
        var denial = new TransactionMessage.Denial(reason, isCommitted);
        emit(new TransactionEffect.Send(new TransactionMessage.QueryResponse(query, denial)));
    }

    CoordinatorShard.Result<TransactionEffect, TransactionRecord> drain() {
        if (needsProof && records.isEmpty()) {
            write(new TransactionRecord.ProducerIdCount(producerIdCount));
        }
        var output = new Output(List.copyOf(records.values()), effects);
        needsProof = false;
        records.clear();
        effects = new ArrayList<>();
        return output;
    }
}
