// SPDX-License-Identifier: Apache-2.0
package dev.weir.replica.shell;

import static dev.weir.replica.core.fetch.IsolationLevel.READ_COMMITTED;
import static dev.weir.replica.core.fetch.IsolationLevel.READ_UNCOMMITTED;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.log.producer.AbortedChunk;
import dev.weir.log.producer.AbortedTransaction;
import dev.weir.log.recovery.AbortedChunkFiles;
import dev.weir.log.sim.SimulatedDisk;
import dev.weir.record.Compression;
import dev.weir.record.EndMarker;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;
import dev.weir.record.RecordBatches;
import dev.weir.replica.FetchOutcome;
import dev.weir.replica.FetchParams;
import dev.weir.replica.ListOffsetsOutcome;
import dev.weir.replica.core.fetch.IsolationLevel;
import dev.weir.replica.core.fetch.OffsetInspection;
import dev.weir.replica.core.fetch.OffsetQuery;
import dev.weir.replica.core.partition.Durability;
import dev.weir.replica.core.produce.Acks;
import dev.weir.replica.core.transaction.OutcomeRun;
import dev.weir.replica.core.transaction.TransactionMessage;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalInt;

/// Tests what fetches and offset lookups return with `READ_COMMITTED` and `READ_UNCOMMITTED` when
/// the leader's log contains transactions.
class IsolatedReadsTest {

    private static final long A = 1L << 52;
    private static final long B = A + 1;

    private final List<ByteBuffer> batches = new ArrayList<>();
    private PartitionFixture leader;

    /// Adds a transactional batch with one record, whose timestamp rises with its offset.
    private void write(long producerId, int epoch, int sequence, String value) {
        var builder = new RecordBatchBuilder(Compression.NONE, 1 << 20);
        byte[] noKey = null;
        builder.tryAppend(
                TestBatches.WALL_MS + batches.size(),
                noKey,
                value.getBytes(StandardCharsets.UTF_8),
                List.of());
        batches.add(builder.producer(producerId, (short) epoch, sequence).transactional().build());
    }

    private void end(long producerId, int epoch, boolean isCommit) {
        batches.add(
                EndMarker.encode(producerId, (short) (epoch + 1), isCommit, TestBatches.WALL_MS));
    }

    private void writePlain(String value) {
        batches.add(TestBatches.at(TestBatches.WALL_MS + batches.size(), value));
    }

    /// Stores the batches, and elects a leader on that log.
    private void elect() {
        var writer = new PartitionFixture(new SimulatedDisk());
        writer.partition.log().append(batches, 0, TestBatches.WALL_MS);
        writer.partition.log().close();
        writer.directory.close();
        leader = PartitionFixture.leading(writer.disk, 1, Durability.FSYNC);
        leader.settle();
    }

    /// Delivers the outcome of a producer's first transaction. Its marker is not flushed yet.
    private void decide(long producerId, boolean isCommitted) {
        var run = new OutcomeRun(producerId, (short) 0, (short) 0, isCommitted, 1, false);
        leader.partition.onTransactionMessage(
                new TransactionMessage.Outcomes(PartitionFixture.ID, producerId, List.of(run)));
        leader.runWorkers();
    }

    private List<FetchOutcome> fetch(
            long offset,
            int maxBytes,
            boolean waits,
            IsolationLevel isolation,
            boolean listsAborted) {
        var outcomes = new ArrayList<FetchOutcome>();
        leader.partition.fetch(
                new FetchParams(
                        offset,
                        maxBytes,
                        OptionalInt.empty(),
                        waits,
                        false,
                        isolation,
                        listsAborted),
                outcomes::add);
        leader.runWorkers();
        return outcomes;
    }

    private FetchOutcome.Data read(long offset, IsolationLevel isolation) {
        return (FetchOutcome.Data) fetch(offset, 1 << 20, false, isolation, false).getFirst();
    }

