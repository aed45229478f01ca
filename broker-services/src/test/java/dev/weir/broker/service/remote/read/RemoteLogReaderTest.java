// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.remote.read;

import static dev.weir.broker.service.remote.read.RemoteReadFixture.batch;
import static dev.weir.broker.service.remote.read.RemoteReadFixture.send;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.AbortedTransaction;
import dev.weir.remote.format.AbortedRange;
import dev.weir.remote.format.DataEntry;
import dev.weir.remote.format.ObjectKind;
import dev.weir.replica.RemoteReader;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.util.ArrayDeque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;

class RemoteLogReaderTest {

    private final RemoteReadFixture node = new RemoteReadFixture();
    private final RemoteReadFixture.Log log = node.newLog();

    @AfterEach
    void idleReaderHoldsNoMemoryOrTimer() {
        for (int i = 0; i < 5; i++) {
            node.runDownloads();
            node.time.advance(ChunkCache.IDLE_MS);
        }
        assertThat(node.usedBytes()).isZero();
        assertThat(node.time.pendingTimers()).isZero();
    }

    @Test
    void downloadOutlivesItsFetchesAndRunsOnce() {
        log.upload(1, 4);
        for (int download = 0; download < 3; download++) {
            for (int fetch = 0; fetch < 4; fetch++) {
                var loading =
                        (RemoteReader.Loading) node.reader.read(log.request(0, Long.MIN_VALUE, 1));
                long queueBytes = node.budgets.queue().usedBytes();
                var wait = loading.download().await();
                node.time.advance(500);
                wait.cancel(false);
                assertThat(node.budgets.queue().usedBytes()).isEqualTo(queueBytes);
            }
            node.runRound();
        }
        assertThat(send(log.read(0).resultNow())).isZero();
        assertThat(node.gets()).isEqualTo(3);
    }

    @Test
    void readersThatExceedTheCacheDownloadEachChunkOnce() {
        var logs = Stream.generate(() -> node.newLog().upload(1, 1)).limit(200).toList();
        var ready = new ArrayDeque<RemoteReadFixture.Log>();
        for (var each : logs) {
            // Like a Kafka fetch session, release the first result and read again later.
            var _ =
                    each.read(0)
                            .thenAccept(
                                    result -> {
                                        ((RemoteReader.Batches) result).slice().release();
                                        ready.add(each);
                                    });
        }
        for (int i = 0; i < logs.size(); i++) {
            node.runDownloads();
            assertThat(node.budgets.chunks().usedBytes())
                    .isLessThan(node.budgets.chunks().limitBytes());
            assertThat(send(ready.remove().read(0).resultNow())).isZero();
        }
        assertThat(node.gets()).isEqualTo(3 * 200);
    }

    @Test
    void stalledReadersOfOneUserLeaveThreadsAndMemoryForAnother() {
        log.upload(1, 100);
        send(node.finish(log.read(0)));
        LongStream.range(1, 100)
                .forEach(offset -> node.reader.read(log.request(offset, Long.MIN_VALUE, 1)));
        var other = node.newLog().upload(1, 2);
        other.owner = RemoteReadFixture.BOB;

        int busyThreads = node.running.size();
        var first = other.read(0);
        assertThat(node.running)
                .hasSize(busyThreads + 1)
                .hasSizeLessThanOrEqualTo(node.maxDownloads());
        node.runDownloads();
        var second = log.readBy(RemoteReadFixture.BOB).read(99);
        node.runDownloads();

        assertThat(node.reader.queuedDownloads()).isPositive();
        assertThat(send(first.resultNow())).isZero();
        assertThat(send(second.resultNow())).isEqualTo(99);
    }

    @Test
    void refusesOnlyTheUserWhoseReadsFillTheQueue() {
        log.upload(1, 1);
        var reads = Stream.generate(() -> log.read(0)).limit(2_000).toList();
        assertThat(reads.getLast()).isCompletedWithValue(DownloadScheduler.QUEUE_FULL);
        assertThat(send(node.finish(log.readBy(RemoteReadFixture.BOB).read(0)))).isZero();
        reads.stream()
                .map(CompletableFuture::resultNow)
                .filter(RemoteReader.Batches.class::isInstance)
                .forEach(RemoteReadFixture::send);
    }

    @Test
    void replayReadsAheadAcrossObjectsAndPages() {
        log.upload(20, 16);
        int rounds = 0;
        for (long offset = 0; offset < 320; offset++) {
            var read = log.read(offset, Long.MIN_VALUE, 1 << 20);
            for (; !read.isDone() && !node.running.isEmpty(); rounds++) {
                node.runRound();
            }
            assertThat(send(read.resultNow())).isEqualTo(offset);
        }
        assertThat(rounds).isLessThan(320 / 10);
        assertThat(node.gets()).isLessThan(320 / 2);
    }

