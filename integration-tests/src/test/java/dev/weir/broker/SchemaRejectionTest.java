// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker;

import static dev.weir.broker.TestSchemaCaller.avro;
import static dev.weir.broker.TestSchemaCaller.rejection;
import static dev.weir.broker.TestSchemaCaller.withField;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.foundation.error.ErrorReason;
import dev.weir.cli.CliRunResult;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

/// Tests the error reasons with which the schema registry of a single node rejects a change.
@Tag("long")
class SchemaRejectionTest {

    @Test
    void rejectedChangesHaveTheirOwnReasons(@TempDir Path directory) {
        try (var node = TestCluster.singleNode(directory)) {
            CliRunResult.of(
                            "cluster config --config schema.registry.max.bytes=1048576 --bootstrap "
                                    + node.address())
                    .succeeded();
            var alice = TestSchemaCaller.of(node.node(), "alice");
            int id = alice.register("orders", withField("price"));
            var large =
                    avro(
                            "{'type':'fixed','name':'F','size':1,'doc':'"
                                    + "x".repeat(700_000)
                                    + "'}");

            var malformed = rejection(() -> alice.tryRegister("orders", avro("{")));
            var notSoftDeleted =
                    rejection(() -> alice.service().delete(alice.context(), "orders", 1, true));
            var aboveUserLimit = rejection(() -> alice.tryRegister("large", large));

            assertThat(malformed.reason()).isEqualTo(ErrorReason.INVALID_SCHEMA);
            assertThat(notSoftDeleted.reason()).isEqualTo(ErrorReason.SCHEMA_CONFLICT);
            assertThat(aboveUserLimit.reason()).isEqualTo(ErrorReason.SCHEMA_REGISTRY_FULL);
            assertThat(alice.read(id)).contains("price");
        }
    }
}