    private static List<String> values(FetchOutcome outcome) {
        var values = new ArrayList<String>();
        for (var batch : RecordBatches.in(((FetchOutcome.Data) outcome).slice().buffer())) {
            assertThat(batch.computeCrc()).isEqualTo(batch.crc());
            if (!batch.isControl()) {
                values.addAll(TestBatches.values(batch.bytes()));
            }
        }
        return values;
    }

    private ListOffsetsOutcome list(OffsetQuery query) {
        var outcomes = new ArrayList<ListOffsetsOutcome>();
        leader.partition.listOffsets(query, OptionalInt.empty(), outcomes::add);
        leader.runWorkers();
        return outcomes.getFirst();
    }

    private long offset(OffsetQuery query) {
        return ((ListOffsetsOutcome.Found) list(query)).offset();
    }

    private void writeInterleaved() {
        write(A, 0, 0, "a-committed");
        write(B, 0, 0, "b-aborted");
        end(A, 0, true);
        write(A, 1, 0, "a-aborted");
        writePlain("plain");
        end(B, 0, false);
        write(B, 1, 0, "b-committed");
        end(A, 1, false);
        write(A, 2, 0, "a-again");
        end(B, 1, true);
        end(A, 2, true);
        elect();
    }

    @Test
    void committedReadOmitsAbortedBatchesFromEveryOffset() {
        writeInterleaved();

        assertThat(values(read(0, READ_COMMITTED)))
                .containsExactly("a-committed", "plain", "b-committed", "a-again");
        for (long offset = 1; offset < 11; offset++) {
            assertThat(values(read(offset, READ_COMMITTED)))
                    .noneMatch(value -> value.endsWith("aborted"));
            assertThat(read(offset, READ_COMMITTED).slice().nextOffset()).isEqualTo(11);
        }
    }

    @Test
    void uncommittedReadIncludesAbortedBatches() {
        writeInterleaved();

        assertThat(values(read(0, READ_UNCOMMITTED))).hasSize(6).contains("a-aborted", "b-aborted");
    }

    @Test
    void listsAbortedTransactionsThatOverlapTheBatches() {
        writeInterleaved();

        var all = (FetchOutcome.Data) fetch(0, 1 << 20, false, READ_COMMITTED, true).getFirst();
        var fromMarker =
                (FetchOutcome.Data) fetch(7, 1 << 20, false, READ_COMMITTED, true).getFirst();
        var first = (FetchOutcome.Data) fetch(0, 1, false, READ_COMMITTED, true).getFirst();

        assertThat(values(all)).hasSize(6);
        assertThat(all.aborted())
                .containsExactly(new AbortedTransaction(B, 1, 5), new AbortedTransaction(A, 3, 7));
        assertThat(fromMarker.aborted()).containsExactly(new AbortedTransaction(A, 3, 7));
        assertThat(first.aborted()).isEmpty();
    }

    @Test
    void readOfOnlyAbortedBatchesAdvancesWithAnEmptyBatch() {
        write(A, 0, 0, "aborted");
        write(B, 0, 0, "open");
        end(A, 0, false);
        elect();

        var data = read(0, READ_COMMITTED);

        assertThat(values(data)).isEmpty();
        assertThat(RecordBatch.at(data.slice().buffer(), 0).nextOffset()).isEqualTo(1);
        assertThat(data.lastStableOffset()).isEqualTo(1);
        assertThat(data.highWatermark()).isEqualTo(3);
    }

    /// Aborts so many transactions that they are only in a file, and returns that file.
    private Path writeFullChunk() {
        for (int epoch = 0; epoch < AbortedChunk.TRANSACTIONS; epoch++) {
            write(A, epoch, 0, "aborted");
            end(A, epoch, false);
        }
        writePlain("plain");
        elect();
        return leader
                .disk
                .list(PartitionFixture.DIRECTORY.resolve(PartitionFixture.ID.directoryName()))
                .stream()
                .filter(AbortedChunkFiles::isChunkFile)
                .findFirst()
                .orElseThrow();
    }

