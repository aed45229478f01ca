// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.grpc;

import dev.weir.api.v1.GetServerInfoResponse;
import dev.weir.api.v1.ServerLimits;
import dev.weir.broker.limits.ApiLimits;
import dev.weir.replica.clock.ClockMonitor;
import dev.weir.replica.clock.core.ClockAnomaly;

import java.util.List;
import java.util.UUID;

/// Who answers.
///
/// @param clusterId the cluster
/// @param nodeId this node
/// @param version of the build
/// @param commit that the build was made from; empty if it does not say
/// @param clock whether the node's clock is believed
public record ServerIdentity(
        UUID clusterId, int nodeId, String version, String commit, ClockMonitor clock) {

    /// What a caller may count on beyond the plain contract.
    private static final List<String> FEATURES =
            List.of("idempotent-produce", "structured-records", "time-travel", "watch");

    /// Why the node removes nothing for its age now, for people; empty: it does.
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
