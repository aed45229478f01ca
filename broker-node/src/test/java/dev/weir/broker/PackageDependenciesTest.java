// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/// Enforces which packages of the broker may depend on which others.
///
/// A *service* implements a capability independently of any protocol. A *protocol adapter*
/// translates a request, calls a service, and translates the result. No service depends on an
/// adapter, and no adapter depends on another adapter.
@Tag("long")
class PackageDependenciesTest {

    private static final String NODE = "dev.weir.broker";

    /// Stands for the gRPC packages in a row of [#ALLOWED_DEPENDENCIES].
    private static final String GRPC = "GRPC";

    private static final List<String> GRPC_PACKAGES =
            List.of("io.grpc", "dev.weir.api.v1", "com.google.rpc");

    /// The layers of `broker-services`, from the lowest to the highest.
    private static final List<String> LAYERS =
            List.of("foundation", "cluster", "service", "operations");

    /// Maps each package, by the last part of its name, to the packages that it may depend on. A
    /// subpackage without a row belongs to its parent. The root package and `node` wire them
    /// together.
    private static final Map<String, Set<String>> ALLOWED_DEPENDENCIES =
            rows(
                    // Base packages.
                    "config:",
                    "logging: config",
                    "metrics:",
                    "problem:",
                    // Packages that all services use.
                    "error: config",
                    "security: config error metadata metrics",
                    "tls: config error metrics problem security",
                    "connection: limits metrics security tls",
                    "limits: error metrics security",
                    "metadata:",
                    // Inter-node communication, which uses gRPC regardless of the client's
                    // protocol.
                    "net: error security GRPC",
                    "formation: config",
                    "controller: formation metadata net GRPC",
                    "peertls: config metrics net problem security tls",
                    "lifecycle:",
                    "overload:",
                    "dns: metadata",
                    "replication: limits metrics net GRPC",
                    "routing: error limits net security GRPC",
                    // The runtime of coordinators, which knows none of the services that use it.
                    "coordinator: error limits metadata problem routing security",
                    // Services.
                    "remote: error limits metadata metrics problem",
                    "attach: admin error metadata remote routing security",
                    "schema: config coordinator error limits metadata metrics net problem routing"
                            + " security GRPC",
                    "produce: schema error limits metadata metrics net routing security GRPC",
                    "fetch: schema error limits metrics net routing security GRPC",
                    "admin: config error fetch limits metadata metrics net problem remote routing"
                            + " security GRPC",
                    "group: coordinator error limits metadata net routing security GRPC",
                    "transaction: coordinator error limits metadata metrics net problem routing"
                            + " security GRPC",
                    "session: schema error group limits metrics produce routing security"
                            + " transaction GRPC",
                    "consume: schema error fetch group limits metrics net security session GRPC",
                    "catalog: admin coordinator error group limits metadata net security GRPC",
                    "gateway: coordinator error group limits metrics net routing security"
                            + " transaction",
                    "resend: schema error fetch GRPC",
                    "share: schema error fetch group limits metadata metrics net routing security"
                            + " GRPC",
                    "deadletter: schema admin error fetch group limits metadata produce routing"
                            + " security share",
                    "audit: admin coordinator error fetch limits metadata problem produce routing"
                            + " security",
                    "explain: admin coordinator error group metadata net problem routing security"
                            + " share GRPC",
                    "status: schema admin coordinator error explain group limits metadata metrics"
                            + " net problem routing security share GRPC",
                    "health: admin explain group metadata problem security status",
                    "export: group health metadata metrics problem security share status",
                    "reassignment: admin error explain metadata net security status GRPC",
                    // Parts of the node that only its start-up uses.
                    "broker.memory: config remote coordinator group grpc limits net",
                    "monitoring: console error limits metrics security",
                    // Protocol adapters.
                    "grpc: attach schema share connection admin audit catalog config consume"
                        + " coordinator error explain fetch group health limits metadata metrics"
                        + " net problem produce reassignment routing security status tls session"
                        + " transaction GRPC",
                    "http: connection error limits metrics net security tls GRPC",
                    "rest: connection error http limits metrics net schema security",
                    "console: http schema connection catalog error fetch limits metadata metrics"
                            + " net resend security tls GRPC",
                    "kafka: connection admin catalog config coordinator error explain fetch gateway"
                        + " group limits metadata metrics net produce reassignment routing security"
                        + " share transaction");

