// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.share.receive;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.service.group.share.core.ShareSessionId;
import dev.weir.common.TopicIdPartition;

import java.nio.ByteBuffer;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/// The deliveries that a worker brings from its earlier streams to a new one. It stores them as
/// opaque tokens, so any node can resume its deliveries. Immutable.
///
/// Tokens are not secret. A user who may receive the group's records could also forge them, and
/// gains only the right to acknowledge records that it could have acquired itself.
///
/// @param predecessor the session of the last stream that started, if any
public record Resumption(Optional<ShareSessionId> predecessor, List<Lock> locks) {

    private static final int SESSION_BYTES = 24;
    private static final int LOCK_BYTES = SESSION_BYTES + 40;

    /// Identifies one delivery of a record, on every node.
    public record Lock(
            ShareSessionId session,
            long pollSequence,
            TopicIdPartition partition,
            long offset,
            int deliveryCount) {

        /// Returns the token of this delivery.
        public byte[] encode() {
            var token = put(ByteBuffer.allocate(LOCK_BYTES), session).putLong(pollSequence);
            return put(token, partition.topicId())
                    .putInt(partition.partition())
                    .putLong(offset)
                    .putInt(deliveryCount)
                    .array();
        }
    }

    /// Decodes the tokens that a worker has sent.
    ///
    /// @param stream empty for a worker's first stream
    /// @throws ApiException `INVALID_REQUEST` if a token has not come from a node
    public static Resumption decode(ByteBuffer stream, List<ByteBuffer> locks) {
        if (stream.hasRemaining() && stream.remaining() != SESSION_BYTES) {
            throw invalid("token", "started.resume_token");
        }
        return new Resumption(
                stream.hasRemaining() ? Optional.of(session(stream)) : Optional.empty(),
                locks.stream().map(Resumption::lock).toList());
    }

    /// Returns the token of the stream that has this session.
    public static byte[] encode(ShareSessionId session) {
        return put(ByteBuffer.allocate(SESSION_BYTES), session).array();
    }

    private static Lock lock(ByteBuffer token) {
        if (token.remaining() == LOCK_BYTES) {
            var session = session(token);
            long pollSequence = token.getLong();
            var topicId = uuid(token);
            int partition = token.getInt();
            long offset = token.getLong();
            int deliveryCount = token.getInt();
            if (pollSequence > 0 && partition >= 0 && deliveryCount > 0) {
                var id = new TopicIdPartition(topicId, partition);
                return new Lock(session, pollSequence, id, offset, deliveryCount);
            }
        }
        throw invalid("locks", "each delivery's lock");
    }

    private static ApiException invalid(String field, String source) {
        return new ApiException(
                ApiError.badField(
                        "start.resume." + field, "is malformed; pass " + source + " unchanged"));
    }

    private static ShareSessionId session(ByteBuffer token) {
        return new ShareSessionId(uuid(token), token.getLong(), false);
    }

    private static UUID uuid(ByteBuffer token) {
        return new UUID(token.getLong(), token.getLong());
    }

    private static ByteBuffer put(ByteBuffer token, ShareSessionId session) {
        return put(token, session.incarnation()).putLong(session.number());
    }

    private static ByteBuffer put(ByteBuffer token, UUID id) {
        return token.putLong(id.getMostSignificantBits()).putLong(id.getLeastSignificantBits());
    }
}
