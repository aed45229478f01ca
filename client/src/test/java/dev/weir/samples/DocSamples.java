// SPDX-License-Identifier: Apache-2.0
package dev.weir.samples;

import com.google.gson.Gson;

import dev.weir.client.AdminResults;
import dev.weir.client.AlterMode;
import dev.weir.client.ClientException;
import dev.weir.client.ConnectionConfig;
import dev.weir.client.Consumer;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.ConsumerRecord;
import dev.weir.client.Credentials;
import dev.weir.client.ErrorReasons;
import dev.weir.client.NewTopic;
import dev.weir.client.ProducerConfig;
import dev.weir.client.ProducerRecord;
import dev.weir.client.Serde;
import dev.weir.client.StartPosition;
import dev.weir.client.TopicChange;
import dev.weir.client.TypedTopic;
import dev.weir.client.WeirClient;
import dev.weir.client.WorkerConfig;

import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentLinkedQueue;

/// The code samples of `docs/guides/clients.md`. They are in a separate package so that they can
/// use only the client's public API.
public final class DocSamples {

    /// An order for a number of pieces of one item.
    public record Order(String item, int pieces) {}

    private final TypedTopic<String, String> orders =
            new TypedTopic<>("orders", Serde.STRING, Serde.STRING);
    private final Queue<String> bills = new ConcurrentLinkedQueue<>();
    private final WeirClient client;
    private volatile boolean isStopped;

    /// Creates the samples for a cluster that has the topic `orders`.
    public DocSamples(WeirClient client) {
        this.client = client;
    }

    /// Returns the records that the consumers have processed, each as `KEY: VALUE`.
    public List<String> bills() {
        return List.copyOf(bills);
    }

    /// Processes a work queue until the worker fails or the client is closed.
    public void runWorker() {
        var config = WorkerConfig.of("shipping", "orders").withConcurrency(16);
        try (var worker = client.worker(config, delivery -> ship(delivery.record()))) {
            worker.terminated().join();
        }
    }

    /// Connects with a profile.
    public static WeirClient connectWithProfile() {
        return WeirClient.connect(ConnectionConfig.ofProfile(Path.of("/etc/weir/alice")));
    }

    /// Connects with a token to a cluster whose certificate is from a public authority.
    public static WeirClient connectWithToken() {
        return WeirClient.connect(
                ConnectionConfig.of("weir.example.com:9400")
                        .withTls()
                        .withCredentials(Credentials.tokenFile(Path.of("/var/run/secrets/token"))));
    }

