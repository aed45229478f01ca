// SPDX-License-Identifier: Apache-2.0
package dev.weir.client.internal.connection;

import com.google.errorprone.annotations.concurrent.GuardedBy;

import dev.weir.client.RetryPolicy;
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

/// Verifies that all nodes that a client connects to belong to one cluster, by comparing their
/// cluster ids with that of the first node to respond. Logs warnings about mismatches and
/// unreachable nodes.
///
/// An advertised address does not always lead to the same cluster from the client's network. Behind
/// a port forward, it often reaches another local cluster or an unrelated service.
///
/// Thread-safe. Shared by all connections of a client.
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

    private static final String ADVERTISED_ADDRESS_REMEDY =
            "set advertised.address on that node to an address that clients can reach, or connect"
                    + " with LeaderRouting.VIA_BOOTSTRAP (--via-bootstrap)";

    private enum Warning {
        NO_RESPONSE,
        NOT_WEIR,
        OTHER_CLUSTER,
        FAILED_HANDSHAKE
    }

    private final List<String> bootstrap;
    private final AtomicReference<@Nullable String> clusterId = new AtomicReference<>();

    /// The addresses at which this cluster has responded since they were last unreachable.
    private final Set<String> verified = ConcurrentHashMap.newKeySet();

    /// The addresses at which this cluster has responded at any time.
    private final Set<String> everVerified = ConcurrentHashMap.newKeySet();

    /// The addresses at which the last reported cluster id was that of another cluster.
    private final Set<String> otherClusters = ConcurrentHashMap.newKeySet();

    /// The last warning logged for each address. An address is removed once this cluster responds
    /// there.
    private final Map<String, Warning> warnings = new ConcurrentHashMap<>();

    private final Map<String, String> lastFailures = new ConcurrentHashMap<>();

    @GuardedBy("this")
    private boolean isDisconnected;

    @GuardedBy("this")
    private boolean hasWarned;

    @GuardedBy("this")
    private long warnedAtNs;

    ClusterIdVerifier(List<String> bootstrap) {
        this.bootstrap = bootstrap;
    }

    /// Returns the cluster id, or `null` until a node has reported it.
    @Nullable String clusterId() {
        return clusterId.get();
    }

    /// Returns whether this cluster has responded at the address since it was last unreachable.
    boolean isVerified(String address) {
        return verified.contains(address);
    }

    /// Returns whether the address is verified, or the cluster id is not known yet.
    boolean isTrusted(String address) {
        return clusterId.get() == null || verified.contains(address);
    }

    /// Marks an unreachable address as unverified, because another process may listen there next.
    void invalidate(String address) {
        verified.remove(address);
    }

    /// Records the cluster id in a node's response headers or trailers.
    ///
    /// @return whether they contained a cluster id
    boolean onResponseMetadata(String address, Metadata metadata) {
        var remoteId = metadata.get(ClusterIdHeader.KEY);
        if (remoteId == null) {
            return false;
        }
        if (clusterId.compareAndSet(null, remoteId) || remoteId.equals(clusterId.get())) {
            verified.add(address);
            everVerified.add(address);
            otherClusters.remove(address);
            warnings.remove(address);
        } else {
            otherClusters.add(address);
        }
        return true;
    }

    /// Checks whether a finished call was served by another cluster or by a service that is not
    /// Weir.
    ///
    /// @param hasClusterId whether the response contained a cluster id
    /// @return a description of the mismatch, or `null` if this cluster responded or there was no
    ///   response
    @Nullable String mismatchReason(
            String address, boolean hasClusterId, Status status, Metadata trailers) {
        var remoteId = trailers.get(ClusterIdHeader.KEY);
        var expectedId = clusterId.get();
        if (remoteId != null) {
            return remoteId.equals(expectedId)
                    ? null
                    : "%s belongs to cluster %s, but this client is connected to cluster %s"
                            .formatted(address, remoteId, expectedId);
        }
        if (hasClusterId
                || verified.contains(address)
                || TRANSPORT_CODES.contains(status.getCode())
                // A proxy in front of this cluster sends its own errors without the id.
                || (everVerified.contains(address) && RetryPolicy.isTransportFailure(status))
                || trailers.containsKey(DETAILS)
                || ClasspathCheck.localError(status) != null
                || ClasspathCheck.causeOf(status) != null) {
            return null;
        }
        return "the server at %s is not a Weir node, or runs an older version (%s)"
                .formatted(address, describe(status));
    }

    /// Logs a mismatch, once per address and kind of server.
    ///
    /// @param fallbackAddress the address that calls are sent to instead
    void warnOfMismatch(String address, String reason, String fallbackAddress) {
        var warning = otherClusters.contains(address) ? Warning.OTHER_CLUSTER : Warning.NOT_WEIR;
        if (clusterId.get() == null || warnings.put(address, warning) == warning) {
            return;
        }
        if (!bootstrap.contains(address)) {
            LOG.warn(
                    "{}; sending requests through {} instead. The cluster advertises {} as the"
                            + " address of one of its nodes: {}",
                    reason,
                    fallbackAddress,
                    address,
                    ADVERTISED_ADDRESS_REMEDY);
        } else if (warning == Warning.OTHER_CLUSTER) {
            LOG.warn(
                    "{}; no requests are sent to this address. If the cluster was replaced on"
                            + " purpose, restart this application",
                    reason);
        } else {
            LOG.warn(
                    "{}; no requests are sent to this address until the cluster responds there",
                    reason);
        }
    }

    /// Logs that an advertised address does not respond, once per address. Logs nothing if this
    /// cluster has ever responded there, because the address is then correct and its node is only
    /// down or slow.
    ///
    /// @param fallbackAddress the address that calls are sent to instead
    void warnOfNoResponse(String address, String fallbackAddress) {
        if (clusterId.get() == null
                || bootstrap.contains(address)
                || everVerified.contains(address)
                || warnings.putIfAbsent(address, Warning.NO_RESPONSE) != null) {
            return;
        }
        LOG.warn(
                "No response from the advertised address {}; sending requests through {} instead."
                        + " If that node is running, {}",
                address,
                fallbackAddress,
                ADVERTISED_ADDRESS_REMEDY);
    }

    /// Logs a failed TLS handshake, once per address, if another node has responded. Otherwise the
    /// failure is likely to be reported to the application.
    void warnOfFailedHandshake(String address, Status status) {
        if (clusterId.get() != null
                && warnings.put(address, Warning.FAILED_HANDSHAKE) != Warning.FAILED_HANDSHAKE) {
            LOG.warn("Sending requests through other nodes, because {}", status.getDescription());
        }
    }

    /// Records why a call failed to reach an address, for a later warning.
    void onCallFailed(String address, Status status) {
        if (status.getCode() == Status.Code.UNAVAILABLE
                || status.getCode() == Status.Code.DEADLINE_EXCEEDED) {
            lastFailures.put(address, describe(status));
        }
    }

    /// Logs that no known node is reachable, at most once per minute.
    ///
    /// @param lastAddress the address that was tried last, whose failure is logged
    synchronized void onAllUnreachable(List<String> nodes, String lastAddress) {
        var cause = lastFailures.get(lastAddress);
        if (cause == null) {
            // The client abandoned the call, which is no evidence that the node is down.
            return;
        }
        long nowNs = System.nanoTime();
        if (hasWarned && nowNs - warnedAtNs < WARN_INTERVAL_NS) {
            return;
        }
        hasWarned = true;
        isDisconnected = true;
        warnedAtNs = nowNs;
        LOG.warn("Cannot reach any node at {}: {}; retrying", String.join(", ", nodes), cause);
    }

    /// Records a successful connection, and logs it if it ends a reported outage.
    synchronized void onConnected(String address) {
        lastFailures.remove(address);
        if (isDisconnected) {
            isDisconnected = false;
            LOG.info("Reconnected to {}", address);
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
