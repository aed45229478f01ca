// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.admin.quarantine;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.error.ApiException;
import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.broker.foundation.error.Failures;
import dev.weir.broker.foundation.error.MessageSanitizer;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.net.PeerClient;
import dev.weir.broker.foundation.security.AccessControl;
import dev.weir.broker.foundation.security.Authorizer.Operation;
import dev.weir.broker.foundation.security.RequestContext;
import dev.weir.broker.service.admin.ConfigAdminService;
import dev.weir.broker.service.admin.model.QuarantineListing;
import dev.weir.broker.service.admin.wire.QuarantineCodec;
import dev.weir.log.error.LogException;
import dev.weir.log.quarantine.QuarantineEntry.Reason;
import dev.weir.log.quarantine.QuarantineReader;
import dev.weir.metadata.image.BrokerState;
import dev.weir.metadata.image.TopicImage;
import dev.weir.replica.storage.NodeQuarantine;
import dev.weir.time.Clock;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ThreadPoolExecutor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.regex.Pattern;

/// Lists, reads and discards quarantined records on any node. These are records that were removed
/// from a replica, but kept on disk because they may be the last copy (ADR 0044).
///
/// The id of a quarantine entry starts with the id of the node that stores it. That node checks the
/// caller's permissions on the entry's topic.
///
/// Thread-safe; never blocks. Methods throw or fail with an [ApiException].
public final class QuarantineService {

    private static final Logger LOG = LoggerFactory.getLogger(QuarantineService.class);

    private static final Pattern ID = Pattern.compile("(\\d{1,10})-[0-9a-f]{12}");
    private static final int MAX_QUEUED_REQUESTS = 32;

    private final int nodeId;
    private final MetadataSource metadata;
    private final AccessControl access;
    private final PeerClient peers;
    private final NodeQuarantine quarantine;
    private final Runnable onDiscarded;

    /// One thread, which bounds the memory and the disk load. It ends when it is idle.
    private final Executor disk =
            new ThreadPoolExecutor(
                    0,
                    1,
                    1,
                    TimeUnit.SECONDS,
                    new LinkedBlockingQueue<>(MAX_QUEUED_REQUESTS),
                    Thread.ofPlatform().name("weir-quarantine").daemon().factory());

    /// @param nodeId the id of this node
    /// @param onDiscarded runs after each deletion on this node, before the response; may block
    public QuarantineService(
            int nodeId,
            MetadataSource metadata,
            AccessControl access,
            PeerClient peers,
            NodeQuarantine quarantine,
            Runnable onDiscarded) {
        this.nodeId = nodeId;
        this.metadata = metadata;
        this.access = access;
        this.peers = peers;
        this.quarantine = quarantine;
        this.onDiscarded = onDiscarded;
    }

    /// Lists the entries, except those of hidden topics. Requires `DESCRIBE` on the cluster.
    ///
    /// @param node 0 for all registered nodes; ignored for a forwarded request, which this node
    ///   serves
    public CompletableFuture<QuarantineListing> list(int node, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        if (caller.isForwarded()) {
            return onDisk(() -> listLocally(caller));
        }
        var image = metadata.image();
        if (node != 0) {
            ConfigAdminService.requireBroker(image, node);
        }
        var parts =
                image.brokers().all().stream()
                        .map(BrokerState::nodeId)
                        .filter(id -> node == 0 || id == node)
                        .sorted()
                        .map(id -> listNode(id, caller))
                        .toList();
        return CompletableFuture.allOf(parts.toArray(CompletableFuture<?>[]::new))
                .thenApply(_ -> parts.stream().map(CompletableFuture::join).toList())
                .thenApply(QuarantineListing::merge);
    }

    private CompletableFuture<QuarantineListing> listNode(int node, RequestContext caller) {
        return onNode(
                        node,
                        caller,
                        () -> listLocally(caller),
                        bounded -> QuarantineCodec.callList(peers, node, bounded))
                .exceptionally(
                        failure -> {
                            LOG.info(
                                    "Failed to list the quarantine of node {}: {}",
                                    node,
                                    Failures.unwrap(failure).getMessage());
                            return new QuarantineListing(List.of(), 0, List.of(node));
                        });
    }

    private QuarantineListing listLocally(RequestContext caller) {
        var items = new ArrayList<>(visibleItems(caller));
        // The entries that need no attention are the first to be omitted.
        items.sort(Comparator.comparing(it -> it.entry().reason() == Reason.PRESUMED_UNCOMMITTED));
        int count = Math.min(items.size(), QuarantineListing.MAX_ENTRIES);
        var entries = new ArrayList<QuarantineListing.Entry>();
        for (var item : items.subList(0, count)) {
            try {
                entries.add(describe(item));
            } catch (LogException.MissingFileException _) {
                // The entry was deleted after the listing.
            }
        }
        return new QuarantineListing(entries, items.size() - count, List.of());
    }

