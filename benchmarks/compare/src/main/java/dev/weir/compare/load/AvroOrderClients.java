// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare.load;

import dev.weir.compare.clients.ClientLibrary;

import org.apache.kafka.common.utils.internals.ByteUtils;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Consumer;
import java.util.stream.Stream;

/// Makes a benchmark's clients write Avro records in Confluent's wire format. Each value is
/// replaced by an order of about the same size, which keeps the send time of its first eight bytes.
/// An order has many small fields, because they cost the most to validate.
public final class AvroOrderClients implements ClientLibrary {

    /// The schema of the values.
    public static final String SCHEMA =
            """
            {"type": "record", "name": "Order", "fields": [
              {"name": "sent", "type": {"type": "fixed", "name": "Nanos", "size": 8}},
              {"name": "lines", "type": {"type": "array", "items":
                {"type": "record", "name": "Line", "fields": [
                  {"name": "item", "type": "long"},
                  {"name": "sku", "type": "string"},
                  {"name": "state", "type": ["null", "string"]},
                  {"name": "cents", "type": "int"}]}}}]}
            """;

    private static final int PREFIX_BYTES = 5;
    private static final int LINE_BYTES = 25;
    private static final int DISTINCT_ORDERS = 1_024;

    private final ClientLibrary clients;
    private final List<byte[]> orders;

    /// @param recordBytes the approximate size of each value; at least 25
    public AvroOrderClients(ClientLibrary clients, int schemaId, int recordBytes) {
        this.clients = clients;
        var random = new SplittableRandom(3);
        this.orders =
                Stream.generate(() -> order(schemaId, recordBytes, random))
                        .limit(DISTINCT_ORDERS)
                        .toList();
    }

    @Override
    public TopicProducer producer(String bootstrap, String topic, String compression) {
        var producer = clients.producer(bootstrap, topic, compression);
        return new TopicProducer() {
            @Override
            public void send(byte[] key, byte[] value) {
                producer.send(key, toOrder(value));
            }

            @Override
            public void sendToPartition(int partition, byte[] value) {
                producer.sendToPartition(partition, toOrder(value));
            }

            @Override
            public void close() {
                producer.close();
            }
        };
    }

    @Override
    public GroupConsumer consumer(
            String bootstrap, String topic, String group, boolean autoCommits) {
        var consumer = clients.consumer(bootstrap, topic, group, autoCommits);
        return new GroupConsumer() {
            @Override
            public int poll(Duration timeout, Consumer<ByteBuffer> onValue) {
                return consumer.poll(
                        timeout,
                        value -> onValue.accept(value.position(value.position() + PREFIX_BYTES)));
            }

            @Override
            public void commit() {
                consumer.commit();
            }

            @Override
            public void close() {
                consumer.close();
            }
        };
    }

    private byte[] toOrder(byte[] value) {
        var order = orders.get(ThreadLocalRandom.current().nextInt(orders.size())).clone();
        System.arraycopy(value, 0, order, PREFIX_BYTES, Long.BYTES);
        return order;
    }

    /// Uses Kafka's varints, which have the same zigzag encoding as Avro's.
    private static byte[] order(int schemaId, int recordBytes, SplittableRandom random) {
        var out = ByteBuffer.allocate(2 * recordBytes).put((byte) 0).putInt(schemaId).putLong(0);
        int lines = recordBytes / LINE_BYTES;
        ByteUtils.writeVarint(lines, out);
        for (int i = 0; i < lines; i++) {
            ByteUtils.writeVarlong(random.nextInt(1 << 24), out);
            writeString("article-" + random.nextInt(1_000, 10_000), out);
            ByteUtils.writeVarint(1, out); // The union's second branch.
            writeString("paid", out);
            ByteUtils.writeVarint(random.nextInt(8_000), out);
        }
        ByteUtils.writeVarint(0, out);
        return Arrays.copyOf(out.array(), out.position());
    }

    private static void writeString(String text, ByteBuffer out) {
        ByteUtils.writeVarint(text.length(), out);
        out.put(text.getBytes(StandardCharsets.US_ASCII));
    }
}
