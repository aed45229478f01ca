// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.CommandFailedException;

import org.jspecify.annotations.Nullable;

import picocli.CommandLine.Option;

import java.time.Duration;
import java.util.Optional;

/// The `--valid-for` option of the commands that issue certificates.
public final class ValidityOption {
    static final Duration DEFAULT = Duration.ofDays(730);

    private static final Duration MIN = Duration.ofSeconds(1);
    private static final Duration MAX = Duration.ofDays(3650);

    @Option(
            names = "--valid-for",
            paramLabel = "DURATION",
            converter = UnitConverters.Millis.class,
            description =
                    "The time until the new certificates expire, such as 90d. Default: 730d, or"
                            + " in a renewal the previous period. A renewal never lengthens the"
                            + " period of a user in DIR/users.")
    private @Nullable Long validityMs;

    /// Returns the period of a first certificate.
    public Duration get() {
        return given().orElse(DEFAULT);
    }

    /// Returns the option's value, if it was given.
    Optional<Duration> given() {
        if (validityMs == null) {
            return Optional.empty();
        }
        var validity = Duration.ofMillis(validityMs);
        if (validity.compareTo(MIN) < 0 || validity.compareTo(MAX) > 0) {
            throw new CommandFailedException(
                    "--valid-for is " + validityMs + " ms: use 1s to 3650d, with a unit");
        }
        return Optional.of(validity);
    }
}