    @Test
    void readThatNeedsAnIndexFileRunsOnAReaderThread() {
        writeFullChunk();
        var queued = new ArrayList<Runnable>();
        leader.readers = queued::add;
        long operations = leader.disk.operations();

        var outcomes = fetch(0, 1 << 20, false, READ_COMMITTED, false);

        assertThat(leader.disk.operations()).isEqualTo(operations);
        assertThat(outcomes).isEmpty();
        queued.forEach(Runnable::run);
        assertThat(values(outcomes.getFirst())).containsExactly("plain");
    }

    @Test
    void readWaitsWhileALostIndexFileIsRebuilt() {
        var file = writeFullChunk();
        leader.disk.delete(file);

        var impatient = fetch(0, 1 << 20, false, READ_COMMITTED, true);
        while (!leader.retries.isEmpty()) {
            leader.retries.remove().run();
        }
        var outcomes = fetch(0, 1 << 20, false, READ_COMMITTED, false);

        assertThat(impatient).singleElement().isInstanceOf(FetchOutcome.Overloaded.class);
        assertThat(outcomes).isEmpty();
        assertThat(leader.partition.rebuildAbortedIndex(_ -> {})).isOne();
        leader.runWorkers();
        leader.retries.remove().run();
        assertThat(values(outcomes.getFirst())).containsExactly("plain");
    }

    @Test
    void committedReadWaitsUntilTheMarkerIsCommitted() {
        write(A, 0, 0, "open");
        writePlain("behind");
        elect();
        var committed = fetch(0, 1 << 20, true, READ_COMMITTED, false);
        var uncommitted = fetch(2, 1 << 20, true, READ_UNCOMMITTED, false);

        leader.produce("later", TestBatches.of("later"), Acks.ALL);
        leader.settle();
        assertThat(values(uncommitted.getFirst())).containsExactly("later");
        decide(A, true);
        assertThat(committed).isEmpty();
        assertThat(leader.partition.status().lastStableOffset()).isZero();
        leader.settle();

        assertThat(values(committed.getFirst())).startsWith("open", "behind");
        assertThat(leader.partition.status().lastStableOffset()).isEqualTo(4);
    }

    @Test
    void waitingReadOmitsTransactionThatIsAbortedMeanwhile() {
        write(A, 0, 0, "open");
        writePlain("behind");
        elect();
        var committed = fetch(0, 1 << 20, true, READ_COMMITTED, false);

        decide(A, false);
        leader.settle();

        assertThat(values(committed.getFirst())).containsExactly("behind");
        assertThat(leader.partition.contentAt(0).join())
                .isInstanceOf(OffsetInspection.Aborted.class);
        assertThat(leader.partition.contentAt(1).join())
                .isInstanceOf(OffsetInspection.Stored.class);
    }

    @Test
    void newLeaderReportsNoLastStableOffsetBeforeItsTransactionsAreRecovered() {
        write(A, 0, 0, "open");
        elect();
        var committed = new OffsetQuery.Latest(READ_COMMITTED);

        assertThat(list(committed)).isEqualTo(new ListOffsetsOutcome.HighWatermarkNotReady());
        assertThat(offset(new OffsetQuery.Latest(READ_UNCOMMITTED))).isEqualTo(1);
        assertThat(offset(new OffsetQuery.Earliest())).isZero();
        decide(A, true);
        leader.settle();

        assertThat(offset(committed)).isEqualTo(2);
    }

    @Test
    void offlineLeaderReportsNoLastStableOffsetBelowAnOpenTransaction() {
        write(A, 0, 0, "open");
        elect();

        leader.partition.onDirectoryFailed("broken");
        leader.runWorkers();

        assertThat(list(new OffsetQuery.Latest(READ_COMMITTED)))
                .isEqualTo(new ListOffsetsOutcome.LogDirOffline("broken"));
    }

    @Test
    void diagnosticsNameTheOldestOpenTransaction() {
        writePlain("before");
        write(B, 0, 0, "older");
        write(A, 0, 0, "newer");
        elect();

        var report = leader.partition.report();
        leader.runWorkers();

        assertThat(report.join().lastStableOffset()).isEqualTo(1);
        assertThat(report.join().blockingTransaction().orElseThrow().producer().producerId())
                .isEqualTo(B);
    }
}
