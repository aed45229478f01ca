// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static org.assertj.core.api.Assertions.assertThat;

import com.tngtech.archunit.core.domain.JavaClass;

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
class PackageDependenciesTest {

    private static final String NODE = "dev.weir.broker";

    /// Stands for the gRPC packages in a row of [#ALLOWED_DEPENDENCIES].
    private static final String GRPC = "GRPC";

    private static final List<String> GRPC_PACKAGES =
            List.of("io.grpc", "dev.weir.api.v1", "com.google.rpc");

    /// Maps each package directly below `dev.weir.broker`, including its subpackages, to the
    /// packages that it may depend on. The root package wires them together and may depend on all
    /// of them.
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
                    "admission: limits metrics security tls",
                    "limits: error metrics security",
                    "metadata:",
                    // Inter-node communication, which uses gRPC regardless of the client's
                    // protocol.
                    "net: error security GRPC",
                    "formation: config",
                    "controller: formation metadata net GRPC",
                    "peer: config metrics net problem security tls",
                    "lifecycle:",
                    "dns: metadata",
                    "replication: limits metrics net GRPC",
                    "routing: error limits net security GRPC",
                    // The runtime of coordinators, which knows none of the services that use it.
                    "coordinator: error limits metadata problem routing security",
                    // Services.
                    "produce: error limits metadata metrics net routing security GRPC",
                    "fetch: error limits metrics net routing security GRPC",
                    "admin: config error limits metadata metrics net problem routing security GRPC",
                    "group: coordinator error limits metadata net routing security GRPC",
                    "transaction: coordinator error limits metadata metrics net problem routing"
                            + " security GRPC",
                    "transact: error group limits metrics produce routing security transaction"
                            + " GRPC",
                    "consume: error fetch group limits metrics net security transact GRPC",
                    "catalog: admin coordinator error group limits metadata net security GRPC",
                    "gateway: coordinator error group limits metrics net routing security"
                            + " transaction",
                    "resend: error fetch GRPC",
                    "audit: admin coordinator error fetch limits metadata problem produce routing"
                            + " security",
                    "explain: admin coordinator error group metadata net routing security GRPC",
                    "status: admin error explain group limits metadata metrics net problem routing"
                            + " security GRPC",
                    "health: admin explain group metadata problem security status",
                    "reassignment: admin error explain metadata net security status GRPC",
                    // Protocol adapters.
                    "grpc: admission admin audit catalog config consume coordinator error explain"
                            + " fetch group health limits metadata metrics net problem produce"
                            + " reassignment routing security status tls transact transaction GRPC",
                    "console: admission catalog error fetch limits metadata metrics net resend"
                            + " security tls GRPC",
                    "kafka: admission admin catalog config coordinator error explain fetch gateway"
                        + " group limits metadata metrics net produce reassignment routing security"
                        + " transaction");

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
            var packageName = topLevelPackageOf(each);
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
        return GRPC_PACKAGES.stream().anyMatch(name::startsWith)
                ? GRPC
                : topLevelPackageOf(targetClass);
    }

    /// Returns the name of the package directly below `dev.weir.broker` that contains the class, or
    /// an empty string if there is none.
    private static String topLevelPackageOf(JavaClass each) {
        var name = each.getPackageName();
        return name.startsWith(NODE + ".")
                ? name.substring(NODE.length() + 1).replaceFirst("\\..*", "")
                : "";
    }
}
