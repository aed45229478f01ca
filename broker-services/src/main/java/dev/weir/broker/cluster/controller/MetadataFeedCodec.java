// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.internal.v1.ImageChange;
import dev.weir.api.internal.v1.ImagePart;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.codec.MetadataBatchCodec;
import dev.weir.metadata.image.ApplyResult;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageDelta;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.quorum.RecentBatches;
import dev.weir.metadata.record.MetadataBatch;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the messages of the metadata feed that voters send to observers. Full images
/// use the snapshot format and are split into parts; changes use the batch format of the metadata
/// log.
final class MetadataFeedCodec {

    /// The maximum size of a reassembled image. An image with 100,000 partitions takes about 10 MB.
    static final int MAX_IMAGE_BYTES =
            Math.clamp(Runtime.getRuntime().maxMemory() / 4, 256 << 20, 1 << 30);

    /// A part ends with the frame that reaches this size.
    private static final int PART_BYTES = 128 * 1024;

    private MetadataFeedCodec() {}

    /// Splits an encoded image into parts and marks the last one.
    static List<ImagePart> encodeImage(ClusterImage image) {
        var parts = new ArrayList<ImagePart>();
        for (var frames = ImageSnapshotCodec.frames(image); frames.hasNext(); ) {
            parts.add(nextPart(frames));
        }
        return parts;
    }

    /// Encodes the next part from [ImageSnapshotCodec#frames], which must not have ended.
    static ImagePart nextPart(Iterator<byte[]> frames) {
        var data = ByteString.EMPTY;
        while (data.size() < PART_BYTES && frames.hasNext()) {
            data = data.concat(UnsafeByteOperations.unsafeWrap(frames.next()));
        }
        return ImagePart.newBuilder().setData(data).setLast(!frames.hasNext()).build();
    }

    /// Encodes the batch that produced `image`. Its activation ID and sequence number are taken
    /// from that image.
    static ImageChange encodeChange(ClusterImage image, ImageDelta delta) {
        var activation = image.activation();
        var batch =
                new MetadataBatch(activation.activationId(), activation.lastSeq(), delta.records());
        var encoded = MetadataBatchCodec.encode(batch);
        if (encoded.length > MetadataBatch.MAX_BYTES) {
            encoded = MetadataBatchCodec.compress(encoded);
        }
        return ImageChange.newBuilder()
                .setOffset(delta.offset())
                .setTerm(activation.term())
                .setBatch(UnsafeByteOperations.unsafeWrap(encoded))
                .build();
    }

    /// Encodes a batch that an observer has missed.
    static ImageChange encodeChange(RecentBatches.Entry entry) {
        return ImageChange.newBuilder()
                .setOffset(entry.offset())
                .setTerm(entry.term())
                .setBatch(UnsafeByteOperations.unsafeWrap(entry.batch()))
                .build();
    }

    /// Applies a change with the same fencing checks as the metadata log, so that a change that
    /// does not directly follow the image is detected.
    ///
    /// @throws MetadataException if the change is malformed or does not follow the image
    static ApplyResult.Applied applyChange(ClusterImage image, ImageChange change) {
        if (change.getOffset() <= image.offset()) {
            throw new MalformedMetadataException(
                    "metadata change at offset "
                            + change.getOffset()
                            + " is not after the current offset "
                            + image.offset());
        }
        var batch = MetadataBatchCodec.decode(change.getBatch().toByteArray());
        return switch (image.apply(batch, change.getTerm(), change.getOffset())) {
            case ApplyResult.Applied applied -> applied;
            case ApplyResult.Skipped(var reason) ->
                    throw new MalformedMetadataException(
                            "metadata change at offset "
                                    + change.getOffset()
                                    + " does not follow the image at offset "
                                    + image.offset()
                                    + ": "
                                    + reason);
        };
    }

    /// Reassembles an image from its parts.
    static final class ImageAssembler {

        private ByteString collected = ByteString.EMPTY;

        /// Adds a part.
        ///
        /// @return the image if this was its last part, otherwise empty
        /// @throws MetadataException if the parts are too large or do not form a valid image
        Optional<ClusterImage> add(ImagePart part) {
            if (collected.size() + part.getData().size() > MAX_IMAGE_BYTES) {
                throw new MalformedMetadataException(
                        "the metadata image exceeds " + MAX_IMAGE_BYTES + " bytes");
            }
            collected = collected.concat(part.getData());
            if (!part.getLast()) {
                return Optional.empty();
            }
            var encoded = collected;
            collected = ByteString.EMPTY;
            try {
                return Optional.of(ImageSnapshotCodec.read(encoded.newInput()));
            } catch (IOException e) {
                throw new UncheckedIOException(
                        "failed to decode the metadata image from memory", e);
            }
        }
    }
}
