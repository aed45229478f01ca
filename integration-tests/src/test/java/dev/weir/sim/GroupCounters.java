// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import java.util.ArrayList;
import java.util.List;

/// What landed in a run of groups.
final class GroupCounters extends Tally {

    long elections;
    long coordinators;
    long tailsKept;
    long tailsLost;
    long appendsOfTheDeposed;
    long cleaned;
    long lateJoins;
    long cuts;
    long turnedAway;
    long revocations;
    long seeksBack;
    long commits;
    long acknowledged;
    long refused;
    long lateCommits;
    long forgotten;
    long topicChanges;
    long outside;
    long comparisons;
    long heartbeats;
    long reportsRequested;

    @Override
    List<String> missing() {
        var missing = new ArrayList<String>();
        demand(missing, "change of coordinator", coordinators);
        demand(missing, "lost tail", tailsLost);
        demand(missing, "kept tail", tailsKept);
        demand(missing, "append of a deposed coordinator", appendsOfTheDeposed);
        demand(missing, "cleaned record", cleaned);
        demand(missing, "revocation", revocations);
        demand(missing, "seek back", seeksBack);
        demand(missing, "acknowledged commit", acknowledged);
        demand(missing, "commit after the partition went", lateCommits);
        demand(missing, "forgotten offset", forgotten);
        demand(missing, "member turned away", turnedAway);
        demand(missing, "heartbeat", heartbeats);
        return missing;
    }
}
