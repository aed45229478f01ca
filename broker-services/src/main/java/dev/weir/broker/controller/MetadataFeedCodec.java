// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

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
import dev.weir.metadata.record.MetadataBatch;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/// Encodes and decodes the messages of the metadata feed that voters send to observers. Full images
/// use the snapshot format and are split into parts; changes use the batch format of the metadata
/// log.
final class MetadataFeedCodec {

    /// The maximum size of a reassembled image. An image with 100,000 partitions takes about 10 MB.
    static final int MAX_IMAGE_BYTES = 256 * 1024 * 1024;

    private static final int PART_BYTES = 512 * 1024;

    private MetadataFeedCodec() {}

    /// Splits an encoded image into parts and marks the last one.
    static List<ImagePart> encodeImage(ClusterImage image) {
        var bytes = new ByteArrayOutputStream();
        try {
            ImageSnapshotCodec.write(image, bytes);
        } catch (IOException e) {
            throw new UncheckedIOException("failed to encode the metadata image in memory", e);
        }
        var encoded = UnsafeByteOperations.unsafeWrap(bytes.toByteArray());
        var parts = new ArrayList<ImagePart>();
        for (int from = 0; from < encoded.size(); from += PART_BYTES) {
            int to = Math.min(encoded.size(), from + PART_BYTES);
            parts.add(
                    ImagePart.newBuilder()
                            .setData(encoded.substring(from, to))
                            .setLast(to == encoded.size())
                            .build());
        }
        return parts;
    }

    /// Encodes the batch that produced `image`. Its activation ID and sequence number are taken
    /// from that image.
    static ImageChange encodeChange(ClusterImage image, ImageDelta delta) {
        var activation = image.activation();
        var batch =
                new MetadataBatch(activation.activationId(), activation.lastSeq(), delta.records());
        var encoded = MetadataBatchCodec.encode(batch);
        if (encoded.length > MetadataBatch.MAX_BYTES) {
            // The controller has compressed it too, so the feature level allows this.
            encoded = MetadataBatchCodec.compress(encoded);
        }
        return ImageChange.newBuilder()
                .setOffset(delta.offset())
                .setTerm(activation.term())
                .setBatch(UnsafeByteOperations.unsafeWrap(encoded))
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
