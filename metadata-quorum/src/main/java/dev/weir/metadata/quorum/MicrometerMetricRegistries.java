// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata.quorum;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;

import org.apache.ratis.metrics.MetricRegistries;
import org.apache.ratis.metrics.MetricRegistryInfo;
import org.apache.ratis.metrics.RatisMetricRegistry;
import org.apache.ratis.util.TimeDuration;
import org.jspecify.annotations.Nullable;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;

/// Exports Ratis metrics to Micrometer.
///
/// Ratis loads one instance per JVM through `ServiceLoader`. Several nodes in one process are
/// distinguished by their peer id, which prefixes the name of every Ratis registry.
///
/// Thread-safe.
public final class MicrometerMetricRegistries extends MetricRegistries {

    /// The meter registry of each voter, by peer id (`<nodeId>-<directoryId>`).
    private static final Map<String, MeterRegistry> ROUTES = new ConcurrentHashMap<>();

    /// The registry for voters without a route. An empty composite discards all measurements.
    private static final MeterRegistry DISCARDING = new CompositeMeterRegistry();

    private final Map<MetricRegistryInfo, RefCounted> registries = new HashMap<>();

    /// Registers the meters that voter `peerId` creates from now on in `meters`.
    static void route(String peerId, MeterRegistry meters) {
        ROUTES.put(peerId, meters);
    }

    /// Reverses [#route]. Existing meters remain until Ratis removes them.
    static void unroute(String peerId) {
        ROUTES.remove(peerId);
    }

    @Override
    public synchronized RatisMetricRegistry create(MetricRegistryInfo info) {
        var entry =
                registries.computeIfAbsent(
                        info,
                        key ->
                                new RefCounted(
                                        new MicrometerMetricRegistry(
                                                key, metersOf(key.getPrefix()))));
        entry.refCount++;
        return entry.registry;
    }

    @Override
    public synchronized boolean remove(MetricRegistryInfo info) {
        var entry = registries.get(info);
        if (entry == null || --entry.refCount > 0) {
            return false;
        }
        registries.remove(info);
        entry.registry.close();
        return true;
    }

    @Override
    public synchronized void clear() {
        registries.values().forEach(entry -> entry.registry.close());
        registries.clear();
    }

    @Override
    public synchronized Optional<RatisMetricRegistry> get(MetricRegistryInfo info) {
        return Optional.ofNullable(registries.get(info)).map(entry -> entry.registry);
    }

    @Override
    public synchronized Set<MetricRegistryInfo> getMetricRegistryInfos() {
        return Set.copyOf(registries.keySet());
    }

    @Override
    public synchronized Collection<RatisMetricRegistry> getMetricRegistries() {
        List<RatisMetricRegistry> all = new ArrayList<>();
        registries.values().forEach(entry -> all.add(entry.registry));
        return all;
    }

    @Override
    public void addReporterRegistration(
            Consumer<RatisMetricRegistry> start, Consumer<RatisMetricRegistry> stop) {
        // Micrometer publishes the meters, so Ratis reporters are not used.
    }

    @Override
    public void enableJmxReporter() {
        // Not supported; Micrometer publishes the meters.
    }

    @Override
    public void enableConsoleReporter(TimeDuration rate) {
        // Not supported; Micrometer publishes the meters.
    }

    private static MeterRegistry metersOf(@Nullable String prefix) {
        if (prefix != null) {
            for (var route : ROUTES.entrySet()) {
                if (prefix.startsWith(route.getKey())) {
                    return route.getValue();
                }
            }
        }
        return DISCARDING;
    }

    private static final class RefCounted {

        private final MicrometerMetricRegistry registry;
        private int refCount;

        private RefCounted(MicrometerMetricRegistry registry) {
            this.registry = registry;
        }
    }
}
