// SPDX-License-Identifier: Apache-2.0
package dev.weir.log.segment;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.Locale;

/// Tests the formatting and parsing of segment file names.
class SegmentFileNamesTest {

    /// In a locale where `%d` produces non-ASCII digits, a log must still find its files.
    @Test
    void nameIsIndependentOfLocale() {
        var usual = Locale.getDefault();
        Locale.setDefault(Locale.of("ar", "EG"));
        try {
            assertThat("%d".formatted(7)).isNotEqualTo("7");

            var name = SegmentFileNames.of(7, SegmentFileNames.LOG);

            assertThat(name).isEqualTo("00000000000000000007.log");
            assertThat(SegmentFileNames.offsetIn(name, SegmentFileNames.LOG)).hasValue(7);
        } finally {
            Locale.setDefault(usual);
        }
    }
}
