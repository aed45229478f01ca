// SPDX-License-Identifier: Apache-2.0
package dev.weir.broker.foundation.error;

import static org.assertj.core.api.Assertions.assertThat;

import dev.weir.client.ErrorReasons;

import org.junit.jupiter.api.Test;

import java.lang.reflect.Field;
import java.util.Set;
import java.util.stream.Stream;

/// Checks the Java client's [ErrorReasons] against the server's [ErrorReason].
class ClientErrorReasonsTest {

    private static final Set<String> CLIENT_ONLY =
            Set.of(
                    ErrorReasons.CLIENT_UNUSABLE,
                    ErrorReasons.CLOSED,
                    ErrorReasons.CREDENTIALS_UNAVAILABLE,
                    ErrorReasons.DELIVERY_TIMEOUT,
                    ErrorReasons.HANDSHAKE_FAILED,
                    ErrorReasons.MEMORY_EXHAUSTED,
                    ErrorReasons.NO_START,
                    ErrorReasons.RECORD_TOO_LARGE,
                    ErrorReasons.UNDELIVERED_RECORDS,
                    ErrorReasons.UNREACHABLE,
                    ErrorReasons.UNAVAILABLE,
                    ErrorReasons.UNIMPLEMENTED);

    @Test
    void clientHasOneConstantForEachServerReason() {
        var serverReasons = Stream.of(ErrorReason.values()).map(ErrorReason::name);

        assertThat(ErrorReasons.class.getFields())
                .extracting(Field::getName)
                .containsExactlyInAnyOrderElementsOf(
                        Stream.concat(serverReasons, CLIENT_ONLY.stream()).toList());
    }

    @Test
    void everyConstantEqualsItsName() throws IllegalAccessException {
        for (var constant : ErrorReasons.class.getFields()) {
            assertThat(constant.get(null)).isEqualTo(constant.getName());
        }
    }
}
