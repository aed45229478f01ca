// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Collections;
import java.util.List;

/// Tests the line comparison of `weir schema diff`.
class LineDiffTest {
    @Test
    void keepsCommonLinesBetweenChanges() {
        assertThat(LineDiff.of(List.of("a", "b", "c", "e"), List.of("a", "c", "d", "e")))
                .containsExactly(" a", "-b", " c", "+d", " e");
        assertThat(LineDiff.of(List.of("a"), List.of("a", "a"))).containsExactly(" a", "+a");
    }

    @Test
    void replacesAVeryLargeChangeAsAWhole() {
        assertThat(
                        LineDiff.of(
                                        Collections.nCopies(50_000, "a"),
                                        Collections.nCopies(50_000, "b"))
                                .size())
                .isEqualTo(100_000);
    }
}
