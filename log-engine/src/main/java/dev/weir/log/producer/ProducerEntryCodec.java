// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.producer;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/// Encodes a [ProducerEntry], the state of one producer in a partition, compactly and without loss.
/// An entry takes about 24 bytes if it describes one batch, and 46 bytes if it describes five. The
/// encoding must not change, because it is used not only in memory but also in producer snapshot
/// files (version 3).
///
/// | bytes | field |
/// |------:|---|
/// | 1 | length of the entry, including this byte; unsigned |
/// | 8 | producer ID |
/// | 1 | number of batches in the low three bits; flags in the other bits |
/// | varint | producer epoch |
/// | varint | time of the last append |
/// | varint | optional: offset of the transaction marker that started the epoch |
/// | varint | optional: hash of the user or client that is charged for the entry's memory |
/// | varints | for each batch: sequence numbers, offsets and timestamp, delta-encoded |
///
/// The flags tell which optional fields are present. Varints are zigzag-encoded.
final class ProducerEntryCodec {

    private static final int MAX_BYTES = 255;

    private static final int COUNT_MASK = 7;
    private static final int LIVE = 8;
    private static final int OPEN_TRANSACTION = 16;
    private static final int HAS_MARKER = 32;
    private static final int HAS_TAG = 64;

    /// Set unless the sequences are consecutive and each batch has one offset per sequence number.
    private static final int IRREGULAR = 128;

    private ProducerEntryCodec() {}

    /// Returns the length of the entry at `position`.
    static int lengthAt(byte[] bytes, int position) {
        return Byte.toUnsignedInt(bytes[position]);
    }

    /// Returns the [key][ProducerOwner#keyOf] of the entry at `position`.
    static long keyAt(byte[] bytes, int position) {
        long id = 0;
        for (int i = 1; i <= Long.BYTES; i++) {
            id = (id << Byte.SIZE) | Byte.toUnsignedLong(bytes[position + i]);
        }
        return ProducerOwner.keyOf(id);
    }

    static byte[] encode(ProducerEntry entry) {
        boolean hasTag = entry.tag() != ProducerOwner.tagOf(entry.producerId());
        boolean isIrregular = isIrregular(entry.batches());
        int flags =
                entry.batches().size()
                        | (entry.isLive() ? LIVE : 0)
                        | (entry.hasOpenTransaction() ? OPEN_TRANSACTION : 0)
                        | (entry.markerOffset() >= 0 ? HAS_MARKER : 0)
                        | (hasTag ? HAS_TAG : 0)
                        | (isIrregular ? IRREGULAR : 0);
        var out = ByteBuffer.allocate(MAX_BYTES);
        out.put((byte) 0).putLong(entry.producerId()).put((byte) flags);
        put(out, entry.epoch());
        put(out, entry.lastAppendMs());
        if (entry.markerOffset() >= 0) {
            put(out, entry.markerOffset());
        }
        if (hasTag) {
            put(out, entry.tag());
        }
        long offset = 0;
        long timestampMs = entry.lastAppendMs();
        boolean isFirst = true;
        for (var batch : entry.batches()) {
            if (isFirst || isIrregular) {
                put(out, batch.baseSequence());
            }
            put(out, batch.lastSequence() - batch.baseSequence());
            put(out, batch.baseOffset() - offset);
            if (isIrregular) {
                put(out, batch.lastOffset() - batch.baseOffset());
            }
            put(out, batch.timestampMs() - timestampMs);
            offset = batch.lastOffset();
            timestampMs = batch.timestampMs();
            isFirst = false;
        }
        out.put(0, (byte) out.position());
        return Arrays.copyOf(out.array(), out.position());
    }

    private static boolean isIrregular(List<ProducerBatchMetadata> batches) {
        for (int i = 0; i < batches.size(); i++) {
            var batch = batches.get(i);
            if (batch.lastOffset() - batch.baseOffset()
                            != (long) batch.lastSequence() - batch.baseSequence()
                    || (i > 0 && batch.baseSequence() != batches.get(i - 1).lastSequence() + 1)) {
                return true;
            }
        }
        return false;
    }

    /// Decodes the entry at the buffer's position, and advances the position.
    ///
    /// @throws IllegalArgumentException if a value is invalid
    /// @throws java.nio.BufferUnderflowException if the entry is incomplete
    static ProducerEntry decode(ByteBuffer in) {
        var _ = in.get();
        long producerId = in.getLong();
        int flags = Byte.toUnsignedInt(in.get());
        short epoch = (short) get(in);
        long lastAppendMs = get(in);
        long markerOffset = (flags & HAS_MARKER) != 0 ? get(in) : -1;
        int tag = (flags & HAS_TAG) != 0 ? (int) get(in) : ProducerOwner.tagOf(producerId);
        boolean isIrregular = (flags & IRREGULAR) != 0;
        int count = flags & COUNT_MASK;
        var batches = new ArrayList<ProducerBatchMetadata>(count);
        int sequence = 0;
        long offset = 0;
        long timestampMs = lastAppendMs;
        for (int i = 0; i < count; i++) {
            int baseSequence = i == 0 || isIrregular ? (int) get(in) : sequence + 1;
            int span = (int) get(in);
            long baseOffset = offset + get(in);
            sequence = baseSequence + span;
            offset = baseOffset + (isIrregular ? get(in) : span);
            timestampMs += get(in);
            batches.add(
                    new ProducerBatchMetadata(
                            baseSequence, sequence, baseOffset, offset, timestampMs));
        }
        return new ProducerEntry(
                producerId,
                epoch,
                batches,
                lastAppendMs,
                markerOffset,
                tag,
                (flags & LIVE) != 0,
                (flags & OPEN_TRANSACTION) != 0);
    }

    private static void put(ByteBuffer out, long value) {
        long rest = (value << 1) ^ (value >> 63);
        while ((rest & ~0x7FL) != 0) {
            out.put((byte) (rest | 0x80));
            rest >>>= 7;
        }
        out.put((byte) rest);
    }

    private static long get(ByteBuffer in) {
        long value = 0;
        for (int shift = 0; shift < Long.SIZE; shift += 7) {
            byte next = in.get();
            value |= (next & 0x7FL) << shift;
            if (next >= 0) {
                return (value >>> 1) ^ -(value & 1);
            }
        }
        throw new IllegalArgumentException("a varint in a producer entry is too long");
    }
}
