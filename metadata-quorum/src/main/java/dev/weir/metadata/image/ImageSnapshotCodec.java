// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.image;

import com.google.protobuf.CodedOutputStream;

import dev.weir.common.timeline.TimelineHistory;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.codec.MetadataRecordCodec;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.v1.Envelope;
import dev.weir.metadata.v1.SnapshotChunk;
import dev.weir.metadata.v1.SnapshotEnd;
import dev.weir.metadata.v1.SnapshotFrame;
import dev.weir.metadata.v1.SnapshotHeader;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.util.Iterator;
import java.util.NoSuchElementException;
import java.util.Optional;
import java.util.zip.CRC32C;

/// Serializes and deserializes a [ClusterImage] as a metadata snapshot. The caller is responsible
/// for files and fsync.
///
/// A snapshot is a sequence of frames, each preceded by its length (4 bytes, big-endian): a header,
/// chunks of records, and an end frame with the record count and a CRC-32C of all preceding bytes.
/// Equal images produce identical bytes. See `docs/internals/formats.md`, "Metadata records".
public final class ImageSnapshotCodec {

    private static final int VERSION = 1;

    /// The size at which a chunk is closed. Its last record may exceed it.
    private static final int CHUNK_BYTES = 64 * 1024;

    /// Far above the size of any valid frame. Larger frames are rejected before memory is
    /// allocated.
    private static final int MAX_FRAME_BYTES = 1024 * 1024;

    private ImageSnapshotCodec() {}

    /// Writes `image`, including its offset and activation. Does not flush or close `out`.
    ///
    /// @throws IOException if writing fails
    public static void write(ClusterImage image, OutputStream out) throws IOException {
        for (var frames = frames(image); frames.hasNext(); ) {
            out.write(frames.next());
        }
    }

    /// Returns the bytes of [#write], one frame with its length at a time. Each frame is encoded
    /// when it is requested, so a large image needs no buffer of its size.
    public static Iterator<byte[]> frames(ClusterImage image) {
        return new FrameEncoder(image);
    }

    /// Reads a snapshot, up to and including its end frame. Does not close `in`.
    ///
    /// @throws IOException if reading fails
    /// @throws dev.weir.metadata.UnknownRecordException if a record's type or version is unknown
    /// @throws MalformedMetadataException if the snapshot is incomplete or corrupt
    public static ClusterImage read(InputStream in) throws IOException {
        var reader = new FrameReader(in);
        var first = reader.next();
        if (!first.hasHeader()) {
            throw new MalformedMetadataException("the snapshot does not begin with a header");
        }
        var header = first.getHeader();
        if (header.getVersion() != VERSION) {
            throw new MalformedMetadataException(
                    "unsupported snapshot version " + header.getVersion());
        }
        var replay = new ImageBuilder(ClusterImage.EMPTY);
        var recordCount = 0L;
        while (true) {
            var crc = reader.crc();
            var frame = reader.next();
            switch (frame.getFrameCase()) {
                case CHUNK -> {
                    recordCount += frame.getChunk().getRecordsCount();
                    frame.getChunk().getRecordsList().forEach(envelope -> replay(replay, envelope));
                }
                case END -> {
                    check(frame.getEnd(), recordCount, crc);
                    return image(header, replay);
                }
                case HEADER, FRAME_NOT_SET ->
                        throw new MalformedMetadataException(
                                "unexpected snapshot frame of type " + frame.getFrameCase());
            }
        }
    }

    private static SnapshotHeader header(ClusterImage image) {
        var header = SnapshotHeader.newBuilder();
        var history = image.activation().timelines();
        history.formationId().map(MetadataProtoConverter::bytes).ifPresent(header::setFormationId);
        for (var timeline : history.timelines()) {
            header.addTimelinesBuilder()
                    .setId(MetadataProtoConverter.bytes(timeline.id()))
                    .setBranchOffset(timeline.branchOffset());
        }
        return header.setVersion(VERSION)
                .setOffset(image.offset())
                .setTerm(image.activation().term())
                .setActivationId(image.activation().activationId())
                .setLastSeq(image.activation().lastSeq())
                .setLastRegistrationNumber(image.brokers().lastRegistrationNumber())
                .setNextProducerId(image.nextProducerId())
                .build();
    }

    private static void replay(ImageBuilder replay, Envelope envelope) {
        MetadataRecord record = MetadataRecordCodec.decode(envelope);
        try {
            replay.replay(record);
        } catch (IllegalStateException e) {
            throw new MalformedMetadataException("the snapshot contains inconsistent records", e);
        }
    }

    private static void check(SnapshotEnd end, long recordCount, int crc) {
        if (end.getRecordCount() != recordCount || end.getCrc() != crc) {
            throw new MalformedMetadataException(
                    "the snapshot has %d records and CRC %08x, but its end frame specifies %d records and CRC %08x"
                            .formatted(recordCount, crc, end.getRecordCount(), end.getCrc()));
        }
    }

