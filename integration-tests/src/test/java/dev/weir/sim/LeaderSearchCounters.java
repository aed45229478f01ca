// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of searches for a leader.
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

    @Override
    List<String> missingEvents() {
        var missing = new ArrayList<String>();
        requireNonZero(missing, "change of leader", elections);
        requireNonZero(missing, "question that was served", served);
        requireNonZero(missing, "refusal", rejected);
        requireNonZero(missing, "connection that failed", failed);
        requireNonZero(missing, "image older than a refusal", staleImages);
        requireNonZero(missing, "hanging node that was left", hungNodesAbandoned);
        requireNonZero(missing, "change of leader under a stream", lostWhileServed);
        requireNonZero(missing, "change of leader under a waiting question", lostWhileWaiting);
        requireNonZero(missing, "new leader asked when the time was over", requestsAfterTimeout);
        requireNonZero(missing, "question that was given up", timeouts);
        requireNonZero(missing, "stream that was given up", streamTimeouts);
        return missing;
    }
}
