// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.operations.diagnostics.export;

import dev.weir.broker.foundation.metadata.MetadataSource;
import dev.weir.broker.foundation.metrics.ResourceMetric;
import dev.weir.broker.foundation.metrics.ScrapeRequest;
import dev.weir.broker.foundation.metrics.ScrapeSeries;
import dev.weir.broker.foundation.metrics.TopicErrorCounts;
import dev.weir.broker.operations.diagnostics.health.HealthService;
import dev.weir.broker.operations.diagnostics.health.core.ClusterHealth;
import dev.weir.broker.operations.diagnostics.status.ClusterStatusCollector;
import dev.weir.broker.operations.diagnostics.status.DiskSpaceReader;
import dev.weir.broker.operations.diagnostics.status.core.ClusterStatus;

import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;

/// Computes the series of one scrape that describe the cluster, its topics and its groups.
///
/// Only the active controller reports them. It collects their status for the health evaluation
/// anyway, and with one reporting node a sum over all nodes counts nothing twice. Thread-safe.
///
/// @param status a collector [without reads][ClusterStatusCollector#withoutReads]
/// @param health evaluates the results of `status`
/// @param maxSeries the value of `metrics.max.series`
public record SeriesCollector(
        MetadataSource metadata,
        ClusterStatusCollector status,
        HealthService health,
        QueueCountReader queues,
        TopicErrorCounts errors,
        DiskSpaceReader disks,
        int maxSeries) {

    /// Half of Prometheus' default scrape timeout.
    private static final long TIMEOUT_MS = 5_000;

    private record Evaluation(ClusterStatus status, ClusterHealth health) {}

    /// Blocks for up to seven seconds if other nodes do not respond.
    public ScrapeSeries collect(ScrapeRequest request) {
        var directories = disks.read();
        var evaluation = evaluate();
        var image = metadata.image();
        var series = new ScrapeSeries(maxSeries);
        // Without counts, this node's metadata may be out of date.
        var resources =
                evaluation
                        .filter(known -> known.health.counts().isPresent())
                        .map(known -> new ResourceSeries(series, known.status, image, request));
        // In this order, the series per partition are the first that the limit omits.
        resources.ifPresent(each -> each.addTotals(queues, metadata.status().nodeId()));
        TopicErrorSeries.of(errors, image, request.topics())
                .forEach(topic -> series.tryAdd(topic::write));
        if (request.includesKafkaExporter()) {
            resources.ifPresent(ResourceSeries::addKafkaExporter);
        }
        var cluster = new ClusterSeries(evaluation.map(Evaluation::health), directories.join());
        Predicate<String> isExported =
                group -> resources.filter(each -> each.hasGroup(group)).isPresent();
        series.add(writer -> cluster.write(writer, isExported));
        series.add(
                writer ->
                        writer.row().add(ResourceMetric.OMITTED_SERIES, (double) series.omitted()));
        return series;
    }

    private Optional<Evaluation> evaluate() {
        if (!metadata.status().isActiveController()) {
            return Optional.empty();
        }
        // Both calls share one collection.
        return status.current()
                .thenCombine(health.evaluate(), Evaluation::new)
                .handle((result, _) -> Optional.ofNullable(result))
                .completeOnTimeout(Optional.empty(), TIMEOUT_MS, TimeUnit.MILLISECONDS)
                .join();
    }
}
