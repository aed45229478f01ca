// SPDX-License-Identifier: Apache-2.0
package dev.weir.sim;

import dev.weir.remote.core.RemoteLogLimits;

import java.util.ArrayList;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/// The random parameters of one [TieringSimulation]. Node 1 is the only voter.
///
/// @param configs the initial settings of the topic, which has one partition
/// @param deleteDelayMs the grace period of garbage
record TieringPlan(
        int nodeCount,
        int replicationFactor,
        SortedMap<String, String> configs,
        RemoteLogLimits limits,
        int deleteDelayMs,
        List<TieringFaults.Kind> faults) {

    static TieringPlan random(SimulationEngine engine) {
        int nodeCount = engine.pick(1, 2, 2, 3, 3, 3);
        var configs = new TreeMap<String, String>();
        configs.put("remote.storage.enable", Boolean.toString(engine.chance(900)));
        configs.put("remote.log.delete.on.disable", "true");
        configs.put(
                "min.insync.replicas", Integer.toString(Math.min(nodeCount, engine.pick(1, 1, 2))));
        configs.put("segment.ms", Integer.toString(engine.pick(100, 100, 300)));
        configs.put("retention.ms", Integer.toString(engine.pick(-1, -1, -1, 400, 1_200)));
        configs.put("retention.bytes", Integer.toString(engine.pick(-1, -1, -1, 400, 1_200)));
        configs.put("local.retention.ms", Integer.toString(engine.pick(-2, 1, 1, 200)));
        configs.put("local.retention.bytes", Integer.toString(engine.pick(-2, -2, 200)));
        var limits =
                new RemoteLogLimits(
                        engine.pick(100, 300),
                        engine.pick(80, 160),
                        engine.pick(2, 3, 8),
                        engine.pick(1, 4),
                        engine.pick(20, 60));
        var faults = new ArrayList<TieringFaults.Kind>();
        var kinds = TieringFaults.Kind.values();
        for (int i = engine.pick(2, 3, 4, 5); i > 0; i--) {
            faults.add(
                    engine.chance(150)
                            ? TieringFaults.Kind.ELECT_UNCLEANLY
                            : kinds[engine.nextInt(kinds.length)]);
        }
        if (engine.chance(200)) {
            faults.add(TieringFaults.Kind.RECOVER_QUORUM);
        }
        return new TieringPlan(
                nodeCount,
                Math.min(nodeCount, engine.pick(2, 2, 3)),
                configs,
                limits,
                engine.pick(0, 0, 200, 800),
                faults);
    }
}
