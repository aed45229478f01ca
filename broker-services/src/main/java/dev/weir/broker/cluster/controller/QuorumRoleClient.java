// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.cluster.controller;

import com.google.protobuf.ByteString;

import dev.weir.api.internal.v1.DescribeRoleRequest;
import dev.weir.api.internal.v1.PrepareVoterRequest;
import dev.weir.api.internal.v1.QuorumRoleServiceGrpc;
import dev.weir.api.internal.v1.QuorumRoleServiceGrpc.QuorumRoleServiceBlockingStub;
import dev.weir.api.internal.v1.RefreshRoleRequest;
import dev.weir.broker.foundation.metadata.QuorumRole;
import dev.weir.broker.foundation.metadata.QuorumRoleAdmin;
import dev.weir.common.Endpoint;
import dev.weir.metadata.codec.MetadataProtoConverter;
import dev.weir.metadata.record.QuorumVoter;

import io.grpc.ManagedChannel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;

import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;

/// A gRPC client that reads and changes another node's role in the metadata quorum
/// ([QuorumRoleAdmin]). Each call has its own connection, because calls are rare and may go to
/// nodes that are not in the metadata. Thread-safe.
///
/// @param address the node's internal address; empty if unknown, in which case every call fails
/// @param channelFactory opens a new channel, which this class shuts down
public record QuorumRoleClient(
        UUID clusterId,
        Optional<Endpoint> address,
        Function<Endpoint, ManagedChannel> channelFactory)
        implements QuorumRoleAdmin {
    private static final long DESCRIBE_TIMEOUT_MS = 3_000;

    /// Covers starting or stopping a quorum member, which flushes several files.
    private static final long CHANGE_TIMEOUT_MS = 20_000;

    @Override
    public CompletableFuture<QuorumRole> describe() {
        var request = DescribeRoleRequest.newBuilder().setClusterId(clusterIdBytes()).build();
        return call(
                DESCRIBE_TIMEOUT_MS, stub -> QuorumRoleMessages.decode(stub.describeRole(request)));
    }

    @Override
    public CompletableFuture<UUID> prepare(List<QuorumVoter> voters, boolean validateOnly) {
        var request =
                PrepareVoterRequest.newBuilder()
                        .setClusterId(clusterIdBytes())
                        .addAllVoters(QuorumRoleMessages.encode(voters))
                        .setValidateOnly(validateOnly)
                        .build();
        return call(
                CHANGE_TIMEOUT_MS,
                stub -> MetadataProtoConverter.id(stub.prepareVoter(request).getDirectoryId()));
    }

    @Override
    public CompletableFuture<?> refresh() {
        var request = RefreshRoleRequest.newBuilder().setClusterId(clusterIdBytes()).build();
        return call(CHANGE_TIMEOUT_MS, stub -> stub.refreshRole(request));
    }

    private ByteString clusterIdBytes() {
        return MetadataProtoConverter.bytes(clusterId);
    }

    private <T> CompletableFuture<T> call(
            long timeoutMs, Function<QuorumRoleServiceBlockingStub, T> method) {
        return CompletableFuture.supplyAsync(
                () -> callAndWait(timeoutMs, method), Thread::startVirtualThread);
    }

    private <T> T callAndWait(long timeoutMs, Function<QuorumRoleServiceBlockingStub, T> method) {
        var channel =
                channelFactory.apply(address.orElseThrow(Status.UNAVAILABLE::asRuntimeException));
        try {
            return method.apply(
                    QuorumRoleServiceGrpc.newBlockingStub(channel)
                            .withDeadlineAfter(timeoutMs, TimeUnit.MILLISECONDS));
        } catch (StatusRuntimeException e) {
            if (e.getStatus().getCode() == Status.Code.FAILED_PRECONDITION) {
                throw new RefusedException(String.valueOf(e.getStatus().getDescription()));
            }
            throw e;
        } finally {
            channel.shutdownNow();
        }
    }
}
