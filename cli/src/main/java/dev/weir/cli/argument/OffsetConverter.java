// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Converts an option that takes a record's offset, with the rules of the console's `parseOffset`.
///
/// A sign is rejected, because `-100` or `+100` looks like a relative position but would select the
/// start of the log or offset 100.
public final class OffsetConverter implements ITypeConverter<Long> {
    @Override
    public Long convert(String text) {
        if (!text.matches("[0-9]{1,18}")) {
            throw new TypeConversionException(
                    "'%s' is not an offset: use up to 18 digits, without a sign or separators"
                            .formatted(text));
        }
        return Long.valueOf(text);
    }

    /// Also accepts -1, for the options in which it means the end of the log.
    public static final class OrEnd implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return text.equals("-1") ? Long.valueOf(-1) : new OffsetConverter().convert(text);
        }
    }
}
