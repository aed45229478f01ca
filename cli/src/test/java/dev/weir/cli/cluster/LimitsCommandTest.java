// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.api.v1.NodeDescription;

import org.junit.jupiter.api.Test;

import java.io.PrintWriter;
import java.io.StringWriter;
import java.util.List;

/// Tests the table that `weir cluster limits` prints. For each resource limit, it must show the
/// node that is closest to the limit. The output must also name the nodes that did not report.
class LimitsCommandTest {

    @Test
    void showsEachLimitOnItsFullestNodeAndNamesNodesThatDidNotReport() {
        var large = NodeDescription.newBuilder().setNodeId(1);
        large.addLimitsBuilder().setName("open-files").setUsed(9).setLimit(9);
        large.addLimitsBuilder().setName("replicas").setUsed(50).setLimit(1_000).setMonitored(true);
        var small = NodeDescription.newBuilder().setNodeId(2);
        small.addLimitsBuilder().setName("replicas").setUsed(40).setLimit(100).setMonitored(true);
        var down = NodeDescription.newBuilder().setNodeId(3);
        var out = new StringWriter();

        LimitsCommand.table(List.of(large.build(), small.build(), down.build()))
                .print(new PrintWriter(out));

        assertThat(out.toString().lines().skip(1).map(row -> row.strip().replaceAll(" +", " ")))
                .containsExactly(
                        "replicas 2 40 100 40% yes -",
                        "open-files 1 9 9 100% no -", "unknown 3 - - - - -");
    }
}