    /// The reader takes three quarters of the largest window during each round trip.
    @Test
    void fastReplayDoesNotWaitAtEachObject() {
        log.upload(40, 19);
        var _ = replay(0, 190, 14);
        assertThat(replay(190, 760, 14)).isLessThan(10);
    }

    @Test
    void windowShrinksWhenTheReaderSlowsDown() {
        log.upload(8, 50);
        var _ = replay(0, 100, Integer.MAX_VALUE);
        assertThat(replay(100, 300, 1)).isLessThanOrEqualTo(1);
        node.runDownloads();
        assertThat(send(log.read(305).resultNow())).isEqualTo(305);
        assertThat(node.reader.read(log.request(310, Long.MIN_VALUE, 1)))
                .isInstanceOf(RemoteReader.Loading.class);
    }

    /// Reads at a limited speed, and returns the number of round trips that it has waited for.
    private int replay(long startOffset, long endOffset, int chunksPerRound) {
        int waits = 0;
        int chunks = 0;
        for (long offset = startOffset; offset < endOffset; offset++) {
            var read = log.read(offset, Long.MIN_VALUE, 1 << 20);
            for (; !read.isDone() && !node.running.isEmpty(); waits++) {
                node.runRound();
                chunks = 0;
            }
            assertThat(send(read.resultNow())).isEqualTo(offset);
            if (++chunks % chunksPerRound == 0) {
                node.runRound();
            }
        }
        return waits;
    }

    @Test
    void evictedChunkIsNotOverwrittenWhileItIsBeingSent() {
        send(node.finish(log.upload(1, 200).read(0)));
        var unsent = log.read(0).resultNow();
        var _ = replay(1, 200, 1);
        assertThat(send(unsent)).isZero();
    }

    @Test
    void replayReadsAheadIfEachObjectHasOneChunk() {
        log.upload(200, 1);
        int rounds = 0;
        for (long offset = 0; offset < 200; offset++) {
            var read = log.read(offset, Long.MIN_VALUE, 1 << 20);
            for (; !read.isDone() && !node.running.isEmpty(); rounds++) {
                node.runRound();
            }
            assertThat(send(read.resultNow())).isEqualTo(offset);
        }
        assertThat(rounds).isLessThan(100);
    }

    /// A share delivery reads like this, and so does a sessionless fetch that also has live
    /// records.
    @Test
    void readerThatNeverWaitsFindsItsRecordsAtTheSecondAttempt() {
        var requests =
                Stream.generate(() -> node.newLog().upload(1, 1).request(0, Long.MIN_VALUE, 1))
                        .limit(30)
                        .toList();
        requests.forEach(node.reader::read);
        node.runDownloads();
        assertThat(requests)
                .map(node.reader::read)
                .hasOnlyElementsOfType(RemoteReader.Batches.class)
                .allMatch(result -> send(result) == 0);
    }

    /// The fixture has about the memory for indexes of a node with a heap of 100 MB.
    @Test
    void runningDownloadsOfManifestsDoNotEvictTheIndexes() {
        var logs = Stream.generate(() -> node.newLog().upload(1, 2)).limit(30).toList();
        send(node.finish(log.upload(1, 2).read(0)));
        logs.stream().map(each -> each.read(0)).toList().forEach(read -> send(node.finish(read)));
        long gets = node.gets();
        send(node.finish(log.read(1)));
        assertThat(node.gets() - gets).isOne();
    }

    @Test
    void userWithABacklogDoesNotEvictTheChunkThatAnotherIsReading() {
        var other = node.newLog().upload(1, 1).readBy(RemoteReadFixture.BOB);
        send(node.finish(other.read(0)));
        send(node.finish(log.upload(1, 100).read(0)));
        LongStream.range(1, 100)
                .forEach(offset -> node.reader.read(log.request(offset, Long.MIN_VALUE, 1)));
        node.runDownloads();
        assertThat(send(other.read(0).resultNow())).isZero();
    }

    @Test
    void doesNotReadAheadIntoTheLocalLog() {
        log.upload(1, 40).localStartOffset = 10;
        LongStream.range(0, 10)
                .forEach(offset -> send(node.finish(log.read(offset, Long.MIN_VALUE, 1 << 20))));
        assertThat(node.budgets.chunks().usedBytes())
                .isLessThanOrEqualTo(10L * RemoteReadFixture.CHUNK_BYTES);
    }

