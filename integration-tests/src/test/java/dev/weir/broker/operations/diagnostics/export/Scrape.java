// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.testkit.Await;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/// The series of a scrape, by their text such as `weir_group_members{group="billing"}`.
record Scrape(Map<String, Double> values) {

    /// Parses Prometheus' text format, and adds up the series that occur more than once.
    static Scrape parse(String text) {
        return new Scrape(
                text.lines()
                        .filter(line -> !line.startsWith("#"))
                        .collect(
                                Collectors.toMap(
                                        line -> line.substring(0, line.lastIndexOf(' ')),
                                        line ->
                                                Double.valueOf(
                                                        line.substring(line.lastIndexOf(' ') + 1)),
                                        Double::sum,
                                        TreeMap::new)));
    }

    /// Returns the sums over all running nodes, including kafka-exporter's series.
    static Scrape of(TestCluster cluster) {
        return parse(
                cluster.runningIds().stream()
                        .map(id -> cluster.node(id).scrapeMetrics())
                        .collect(Collectors.joining()));
    }

    /// Returns the first scrape that has all `expected` lines.
    static Scrape awaitLines(TestCluster cluster, String expected) {
        return await(
                cluster,
                scrape -> assertThat(scrape.values).containsAllEntriesOf(parse(expected).values));
    }

    /// Returns the first scrape for which the assertions hold.
    static Scrape await(TestCluster cluster, Consumer<Scrape> assertions) {
        var last = new AtomicReference<Scrape>();
        Await.await("the metrics")
                .pollInterval(Duration.ofMillis(300))
                .untilAsserted(
                        () -> {
                            last.set(of(cluster));
                            assertions.accept(last.get());
                        });
        return Objects.requireNonNull(last.get());
    }

    /// Returns the series whose text contains `part`.
    List<String> series(String part) {
        return values.keySet().stream().filter(each -> each.contains(part)).toList();
    }
}
