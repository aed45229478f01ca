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

/// Which part of a node may see which.
///
/// A *room* is a capability: it decides and carries out, in the product's own words. A *door* is a
/// protocol: it translates, calls a room, and translates back. No room sees a door, and no door
/// sees another one.
class RoomsTest {

    private static final String NODE = "dev.weir.broker";

    /// A client's protocol, in a row of [#SEES].
    private static final String GRPC = "GRPC";

    private static final List<String> GRPC_PACKAGES =
            List.of("io.grpc", "dev.weir.api.v1", "com.google.rpc");

    /// Each package below `dev.weir.broker`, with all below it, and what it may see of the others.
    /// The node itself, which puts them together, sees all.
    private static final Map<String, Set<String>> SEES =
            rows(
                    // Floor.
                    "config:",
                    "logging: config",
                    "metrics:",
                    "problem:",
                    // What every capability needs.
                    "error: config",
                    "security: error",
                    "limits: error",
                    "metadata:",
                    // Between nodes, gRPC is how they talk, whatever a client speaks.
                    "net: error security GRPC",
                    "controller: metadata GRPC",
                    "lifecycle:",
                    "dns: metadata",
                    "replication: limits metrics net GRPC",
                    "routing: error limits net security GRPC",
                    // Capabilities.
                    "produce: error limits metrics routing security",
                    "fetch: error limits routing security",
                    "admin: config error limits metadata metrics problem routing security",
                    "group: error limits metadata routing security",
                    "resend: error fetch",
                    "explain: group",
                    "survey: admin error explain group limits metadata metrics problem routing"
                            + " security",
                    "health: admin explain group metadata problem security survey",
                    // Doors.
                    "grpc: admin config error explain fetch group health limits metadata metrics"
                            + " net problem produce routing security survey GRPC",
                    "console: error fetch limits metadata net resend security GRPC",
                    "kafka: admin config dns error explain fetch group limits metadata metrics net"
                            + " produce routing security");

    private static Map<String, Set<String>> rows(String... rows) {
        return Arrays.stream(rows)
                .map(row -> row.split(":", -1))
                .collect(
                        Collectors.toMap(row -> row[0], row -> Set.of(row[1].strip().split(" +"))));
    }

    @Test
    void noRoomSeesADoorAndNoneSeesMoreThanItsRowSays() {
        var found = new HashMap<String, Set<String>>();
        for (var each : ArchitectureTest.CLASSES) {
            var room = roomOf(each);
            if (room.isEmpty()) {
                continue;
            }
            assertThat(SEES).as("a row for each package").containsKey(room);
            for (var dependency : each.getDirectDependenciesFromSelf()) {
                var seen = seen(dependency.getTargetClass());
                if (!seen.isEmpty() && !seen.equals(room) && !SEES.get(room).contains(seen)) {
                    found.computeIfAbsent(nameOf(each), _ -> new TreeSet<>()).add(seen);
                }
            }
        }

        assertThat(found).as("classes that see more than their row says, and what").isEmpty();
    }

    @Test
    void theTableHasNoCircle() {
        var left = new HashMap<>(SEES);
        for (var size = -1; size != left.size(); ) {
            size = left.size();
            var open = new HashSet<>(left.keySet());
            left.values().removeIf(seen -> seen.stream().noneMatch(open::contains));
        }

        assertThat(left.keySet()).isEmpty();
    }

    private static String nameOf(JavaClass each) {
        var name = each.getName().substring(NODE.length() + 1);
        return name.replaceFirst("\\$.*", "");
    }

    private static String seen(JavaClass target) {
        var name = target.getPackageName();
        return GRPC_PACKAGES.stream().anyMatch(name::startsWith) ? GRPC : roomOf(target);
    }

    /// The first package below the node's, or nothing for all others and the node's own.
    private static String roomOf(JavaClass each) {
        var name = each.getPackageName();
        return name.startsWith(NODE + ".")
                ? name.substring(NODE.length() + 1).replaceFirst("\\..*", "")
                : "";
    }
}
