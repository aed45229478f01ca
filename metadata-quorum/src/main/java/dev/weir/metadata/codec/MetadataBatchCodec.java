// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.codec;

import com.google.protobuf.InvalidProtocolBufferException;

import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.record.MetadataBatch;
import dev.weir.metadata.v1.Batch;

import java.util.Optional;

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
            var proto = Batch.parseFrom(bytes);
            if (!proto.getUnknownFields().asMap().isEmpty()) {
                throw new MalformedMetadataException("a metadata batch has unknown fields");
            }
            var records = proto.getRecordsList().stream().map(MetadataRecordCodec::decode).toList();
            return new MetadataBatch(
                    proto.getActivationId(),
                    proto.getSeq(),
                    records,
                    proto.hasAuthor()
                            ? Optional.of(AuthorCodec.decode(proto.getAuthor()))
                            : Optional.empty());
        } catch (InvalidProtocolBufferException e) {
            throw new MalformedMetadataException("a metadata batch is truncated or corrupt", e);
        } catch (IllegalArgumentException e) {
            throw new MalformedMetadataException("invalid metadata batch: " + e.getMessage(), e);
        }
    }
}
