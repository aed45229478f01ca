// SPDX-License-Identifier: Apache-2.0
package dev.weir.metadata;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.net.UnknownHostException;
import java.nio.channels.UnresolvedAddressException;

/// Tests the remedy that [BindErrorMessages] suggests for each cause of a failed bind.
class BindErrorMessagesTest {

    @ParameterizedTest
    @CsvSource({
        "Address already in use, stop the process that uses the port",
        "bind(..) failed with error(-99): Cannot assign requested address, not an address of this",
        "Permission denied, port above 1023",
        "Protocol family unavailable, IPv6",
        "Unresolved address, h cannot be resolved"
    })
    void remedyMatchesTheCause(String message, String remedy) {
        var failure = new IOException("Failed to bind", new IOException(message));

        assertThat(BindErrorMessages.describe("h", failure))
                .contains(remedy)
                .doesNotContain("bind(");
    }

    @Test
    void namesUnresolvedHostAlthoughTheExceptionHasNoMessage() {
        assertThat(BindErrorMessages.describe("h", new UnresolvedAddressException()))
                .isEqualTo(BindErrorMessages.describe("h", new UnknownHostException("h")))
                .startsWith("the host name h cannot be resolved");
    }

    @Test
    void suggestsNothingForAnUnknownCause() {
        assertThat(BindErrorMessages.describe("h", new IOException("No buffer space available")))
                .isEqualTo("No buffer space available");
    }
}
