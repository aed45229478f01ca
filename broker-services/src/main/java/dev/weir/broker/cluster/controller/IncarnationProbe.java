// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import dev.weir.api.internal.v1.IdentifyRequest;
import dev.weir.api.internal.v1.IdentifyResponse;
import dev.weir.api.internal.v1.IdentityServiceGrpc;
import dev.weir.common.Endpoint;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.TcpBrokerPortProbe;
import dev.weir.metadata.controller.core.IdentityProbeResult;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Lets the controller check which broker process (incarnation) is running at an address. It
/// implements both the server and the client of `weir.internal.v1.IdentityService`. Thread-safe.
public final class IncarnationProbe extends IdentityServiceGrpc.IdentityServiceImplBase
        implements IdentityProbe {

    private static final Logger LOG = LoggerFactory.getLogger(IncarnationProbe.class);

    /// Shorter than a broker's timeout for its registration request.
    private static final long TIMEOUT_MS = 2_000;

    private final UUID incarnation;
    private final Endpoint localEndpoint;
    private final Function<Endpoint, ManagedChannel> connect;

    /// @param incarnation the id of this process
    /// @param localEndpoint the internal endpoint that this process advertises
    /// @param connect opens a new channel, which this class shuts down
    public IncarnationProbe(
            UUID incarnation, Endpoint localEndpoint, Function<Endpoint, ManagedChannel> connect) {
        this.incarnation = incarnation;
        this.localEndpoint = localEndpoint;
        this.connect = connect;
    }

    @Override
    public void identify(IdentifyRequest request, StreamObserver<IdentifyResponse> response) {
        response.onNext(
                IdentifyResponse.newBuilder()
                        .setIncarnation(MetadataProtoConverter.bytes(incarnation))
                        .build());
        response.onCompleted();
    }

    @Override
    public IdentityProbeResult identify(Endpoint endpoint) {
        if (endpoint.equals(localEndpoint)) {
            // Saves a single node the cost of a gRPC client at every restart.
            return new IdentityProbeResult.Broker(incarnation);
        }
        if (new TcpBrokerPortProbe().isRefused(endpoint)) {
            return new IdentityProbeResult.None();
        }
        var channel = connect.apply(endpoint);
        try {
            var response =
                    IdentityServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .identify(IdentifyRequest.getDefaultInstance());
            return new IdentityProbeResult.Broker(
                    MetadataProtoConverter.id(response.getIncarnation()));
        } catch (StatusRuntimeException | MalformedMetadataException e) {
            LOG.debug("Failed to identify the process at {}", endpoint, e);
            return new IdentityProbeResult.Unknown();
        } finally {
            channel.shutdownNow();
        }
    }
}