    private QuarantineListing.Entry describe(NodeQuarantine.Item item) {
        var entry = item.entry();
        var reader = item.reader();
        return new QuarantineListing.Entry(
                idOf(item),
                nodeId,
                entry.partition(),
                topicOf(item).orElse(""),
                entry.reason().label(),
                entry.timeMs(),
                reader.startOffset(),
                reader.endOffset(),
                reader.sizeBytes(),
                entry.directory().toString());
    }

    /// Reads a page of an entry. Requires `DESCRIBE` on the cluster and `READ` on the topic. If the
    /// topic does not exist, it requires `ALTER` on the cluster, whose holder can grant any ACL.
    public CompletableFuture<QuarantineReader.Page> read(
            String id, QuarantineReader.Cursor cursor, RequestContext caller) {
        access.requireCluster(caller, Operation.DESCRIBE);
        int node = nodeOf(id, caller);
        return onNode(
                node,
                caller,
                () -> {
                    var item = find(id, caller);
                    topicOf(item)
                            .ifPresentOrElse(
                                    topic -> access.requireTopic(caller, Operation.READ, topic),
                                    () -> access.requireCluster(caller, Operation.ALTER));
                    return item.reader().read(cursor);
                },
                bounded -> QuarantineCodec.callRead(peers, node, bounded, id, cursor));
    }

    /// Deletes an entry durably. Requires `ALTER` or `OPERATE` on the cluster, and `DELETE` on the
    /// topic if it exists.
    ///
    /// @return completes with `id`
    public CompletableFuture<String> discard(String id, RequestContext caller) {
        access.requireOperate(caller);
        int node = nodeOf(id, caller);
        return onNode(
                node,
                caller,
                () -> {
                    var item = find(id, caller);
                    topicOf(item)
                            .ifPresent(it -> access.requireTopic(caller, Operation.DELETE, it));
                    item.discard();
                    LOG.warn(
                            "Discarded the quarantined records in {} at the request of {}",
                            item.entry().directory(),
                            MessageSanitizer.quote(caller.principal().name()));
                    onDiscarded.run();
                    return id;
                },
                bounded -> QuarantineCodec.callDiscard(peers, node, bounded, id));
    }

    private List<NodeQuarantine.Item> visibleItems(RequestContext caller) {
        var visibility = access.visibility(caller);
        var image = metadata.image();
        return quarantine.list().stream()
                .filter(item -> !visibility.hides(image, item.entry().partition().topicId()))
                .toList();
    }

    private NodeQuarantine.Item find(String id, RequestContext caller) {
        return visibleItems(caller).stream()
                .filter(item -> idOf(item).equals(id))
                .findFirst()
                .orElseThrow(() -> unknownEntry(id));
    }

    private Optional<String> topicOf(NodeQuarantine.Item item) {
        var topicId = item.entry().partition().topicId();
        return metadata.image().topics().topic(topicId).map(TopicImage::name);
    }

    private String idOf(NodeQuarantine.Item item) {
        return nodeId + "-" + item.key();
    }

    private int nodeOf(String id, RequestContext caller) {
        var parts = ID.matcher(id);
        if (!parts.matches() || Long.parseLong(parts.group(1)) > Integer.MAX_VALUE) {
            throw unknownEntry(id);
        }
        if (caller.isForwarded()) {
            return nodeId;
        }
        int node = Integer.parseInt(parts.group(1));
        ConfigAdminService.requireBroker(metadata.image(), node);
        return node;
    }

    private static ApiException unknownEntry(String id) {
        return new ApiException(
                ApiError.badField(
                        "id",
                        "%s matches no quarantine entry; 'weir quarantine list' shows the ids"
                                .formatted(MessageSanitizer.quote(id))));
    }

    private <T> CompletableFuture<T> onNode(
            int node,
            RequestContext caller,
            Supplier<T> local,
            Function<RequestContext, CompletableFuture<T>> remote) {
        var result =
                node == nodeId
                        ? onDisk(local)
                        : remote.apply(
                                caller.withTimeout(
                                        Clock.SYSTEM.monotonicMs(), ApiLimits.ACK_TIMEOUT_MS));
        return result.exceptionally(
                failure -> {
                    var cause = Failures.unwrap(failure);
                    if (cause instanceof ApiException rejection) {
                        throw rejection;
                    }
                    var message =
                            "the request for quarantined records failed on node %d: %s; check the node and retry"
                                    .formatted(
                                            node,
                                            MessageSanitizer.quote(
                                                    String.valueOf(cause.getMessage())));
                    throw new ApiException(ApiError.of(ErrorReason.NODE_UNREACHABLE, message));
                });
    }

    private <T> CompletableFuture<T> onDisk(Supplier<T> work) {
        try {
            return CompletableFuture.supplyAsync(work, disk);
        } catch (RejectedExecutionException full) {
            return CompletableFuture.failedFuture(
                    new ApiException(Failures.toError("the quarantine request", full)));
        }
    }
}
