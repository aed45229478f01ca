// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.node.baseline;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.FeedMetadataRequest;
import dev.weir.api.internal.v1.IdentifyRequest;
import dev.weir.api.internal.v1.IdentityServiceGrpc;
import dev.weir.api.internal.v1.MetadataFeedServiceGrpc;
import dev.weir.common.Endpoint;
import dev.weir.metadata.MetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.image.ClusterImage;
import dev.weir.metadata.image.ImageSnapshotCodec;
import dev.weir.metadata.record.FeatureLevelSet;

import io.grpc.ForwardingServerCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.MetadataUtils;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;
import java.util.function.Supplier;

/// Asks other nodes for the cluster's feature level, with calls that every version of Weir either
/// serves or rejects as unimplemented. Thread-safe.
///
/// A node that can migrate the cluster reports its level in a header of `Identify`. From any other
/// node, the probe reads the first image of the metadata feed.
///
/// @param nodeId the id of this node
/// @param connect opens a new channel, which this class shuts down
public record PeerLevelProbe(
        int nodeId, UUID clusterId, Function<Endpoint, ManagedChannel> connect) {

    private static final Metadata.Key<String> LEVEL_HEADER =
            Metadata.Key.of("weir-feature-level", Metadata.ASCII_STRING_MARSHALLER);

    private static final long IDENTIFY_TIMEOUT_MS = 3_000;
    private static final long FEED_TIMEOUT_MS = 10_000;

    /// A running node.
    ///
    /// @param canMigrate whether its version migrates a cluster to the baseline
    /// @param level the feature level in its metadata, or [#UNKNOWN_LEVEL]
    public record Peer(Endpoint address, boolean canMigrate, int level) {
        static final int UNKNOWN_LEVEL = 0;

        static int levelOf(ClusterImage image) {
            return image.features().getOrDefault(FeatureLevelSet.WEIR_VERSION, UNKNOWN_LEVEL);
        }
    }

    /// Returns the interceptor with which this node's `IdentityService` answers the probe.
    public static ServerInterceptor responder(Supplier<ClusterImage> image) {
        return new ServerInterceptor() {
            @Override
            public <Q, R> ServerCall.Listener<Q> interceptCall(
                    ServerCall<Q, R> call, Metadata request, ServerCallHandler<Q, R> next) {
                return next.startCall(
                        new ForwardingServerCall.SimpleForwardingServerCall<>(call) {
                            @Override
                            public void sendHeaders(Metadata headers) {
                                headers.put(
                                        LEVEL_HEADER, String.valueOf(Peer.levelOf(image.get())));
                                super.sendHeaders(headers);
                            }
                        },
                        request);
            }
        };
    }

    /// Calls all addresses at once, and returns the nodes that respond. Blocks.
    public List<Peer> probe(List<Endpoint> addresses) {
        var calls =
                addresses.stream()
                        .map(
                                address ->
                                        CompletableFuture.supplyAsync(
                                                () -> call(address), Thread::startVirtualThread))
                        .toList();
        return calls.stream().flatMap(call -> call.join().stream()).toList();
    }

    private Optional<Peer> call(Endpoint address) {
        var channel = connect.apply(address);
        try {
            return Optional.of(
                    identify(channel)
                            .map(level -> new Peer(address, true, level))
                            .orElseGet(() -> new Peer(address, false, readLevel(channel))));
        } catch (StatusRuntimeException _) {
            return Optional.empty();
        } finally {
            channel.shutdownNow();
        }
    }

    /// Returns the level in the header, or empty if the node runs a version without it.
    ///
    /// @throws StatusRuntimeException if no node responds
    private static Optional<Integer> identify(ManagedChannel channel) {
        var headers = new AtomicReference<Metadata>();
        try {
            var _ =
                    IdentityServiceGrpc.newBlockingStub(channel)
                            .withInterceptors(
                                    MetadataUtils.newCaptureMetadataInterceptor(
                                            headers, new AtomicReference<>()))
                            .withDeadlineAfter(IDENTIFY_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .identify(IdentifyRequest.getDefaultInstance());
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() != Status.Code.UNIMPLEMENTED) {
                throw e;
            }
        }
        return Optional.ofNullable(headers.get())
                .map(found -> found.get(LEVEL_HEADER))
                .filter(level -> level.matches("\\d{1,9}"))
                .map(Integer::parseInt);
    }

    /// An observer serves no feed, so its level is unknown.
    private int readLevel(ManagedChannel channel) {
        var request =
                FeedMetadataRequest.newBuilder()
                        .setNodeId(nodeId)
                        .setClusterId(MetadataProtoConverter.bytes(clusterId))
                        .build();
        try {
            var feed =
                    MetadataFeedServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(FEED_TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .feedMetadata(request);
            var snapshot = ByteString.EMPTY;
            while (feed.hasNext()) {
                var part = feed.next().getImage();
                snapshot = snapshot.concat(part.getData());
                if (part.getLast()) {
                    return Peer.levelOf(ImageSnapshotCodec.read(snapshot.newInput()));
                }
            }
            return Peer.UNKNOWN_LEVEL;
        } catch (StatusRuntimeException | MetadataException | IOException _) {
            return Peer.UNKNOWN_LEVEL;
        }
    }
}
