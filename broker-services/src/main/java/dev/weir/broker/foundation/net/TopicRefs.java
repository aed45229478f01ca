// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.net;

import com.google.protobuf.ByteString;

import dev.weir.api.v1.TopicRef;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.security.RequestedTopic;

import java.nio.ByteBuffer;
import java.util.UUID;

/// Converts topic references (a name or a 16-byte id) between their protobuf and internal forms.
public final class TopicRefs {

    private static final int ID_BYTES = 16;

    private TopicRefs() {}

    /// Converts a protobuf topic reference.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it has neither a name nor a valid id
    public static RequestedTopic key(TopicRef ref) {
        return switch (ref.getRefCase()) {
            case NAME -> new RequestedTopic.ByName(ref.getName());
            case ID -> new RequestedTopic.ById(id(ref.getId()));
            case REF_NOT_SET ->
                    throw new ApiException(ApiError.badField("topic", "must have a name or an id"));
        };
    }

    /// Returns a reference by id, for a request to another node.
    public static TopicRef ref(UUID id) {
        return TopicRef.newBuilder().setId(bytes(id)).build();
    }

    /// Decodes a topic id.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is not 16 bytes long
    public static UUID id(ByteString bytes) {
        if (bytes.size() != ID_BYTES) {
            throw new ApiException(
                    ApiError.badField("topic.id", "must be 16 bytes, not " + bytes.size()));
        }
        var buffer = bytes.asReadOnlyByteBuffer();
        return new UUID(buffer.getLong(), buffer.getLong());
    }

    /// Encodes a topic id as 16 big-endian bytes.
    public static ByteString bytes(UUID id) {
        var buffer = ByteBuffer.allocate(ID_BYTES);
        buffer.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
        return ByteString.copyFrom(buffer.flip());
    }

    /// Parses an id in its canonical text form.
    ///
    /// @throws ApiException `INVALID_REQUEST` for `field` if the text is malformed
    public static UUID uuid(String field, String text) {
        if (!text.matches("[0-9a-fA-F]{8}(-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}")) {
            throw new ApiException(ApiError.badField(field, "must be a UUID"));
        }
        return UUID.fromString(text);
    }
}
