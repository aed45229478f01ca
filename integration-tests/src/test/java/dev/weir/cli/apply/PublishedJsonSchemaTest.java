// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.apply;

import dev.weir.broker.GeneratedDocChecker;
import dev.weir.cli.apply.files.FileFormat;

import org.junit.jupiter.api.Test;

import java.io.IOException;

/// Checks that the JSON Schema in the manual is the one that the parser's definition gives.
class PublishedJsonSchemaTest {

    @Test
    void publishedSchemaIsUpToDate() throws IOException {
        GeneratedDocChecker.check("reference/cluster-files.schema.json", FileFormat.jsonSchema());
    }
}