    private static TimelineHistory timelines(SnapshotHeader header) {
        try {
            return new TimelineHistory(
                    Optional.of(header.getFormationId())
                            .filter(id -> !id.isEmpty())
                            .map(MetadataProtoConverter::id),
                    header.getTimelinesList().stream()
                            .map(
                                    each ->
                                            new TimelineHistory.Timeline(
                                                    MetadataProtoConverter.id(each.getId()),
                                                    each.getBranchOffset()))
                            .toList());
        } catch (IllegalArgumentException e) {
            throw new MalformedMetadataException("the snapshot header has invalid timelines", e);
        }
    }

    private static ClusterImage image(SnapshotHeader header, ImageBuilder replay) {
        var activation =
                new ControllerActivationState(
                        header.getTerm(),
                        header.getActivationId(),
                        header.getLastSeq(),
                        timelines(header));
        var image = replay.image(header.getOffset(), activation);
        if (header.getLastRegistrationNumber() < image.brokers().lastRegistrationNumber()) {
            throw new MalformedMetadataException(
                    "the last registration number in the snapshot header is lower than that of a"
                            + " broker in the snapshot");
        }
        return new ClusterImage(
                image.offset(),
                image.activation(),
                image.features(),
                image.topics(),
                new BrokersImage(
                        image.brokers().byId(),
                        header.getLastRegistrationNumber(),
                        image.brokers().memberships()),
                image.configs(),
                image.security(),
                header.getNextProducerId());
    }

    /// Encodes the frames of one image and maintains the CRC of all their bytes.
    private static final class FrameEncoder implements Iterator<byte[]> {
        private final ClusterImage image;
        private final Iterator<MetadataRecord> records;
        private final CRC32C crc = new CRC32C();
        private long recordCount;
        private boolean isStarted;
        private boolean isEnded;

        FrameEncoder(ClusterImage image) {
            this.image = image;
            records = ImageRecordGenerator.toRecords(image).iterator();
        }

        @Override
        public boolean hasNext() {
            return !isEnded;
        }

        @Override
        public byte[] next() {
            if (isEnded) {
                throw new NoSuchElementException("the snapshot has ended");
            }
            var frame = SnapshotFrame.newBuilder();
            if (!isStarted) {
                frame.setHeader(header(image));
                isStarted = true;
            } else if (records.hasNext()) {
                frame.setChunk(nextChunk());
            } else {
                frame.setEnd(
                        SnapshotEnd.newBuilder()
                                .setRecordCount(recordCount)
                                .setCrc((int) crc.getValue()));
                isEnded = true;
            }
            var body = frame.build().toByteArray();
            var bytes =
                    ByteBuffer.allocate(Integer.BYTES + body.length)
                            .putInt(body.length)
                            .put(body)
                            .array();
            crc.update(bytes);
            return bytes;
        }

        private SnapshotChunk.Builder nextChunk() {
            var chunk = SnapshotChunk.newBuilder();
            int chunkBytes = 0;
            while (chunkBytes < CHUNK_BYTES && records.hasNext()) {
                var envelope = MetadataRecordCodec.encode(records.next());
                chunk.addRecords(envelope);
                recordCount++;
                chunkBytes += CodedOutputStream.computeMessageSizeNoTag(envelope);
            }
            return chunk;
        }
    }

    /// Reads frames and maintains the CRC of all bytes read.
    private static final class FrameReader {

        private final InputStream in;
        private final CRC32C crc = new CRC32C();

        FrameReader(InputStream in) {
            this.in = in;
        }

        SnapshotFrame next() throws IOException {
            var length = readExactly(Integer.BYTES);
            var frameBytes = ByteBuffer.wrap(length).getInt();
            if (frameBytes <= 0 || frameBytes > MAX_FRAME_BYTES) {
                throw new MalformedMetadataException(
                        "invalid snapshot frame size of " + frameBytes + " bytes");
            }
            var bytes = readExactly(frameBytes);
            crc.update(length);
            crc.update(bytes);
            try {
                return SnapshotFrame.parseFrom(bytes);
            } catch (com.google.protobuf.InvalidProtocolBufferException e) {
                throw new MalformedMetadataException("a snapshot frame cannot be parsed", e);
            }
        }

        int crc() {
            return (int) crc.getValue();
        }

        private byte[] readExactly(int count) throws IOException {
            var bytes = in.readNBytes(count);
            if (bytes.length < count) {
                throw new MalformedMetadataException(
                        "the snapshot is truncated: expected "
                                + count
                                + " more bytes, found "
                                + bytes.length,
                        new EOFException());
            }
            return bytes;
        }
    }
}
