// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.it.MatrixCell.Event;
import dev.weir.it.MatrixCell.Outcome;
import dev.weir.it.MatrixCell.Result;
import dev.weir.it.MatrixCell.Role;
import dev.weir.it.MatrixDriver.ClientError;
import dev.weir.it.MatrixHistory.Status;
import dev.weir.testkit.Await;

import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.requests.FindCoordinatorRequest.CoordinatorType;
import org.awaitility.core.ConditionTimeoutException;

import java.io.IOException;
import java.nio.file.Files;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/// The application that the client compatibility test, [ClientMatrixIT], runs for one test case
/// ([MatrixCell]). It has one Kafka client instance and a topic of its own.
///
/// The application works in rounds, each of which writes or reads a record in every partition.
/// After an error, it keeps using the same client instead of creating a new one. Not thread-safe.
final class MatrixApplication implements AutoCloseable {

    /// The time without a successful round after which a client counts as stopped.
    private static final Duration STALL_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration START_TIMEOUT = Duration.ofMinutes(2);

    /// How long the markers of an acknowledged transaction may take to become visible.
    private static final Duration MARKER_TIMEOUT = Duration.ofSeconds(10);

    /// The pause before a call, which limits the load.
    private static final Duration CALL_INTERVAL = Duration.ofMillis(200);

    private static final Duration SHORT_METADATA_AGE = Duration.ofSeconds(2);
    private static final Duration USUAL_METADATA_AGE = Duration.ofMinutes(5);

    /// Lets a consumer that loses its member id replace the old member within [#STALL_TIMEOUT].
    private static final Duration SHORT_SESSION_TIMEOUT = Duration.ofSeconds(10);

    /// Kafka's default, for the event that interrupts heartbeats while the machine is busiest.
    private static final Duration USUAL_SESSION_TIMEOUT = Duration.ofSeconds(45);

    private static final int ROUNDS_AFTER_EVENT = 2;

    /// Keeps a consumer's position beyond the end of a re-created topic. Otherwise, most consumers
    /// could not notice the change, and would skip records.
    private static final int INITIAL_RECORDS = 30;

    private final MatrixCell cell;
    private final MatrixCluster cluster;
    private final MatrixDriver driver;
    private final String topic;
    private final List<String> received = new ArrayList<>();
    private final List<String> errors = new ArrayList<>();
    private final StringBuilder trace = new StringBuilder();
    private MatrixHistory history = new MatrixHistory();
    private List<String> openTransaction = List.of();
    private KafkaProducer<String, String> feeder;
    private String group;
    private int partitions = 2;
    private int number;
    private long deadlineNs;
    private boolean disconnectsBeforeCalls;

    /// @param topic also the client id. It must not be a prefix of another application's topic.
    MatrixApplication(MatrixCell cell, MatrixCluster cluster, MatrixDriver driver, String topic) {
        this.cell = cell;
        this.cluster = cluster;
        this.driver = driver;
        this.topic = topic;
    }

    List<TopicPartition> partitions() {
        return MatrixCluster.partitions(topic, partitions);
    }

    /// Creates the topic and the client, and completes a round. A failure here fails the test, so
    /// that a broken driver does not count as a client that fails on both systems.
    void start() throws Exception {
        cluster.createTopic(topic, partitions, Map.of());
        group = newId(CoordinatorType.GROUP);
        var transactionalId = newId(CoordinatorType.TRANSACTION);
        if (cell.role() == Role.CONSUMER) {
            feed(INITIAL_RECORDS, Status.ACKNOWLEDGED);
        }
        var age = cell.event().changesTopic() ? SHORT_METADATA_AGE : USUAL_METADATA_AGE;
        var session =
                cell.event() == Event.RECONNECT ? USUAL_SESSION_TIMEOUT : SHORT_SESSION_TIMEOUT;
        deadlineNs = System.nanoTime() + START_TIMEOUT.toNanos();
        try {
            call(
                    "open %s %s %s %s %d %d"
                            .formatted(
                                    cell.role(),
                                    topic,
                                    group,
                                    transactionalId,
                                    age.toMillis(),
                                    session.toMillis()));
            completeRound(START_TIMEOUT);
        } catch (ClientError | TimeoutException e) {
            throw new AssertionError(
                    "%s does not start in %s: %s"
                            .formatted(cell, cluster.directory, Set.copyOf(errors)),
                    e);
        }
        errors.clear();
    }

