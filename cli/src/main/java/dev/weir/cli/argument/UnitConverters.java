// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.common.config.ConfigUnit;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Picocli converters for options that take a duration, a size, a rate or a count. A plain number
/// is in the option's own unit; see [ConfigUnit] for the suffixes.
public final class UnitConverters {

    private UnitConverters() {}

    /// Converts to a `long` number of milliseconds.
    public static final class Millis implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(ConfigUnit.MILLISECONDS, text);
        }
    }

    /// Converts to an `int` number of seconds.
    public static final class Seconds implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return parseInt(ConfigUnit.SECONDS, text);
        }
    }

    /// Converts to an `int` number of bytes.
    public static final class Bytes implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            return parseInt(ConfigUnit.BYTES, text);
        }
    }

    /// Converts to a `long` number of bytes per second.
    public static final class Rate implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(ConfigUnit.BYTES_PER_SECOND, text);
        }
    }

    /// Converts to an `int` whose thousands may be separated by commas, as in Weir's own output.
    /// The console's `parseCount` applies the same rules.
    public static final class Count implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            boolean isGrouped = text.matches("[1-9]\\d{0,2}(,\\d{3}){1,3}");
            try {
                return Integer.valueOf(isGrouped ? text.replace(",", "") : text);
            } catch (NumberFormatException _) {
                throw new TypeConversionException(
                        "'%s' is not a whole number of at most 2,147,483,647".formatted(text));
            }
        }
    }

    private static int parseInt(ConfigUnit unit, String text) {
        long value = parse(unit, text);
        if (value != (int) value) {
            throw new TypeConversionException(
                    "'%s': it exceeds %d".formatted(text, Integer.MAX_VALUE));
        }
        return (int) value;
    }

    private static long parse(ConfigUnit unit, String text) {
        try {
            return unit.parse(text);
        } catch (IllegalArgumentException e) {
            throw new TypeConversionException("'%s': %s".formatted(text, e.getMessage()));
        }
    }
}
