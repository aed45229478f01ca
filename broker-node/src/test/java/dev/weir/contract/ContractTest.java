// SPDX-License-Identifier: Apache-2.0
package dev.weir.contract;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/// Tests [Contract], a checked-in file that lists the elements of a format in order to catch
/// incompatible changes. New lines may be added to the file, but changing an existing line must
/// fail.
class ContractTest {

    private Path file;

    @BeforeEach
    void writeContract(@TempDir Path directory) throws IOException {
        file = Files.writeString(directory.resolve("contract.txt"), "b = 1\n");
    }

    @Test
    void additionFailsUntilAnUpdateListsIt() throws IOException {
        var current = List.of("b = 1", "a = 2");
        assertThatThrownBy(() -> new Contract(file, false).check(current))
                .hasMessageContainingAll("a = 2", "-Dcontract.update=true");

        new Contract(file, true).check(current);

        assertThat(file).hasContent("a = 2\nb = 1\n");
        new Contract(file, false).check(current);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void changedLineFailsAndIsNotWritten(boolean isUpdating) {
        assertThatThrownBy(() -> new Contract(file, isUpdating).check(List.of("b = 2")))
                .hasMessageContainingAll("b = 1", "changed or removed");

        assertThat(file).hasContent("b = 1\n");
    }
}
