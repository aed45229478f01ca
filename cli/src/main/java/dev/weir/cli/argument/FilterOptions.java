// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.api.v1.RecordFilter;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The options with which a command selects records by their content. They exclude each other, so a
/// command declares them as `@ArgGroup FilterOptions filter = new FilterOptions()`.
public final class FilterOptions {

    @Option(
            names = "--filter",
            paramLabel = "EXPRESSION",
            converter = NonBlankConverter.class,
            description =
                    "Select the records for which a CEL expression is true, such as 'value.total >"
                            + " 100'.")
    private @Nullable String expression;

    @Option(
            names = "--words",
            paramLabel = "TEXT",
            converter = NonBlankConverter.class,
            description = "Select the records that contain all of these words, ignoring case.")
    private @Nullable String words;

    @Option(
            names = "--regex",
            paramLabel = "PATTERN",
            converter = NonBlankConverter.class,
            description = "Select the records that contain a match of an RE2 regular expression.")
    private @Nullable String regex;

    /// Rejects a blank value, such as an unset shell variable, which would select every record.
    public static final class NonBlankConverter implements ITypeConverter<String> {
        @Override
        public String convert(String value) {
            if (value.isBlank()) {
                throw new TypeConversionException(
                        "it is blank; omit the option to select all records");
            }
            return value;
        }
    }

    /// Returns whether one of the options was given.
    public boolean isSet() {
        return expression != null || words != null || regex != null;
    }

    /// Returns the filter without validating it. It has no mode if no option was given.
    public RecordFilter toProto() {
        var filter = RecordFilter.newBuilder();
        if (expression != null) {
            filter.setExpression(expression);
        } else if (words != null) {
            filter.setWords(words);
        } else if (regex != null) {
            filter.setRegex(regex);
        }
        return filter.build();
    }
}
