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

/// The library's metrics as Micrometer meters. The library finds this class by `ServiceLoader` and
/// keeps one instance for the whole JVM, so several nodes of one process are told apart by the
/// voter's name, which all of the library's registries begin with.
///
/// **Threading:** any thread.
public final class MicrometerMetricRegistries extends MetricRegistries {

    /// Where the meters of each voter go, by its name `<nodeId>-<directoryId>`.
    private static final Map<String, MeterRegistry> ROUTES = new ConcurrentHashMap<>();

    /// Takes the meters of voters that nobody routed: an empty composite drops them.
    private static final MeterRegistry DISCARDING = new CompositeMeterRegistry();

    private final Map<MetricRegistryInfo, RefCounted> registries = new HashMap<>();

    /// From now on meters of the voter `peerId` go to `meters`.
    static void route(String peerId, MeterRegistry meters) {
        ROUTES.put(peerId, meters);
    }

    /// Ends [#route]. Meters that exist stay until the library removes them.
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
        // The meters are read where Micrometer publishes them.
    }

    @Override
    public void enableJmxReporter() {
        // As above.
    }

    @Override
    public void enableConsoleReporter(TimeDuration rate) {
        // As above.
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