    /// Produces one record.
    public void produce() {
        var orders = new TypedTopic<>("orders", Serde.STRING, Serde.STRING);
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            producer.send(orders.record("customer-7", "2 lock gates"))
                    .whenComplete(
                            (receipt, error) ->
                                    System.out.println(error == null ? receipt : error));
        }
    }

    /// Produces a record that may be too large, and handles each kind of error.
    public void produceLarge(String drawing) {
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            try {
                producer.send(orders.record("customer-7", drawing)).join();
            } catch (ClientException.RecordTooLarge e) {
                System.out.println("limit is " + e.limitBytes() + " bytes: " + e.getMessage());
            } catch (ClientException e) {
                System.out.println("not accepted: " + e.reason()); // e.g. an unknown topic
            } catch (CompletionException e) {
                System.out.println("failed or outcome unknown: " + e.getCause().getMessage());
            }
        }
    }

    /// Consumes as a group member, with automatic commits.
    public void consume() {
        try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
            while (isRunning()) {
                for (var record : consumer.poll(Duration.ofSeconds(1))) {
                    bill(orders.key(record), orders.value(record));
                }
            }
        }
    }

    /// Consumes as a group member, with manual commits.
    public void consumeAndCommit() {
        var config = ConsumerConfig.builder("billing").topics("orders").manualCommit().build();
        try (var consumer = client.consumer(config)) {
            while (isRunning()) {
                var records = consumer.poll(Duration.ofSeconds(1));
                billTogether(records);
                consumer.commitSync();
            }
        }
    }

    /// Consumes until the JVM shuts down.
    public void consumeUntilTheProcessEnds() {
        try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
            stopOnShutdown(consumer);
            while (isRunning()) {
                billTogether(consumer.poll(Duration.ofSeconds(1)));
                commit(consumer);
            }
        }
    }

    private void stopOnShutdown(Consumer consumer) {
        var reading = Thread.currentThread();
        var stop =
                new Thread(
                        () -> {
                            isStopped = true; // a volatile field that isRunning() checks
                            consumer.wakeup();
                            try {
                                reading.join();
                            } catch (InterruptedException e) {
                                Thread.currentThread().interrupt();
                            }
                        });
        Runtime.getRuntime().addShutdownHook(stop);
    }

    /// Processes several partitions concurrently.
    public void run() {
        try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
            consumer.run(
                    records -> {
                        billTogether(records);
                        stopIfDone(consumer);
                    },
                    16);
        }
    }

    /// Writes an invoice for each order exactly once, until the thread is interrupted.
    public void transform() {
        try (var consumer = client.consumer(ConsumerConfig.of("billing", "orders"))) {
            consumer.transform(records -> records.stream().map(this::invoice).toList(), 16);
        }
    }

    /// Writes two records atomically to the topic `accounts`.
    public void transfer() {
        var accounts = new TypedTopic<>("accounts", Serde.STRING, Serde.LONG);
        try (var transactions = client.transactions("transfers-1")) {
            transactions.run(
                    tx -> {
                        tx.send(accounts.record("alice", -100L));
                        tx.send(accounts.record("bob", 100L));
                    });
        }
    }

    /// Commits invoices and the offsets of their orders in transactions.
    public void consumeInTransactions() {
        var config = ConsumerConfig.builder("billing").topics("orders").manualCommit().build();
        try (var consumer = client.consumer(config);
                var transactions = client.transactions("billing-1")) {
            while (isRunning()) {
                var records = consumer.poll(Duration.ofSeconds(1));
                if (!records.isEmpty()) {
                    var last = records.getLast();
                    transactions.run(
                            tx -> {
                                tx.commitOffsets(
                                        consumer, Map.of(last.partition(), last.offset() + 1));
                                records.forEach(order -> tx.send(invoice(order)));
                            });
                }
            }
        }
    }

    private ProducerRecord invoice(ConsumerRecord order) {
        bill(orders.key(order), orders.value(order));
        return ProducerRecord.ofUtf8("invoices", "invoice for " + orders.value(order));
    }

    /// Creates and alters a topic, and rewinds a group.
    public void administer() {
        var admin = client.admin();
        try {
            admin.createTopic(NewTopic.of("orders", 6));
        } catch (ClientException.Rejected e) {
            if (!e.reason().equals(ErrorReasons.TOPIC_EXISTS)) {
                throw e;
            }
        }
        for (var partition : admin.describeTopic("orders").getTopic().getPartitionsList()) {
            System.out.println(
                    partition.getPartition() + " is in sync on " + partition.getIsrList());
        }

        var change = new TopicChange(12, Map.of("retention.ms", "30d"), List.of());
        var altered = admin.alterTopic("orders", change, AlterMode.KEEP_RECORDS);
        altered.getWarningsList().forEach(System.out::println);

        var partitions = admin.partitionsFor("orders");
        admin.resetOffsets("billing", partitions, StartPosition.EARLIEST, /* dryRun= */ false);
        for (var each : admin.describeGroup("billing").getPartitionsList()) {
            if (each.hasLag()) {
                System.out.println(AdminResults.topicPartition(each) + " has lag " + each.getLag());
            }
        }
    }

    /// Returns a custom serde that stores orders as JSON.
    public static Serde<Order> json() {
        var gson = new Gson();
        var orders =
                Serde.of(
                        order -> Serde.STRING.serialize(gson.toJson(order)),
                        json -> gson.fromJson(Serde.STRING.deserialize(json), Order.class));
        return orders;
    }

    private static void commit(Consumer consumer) {
        try {
            consumer.commitSync();
        } catch (ClientException e) {
            switch (e.reason()) {
                case ErrorReasons.FENCED_MEMBER_EPOCH, ErrorReasons.UNKNOWN_MEMBER ->
                        System.out.println("partitions were reassigned: " + e.getMessage());
                default -> throw e;
            }
        }
    }

    private boolean isRunning() {
        return !isStopped && bills.isEmpty();
    }

    private void stopIfDone(Consumer consumer) {
        if (!isRunning()) {
            consumer.wakeup();
        }
    }

    private void ship(ConsumerRecord order) {
        System.out.println("shipping " + orders.value(order));
    }

    private void billTogether(List<ConsumerRecord> records) {
        records.forEach(record -> bill(orders.key(record), orders.value(record)));
    }

    private void bill(String customer, String order) {
        bills.add(customer + ": " + order);
    }
}