    private String newId(CoordinatorType type) {
        // Some client bugs depend on the placement of coordinators, so both systems get the same.
        // Before the idle time, the first node may have given up its leaderships.
        return cell.event() == Event.IDLE ? topic : cluster.idOnFirstNode(type, topic);
    }

    /// Makes sure that a transactional producer has a transaction to commit when a node stops.
    void openTransaction() throws Exception {
        if (cell.role() == Role.TRANSACTIONAL) {
            deadlineNs = System.nanoTime() + START_TIMEOUT.toNanos();
            writeTransaction();
        }
    }

    /// Applies the part of the event that concerns only this client, and works until some rounds
    /// after the event have succeeded or the client has stopped.
    Result run(BooleanSupplier isEventOver) throws Exception {
        applyEvent();
        boolean hasStopped = false;
        try {
            while (!isEventOver.getAsBoolean()) {
                completeRound(STALL_TIMEOUT);
            }
            for (int i = 0; i < ROUNDS_AFTER_EVENT; i++) {
                completeRound(STALL_TIMEOUT);
            }
        } catch (TimeoutException e) {
            errors.add(e.getMessage());
            hasStopped = true;
        }
        assertThat(driver.isAlive())
                .as("the driver of %s runs in %s", cell, cluster.directory)
                .isTrue();
        Await.await("the end of the event")
                .atMost(Duration.ofMinutes(5))
                .until(isEventOver::getAsBoolean);
        var violation = awaitNoViolation(hasStopped);
        if (violation.isPresent()) {
            return new Result(Outcome.WRONG_DATA, violation.get());
        }
        return errors.isEmpty()
                ? new Result(Outcome.OK, "")
                : new Result(hasStopped ? Outcome.STOPS : Outcome.RECOVERS, errors.getFirst());
    }

    private void applyEvent() throws Exception {
        log("event " + cell.event());
        switch (cell.event()) {
            case RECONNECT, IDLE -> {
                assertThat(cluster.disconnect(topic)).as("connections of %s", cell).isPositive();
                disconnectsBeforeCalls = cell.event() == Event.RECONNECT;
            }
            case RECREATE -> {
                cluster.admin().deleteTopics(List.of(topic)).all().get();
                cluster.createTopic(topic, partitions, Map.of());
                history = new MatrixHistory();
                received.clear();
            }
            case ADD_PARTITIONS -> {
                cluster.admin()
                        .createPartitions(Map.of(topic, NewPartitions.increaseTo(++partitions)))
                        .all()
                        .get();
                cluster.awaitLeaders(topic, partitions);
            }
            // Otherwise, the repetitions of a cell would all be in the same call when a node stops.
            case ROLLING_RESTART ->
                    Thread.sleep(
                            CALL_INTERVAL.multipliedBy(ThreadLocalRandom.current().nextInt(10)));
            case KILL -> {}
        }
        if (cell.event().changesTopic()) {
            closeFeeder();
            // Several libraries reject a partition that their cached metadata lacks, and offer no
            // way to wait for it.
            Thread.sleep(SHORT_METADATA_AGE.multipliedBy(2));
        }
    }

    /// Repeats a round until it succeeds.
    private void completeRound(Duration timeout) throws Exception {
        if (cell.role() == Role.CONSUMER) {
            feed(1, Status.ABORTED);
            feed(1, Status.ACKNOWLEDGED);
        }
        deadlineNs = System.nanoTime() + timeout.toNanos();
        while (true) {
            try {
                switch (cell.role()) {
                    case PLAIN, IDEMPOTENT -> produce();
                    case TRANSACTIONAL -> transact();
                    case CONSUMER -> consume();
                }
                return;
            } catch (ClientError _) {
                Thread.sleep(CALL_INTERVAL);
            }
        }
    }

    private List<String> nextValues() {
        number++;
        return IntStream.range(0, partitions)
                .mapToObj(partition -> MatrixHistory.value(partition, number))
                .toList();
    }

    private void produce() throws Exception {
        for (var value : nextValues()) {
            history.put(List.of(value), Status.UNKNOWN);
            send(value);
            history.put(List.of(value), Status.ACKNOWLEDGED);
        }
    }

    private void send(String value) throws Exception {
        call("send " + MatrixHistory.partition(value) + " " + value);
    }

