// SPDX-License-Identifier: Apache-2.0
package dev.weir.remote.format;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.record.Compression;
import dev.weir.record.RecordBatch;
import dev.weir.record.RecordBatchBuilder;

import org.junit.jupiter.api.Test;

import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;

class DataObjectTest {

    private static final ObjectId ID = new ObjectId(1, 2, 3);
    private static final int BATCH_BYTES = batch(0, 7, 10).remaining();

    /// Returns a transactional batch of two records, whose timestamps fall as the offsets rise.
    private static ByteBuffer batch(long offset, long producerId, int valueBytes) {
        var builder =
                new RecordBatchBuilder(Compression.NONE, 10_000)
                        .producer(producerId, (short) 0, 0)
                        .transactional();
        builder.tryAppend(1000 - offset, null, new byte[valueBytes], List.of());
        builder.tryAppend(1000 - offset, null, new byte[0], List.of());
        var batch = builder.build();
        RecordBatch.stamp(batch, batch.position(), offset, 5);
        return batch;
    }

    private static ByteBuffer join(ByteBuffer... parts) {
        var all = ByteBuffer.allocate(Stream.of(parts).mapToInt(ByteBuffer::remaining).sum());
        Stream.of(parts).forEach(part -> all.put(part.duplicate()));
        return all.flip();
    }

    private static byte[] bytes(DataObject object) {
        return join(object.content().toArray(ByteBuffer[]::new)).array();
    }

    private static List<ChunkEntry> index(DataEntry entry, byte[] bytes) {
        return ChunkIndex.decode(
                        entry, Arrays.copyOfRange(bytes, entry.indexPosition(), bytes.length))
                .chunks();
    }

    private static List<Chunk> chunks(DataEntry entry, byte[] bytes) {
        return index(entry, bytes).stream()
                .map(
                        chunk ->
                                Chunk.decode(
                                        chunk,
                                        ByteBuffer.wrap(
                                                bytes, chunk.position(), chunk.lengthBytes())))
                .toList();
    }

    private static DataObject fourChunks(long start, List<AbortedRange> aborted) {
        var builder = new DataObjectBuilder(start, 1);
        builder.add(
                join(
                        batch(start, 7, 10),
                        batch(start + 2, 8, 10),
                        batch(start + 4, 7, 10),
                        batch(start + 7, 7, 10)),
                aborted);
        return builder.build(ID, 99);
    }

    @Test
    void coversGapsLargeBatchesAndAStartInsideABatch() {
        var first = batch(0, 7, 10);
        var rest =
                join(first, batch(2, 7, 10), batch(10, 7, 1000), batch(12, 7, 10))
                        .position(BATCH_BYTES);
        var builder = new DataObjectBuilder(1, 2 * BATCH_BYTES);
        builder.add(first, List.of());
        builder.add(rest, List.of());
        var object = builder.build(ID, 99);
        var entry = object.entry();
        var bytes = bytes(object);

        assertThat(entry)
                .extracting(
                        DataEntry::endOffset, DataEntry::lastLeaderEpoch, DataEntry::maxTimestampMs)
                .containsExactly(14L, 5, 1000L);
        assertThat(entry.objectBytes()).isEqualTo(bytes.length);
        assertThat(entry.sizeBytes()).isEqualTo(rest.limit());
        assertThat(index(entry, bytes))
                .extracting(ChunkEntry::startOffset)
                .containsExactly(1L, 4L, 12L);
        assertThat(
                        join(
                                chunks(entry, bytes).stream()
                                        .map(Chunk::batches)
                                        .toArray(ByteBuffer[]::new)))
                .isEqualTo(join(first, rest));
    }

    @Test
    void listsAnAbortedTransactionInEachChunkThatHasOneOfItsBatches() {
        var aborted = List.of(new AbortedRange(7, 3, 16));
        var object = fourChunks(10, aborted);
        assertThat(chunks(object.entry(), bytes(object)))
                .extracting(Chunk::aborted)
                .containsExactly(aborted, List.of(), aborted, List.of());
    }

    @Test
    void rejectsOverlappingBatches() {
        var builder = new DataObjectBuilder(0, 1);
        builder.add(batch(0, 7, 10), List.of());
        assertThatThrownBy(() -> builder.add(batch(1, 7, 10), List.of()))
                .isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void detectsAChangeOfAnyByte() {
        var object = fourChunks(0, List.of(new AbortedRange(7, 0, 6)));
        for (var i = 0; i < object.entry().objectBytes(); i++) {
            var bytes = bytes(object);
            bytes[i] ^= 1;
            assertThatThrownBy(() -> chunks(object.entry(), bytes))
                    .isInstanceOf(RemoteFormatException.class);
        }
    }

    @Test
    void detectsIntactPartsOfAnotherObject() {
        var object = fourChunks(0, List.of());
        var other = bytes(fourChunks(100, List.of()));
        var chunk = index(object.entry(), bytes(object)).getFirst();
        assertThatThrownBy(() -> index(object.entry(), other))
                .isInstanceOf(RemoteFormatException.class);
        assertThatThrownBy(
                        () -> Chunk.decode(chunk, ByteBuffer.wrap(other, 0, chunk.lengthBytes())))
                .hasMessageContaining("offsets 0 to 1");
    }
}
