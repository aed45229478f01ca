// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// Counts the events in a run of [LeaderSearchSimulation].
final class LeaderSearchCounters extends SimulationCounters {

    long elections;
    long requests;
    long served;
    long rejected;
    long failed;
    long staleImages;
    long hungNodesAbandoned;
    long lostWhileServed;
    long lostWhileWaiting;
    long lateChecks;
    long requestsAfterTimeout;
    long timeouts;
    long streamTimeouts;
    long executedLocally;
    long forwarded;
    long lateResponses;
    long unknownOutcomes;

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "leader change", elections);
        requireNonZero(missing, "served request", served);
        requireNonZero(missing, "rejection", rejected);
        requireNonZero(missing, "failed attempt", failed);
        requireNonZero(missing, "image older than a rejection", staleImages);
        requireNonZero(missing, "abandoned hung node", hungNodesAbandoned);
        requireNonZero(missing, "leader change during a stream", lostWhileServed);
        requireNonZero(missing, "leader change during a waiting request", lostWhileWaiting);
        requireNonZero(missing, "request to a new leader after the timeout", requestsAfterTimeout);
        requireNonZero(missing, "request timeout", timeouts);
        requireNonZero(missing, "stream timeout", streamTimeouts);
        requireNonZero(missing, "request to the routing node itself", executedLocally);
        requireNonZero(missing, "forwarded request", forwarded);
        requireNonZero(missing, "response to an abandoned attempt", lateResponses);
        requireNonZero(missing, "unknown outcome", unknownOutcomes);
        return missing;
    }
}
