// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRebalanceListener;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Producer;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.ReaderConfig;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicPartition;
import dev.weir.client.WeirClient;
import dev.weir.it.ClientHistory.Outcome;
import dev.weir.record.Compression;

import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;

/// Adapts Weir's Java client to [WorkloadClient].
///
/// @param rack the rack of its readers; empty to read from leaders
/// @param producers those that it has created; thread-safe
record WeirWorkloadClient(
        WeirClient client, Compression compression, String rack, List<Producer> producers)
        implements WorkloadClient {

    static WeirWorkloadClient connect(ConnectionConfig connection, Compression compression) {
        return new WeirWorkloadClient(
                WeirClient.connect(connection), compression, "", new CopyOnWriteArrayList<>());
    }

    /// Returns a client that shares this one's connections.
    WeirWorkloadClient inRack(String newRack) {
        return new WeirWorkloadClient(client, compression, newRack, producers);
    }

    @Override
    public Writer writer(Duration deliveryTimeout) {
        var producer =
                client.producer(
                        ProducerConfig.DEFAULT
                                .withCompression(compression)
                                .withMaxBlock(deliveryTimeout)
                                .withDeliveryTimeout(deliveryTimeout));
        producers.add(producer);
        return new Writer() {
            @Override
            public void send(WorkloadRecorder.PendingRecord record) {
                var partition = record.partition();
                producer.send(
                        ProducerRecord.of(partition.topic(), null, record.value())
                                .withPartition(partition.partition()),
                        (receipt, failure) -> {
                            if (receipt != null) {
                                record.acknowledge(receipt.offset());
                            } else if (failure != null) {
                                record.fail(outcomeOf(failure), failure);
                            }
                        });
            }

            @Override
            public void close() {
                try (producer) {
                    if (!producer.flush(deliveryTimeout)) {
                        throw new IllegalStateException("not all records were acknowledged");
                    }
                }
            }
        };
    }

    private static Outcome outcomeOf(ClientException failure) {
        return switch (failure) {
            case ClientException.Rejected rejected -> new Outcome.Rejected(rejected.reason());
            case ClientException.DeliveryTimeout timeout ->
                    timeout.isOutcomeUnknown()
                            ? new Outcome.Unknown()
                            : new Outcome.Rejected(timeout.reason());
            default -> new Outcome.Unknown();
        };
    }

    @Override
    public Poller reader(String topic, int partitions) {
        var reader = client.reader(ReaderConfig.DEFAULT.withRack(rack));
        for (var i = 0; i < partitions; i++) {
            reader.assign(new TopicPartition(topic, i), StartPosition.EARLIEST);
        }
        return new Poller() {
            @Override
            public void poll(RecordSink sink) {
                deliver(reader.poll(POLL_TIMEOUT), sink);
            }

            @Override
            public void close() {
                reader.close();
            }
        };
    }

    @Override
    public Member member(String group, String topic, AssignmentListener listener) {
        var config = ConsumerConfig.builder(group).topics(topic).manualCommit().build();
        var consumer = client.consumer(config, adapt(listener));
        return new Member() {
            @Override
            public void poll(RecordSink sink) {
                deliver(consumer.poll(POLL_TIMEOUT), sink);
            }

            @Override
            public boolean commit(Map<Integer, Long> offsets) {
                var offsetsByPartition = new HashMap<TopicPartition, Long>();
                offsets.forEach(
                        (i, offset) ->
                                offsetsByPartition.put(new TopicPartition(topic, i), offset));
                try {
                    consumer.commitSync(offsetsByPartition);
                    return true;
                } catch (ClientException.Rejected | ClientException.Unreachable _) {
                    return false;
                }
            }

            @Override
            public void close() {
                consumer.close(GROUP_TIMEOUT);
            }
        };
    }

    private static ConsumerRebalanceListener adapt(AssignmentListener listener) {
        return new ConsumerRebalanceListener() {
            @Override
            public void onPartitionsAssigned(Set<TopicPartition> partitions) {
                listener.onAssigned(partitions.stream().map(TopicPartition::partition).toList());
            }

            @Override
            public void onPartitionsRevoked(Set<TopicPartition> partitions) {
                listener.onRemoved(partitions.stream().map(TopicPartition::partition).toList());
            }

            @Override
            public void onPartitionsLost(Set<TopicPartition> partitions) {
                onPartitionsRevoked(partitions);
            }
        };
    }

    private static void deliver(List<ConsumerRecord> records, RecordSink sink) {
        for (var fetched : records) {
            sink.accept(
                    fetched.partition().partition(), fetched.offset(), fetched.record().value());
        }
    }

    @Override
    public void close() {
        // The history has the outcome of every record, and the cluster may have stopped.
        producers.forEach(producer -> producer.close(Duration.ZERO));
        client.close();
    }
}
