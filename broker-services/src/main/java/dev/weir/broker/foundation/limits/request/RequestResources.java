// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.limits.request;

import dev.weir.broker.foundation.error.ApiError;
import dev.weir.broker.foundation.limits.ApiLimits;
import dev.weir.broker.foundation.limits.memory.ListenerMemoryBudgets;
import dev.weir.broker.foundation.limits.quota.QuotaEnforcer;
import dev.weir.broker.foundation.metrics.ForwardedRequestMeters;
import dev.weir.broker.foundation.metrics.RequestMeters;
import dev.weir.broker.foundation.security.RequestContext;

import java.util.UUID;

/// Selects the limits, memory budgets and metrics that apply to a request, depending on whether it
/// comes from a client or from another node ([RequestContext.Source]).
///
/// Forwarded requests have separate memory budgets. Otherwise, two nodes could fill their budgets
/// with client requests, forward those requests to each other, and deadlock waiting for memory.
///
/// To avoid double counting, only the node that the client contacted updates the metrics for
/// requests, errors and streams.
///
/// Thread-safe.
public final class RequestResources {

    private final ApiLimits clientLimits;
    private final ApiLimits nodeLimits;
    private final ListenerMemoryBudgets clientMemory;
    private final ListenerMemoryBudgets nodeMemory;
    private final RequestMeters clientMeters;
    private final RequestMeters forwardedMeters;
    private final QuotaEnforcer quotas;

    /// @param limits the limits for clients
    /// @param nodeCreditBytes the credit of a produce stream from another node
    public RequestResources(
            ApiLimits limits,
            long nodeCreditBytes,
            ListenerMemoryBudgets clientMemory,
            ListenerMemoryBudgets nodeMemory,
            RequestMeters meters,
            QuotaEnforcer quotas) {
        this.quotas = quotas;
        this.clientLimits = limits;
        this.nodeLimits = limits.forForwarding(nodeCreditBytes);
        this.clientMemory = clientMemory;
        this.nodeMemory = nodeMemory;
        this.clientMeters = meters;
        this.forwardedMeters = new ForwardedRequestMeters(meters);
    }

    public QuotaEnforcer quotas() {
        return quotas;
    }

    public ApiLimits limits(RequestContext caller) {
        return caller.isForwarded() ? nodeLimits : clientLimits;
    }

    public ListenerMemoryBudgets memory(RequestContext caller) {
        return caller.isForwarded() ? nodeMemory : clientMemory;
    }

    public RequestMeters meters(RequestContext caller) {
        return caller.source() == RequestContext.Source.CLIENT ? clientMeters : forwardedMeters;
    }

    /// Counts a failed fetch for its topic, also if this node fetches on behalf of a client's
    /// `Consume` stream.
    public void countFailedFetch(RequestContext caller, UUID topicId, ApiError error) {
        if (!caller.isForwarded()) {
            clientMeters.topicFailed(topicId, "fetch", error.reason().name());
        }
    }
}