    @Test
    void listsAbortedTransactionsOfTheFirstOfManyObjectsWithoutFurtherRequests() {
        log.upload(List.of(batch(0, 0, 1)), List.of(new AbortedRange(7, 0, 5_000)));
        LongStream.range(1, 1_000)
                .forEach(offset -> log.upload(List.of(batch(offset, 0, 1)), List.of()));
        var result = (RemoteReader.Batches) node.finish(log.read(0));
        send(result);
        assertThat(result.aborted()).containsExactly(new AbortedTransaction(7, 0, 5_000));
        assertThat(node.gets()).isEqualTo(4);
    }

    @Test
    void omitsTransactionThatWasAbortedBeforeTheRequestedOffset() {
        log.upload(List.of(batch(0, 0, 1), batch(2, 0, 1)), List.of(new AbortedRange(7, 0, 1)));
        var result = (RemoteReader.Batches) node.finish(log.read(2));
        assertThat(send(result)).isEqualTo(2);
        assertThat(result.aborted()).isEmpty();
    }

    /// Compaction removed the requested offset before the topic was tiered:
    /// <https://github.com/apache/kafka/pull/15060>
    @Test
    void continuesInTheNextObjectAfterAGapFromCompaction() {
        log.upload(List.of(batch(0, 0, 1)), List.of()).upload(List.of(batch(90, 0, 1)), List.of());
        assertThat(send(node.finish(log.read(1)))).isEqualTo(90);
    }

    @Test
    void readsBatchThatIsLargerThanTheCache() {
        log.upload(List.of(batch(0, 0, 3 << 20), batch(1, 0, 3 << 20)), List.of());
        assertThat(send(node.finish(log.read(0, Long.MIN_VALUE, 100)))).isZero();
        assertThat(send(node.finish(log.read(1)))).isOne();
    }

    /// A timestamp is looked up when the start offset is inside a page:
    /// <https://github.com/redpanda-data/redpanda/pull/27952>
    @Test
    void findsUnorderedTimestampsLikeALinearSearch() {
        var random = new Random(1);
        var times = random.longs(120, 0, 1_000).toArray();
        for (int first = 0; first < times.length; first += 6) {
            log.upload(
                    IntStream.range(first, first + 6)
                            .mapToObj(i -> batch(i, times[i], 15_000))
                            .toList(),
                    List.of());
        }
        for (int i = 0; i < 500; i++) {
            int from = random.nextInt(times.length);
            long timeMs = random.nextLong(700, 1_010);
            var result = node.finish(log.read(from, timeMs, 1));
            assertThat(result instanceof RemoteReader.NoMatch ? -1 : send(result))
                    .isEqualTo(
                            IntStream.range(from, times.length)
                                    .filter(at -> times[at] >= timeMs)
                                    .findFirst()
                                    .orElse(-1));
        }
    }

    /// A timestamp after the last record is looked up:
    /// <https://github.com/redpanda-data/redpanda/issues/16479>
    @Test
    void timestampLookupNeedsFourRequestsOrNoneAfterTheLastRecord() {
        log.upload(20, 4);
        assertThat(log.read(0, 80, 1)).isCompletedWithValue(new RemoteReader.NoMatch());
        assertThat(node.running).isEmpty();
        assertThat(send(node.finish(log.read(0, 50, 1)))).isEqualTo(50);
        assertThat(node.gets()).isEqualTo(4);
    }

    @Test
    void reportsMissingObjectWithItsOffsetsUntilItIsRestored() {
        log.upload(3, 2);
        var object = node.store.get(log.dataKey(1), 1 << 20);
        node.store.delete(log.dataKey(1));
        assertThat(node.finish(log.read(2)))
                .isEqualTo(
                        new RemoteReader.Corrupt(
                                4, "offsets 2 to 3 are missing or corrupt in tiered storage"));
        assertThat(node.unreadableOffsets).containsExactly(3L);
        assertThat(send(node.finish(log.read(4)))).isEqualTo(4);
        node.time.advance(10 * DownloadFailures.REPORT_MS);
        assertThat(node.reader.failures()).hasSize(1);

        node.store.put(log.dataKey(1), object);
        assertThat(send(node.finish(log.read(2)))).isEqualTo(2);
        assertThat(node.reader.failures()).isEmpty();
    }

    @Test
    void corruptByteAffectsOnlyItsChunk() {
        log.upload(1, 3);
        Objects.requireNonNull(node.store.objects().get(log.dataKey(0)))[
                        RemoteReadFixture.CHUNK_BYTES + 500] ^=
                1;
        assertThat(send(node.finish(log.read(0, Long.MIN_VALUE, 1 << 20)))).isZero();
        assertThat(node.finish(log.read(1)))
                .isEqualTo(
                        new RemoteReader.Corrupt(
                                2, "offsets 1 to 1 are missing or corrupt in tiered storage"));
        assertThat(send(node.finish(log.read(2)))).isEqualTo(2);
    }