    /// Aborts one transaction and commits another, or commits the one that is open.
    private void transact() throws Exception {
        try {
            if (openTransaction.isEmpty()) {
                writeTransaction();
                call("abort");
                writeTransaction();
            }
            history.put(openTransaction, Status.UNKNOWN);
            call("commit");
            history.put(openTransaction, Status.ACKNOWLEDGED);
        } catch (ClientError e) {
            call("abort");
            throw e;
        } finally {
            openTransaction = List.of();
        }
    }

    private void writeTransaction() throws Exception {
        openTransaction = nextValues();
        history.put(openTransaction, Status.ABORTED);
        call("begin");
        call("offset " + number);
        for (var value : openTransaction) {
            send(value);
        }
    }

    private void consume() throws Exception {
        var expected = history.acknowledged();
        pauseBeforeCall();
        do {
            received.addAll(callNow("poll"));
        } while (!received.containsAll(expected));
        call("checkpoint");
    }

    /// Writes a transaction with `count` records per partition for the consumer.
    private void feed(int count, Status status) {
        if (feeder == null) {
            feeder = cluster.newProducer(Map.of("transactional.id", "feeder-" + UUID.randomUUID()));
            feeder.initTransactions();
        }
        var values = Stream.generate(this::nextValues).limit(count).flatMap(List::stream).toList();
        feeder.beginTransaction();
        values.forEach(
                value ->
                        feeder.send(
                                new ProducerRecord<>(
                                        topic, MatrixHistory.partition(value), null, value)));
        feeder.flush();
        if (status == Status.ABORTED) {
            feeder.abortTransaction();
        } else {
            feeder.commitTransaction();
        }
        history.put(values, status);
        log("fed " + values + " " + status);
    }

    private void pauseBeforeCall() throws InterruptedException {
        if (disconnectsBeforeCalls) {
            cluster.disconnect(topic);
        }
        Thread.sleep(CALL_INTERVAL);
    }

    private void call(String command) throws Exception {
        pauseBeforeCall();
        callNow(command);
    }

    private List<String> callNow(String command) throws Exception {
        var name = command.split(" ", 2)[0];
        try {
            var values =
                    driver.call(topic, command, Duration.ofNanos(deadlineNs - System.nanoTime()));
            log(command + " " + values);
            return values;
        } catch (ClientError e) {
            log(command + " failed: " + e.getMessage());
            errors.add(name + ": " + e.getMessage().replace(topic, "NAME"));
            throw e;
        } catch (TimeoutException _) {
            log(command + " timed out");
            throw new TimeoutException(name + ": no progress");
        }
    }

    private Optional<String> awaitNoViolation(boolean hasStopped) throws Exception {
        try {
            return Await.await("all checks pass")
                    .atMost(MARKER_TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> findViolation(hasStopped), Optional::isEmpty);
        } catch (ConditionTimeoutException _) {
            return findViolation(hasStopped);
        }
    }

    private Optional<String> findViolation(boolean hasStopped) throws Exception {
        var records = cluster.read(partitions());
        var values = records.stream().map(ConsumerRecord::value).toList();
        log("stored " + values);
        var violation =
                history.checkLog(values, cell.role() == Role.PLAIN)
                        .or(() -> history.checkReceived(received));
        if (violation.isPresent()
                || hasStopped
                || cell.role() == Role.PLAIN
                || cell.role() == Role.IDEMPOTENT) {
            return violation;
        }
        var offsets = new HashMap<Integer, Long>();
        cluster.admin()
                .listConsumerGroupOffsets(group)
                .partitionsToOffsetAndMetadata()
                .get()
                .forEach(
                        (partition, offset) -> offsets.put(partition.partition(), offset.offset()));
        log("offsets " + offsets);
        boolean isCommitted =
                cell.role() == Role.TRANSACTIONAL
                        ? offsets.equals(Map.of(0, (long) number))
                        : records.stream()
                                .allMatch(
                                        record ->
                                                record.offset()
                                                        < offsets.getOrDefault(
                                                                record.partition(), 0L));
        return isCommitted ? Optional.empty() : Optional.of("a committed offset is missing");
    }

    private void log(String line) {
        trace.append(Instant.now()).append(' ').append(line).append('\n');
    }

    private void closeFeeder() {
        if (feeder != null) {
            feeder.close(Duration.ZERO);
            feeder = null;
        }
    }

    /// Writes all calls and their results to a file in the cluster's directory.
    @Override
    public void close() throws IOException {
        closeFeeder();
        Files.writeString(cluster.directory.resolve(topic + ".trace"), trace);
    }
}
