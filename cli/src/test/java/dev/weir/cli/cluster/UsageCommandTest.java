// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.NodeDescription;
import dev.weir.api.v1.ResourceUsage;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;

/// Tests the table of resource usage that `weir cluster usage` prints: the order of its rows, and
/// that unused resources are left out.
class UsageCommandTest {

    @Test
    void omitsUnusedLimitsAndBeginsWithTheLargestShare() {
        var crowded = usage("crowded", 90, 100);
        crowded.addOwnersBuilder().setUser("anna").setBytes(80);
        crowded.addOwnersBuilder().setUser("ben").setBytes(10);
        var first =
                NodeDescription.newBuilder()
                        .setNodeId(1)
                        .addResources(usage("idle", 0, 100))
                        .addResources(usage("large", 500, 1_000));
        var silent = NodeDescription.newBuilder().setNodeId(2);
        var third = NodeDescription.newBuilder().setNodeId(3).addResources(crowded);
        var out = new StringWriter();

        UsageCommand.table(List.of(first.build(), silent.build(), third.build()))
                .print(new PrintWriter(out));

        assertThat(out.toString().lines().skip(1))
                .satisfiesExactly(
                        row -> assertThat(row).contains("anna").endsWith("80%"),
                        row -> assertThat(row).contains("large").endsWith("50%"),
                        row -> assertThat(row).contains("ben").endsWith("10%"),
                        row -> assertThat(row).contains("2  unknown"));
    }

    private static ResourceUsage.Builder usage(String resource, long usedBytes, long limitBytes) {
        return ResourceUsage.newBuilder()
                .setResource(resource)
                .setUsedBytes(usedBytes)
                .setLimitBytes(limitBytes);
    }
}
