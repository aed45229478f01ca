// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.ConnectionFactory;
import com.rabbitmq.client.MessageProperties;

import dev.weir.compare.clients.QueueClient;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/// Fills RabbitMQ's quorum queues with persistent messages, and runs the workers of the work queue
/// benchmark on them with RabbitMQ's Java client.
///
/// Each worker consumes one queue, at the node of its leader. A queue is reported as a partition,
/// and a sequence number at the start of each message as its offset.
public final class RabbitQueueClient implements QueueClient {
    private static final int MAX_UNCONFIRMED_MESSAGES = 5_000;
    private static final long CONFIRM_TIMEOUT_MS = 60_000;

    /// The clients of Kafka and Weir combine acknowledgements by themselves. To match that, a
    /// worker sends this many cumulative ones per prefetch window instead of one per message.
    private static final int ACKS_PER_WINDOW = 5;

    private final List<Integer> ports;
    private final int queues;
    private final int recordsPerQueue;
    private final byte[][] values;
    private final AtomicInteger startedWorkers = new AtomicInteger();
    private int nextSequence;

    /// @param ports the AMQP port of each node on 127.0.0.1
    /// @param recordSize the size of each message in bytes; at least 4
    public RabbitQueueClient(List<Integer> ports, int queues, int recordsPerQueue, int recordSize) {
        this.ports = ports;
        this.queues = queues;
        this.recordsPerQueue = recordsPerQueue;
        this.values = RandomRecordValues.of(recordSize);
    }

    /// Creates the queues if necessary, and replaces the messages that earlier workers consumed.
    @Override
    public void prepare(String group) {
        for (int queue = 0; queue < queues; queue++) {
            try (var connection = connect(queue)) {
                fill(connection.createChannel(), name(queue));
            } catch (IOException | TimeoutException e) {
                throw new IllegalStateException("cannot fill RabbitMQ's queue " + name(queue), e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while filling " + name(queue), e);
            }
        }
    }

    private void fill(Channel channel, String name)
            throws IOException, InterruptedException, TimeoutException {
        // The node that declares a queue becomes its leader.
        var declared =
                channel.queueDeclare(
                        name,
                        /* durable= */ true,
                        /* exclusive= */ false,
                        /* autoDelete= */ false,
                        Map.of("x-queue-type", "quorum"));
        channel.confirmSelect();
        for (int count = declared.getMessageCount(); count < recordsPerQueue; count++) {
            var value = values[count % values.length];
            ByteBuffer.wrap(value).putInt(nextSequence++);
            channel.basicPublish("", name, MessageProperties.MINIMAL_PERSISTENT_BASIC, value);
            if (count % MAX_UNCONFIRMED_MESSAGES == 0) {
                channel.waitForConfirmsOrDie(CONFIRM_TIMEOUT_MS);
            }
        }
        channel.waitForConfirmsOrDie(CONFIRM_TIMEOUT_MS);
    }

    @Override
    public Runnable startWorker(String group, int prefetch, Listener listener) {
        int queue = startedWorkers.getAndIncrement() % queues;
        int messagesPerAck = Math.max(1, prefetch / ACKS_PER_WINDOW);
        var isStopping = new AtomicBoolean();
        try {
            var connection = connect(queue);
            var channel = connection.createChannel();
            channel.basicQos(prefetch);
            channel.basicConsume(
                    name(queue),
                    /* autoAck= */ false,
                    (_, message) -> {
                        if (isStopping.get()) {
                            return;
                        }
                        long tag = message.getEnvelope().getDeliveryTag();
                        if (tag % messagesPerAck == 0) {
                            channel.basicAck(tag, /* multiple= */ messagesPerAck > 1);
                        }
                        listener.onAccepted(queue, ByteBuffer.wrap(message.getBody()).getInt());
                    },
                    _ -> listener.onFailure(new IOException("RabbitMQ cancelled the consumer")),
                    (_, signal) -> listener.onFailure(signal));
            return () -> {
                isStopping.set(true);
                connection.abort();
            };
        } catch (IOException | TimeoutException e) {
            throw new IllegalStateException("cannot consume RabbitMQ's queue " + name(queue), e);
        }
    }

    /// Returns the version that the first node reports.
    public String serverVersion() {
        try (var connection = connect(0)) {
            return String.valueOf(connection.getServerProperties().get("version"));
        } catch (IOException | TimeoutException e) {
            throw new IllegalStateException("cannot read RabbitMQ's version", e);
        }
    }

    private Connection connect(int queue) throws IOException, TimeoutException {
        var factory = new ConnectionFactory();
        factory.setHost("127.0.0.1");
        factory.setPort(ports.get(queue % ports.size()));
        factory.setAutomaticRecoveryEnabled(false);
        return factory.newConnection();
    }

    private static String name(int queue) {
        return "jobs-" + queue;
    }
}
