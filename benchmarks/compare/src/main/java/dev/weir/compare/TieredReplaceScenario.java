// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.metrics.BenchmarkMetric;
import dev.weir.compare.metrics.ComparisonResult;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/// The `run tiered-replace` benchmark, which measures how tiering shortens a node's replacement.
@Command(
        name = "tiered-replace",
        mixinStandardHelpOptions = true,
        description =
                "Replaces the disk of a node, and measures the time from 'weir format' until its"
                        + " replica is in sync: first without tiering, and then with 95%% of the"
                        + " records only in the bucket.")
final class TieredReplaceScenario implements Callable<Integer> {
    private static final double LOCAL_SHARE = 0.05;
    private static final BenchmarkMetric SECONDS = new BenchmarkMetric("seconds", "seconds", 1);

    @Mixin private CommonBenchmarkOptions common = new CommonBenchmarkOptions();
    @Mixin private TieredTopic.Options options = new TieredTopic.Options();

    @Override
    public Integer call() throws IOException {
        try (var session = new BenchmarkSession(common);
                var topic = new TieredTopic(session, options)) {
            int node = topic.follower();
            var untiered =
                    IntStream.range(0, common.runs)
                            .mapToObj(_ -> replace(session, topic, node))
                            .toList();
            topic.moveToBucket(LOCAL_SHARE);
            var result = new ComparisonResult("tiered", "untiered", List.of(SECONDS));
            untiered.forEach(before -> result.addPair(replace(session, topic, node), before));
            session.print(result.table());
            topic.printJson("tiered-replace", Map.of("metrics", result.toMap()));
        }
        return 0;
    }

    private Map<BenchmarkMetric, Double> replace(
            BenchmarkSession session, TieredTopic topic, int node) {
        var weir = topic.weir();
        var clusterId = topic.clusterId();
        var start = weir.kill(node);
        session.deleteRecursively(weir.dataDirectory(node));
        topic.awaitInSync(node, false);
        WaitUtils.settle(common.settleMs);

        long startNs = System.nanoTime();
        weir.format(node, clusterId);
        start.run();
        topic.awaitInSync(node, true);
        double seconds = (System.nanoTime() - startNs) / 1e9;

        weir.replaceVoter(node);
        session.progress("replaced node %d in %.1f s", node, seconds);
        return Map.of(SECONDS, seconds);
    }
}
