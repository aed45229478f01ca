// SPDX-License-Identifier: Apache-2.0
package dev.weir.cli.cert;

import dev.weir.cli.argument.UnitConverters;
import dev.weir.cli.command.CommandFailedException;

import picocli.CommandLine.Option;

import java.time.Duration;

/// The `--valid-for` option of the commands that issue certificates.
public final class ValidityOption {
    private static final Duration MIN = Duration.ofSeconds(1);
    private static final Duration MAX = Duration.ofDays(3650);

    @Option(
            names = "--valid-for",
            paramLabel = "DURATION",
            converter = UnitConverters.Millis.class,
            defaultValue = "730d",
            description =
                    "The time until the new certificates expire, such as 90d. Default:"
                            + " ${DEFAULT-VALUE}.")
    private long validityMs;

    public Duration get() {
        var validity = Duration.ofMillis(validityMs);
        if (validity.compareTo(MIN) < 0 || validity.compareTo(MAX) > 0) {
            throw new CommandFailedException(
                    "--valid-for is " + validityMs + " ms: use 1s to 3650d, with a unit");
        }
        return validity;
    }
}
