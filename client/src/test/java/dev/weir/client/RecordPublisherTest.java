// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import static org.assertj.core.api.Assertions.assertThat;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.grpc.Status;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.Flow;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.stream.IntStream;

/// Tests demand, offset commits and error signals of [RecordPublisher] against a [FakeNode].
@Timeout(60)
class RecordPublisherTest {

    private static final int RECORDS = 100;

    private final FakeGroupCoordinator group = new FakeGroupCoordinator(0);
    private final RecordingSubscriber subscriber = new RecordingSubscriber();
    private FakeNode node;
    private WeirClient client;
    private RecordPublisher publisher;

    @BeforeEach
    void start() throws Exception {
        node = new FakeNode(group);
        node.createTopic("t", 1);
        client = WeirClient.connect(node.address());
        try (var producer = client.producer(ProducerConfig.DEFAULT)) {
            for (var value : numbers(0, RECORDS)) {
                var _ = producer.send(ProducerRecord.ofUtf8("t", value));
            }
        }
        publisher = new RecordPublisher(client.consumer(ConsumerConfig.of("g", "t")));
    }

    @AfterEach
    void stop() {
        publisher.close();
        client.close();
        node.close();
    }

    @Test
    void deliversOnlyRequestedRecords() throws Exception {
        publisher.subscribe(subscriber);

        subscriber.subscription.request(2);
        subscriber.subscription.request(1);

        assertThat(subscriber.take(3)).isEqualTo(numbers(0, 3));
        publisher.close();
        assertThat(subscriber.signals).containsExactly("complete");
    }

    @Test
    void commitsDeliveredRecordsOnClose() throws Exception {
        publisher.subscribe(subscriber);

        subscriber.subscription.request(Long.MAX_VALUE);
        subscriber.subscription.request(Long.MAX_VALUE);

        assertThat(subscriber.take(RECORDS)).isEqualTo(numbers(0, RECORDS));
        publisher.close();
        assertThat(group.committed).containsEntry(0, (long) RECORDS);
    }

    @Test
    void commitsOnlyRecordsDeliveredBeforeCancel() throws Exception {
        publisher.subscribe(subscriber);
        subscriber.subscription.request(3);
        subscriber.take(3);

        subscriber.subscription.cancel();

        publisher.close();
        assertThat(subscriber.signals).isEmpty();
        assertThat(group.committed).containsEntry(0, 3L);
    }

    @Test
    void doesNotCommitRecordThatSubscriberFailedOn() throws Exception {
        subscriber.failAt = "2";
        publisher.subscribe(subscriber);

        subscriber.subscription.request(5);

        assertThat(subscriber.take(3)).containsExactly("0", "1", "failed at 2");
        publisher.close();
        assertThat(group.committed).containsEntry(0, 2L);
    }

    @Test
    void rejectsSecondSubscriber() throws Exception {
        publisher.subscribe(subscriber);
        var second = new RecordingSubscriber();

        publisher.subscribe(second);

        assertThat(second.take(1))
                .containsExactly("a RecordPublisher supports only one subscriber");
        subscriber.subscription.request(1);
        assertThat(subscriber.take(1)).containsExactly("0");
    }

    @Test
    void requestOfZeroSignalsError() throws Exception {
        publisher.subscribe(subscriber);

        subscriber.subscription.request(0);

        assertThat(subscriber.take(1))
                .containsExactly("the number of requested records must be positive, but is 0");
    }

    @Test
    void signalsGroupRejectionToSubscriber() throws Exception {
        publisher.subscribe(subscriber);
        subscriber.subscription.request(Long.MAX_VALUE);
        subscriber.take(RECORDS);

        group.rejection = FakeNode.status(Status.Code.PERMISSION_DENIED, "NOT_AUTHORIZED", 0);
        group.disconnectAll();

        assertThat(subscriber.take(1).getFirst()).contains("NOT_AUTHORIZED");
    }

    /// Records every signal as a string: a record's value, an error's message, or `complete`.
    private static final class RecordingSubscriber implements Flow.Subscriber<ConsumerRecord> {
        final BlockingQueue<String> signals = new LinkedBlockingQueue<>();
        Flow.Subscription subscription;
        String failAt = "none";

        @Override
        public void onSubscribe(Flow.Subscription subscription) {
            this.subscription = subscription;
        }

        @Override
        public void onNext(ConsumerRecord record) {
            var value = new String(record.record().valueBytes(), UTF_8);
            if (value.equals(failAt)) {
                throw new IllegalArgumentException("failed at " + value);
            }
            signals.add(value);
        }

        @Override
        public void onError(Throwable cause) {
            signals.add(cause.getMessage());
        }

        @Override
        public void onComplete() {
            signals.add("complete");
        }

        List<String> take(int count) throws InterruptedException {
            var taken = new ArrayList<String>();
            while (taken.size() < count) {
                taken.add(signals.take());
            }
            return taken;
        }
    }

    private static List<String> numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(String::valueOf).toList();
    }
}
