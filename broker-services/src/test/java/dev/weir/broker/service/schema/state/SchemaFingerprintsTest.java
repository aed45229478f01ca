// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.service.schema.state;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.broker.service.schema.model.SchemaDefinition;
import dev.weir.schema.SchemaType;

import org.junit.jupiter.api.Test;

import java.util.List;

class SchemaFingerprintsTest {

    /// The expected value follows from the description of the stored format.
    @Test
    void reusedHasherComputesTheStoredFingerprint() {
        var reference = new SchemaDefinition.Reference("Größe", "sizes", 3);
        var definition =
                new SchemaDefinition(SchemaType.AVRO, "\"Größe\"", List.of(reference), "", "");
        var hasher = new SchemaFingerprints.Hasher(definition, _ -> "ab12");

        var withoutContract = hasher.hash("", "");

        assertThat(hasher.hash("{\"a\":1}", "{\"b\":2}"))
                .isEqualTo("2f2fe87ce1b8a4a943f749559e2c52e08a595d6e62d6ef1d207c3121dfbcab1d")
                .isNotEqualTo(withoutContract);
    }
}