    private static Map<String, Set<String>> rows(String... rows) {
        return Arrays.stream(rows)
                .map(row -> row.split(":", -1))
                .collect(
                        Collectors.toMap(row -> row[0], row -> Set.of(row[1].strip().split(" +"))));
    }

    @Test
    void packagesHaveOnlyAllowedDependencies() {
        var violations = new HashMap<String, Set<String>>();
        for (var each : BrokerArchitectureTest.CLASSES) {
            var packageName = rowOf(each);
            if (packageName.isEmpty()) {
                continue;
            }
            assertThat(ALLOWED_DEPENDENCIES).as("a row for each package").containsKey(packageName);
            for (var dependency : each.getDirectDependenciesFromSelf()) {
                var target = dependencyName(dependency.getTargetClass());
                if (!target.isEmpty()
                        && !target.equals(packageName)
                        && !ALLOWED_DEPENDENCIES.get(packageName).contains(target)) {
                    violations.computeIfAbsent(nameOf(each), _ -> new TreeSet<>()).add(target);
                }
            }
        }

        assertThat(violations)
                .as("classes with dependencies that their package's row does not allow")
                .isEmpty();
    }

    @Test
    void noServiceOrAdapterDependsOnTheStartUp() {
        var dependencies =
                BrokerArchitectureTest.CLASSES.stream()
                        .filter(each -> !rowOf(each).isEmpty())
                        .flatMap(each -> each.getDirectDependenciesFromSelf().stream());

        assertThat(dependencies)
                .isNotEmpty()
                .filteredOn(each -> pathOf(each.getTargetClass()).getFirst().equals("node"))
                .isEmpty();
    }

    @Test
    void layersDependOnlyOnLowerLayers() {
        var dependencies =
                BrokerArchitectureTest.CLASSES.stream()
                        .filter(each -> layerOf(each) >= 0)
                        .flatMap(each -> each.getDirectDependenciesFromSelf().stream());

        assertThat(dependencies)
                .isNotEmpty()
                .filteredOn(each -> layerOf(each.getTargetClass()) > layerOf(each.getOriginClass()))
                .isEmpty();
    }

    @Test
    void allowedDependenciesHaveNoCycle() {
        var remaining = new HashMap<>(ALLOWED_DEPENDENCIES);
        for (var size = -1; size != remaining.size(); ) {
            size = remaining.size();
            var open = new HashSet<>(remaining.keySet());
            remaining.values().removeIf(target -> target.stream().noneMatch(open::contains));
        }

        assertThat(remaining.keySet()).isEmpty();
    }

    private static String nameOf(JavaClass each) {
        var name = each.getName().substring(NODE.length() + 1);
        return name.replaceFirst("\\$.*", "");
    }

    private static String dependencyName(JavaClass targetClass) {
        var name = targetClass.getPackageName();
        return GRPC_PACKAGES.stream().anyMatch(name::startsWith) ? GRPC : rowOf(targetClass);
    }

    /// Returns the name of the class's row, or an empty string if it needs none.
    private static String rowOf(JavaClass each) {
        var path = pathOf(each);
        if (path.getFirst().equals("node")) {
            return "";
        }
        if (layerOf(each) < 0) {
            // The longer name distinguishes `broker.memory` from `limits.memory`.
            var qualified = "broker." + path.getFirst();
            return ALLOWED_DEPENDENCIES.containsKey(qualified) ? qualified : path.getFirst();
        }
        if (each.getSimpleName().equals("package-info")) {
            return "";
        }
        // The state machines in `group.share` belong to the group coordinator.
        if (path.contains("group") && path.contains("share")) {
            return "group";
        }
        return path.reversed().stream()
                .filter(ALLOWED_DEPENDENCIES::containsKey)
                .findFirst()
                .orElse(each.getPackageName());
    }

    /// Returns the class's index in [#LAYERS], or -1 if it is in no layer.
    private static int layerOf(JavaClass each) {
        return LAYERS.indexOf(pathOf(each).getFirst());
    }

    private static List<String> pathOf(JavaClass each) {
        var name = each.getPackageName();
        return name.startsWith(NODE + ".")
                ? List.of(name.substring(NODE.length() + 1).split("\\."))
                : List.of("");
    }
}
