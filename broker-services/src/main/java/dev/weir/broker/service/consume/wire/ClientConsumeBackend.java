// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.consume.wire;

import dev.weir.api.v1.TopicListing;
import dev.weir.broker.service.consume.ConsumeBackend;
import dev.weir.broker.service.consume.ConsumeMember;
import dev.weir.broker.service.transaction.session.SessionRequest;
import dev.weir.broker.service.transaction.session.wire.TransactionOffsetsProtos;
import dev.weir.client.AdminResults;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.FetchedBatch;
import dev.weir.client.Reader;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;

import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/// Implements [ConsumeBackend] with Weir's Java client, so that a `Consume` stream shares the
/// client's logic for group membership, fetching and retries.
public final class ClientConsumeBackend implements ConsumeBackend {

    private final WeirClient client;

    /// @param client makes its requests on behalf of the stream's client; closed with this backend
    public ClientConsumeBackend(WeirClient client) {
        this.client = client;
    }

    @Override
    public ConsumeMember join(ConsumerConfig config, ConsumerRebalanceListener listener) {
        return new ClientMember(client.consumer(config, listener));
    }

    @Override
    public List<String> topics() {
        return client.admin().listTopics().getTopicsList().stream()
                .map(TopicListing::getName)
                .toList();
    }

    @Override
    public List<TopicPartition> partitions(String topic) {
        return client.admin().partitionsFor(topic);
    }

    @Override
    public Map<TopicPartition, Long> committedOffsets(
            String group, Set<TopicPartition> partitions) {
        return AdminResults.offsets(client.admin().listGroupOffsets(group, partitions));
    }

    @Override
    public OffsetReader openOffsetReader() {
        return new ClientOffsetReader(client.reader(ReaderConfig.DEFAULT));
    }

    @Override
    public void close() {
        client.close();
    }

    private record ClientOffsetReader(Reader reader) implements OffsetReader {

        @Override
        public long startOffset(TopicPartition partition) {
            return reader.offsetFor(partition, StartPosition.EARLIEST);
        }

        @Override
        public long endOffset(TopicPartition partition) {
            return reader.endOffset(partition);
        }

        @Override
        public Map<TopicPartition, Long> endOffsets(Collection<TopicPartition> partitions) {
            return reader.endOffsets(partitions);
        }

        @Override
        public void close() {
            reader.close();
        }
    }

    private record ClientMember(Consumer consumer) implements ConsumeMember {

        @Override
        public Optional<FetchedBatch> pollBatch(Duration timeout) {
            return consumer.pollBatch(timeout);
        }

        @Override
        public void wakeup() {
            consumer.wakeup();
        }

        @Override
        public Set<TopicPartition> assignment() {
            return consumer.assignment();
        }

        @Override
        public OptionalLong position(TopicPartition partition) {
            return consumer.position(partition);
        }

        @Override
        public void seek(TopicPartition partition, StartPosition position) {
            consumer.seek(partition, position);
        }

        @Override
        public void pause(Collection<TopicPartition> partitions) {
            consumer.pause(partitions);
        }

        @Override
        public void resume(Collection<TopicPartition> partitions) {
            consumer.resume(partitions);
        }

        @Override
        public CompletableFuture<Void> commitAsync(Map<TopicPartition, Long> offsets) {
            return consumer.commitAsync(offsets);
        }

        @Override
        public void commitSync(Map<TopicPartition, Long> offsets) {
            consumer.commitSync(offsets);
        }

        @Override
        public SessionRequest.Offsets transactionOffsets(Map<TopicPartition, Long> offsets) {
            return TransactionOffsetsProtos.fromProto(consumer.transactionOffsets(offsets));
        }

        @Override
        public long skippedBatches() {
            return consumer.skippedBatches();
        }

        @Override
        public void close(Duration timeout) {
            consumer.close(timeout);
        }

        @Override
        public void closeAndLeave(Duration timeout) {
            consumer.closeAndLeave(timeout);
        }
    }
}
