// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.controller;

import dev.weir.api.internal.v1.IdentifyRequest;
import dev.weir.api.internal.v1.IdentifyResponse;
import dev.weir.api.internal.v1.IdentityServiceGrpc;
import dev.weir.metadata.MalformedMetadataException;
import dev.weir.metadata.codec.ProtoValues;
import dev.weir.metadata.controller.IdentityProbe;
import dev.weir.metadata.controller.TcpBrokerProbe;
import dev.weir.metadata.controller.core.EndpointOccupant;
import dev.weir.metadata.name.Endpoint;

import io.grpc.ManagedChannel;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// Both sides of `weir.internal.v1.IdentityService`: reports this process's incarnation to other
/// nodes, and asks for theirs on behalf of the controller. Thread-safe.
public final class ProcessIdentity extends IdentityServiceGrpc.IdentityServiceImplBase
        implements IdentityProbe {

    private static final Logger LOG = LoggerFactory.getLogger(ProcessIdentity.class);

    /// Below the time for which a broker waits for the response to its registration.
    private static final long TIMEOUT_MS = 2_000;

    private final UUID incarnation;
    private final Endpoint ownEndpoint;
    private final Function<Endpoint, ManagedChannel> connect;

    /// @param incarnation the id of this process
    /// @param ownEndpoint the internal endpoint that this process advertises
    /// @param connect opens a new channel, which this class shuts down
    public ProcessIdentity(
            UUID incarnation, Endpoint ownEndpoint, Function<Endpoint, ManagedChannel> connect) {
        this.incarnation = incarnation;
        this.ownEndpoint = ownEndpoint;
        this.connect = connect;
    }

    @Override
    public void identify(IdentifyRequest request, StreamObserver<IdentifyResponse> response) {
        response.onNext(
                IdentifyResponse.newBuilder()
                        .setIncarnation(ProtoValues.bytes(incarnation))
                        .build());
        response.onCompleted();
    }

    @Override
    public EndpointOccupant identify(Endpoint endpoint) {
        if (endpoint.equals(ownEndpoint)) {
            // Saves a single node the cost of a gRPC client at every restart.
            return new EndpointOccupant.Broker(incarnation);
        }
        if (new TcpBrokerProbe().isRefused(endpoint)) {
            return new EndpointOccupant.None();
        }
        var channel = connect.apply(endpoint);
        try {
            var response =
                    IdentityServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(TIMEOUT_MS, TimeUnit.MILLISECONDS)
                            .identify(IdentifyRequest.getDefaultInstance());
            return new EndpointOccupant.Broker(ProtoValues.id(response.getIncarnation()));
        } catch (StatusRuntimeException | MalformedMetadataException e) {
            LOG.debug("Failed to identify the process at {}", endpoint, e);
            return new EndpointOccupant.Unknown();
        } finally {
            channel.shutdownNow();
        }
    }
}
