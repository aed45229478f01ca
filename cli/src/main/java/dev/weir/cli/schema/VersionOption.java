// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.schema;

import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/// The `--version` option, which selects one version of a subject.
final class VersionOption {
    /// Selects the latest version in a request.
    static final int LATEST = -1;

    @Option(
            names = "--version",
            paramLabel = "N",
            converter = Converter.class,
            description = "The number of a version, or 'latest'.")
    private int version;

    /// Picocli omits both of its standard options from a command that has its own `--version`.
    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            description = "Show this help message and exit.")
    boolean isHelpRequested;

    /// Returns the version, [#LATEST], or 0 if the option is absent.
    int value() {
        return version;
    }

    /// Parses a positive number or `latest`.
    static final class Converter implements ITypeConverter<Integer> {
        @Override
        public Integer convert(String text) {
            if (text.equals("latest")) {
                return LATEST;
            }
            if (!text.matches("[1-9][0-9]{0,9}")) {
                throw new TypeConversionException(
                        "'" + text + "' is not a positive number or 'latest'");
            }
            return Integer.valueOf(text);
        }
    }
}
