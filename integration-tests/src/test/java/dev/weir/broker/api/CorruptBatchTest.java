// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.api;

import static dev.weir.broker.TestTransactionalProducer.CALLER;
import static dev.weir.broker.api.TestApiClient.batch;
import static dev.weir.broker.api.TestApiClient.rejection;
import static dev.weir.testkit.Await.await;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.weir.api.v1.ConsumeResponse;
import dev.weir.api.v1.ConsumeStart;
import dev.weir.api.v1.ReadRequest;
import dev.weir.api.v1.SearchRequest;
import dev.weir.api.v1.StartPosition;
import dev.weir.api.v1.Subscription;
import dev.weir.broker.TestCluster;
import dev.weir.broker.TestNode;
import dev.weir.broker.TestShareMember;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.service.group.share.core.ShareGroupSnapshot;
import dev.weir.client.ClientException;
import dev.weir.client.ConsumerConfig;
import dev.weir.client.WeirClient;

import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.TreeSet;

/// Tests reads and consumer groups that reach a stored batch with a flipped bit. Offsets 2 to 4 are
/// corrupt; offsets 0, 1 and 5 are intact.
@Timeout(60)
class CorruptBatchTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(20);

    private static TestNode node;

    @BeforeAll
    static void start(@TempDir Path directory) {
        node = TestCluster.singleNode(directory);
        var client = new TestApiClient(node.channel());
        var topic = client.createTopic("rots", 1);
        client.append(topic, batch("a", "b"));
        client.append(topic, batch("needle", "c", "d"));
        // A smaller log would be read completely when it is opened, and rejected as corrupt.
        client.append(topic, batch("e".repeat(20_000)));
        try (var member = new TestShareMember(node.node(), "workers", "rots")) {
            assertThat(member.fetch(List.of(), 1, 0).join().deliveries()).isEmpty();
            await("the scan").until(() -> shareState().nextOffset() == 6);
        }
        node.restart(() -> flipBitIn("needle", directory.resolve("data")));
    }

    @AfterAll
    static void stop() {
        node.close();
    }

    @Test
    void readOfCorruptBatchReportsNextOffset() {
        var rejection =
                rejection(
                        () ->
                                new TestApiClient(node.channel())
                                        .fetch()
                                        .read(
                                                ReadRequest.newBuilder()
                                                        .setTopic(TestApiClient.topic("rots"))
                                                        .setStart(
                                                                StartPosition.newBuilder()
                                                                        .setOffset(2))
                                                        .build()));

        assertThat(rejection.reason()).isEqualTo(ErrorReason.STORED_BATCH_CORRUPT);
        assertThat(rejection.metadata("offset")).isEqualTo("2");
        assertThat(rejection.metadata("next_offset")).isEqualTo("5");
        assertThat(rejection.status().getMessage()).contains("rots-0", "resume at offset 5");
    }

    @Test
    void searchContinuesPastCorruptBatchAndCountsItsRecords() {
        var fetch = new TestApiClient(node.channel()).fetch();
        var request = SearchRequest.newBuilder().setTopic(TestApiClient.topic("rots"));
        for (boolean isOldestFirst : List.of(false, true)) {
            var response = fetch.search(request.setOldestFirst(isOldestFirst).build());

            assertThat(response.getRecordsCount()).isEqualTo(3);
            assertThat(response.getFilterCounts().getUndecodableRecords()).isEqualTo(3);
        }
    }

    @Test
    void consumeStreamStopsAtCorruptBatchUnlessSkipping() throws InterruptedException {
        var start =
                ConsumeStart.newBuilder()
                        .setGroup("stub")
                        .setSubscription(Subscription.newBuilder().addTopics("rots"));
        var first = new TestConsumeStream(node.channel(), start.build());
        var delivery = (ConsumeResponse) first.next();
        assertThat(delivery.getRecordsCount()).isEqualTo(2);
        first.processed(delivery);
        assertThat(first.next()).isEqualTo(ErrorReason.STORED_BATCH_CORRUPT);
        assertThat(new TestConsumeStream(node.channel(), start.build()).next())
                .as("no record is redelivered or skipped")
                .isEqualTo(ErrorReason.STORED_BATCH_CORRUPT);

        var skipping = new TestConsumeStream(node.channel(), start.setSkipCorrupt(true).build());

        var rest = (ConsumeResponse) skipping.next();
        assertThat(rest.getRecords(0).getOffset()).isEqualTo(5);
        skipping.processed(rest);
        skipping.end();
    }

    @Test
    void consumerStopsAtCorruptBatchUnlessSkipping() {
        try (var client = WeirClient.connect("127.0.0.1:" + node.node().port())) {
            try (var consumer = client.consumer(ConsumerConfig.of("java", "rots"))) {
                assertThat(consumer.poll(TIMEOUT)).hasSize(2);
                for (int i = 0; i < 2; i++) {
                    assertThat(
                                    catchThrowableOfType(
                                            ClientException.CorruptBatch.class,
                                            () -> consumer.poll(TIMEOUT)))
                            .hasMessageContainingAll("rots-0", "offset 2", "--to-offset 5");
                }
            }
            var skipping = ConsumerConfig.builder("java").topics("rots").skipCorrupt().build();
            try (var consumer = client.consumer(skipping)) {
                assertThat(consumer.poll(TIMEOUT).getFirst().offset()).isEqualTo(5);
                assertThat(consumer.skippedBatches()).isEqualTo(1);
            }
        }
    }

    @Test
    void shareGroupReportsABatchThatItHasScannedAndDeliversTheOthers() {
        var offsets = new TreeSet<Long>();
        try (var member = new TestShareMember(node.node(), "workers", "rots")) {
            await().untilAsserted(
                            () -> {
                                var response = member.fetch(List.of(), 10, 100).get();
                                TestShareMember.recordsOf(response)
                                        .forEach(each -> offsets.add(each.offset()));
                                assertThat(offsets).containsExactly(0L, 1L, 5L);
                                assertThat(shareState().scanFailure())
                                        .contains("corrupt batch at offset 2");
                            });
            assertThat(shareState().counts().unfinished()).isEqualTo(6);
        }
    }

    private static ShareGroupSnapshot.PartitionState shareState() {
        var admin = TestShareMember.servicesOf(node.node()).admin();
        return admin.describe("workers", false, CALLER).join().group().partitions().getFirst();
    }

    private static void flipBitIn(String value, Path directory) {
        try (var files = Files.walk(directory)) {
            for (var path : files.filter(Files::isRegularFile).toList()) {
                var bytes = Files.readAllBytes(path);
                int at = new String(bytes, StandardCharsets.ISO_8859_1).indexOf(value);
                if (at >= 0) {
                    bytes[at] ^= 1;
                    Files.write(path, bytes);
                    return;
                }
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        throw new AssertionError("no file contains " + List.of(value));
    }
}
