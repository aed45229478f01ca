// SPDX-License-Identifier: Apache-2.0
package dev.weir.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.weir.cli.argument.OffsetConverter;
import dev.weir.cli.argument.TimestampParser;
import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvFileSource;

import picocli.CommandLine.TypeConversionException;

import java.math.BigDecimal;
import java.time.Instant;

/// Tests the parsers of the `weir` command against the table that [ConsoleFieldsIT] applies to the
/// console.
class InputCasesTest {

    static final String CASES = "/input-cases.csv";
    static final long NOW_MS = Instant.parse("2026-12-20T10:00:00Z").toEpochMilli();

    @ParameterizedTest
    @CsvFileSource(resources = CASES, delimiter = '|', quoteCharacter = '\'')
    void commandParsesInputAsTheTableSays(String kind, String text, @Nullable BigDecimal expected) {
        if (expected == null || kind.equals("local time")) {
            assertThatThrownBy(() -> parse(kind, text))
                    .isInstanceOfAny(
                            TypeConversionException.class,
                            CommandFailedException.class,
                            NumberFormatException.class);
        } else {
            assertThat(new BigDecimal(parse(kind, text).toString())).isEqualByComparingTo(expected);
        }
    }

    private static Number parse(String kind, String text) {
        return switch (kind) {
            case "count" -> new UnitConverters.Count().convert(text);
            // This is picocli's own conversion.
            case "decimal" -> Double.valueOf(text);
            case "rate" -> new UnitConverters.Rate().convert(text);
            case "offset" -> new OffsetConverter().convert(text);
            default -> TimestampParser.parse("--at", text, NOW_MS);
        };
    }
}
