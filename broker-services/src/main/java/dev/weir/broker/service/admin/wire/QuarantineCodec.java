// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.wire;

import com.google.protobuf.UnsafeByteOperations;

import dev.weir.api.internal.v1.NodeStorageServiceGrpc;
import dev.weir.api.v1.DiscardQuarantineRequest;
import dev.weir.api.v1.ListQuarantineRequest;
import dev.weir.api.v1.ListQuarantineResponse;
import dev.weir.api.v1.QuarantineEntry;
import dev.weir.api.v1.ReadQuarantineRequest;
import dev.weir.api.v1.ReadQuarantineResponse;
import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.model.QuarantineListing;
import dev.weir.common.TopicIdPartition;
import dev.weir.log.quarantine.QuarantineReader.Cursor;
import dev.weir.log.quarantine.QuarantineReader.Page;

import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;

/// Makes the RPCs of `weir quarantine` to other nodes ([PeerClient#call]), and converts their
/// requests and responses to and from protobuf. That command manages records that were removed from
/// a replica, but kept on disk because they may be the last copy. Stateless.
public final class QuarantineCodec {

    private static final Pattern TOKEN = Pattern.compile("(\\d{1,18}):(\\d{1,18}):(\\d{1,18})");

    private QuarantineCodec() {}

    /// Lists the entries of another node.
    public static CompletableFuture<QuarantineListing> callList(
            PeerClient peers, int nodeId, RequestContext caller) {
        var request = ListQuarantineRequest.newBuilder().setNodeId(nodeId).build();
        var method = NodeStorageServiceGrpc.getListQuarantineMethod();
        return peers.call(nodeId, caller, method, request, QuarantineCodec::listing);
    }

    /// Reads a page of an entry of another node.
    public static CompletableFuture<Page> callRead(
            PeerClient peers, int nodeId, RequestContext caller, String id, Cursor cursor) {
        var request = ReadQuarantineRequest.newBuilder().setId(id).setPageToken(token(cursor));
        var method = NodeStorageServiceGrpc.getReadQuarantineMethod();
        return peers.call(nodeId, caller, method, request.build(), QuarantineCodec::page);
    }

    /// Deletes an entry of another node, and completes with its id.
    public static CompletableFuture<String> callDiscard(
            PeerClient peers, int nodeId, RequestContext caller, String id) {
        var request = DiscardQuarantineRequest.newBuilder().setId(id).build();
        var method = NodeStorageServiceGrpc.getDiscardQuarantineMethod();
        return peers.call(nodeId, caller, method, request, _ -> id);
    }

    public static ListQuarantineResponse listResponse(QuarantineListing listing) {
        var response =
                ListQuarantineResponse.newBuilder()
                        .setOmittedEntries(listing.omittedEntries())
                        .addAllUnavailableNodes(listing.unavailableNodes());
        for (var entry : listing.entries()) {
            var message =
                    response.addEntriesBuilder()
                            .setId(entry.id())
                            .setNodeId(entry.nodeId())
                            .setTopicId(entry.partition().topicId().toString())
                            .setTopic(entry.topic())
                            .setPartition(entry.partition().partition())
                            .setReason(entry.reason())
                            .setStartOffset(entry.startOffset())
                            .setEndOffset(entry.endOffset())
                            .setSizeBytes(entry.sizeBytes())
                            .setPath(entry.path());
            entry.timeMs().ifPresent(message::setTimeMs);
        }
        return response.build();
    }

    private static QuarantineListing listing(ListQuarantineResponse response) {
        return new QuarantineListing(
                response.getEntriesList().stream().map(QuarantineCodec::entry).toList(),
                response.getOmittedEntries(),
                response.getUnavailableNodesList());
    }

    private static QuarantineListing.Entry entry(QuarantineEntry message) {
        return new QuarantineListing.Entry(
                message.getId(),
                message.getNodeId(),
                TopicIdPartition.validated(
                        UUID.fromString(message.getTopicId()), message.getPartition()),
                message.getTopic(),
                message.getReason(),
                message.hasTimeMs() ? OptionalLong.of(message.getTimeMs()) : OptionalLong.empty(),
                message.getStartOffset(),
                message.getEndOffset(),
                message.getSizeBytes(),
                message.getPath());
    }

    public static ReadQuarantineResponse readResponse(Page page) {
        return ReadQuarantineResponse.newBuilder()
                .setRecordBatches(UnsafeByteOperations.unsafeWrap(page.batches()))
                .setSkipped(page.skipped().orElse(""))
                .setNextPageToken(page.next().map(QuarantineCodec::token).orElse(""))
                .build();
    }

    private static Page page(ReadQuarantineResponse response) {
        return new Page(
                response.getRecordBatches().asReadOnlyByteBuffer(),
                nonEmpty(response.getSkipped()),
                nonEmpty(response.getNextPageToken()).map(QuarantineCodec::cursor));
    }

    private static Optional<String> nonEmpty(String text) {
        return text.isEmpty() ? Optional.empty() : Optional.of(text);
    }

    private static String token(Cursor cursor) {
        return cursor.baseOffset() + ":" + cursor.position() + ":" + cursor.endPosition();
    }

    /// Decodes a page token.
    ///
    /// @throws ApiException `INVALID_REQUEST` if it is malformed
    public static Cursor cursor(String token) {
        if (token.isEmpty()) {
            return Cursor.START;
        }
        var parts = TOKEN.matcher(token);
        if (!parts.matches()) {
            throw new ApiException(
                    ApiError.badField("page_token", "must be empty, or from the previous page"));
        }
        return new Cursor(
                Long.parseLong(parts.group(1)),
                Long.parseLong(parts.group(2)),
                Long.parseLong(parts.group(3)));
    }
}
