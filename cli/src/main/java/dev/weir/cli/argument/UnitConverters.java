// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.argument;

import dev.weir.common.config.ConfigUnit;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.TypeConversionException;

/// Picocli converters for options that take a duration or a size. A plain number is in the option's
/// own unit; see [ConfigUnit] for the suffixes.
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

    /// Converts to a `long` number of bytes.
    public static final class LongBytes implements ITypeConverter<Long> {
        @Override
        public Long convert(String text) {
            return parse(ConfigUnit.BYTES, text);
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
