// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import com.google.protobuf.ByteString;
import com.google.protobuf.CodedOutputStream;

import dev.weir.common.feature.FeatureLevels;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.record.MetadataRecord;
import dev.weir.metadata.v1.Batch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.zip.DeflaterInputStream;
import java.util.zip.InflaterInputStream;

/// Serializes and deserializes a batch of metadata records, which is the payload of one entry of
/// the metadata log.
///
/// Encoding is deterministic. The layout is in `docs/internals/formats.md`, "Metadata records".
public final class MetadataBatchCodec {

    private MetadataBatchCodec() {}

    /// Serializes a batch. The result may exceed [MetadataBatch#MAX_BYTES]; the proposer must check
    /// that.
    public static byte[] encode(MetadataBatch batch) {
        var proto = Batch.newBuilder().setActivationId(batch.activationId()).setSeq(batch.seq());
        batch.records().forEach(record -> proto.addRecords(MetadataRecordCodec.encode(record)));
        batch.author().ifPresent(author -> proto.setAuthor(AuthorCodec.encode(author)));
        return proto.build().toByteArray();
    }

    /// Returns the number of bytes that a record adds to an uncompressed batch.
    public static int sizeBytes(MetadataRecord record) {
        return CodedOutputStream.computeMessageSize(
                Batch.RECORDS_FIELD_NUMBER, MetadataRecordCodec.encode(record));
    }

    /// Compresses the records of an encoded batch. The result's bytes depend on the version of
    /// zlib.
    ///
    /// @param encoded a result of [#encode] of at most [MetadataBatch#MAX_UNCOMPRESSED_BYTES]
    public static byte[] compress(byte[] encoded) {
        try {
            var proto = Batch.parseFrom(encoded);
            var records = Batch.newBuilder().addAllRecords(proto.getRecordsList()).build();
            try (var compressed = new DeflaterInputStream(records.toByteString().newInput())) {
                return proto.toBuilder()
                        .clearRecords()
                        .setCompressedRecords(ByteString.readFrom(compressed))
                        .build()
                        .toByteArray();
            }
        } catch (IOException e) {
            throw new UncheckedIOException("failed to compress a metadata batch in memory", e);
        }
    }

    /// Adds the time of its proposal to an encoded batch. Returns the batch unchanged if the
    /// cluster may have nodes that cannot read the time, or if the batch has no room for it.
    ///
    /// @param featureLevel the committed feature level
    /// @param timeMs in milliseconds since the Unix epoch
    public static byte[] withTime(byte[] encoded, int featureLevel, long timeMs) {
        // Protobuf merges concatenated messages.
        var time = Batch.newBuilder().setTimeMs(timeMs).build().toByteString();
        return featureLevel < FeatureLevels.LEVEL_14
                        || encoded.length + time.size() > MetadataBatch.MAX_BYTES
                ? encoded
                : ByteString.copyFrom(encoded).concat(time).toByteArray();
    }

    /// Returns the time that [#withTime] has added to a valid batch, or empty if it has none.
    public static OptionalLong timeMs(byte[] encoded) {
        try {
            long timeMs = Batch.parseFrom(encoded).getTimeMs();
            return timeMs == 0 ? OptionalLong.empty() : OptionalLong.of(timeMs);
        } catch (IOException e) {
            throw new MalformedMetadataException("a metadata batch is truncated or corrupt", e);
        }
    }

    /// Deserializes a batch.
    ///
    /// @throws dev.weir.metadata.UnknownRecordException if a record's type or version is unknown
    /// @throws MalformedMetadataException if the bytes are not a valid batch or exceed
    ///   [MetadataBatch#MAX_BYTES]
    public static MetadataBatch decode(byte[] bytes) {
        if (bytes.length > MetadataBatch.MAX_BYTES) {
            throw new MalformedMetadataException(
                    "a metadata batch of "
                            + bytes.length
                            + " bytes exceeds the limit of "
                            + MetadataBatch.MAX_BYTES);
        }
        try {
            var proto = parse(bytes);
            var records =
                    (proto.getCompressedRecords().isEmpty() ? proto : decompress(proto))
                            .getRecordsList().stream().map(MetadataRecordCodec::decode).toList();
            return new MetadataBatch(
                    proto.getActivationId(),
                    proto.getSeq(),
                    records,
                    proto.hasAuthor()
                            ? Optional.of(AuthorCodec.decode(proto.getAuthor()))
                            : Optional.empty());
        } catch (IOException e) {
            throw new MalformedMetadataException("a metadata batch is truncated or corrupt", e);
        } catch (IllegalArgumentException e) {
            throw new MalformedMetadataException("invalid metadata batch: " + e.getMessage(), e);
        }
    }

    private static Batch decompress(Batch proto) throws IOException {
        try (var in = new InflaterInputStream(proto.getCompressedRecords().newInput())) {
            var bytes = in.readNBytes(MetadataBatch.MAX_UNCOMPRESSED_BYTES);
            if (in.read() >= 0 || proto.getRecordsCount() > 0) {
                throw new MalformedMetadataException(
                        "a compressed metadata batch exceeds %d bytes or also has uncompressed records"
                                .formatted(MetadataBatch.MAX_UNCOMPRESSED_BYTES));
            }
            return parse(bytes);
        }
    }

    private static Batch parse(byte[] bytes) throws IOException {
        var proto = Batch.parseFrom(bytes);
        if (!proto.getUnknownFields().asMap().isEmpty()) {
            throw new MalformedMetadataException("a metadata batch has unknown fields");
        }
        return proto;
    }
}
