// SPDX-License-Identifier: Apache-2.0
package dev.weir.compare;

import dev.weir.compare.figures.Figure;
import dev.weir.compare.load.KafkaFailoverLoad;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;

/// `run failover`: how long a producer hears nothing when its leader is killed.
@Command(
        name = "failover",
        mixinStandardHelpOptions = true,
        description = {
            "Kafka's own producer on both sides, with its defaults, sends 200 numbered records a"
                    + " second to one partition. Its leader's process is killed (-9) in each run.",
            "Measured is the longest time without an acknowledgement. Then everything is read:"
                    + " a number that is missing, twice there, or out of order ends the program."
        },
        footer = {"", "Example:", "  benchmarks/compare/run failover --runs 10"})
final class FailoverScenario implements Callable<Integer> {

    private static final Figure BLIND = new Figure("failoverMs", "blind ms", 0);

    @Mixin private CommonOptions common = new CommonOptions();
    @Mixin private ClusterOptions cluster = new ClusterOptions();
    @Mixin private KafkaOptions kafka = new KafkaOptions();

    @Option(
            names = "--rate",
            paramLabel = "N",
            defaultValue = "200",
            description = "Records a second. Default: ${DEFAULT-VALUE}.")
    private int rate;

    @Override
    public Integer call() {
        try (var session = new Session(common)) {
            var duel =
                    new Duel(
                            session,
                            session.startWeir(ClusterOptions.NODES, kafka),
                            session.startOther(ClusterOptions.NODES, kafka));
            cluster.warmUp(session, duel);
            var result = duel.alternate(List.of(BLIND), (product, number) -> run(product, number));
            session.print(result.table());
            session.print(duel.products().stream().map(Product::describe).toList());
            var asked = new LinkedHashMap<>(cluster.toMap(common));
            asked.put("rate", rate);
            session.printJson(duel.toMap("failover", asked, result));
        }
        return 0;
    }

    private Map<Figure, Double> run(Product product, int number) {
        var topic = "failover-" + number;
        product.createTopic(cluster.topic(product, topic, 1));
        try (var load = new KafkaFailoverLoad(product.bootstrap(), topic, rate)) {
            load.awaitMore(2 * rate);
            load.forgetPause();
            var restart = product.killLeader(topic);
            load.awaitMore(2 * rate);
            double blindMs = load.longestPauseMs();
            restart.run();
            load.awaitMore(rate);
            load.finish();
            return Map.of(BLIND, blindMs);
        } catch (IllegalStateException e) {
            throw new CompareFailure(product.name() + ": " + e.getMessage(), e);
        }
    }
}
