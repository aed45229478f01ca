// SPDX-License-Identifier: Apache-2.0
package dev.weir.client;

import dev.weir.client.net.ClusterIdHeader;

import io.grpc.Metadata;
import io.grpc.Status;

import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;

/// The cluster that a client talks to: the one whose node answered it first. Judges who answers at
/// an address, and logs what a person can mend. Shared by all connections of a client.
///
/// An address that the cluster names need not lead to it from here: behind a port forward it is
/// often that of another cluster on this machine, or of something else.
///
/// Any thread.
final class ClusterIdVerifier {

    private static final Logger LOG = LoggerFactory.getLogger(ClusterIdVerifier.class);
    private static final long WARN_INTERVAL_NS = TimeUnit.MINUTES.toNanos(1);

    private static final Metadata.Key<byte[]> DETAILS =
            Metadata.Key.of("grpc-status-details-bin", Metadata.BINARY_BYTE_MARSHALLER);

    private static final Set<Status.Code> TRANSPORT_CODES =
            Set.of(
                    Status.Code.OK,
                    Status.Code.UNAVAILABLE,
                    Status.Code.DEADLINE_EXCEEDED,
                    Status.Code.CANCELLED,
                    Status.Code.RESOURCE_EXHAUSTED);

    private final List<String> bootstrap;
    private final AtomicReference<@Nullable String> clusterId = new AtomicReference<>();

    /// Addresses where this cluster has answered since they were last out of reach.
    private final Set<String> verified = ConcurrentHashMap.newKeySet();

    /// Addresses that a warning was logged about, until the cluster answers there.
    private final Set<String> foreignAddresses = ConcurrentHashMap.newKeySet();

    private final Map<String, String> lastFailures = new ConcurrentHashMap<>();

    // Guarded by this.
    private boolean isDisconnected;
    private boolean hasWarned;
    private long warnedAtNs;

    ClusterIdVerifier(List<String> bootstrap) {
        this.bootstrap = bootstrap;
    }

    /// `null` until a node has said it.
    @Nullable String clusterId() {
        return clusterId.get();
    }

    /// Whether a node of this cluster has answered at an address since that was out of reach.
    boolean isVerified(String address) {
        return verified.contains(address);
    }

    /// The same, or it is not known which cluster is meant.
    boolean isTrusted(String address) {
        return clusterId.get() == null || verified.contains(address);
    }

    /// An address is out of reach: who answers there next has to show anew who it is.
    void invalidate(String address) {
        verified.remove(address);
    }

    /// Takes what a node says of itself.
    ///
    /// @return whether it said anything
    boolean onResponseMetadata(String address, Metadata metadata) {
        var remoteId = metadata.get(ClusterIdHeader.KEY);
        if (remoteId == null) {
            return false;
        }
        if (clusterId.compareAndSet(null, remoteId) || remoteId.equals(clusterId.get())) {
            verified.add(address);
            foreignAddresses.remove(address);
        }
        return true;
    }

    /// Looks how a call ended.
    ///
    /// @param hasClusterId whether the node said which cluster it is of
    /// @return why it is not this cluster that answered; `null` if it is, or nobody did
    @Nullable String mismatchReason(
            String address, boolean hasClusterId, Status status, Metadata trailers) {
        var remoteId = trailers.get(ClusterIdHeader.KEY);
        var expectedId = clusterId.get();
        if (remoteId != null) {
            return remoteId.equals(expectedId)
                    ? null
                    : "%s answers as cluster %s, and this client talks to cluster %s"
                            .formatted(address, remoteId, expectedId);
        }
        if (hasClusterId
                || verified.contains(address)
                || TRANSPORT_CODES.contains(status.getCode())
                || trailers.containsKey(DETAILS)
                || GrpcErrorMapper.linkageError(status.getCause()) != null) {
            return null;
        }
        return "what answers at %s is no Weir node, or an older one (%s)"
                .formatted(address, describe(status));
    }

    /// Says once that an address leads to somebody else.
    ///
    /// @param fallbackAddress where calls go instead
    void warnOfMismatch(String address, String reason, String fallbackAddress) {
        if (clusterId.get() == null || !foreignAddresses.add(address)) {
            return;
        }
        if (bootstrap.contains(address)) {
            LOG.warn(
                    "{}; nothing is sent there. If the cluster was replaced on purpose, start this"
                            + " program again",
                    reason);
        } else {
            LOG.warn(
                    "{}; going through {} instead. The cluster names {} as the address of one of"
                            + " its nodes: set advertised.address there to one that clients can"
                            + " use, or connect with LeaderRouting.VIA_BOOTSTRAP (--via-bootstrap)",
                    reason,
                    fallbackAddress,
                    address);
        }
    }

    /// Keeps why a call did not reach anybody.
    void onCallFailed(String address, Status status) {
        if (status.getCode() == Status.Code.UNAVAILABLE
                || status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            lastFailures.put(address, describe(status));
        }
    }

    /// No node that is known takes a connection: says so, and again each minute.
    ///
    /// @param lastAddress address that was tried last; why that failed is logged
    synchronized void onAllUnreachable(List<String> nodes, String lastAddress) {
        var cause = lastFailures.get(lastAddress);
        if (cause == null) {
            // A call was given up on this side; nothing says that the node is away.
            return;
        }
        long nowNs = System.nanoTime();
        if (hasWarned && nowNs - warnedAtNs < WARN_INTERVAL_NS) {
            return;
        }
        hasWarned = true;
        isDisconnected = true;
        warnedAtNs = nowNs;
        LOG.warn("no node can be reached at {}: {}; trying on", String.join(", ", nodes), cause);
    }

    /// A node takes connections again.
    synchronized void onConnected(String address) {
        lastFailures.remove(address);
        if (isDisconnected) {
            isDisconnected = false;
            LOG.info("connected again, to {}", address);
        }
    }

    private static String describe(Status status) {
        var text = new StringBuilder(status.getCode().name());
        if (status.getDescription() != null) {
            text.append(": ").append(status.getDescription().lines().findFirst().orElse(""));
        }
        var cause = status.getCause();
        while (cause != null && cause.getCause() != null) {
            cause = cause.getCause();
        }
        if (cause != null && cause.getMessage() != null) {
            text.append(": ").append(cause.getMessage());
        }
        return text.toString();
    }
}
