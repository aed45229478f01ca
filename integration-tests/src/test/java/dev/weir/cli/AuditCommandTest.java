// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.TestCluster;
import dev.weir.broker.foundation.security.Authorizer.Resource;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests `weir cluster audit` against three nodes.
@Tag("long")
class AuditCommandTest {
    @TempDir Path directory;

    @Test
    void anyNodeListsTheDenialsOfAllNodesAlsoOfAStoppedOne() {
        try (var cluster = TestCluster.ofThree(directory)) {
            assertThat(weir(cluster, 1, "cluster audit").err()).contains("no matching events");
            cluster.useAuthorizer(
                    (_, action) ->
                            !(action.resource() instanceof Resource.Topic(var name)
                                    && name.startsWith("secret")));

            for (int id = 1; id <= 3; id++) {
                assertThat(weir(cluster, id, "topic delete secret-" + id + "").err())
                        .contains("ACL_DENIED");
            }
            var all =
                    CliRunResult.await(
                            () -> weir(cluster, 2, "cluster audit denied"),
                            out -> out.lines().count() == 3);
            assertThat(all)
                    .containsPattern(
                            "node 3  denied +anonymous from 127.0.0.1 \\(grpc\\)  [A-Z]+ topic"
                                    + " \"secret-3\"");
            assertThat(weir(cluster, 1, "cluster audit secret-2 --output json").succeeded().lines())
                    .singleElement()
                    .asString()
                    .contains("\"nodeId\":2", "AUDIT_EVENT_TYPE_DENIED");
            assertThat(weir(cluster, 1, "cluster audit --max 2").succeeded().lines()).hasSize(2);
            assertThat(weir(cluster, 1, "topic delete __weir_audit").err()).contains("internal");
            assertThat(weir(cluster, 1, "topic list").succeeded()).doesNotContain("audit");

            weir(cluster, 3, "topic delete secret-last");
            cluster.stop(3);
            CliRunResult.await(
                    () -> weir(cluster, 1, "cluster audit"), out -> out.contains("secret-last"));

            cluster.useAuthorizer((_, action) -> !(action.resource() instanceof Resource.Topic));
            assertThat(weir(cluster, 1, "cluster audit").err())
                    .contains("ACL_DENIED", "READ topic \"__weir_audit\"");
        }
    }

    private static CliRunResult weir(TestCluster cluster, int id, String command) {
        return CliRunResult.of(
                command + " --via-bootstrap --bootstrap 127.0.0.1:" + cluster.node(id).port());
    }
}
