// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.ServerLimits;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.clock.core.ClockAnomaly;

import java.util.List;
import java.util.UUID;

/// The node's identity, build version and clock state, from which `GetServerInfo` responses are
/// built.
///
/// @param commit the git commit of the build; empty if unknown
/// @param clock reports whether the node's clock is reliable
public record ServerInfoProvider(
        UUID clusterId, int nodeId, String version, String commit, ClockMonitor clock) {

    /// The optional features that are advertised to clients.
    private static final List<String> FEATURES =
            List.of(
                    "idempotent-produce",
                    "replica-assignment",
                    "structured-records",
                    "time-travel",
                    "watch");

    /// Returns a description of the clock anomaly that currently suspends time-based retention, or
    /// an empty string if there is none.
    public String clockWarning() {
        return clock.anomaly().map(ClockAnomaly::description).orElse("");
    }

    public GetServerInfoResponse info(ApiLimits limits) {
        return GetServerInfoResponse.newBuilder()
                .setClusterId(clusterId.toString())
                .setNodeId(nodeId)
                .setVersion(version)
                .setCommit(commit)
                .setTimeMs(System.currentTimeMillis())
                .setClockWarning(clockWarning())
                .addAllFeatures(FEATURES)
                .setLimits(
                        ServerLimits.newBuilder()
                                .setMaxBatchBytes(limits.maxBatchBytes())
                                .setMaxMessageBytes(limits.maxMessageBytes())
                                .setInitialProduceCreditBytes(limits.produceCreditBytes())
                                .setMaxInFlightBatches(ApiLimits.MAX_IN_FLIGHT_BATCHES)
                                .setStreamIdleMs(limits.streamIdleMs())
                                .setMaxSubscriptionsPerStream(limits.maxSubscriptions())
                                .setMaxFetchCreditBytes(limits.maxFetchCreditBytes())
                                .setMaxPartitionsPerRequest(limits.maxRequestPartitions()))
                .build();
    }
}