    @Test
    void tellsTheLeaderOfCorruptPagesButNotOfCorruptData() {
        log.upload(9, 1);
        node.store.put(log.dataKey(0), new byte[3]);
        node.store.put(log.key(ObjectKind.PAGE, log.manifest.pages().getFirst().id()), new byte[3]);

        assertThat(node.finish(log.read(8))).isInstanceOf(RemoteReader.Corrupt.class);
        assertThat(node.unreadableOffsets).isEmpty();

        assertThat(node.finish(log.read(0))).isInstanceOf(RemoteReader.Corrupt.class);
        assertThat(node.unreadableOffsets).containsExactly(7L);
    }

    @Test
    void reportsRangeThatWasLostBeforeItsUpload() {
        log.upload(1, 1).commit(DataEntry.lost(1, 5, 0, 0)).upload(1, 1);
        assertThat(send(node.finish(log.read(0, Long.MIN_VALUE, 1 << 20)))).isZero();
        assertThat(node.finish(log.read(1)))
                .isEqualTo(
                        new RemoteReader.Corrupt(
                                5,
                                "offsets 1 to 4 were lost before their upload to tiered storage"));
    }

    @Test
    void retriesWithTheNewestManifestIfAnObjectWasReplaced() {
        var empty = log.manifest;
        log.upload(2, 1);
        send(node.finish(log.read(0)));
        node.store.objects().clear();
        log.manifest = empty;
        log.upload(1, 2);
        assertThat(send(node.finish(log.read(1)))).isOne();
        assertThat(node.reader.failures()).isEmpty();
        assertThat(node.unreadableOffsets).isEmpty();
    }

    @Test
    void missingManifestIsRetriable() {
        log.upload(1, 2);
        node.store.objects().clear();
        assertThat(node.finish(log.read(0)))
                .isEqualTo(
                        new RemoteReader.Unavailable(
                                "the manifest for offsets 0 to 1 is missing or corrupt"));
    }

    @Test
    void doesNotServeChunksOfAnEarlierLeaderEpoch() {
        var empty = log.manifest;
        send(node.finish(log.upload(1, 1).read(0)));
        log.manifest = empty;
        log.leaderEpoch++;
        assertThat(send(node.finish(log.upload(List.of(batch(3, 0, 1)), List.of()).read(0))))
                .isEqualTo(3);
    }

    @Test
    void outageIsRetriableAndIsReportedUntilAReadSucceeds() {
        log.upload(1, 1);
        node.store.setAvailable(false);
        long startMs = node.time.monotonicMs();
        for (int i = 0; i < 3; i++) {
            assertThat(node.finish(log.read(0))).isInstanceOf(RemoteReader.Unavailable.class);
        }
        assertThat(node.time.monotonicMs() - startMs)
                .isGreaterThanOrEqualTo(3 * DownloadScheduler.BACKOFF_MS);
        assertThat(node.reader.failures()).hasSize(1);

        node.store.setAvailable(true);
        assertThat(send(node.finish(log.read(0)))).isZero();
        assertThat(node.reader.failures()).isEmpty();
    }

    @Test
    void hungStoreIsReportedAndEndsTheWait() {
        var read = log.upload(1, 1).read(0);
        node.time.advance(10_000);
        assertThat(node.reader.failures()).hasSize(1);
        node.time.advance(DownloadScheduler.MAX_WAIT_MS);
        assertThat(read.resultNow()).isInstanceOf(RemoteReader.Unavailable.class);
    }

    @Test
    void limitsTheDownloadRate() {
        node.bytesPerSecond = 4L * RemoteReadFixture.CHUNK_BYTES;
        log.upload(4, 16);
        long startMs = node.time.monotonicMs();
        LongStream.range(0, 64)
                .forEach(offset -> send(node.finish(log.read(offset, Long.MIN_VALUE, 1 << 20))));
        assertThat(node.time.monotonicMs() - startMs).isBetween(14_000L, 16_000L);
    }

    @Test
    void closeFreesTheMemoryOfRunningDownloads() {
        send(node.finish(log.upload(1, 3).read(0)));
        var read = log.read(1);
        node.reader.close();
        node.runDownloads();
        assertThat(read.resultNow()).isInstanceOf(RemoteReader.Unavailable.class);
        assertThat(node.usedBytes()).isZero();
    }
}
